//! `release rehearse`: releases on this machine, with a real registry and a real image of simulated packages.
//!
//! `workflows` runs the workflow files, with the stand-ins of `github` and `actions`. `promotion` injects faults into the registry.

mod actions;
mod dependencies;
mod github;
mod promotion;
mod workflows;

use std::fs;
use std::process::ExitCode;

use anyhow::Result;

use super::contract::Contract;
use super::ignores::today;
use crate::commands::{push, suite};
use crate::images;
use crate::lock::Lock;
use crate::progress::Progress;
use crate::registry::{Digest, LocalRegistry};
use crate::release::gate::prove;
use crate::repo::Repo;
use crate::tools::{CRANE, HELM, TRIVY};
use crate::versions::{Architecture, Entry, Version, Versions};

const BOTH: [Architecture; 2] = [Architecture::Amd64, Architecture::Arm64];
/// The repository of the real image in the registry.
const IMAGE: &str = "opennebula";

pub(crate) fn run(repo: &Repo) -> Result<ExitCode> {
    suite::run_alone(repo, |progress| all(repo, progress))
}

pub(crate) fn all(repo: &Repo, progress: &mut Progress) {
    if let Err(error) = rehearse(repo, progress) {
        progress.give_up(&error, "rehearsal of a release", "it could not be prepared");
    }
}

fn rehearse(repo: &Repo, progress: &mut Progress) -> Result<()> {
    let _lock = Lock::take(repo, "rehearsal")?;
    fs::create_dir_all(&repo.state)?;
    let dir = tempfile::tempdir_in(&repo.state)?;
    for tool in [CRANE, HELM, TRIVY] {
        progress.step(tool.name, || tool.install(repo))?;
    }
    let registry = progress.step("local registry", || {
        LocalRegistry::start(repo, &dir.path().join("registry"))
    })?;
    progress.check("make push prints a command that installs its image", || {
        push::rehearse::run(repo, &registry)
    });
    progress.check("the gate finds planted vulnerabilities", || {
        prove(repo, today()).map(drop)
    });
    let name = format!("{}/{IMAGE}", registry.address);
    let release = Versions::read(&repo.versions())?.default_release()?.to_string();
    let image: Digest =
        images::pushed(&repo.of_release(&release), &format!("{name}:build"), progress)?.parse()?;
    // The releases in versions.json may all be the first of their lines.
    let maintenance: Version = format!("{}.1", release.parse::<Version>()?.line()).parse()?;
    let to = format!("{name}:maintenance");
    let contract = Contract {
        digest: images::pushed(&repo.of_release(&maintenance.to_string()), &to, progress)?.parse()?,
        image: name.clone(),
        release: maintenance,
    };
    progress.test("contract of a maintenance release in the registry", || {
        contract.check(repo)
    });
    promotion::rehearse(repo, &registry, &image, progress)?;
    workflows::rehearse(repo, dir.path(), &registry, &format!("{name}@{image}"), progress)
}

/// The same releases, all for one architecture.
fn with_architectures(versions: &Versions, architecture: Architecture) -> Versions {
    versions
        .lines()
        .fold(versions.clone(), |versions, (line, entry)| {
            let entry = Entry {
                architectures: [architecture].into(),
                ..entry.clone()
            };
            versions.with(line, entry)
        })
}

/// The last release of the line before its pre-releases.
fn newer_than(release: Version) -> Result<Version> {
    format!("{}.79", release.line()).parse()
}
