//! What developers and CI run: `cargo xtask COMMAND`. One file per command, in `commands/`; the Makefile has targets for the common ones.
//!
//! Nothing else in the workspace depends on this crate, and no image contains it.

mod apt_repository;
mod charts;
mod ci;
mod commands;
mod devcluster;
mod digest;
mod docker;
mod files;
mod images;
mod lock;
mod machine;
mod nextest;
mod progress;
mod registry;
mod release;
mod repo;
mod serve;
mod sh;
mod site;
mod tools;
mod vendor;
mod versions;

use std::process::ExitCode;

use clap::Parser as _;

fn main() -> ExitCode {
    match commands::Command::parse().run() {
        Ok(code) => code,
        Err(error) => {
            progress::complain(&error);
            ExitCode::FAILURE
        }
    }
}
