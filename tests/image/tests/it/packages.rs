//! The installed packages by dpkg's record, and programs that no image needs.

use std::fs;

use anyhow::{Context as _, Result};
use attributes::contract;

use crate::findings::{Findings, text};
use crate::unpacked::{GRPC_AND_ONEFORM, ONEKS, Unpacked, line};

const LISTED: &str = include_str!("../../../../image/packages");
const STATUS: &str = "var/lib/dpkg/status";
/// Its section `.dep-v0` lists the crates that it consists of, for vulnerability scanners.
const ONEPOD: &str = "usr/local/bin/onepod";
/// The end of the maintainer of the vendor's packages.
const VENDOR: &str = "@opennebula.io>";

const ALWAYS: [&str; 7] = [
    "opennebula",
    "opennebula-migration",
    "opennebula-tools",
    "opennebula-fireedge",
    "opennebula-flow",
    "opennebula-gate",
    "opennebula-guacd",
];

/// Packages of an init system, for administration or for building; `*` stands for anything.
const UNWANTED: [&str; 7] = [
    "systemd",
    "systemd-sysv",
    "supervisor",
    "vim*",
    "ed",
    "npm",
    "gnupg*",
];

/// Packages that are only there when another one depends on them, as `OpenNebula`'s or logrotate do. Their programs are removed from
/// the image, except wget.
const ONLY_AS_DEPENDENCY: [&str; 3] = ["wget", "sudo", "cron"];

const PROGRAMS: [&str; 11] = [
    "systemctl",
    "sudo",
    "sudoedit",
    "visudo",
    "cron",
    "crontab",
    "supervisord",
    "vi",
    "npm",
    "npx",
    "corepack",
];
const PROGRAM_FOLDERS: [&str; 6] = [
    "bin",
    "sbin",
    "usr/bin",
    "usr/sbin",
    "usr/local/bin",
    "usr/local/sbin",
];

#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Package<'a> {
    name: &'a str,
    version: &'a str,
    depends: &'a str,
    maintainer: &'a str,
}

/// OpenNebula's packages of exactly this release, and no superfluous package or program.
#[contract]
fn packages_are_of_this_release() -> Result<()> {
    let image = Unpacked::from_environment()?;
    let status = fs::read_to_string(image.rootfs.join(STATUS)).context(STATUS)?;
    let mut findings = check(&installed(&status), &image.release)?;
    for path in PROGRAM_FOLDERS
        .iter()
        .flat_map(|folder| PROGRAMS.map(|program| format!("{folder}/{program}")))
    {
        let found = fs::symlink_metadata(image.rootfs.join(&path)).is_ok();
        findings.add_unless(!found, "superfluous programs", path);
    }
    findings.expect_none()
}

/// Each program of an installed package is there, unless `image/packages` removes it.
#[contract]
fn no_program_is_lost() -> Result<()> {
    let image = Unpacked::from_environment()?;
    let removed = LISTED
        .lines()
        .filter_map(|line| line.strip_prefix("remove ")?.split(' ').next());
    let removed: Vec<&str> = removed.collect();
    let mut findings = Findings::default();
    for list in fs::read_dir(image.rootfs.join("var/lib/dpkg/info"))? {
        let list = list?.path();
        if list.extension().is_none_or(|extension| extension != "list") {
            continue;
        }
        for path in fs::read_to_string(list)?
            .lines()
            .filter_map(|path| path.strip_prefix('/'))
        {
            let is_program = path
                .rsplit_once('/')
                .is_some_and(|(folder, _)| PROGRAM_FOLDERS.contains(&folder));
            if is_program && !removed.iter().any(|removed| removed.ends_with(path)) {
                findings.add_unless(
                    fs::symlink_metadata(image.rootfs.join(path)).is_ok(),
                    "lost programs",
                    path,
                );
            }
        }
    }
    findings.expect_none()
}

/// Only the optimized onepod has the list.
#[contract]
fn scanners_see_the_crates_of_onepod() -> Result<()> {
    let image = Unpacked::from_environment()?;
    let onepod = fs::read(image.rootfs.join(ONEPOD)).context(ONEPOD)?;
    let is_auditable = onepod.windows(7).any(|bytes| bytes == b".dep-v0");
    anyhow::ensure!(is_auditable, "{ONEPOD} was not built by cargo-auditable");
    Ok(())
}

/// Paragraphs of `Field: value`, see `deb822(5)`.
fn installed(status: &str) -> Vec<Package<'_>> {
    status.split("\n\n").filter_map(read_package).collect()
}

fn read_package(paragraph: &str) -> Option<Package<'_>> {
    let fields = || paragraph.lines().filter_map(|line| line.split_once(": "));
    let field = |name: &str| fields().find(|(field, _)| *field == name).map(|(_, value)| value);
    (field("Status")? == "install ok installed").then_some(Package {
        name: field("Package")?,
        version: field("Version")?,
        depends: field("Depends").unwrap_or_default(),
        maintainer: field("Maintainer").unwrap_or_default(),
    })
}

fn check(packages: &[Package<'_>], release: &str) -> Result<Findings> {
    let mut findings = Findings::default();
    let line = line(release)?;
    let since = [("opennebula-form", GRPC_AND_ONEFORM), ("opennebula-ks", ONEKS)];
    let since = since
        .iter()
        .filter(|(_, first)| line >= *first)
        .map(|(name, _)| *name);
    for name in ALWAYS.into_iter().chain(since) {
        findings.add_unless(
            packages.iter().any(|package| package.name == name),
            "missing packages",
            name,
        );
    }
    for package in packages {
        let own = package.name.starts_with("opennebula");
        if own && !is_of_release(package, release) {
            findings.add(
                "packages of another release",
                format!("{} {}", package.name, package.version),
            );
        }
        if !own && package.maintainer.ends_with(VENDOR) {
            findings.add(
                "packages of the vendor that image/trivy.yaml does not scan",
                package.name,
            );
        }
        let unwanted = |pattern: &&str| match pattern.strip_suffix('*') {
            Some(start) => package.name.starts_with(start),
            None => package.name == *pattern,
        };
        let dependency = !ONLY_AS_DEPENDENCY.contains(&package.name)
            || packages.iter().any(|other| depends_on(other, package.name));
        if UNWANTED.iter().any(unwanted) || !dependency {
            findings.add("superfluous packages", package.name);
        }
    }
    Ok(findings)
}

fn depends_on(package: &Package<'_>, name: &str) -> bool {
    let mut alternatives = package.depends.split([',', '|']);
    alternatives.any(|alternative| alternative.split_whitespace().next() == Some(name))
}

/// Whether the upstream part of the version is the release. That of guacd has Guacamole's version too.
fn is_of_release(package: &Package<'_>, release: &str) -> bool {
    let upstream = package
        .version
        .split_once(':')
        .map_or(package.version, |(_, rest)| rest);
    let mut parts = upstream.split(['-', '+', '~']);
    if package.name == "opennebula-guacd" {
        parts.any(|part| part == release)
    } else {
        parts.next() == Some(release)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn packages<'a>(version: &'a str, more: &[&'a str]) -> Vec<Package<'a>> {
        let package = |&name| Package {
            name,
            version,
            ..Package::default()
        };
        ALWAYS.iter().chain(more).map(package).collect()
    }

    fn found(packages: &[Package<'_>], release: &str) -> String {
        text(check(packages, release).unwrap())
    }

    #[test]
    fn removed_packages_are_not_installed() {
        let status = "Package: opennebula\nStatus: install ok installed\nVersion: 7.2.0-1\nDepends: ruby\n\n\
                      Package: vim-tiny\nStatus: deinstall ok config-files\nVersion: 2:9.0\n";
        let package = Package {
            depends: "ruby",
            ..packages("7.2.0-1", &[]).remove(0)
        };
        assert_eq!(installed(status), [package]);
    }

    #[test]
    fn each_release_has_its_packages() {
        assert_eq!(found(&packages("7.0.0-1", &[]), "7.0.0"), "");
        let missing = found(&packages("7.4.0-1", &["opennebula-form"]), "7.4.0");
        assert_eq!(missing, "missing packages: opennebula-ks");
        let other = found(&packages("7.0.1-1", &[]), "7.0.0");
        assert!(
            other.starts_with("packages of another release: opennebula 7.0.1-1"),
            "{other}"
        );
    }

    #[test]
    fn versions_are_compared_as_a_whole() {
        for (name, version, expected) in [
            ("opennebula", "1:7.2.1+ce-2", true),
            ("opennebula", "7.2.10-1", false),
            ("opennebula", "1.5.0-7.2.1-1", false),
            ("opennebula-guacd", "1.5.0-7.2.1-1", true),
        ] {
            let package = Package {
                name,
                version,
                ..Package::default()
            };
            assert_eq!(is_of_release(&package, "7.2.1"), expected, "{name} {version}");
        }
    }

    #[test]
    fn superfluous_packages_are_named() {
        let more = [
            "vim-common",
            "ed",
            "education",
            "libsystemd0",
            "gnupg-utils",
            "wget",
            "sudo",
            "cron",
        ];
        let mut packages = packages("7.0.0-1", &more);
        let superfluous = "superfluous packages: vim-common, ed, gnupg-utils";
        assert_eq!(
            found(&packages, "7.0.0"),
            format!("{superfluous}, wget, sudo, cron")
        );
        packages[0].depends = "ruby, wget (>= 1), sudo | doas";
        packages[1].depends = "cron | anacron | cron-daemon";
        assert_eq!(found(&packages, "7.0.0"), superfluous);
    }

    #[test]
    fn all_packages_of_the_vendor_are_scanned() {
        let mut packages = packages("7.0.0-1", &["ruby-opennebula"]);
        for package in &mut packages {
            package.maintainer = "OpenNebula Team <contact@opennebula.io>";
        }
        let expected = "packages of the vendor that image/trivy.yaml does not scan: ruby-opennebula";
        assert_eq!(found(&packages, "7.0.0"), expected);
    }
}
