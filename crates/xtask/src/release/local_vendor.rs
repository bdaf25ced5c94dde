//! A vendor for tests and the rehearsal: apt repositories on 127.0.0.1 that are signed with a temporary key.

use std::fmt::Write as _;
use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use jiff::{SignedDuration, Timestamp};
use tempfile::TempDir;

use super::repository::Vendor;
use crate::digest::sha256;
use crate::files;
use crate::serve::serve;
use crate::sh::cmd;

pub(crate) struct LocalVendor {
    /// Where the repositories are.
    www: TempDir,
    /// Where gpg keeps the key.
    gpg: TempDir,
    pub(crate) options: Vendor,
}

impl LocalVendor {
    pub(crate) fn new() -> Result<Self> {
        let www = TempDir::new()?;
        let gpg = TempDir::new()?;
        let repository = format!("http://{}", serve(www.path())?);
        let mut vendor = Self {
            www,
            gpg,
            options: Vendor {
                repository,
                fingerprint: String::new(),
            },
        };
        vendor.gpg(&[
            "--passphrase",
            "",
            "--quick-generate-key",
            "vendor",
            "ed25519",
            "sign",
            "never",
        ])?;
        files::write(&vendor.key(), vendor.gpg(&["--armor", "--export"])?)?;
        let listed = vendor.gpg(&["--with-colons", "--list-keys"])?;
        let fingerprint = listed.lines().find_map(|line| line.strip_prefix("fpr:"));
        vendor.options.fingerprint = fingerprint
            .context("the key has no fingerprint")?
            .replace(':', "");
        Ok(vendor)
    }

    fn gpg(&self, args: &[&str]) -> Result<String> {
        cmd("gpg")
            .env("GNUPGHOME", self.gpg.path())
            .args(["--batch", "--yes", "--quiet", "--pinentry-mode", "loopback"])
            .args(args)
            .read()
    }

    /// The file that the server offers as the vendor's key.
    pub(super) fn key(&self) -> PathBuf {
        self.www.path().join("repo2.key")
    }

    /// The directory of a repository such as `7.0`.
    pub(super) fn repository(&self, name: &str) -> PathBuf {
        self.www.path().join(name).join("Ubuntu/24.04")
    }

    /// Builds a package in a repository, and returns its entry for a list. `fields` are more lines of its control file.
    pub(crate) fn package(
        &self,
        repository: &str,
        [name, version]: [&str; 2],
        fields: &str,
        content: &[(&str, &str)],
    ) -> Result<String> {
        let stage = tempfile::tempdir()?;
        let control = format!(
            "Package: {name}\nVersion: {version}\nMaintainer: x <x@example.org>\n{fields}\nDescription: x\n"
        );
        for (path, text) in content.iter().chain(&[("DEBIAN/control", control.as_str())]) {
            files::write(&stage.path().join(path), text)?;
        }
        let file = format!("{}.deb", sha256(control.as_bytes()));
        let deb = self.repository(repository).join(&file);
        fs::create_dir_all(self.repository(repository))?;
        let build = cmd("dpkg-deb").args(["--root-owner-group", "--build"]);
        build.arg(stage.path()).arg(&deb).read()?;
        let bytes = fs::read(&deb)?;
        Ok(format!(
            "{control}Filename: {file}\nSize: {}\nSHA256: {}\n\n",
            bytes.len(),
            sha256(&bytes)
        ))
    }

    /// Publishes lists of packages, each with its architecture, signed now.
    pub(crate) fn publish(&self, name: &str, lists: &[(&str, &str)]) -> Result<()> {
        self.publish_with(name, lists, &format!("Date: {}", in_days(0)))
    }

    /// The same with other fields in the signed index.
    pub(super) fn publish_with(&self, name: &str, lists: &[(&str, &str)], fields: &str) -> Result<()> {
        let suite = self.repository(name).join("dists/stable");
        let mut index = format!("Suite: stable\nComponents: opennebula\n{fields}\nArchitectures:");
        index.extend(lists.iter().map(|(architecture, _)| format!(" {architecture}")));
        index += "\nSHA256:\n";
        for (architecture, list) in lists {
            let file = format!("opennebula/binary-{architecture}/Packages");
            files::write(&suite.join(&file), list)?;
            writeln!(index, " {} {} {file}", sha256(list.as_bytes()), list.len())?;
        }
        files::write(&suite.join("Release"), &index)?;
        let [from, to] = ["Release", "InRelease"].map(|name| suite.join(name).display().to_string());
        self.gpg(&["--output", &to, "--clearsign", &from])?;
        Ok(fs::remove_file(from)?)
    }
}

impl Drop for LocalVendor {
    fn drop(&mut self) {
        // gpg started an agent for this directory.
        let stop = cmd("gpgconf").env("GNUPGHOME", self.gpg.path());
        stop.args(["--kill", "all"]).succeeds();
    }
}

/// A time as signed indexes have it.
pub(super) fn in_days(days: i64) -> String {
    let time = Timestamp::now() + SignedDuration::from_hours(24 * days);
    time.strftime("%a, %d %b %Y %H:%M:%S UTC").to_string()
}
