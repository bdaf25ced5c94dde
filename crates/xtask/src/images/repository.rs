//! The apt repository of `--repository`, with `OpenNebula`'s packages.
//!
//! The index is read here without checking its signature. It only decides which release is built, and whether to build it
//! again; apt checks the signature when it installs.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context as _, Result, bail};

use super::packages::VENDOR;
use crate::repo::Repo;
use crate::sh::cmd;
use crate::versions::{CORE, Version};

/// The vendor's suite.
pub(super) const SUITE: &str = "stable";
const COMPONENT: &str = "opennebula";
/// In seconds.
const READ_TIMEOUT: &str = "60";

/// The options of every command that builds an image.
#[derive(Debug, Clone, Default, PartialEq, Eq, clap::Args)]
pub(crate) struct Packages {
    /// Build the image with the packages of this apt repository (suite stable, component opennebula): http://, https:// or
    /// file://. Its newest release is built
    #[arg(long, env = "ONE_REPOSITORY", value_name = "ADDRESS", value_parser = address)]
    repository: Option<String>,
    /// The path or address of the key that signs the repository; the vendor's by default
    #[arg(
        long,
        env = "ONE_REPOSITORY_KEY",
        value_name = "ADDRESS",
        requires = "repository"
    )]
    repository_key: Option<String>,
}

/// Checks the address of a repository. Empty means that the variable is not set.
fn address(text: &str) -> Result<String, String> {
    let known = ["http://", "https://", "file:///"];
    if text.is_empty() || known.iter().any(|scheme| text.starts_with(scheme)) {
        return Ok(text.trim_end_matches('/').to_owned());
    }
    Err(format!("must begin with {}", known.join(", ")))
}

impl Packages {
    /// Reads only the environment, for `cargo xtask image` without a subcommand.
    pub(crate) fn of_environment() -> Self {
        let read = |name| std::env::var(name).ok();
        Self {
            repository: read("ONE_REPOSITORY"),
            repository_key: read("ONE_REPOSITORY_KEY"),
        }
    }

    pub(crate) fn of(&self, repo: &Repo) -> Result<Repo> {
        repo.with_repository(self.named()?)
    }

    fn named(&self) -> Result<Option<Repository>> {
        let given = |value: &Option<String>| value.clone().filter(|value| !value.is_empty());
        let Some(address) = given(&self.repository) else {
            return Ok(None);
        };
        let key = match given(&self.repository_key) {
            Some(key) => key,
            None if address.starts_with("file://") => bail!(
                "--repository {address} is a folder and needs the key that signs it: set --repository-key or ONE_REPOSITORY_KEY"
            ),
            None => vendor_key(),
        };
        Ok(Some(Repository { address, key }))
    }
}

pub(super) fn vendor_key() -> String {
    format!("{VENDOR}/repo2.key")
}

/// The address of an apt repository, and the address or path of its key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Repository {
    pub(crate) address: String,
    pub(crate) key: String,
}

impl Repository {
    /// The index, which changes with every package.
    pub(super) fn index(&self) -> Result<String> {
        self.read("InRelease").or_else(|_| self.read("Release"))
    }

    /// The newest release in the repository.
    pub(crate) fn release(&self) -> Result<Version> {
        let architecture = match std::env::consts::ARCH {
            "aarch64" => "arm64",
            _ => "amd64",
        };
        let list = format!("{COMPONENT}/binary-{architecture}/Packages");
        let text = self
            .read(&list)
            .or_else(|_| self.read_through("gzip --decompress", &format!("{list}.gz")))?;
        newest(&text).with_context(|| {
            format!(
                "{}/dists/{SUITE}/{list} must have a package {CORE} with a version such as 7.0.1-1",
                self.address
            )
        })
    }

    fn read(&self, file: &str) -> Result<String> {
        self.read_through("cat", file)
    }

    /// Reads a file through a program that decompresses it.
    fn read_through(&self, filter: &str, file: &str) -> Result<String> {
        let address = format!("{}/dists/{SUITE}/{file}", self.address);
        let script =
            "set -o pipefail; curl --fail --silent --show-error --location --max-time \"$1\" \"$2\" | $3";
        cmd("bash")
            .args(["-c", script, "bash", READ_TIMEOUT, &address, filter])
            .read()
            .with_context(|| format!("cannot read {address}: check --repository (ONE_REPOSITORY)"))
    }

    /// The addresses of the repository and its key for a build. `serve` serves local folders, which a build cannot read.
    pub(super) fn served(&self, serve: impl Fn(&Path) -> Result<SocketAddr>) -> Result<(String, String)> {
        let address = match self.address.strip_prefix("file://") {
            Some(folder) => format!("http://{}", serve(Path::new(folder))?),
            None => self.address.clone(),
        };
        let is_remote = self.key.starts_with("http://") || self.key.starts_with("https://");
        let path = Path::new(self.key.strip_prefix("file://").unwrap_or(&self.key));
        let key = match (is_remote, path.parent(), path.file_name()) {
            (true, ..) => self.key.clone(),
            (false, Some(folder), Some(name)) if path.is_file() => {
                let folder = folder
                    .canonicalize()
                    .with_context(|| folder.display().to_string())?;
                format!("http://{}/{}", serve(&folder)?, name.to_string_lossy())
            }
            _ => bail!(
                "cannot read the repository's key {}: check --repository-key (ONE_REPOSITORY_KEY)",
                path.display()
            ),
        };
        Ok((address, key))
    }
}

fn newest(list: &str) -> Option<Version> {
    list.split("\n\n")
        .filter(|stanza| stanza.lines().any(|line| line == format!("Package: {CORE}")))
        .filter_map(|stanza| stanza.lines().find_map(|line| line.strip_prefix("Version: ")))
        .filter_map(|version| Version::of_package(version.trim()))
        .max()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::serve::serve;

    fn packages(repository: &str, key: Option<&str>) -> Packages {
        Packages {
            repository: Some(repository.to_owned()),
            repository_key: key.map(str::to_owned),
        }
    }

    /// Makes a repository with one list of packages, and a key beside it.
    fn folder(list: &str) -> (tempfile::TempDir, Repository) {
        let dir = tempfile::tempdir().unwrap();
        let architecture = if cfg!(target_arch = "aarch64") {
            "arm64"
        } else {
            "amd64"
        };
        let binary = dir
            .path()
            .join("repo/dists/stable/opennebula")
            .join(format!("binary-{architecture}"));
        fs::create_dir_all(&binary).unwrap();
        fs::write(binary.join("Packages"), list).unwrap();
        fs::write(dir.path().join("repo/dists/stable/InRelease"), "SHA256: 1\n").unwrap();
        fs::write(dir.path().join("key.asc"), "the key").unwrap();
        let repository = Repository {
            address: format!("file://{}", dir.path().join("repo").display()),
            key: dir.path().join("key.asc").display().to_string(),
        };
        (dir, repository)
    }

    const LIST: &str = "Package: opennebula\nVersion: 7.0.2-1\n\nPackage: opennebula\nVersion: 7.0.10.1-1\n\n\
                        Package: opennebula\nVersion: 7.0.80~rc1-1\n\nPackage: opennebula-tools\nVersion: 9.0.0-1\n";

    #[test]
    fn only_a_folder_needs_a_key() {
        let error = packages("file:///srv/one", None).named().unwrap_err().to_string();
        assert!(
            error.contains("file:///srv/one") && error.contains("ONE_REPOSITORY_KEY"),
            "{error}"
        );
        let mirror = packages("http://mirror/one", Some("")).named().unwrap().unwrap();
        assert_eq!(mirror.key, "https://downloads.opennebula.io/repo/repo2.key");
        assert_eq!(Packages::default().named().unwrap(), None);
        assert_eq!(
            packages("", None).named().unwrap(),
            None,
            "an empty variable is not set"
        );
    }

    #[test]
    fn uses_the_newest_release() {
        let (_dir, repository) = folder(LIST);
        assert_eq!(repository.release().unwrap().to_string(), "7.0.10.1");
        let (_dir, empty) = folder("Package: opennebula-tools\nVersion: 9.0.0-1\n");
        let error = empty.release().unwrap_err().to_string();
        assert!(error.contains("must have a package opennebula"), "{error}");
    }

    #[test]
    fn reads_a_compressed_list() {
        let (dir, repository) = folder(LIST);
        let list = fs::read_dir(dir.path().join("repo/dists/stable/opennebula"))
            .unwrap()
            .next()
            .unwrap()
            .unwrap()
            .path()
            .join("Packages");
        assert!(cmd("gzip").arg(&list).succeeds());
        assert_eq!(repository.release().unwrap().to_string(), "7.0.10.1");
        fs::remove_dir_all(dir.path().join("repo/dists")).unwrap();
        let error = format!("{:#}", repository.release().unwrap_err());
        assert!(
            error.contains("Packages.gz") && error.contains("--repository"),
            "{error}"
        );
    }

    #[test]
    fn the_index_changes_with_the_packages() {
        let (dir, repository) = folder(LIST);
        let before = repository.index().unwrap();
        fs::write(dir.path().join("repo/dists/stable/InRelease"), "SHA256: 2\n").unwrap();
        assert_ne!(repository.index().unwrap(), before);
        fs::rename(
            dir.path().join("repo/dists/stable/InRelease"),
            dir.path().join("repo/dists/stable/Release"),
        )
        .unwrap();
        assert_eq!(repository.index().unwrap(), "SHA256: 2");
    }

    #[test]
    fn serves_local_folders() {
        let (_dir, repository) = folder(LIST);
        let (address, key) = repository.served(serve).unwrap();
        assert_eq!(cmd("curl").args(["--silent", &key]).read().unwrap(), "the key");
        let index = format!("{address}/dists/stable/InRelease");
        assert_eq!(
            cmd("curl").args(["--silent", &index]).read().unwrap(),
            "SHA256: 1"
        );
        let missing = Repository {
            key: "/nowhere/key.asc".to_owned(),
            ..repository
        };
        let error = missing.served(serve).unwrap_err().to_string();
        assert!(error.contains("/nowhere/key.asc"), "{error}");
    }
}
