//! What developers and CI run: `cargo xtask VERB`. One file per verb, in `verbs/`; the Makefile has a target for each.
//!
//! Nothing else in the workspace depends on this crate, and no image contains it.

mod charts;
mod ci;
mod devcluster;
mod digest;
mod files;
mod images;
mod lock;
mod nextest;
mod progress;
mod registry;
mod release;
mod repo;
mod serve;
mod sh;
mod tools;
mod verbs;
mod versions;

use std::process::ExitCode;

use clap::Parser as _;

fn main() -> ExitCode {
    match verbs::Verb::parse().run() {
        Ok(code) => code,
        Err(error) => {
            progress::complain(&error);
            ExitCode::FAILURE
        }
    }
}
