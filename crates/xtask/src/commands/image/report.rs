//! `image report`: writes the tables of docs/image.md, which list the size, the layers and the packages of the image.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use anyhow::{Context as _, Result};

use crate::apt_repository::field;
use crate::files;
use crate::images::{self, Layer, Unpacked};
use crate::machine::requirements::Distribution;
use crate::progress::Progress;
use crate::repo::Repo;

/// How the lines of `image/packages` begin. The last two name a program or file that `image/check.sh` looks for.
const KINDS: [&str; 5] = ["opennebula", "system", "remove", "program", "file"];

/// A line of `image/packages`.
#[derive(Debug, PartialEq, Eq)]
struct Entry<'a> {
    kind: &'a str,
    name: &'a str,
    reason: &'a str,
}

fn entries(text: &str) -> Result<Vec<Entry<'_>>> {
    let lines = text.lines().map(str::trim);
    lines
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .map(|line| {
            entry(line).with_context(|| format!("image/packages: \"{line}\" must be KIND NAME REASON"))
        })
        .collect()
}

fn entry(line: &str) -> Option<Entry<'_>> {
    let (kind, rest) = line.split_once(char::is_whitespace)?;
    let (name, reason) = rest.trim().split_once(char::is_whitespace)?;
    let reason = reason.trim();
    KINDS.contains(&kind).then_some(Entry { kind, name, reason })
}

/// Installed packages with their sizes in KiB, from dpkg's status file.
fn installed(status: &str) -> BTreeMap<&str, u64> {
    status
        .split("\n\n")
        .filter(|stanza| field(stanza, "Status").is_some_and(|state| state.ends_with(" installed")))
        .filter_map(|stanza| {
            let size = field(stanza, "Installed-Size").and_then(|size| size.parse().ok());
            Some((field(stanza, "Package")?, size.unwrap_or_default()))
        })
        .collect()
}

pub(super) fn write(repo: &Repo, progress: &mut Progress) -> Result<()> {
    let (image, layers) = images::unpacked_with_layers(repo, progress)?;
    let path = repo.root.join("docs/image.md");
    let page = files::read(&path)?;
    let (kept, _) = page
        .split_once(MARK)
        .with_context(|| format!("{} has no line \"{MARK}\"", path.display()))?;
    let tables = tables(repo, &image, &layers)?;
    files::write(&path, format!("{kept}{MARK}\n\n{tables}"))
}

/// Everything after this line is replaced.
const MARK: &str = "<!-- `cargo xtask image report` writes everything below. -->";

fn tables(repo: &Repo, image: &Unpacked, layers: &[Layer]) -> Result<String> {
    let listed = files::read(&repo.root.join("image/packages"))?;
    let entries = entries(&listed)?;
    let status = files::read(&image.rootfs.join("var/lib/dpkg/status"))?;
    let packages = installed(&status);
    let mut text = format!(
        "## Size\n\nMeasured on release {}, built on {} with {}. Sizes are of layers as they are stored in a registry (gzip) \
         and unpacked.\n\n",
        repo.release,
        Distribution::read().name,
        match &repo.repository {
            None => "**simulated packages** of OpenNebula, which are smaller than the vendor's".to_owned(),
            Some(repository) => format!("the packages of {}", repository.address),
        }
    );
    write_layers(&mut text, layers)?;
    for (kind, title, head) in [
        ("opennebula", "OpenNebula's packages", "package | reason"),
        ("system", "The distribution's packages", "package | reason"),
        ("remove", "Removed files", "path | reason"),
    ] {
        write!(text, "\n## {title}\n\n| {head} |\n|---|---|\n")?;
        for entry in entries.iter().filter(|entry| entry.kind == kind) {
            writeln!(
                text,
                "| `{}` | {} |",
                entry.name.trim_end_matches('?'),
                entry.reason
            )?;
        }
    }
    let sum: u64 = packages.values().sum();
    write!(
        text,
        "\nWith their dependencies and the base, these are {} packages with an installed size of {} MiB.\n",
        packages.len(),
        sum / 1024
    )?;
    Ok(text)
}

fn write_layers(text: &mut String, layers: &[Layer]) -> Result<()> {
    text.push_str("| layer | compressed | unpacked |\n|---|--:|--:|\n");
    for layer in layers {
        writeln!(
            text,
            "| {} | {} | {} |",
            layer.made_by,
            mib(layer.compressed),
            mib(layer.unpacked)
        )?;
    }
    let sum = |size: fn(&Layer) -> u64| mib(layers.iter().map(size).sum());
    writeln!(
        text,
        "| **all** | **{}** | **{}** |",
        sum(|layer| layer.compressed),
        sum(|layer| layer.unpacked)
    )?;
    Ok(())
}

fn mib(bytes: u64) -> String {
    let tenths = bytes * 10 / (1024 * 1024);
    format!("{}.{} MiB", tenths / 10, tenths % 10)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_list_and_reports_invalid_lines() {
        let text = "# why\n\nopennebula opennebula-form?   OneForm, since 7.2\nremove /usr/bin/npm  for build time\n";
        let read = entries(text).unwrap();
        assert_eq!(
            read[0],
            Entry {
                kind: "opennebula",
                name: "opennebula-form?",
                reason: "OneForm, since 7.2"
            }
        );
        assert_eq!((read[1].kind, read[1].name), ("remove", "/usr/bin/npm"));
        for wrong in ["system rsync", "other x y", "system  "] {
            let error = entries(wrong).unwrap_err().to_string();
            assert!(error.contains(wrong.trim()), "{error}");
        }
    }

    #[test]
    fn the_list_of_the_image_is_valid() {
        let text = include_str!("../../../../../image/packages");
        assert!(entries(text).unwrap().len() > 10);
    }

    #[test]
    fn ignores_removed_packages() {
        let status = "Package: a\nStatus: install ok installed\nInstalled-Size: 12\n\n\
                      Package: b\nStatus: deinstall ok config-files\nInstalled-Size: 3\n";
        assert_eq!(installed(status), BTreeMap::from([("a", 12)]));
    }

    #[test]
    fn formats_sizes() {
        assert_eq!(mib(1024 * 1024 * 3 / 2), "1.5 MiB");
        assert_eq!(mib(0), "0.0 MiB");
    }
}
