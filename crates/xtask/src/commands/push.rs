//! `push`: builds `image/Dockerfile` with the user's Docker or buildah, pushes it to the user's registry, and prints the command that
//! installs it. Unlike `up`, it never falls back to the simulated packages.

mod destination;
mod newer;
pub(super) mod rehearse;

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::{Context as _, Result, ensure};

use crate::commands::packages::Packages;
use crate::images::{Origin, Source};
use crate::progress::{self, Progress};
use crate::registry::Digest;
use crate::repo::Repo;
use crate::sh::{cmd, which};
use crate::versions::{Architecture, Version};
use crate::{docker, files};
use destination::Destination;

#[derive(Debug, clap::Args)]
pub(crate) struct Push {
    /// Such as registry.example.org/me; the image is pushed as `opennebula` below it
    #[arg(long, env = "REGISTRY", value_name = "REGISTRY")]
    registry: Destination,
    /// Another release than the default one of versions.json
    #[arg(long, env = "ONE_VERSION", value_name = "X.Y.Z")]
    release: Option<Version>,
    /// The architecture of the cluster's nodes, amd64 or arm64
    #[arg(long, env = "ONE_ARCHITECTURE", default_value = "amd64")]
    architecture: Architecture,
    /// By default Docker if its engine answers, otherwise buildah
    #[arg(long, value_enum)]
    builder: Option<Builder>,
    #[command(flatten)]
    packages: Packages,
    /// More options for the build, such as `--secret id=ca,src=FILE`
    #[arg(last = true)]
    options: Vec<OsString>,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum Builder {
    Docker,
    Buildah,
}

impl Push {
    pub(crate) fn run(&self, repo: &Repo) -> Result<ExitCode> {
        let mut repo = self.packages.of(repo)?;
        if let Some(release) = self.release {
            repo.release = release.to_string();
        }
        let origin = Origin::for_published_base(&repo);
        let notice = match &origin {
            Origin::Repository(repository) => newer::notice(repo.release.parse()?, repository),
            Origin::Simulated => None,
        };
        // Before the build, which takes minutes, and again where the user reads.
        if let Some(notice) = &notice {
            progress::aside(notice);
        }
        let command = self.publish(&repo, &origin)?;
        let notice = notice.map_or_default(|notice| format!("\n\n{notice}"));
        progress::say(&format!(
            "\nThe image is pushed. Install it with:\n\n{command}{notice}"
        ));
        Ok(ExitCode::SUCCESS)
    }

    /// Returns the `helm install` for the pushed image.
    fn publish(&self, repo: &Repo, origin: &Origin) -> Result<String> {
        ensure!(
            *origin != Origin::Simulated,
            "cannot reach the vendor's packages of {}: check the release and the network, or set ONE_REPOSITORY to a mirror",
            repo.release
        );
        let builder = self.builder()?;
        let source = Source::prepare(repo, origin)?;
        let image = self.registry.image(&repo.release);
        let mut progress = Progress::start();
        progress.step(&format!("build {image}"), || {
            self.build(repo, builder, &source, &image)
        })?;
        let digest = progress
            .step("push", || self.push(repo, builder, &image))
            .with_context(|| {
                format!("cannot push {image}: check REGISTRY, and `docker login` or `buildah login`")
            })?;
        Ok(self
            .registry
            .helm_install(&repo.release, &digest, self.architecture))
    }

    fn builder(&self) -> Result<Builder> {
        if let Some(Builder::Buildah) = self.builder {
            return Ok(Builder::Buildah);
        }
        match docker::engine() {
            Ok(()) => Ok(Builder::Docker),
            Err(error) if self.builder.is_none() && which("buildah").is_some() => {
                progress::aside(&format!("Building with buildah, because {error}"));
                Ok(Builder::Buildah)
            }
            Err(error) => Err(error.context("cannot build the image, which needs Docker or buildah")),
        }
    }

    fn build(&self, repo: &Repo, builder: Builder, source: &Source, image: &str) -> Result<()> {
        let command = match builder {
            Builder::Docker => docker::build(repo, source, image)?,
            Builder::Buildah => cmd("buildah")
                // The OCI format has no HEALTHCHECK. With --layers, buildah 1.28 would not notice changed packages in a build context.
                .args(["bud", "--format", "docker"])
                .args(["--ignorefile", "image/Dockerfile.dockerignore"])
                .args(["--file", "image/Dockerfile", "--tag", image, "--network", "host"])
                .args(source.build_options(repo)?)
                .dir(&repo.root),
        };
        command
            .args(["--platform", &format!("linux/{}", self.architecture)])
            .args(&self.options)
            .arg(".")
            .run(&repo.log("push-build"))
    }

    fn push(&self, repo: &Repo, builder: Builder, image: &str) -> Result<Digest> {
        let log = repo.log("push");
        match builder {
            Builder::Docker => {
                cmd("docker").args(["push", image]).run(&log)?;
                let output = files::read(&log)?;
                let digest = output
                    .split_whitespace()
                    .rfind(|word| word.starts_with("sha256:"));
                digest.context("docker push printed no digest")?.parse()
            }
            Builder::Buildah => {
                let file = tempfile::NamedTempFile::new()?;
                cmd("buildah")
                    .args(["push", "--digestfile"])
                    .arg(file.path())
                    // As Docker does.
                    .args(self.registry.is_loopback().then_some("--tls-verify=false"))
                    .arg(image)
                    .run(&log)?;
                files::read(file.path())?.trim().parse()
            }
        }
    }
}
