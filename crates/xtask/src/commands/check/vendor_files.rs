//! Takes the vendor's configuration files from an image of real packages, and runs the tests that read them.

use std::fs;
use std::path::Path;

use anyhow::Result;

use super::{FIXTURES, needs};
use crate::commands::packages::Packages;
use crate::files;
use crate::images;
use crate::machine::{apt, requirements};
use crate::nextest::{Ignored, Suite};
use crate::progress::Progress;
use crate::repo::Repo;

/// The image's copy of /etc/one, and the folders below it whose files the tests read.
const ETC: &str = "usr/share/onepod/etc";
const FOLDERS: [&str; 4] = [".", "auth", "schedulers", "fireedge/sunstone"];

pub(super) fn test(repo: &Repo, progress: &mut Progress) -> Result<()> {
    let repo = &images::with_real_packages(&Packages::of_environment().of(repo)?)?;
    requirements::check_for_images(repo)?;
    progress.step("packages of the system", || apt::install(repo, &[apt::CLUSTER]))?;
    let image = images::unpacked(repo, progress)?;
    let fixtures = repo.state.join("fixtures");
    files::empty_folder(&fixtures)?;
    copy(&image.rootfs.join(ETC), &fixtures.join(&repo.release))?;
    progress.test("tests with the vendor's files", || {
        let suite = Suite {
            profile: "crates",
            log: "vendor-files",
            environment: &[(FIXTURES, fixtures.as_os_str())],
            missing: &needs::missing(repo, Some(&fixtures)),
            ignored: Ignored::Only,
            ..Suite::default()
        };
        suite.run(repo)
    });
    Ok(())
}

fn copy(etc: &Path, to: &Path) -> Result<()> {
    for folder in FOLDERS.map(|folder| etc.join(folder)) {
        for file in files::list(&folder)? {
            if file.symlink_metadata()?.is_file() {
                files::write(&to.join(files::name(&file)), fs::read(&file)?)?;
            }
        }
    }
    Ok(())
}
