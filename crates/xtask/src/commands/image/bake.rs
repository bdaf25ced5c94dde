//! `image bake`: prints a file for `docker buildx bake`, with a target for each release line of versions.json, or with the target
//! `image`, which builds one release for one architecture and pushes it by its digest.

use anyhow::{Result, bail};
use clap::Args;
use serde_json::{Map, Value, json};

use crate::progress;
use crate::release::destination::RawDestination;
use crate::release::promote::SOURCE_LABEL;
use crate::repo::Repo;
use crate::sh::cmd;
use crate::versions::{Architecture, Entry, Version, Versions};

#[derive(Debug, Clone, PartialEq, Eq, Args)]
pub(crate) struct Bake {
    /// Only this release, as the target `image`; not newer than its line in versions.json
    #[arg(long, value_name = "X.Y.Z", requires_all = ["architecture", "push"])]
    release: Option<Version>,
    /// With --release: for this architecture
    #[arg(long, requires = "release")]
    architecture: Option<Architecture>,
    /// With --release: push it under this name by its digest, without a tag
    #[arg(long, value_name = "NAME", requires = "release")]
    push: Option<String>,
    #[command(flatten)]
    destination: RawDestination,
}

impl Bake {
    pub(super) fn print(&self, repo: &Repo) -> Result<()> {
        let versions = Versions::read(&repo.versions())?;
        let git = |what: &[&str]| cmd("git").args(what).dir(&repo.root).read();
        let destination = self.destination.resolve()?;
        let commit = Commit {
            source: destination.source(),
            hash: git(&["rev-parse", "HEAD"])?.trim().to_owned(),
            time: git(&["log", "-1", "--format=%ct"])?.trim().parse()?,
        };
        let file = match (self.release, self.architecture, &self.push) {
            (Some(release), Some(architecture), Some(push)) => {
                one(&versions, release, architecture, push, &commit)?
            }
            _ => file(&versions, &destination.image.to_string(), &commit),
        };
        progress::say(&serde_json::to_string_pretty(&file)?);
        Ok(())
    }
}

struct Commit {
    /// The address of its repository.
    source: String,
    hash: String,
    /// Seconds since 1970.
    time: i64,
}

fn file(versions: &Versions, image: &str, commit: &Commit) -> Value {
    let targets: Map<String, Value> = versions
        .lines()
        .map(|(line, entry)| (line.to_string().replace('.', "-"), target(entry, image, commit)))
        .collect();
    let names: Vec<&String> = targets.keys().collect();
    json!({"group": {"default": {"targets": names}}, "target": targets})
}

/// One release for one architecture. The index with its annotations is made when all architectures are built.
fn one(
    versions: &Versions,
    release: Version,
    architecture: Architecture,
    push: &str,
    commit: &Commit,
) -> Result<Value> {
    let entry = versions.line(release.line())?;
    if release > entry.version {
        bail!(
            "release {release} is newer than {} in versions.json, line {}: run `cargo xtask release detect` first",
            entry.version,
            release.line()
        );
    }
    if !entry.architectures.contains(&architecture) {
        bail!(
            "versions.json has no packages for {architecture} of the line {}",
            release.line()
        );
    }
    let mut target = target(entry, push, commit);
    target["args"]["ONE_VERSION"] = json!(release.to_string());
    target["platforms"] = json!([format!("linux/{architecture}")]);
    target["tags"] = json!([]);
    target["output"] = json!([format!(
        "type=image,name={push},push=true,push-by-digest=true,name-canonical=true,rewrite-timestamp=true"
    )]);
    Ok(json!({"target": {"image": target}}))
}

fn target(entry: &Entry, image: &str, commit: &Commit) -> Value {
    let release = entry.version.to_string();
    let platforms: Vec<String> = entry
        .architectures
        .iter()
        .map(|architecture| format!("linux/{architecture}"))
        .collect();
    json!({
        "context": ".",
        "dockerfile": "image/Dockerfile",
        "platforms": platforms,
        "tags": [format!("{image}:{release}")],
        "args": {
            "BASE_IMAGE": entry.base,
            "ONE_VERSION": release,
            "SOURCE_DATE_EPOCH": file_time(entry.version, commit).to_string(),
        },
        "labels": {"org.opencontainers.image.revision": commit.hash, SOURCE_LABEL: commit.source},
        // Registries show annotations without the image. Docker's classic image store has no index, and refuses annotations for one.
        "annotations": [
            "manifest:org.opencontainers.image.title=OpenNebula front-end".to_owned(),
            format!("manifest:org.opencontainers.image.version={release}"),
            format!("manifest:org.opencontainers.image.revision={}", commit.hash),
        ],
        // The containerd image store refuses rewrite-timestamp, so only the builds of the workflows have it.
        "output": ["type=image"],
    })
}

/// The time of all files, in seconds. Each release has another one: FireEdge's `ETag` is a file's size and time, and with the same time a
/// browser would keep files of equal size after an upgrade.
fn file_time(version: Version, commit: &Commit) -> i64 {
    commit.time - i64::from(version.number())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::versions::Architecture::{Amd64, Arm64};
    use crate::versions::tests::versions;

    #[test]
    fn has_a_target_for_each_line() {
        let versions = versions(&[("7.0", "7.0.0"), ("7.2", "7.2.0")]);
        let file = file(&versions, "docker.io/a/b", &commit());
        assert_eq!(file["group"]["default"]["targets"], json!(["7-0", "7-2"]));
        let target = &file["target"]["7-2"];
        assert_eq!(target["tags"], json!(["docker.io/a/b:7.2.0"]));
        assert_eq!(target["args"]["ONE_VERSION"], "7.2.0");
        let times = ["7-0", "7-2"].map(|name| &file["target"][name]["args"]["SOURCE_DATE_EPOCH"]);
        assert_ne!(
            times[0], times[1],
            "browsers would keep files of the other release"
        );
        assert_eq!(target["output"], json!(["type=image"]));
        let annotations = target["annotations"].to_string();
        assert!(annotations.contains("image.version=7.2.0"));
        assert!(annotations.contains("image.revision=abc"));
        assert!(
            target["platforms"][0]
                .as_str()
                .is_some_and(|name| name.starts_with("linux/"))
        );
    }

    fn commit() -> Commit {
        Commit {
            source: "https://github.com/a/b".to_owned(),
            hash: "abc".to_owned(),
            time: 1_751_328_000,
        }
    }

    fn one_of(release: &str, architecture: Architecture) -> Result<Value> {
        let versions = versions(&[("7.0", "7.0.1"), ("7.2", "7.2.0")]);
        one(
            &versions,
            release.parse()?,
            architecture,
            "docker.io/a/b",
            &commit(),
        )
    }

    #[test]
    fn one_release_is_pushed_by_its_digest() {
        let file = one_of("7.2.0", Amd64).unwrap();
        let target = &file["target"]["image"];
        assert_eq!(target["platforms"], json!(["linux/amd64"]));
        assert_eq!(target["tags"], json!([]));
        assert_eq!(target["labels"][SOURCE_LABEL], "https://github.com/a/b");
        assert_eq!(
            target["output"],
            json!([
                "type=image,name=docker.io/a/b,push=true,push-by-digest=true,name-canonical=true,rewrite-timestamp=true"
            ])
        );
        assert!(!target["annotations"].to_string().contains("index"), "{target}");
    }

    #[test]
    fn rejects_what_versions_json_does_not_have() {
        let file = one_of("7.0.0", Amd64).unwrap();
        assert_eq!(file["target"]["image"]["args"]["ONE_VERSION"], "7.0.0");
        for (release, architecture, finding) in [
            ("7.0.2", Amd64, "newer than 7.0.1"),
            ("8.0.0", Amd64, "no line 8.0"),
            ("7.0.1", Arm64, "no packages for arm64"),
        ] {
            let error = one_of(release, architecture).unwrap_err().to_string();
            assert!(error.contains(finding), "{release}: {error}");
        }
    }
}
