//! Installs the packages of Debian or Ubuntu whose programs are missing, without starting services.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::abilities;
use crate::progress;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd, which};

/// A program, or a file by its absolute path, and its package. If another package has installed the program, such as Docker's
/// `containerd.io`, nothing is installed. So the file must be one that no smaller package has, such as `mariadb-client-core`.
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
    ("gpg-agent", "gnupg"),
];

pub(crate) const LINTERS: &[Requirement] = &[
    ("curl", "curl"),
    ("/usr/share/doc/python3-venv/copyright", "python3-venv"),
];

/// For the tests of the crates. Those that need a missing one are skipped.
pub(crate) const CRATES: &[Requirement] = &[
    ("mariadbd", "mariadb-server-core"),
    ("/usr/lib/mysql/plugin/auth_ed25519.so", "mariadb-server"),
    ("mariadb-dump", "mariadb-client"),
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
    ("qemu-img", "qemu-utils"),
    ("dpkg-deb", "dpkg"),
    ("apt-ftparchive", "apt-utils"),
    ("gpg", "gnupg"),
    ("gpg-agent", "gnupg"),
    ("gpgv", "gpgv"),
    ("curl", "curl"),
    ("git", "git"),
    // `script` is the terminal in which `onepod status` runs.
    ("script", "bsdutils"),
    // For the page of /status.
    ("chromium", "chromium"),
    ("/usr/share/doc/fonts-dejavu-core/copyright", "fonts-dejavu-core"),
];

/// For all tests of an image and all scenarios, in addition to [`CLUSTER`].
const SYSTEM: &[Requirement] = &[
    ("mariadbd", "mariadb-server-core"),
    ("mariadb-dump", "mariadb-client"),
];

/// For some of those, in addition to [`CRATES`].
const SOME_SYSTEM_TESTS: &[Requirement] = &[
    ("faketime", "faketime"),
    ("bindfs", "bindfs"),
    ("slapd", "slapd"),
    ("prometheus", "prometheus"),
    ("chromedriver", "chromium-driver"),
];

/// For the benchmarks, in addition to those of the tests: a tool that measures memory, and the Ruby client that probes are compared with.
pub(crate) const BENCH: &[Requirement] = &[
    ("/usr/bin/time", "time"),
    ("/usr/share/doc/ruby-xmlrpc/copyright", "ruby-xmlrpc"),
];

/// Installs the missing packages, and fails unless all are there afterwards.
pub(crate) fn install(repo: &Repo, required: &[&[Requirement]]) -> Result<()> {
    let unavailable = install_available(repo, required)?;
    ensure!(
        unavailable.is_empty(),
        "apt has no {}: check its sources",
        unavailable.join(", ")
    );
    Ok(())
}

/// Installs packages that only some checks need. A failure is only reported, because those checks are then skipped.
pub(crate) fn install_optional(repo: &Repo, wanted: &[&[Requirement]]) {
    let problem = match install_available(repo, wanted) {
        Ok(unavailable) if unavailable.is_empty() => return,
        Ok(unavailable) => format!("apt has no {}", unavailable.join(", ")),
        Err(error) => format!("{error:#}"),
    };
    progress::aside(&format!("        some checks will be skipped: {problem}"));
}

/// Installs the packages for the tests of an image and for the scenarios.
pub(crate) fn install_for_system_tests(repo: &Repo) -> Result<()> {
    install(repo, &[CLUSTER, SYSTEM])?;
    install_optional(repo, &[CRATES, SOME_SYSTEM_TESTS]);
    Ok(())
}

/// Returns the missing packages that apt does not have. For example, Debian 13 has no `ruby-saml`, and Ubuntu's browser is a snap.
fn install_available(repo: &Repo, wanted: &[&[Requirement]]) -> Result<Vec<&'static str>> {
    let packages = absent(wanted);
    if packages.is_empty() {
        return Ok(packages);
    }
    // A new container has no package lists. If one source fails, the lists of the others may suffice.
    if let Err(error) = get(&["update"]).run(&repo.log("apt-update")) {
        progress::aside(&format!("        {error:#}"));
    }
    let policy = cmd("apt-cache")
        .arg("policy")
        .args(&packages)
        .env("LC_ALL", "C")
        .read()?;
    let (available, unavailable): (Vec<_>, Vec<_>) = packages
        .into_iter()
        .partition(|package| has_candidate(&policy, package));
    if !available.is_empty() {
        let _no_services = NoServices::begin()?;
        get(&["install", "--yes", "--no-install-recommends"])
            .args(available)
            .run(&repo.log("apt"))?;
    }
    Ok(unavailable)
}

/// Whether the output of `apt-cache policy` has a version of this package to install. It leaves out an unknown package.
fn has_candidate(policy: &str, package: &str) -> bool {
    let mut lines = policy
        .lines()
        .skip_while(|line| line.strip_suffix(':') != Some(package));
    let candidate = lines.find_map(|line| line.trim().strip_prefix("Candidate: "));
    candidate.is_some_and(|version| version != "(none)")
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

/// The packages that only some tests need, and that are not installed.
pub(crate) fn absent_for_tests() -> Vec<&'static str> {
    absent(&[CRATES, SOME_SYSTEM_TESTS])
}

fn absent(required: &[&[Requirement]]) -> Vec<&'static str> {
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

fn present(file: &str) -> bool {
    if file.starts_with('/') {
        Path::new(file).exists()
    } else {
        // GitHub's runners have Chrome.
        which(file).is_some() || (file == "chromium" && which("google-chrome").is_some())
    }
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
    fn unknown_and_virtual_packages_are_left_out() {
        let policy = "chromium:\n  Installed: (none)\n  Candidate: (none)\n  Version table:\n\
                      ruby:\n  Installed: (none)\n  Candidate: 1:3.3+b1\n  Version table:\n     1:3.3+b1 500\n";
        for (package, expected) in [("ruby", true), ("ruby-saml", false), ("chromium", false)] {
            assert_eq!(has_candidate(policy, package), expected, "{package}");
        }
    }

    #[test]
    fn a_package_of_two_lists_is_installed_once() {
        let list = [("/no/such/file", "b"), ("sh", "dash"), ("no-such-program", "a")];
        assert_eq!(absent(&[&list, &list]), ["a", "b"]);
    }
}
