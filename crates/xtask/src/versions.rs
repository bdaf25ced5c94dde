//! `versions.json`, the only file that names `OpenNebula` releases: reads, validates and writes it. `release detect` compares it
//! with the vendor's repositories.

mod number;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display, Formatter};
use std::fs;
use std::path::Path;
use std::str::FromStr;

use anyhow::{Context as _, Error, Result, bail};
use jiff::Timestamp;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::files;

pub(crate) use number::{Line, Version};

/// The package of the core daemon. Its version is the release's.
pub(crate) const CORE: &str = "opennebula";

/// Whether every release has a package. `image/packages` marks optional ones with a `?`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Presence {
    Always,
    /// Without it the image is built without its service.
    Optional,
}

/// The packages that the image of a line installs, from `image/packages`. The reason of an optional package ends with the first line that has it.
pub(crate) fn packages_of(line: Line) -> Vec<(&'static str, Presence)> {
    let rows = include_str!("../../../image/packages").lines();
    rows.filter_map(|row| row.strip_prefix("opennebula ")?.trim_start().split_once(' '))
        .filter_map(|(name, reason)| match name.strip_suffix('?') {
            None => Some((name, Presence::Always)),
            Some(name) => {
                let since: Line = reason.rsplit_once("since ")?.1.parse().ok()?;
                (line >= since).then_some((name, Presence::Optional))
            }
        })
        .collect()
}

/// Lines, releases or architectures as messages name them, such as `amd64, arm64`.
pub(crate) fn list(items: impl IntoIterator<Item = impl ToString>) -> String {
    let names: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    names.join(", ")
}

/// The names are the same for Docker and Debian.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Architecture {
    Amd64,
    Arm64,
}

impl Architecture {
    pub(crate) const THIS_MACHINE: Self = if cfg!(target_arch = "aarch64") {
        Self::Arm64
    } else {
        Self::Amd64
    };
}

impl FromStr for Architecture {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        match text {
            "amd64" => Ok(Self::Amd64),
            "arm64" => Ok(Self::Arm64),
            other => bail!("\"{other}\" is not a supported architecture: must be amd64 or arm64"),
        }
    }
}

impl Display for Architecture {
    fn fmt(&self, to: &mut Formatter<'_>) -> fmt::Result {
        to.write_str(match self {
            Self::Amd64 => "amd64",
            Self::Arm64 => "arm64",
        })
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Versions {
    default: Line,
    lines: BTreeMap<Line, Entry>,
}

/// The entry of a release line, such as 7.0.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Entry {
    pub(crate) version: Version,
    /// As in the paths of the vendor's repository: `Ubuntu/24.04`.
    pub(crate) distribution: String,
    /// The base image, with its digest.
    pub(crate) base: String,
    /// Those for which the vendor has all required packages.
    pub(crate) architectures: BTreeSet<Architecture>,
    /// When the vendor signed the last accepted package index. An older index is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) index: Option<Timestamp>,
}

/// Types that are strings in the file.
macro_rules! as_text {
    ($($name:ident)*) => {$(
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = String::deserialize(deserializer)?;
                text.parse().map_err(D::Error::custom)
            }
        }
    )*};
}

as_text! { Line Version Architecture }

impl Versions {
    pub(crate) fn read(path: &Path) -> Result<Self> {
        let read = || {
            let versions: Self = serde_json::from_str(&fs::read_to_string(path)?)?;
            versions.validate()?;
            Ok(versions)
        };
        read().map_err(|error: Error| {
            error.context(format!(
                "{} is not valid, correct it or restore it from git",
                path.display()
            ))
        })
    }

    fn validate(&self) -> Result<()> {
        self.default_release()?;
        for (line, entry) in &self.lines {
            let version = entry.version;
            if version.line() != *line || version.is_preview() {
                bail!(
                    "lines.{line}.version: must be a release of {line} and not a pre-release, not {version}"
                );
            }
            if entry.architectures.is_empty() {
                bail!("lines.{line}.architectures: must not be empty");
            }
            if !entry.base.contains("@sha256:") {
                bail!(
                    "lines.{line}.base: must have a digest (NAME:TAG@sha256:…), \"{}\" has none",
                    entry.base
                );
            }
        }
        Ok(())
    }

    pub(crate) fn default_release(&self) -> Result<Version> {
        let entry = self.lines.get(&self.default);
        let entry = entry.with_context(|| format!("default: lines has no entry {}", self.default))?;
        Ok(entry.version)
    }

    /// Oldest line first.
    pub(crate) fn lines(&self) -> impl DoubleEndedIterator<Item = (Line, &Entry)> {
        self.lines.iter().map(|(line, entry)| (*line, entry))
    }

    pub(crate) fn line(&self, line: Line) -> Result<&Entry> {
        self.lines.get(&line).with_context(|| {
            format!(
                "versions.json has no line {line}, it has {}",
                list(self.lines.keys())
            )
        })
    }

    /// The architectures that an image of a release must have. Unknown, and empty, for all but the newest release of a line.
    pub(crate) fn architectures_of(&self, release: Version) -> Result<BTreeSet<Architecture>> {
        let entry = self.line(release.line())?;
        Ok(if entry.version == release {
            entry.architectures.clone()
        } else {
            BTreeSet::new()
        })
    }

    pub(crate) fn with(mut self, line: Line, entry: Entry) -> Self {
        self.lines.insert(line, entry);
        self
    }

    pub(crate) fn write(&self, path: &Path) -> Result<()> {
        self.validate()?;
        files::replace(path, &self.text()?)
    }

    fn text(&self) -> Result<String> {
        Ok(serde_json::to_string_pretty(self)? + "\n")
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use insta::assert_snapshot;

    use super::*;
    use crate::repo::Repo;
    use crate::vendor::VENDOR_FINGERPRINT;

    /// Versions for amd64 of lines such as `("7.0", "7.0.0")`; the first is the default.
    pub(crate) fn versions(lines: &[(&str, &str)]) -> Versions {
        let entry = |version: &str| Entry {
            version: version.parse().unwrap(),
            distribution: "Ubuntu/24.04".to_owned(),
            base: format!("docker.io/library/ubuntu:24.04@sha256:{}", "0".repeat(64)),
            architectures: BTreeSet::from([Architecture::Amd64]),
            index: None,
        };
        let lines: BTreeMap<Line, Entry> = lines
            .iter()
            .map(|(line, version)| (line.parse().unwrap(), entry(version)))
            .collect();
        let default = *lines.keys().next().unwrap();
        Versions { default, lines }
    }

    #[test]
    fn committed_file_is_formatted_as_written() {
        let path = Repo::find().unwrap().versions();
        let versions = Versions::read(&path).unwrap();
        assert_eq!(versions.text().unwrap(), fs::read_to_string(&path).unwrap());
    }

    #[test]
    fn the_dockerfile_pins_the_vendors_key() {
        let dockerfile = include_str!("../../../image/Dockerfile");
        let mut lines = dockerfile.lines();
        let pinned = lines.find_map(|line| line.strip_prefix("ARG ONE_REPOSITORY_FINGERPRINT="));
        assert_eq!(pinned, Some(VENDOR_FINGERPRINT));
    }

    #[test]
    fn newer_lines_have_more_packages() {
        let count = |line: &str| packages_of(line.parse().unwrap()).len();
        assert_eq!((count("7.0"), count("7.2"), count("7.4")), (7, 8, 9));
        assert_eq!((count("7.10"), count("8.0")), (9, 9));
    }

    /// The error for a file in which `from` is replaced.
    fn error_with(from: &str, to: &str) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        let text = versions(&[("7.0", "7.0.1")]).text().unwrap();
        assert!(text.contains(from), "{text}");
        fs::write(file.path(), text.replacen(from, to, 1)).unwrap();
        let error = format!("{:#}", Versions::read(file.path()).unwrap_err());
        error.replace(&file.path().display().to_string(), "FILE")
    }

    #[test]
    fn errors_name_the_place_and_the_value() {
        let all = [
            ("\"default\": \"7.0\"", "\"default\": \"7.2\""),
            ("\"default\": \"7.0\"", "\"default\": \"7\""),
            ("7.0.1", "7.2.1"),
            ("7.0.1", "7.0.80"),
            ("7.0.1", "7.0.1-1"),
            ("\"amd64\"", ""),
            ("amd64", "armhf"),
            ("@sha256:", "#"),
            ("\"distribution\"", "\"distro\""),
            ("}", ""),
        ];
        let errors: Vec<String> = all.iter().map(|(from, to)| error_with(from, to)).collect();
        assert_snapshot!("invalid_files", errors.join("\n"));
    }

    #[test]
    fn an_invalid_file_is_never_written() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let good = versions(&[("7.0", "7.0.1"), ("7.10", "7.10.0")]);
        good.write(file.path()).unwrap();
        assert_eq!(Versions::read(file.path()).unwrap(), good);
        let line = good.default;
        let bad = Entry {
            architectures: BTreeSet::new(),
            ..good.lines[&line].clone()
        };
        assert!(good.clone().with(line, bad).write(file.path()).is_err());
        assert_eq!(Versions::read(file.path()).unwrap(), good);
    }
}
