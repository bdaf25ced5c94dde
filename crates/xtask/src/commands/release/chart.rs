//! `release chart`: sets and checks the chart's version, packages the chart and pushes the package to a registry.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use clap::Subcommand;

use crate::digest::sha256;
use crate::files::{self, replace};
use crate::images;
use crate::progress;
use crate::registry::Repository;
use crate::release::chart::{self, ChartVersion, Image, RELEASED_IMAGE, Texts, fork};
use crate::release::destination::{Destination, RawDestination};
use crate::release::promote::{OurImages, check_release, newest_build};
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools::HELM;
use crate::versions::Versions;

const FOLDER: &str = "charts/opennebula";
const WORKSPACE: &str = "Cargo.toml";
/// The time of all files in a package, as in the image: 2025-07-01.
const EPOCH: u64 = 1_751_328_000;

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
                HELM.install(repo)?;
                let image = released_image(root)?.filter(|_| released);
                ensure!(image.is_some() || !released, "{RELEASED_IMAGE} does not exist");
                let archive = package_for(
                    &destination.resolve()?,
                    root,
                    &HELM.path(repo),
                    &out,
                    image.as_ref(),
                )?;
                let digest = sha256(&fs::read(&archive)?);
                vec![format!("{} sha256:{digest}", archive.display())]
            }
            Self::Push { packages, to } => {
                HELM.install(repo)?;
                vec![push(repo, &HELM.path(repo), &packages, &to)?]
            }
        };
        for line in lines {
            progress::say(&line);
        }
        Ok(())
    }
}

/// Packages the chart with Helm 4 and returns the archive. Helm 4 keeps the times of files: with a fixed time the archive is
/// reproducible.
pub(crate) fn package(root: &Path, helm: &Path, out: &Path, image: Option<&Image>) -> Result<PathBuf> {
    package_for(&RawDestination::default().resolve()?, root, helm, out, image)
}

fn package_for(
    destination: &Destination,
    root: &Path,
    helm: &Path,
    out: &Path,
    image: Option<&Image>,
) -> Result<PathBuf> {
    let dir = tempfile::tempdir()?;
    let texts = texts(root)?;
    let chart = dir.path().join("opennebula");
    cmd("cp")
        .arg("--recursive")
        .arg(root.join(FOLDER))
        .arg(&chart)
        .read()?;
    for (name, text) in texts.packaged(image)? {
        fs::write(chart.join(name), text).context(name)?;
    }
    let ours = images::repository(root)?.parse()?;
    let listed = cmd("find").arg(&chart).args(["-type", "f"]).read()?;
    for file in listed.lines().map(Path::new) {
        files::write(file, fork::rename(&files::read(file)?, &ours, destination))?;
    }
    let touch = ["-exec", "touch", &format!("--date=@{EPOCH}"), "{}", "+"];
    cmd("find").arg(&chart).args(touch).read()?;
    cmd(helm)
        .arg("package")
        .arg(&chart)
        .arg("--destination")
        .arg(out)
        .read()?;
    Ok(out.join(format!("opennebula-{}.tgz", texts.version()?)))
}

/// Pushes `DIR/opennebula-VERSION.tgz` and returns its name with the digest. An existing version is returned without a push, so
/// that a workflow that failed later can be repeated.
pub(crate) fn push(repo: &Repo, helm: &Path, dir: &Path, target: &str) -> Result<String> {
    let registry = target
        .strip_prefix("oci://")
        .with_context(|| format!("\"{target}\" must be such as oci://ghcr.io/owner/charts"))?;
    let version = texts(&repo.root)?.version()?.to_string();
    let repository = Repository::open(repo, &format!("{registry}/opennebula"))?;
    if let Some(digest) = repository.digest(&version)? {
        return Ok(repository.by_digest(&digest));
    }
    // crane does not use TLS for a local registry either.
    let plain = registry.starts_with("127.0.0.1:").then_some("--plain-http");
    cmd(helm)
        .arg("push")
        .args(plain)
        .arg(dir.join(format!("opennebula-{version}.tgz")))
        .arg(target)
        .run(&repo.logs().join("chart-push.log"))?;
    let digest = repository.digest(&version)?;
    Ok(repository.by_digest(&digest.with_context(|| format!("{target} has no {version} after the push"))?))
}

/// Whether the chart has a published image of its release, for all its architectures. Fails if the image is foreign.
fn check_image(repo: &Repo, destination: &Destination) -> Result<bool> {
    let versions = versions(&repo.root)?;
    let release = versions.default_release()?;
    let waits_for = |what: &str| {
        progress::aside(&format!(
            "{RELEASED_IMAGE} has no image {what} yet: `cargo xtask release chart image` writes it after the next build"
        ));
        Ok(false)
    };
    let Some(image) = released_image(&repo.root)?.filter(|image| image.build.release == release) else {
        return waits_for(&format!("of {release}"));
    };
    let ours = OurImages::open(repo, destination)?;
    // A fork inherits the file with an image of the original.
    if ours.repository.digest(&image.build.to_string())?.as_ref() != Some(&image.digest) {
        return waits_for(&format!("in {}", destination.image));
    }
    let platforms = check_release(&ours, &image.digest, release)
        .with_context(|| format!("{image} in {RELEASED_IMAGE}"))?;
    for architecture in versions.architectures_of(release)? {
        if !platforms.contains(&format!("linux/{architecture}")) {
            return waits_for(&format!("for {architecture}"));
        }
    }
    Ok(true)
}

fn released_image(root: &Path) -> Result<Option<Image>> {
    let file = root.join(RELEASED_IMAGE);
    if !file.exists() {
        return Ok(None);
    }
    let text = fs::read_to_string(&file).context(RELEASED_IMAGE)?;
    text.parse().map(Some).context(RELEASED_IMAGE)
}

/// Sets the newest build of the default line's release. Returns a line for each changed file.
fn set_image(repo: &Repo, destination: &Destination) -> Result<Vec<String>> {
    let images = OurImages::open(repo, destination)?;
    let release = versions(&repo.root)?.default_release()?;
    let Some((build, digest)) = newest_build(&images, release)? else {
        progress::aside(&format!("{} has no build of {release} yet", destination.image));
        return Ok(Vec::new());
    };
    let image = Image { build, digest };
    if released_image(&repo.root)?.as_ref() == Some(&image) {
        return Ok(Vec::new());
    }
    let why = format!("The image is {build}, the newest build of OpenNebula {release}");
    let mut lines = follow(&repo.root, &[why])?;
    replace(&repo.root.join(RELEASED_IMAGE), &format!("{image}\n"))?;
    lines.push(format!("changed {RELEASED_IMAGE}"));
    Ok(lines)
}

/// Updates the chart to versions.json, with entries in CHANGELOG.md. If the chart's version was published, it becomes a patch
/// release. Returns a line for each changed file.
///
/// The programs keep their version: otherwise each new chart would change the image, and each new image the chart.
pub(crate) fn follow(root: &Path, entries: &[String]) -> Result<Vec<String>> {
    let before = texts(root)?;
    let mut version = before.version()?;
    if published(root, &version)?.is_some() {
        version = chart::next_patch(&version);
    }
    let after = before.with_entries(&version, entries)?;
    write(root, &before, &after.with_version(&version, &versions(root)?)?)
}

/// The git tag that chart-releaser made when it published a version.
fn published(root: &Path, version: &ChartVersion) -> Result<Option<String>> {
    let tag = format!("opennebula-{version}");
    let tags = cmd("git").args(["tag", "--list", &tag]).dir(root).read()?;
    Ok((!tags.is_empty()).then_some(tag))
}

/// Sets the version of the chart and of the programs. Returns a line for each changed file.
fn set(repo: &Repo, version: &ChartVersion) -> Result<Vec<String>> {
    let root = &repo.root;
    let before = texts(root)?;
    let lines = write(root, &before, &before.with_version(version, &versions(root)?)?)?;
    let workspace = fs::read_to_string(root.join(WORKSPACE)).context(WORKSPACE)?;
    let workspace = chart::set(&workspace, "version = ", &format!("\"{version}\"")).context(WORKSPACE)?;
    replace(&root.join(WORKSPACE), &workspace)?;
    let update = cmd("cargo").args(["update", "--workspace", "--offline"]);
    update.dir(root).run(&repo.logs().join("chart-version.log"))?;
    Ok(lines)
}

fn write(root: &Path, before: &Texts, after: &Texts) -> Result<Vec<String>> {
    let changed = after.changed(before).into_iter().map(|path| {
        replace(&root.join(path), after.get(path))?;
        Ok(format!("changed {path}"))
    });
    changed.collect()
}

fn check(root: &Path) -> Result<String> {
    let (texts, versions) = (texts(root)?, versions(root)?);
    let (version, release) = (texts.version()?, versions.default_release()?);
    let behind = texts.with_version(&version, &versions)?.changed(&texts);
    ensure!(
        behind.is_empty(),
        "{}: not consistent with chart {version} and versions.json: run `cargo xtask release chart version {version}` and \
         commit the changes",
        behind.join(", ")
    );
    if let Some(tag) = published(root, &version)? {
        let diff = cmd("git").args(["diff", "--quiet", &tag, "--", FOLDER]).dir(root);
        ensure!(
            diff.succeeds(),
            "{FOLDER} changed since {tag} was published: set a newer version with `cargo xtask release chart version`"
        );
    }
    Ok(format!("chart {version} and OpenNebula {release} are consistent"))
}

fn texts(root: &Path) -> Result<Texts> {
    Texts::read(|path| fs::read_to_string(root.join(path)).with_context(|| path.to_owned()))
}

fn versions(root: &Path) -> Result<Versions> {
    Versions::read(&root.join("versions.json"))
}

#[cfg(test)]
mod tests;
