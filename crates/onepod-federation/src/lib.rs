//! Sets up and watches OpenNebula's federation: several zones, each with its own database, that share users,
//! groups, VDCs, ACL rules and marketplaces.
//!
//! oned does the replication: the master writes each shared change into its log, the table `logdb`, and sends
//! the records to the other zones, its slaves. This crate adds what the vendor leaves to the administrator:
//!
//! * [`role`] compares the role in the settings with the database at each start, and makes a new zone.
//! * [`watch`] has the background tasks of a running zone.
//! * [`commands`] links a slave, repairs it, and takes it out again.
//!
//! These three are built from the other modules:
//!
//! * [`registry`] keeps the master's list of zones, and `addresses` checks a new entry.
//! * [`logins`] gives the slaves the passwords that they must share with the master, and `link_token` their login for that.
//! * [`copy`] copies the shared tables from the master, for a new slave or for one that has diverged.
//! * `ids` keeps a restored zone from giving out an id that another zone knows.
//! * [`lag`] compares a slave with the master, because oned can lose a shared change without any report.
//!
//! All requests between zones go to oned's own XML-RPC API; `grpc` translates those of gRPC clients.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

mod addresses;
pub mod commands;
mod compat;
pub mod copy;
mod error;
mod grpc;
mod ids;
pub mod lag;
mod link_token;
pub mod logins;
mod pools;
pub mod registry;
pub mod role;
mod running;
mod sql;
pub mod watch;

pub use error::{RoleError, is_unreachable};
