//! Prepares the front-end's image for the tests that need it.

use std::process::ExitCode;

use anyhow::Result;

use crate::images::{self, Unpacked};
use crate::machine::{apt, requirements};
use crate::progress::{Counts, Progress};
use crate::repo::Repo;

/// Runs tests of the front-end's image as a command of their own, after everything that they need is installed.
pub(crate) fn run_alone(repo: &Repo, tests: impl FnOnce(&mut Progress)) -> Result<ExitCode> {
    let mut progress = Progress::start();
    prepare_machine(repo, &mut progress)?;
    tests(&mut progress);
    Ok(progress.finish())
}

/// Checks that this machine can build and test images, and installs the packages for that.
pub(crate) fn prepare_machine(repo: &Repo, progress: &mut Progress) -> Result<()> {
    requirements::check_for_images(repo)?;
    progress.step("packages of the system", || apt::install_for_system_tests(repo))
}

/// Builds and unpacks the front-end's image, and tests it.
pub(crate) fn test_image(
    repo: &Repo,
    name: &str,
    progress: &mut Progress,
    test: impl FnOnce(&Unpacked) -> Result<Counts>,
) {
    match images::unpacked(repo, progress) {
        Ok(image) => {
            progress.test(name, || test(&image));
        }
        Err(error) => progress.give_up(&error, name, "the image could not be built"),
    }
}
