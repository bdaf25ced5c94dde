//! The benchmarks: onepod beside plain oned and other peers, all measured in one run on one machine.
//!
//! ```text
//! make bench                                   all of it; rewrites docs/maintainers/benchmarks.md
//! cargo run -p bench -- run --onepod PROGRAM   without the tables that need the image
//! ```
//!
//! Absolute figures hold for one machine; compare the ratios to onepod's figure. Nothing fails because of a figure.

mod fake_oned;
mod load;
mod machine;
mod measure;
mod page;
mod process;
mod stats;
mod table;
mod usage;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;

use crate::measure::front_end;

#[derive(Debug, Parser)]
enum Verb {
    /// Measure onepod and its peers, and write the tables
    Run(Run),
    /// Measure upgrades that restart nothing, on a running cluster
    Upgrade(measure::upgrade::Args),
    /// Starts and stops of the image, in namespaces of their own
    #[command(hide = true)]
    Starts(front_end::Args),
    /// The idle image, in namespaces of its own
    #[command(hide = true)]
    Idle(front_end::Args),
    /// Metrics of clouds of growing size, in namespaces of their own
    #[command(hide = true)]
    Metrics(front_end::Args),
    /// Backups of the image, in namespaces of their own
    #[command(hide = true)]
    Backups(front_end::Args),
    /// One side of the imports, in namespaces of its own
    #[command(hide = true)]
    Import(front_end::Args),
    /// One side of the starts of guests, in namespaces of its own
    #[command(hide = true)]
    Boot(front_end::Args),
    /// One side of an undeployment, in namespaces of its own
    #[command(hide = true)]
    Undeploy(front_end::Args),
    /// One side of the death of a host, in namespaces of its own
    #[command(hide = true)]
    DeadHost(front_end::Args),
    /// Many healthy hosts, in namespaces of their own
    #[command(hide = true)]
    HostsAtRest(front_end::Args),
    /// Frequent backups and the examination of hosts, in namespaces of their own
    #[command(hide = true)]
    Recovery(front_end::Args),
    /// One restore beside guests on shared storage, in namespaces of its own
    #[command(hide = true)]
    SharedStorage(front_end::Args),
    /// Declared clouds of growing size, in namespaces of their own
    #[command(hide = true)]
    Declared(front_end::Args),
    /// The image beside its oned alone, in namespaces of their own
    #[command(hide = true)]
    Plain(front_end::Args),
    /// A tenant's calls in one setup, in namespaces of their own
    #[command(hide = true)]
    Calls(front_end::Args),
    /// Slow links and slow clients in one setup, in namespaces of their own
    #[command(hide = true)]
    Filter(front_end::Args),
    /// Sunstone in one setup, in namespaces of its own
    #[command(hide = true)]
    Sunstone(front_end::Args),
    /// One case of the scheduler in one setup, in namespaces of its own
    #[command(hide = true)]
    Scheduler(front_end::Args),
    /// The expiry of monitoring data beside plain oned, in namespaces of its own
    #[command(hide = true)]
    Expiry(front_end::Args),
    /// Clouds of growing size, in namespaces of their own
    #[command(hide = true)]
    Scale(front_end::Args),
    /// A cloud with a history in one setup, in namespaces of its own
    #[command(hide = true)]
    OldCloud(front_end::Args),
    /// Long lists of Sunstone in one setup, in namespaces of their own
    #[command(hide = true)]
    LongLists(front_end::Args),
    /// The status of a large cloud, in namespaces of its own
    #[command(hide = true)]
    Status(front_end::Args),
}

#[derive(Debug, clap::Args)]
pub(crate) struct Run {
    #[command(flatten)]
    bench: measure::Bench,
    /// Also replaces the sections of these measurements in this file
    #[arg(long)]
    report: Option<PathBuf>,
    /// Only measurements whose name contains one of these words, separated by commas
    #[arg(long)]
    only: Option<String>,
}

fn main() -> ExitCode {
    let result = match Verb::parse() {
        Verb::Run(run) => measure::all(&run),
        Verb::Upgrade(args) => measure::upgrade::compare(&args),
        Verb::Starts(args) => measure::start::starts(&args),
        Verb::Idle(args) => measure::idle::watch(&args),
        Verb::Metrics(args) => measure::metrics::read(&args),
        Verb::Boot(args) => measure::boot::serve(&args),
        Verb::Undeploy(args) => measure::undeploy::serve(&args),
        Verb::DeadHost(args) => measure::dead_host::run(&args),
        Verb::HostsAtRest(args) => measure::hosts_at_rest::run(&args),
        Verb::Import(args) => measure::import::serve(&args),
        Verb::Recovery(args) => measure::recovery::run(&args),
        Verb::SharedStorage(args) => measure::shared_storage::run_case(&args),
        Verb::Backups(args) => measure::backup::back_up(&args),
        Verb::Plain(args) => measure::plain::compare(&args),
        Verb::Calls(args) => measure::calls::serve(&args),
        Verb::Filter(args) => measure::filter::serve(&args),
        Verb::Sunstone(args) => measure::sunstone::serve(&args),
        Verb::Scheduler(args) => measure::scheduler::run_case(&args),
        Verb::Expiry(args) => measure::expiry::compare(&args),
        Verb::Status(args) => measure::status::run(&args),
        Verb::OldCloud(args) => measure::old_cloud::serve(&args),
        Verb::LongLists(args) => measure::long_lists::serve(&args),
        Verb::Scale(args) => measure::scale::grow(&args),
        Verb::Declared(args) => measure::declared::apply(&args),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            table::print(&format!("bench: {error:#}"));
            ExitCode::FAILURE
        }
    }
}
