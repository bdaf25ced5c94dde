//! `faults`: the tests of `tests/faults`, on the front-end's image and without a cluster. The image has the simulated packages, or those
//! of `--repository`.

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Result;

use crate::commands::suite;
use crate::lock::Lock;
use crate::nextest::{Missing, Suite};
use crate::progress::Counts;
use crate::repo::{Profile, Repo};
use crate::tools::MYSQL;

pub(crate) fn run(repo: &Repo, args: &[OsString]) -> Result<ExitCode> {
    suite::run_alone(repo, |progress| {
        suite::test_image(repo, "faults", progress, |image| test(repo, &image.rootfs, args));
    })
}

pub(crate) fn test(repo: &Repo, rootfs: &Path, args: &[OsString]) -> Result<Counts> {
    let _lock = Lock::take(repo, "faults")?;
    let is_named = args.iter().any(|arg| arg.to_string_lossy().contains("mysql"));
    let what = if !is_named && !matches!(repo.profile, Profile::Published) {
        Some("time: `make test-all` runs it, and so does its name")
    } else {
        (!MYSQL.install_prebuilt(repo)?).then_some("MySQL: install micromamba")
    };
    let missing = what.map(|what| Missing {
        what: what.to_owned(),
        tests: "test(/^mysql::/)",
    });
    let mysql = MYSQL.path(repo);
    let suite = Suite {
        profile: "faults",
        log: "faults",
        environment: &[
            ("TEST_IMAGE", rootfs.as_os_str()),
            ("TEST_MYSQL", mysql.as_os_str()),
        ],
        missing: missing.as_slice(),
        args,
        ..Suite::default()
    };
    suite.run(repo)
}
