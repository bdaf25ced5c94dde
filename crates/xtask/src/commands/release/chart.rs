//! `release chart`: sets and checks the chart's version, packages the chart and pushes the package to a registry.

use std::fs;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::Subcommand;

use crate::digest::sha256;
use crate::progress;
use crate::release::chart::checkout::{check, check_image, released_image, set, set_image};
use crate::release::chart::package::{package, push};
use crate::release::chart::{ChartVersion, RELEASED_IMAGE};
use crate::release::destination::RawDestination;
use crate::repo::Repo;
use crate::tools::HELM;

#[derive(Debug, Subcommand)]
pub(crate) enum Chart {
    /// Sets the version of the chart and of the programs, and the default line's release in all files
    Version {
        /// The new version; CHANGELOG.md must have a section for it
        version: ChartVersion,
    },
    /// Fails if version, appVersion, Dockerfile and changelog are not consistent
    Check,
    /// Sets the newest published image of the default line, as a patch release of the chart
    Image {
        /// Checks the current image instead; prints true, or false if the chart still waits for its image
        #[arg(long)]
        check: bool,
        #[command(flatten)]
        destination: RawDestination,
    },
    /// Packages the chart
    Package {
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
        /// With the image in charts/released-image.txt, as it is published
        #[arg(long)]
        released: bool,
        #[command(flatten)]
        destination: RawDestination,
    },
    /// Pushes the package to an OCI registry, unless the version exists there; prints NAME@DIGEST
    Push {
        /// The directory with the package
        #[arg(long, value_name = "DIR")]
        packages: PathBuf,
        /// Such as `oci://ghcr.io/owner/charts`
        #[arg(long, value_name = "oci://REGISTRY/PATH")]
        to: String,
    },
}

impl Chart {
    pub(crate) fn run(self, repo: &Repo) -> Result<()> {
        let root = &repo.root;
        let lines = match self {
            Self::Version { version } => set(repo, &version)?,
            Self::Check => vec![check(root)?],
            Self::Image {
                check: true,
                destination,
            } => vec![check_image(repo, &destination.resolve()?)?.to_string()],
            Self::Image {
                check: false,
                destination,
            } => set_image(repo, &destination.resolve()?)?,
            Self::Package {
                out,
                released,
                destination,
            } => {
                let helm = HELM.install(repo)?;
                let image = released_image(root)?.filter(|_| released);
                ensure!(image.is_some() || !released, "{RELEASED_IMAGE} does not exist");
                let archive = package(&destination.resolve()?, root, &helm, &out, image.as_ref())?;
                let digest = sha256(&fs::read(&archive)?);
                vec![format!("{} sha256:{digest}", archive.display())]
            }
            Self::Push { packages, to } => vec![push(repo, &HELM.install(repo)?, &packages, &to)?],
        };
        for line in lines {
            progress::say(&line);
        }
        Ok(())
    }
}
