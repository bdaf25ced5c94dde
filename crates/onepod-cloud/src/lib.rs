//! What onepod does with a running OpenNebula through its API: zones, operations, declared objects, and metrics.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

pub mod checks;
mod compat;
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

#[doc(hidden)]
pub use compat::hosts;
