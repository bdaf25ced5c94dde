//! The apt repository of `--repository`, with `OpenNebula`'s packages.
//!
//! The index is read here without checking its signature. It only decides which release is built, and whether to build it
//! again; apt checks the signature when it installs.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};

use crate::files;
use crate::sh::cmd;
use crate::vendor::{COMPONENT, SUITE, VENDOR_FINGERPRINT, vendor_key};
use crate::versions::{Architecture, CORE, Version};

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
        let list = package_list();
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

    /// The repository's folder, if it is one of this machine.
    pub(crate) fn folder(&self) -> Option<&Path> {
        self.address.strip_prefix("file://").map(Path::new)
    }

    /// The options that make `image/Dockerfile` install from this repository. A key of this machine is copied to `key_folder`.
    ///
    /// Files of this machine become build contexts. The engine may run on another machine, and its cache depends on their content only.
    pub(crate) fn build_options(&self, key_folder: &Path) -> Result<Vec<String>> {
        let argument = |name: &str, value: &str| format!("--build-arg=ONE_{name}={value}");
        let context = |name: &str, folder: &Path| format!("--build-context={name}={}", folder.display());
        // Only the vendor's key is pinned.
        let is_pinned = self.key == vendor_key();
        let fingerprint = if is_pinned { VENDOR_FINGERPRINT } else { "" };
        let mut options = vec![argument("REPOSITORY_FINGERPRINT", fingerprint)];
        match self.folder() {
            Some(folder) => options.extend([
                argument("REPOSITORY", "file:///mnt/repository"),
                context("repository", folder),
            ]),
            None => options.push(argument("REPOSITORY", &self.address)),
        }
        if self.key.starts_with("http://") || self.key.starts_with("https://") {
            options.push(argument("REPOSITORY_KEY", &self.key));
        } else {
            let path = self.key.strip_prefix("file://").unwrap_or(&self.key);
            let key = fs::read(path).with_context(|| {
                format!(
                    "cannot read the repository's key {path}: check --repository-key (ONE_REPOSITORY_KEY)"
                )
            })?;
            files::write(&key_folder.join("opennebula.asc"), key)?;
            options.push(context("key", key_folder));
        }
        Ok(options)
    }
}

/// The path of the list of packages for this machine, below the suite's folder.
pub(crate) fn package_list() -> String {
    format!("{COMPONENT}/binary-{}/Packages", Architecture::THIS_MACHINE)
}

fn newest(list: &str) -> Option<Version> {
    list.split("\n\n")
        .filter(|stanza| field(stanza, "Package") == Some(CORE))
        .filter_map(|stanza| field(stanza, "Version"))
        .filter_map(|version| Version::of_package(version.trim()))
        .max()
}

/// A field of one package in a list of apt or dpkg.
pub(crate) fn field<'a>(stanza: &'a str, name: &str) -> Option<&'a str> {
    stanza
        .lines()
        .find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list_in(dir: &Path) -> std::path::PathBuf {
        let architecture = Architecture::THIS_MACHINE;
        dir.join(format!(
            "repo/dists/stable/opennebula/binary-{architecture}/Packages"
        ))
    }

    /// Makes a repository with one list of packages, and a key beside it.
    fn folder(list: &str) -> (tempfile::TempDir, Repository) {
        let dir = tempfile::tempdir().unwrap();
        files::write(&list_in(dir.path()), list).unwrap();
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
        assert!(cmd("gzip").arg(list_in(dir.path())).succeeds());
        assert_eq!(repository.release().unwrap().to_string(), "7.0.10.1");
        fs::remove_dir_all(dir.path().join("repo/dists")).unwrap();
        let error = format!("{:#}", repository.release().unwrap_err());
        assert!(error.contains("Packages.gz"), "{error}");
        assert!(error.contains("--repository"), "{error}");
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
    fn local_files_become_build_contexts() {
        let (dir, repository) = folder(LIST);
        let key = dir.path().join("key");
        assert_eq!(
            repository.build_options(&key).unwrap(),
            [
                "--build-arg=ONE_REPOSITORY_FINGERPRINT=".to_owned(),
                "--build-arg=ONE_REPOSITORY=file:///mnt/repository".to_owned(),
                format!("--build-context=repository={}/repo", dir.path().display()),
                format!("--build-context=key={}", key.display()),
            ]
        );
        assert_eq!(files::read(&key.join("opennebula.asc")).unwrap(), "the key");
        let missing = Repository {
            key: "/nowhere/key.asc".to_owned(),
            ..repository
        };
        let error = missing.build_options(&key).unwrap_err().to_string();
        assert!(error.contains("/nowhere/key.asc"), "{error}");
    }

    #[test]
    fn a_mirror_with_the_vendors_key_keeps_its_fingerprint() {
        let mirror = Repository {
            address: "http://mirror/one".to_owned(),
            key: vendor_key(),
        };
        let options = mirror.build_options(Path::new("/nowhere")).unwrap().join(" ");
        assert!(options.contains(VENDOR_FINGERPRINT), "{options}");
        assert!(!options.contains("context"), "{options}");
    }
}
