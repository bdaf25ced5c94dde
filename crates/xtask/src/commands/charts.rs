//! `chart`: generates files from the charts' annotated values, and checks them.

use std::process::ExitCode;

use anyhow::Result;
use clap::Subcommand;

use crate::repo::Repo;
use crate::{charts, progress};

#[derive(Debug, Subcommand)]
pub(crate) enum Chart {
    /// Writes values.schema.json, files/defaults.json and the tables of the README of each chart
    Generate,
    /// Fails when these files are out of date, and when templates and values.yaml do not agree
    Check,
}

impl Chart {
    pub(crate) fn run(self, repo: &Repo) -> Result<ExitCode> {
        match self {
            Self::Generate => {
                let changed = charts::generate(repo)?;
                progress::say(&match changed.as_slice() {
                    [] => "all files were up to date".to_owned(),
                    files => format!("written: {}", files.join(", ")),
                });
            }
            Self::Check => {
                charts::check(repo)?;
                progress::say("the values of the charts are valid");
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}
