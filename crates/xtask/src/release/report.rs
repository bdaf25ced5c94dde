//! What changed between the packages of two releases, for the pull request that adopts the newer one. git compares the files.

mod dependents;

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};

use super::repository::Repositories;
use crate::files;
use crate::sh::{Cmd, cmd};
use crate::versions::Version;
use dependents::{DEPENDENTS, Dependent};

/// The files whose content is compared. Left out: pages of the web interface, and columns of the command line.
const TEXTS: [&str; 10] = [
    "packages",
    "etc/one",
    "usr/lib/one/oneform/app/controllers/provision_controller.rb",
    "usr/lib/one/oneform/drivers/onprem/ansible/site.yaml",
    "lib/systemd/system",
    "usr/lib/systemd/system",
    "usr/lib/tmpfiles.d",
    "usr/lib/one/ruby/onedb/database_schema.rb",
    ":!etc/one/fireedge/sunstone/views",
    ":!etc/one/cli",
];

/// The report in Markdown. What needs attention comes first, because GitHub limits the length of a pull request's body.
pub(crate) fn report(
    repositories: &Repositories,
    distribution: &str,
    [old, new]: [Version; 2],
) -> Result<String> {
    ensure!(old < new, "{old} must be older than {new}");
    let dir = tempfile::tempdir()?;
    let git = || {
        cmd("git")
            .env("GIT_DIR", dir.path().join("git"))
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
            .env("GIT_CONFIG_NOSYSTEM", "1")
    };
    git().args(["init", "--quiet"]).read()?;
    let tree = |release: Version| -> Result<String> {
        let root = dir.path().join(release.to_string());
        unpack(repositories, distribution, release, &root)?;
        let with_files = |command: &[&str]| {
            git()
                .arg("--work-tree")
                .arg(&root)
                .args(command)
                .dir(&root)
                .read()
        };
        with_files(&["add", "--all", "--force", "."])?;
        with_files(&["write-tree"])
    };
    let trees = [tree(old)?, tree(new)?];
    let diff = |options: &[&str]| git().arg("diff").args(options).args(&trees);
    let texts = |options: &[&str]| -> Cmd {
        let without_comments = [
            "--ignore-blank-lines",
            "--ignore-matching-lines=^[[:space:]]*[#;]",
        ];
        diff(&[&without_comments[..], options].concat())
            .arg("--")
            .args(TEXTS)
    };
    let changed = texts(&["--no-renames", "--numstat"]).read()?;
    Ok(format!(
        "# OpenNebula {old} → {new}\n\nFiles to check:\n\n{}\n\nAll changes of the packages:\n\n```\n{}\n```\n\nConfiguration, \
         units, dependencies and schema, without comments:\n\n~~~diff\n{}\n~~~",
        checklist(&changed),
        diff(&["--shortstat", "--dirstat=files,1"]).read()?,
        texts(&["--unified=1"]).read()?
    ))
}

/// The items of `DEPENDENTS` for a list of changed files.
fn checklist(changed: &str) -> String {
    let items = DEPENDENTS.iter().filter_map(|dependent| {
        let Dependent {
            vendor_path,
            file,
            check,
        } = dependent;
        let files: Vec<&str> = changed
            .lines()
            .filter(|path| path.contains(vendor_path))
            .filter_map(|path| path.rsplit('/').next())
            .collect();
        (!files.is_empty()).then(|| format!("- [ ] {file}: {check} ({})", files.join(", ")))
    });
    items.collect::<Vec<String>>().join("\n")
}

/// Unpacks all packages of a release into one directory, with their dependencies as files in `packages/`.
fn unpack(repositories: &Repositories, distribution: &str, release: Version, root: &Path) -> Result<()> {
    let debs = tempfile::tempdir()?;
    // Each release has a repository, and so has each line with its newest releases.
    let names = [release.to_string(), release.line().to_string()];
    let mut count = 0;
    for name in &names {
        if count == 0
            && let Some(lists) = repositories.read(&format!("{name}/{distribution}"))?
        {
            count = lists.download(release, debs.path())?;
        }
    }
    ensure!(
        count > 0,
        "the vendor has no packages of {release} in {}",
        names.join(" and ")
    );
    fs::create_dir_all(root.join("packages"))?;
    for deb in files::list(debs.path())? {
        cmd("dpkg-deb").arg("--extract").arg(&deb).arg(root).read()?;
        let fields = ["Package", "Pre-Depends", "Depends", "Recommends", "Conflicts"];
        let control = cmd("dpkg-deb").arg("--field").arg(&deb).args(fields).read()?;
        // The packages of a release depend on each other in this very version.
        let control = control
            .replace(&release.to_string(), "RELEASE")
            .replace(", ", ",\n  ");
        let file = files::name(&deb);
        let name = file.split('_').next().unwrap_or_default();
        fs::write(root.join("packages").join(name), control + "\n")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests;
