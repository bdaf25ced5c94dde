//! The command line.

mod bench;
mod charts;
mod check;
mod ci;
mod cluster;
#[cfg(test)]
mod command_lines;
mod docker;
mod docs;
mod down;
mod e2e;
mod failover;
mod faults;
mod forge;
mod image;
mod manifests;
mod packages;
mod push;
mod release;
mod suite;
mod test;
mod up;
mod workflows;

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::{Result, bail};
use clap::Parser;

use crate::repo::Repo;
use packages::Packages;

/// Developers' and CI's commands of this repository.
#[derive(Debug, Parser)]
#[command(name = "cargo xtask", bin_name = "cargo xtask")]
pub(crate) enum Command {
    /// Starts a Kubernetes cluster with OpenNebula on it, and prints how to log in
    Up {
        #[command(flatten)]
        packages: Packages,
    },
    /// Removes the clusters of this checkout and their files, but not the cache
    Down,
    /// Builds the image, pushes it to your registry, and prints the `helm install` for it
    Push(push::Push),
    /// Runs every check of the repository, including the scenarios on a cluster; or a part of them
    Test {
        /// Which checks
        #[arg(long, value_enum, default_value = "all")]
        scope: test::Scope,
        /// Which parts of the scope `real` [default: all]
        #[arg(long = "part", value_enum, value_delimiter = ',')]
        parts: Vec<crate::nextest::real::Part>,
        #[command(flatten)]
        packages: Packages,
    },
    /// Runs the checks that need no cluster: formatting, lints, unit tests, charts; or parts of them
    Check {
        /// Run only these parts
        #[arg(value_enum)]
        parts: Vec<check::Part>,
    },
    /// Measures onepod, with a repository also beside plain oned, and rewrites
    /// docs/maintainers/benchmarks.md
    Bench {
        #[command(flatten)]
        packages: Packages,
        /// More arguments for the benchmark program
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        args: Vec<OsString>,
    },
    /// Serves the manual as a site on this machine
    Docs(docs::Docs),
    /// Builds, checks and measures images
    Image {
        #[command(subcommand)]
        what: Option<image::Image>,
    },
    /// Generates files from the charts' annotated values, and checks them
    #[command(subcommand)]
    Chart(charts::Chart),
    /// Runs the cluster script with this checkout's cluster: `cargo xtask cluster kubectl get pods`
    Cluster {
        /// Arguments for the script
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        args: Vec<OsString>,
    },
    /// Runs the fault suite, with a real MariaDB and the simulated OpenNebula or the packages of a repository
    Faults {
        #[command(flatten)]
        packages: Packages,
        /// Part of the name of a fault, or options of the test program such as `--list`
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        args: Vec<OsString>,
    },
    /// Runs the Docker commands of the pages, on an engine that it starts in namespaces of its own
    Docker {
        #[command(flatten)]
        packages: Packages,
        /// Which kind of engine
        #[arg(long, value_enum, default_value = "classic")]
        engine: docker::Engine,
        /// Part of the name of a test, or options of the test program such as `--list`
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        args: Vec<OsString>,
    },
    /// Lets the active one of two front-ends fail while clients write, and checks what they were told
    Failover {
        #[command(flatten)]
        packages: Packages,
        /// Arguments for the program, such as `--runs 20 node-lost`; `--help` lists them
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        args: Vec<OsString>,
    },
    /// What the vendor released, and what follows from it for this repository
    #[command(subcommand)]
    Release(release::Release),
    /// Runs the scenarios on their own cluster, and removes it; or on an existing one
    E2e(e2e::E2e),
    /// Validates the rendered chart against the schemas of several releases of Kubernetes
    Manifests(manifests::Manifests),
    /// The check of the workflows alone, which `check` runs too: time limits, schedules, actionlint, zizmor
    Workflows,
    /// What only the workflows call
    #[command(subcommand)]
    Ci(ci::Ci),
    /// What the first workflows called
    #[command(subcommand, hide = true)]
    Forge(forge::Forge),
}

impl Command {
    pub(crate) fn run(self) -> Result<ExitCode> {
        let repo = Repo::find()?;
        match self {
            Self::Up { packages } => up::run(&packages.of(&repo)?),
            Self::Docs(docs) => docs.run(&repo).map(|()| ExitCode::SUCCESS),
            Self::Down => down::run(&repo),
            Self::Push(push) => push.run(&repo),
            Self::Test {
                scope,
                parts,
                packages,
            } => test::run(&packages.of(&repo)?, scope, &parts),
            Self::Check { parts } => check::run(&repo, &parts),
            Self::Bench { packages, args } => bench::run(&repo, &packages.of(&repo)?, &args),
            Self::Image { what } => image::run(
                &repo,
                what.unwrap_or_else(|| image::Image::Build(Packages::of_environment())),
            ),
            Self::Chart(chart) => chart.run(&repo),
            Self::Cluster { args } => cluster::run(&repo, &args),
            Self::Faults { packages, args } => faults::run(&packages.of(&repo)?, &args),
            Self::Docker {
                packages,
                engine,
                args,
            } => docker::run(&packages.of(&repo)?, engine, &args),
            Self::Failover { packages, args } => failover::run(&packages.of(&repo)?, &args),
            Self::Release(release) => release.run(&repo),
            Self::E2e(e2e) => e2e.run(&repo),
            Self::Manifests(manifests) => manifests.run(&repo),
            Self::Workflows => workflows::run(&repo),
            Self::Ci(ci) => ci.run(&repo).map(|()| ExitCode::SUCCESS),
            Self::Forge(forge) => forge.run(&repo),
        }
    }

    /// Fails if these are not valid arguments of `cargo xtask`.
    pub(crate) fn check(arguments: &[&str]) -> Result<()> {
        let line = std::iter::once(&"cargo xtask").chain(arguments);
        let Err(error) = Self::try_parse_from(line) else {
            return Ok(());
        };
        let text = error.to_string();
        let reason: Vec<&str> = text
            .lines()
            .take_while(|line| !line.is_empty())
            .map(str::trim)
            .collect();
        bail!("`cargo xtask {}`: {}", arguments.join(" "), reason.join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(words: &str) -> Result<()> {
        Command::check(&words.split_whitespace().collect::<Vec<&str>>())
    }

    #[test]
    fn accepts_valid_arguments() {
        for words in [
            "check",
            "check lint chart",
            "image bake",
            "release detect --check",
            "e2e --on kind --line 7.2 --kubernetes 1.35",
            "up --repository file:///srv/one",
            "test --repository http://mirror.example.org/one",
            "faults --repository file:///srv/one stale_lock",
            "e2e --repository file:///srv/one rollback",
            "failover --repository file:///srv/one --runs 20 killed",
            "image contract --repository file:///srv/one",
            "image reproduce --repository file:///srv/one",
            "image report --repository file:///srv/one --repository-key /srv/one.asc",
            "ci matrix --kubernetes all",
            "forge matrix --kubernetes all",
            "forge output plan -- release plan",
        ] {
            check(words).unwrap();
        }
    }

    #[test]
    fn names_invalid_arguments() {
        for (words, named) in [
            ("deploy", "'deploy'"),
            ("image bake --fast", "'--fast'"),
            ("release plan --line seven", "seven"),
            ("up --repository ftp://x/y", "file://"),
            ("e2e --repository file:///srv/one --line 7.2", "--line"),
        ] {
            let error = check(words).unwrap_err().to_string();
            assert!(error.contains(named), "{words}: {error}");
        }
    }
}
