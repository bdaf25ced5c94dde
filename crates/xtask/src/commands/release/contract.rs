//! `release contract`: checks the image contract on an image in a registry, as it was built from the vendor's packages.

use std::process::ExitCode;

use anyhow::{Context as _, Result};

use crate::commands::{image, suite};
use crate::files;
use crate::images::Unpacked;
use crate::progress::Counts;
use crate::registry::{Digest, Repository};
use crate::repo::Repo;
use crate::sh::cmd;
use crate::versions::{Architecture, Version};

#[derive(Debug, clap::Args)]
pub(crate) struct Contract {
    /// The image's name without a tag
    #[arg(long, value_name = "NAME")]
    pub(super) image: String,
    /// The digest of the image, or of an index that has an image for this machine
    #[arg(long, value_name = "sha256:…")]
    pub(super) digest: Digest,
    /// The release that the image must have
    #[arg(long, value_name = "X.Y.Z")]
    pub(super) release: Version,
}

impl Contract {
    pub(super) fn run(&self, repo: &Repo) -> Result<ExitCode> {
        suite::run_alone(repo, |progress| {
            progress.test("contract of the candidate", || self.check(&repo.optimized()));
        })
    }

    pub(super) fn check(&self, repo: &Repo) -> Result<Counts> {
        let repo = &repo.of_release(&self.release.to_string());
        image::check(repo, &self.unpack(repo)?)
    }

    fn unpack(&self, repo: &Repo) -> Result<Unpacked> {
        let registry = Repository::open(repo, &self.image)?;
        let platform = format!("linux/{}", Architecture::THIS_MACHINE);
        let images = registry.images(&self.digest)?;
        let image = images.iter().find(|image| image.platform() == platform);
        let image = image.with_context(|| {
            let name = registry.by_digest(&self.digest);
            format!("{name} has no image for {platform}: run this on a machine of its architecture")
        })?;
        // The tests read the release from the name.
        let path = |end: &str| {
            repo.state
                .join(format!("unpacked/{}-candidate{end}", self.release))
        };
        let rootfs = path("");
        let configuration = path(".json");
        let archive = path(".tar");
        files::empty_folder(&rootfs)?;
        files::write(&configuration, image.configuration().to_string())?;
        registry.export(&image.digest, &archive)?;
        // Without these options, tar would hide owners and file capabilities from the tests.
        cmd("tar")
            .args([
                "--extract",
                "--numeric-owner",
                "--xattrs",
                "--xattrs-include=*",
                "--file",
            ])
            .arg(&archive)
            .dir(&rootfs)
            .read()?;
        std::fs::remove_file(archive)?;
        Ok(Unpacked {
            rootfs,
            configuration,
        })
    }
}
