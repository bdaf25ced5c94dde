//! The apt repository: Packages, Release, its signature, and the signing key.

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use sha2::Digest as _;
use tempfile::TempDir;

use super::build::architecture;
use super::{Failed, at, output, temporary_folder};
use crate::oned::session::hex;

/// A signing key that exists as long as this value.
pub(super) struct Keys {
    home: TempDir,
}

impl Keys {
    /// Makes a key without a passphrase.
    pub(super) fn make() -> Result<Self, Failed> {
        let keys = Self {
            home: temporary_folder()?,
        };
        let name = "Simulated OpenNebula repository";
        output(keys.gpg().args([
            "--passphrase",
            "",
            "--quick-generate-key",
            name,
            "rsa2048",
            "sign",
            "never",
        ]))?;
        Ok(keys)
    }

    fn gpg(&self) -> Command {
        let mut command = Command::new("gpg");
        command.env("GNUPGHOME", self.home.path());
        command.args([
            "--batch",
            "--yes",
            "--quiet",
            "--pinentry-mode",
            "loopback",
            "--armor",
        ]);
        command
    }

    /// Writes the public key, ASCII-armoured.
    pub(super) fn export(&self, to: &Path) -> Result<(), Failed> {
        let key = output(self.gpg().arg("--export"))?;
        fs::write(to, key).map_err(at(to))
    }

    fn sign(&self, how: &str, from: &Path, to: &Path) -> Result<(), Failed> {
        let mut command = self.gpg();
        command
            .args([how, "--digest-algo", "SHA512", "--output"])
            .arg(to)
            .arg(from);
        output(&mut command).map(drop)
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        // Ends the agent that gpg started for this folder.
        let _ = output(
            Command::new("gpgconf")
                .env("GNUPGHOME", self.home.path())
                .args(["--kill", "all"]),
        );
    }
}

/// Size and digest of a file, in the formats of Packages and Release.
fn read(path: &Path) -> Result<(usize, String), Failed> {
    let bytes = fs::read(path).map_err(at(path))?;
    Ok((bytes.len(), hex(&sha2::Sha256::digest(&bytes))))
}

/// Indexes and signs the packages below `root/pool`.
pub(super) fn index(root: &Path, keys: &Keys) -> Result<(), Failed> {
    let dist = root.join("dists/stable");
    let binary = format!("opennebula/binary-{}", architecture());
    fs::create_dir_all(dist.join(&binary)).map_err(at(&dist))?;
    let pool = root.join("pool/opennebula");
    let entries = fs::read_dir(&pool).map_err(at(&pool))?;
    let mut debs: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    debs.sort();
    let mut packages = String::new();
    for deb in debs {
        let control = output(Command::new("dpkg-deb").arg("-f").arg(&deb))?;
        let (size, digest) = read(&deb)?;
        let _ = write!(
            packages,
            "{}\nFilename: pool/opennebula/{}\nSize: {size}\nSHA256: {digest}\n\n",
            String::from_utf8_lossy(&control).trim_end(),
            deb.file_name().unwrap_or_default().display()
        );
    }
    let plain = dist.join(&binary).join("Packages");
    fs::write(&plain, &packages).map_err(at(&plain))?;
    output(Command::new("gzip").args(["-9nk"]).arg(&plain))?;
    let mut release = format!(
        "Origin: onesim\nLabel: Simulated OpenNebula\nSuite: stable\nCodename: stable\nDate: {}\nArchitectures: {}\nComponents: opennebula\nSHA256:\n",
        jiff::Timestamp::now().strftime("%a, %d %b %Y %H:%M:%S UTC"),
        architecture()
    );
    for name in ["Packages", "Packages.gz"] {
        let name = format!("{binary}/{name}");
        let (size, digest) = read(&dist.join(&name))?;
        let _ = writeln!(release, " {digest} {size:>8} {name}");
    }
    let file = dist.join("Release");
    fs::write(&file, release).map_err(at(&file))?;
    keys.sign("--clearsign", &file, &dist.join("InRelease"))?;
    keys.sign("--detach-sign", &file, &dist.join("Release.gpg"))
}
