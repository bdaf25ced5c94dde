//! `release ignores`: checks the accepted vulnerabilities, proposes new entries, and writes them as an `OpenVEX` document for users.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::Args;
use jiff::tz::TimeZone;
use jiff::{Timestamp, civil::Date};

use crate::release::destination::RawDestination;
use crate::release::ignores::{self, Ignores as Entries};
use crate::repo::Repo;
use crate::{files, progress};

pub(super) const FILE: &str = "image/.trivyignore.yaml";

#[derive(Debug, Args)]
pub(crate) struct Ignores {
    /// Prints entries without a statement for the findings of a report that we cannot fix
    #[arg(long, value_name = "TRIVY.JSON", conflicts_with = "vex")]
    propose: Option<PathBuf>,
    /// Writes the accepted vulnerabilities as an `OpenVEX` document
    #[arg(long, value_name = "FILE")]
    vex: Option<PathBuf>,
    #[command(flatten)]
    destination: RawDestination,
}

impl Ignores {
    pub(crate) fn run(self, repo: &Repo) -> Result<()> {
        if let Some(report) = self.propose {
            let text = files::read(&report)?;
            let proposal = ignores::propose(&text, today()).with_context(|| report.display().to_string())?;
            for finding in proposal.fixable {
                progress::aside(&format!("has a fix, update the package: {finding}"));
            }
            progress::aside(&format!(
                "Review these entries, write their statements, and append them to {FILE} without the first line:"
            ));
            progress::say(proposal.entries.trim_end());
            return Ok(());
        }
        let entries = read(repo)?;
        progress::say(&format!(
            "{FILE}: {} valid entries",
            entries.vulnerabilities.len()
        ));
        if let Some(vex) = self.vex {
            let document = entries.vex(&self.destination.resolve()?, Timestamp::now());
            files::write(&vex, format!("{document:#}\n"))?;
        }
        Ok(())
    }
}

/// The accepted vulnerabilities. Fails if an entry is not allowed today.
pub(crate) fn read(repo: &Repo) -> Result<Entries> {
    let text = files::read(&repo.root.join(FILE))?;
    Entries::parse(&text, today()).context(FILE)
}

pub(super) fn today() -> Date {
    Timestamp::now().to_zoned_datetime(TimeZone::UTC).date()
}
