//! Installs the packages of Debian or Ubuntu whose programs are missing, without starting services.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use anyhow::{Context as _, Result};

use super::abilities;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd, which};

/// Only Debian has these packages: Ubuntu's browser is a snap, and GitHub's runners have Chrome.
const BROWSER: [&str; 2] = ["chromium", "chromium-driver"];

/// A program, or a file by its absolute path, and its package. If another package has installed the program, such as Docker's
/// `containerd.io`, nothing is installed.
pub(crate) type Requirement = (&'static str, &'static str);

pub(crate) const CLUSTER: &[Requirement] = &[
    ("containerd", "containerd"),
    ("runc", "runc"),
    ("/usr/lib/cni/ptp", "containernetworking-plugins"),
    ("iptables", "iptables"),
    ("nft", "nftables"),
    ("openssl", "openssl"),
    ("ip", "iproute2"),
    ("conntrack", "conntrack"),
    ("ipset", "ipset"),
    ("socat", "socat"),
    ("ethtool", "ethtool"),
    ("modprobe", "kmod"),
    ("unshare", "util-linux"),
    ("readelf", "binutils"),
    ("buildah", "buildah"),
    ("debootstrap", "debootstrap"),
    // The stand-in for MariaDB's image is Debian, also on Ubuntu.
    (
        "/usr/share/keyrings/debian-archive-keyring.gpg",
        "debian-archive-keyring",
    ),
    ("curl", "curl"),
    // The simulated packages and their signed repository.
    ("dpkg-deb", "dpkg"),
    ("apt-ftparchive", "apt-utils"),
    ("gpg", "gnupg"),
];

pub(crate) const LINTERS: &[Requirement] = &[
    ("curl", "curl"),
    ("git", "git"),
    ("/usr/share/doc/python3-venv/copyright", "python3-venv"),
];

/// For the tests of the crates. Without root, those that need a missing one are skipped.
pub(crate) const CRATES: &[Requirement] = &[
    ("mariadbd", "mariadb-server"),
    ("mariadb", "mariadb-client"),
    ("ruby", "ruby"),
    ("/usr/share/doc/ruby-webrick/copyright", "ruby-webrick"),
    ("/usr/share/doc/ruby-saml/copyright", "ruby-saml"),
    ("node", "nodejs"),
    ("/usr/share/doc/python3-venv/copyright", "python3-venv"),
    ("sshd", "openssh-server"),
    ("ssh-agent", "openssh-client"),
    ("rsync", "rsync"),
    ("ip", "iproute2"),
    ("sqlite3", "sqlite3"),
    ("dpkg-deb", "dpkg"),
    ("apt-ftparchive", "apt-utils"),
    ("gpg", "gnupg"),
    ("gpgv", "gpgv"),
    ("curl", "curl"),
    ("git", "git"),
    // `script` is the terminal in which `onepod status` runs.
    ("script", "bsdutils"),
    // For the page of /status.
    ("chromium", "chromium"),
    ("/usr/share/doc/fonts-dejavu-core/copyright", "fonts-dejavu-core"),
];

/// For the tests of an image and the scenarios.
pub(crate) const SYSTEM: [&[Requirement]; 3] = [
    CLUSTER,
    CRATES,
    &[
        ("faketime", "faketime"),
        ("bindfs", "bindfs"),
        ("slapd", "slapd"),
        ("prometheus", "prometheus"),
        ("chromedriver", "chromium-driver"),
    ],
];

/// For the benchmarks, in addition to [`SYSTEM`]: a tool that measures memory, and the Ruby client that probes are compared with.
pub(crate) const BENCH: &[Requirement] = &[
    ("/usr/bin/time", "time"),
    ("/usr/share/doc/ruby-xmlrpc/copyright", "ruby-xmlrpc"),
];

/// Installs the missing packages.
pub(crate) fn install(repo: &Repo, required: &[&[Requirement]]) -> Result<()> {
    let mut packages = absent(required);
    packages.retain(|package| !BROWSER.contains(package) || is_available(package));
    if packages.is_empty() {
        return Ok(());
    }
    let _no_services = NoServices::begin()?;
    let log = repo.log("apt");
    let mut install = vec!["install", "--yes", "--no-install-recommends"];
    install.extend(&packages);
    // Existing package lists are usually recent enough.
    if !lists_present() || !get(&install).logged(&log)?.success() {
        get(&["update"]).run(&repo.log("apt-update"))?;
        get(&install).run(&log)?;
    }
    Ok(())
}

/// It waits for another apt, such as the unattended upgrade of a machine that has just started.
fn get(args: &[&str]) -> Cmd {
    cmd("apt-get")
        .args(args)
        .arg("--option=DPkg::Lock::Timeout=600")
        .env("DEBIAN_FRONTEND", "noninteractive")
        .env("RUNLEVEL", "1")
        .env("LC_ALL", "C.UTF-8")
}

/// The packages that are not installed.
pub(crate) fn absent(required: &[&[Requirement]]) -> Vec<&'static str> {
    let absent = required
        .iter()
        .copied()
        .flatten()
        .filter(|(file, _)| !present(file));
    Vec::from_iter(absent.map(|(_, package)| *package).collect::<BTreeSet<_>>())
}

/// Whether the machine has apt, and this process has the privileges and the writable system that apt needs.
pub(crate) fn can_install() -> bool {
    which("apt-get").is_some()
        && abilities::can_act_for_other_users()
        && cmd("test").args(["-w", "/var/lib/dpkg"]).succeeds()
}

/// Whether apt has this package. Without package lists the answer is yes, and the installation reports the error.
fn is_available(package: &str) -> bool {
    !lists_present()
        || cmd("apt-cache")
            .args(["show", "--no-all-versions", package])
            .succeeds()
}

fn present(file: &str) -> bool {
    if file.starts_with('/') {
        Path::new(file).exists()
    } else {
        which(file).is_some() || (file == BROWSER[0] && which("google-chrome").is_some())
    }
}

fn lists_present() -> bool {
    fs::read_dir("/var/lib/apt/lists").is_ok_and(|dir| {
        dir.flatten()
            .any(|entry| entry.file_name().to_string_lossy().contains("_Packages"))
    })
}

/// While this exists, installed packages start no services: a database server is needed as a program, not as a daemon of the
/// user's machine.
struct NoServices {
    is_ours: bool,
}

const POLICY: &str = "/usr/sbin/policy-rc.d";

impl NoServices {
    /// Keeps an existing policy, which is the administrator's.
    fn begin() -> Result<Self> {
        if Path::new(POLICY).exists() {
            return Ok(Self { is_ours: false });
        }
        fs::write(POLICY, "#!/bin/sh\nexit 101\n").context(POLICY)?;
        fs::set_permissions(POLICY, fs::Permissions::from_mode(0o755)).context(POLICY)?;
        Ok(Self { is_ours: true })
    }
}

impl Drop for NoServices {
    fn drop(&mut self) {
        if self.is_ours {
            let _ = fs::remove_file(POLICY);
        }
    }
}

/// The machine's settings for how apt reaches its sources, such as a proxy, as lines of an apt.conf.
pub(crate) fn network_settings() -> Result<String> {
    let all = cmd("apt-config").arg("dump").read()?;
    Ok(network_part(&all))
}

fn network_part(dump: &str) -> String {
    let wanted = [
        "Acquire::Check-",
        "Acquire::http::",
        "Acquire::https::",
        "Acquire::Retries",
    ];
    let mut text: String = dump
        .lines()
        .filter(|line| wanted.iter().any(|name| line.starts_with(name)))
        .flat_map(|line| [line, "\n"])
        .collect();
    // This machine serves the simulated packages.
    text.push_str("Acquire::http::Proxy::127.0.0.1 \"DIRECT\";\n");
    text.push_str("Acquire::https::Proxy::127.0.0.1 \"DIRECT\";\n");
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_only_settings_of_the_network() {
        let dump = "APT \"\";\nDPkg::Post-Invoke:: \"rm x\";\nAcquire::http::Proxy \"http://p:1\";\nAcquire::Check-Date \"false\";\n";
        assert_eq!(
            network_part(dump),
            "Acquire::http::Proxy \"http://p:1\";\nAcquire::Check-Date \"false\";\nAcquire::http::Proxy::127.0.0.1 \"DIRECT\";\n\
             Acquire::https::Proxy::127.0.0.1 \"DIRECT\";\n"
        );
    }

    #[test]
    fn waits_for_another_apt() {
        let dir = tempfile::tempdir().unwrap();
        let file = |name: &str| dir.path().join(name);
        for folder in ["var/lib/apt/lists/partial", "var/cache/apt/archives/partial"] {
            fs::create_dir_all(file(folder)).unwrap();
        }
        fs::write(file("status"), "").unwrap();
        let settings = format!("Dir {:?}; Dir::State::status {:?};", dir.path(), file("status"));
        fs::write(file("apt.conf"), settings).unwrap();
        let lock = fs::File::create(file("lock-frontend")).unwrap();
        rustix::fs::fcntl_lock(&lock, rustix::fs::FlockOperation::LockExclusive).unwrap();

        let install = get(&["install", "--yes"]).env("APT_CONFIG", file("apt.conf"));
        let log = file("log");
        let apt = std::thread::spawn(move || install.run(&log));
        support::wait::until("apt at the lock", std::time::Duration::from_mins(1), || {
            let log = fs::read_to_string(file("log"))?;
            anyhow::ensure!(log.contains("Could not get lock"), "{log}");
            Ok(())
        })
        .unwrap();
        drop(lock);
        apt.join().unwrap().unwrap();
    }

    #[test]
    fn a_package_of_two_lists_is_installed_once() {
        let list = [("/no/such/file", "b"), ("sh", "dash"), ("no-such-program", "a")];
        assert_eq!(absent(&[&list, &list]), ["a", "b"]);
    }
}
