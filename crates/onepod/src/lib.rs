//! PID 1 of the OpenNebula image: prepares the front-end, supervises its services and reports their health.
//!
//! This is a library only for the sake of tests; its one user is the program `onepod`.

pub(crate) mod auth;
pub mod backup;
pub mod cli;
pub(crate) mod database;
pub(crate) mod datastores;
pub(crate) mod drill;
pub(crate) mod exporter;
pub(crate) mod files;
pub mod format;
pub mod health;
pub(crate) mod hosts;
pub(crate) mod http;
pub(crate) mod import;
pub mod leader;
pub mod log;
pub(crate) mod operations;
pub mod paths;
pub(crate) mod pod;
pub mod prepare;
pub mod process;
pub(crate) mod quiesce;
pub(crate) mod raft;
pub(crate) mod reconcile;
pub(crate) mod recover;
pub mod redaction;
#[cfg(test)]
pub(crate) mod scratch;
pub(crate) mod services;
pub mod settings;
pub(crate) mod settle;
pub mod status;
pub(crate) mod supervisor;
mod trust;
pub(crate) mod uploads;
mod verbs;
pub(crate) mod wakeups;
