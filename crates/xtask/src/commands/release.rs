//! `release`: from the vendor's releases to published images and charts. The logic is in `crate::release`.

pub(crate) mod chart;
mod contract;
pub(crate) mod ignores;
mod images;
pub(crate) mod rehearse;

use std::process::ExitCode;

use anyhow::{Result, ensure};
use clap::Subcommand;

use crate::progress;
use crate::release::destination::RawDestination;
use crate::release::detect::detect;
use crate::release::gate::prove;
use crate::release::report::report;
use crate::release::repository::{Repositories, Vendor};
use crate::repo::Repo;
use crate::versions::{Version, Versions};

#[derive(Debug, Subcommand)]
pub(crate) enum Release {
    /// Updates versions.json to the vendor's signed package indexes; fails if a line cannot be checked, after updating the others
    Detect {
        /// Writes nothing; fails if versions.json is outdated
        #[arg(long)]
        check: bool,
        #[command(flatten)]
        vendor: Vendor,
    },
    /// Prints what changed between the packages of two releases, and which files of this repository to check
    Report {
        old: Version,
        new: Version,
        #[command(flatten)]
        vendor: Vendor,
    },
    /// Prints where image and chart are published, as outputs of a step of a workflow
    Destination(RawDestination),
    /// Checks the accepted vulnerabilities, proposes entries for new ones, or writes them as an `OpenVEX` document
    Ignores(ignores::Ignores),
    /// Proves that Trivy, configured by image/trivy.yaml, finds vulnerable libraries in the vendor's packages
    Gate,
    /// Checks the image contract on an image in a registry; needs root
    Contract(contract::Contract),
    /// Versions, checks, packages and publishes the chart
    #[command(subcommand)]
    Chart(chart::Chart),
    #[command(flatten)]
    Images(images::Images),
    /// Runs the release workflows on this machine, with a local registry, simulated packages and everything that can go wrong
    Rehearse,
}

impl Release {
    pub(crate) fn run(self, repo: &Repo) -> Result<ExitCode> {
        match self {
            Self::Detect { check, vendor } => {
                let before = Versions::read(&repo.versions())?;
                let detected = detect(&vendor, &before)?;
                progress::say(&detected.report);
                if !check {
                    detected.versions.write(&repo.versions())?;
                }
                let is_outdated = detected.versions != before;
                ensure!(
                    !check || !is_outdated,
                    "versions.json is outdated: run `cargo xtask release detect`"
                );
                ensure!(detected.failed.is_empty(), "not all lines could be checked");
            }
            Self::Report { old, new, vendor } => {
                let versions = Versions::read(&repo.versions())?;
                let distribution = &versions.line(new.line())?.distribution;
                let repositories = Repositories::open(&vendor)?;
                progress::say(&report(&repositories, distribution, [old, new])?);
            }
            Self::Destination(destination) => progress::say(&destination.resolve()?.outputs()),
            Self::Ignores(ignores) => ignores.run(repo)?,
            Self::Gate => progress::say(&prove(repo, ignores::today())?.join("\n")),
            Self::Contract(contract) => return contract.run(repo),
            Self::Chart(chart) => chart.run(repo)?,
            Self::Images(images) => images.run(repo)?,
            Self::Rehearse => return rehearse::run(repo),
        }
        Ok(ExitCode::SUCCESS)
    }
}
