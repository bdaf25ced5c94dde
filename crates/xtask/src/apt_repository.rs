//! The apt repository of `--repository`, with `OpenNebula`'s packages.
//!
//! The index is read here without checking its signature. It only decides which release is built, and whether to build it
//! again; apt checks the signature when it installs.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context as _, Result, bail};

use crate::sh::cmd;
use crate::vendor::{COMPONENT, SUITE};
use crate::versions::{CORE, Version};

/// In seconds.
const READ_TIMEOUT: &str = "60";

/// The address of an apt repository, and the address or path of its key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Repository {
    pub(crate) address: String,
    pub(crate) key: String,
}

impl Repository {
    /// The index, which changes with every package.
    pub(crate) fn index(&self) -> Result<String> {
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
    pub(crate) fn served(&self, serve: impl Fn(&Path) -> Result<SocketAddr>) -> Result<(String, String)> {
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
