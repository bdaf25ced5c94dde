//! A simulated OpenNebula for tests and for machines without the vendor's packages: one program that is oned, its drivers,
//! the command line tools and the packager, selected by the name of the program or by the first argument.
//!
//! It manages no hypervisor. It behaves like the real software was observed to, and refuses what it cannot do.

mod augeas;
mod cli;
mod clock;
mod config;
mod db;
mod driver;
mod http;
mod log;
mod objects;
mod oned;
mod onedb;
mod package;
mod place;
mod populate;
mod release;
mod rpc;
mod schema;
mod store;
mod template;
mod xml;

use std::process::ExitCode;

/// Drivers without a job.
const IDLE_DRIVERS: [&str; 10] = [
    "one_vmm_dummy",
    "one_tm",
    "one_auth_mad",
    "one_datastore",
    "one_market",
    "one_ipam",
    "one_sched",
    "one_im_exec",
    "one_im_ssh",
    "one_im_sh",
];

fn main() -> ExitCode {
    let mut arguments = std::env::args();
    let program = arguments.next().unwrap_or_default();
    let mut name = program.rsplit('/').next().unwrap_or_default().to_owned();
    let mut rest: Vec<String> = arguments.collect();
    if name == "onesim" && !rest.is_empty() {
        name = rest.remove(0);
    }
    let code = match name.as_str() {
        "oned" => oned::main(&rest),
        "onemonitord" => driver::monitord(),
        "one_hm" => driver::hook_manager(&rest),
        "one_vmm_exec" => driver::virtual_machines(&rest),
        "onedb" => onedb::main(&rest),
        "guacd" => driver::guacd(&rest),
        "package" => package::main(&rest),
        "populate" => populate::main(&rest),
        idle if IDLE_DRIVERS.contains(&idle) => driver::idle(),
        tool if cli::TOOLS.contains(&tool) => cli::main(tool, &rest),
        other => {
            eprintln!("onesim: unknown program {other:?}; see tests/onesim/src/main.rs");
            2
        }
    };
    ExitCode::from(code)
}
