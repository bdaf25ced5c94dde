//! The chart's version in all files that contain it, and the annotations that only the package has. Pure: works on texts,
//! which `checkout` and `package` read and write.
//!
//! Files are edited line by line, which keeps comments. They are consistent if setting the current version changes nothing.

mod changelog;
mod changes;
pub(crate) mod checkout;
pub(crate) mod fork;
pub(crate) mod package;

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};
use std::str::FromStr;

use anyhow::{Context as _, Error, Result, ensure};
use serde::Deserialize;
use serde_json::{Value, json};

use super::tags::Build;
use crate::registry::Digest;
use crate::versions::Versions;

pub(crate) use semver::Version as ChartVersion;

/// The annotation of the image that a published chart installs, `X.Y.Z-rN@sha256:…`. The chart's helpers read it.
const IMAGE: &str = "opennebula-kubernetes/image";
/// How the annotation with the image's architectures begins. The node selectors of both charts follow it.
const ARCHITECTURES: &str = "opennebula-kubernetes/architectures: ";
/// The image that the next published chart installs, written by `release chart image`.
pub(crate) const RELEASED_IMAGE: &str = "charts/released-image.txt";

const CHART: &str = "charts/opennebula/Chart.yaml";
const DATABASE: &str = "charts/opennebula/charts/mariadb/Chart.yaml";
/// All images of the charts, for users who mirror them.
const IMAGES: &str = "charts/opennebula/images.txt";
const DOCKERFILE: &str = "image/Dockerfile";
pub(crate) const CHANGELOG: &str = "CHANGELOG.md";

pub(crate) const WRITTEN: [&str; 4] = [CHART, DATABASE, IMAGES, DOCKERFILE];

/// The files in `WRITTEN` and the changelog, by path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Texts(BTreeMap<&'static str, String>);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct RawChart {
    version: String,
    app_version: String,
}

impl Texts {
    pub(crate) fn read(read: impl Fn(&str) -> Result<String>) -> Result<Self> {
        let paths = WRITTEN.into_iter().chain([CHANGELOG]);
        paths
            .map(|path| Ok((path, read(path)?)))
            .collect::<Result<_>>()
            .map(Self)
    }

    pub(crate) fn get(&self, path: &str) -> &str {
        self.0.get(path).map_or("", String::as_str)
    }

    pub(crate) fn version(&self) -> Result<ChartVersion> {
        version_of(self.get(CHART)).context(CHART)
    }

    /// The paths of the files that differ.
    pub(crate) fn changed(&self, before: &Self) -> Vec<&'static str> {
        let paths = self.0.keys().copied();
        paths.filter(|path| self.get(path) != before.get(path)).collect()
    }

    /// Sets the chart's version, and what it takes from versions.json. Fails if the version is older than the current one or has no
    /// section in CHANGELOG.md.
    pub(crate) fn with_version(&self, version: &ChartVersion, versions: &Versions) -> Result<Self> {
        let release = versions.default_release()?;
        let default = versions.line(release.line())?;
        let architectures: BTreeMap<_, _> = versions
            .lines()
            .map(|(line, entry)| (line, &entry.architectures))
            .collect();
        let present = self.version()?;
        ensure!(
            *version >= present,
            "{version} is older than {present} in {CHART}: the version must increase"
        );
        changes::of(self.get(CHANGELOG), version).context(CHANGELOG)?;
        let raw: RawChart = serde_saphyr::from_str(self.get(CHART))?;
        let mut texts = self.clone();
        for (path, start, new) in [
            (CHART, "version: ", version.to_string()),
            (CHART, "appVersion: ", format!("\"{release}\"")),
            (CHART, ARCHITECTURES, format!("'{}'", json!(architectures))),
            (DATABASE, "version: ", version.to_string()),
            (
                DATABASE,
                ARCHITECTURES,
                format!("'{}'", json!(default.architectures)),
            ),
            (DOCKERFILE, "ARG ONE_VERSION=", release.to_string()),
            (DOCKERFILE, "ARG BASE_IMAGE=", default.base.clone()),
        ] {
            let text = set(texts.get(path), start, &new).context(path)?;
            texts.0.insert(path, text);
        }
        let images = retag(self.get(IMAGES), &raw.app_version, &release.to_string());
        texts.0.insert(IMAGES, images);
        Ok(texts)
    }

    /// Adds entries to the changelog's section of a version, which is the current one or the one after it.
    pub(crate) fn with_entries(&self, version: &ChartVersion, entries: &[String]) -> Result<Self> {
        let log =
            changelog::add(self.get(CHANGELOG), &self.version()?, version, entries).context(CHANGELOG)?;
        let mut texts = self.clone();
        texts.0.insert(CHANGELOG, log);
        Ok(texts)
    }

    /// The files that differ between package and repository, by name: they contain the annotations of Artifact Hub and the published
    /// image. Without an image the package installs the same one as a checkout.
    pub(crate) fn packaged(&self, image: Option<&Image>) -> Result<[(&'static str, String); 2]> {
        let version = self.version()?;
        let mut chart: Value = serde_saphyr::from_str(self.get(CHART))?;
        let mut images = self.get(IMAGES).to_owned();
        if let Some(image) = image {
            let release = image.build.release.to_string();
            ensure!(
                chart["appVersion"] == *release,
                "{RELEASED_IMAGE} has {image}, but {CHART} has OpenNebula {}: run `cargo xtask release chart image`",
                chart["appVersion"]
            );
            images = retag(&images, &release, &image.to_string());
            chart["annotations"][IMAGE] = json!(image.to_string());
        }
        let name = |image: &str| Some(image.rsplit('/').next()?.split(':').next()?.to_owned());
        let listed = images
            .lines()
            .map(|image| json!({"name": name(image), "image": image}));
        let lists = [
            ("images", listed.collect()),
            ("changes", changes::of(self.get(CHANGELOG), &version)?),
        ];
        for (key, list) in lists {
            let list = serde_saphyr::to_string(&Value::Array(list))?;
            chart["annotations"][format!("artifacthub.io/{key}")] = json!(list);
        }
        chart["annotations"]["artifacthub.io/prerelease"] = json!((!version.pre.is_empty()).to_string());
        Ok([
            ("Chart.yaml", serde_saphyr::to_string(&chart)?),
            ("images.txt", images),
        ])
    }
}

/// The version in a Chart.yaml.
pub(crate) fn version_of(chart: &str) -> Result<ChartVersion> {
    let raw: RawChart = serde_saphyr::from_str(chart).context("has no valid version")?;
    raw.version
        .parse()
        .with_context(|| format!("\"{}\" is not a valid version", raw.version))
}

/// The version that follows a published one.
pub(crate) fn next_patch(version: &ChartVersion) -> ChartVersion {
    ChartVersion::new(
        version.major,
        version.minor,
        version.patch + u64::from(version.pre.is_empty()),
    )
}

/// Replaces what follows `start` in all lines that begin with it, after indentation.
pub(crate) fn set(text: &str, start: &str, new: &str) -> Result<String> {
    let mut found = false;
    let lines = text.split_inclusive('\n').map(|line| {
        let (indent, value) = line.split_at(line.len() - line.trim_start().len());
        if !value.starts_with(start) {
            return line.to_owned();
        }
        found = true;
        format!("{indent}{start}{new}\n")
    });
    let text = lines.collect();
    ensure!(found, "has no line \"{start}…\"");
    Ok(text)
}

/// Changes the tag of our image in a list of images.
fn retag(images: &str, old: &str, new: &str) -> String {
    images.replace(&format!("/opennebula:{old}\n"), &format!("/opennebula:{new}\n"))
}

/// The image that a published chart installs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Image {
    pub(crate) build: Build,
    pub(crate) digest: Digest,
}

impl Display for Image {
    fn fmt(&self, to: &mut Formatter<'_>) -> fmt::Result {
        write!(to, "{}@{}", self.build, self.digest)
    }
}

impl FromStr for Image {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let (build, digest) = text
            .trim()
            .split_once('@')
            .with_context(|| format!("\"{}\" must be such as 7.2.0-r1@sha256:…", text.trim()))?;
        Ok(Self {
            build: build.parse()?,
            digest: digest.parse()?,
        })
    }
}

#[cfg(test)]
mod tests;
