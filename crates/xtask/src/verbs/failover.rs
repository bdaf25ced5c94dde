//! `failover`: the program of `tests/failover`, on the front-end's image and without a cluster. The history of the clients and the
//! verdict are in `.state/failover` afterwards.

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Result, bail};

use crate::progress::{Counts, Progress};
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools;
use crate::verbs::suite;

/// What every run of all checks tries: a planned change of the active front-end, the loss of its node, and writes that fail.
const ALWAYS: [&str; 3] = ["deleted", "node-lost", "database-read-only"];

pub(crate) fn run(repo: &Repo, args: &[OsString]) -> Result<ExitCode> {
    suite::run_alone(repo, |progress| all(repo, args, progress))
}

pub(crate) fn always(repo: &Repo, progress: &mut Progress) {
    all(repo, &ALWAYS.map(OsString::from), progress);
}

fn all(repo: &Repo, args: &[OsString], progress: &mut Progress) {
    suite::test_image(repo, "failover", progress, |image| {
        test(repo, &image.rootfs, args)
    });
}

fn test(repo: &Repo, rootfs: &Path, args: &[OsString]) -> Result<Counts> {
    // With --examples, cargo selects the same features as for the tests, which have compiled the dependencies already.
    cmd("cargo")
        .args(["build", "--locked", "--workspace", "--bins", "--examples"])
        .dir(&repo.root)
        .run(&repo.logs().join("compile-failover.log"))?;
    let status = cmd(repo.target().join("debug/failover"))
        .arg("--rootfs")
        .arg(rootfs)
        .arg("--checker")
        .arg(tools::compile(repo, "checker", "tests/failover/checker")?)
        .arg("--output")
        .arg(repo.state.join("failover"))
        .args(args)
        .tee(&repo.logs().join("failover.log"))?;
    if !status.success() {
        bail!("see {} for the logs", repo.state.join("failover/logs").display());
    }
    Ok(Counts::PASSED)
}
