//! Sets and checks the chart's version and its released image in the files of a checkout.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use crate::files::{self, replace};
use crate::progress;
use crate::release::chart::{self, ChartVersion, Image, RELEASED_IMAGE, Texts};
use crate::release::destination::Destination;
use crate::release::promote::{OurImages, check_release, newest_build};
use crate::repo::Repo;
use crate::sh::cmd;
use crate::versions::Versions;

pub(super) const FOLDER: &str = "charts/opennebula";
const WORKSPACE: &str = "Cargo.toml";

/// Whether the chart has a published image of its release, for all its architectures. Fails if the image is foreign.
pub(crate) fn check_image(repo: &Repo, destination: &Destination) -> Result<bool> {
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

pub(crate) fn released_image(root: &Path) -> Result<Option<Image>> {
    let file = root.join(RELEASED_IMAGE);
    if !file.exists() {
        return Ok(None);
    }
    let text = files::read(&file)?;
    text.parse().map(Some).context(RELEASED_IMAGE)
}

/// Sets the newest build of the default line's release. Returns a line for each changed file.
pub(crate) fn set_image(repo: &Repo, destination: &Destination) -> Result<Vec<String>> {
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
pub(crate) fn set(repo: &Repo, version: &ChartVersion) -> Result<Vec<String>> {
    let root = &repo.root;
    let before = texts(root)?;
    let lines = write(root, &before, &before.with_version(version, &versions(root)?)?)?;
    let workspace = files::read(&root.join(WORKSPACE))?;
    let workspace = chart::set(&workspace, "version = ", &format!("\"{version}\"")).context(WORKSPACE)?;
    replace(&root.join(WORKSPACE), &workspace)?;
    let update = cmd("cargo").args(["update", "--workspace", "--offline"]);
    update.dir(root).run(&repo.log("chart-version"))?;
    Ok(lines)
}

fn write(root: &Path, before: &Texts, after: &Texts) -> Result<Vec<String>> {
    let changed = after.changed(before).into_iter().map(|path| {
        replace(&root.join(path), after.get(path))?;
        Ok(format!("changed {path}"))
    });
    changed.collect()
}

pub(crate) fn check(root: &Path) -> Result<String> {
    let consistent = check_files(root)?;
    let version = texts(root)?.version()?;
    if let Some(tag) = published(root, &version)? {
        let diff = cmd("git").args(["diff", "--quiet", &tag, "--", FOLDER]).dir(root);
        ensure!(
            diff.succeeds(),
            "{FOLDER} changed since {tag} was published: set a newer version with `cargo xtask release chart version`"
        );
    }
    Ok(consistent)
}

/// The part of [`check`] that needs no git history.
fn check_files(root: &Path) -> Result<String> {
    let texts = texts(root)?;
    let versions = versions(root)?;
    let version = texts.version()?;
    let release = versions.default_release()?;
    let behind = texts.with_version(&version, &versions)?.changed(&texts);
    ensure!(
        behind.is_empty(),
        "{}: not consistent with chart {version} and versions.json: run `cargo xtask release chart version {version}` and \
         commit the changes",
        behind.join(", ")
    );
    Ok(format!("chart {version} and OpenNebula {release} are consistent"))
}

pub(super) fn texts(root: &Path) -> Result<Texts> {
    Texts::read(|path| files::read(&root.join(path)))
}

fn versions(root: &Path) -> Result<Versions> {
    Versions::read(&root.join("versions.json"))
}

#[cfg(test)]
mod tests;
