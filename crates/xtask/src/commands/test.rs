//! `test`: the checks of the repository, from the formatting to the scenarios on a cluster. After a failed check it continues with
//! those that do not need it.

use std::fs;
use std::process::ExitCode;

use anyhow::{Result, ensure};
use clap::ValueEnum as _;

use crate::commands::docker::{Engine, Prepared};
use crate::commands::e2e::{OfflineCluster, Selection};
use crate::commands::faults::Part;
use crate::commands::{check, failover, faults, image, release, suite};
use crate::devcluster::offline;
use crate::images;
use crate::machine::{apt, requirements};
use crate::nextest::real;
use crate::progress::Progress;
use crate::repo::Repo;

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Scope {
    /// The tests of the crates and charts, and the lints except Clippy; needs no root
    Quick,
    /// Stress tests, faults, image contract, Docker and scenarios, for the default release line
    System,
    /// Both with the optimized onepod, and Clippy, all lines, a second Docker engine, reproducibility, a rehearsal of a release and series of failovers
    All,
    /// The faults and scenarios that need real OpenNebula, with the packages of --repository or the vendor's
    Real,
}

pub(crate) fn run(repo: &Repo, scope: Scope, parts: &[real::Part]) -> Result<ExitCode> {
    ensure!(
        parts.is_empty() || scope == Scope::Real,
        "--part needs --scope real"
    );
    let mut progress = Progress::start();
    if scope != Scope::Quick {
        requirements::check(repo)?;
    }
    if matches!(scope, Scope::Quick | Scope::All) {
        check::quick(repo, &mut progress)?;
    }
    match scope {
        Scope::Quick => {}
        Scope::System => system(repo, &mut progress)?,
        Scope::Real if parts.is_empty() => {
            with_real_packages(repo, real::Part::value_variants(), &mut progress)?;
        }
        Scope::Real => with_real_packages(repo, parts, &mut progress)?,
        Scope::All => {
            check::clippy(repo, &mut progress);
            progress.check("Go of the StatefulSet controller", || check::lint_slow_go(repo));
            let repo = &repo.optimized();
            system(repo, &mut progress)?;
            suite::test_image(repo, Engine::Containerd.step(), &mut progress, |image| {
                Prepared::new(repo, Engine::Containerd)?.test(&image.rootfs, &[])
            });
            image::contract_of_other_lines(repo, &mut progress);
            image::reproduce(repo, &mut progress);
            release::rehearse::all(repo, &mut progress);
            failover::series(repo, &mut progress);
        }
    }
    Ok(progress.finish())
}

fn system(repo: &Repo, progress: &mut Progress) -> Result<()> {
    progress.step("packages of the system", || apt::install_for_system_tests(repo))?;
    // The build of the images leaves a core idle.
    let (stress, unpacked) = progress.both(
        |progress| check::stress(repo, progress),
        |progress| {
            offline::build_beside(repo, progress, |progress| {
                // Other checkouts wait while the result exists, so it is fetched again for the cluster.
                drop(images::build(repo, progress)?);
                images::unpacked(repo, progress)
            })
        },
    );
    stress?;
    let unpacked = match unpacked {
        Ok(unpacked) => unpacked,
        Err(error) => {
            let steps = "faults, contract, Docker and scenarios";
            progress.give_up(&error, steps, "an image or the cluster could not be built");
            return Ok(());
        }
    };
    let faults = |part| faults::test(repo, &unpacked.rootfs, part, &[]);
    progress.test("faults", || faults(Part::Others));
    // It needs the lock of the images, which `images` keeps.
    let docker = Prepared::new(repo, Engine::Classic);
    let images = images::build(repo, progress)?;
    let selection = Selection::default();
    // Docker's tests run one at a time and leave most of two cores idle, so no other step waits for them.
    progress.both(
        |progress| progress.test(Engine::Classic.step(), || docker?.test(&unpacked.rootfs, &[])),
        |progress| {
            let cluster = OfflineCluster::start(repo, &images, &selection, progress);
            progress.test("faults of backups", || faults(Part::Backups));
            progress.test(&image::contract_step(repo), || image::check(repo, &unpacked));
            cluster.test(progress);
        },
    );
    Ok(())
}

fn with_real_packages(repo: &Repo, parts: &[real::Part], progress: &mut Progress) -> Result<()> {
    let repo = &images::with_real_packages(repo)?;
    progress.step("packages of the system", || apt::install_for_system_tests(repo))?;
    for part in parts {
        let log = match part.tests() {
            real::Tests::Faults(tests) => {
                let unpacked = images::unpacked(repo, progress)?;
                progress.test("faults", || {
                    faults::test(repo, &unpacked.rootfs, Part::Real(tests), &[])
                });
                "faults"
            }
            real::Tests::Scenarios(tests) => {
                let images = offline::build_beside(repo, progress, |progress| images::build(repo, progress))?;
                OfflineCluster::start(repo, &images, &Selection::only(tests), progress).test(progress);
                "scenarios"
            }
        };
        // The next part would overwrite the log. The log is missing if the tests could not begin.
        let _ = fs::rename(repo.log(log), repo.log(&format!("real-{part:?}").to_lowercase()));
    }
    let skipping = progress.total().without_real_packages;
    progress.check("no test lacked real packages", || {
        real::require_none_skipped(&skipping)
    });
    Ok(())
}
