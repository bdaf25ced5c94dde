//! `failover`: the program of `tests/failover`, on the front-end's image and without a cluster. The history of the clients and the
//! verdict are in `.state/failover` afterwards.

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Result, bail};

use crate::commands::suite;
use crate::progress::{Counts, Progress};
use crate::repo::Repo;
use crate::sh::cmd;
use crate::{images, tools};

/// The arguments of the runs of `make test-all`.
const SERIES: [&str; 6] = [
    "--runs 3",
    "--compare",
    "--compare --galera",
    "--compare volume-stalls",
    "--galera database-fails-over",
    "--clock 30 node-lost",
];

pub(crate) fn run(repo: &Repo, args: &[OsString]) -> Result<ExitCode> {
    // It measures pauses.
    let repo = &repo.optimized();
    suite::run_alone(repo, |progress| once(repo, "failover", args, progress))
}

pub(crate) fn series(repo: &Repo, progress: &mut Progress) {
    for words in SERIES {
        let args: Vec<_> = words.split(' ').map(OsString::from).collect();
        once(repo, &format!("failover {words}"), &args, progress);
    }
}

fn once(repo: &Repo, name: &str, args: &[OsString], progress: &mut Progress) {
    suite::test_image(repo, name, progress, |image| test(repo, &image.rootfs, args));
}

fn test(repo: &Repo, rootfs: &Path, args: &[OsString]) -> Result<Counts> {
    let status = cmd(images::program(repo, "failover")?)
        .arg("--rootfs")
        .arg(rootfs)
        .arg("--checker")
        .arg(tools::compile(repo, "checker", "tests/failover/checker", &[])?)
        .arg("--output")
        .arg(repo.state.join("failover"))
        .args(args)
        .tee(&repo.log("failover"))?;
    if !status.success() {
        bail!("see {} for the logs", repo.state.join("failover/logs").display());
    }
    Ok(Counts::PASSED)
}
