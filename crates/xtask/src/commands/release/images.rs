//! `release plan|candidate|promote|published|changed`: from a new image to its tags.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::{Args, Subcommand};

use crate::registry::Digest;
use crate::release::changed::{Report, differences};
use crate::release::destination::RawDestination;
use crate::release::plan::plan;
use crate::release::promote::{self, OurImages};
use crate::release::tags::Action;
use crate::repo::Repo;
use crate::versions::{Architecture, Line, Version, Versions};
use crate::{files, progress};

#[derive(Debug, Subcommand)]
pub(crate) enum Images {
    /// Prints which images the image workflow builds, as the matrix of its jobs
    Plan {
        /// Only this line
        #[arg(long, value_name = "X.Y")]
        line: Option<Line>,
        /// Only this release
        #[arg(long, value_name = "X.Y.Z")]
        release: Option<Version>,
    },
    /// Pushes an index of the images of all architectures under a candidate tag; prints its digest
    Candidate {
        #[command(flatten)]
        image: Image,
        /// The image of an architecture; once for each
        #[arg(long = "digest", value_name = "ARCHITECTURE=sha256:…", required = true, value_parser = architecture_and_digest)]
        digests: Vec<(Architecture, Digest)>,
    },
    /// Gives a tested image the tags of its release
    Promote(Promote),
    /// Prints the newest published build of a release as NAME@DIGEST, or nothing
    Published {
        #[command(flatten)]
        image: Image,
        /// Its image for this architecture instead, or nothing
        #[arg(long)]
        architecture: Option<Architecture>,
    },
    /// Prints whether a candidate differs from the published build, in its packages or in the gate's verdict
    Changed {
        /// Trivy's report of the published build
        #[arg(long, value_name = "FILE")]
        published: PathBuf,
        /// Trivy's report of the candidate
        #[arg(long, value_name = "FILE")]
        candidate: PathBuf,
    },
}

/// Which image of which release.
#[derive(Debug, Args)]
pub(crate) struct Image {
    #[command(flatten)]
    destination: RawDestination,
    /// The release of the image
    #[arg(long, value_name = "X.Y.Z")]
    release: Version,
}

impl Image {
    fn open(&self, repo: &Repo) -> Result<OurImages> {
        OurImages::open(repo, &self.destination.resolve()?)
    }

    fn published(&self, repo: &Repo, architecture: Option<Architecture>) -> Result<Option<String>> {
        let ours = self.open(repo)?;
        let Some((_, index)) = promote::newest_build(&ours, self.release)? else {
            return Ok(None);
        };
        let Some(architecture) = architecture else {
            return Ok(Some(ours.repository.by_digest(&index)));
        };
        let images = ours.repository.images(&index)?;
        let image = images
            .iter()
            .find(|image| image.platform() == format!("linux/{architecture}"));
        Ok(image.map(|image| ours.repository.by_digest(&image.digest)))
    }
}

#[derive(Debug, Args)]
pub(crate) struct Promote {
    #[command(flatten)]
    image: Image,
    /// The digest of the tested index
    #[arg(long, value_name = "sha256:…")]
    digest: Digest,
    /// Replaces the foreign image of a tag, see docs/maintainers/launch.md
    #[arg(long, value_name = "TAG=sha256:…", value_parser = tag_and_digest)]
    replace_foreign: Vec<(String, Digest)>,
    /// Checks everything and sets no tag
    #[arg(long)]
    dry_run: bool,
}

impl Images {
    pub(crate) fn run(self, repo: &Repo) -> Result<()> {
        let versions = Versions::read(&repo.versions())?;
        match self {
            Self::Plan { line, release } => progress::say(&plan(&versions, line, release)?.to_string()),
            Self::Candidate { image, mut digests } => {
                digests.sort();
                let digest = promote::push_candidate(&image.open(repo)?, &digests, image.release, &versions)?;
                progress::say(&digest.to_string());
            }
            Self::Promote(promote) => promote.run(repo, &versions)?,
            Self::Published { image, architecture } => {
                if let Some(name) = image.published(repo, architecture)? {
                    progress::say(&name);
                }
            }
            Self::Changed { published, candidate } => {
                let differences = differences(&report(&published)?, &report(&candidate)?);
                for difference in &differences {
                    progress::aside(difference);
                }
                progress::say(&(!differences.is_empty()).to_string());
            }
        }
        Ok(())
    }
}

impl Promote {
    fn run(self, repo: &Repo, versions: &Versions) -> Result<()> {
        let destination = self.image.destination.resolve()?;
        let ours = OurImages::open(repo, &destination)?;
        let release = self.image.release;
        let replaceable = self.replace_foreign.into_iter().collect();
        let changes = promote::plan(&ours, &self.digest, release, versions, &replaceable)?;
        if !self.dry_run {
            promote::apply(&ours.repository, &changes, &self.digest)?;
        }
        let mut replace = Vec::new();
        for change in changes {
            progress::say(&format!("- {change}"));
            if let (Action::Foreign, Some(digest)) = (&change.action, &change.before) {
                replace.push(format!("--replace-foreign {}={digest}", change.tag));
            }
        }
        if !replace.is_empty() {
            bail!(
                "some tags point to images of another project. docs/maintainers/launch.md says how to decide; to replace them, run\n  \
                 cargo xtask release promote --github-repository {} --image {} --release {release} --digest {} {}",
                destination.github_repository,
                destination.image,
                self.digest,
                replace.join(" ")
            );
        }
        Ok(())
    }
}

fn report(file: &Path) -> Result<Report> {
    let text = files::read(file)?;
    Report::parse(&text).with_context(|| file.display().to_string())
}

fn architecture_and_digest(text: &str) -> Result<(Architecture, Digest)> {
    let (architecture, digest) = tag_and_digest(text)?;
    Ok((architecture.parse()?, digest))
}

fn tag_and_digest(text: &str) -> Result<(String, Digest)> {
    let (name, digest) = text.split_once('=').context("must be such as latest=sha256:…")?;
    Ok((name.to_owned(), digest.parse()?))
}
