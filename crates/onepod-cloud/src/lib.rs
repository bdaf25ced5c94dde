//! What onepod does with a running OpenNebula through its API: zones, operations, declared objects, and metrics.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

pub mod checks;
pub mod datastores;
pub mod declared;
pub mod exporter;
mod flows;
pub mod hooks;
pub mod image_files;
pub mod inventory;
pub mod leader;
pub mod operations;
pub mod purge;
pub mod quiesce;
pub mod raft;
pub mod recover;
pub mod settle;
pub mod showback;
pub mod uploads;

/// Aliases of items in `onepod_hosts`.
#[doc(hidden)]
pub mod hosts {
    pub use onepod_hosts::{
        API_TIMEOUT, Driver, Host, HostName, HostState, NO_ADDRESS, check, drivers, join, register,
        registered, sync,
    };
}
