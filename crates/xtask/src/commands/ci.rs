//! `ci`: what only the workflows call.

use std::path::PathBuf;

use anyhow::Result;
use clap::Subcommand;

use crate::ci::bump::bump;
use crate::ci::matrix::{Kubernetes, matrix};
use crate::progress;
use crate::release::repository::Vendor;
use crate::repo::Repo;
use crate::versions::Versions;

#[derive(Debug, Subcommand)]
pub(crate) enum Ci {
    /// Prints which release lines are tested on which releases of Kubernetes, as the matrix of a job
    Matrix {
        #[arg(long, value_enum)]
        kubernetes: Kubernetes,
    },
    /// Updates versions.json and the chart to the vendor's newest releases; prints the outputs of the step, `title` and `new-lines`
    Bump {
        /// Where the body of the pull request is written
        #[arg(long, value_name = "FILE")]
        body: PathBuf,
        #[command(flatten)]
        vendor: Vendor,
    },
}

impl Ci {
    pub(crate) fn run(self, repo: &Repo) -> Result<()> {
        match self {
            Self::Matrix { kubernetes } => {
                let versions = Versions::read(&repo.versions())?;
                progress::say(&matrix(&versions, kubernetes).to_string());
                Ok(())
            }
            Self::Bump { body, vendor } => bump(repo, &vendor, &body),
        }
    }
}
