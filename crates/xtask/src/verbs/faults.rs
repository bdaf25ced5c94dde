//! `faults`: the tests of `tests/faults`, on the front-end's image and without a cluster. The image has the simulated packages, or those
//! of `--repository`.

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Result;

use crate::lock::Lock;
use crate::nextest::Suite;
use crate::progress::{Counts, Progress};
use crate::repo::Repo;
use crate::verbs::suite;

pub(crate) fn run(repo: &Repo, args: &[OsString]) -> Result<ExitCode> {
    suite::run_alone(repo, |progress| all(repo, args, progress))
}

pub(crate) fn all(repo: &Repo, args: &[OsString], progress: &mut Progress) {
    suite::test_image(repo, "faults", progress, |image| test(repo, &image.rootfs, args));
}

fn test(repo: &Repo, rootfs: &Path, args: &[OsString]) -> Result<Counts> {
    let _lock = Lock::take(repo, "faults")?;
    let suite = Suite {
        profile: "faults",
        log: "faults",
        environment: &[("TEST_IMAGE", rootfs.as_os_str())],
        args,
        ..Suite::default()
    };
    suite.run(repo)
}
