//! The vendor's apt repositories, read by apt itself with a configuration of its own in a temporary directory.
//!
//! apt verifies the signature, the key's fingerprint, the dates and every checksum. Of the machine's configuration only the
//! network settings are used.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use jiff::Timestamp;
use jiff::fmt::rfc2822;
use tempfile::TempDir;

use crate::machine::apt;
use crate::sh::{Cmd, cmd, curl};
use crate::vendor::{COMPONENT, SUITE, VENDOR, VENDOR_FINGERPRINT};
use crate::versions::{Architecture, Version};

/// Where the vendor's repositories are, and who signs them.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct Vendor {
    /// Address of the vendor's apt repositories and of their key, repo2.key
    #[arg(long, env = "VENDOR_REPOSITORY", value_name = "URL", default_value = VENDOR)]
    pub(crate) repository: String,
    /// Fingerprint of the key: signatures of other keys are refused
    #[arg(long, env = "VENDOR_FINGERPRINT", value_name = "HEX", default_value = VENDOR_FINGERPRINT)]
    pub(crate) fingerprint: String,
}

/// All repositories of the vendor: one for each release and one for each line.
#[derive(Debug)]
pub(crate) struct Repositories {
    address: String,
    fingerprint: String,
    dir: TempDir,
}

impl Repositories {
    /// Downloads the key.
    pub(crate) fn open(vendor: &Vendor) -> Result<Self> {
        let address = vendor.repository.trim_end_matches('/').to_owned();
        let dir = tempfile::tempdir()?;
        curl()
            .arg("--output")
            .arg(dir.path().join("key.asc"))
            .arg(format!("{address}/repo2.key"))
            .read()
            .context("cannot download the vendor's key")?;
        Ok(Self {
            address,
            fingerprint: vendor.fingerprint.clone(),
            dir,
        })
    }

    /// Downloads and verifies the package lists at a path such as `7.0/Ubuntu/24.04`. None if the server does not have it.
    pub(crate) fn read(&self, path: &str) -> Result<Option<Lists>> {
        let root = self.dir.path().join(path);
        for dir in [
            "etc/apt/apt.conf.d",
            "etc/apt/preferences.d",
            "etc/apt/sources.list.d",
            "var/lib/apt/lists/partial",
            "var/lib/dpkg",
            "var/cache/apt/archives/partial",
        ] {
            fs::create_dir_all(root.join(dir)).context(dir)?;
        }
        let configuration = format!(
            "{}Dir \"{}/\";\nAPT::Architecture \"amd64\";\nAPT::Architectures {{ \"amd64\"; \"arm64\"; }};\n\
             APT::Sandbox::User \"root\";\nAPT::Update::Error-Mode \"any\";\nAcquire::Languages \"none\";\n\
             Acquire::Retries \"3\";\nAcquire::Check-Date \"true\";\nAcquire::Check-Valid-Until \"true\";\n",
            apt::network_settings()?,
            root.display()
        );
        let address = format!("{}/{path}", self.address);
        let sources = format!(
            "Types: deb\nURIs: {address}\nSuites: {SUITE}\nComponents: {COMPONENT}\nSigned-By: {}/key.asc {}\n",
            self.dir.path().display(),
            self.fingerprint
        );
        fs::write(root.join("apt.conf"), configuration)?;
        fs::write(root.join("etc/apt/sources.list.d/vendor.sources"), sources)?;
        fs::write(root.join("var/lib/dpkg/status"), "")?;
        let lists = Lists { root };
        match lists.apt("apt-get").arg("update").read() {
            Ok(_) => Ok(Some(lists)),
            // apt says this of a 404 only.
            Err(error) if error.to_string().contains("does not have a Release file") => Ok(None),
            Err(error) => Err(error.context(format!("cannot use {address}"))),
        }
    }
}

/// The verified package lists of one repository.
#[derive(Debug)]
pub(crate) struct Lists {
    root: PathBuf,
}

impl Lists {
    fn apt(&self, program: &str) -> Cmd {
        cmd(program)
            .env("APT_CONFIG", self.root.join("apt.conf"))
            .env("LC_ALL", "C")
    }

    /// Name and version of every version of some packages.
    pub(crate) fn versions(
        &self,
        names: &[&str],
        architecture: Architecture,
    ) -> Result<Vec<(String, String)>> {
        let only = [
            format!("--option=APT::Architecture={architecture}"),
            format!("--option=APT::Architectures={architecture}"),
        ];
        let listed = match self.apt("apt-cache").args(only).arg("madison").args(names).read() {
            Err(error) if error.to_string().contains("No packages found") => String::new(),
            listed => listed?,
        };
        // `opennebula | 7.4.1-1 | http://… stable/opennebula amd64 Packages`
        let rows = listed.lines().filter_map(|line| {
            let mut cells = line.split('|').map(|cell| cell.trim().to_owned());
            Some((cells.next()?, cells.next()?))
        });
        Ok(rows.collect())
    }

    /// When the index was signed.
    pub(crate) fn date(&self) -> Result<Timestamp> {
        let lists = self.root.join("var/lib/apt/lists");
        let mut files = fs::read_dir(lists)?.flatten().map(|entry| entry.path());
        let index = files
            .find(|path| path.to_string_lossy().ends_with("Release"))
            .context("apt kept no signed index")?;
        let text = fs::read_to_string(index)?;
        let date = text.lines().find_map(|line| line.strip_prefix("Date: "));
        let date = date.context("the signed index has no Date")?;
        // RFC 2822 does not know UTC by this name.
        let parsed = rfc2822::parse(&date.replace("UTC", "+0000"));
        Ok(parsed.with_context(|| format!("Date: {date}"))?.timestamp())
    }

    /// Downloads all packages of a release for amd64. Returns how many there are.
    pub(crate) fn download(&self, release: Version, to: &Path) -> Result<usize> {
        let names = self.apt("apt-cache").args(["pkgnames", COMPONENT]).read()?;
        let names: Vec<&str> = names.lines().collect();
        let mut packages = BTreeMap::new();
        for (name, version) in self.versions(&names, Architecture::Amd64)? {
            if Version::of_package(&version) == Some(release) {
                // apt lists the newest revision first.
                packages.entry(name).or_insert(version);
            }
        }
        if packages.is_empty() {
            return Ok(0);
        }
        let wanted = packages.iter().map(|(name, version)| format!("{name}={version}"));
        self.apt("apt-get").arg("download").args(wanted).dir(to).read()?;
        Ok(packages.len())
    }
}
