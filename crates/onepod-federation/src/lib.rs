//! Sets up and watches OpenNebula's federation: several zones, each with its own database, that share users,
//! groups, VDCs, ACL rules and marketplaces.
//!
//! oned does the replication: the master writes each shared change into its log, the table `logdb`, and sends
//! the records to the other zones, its slaves. This crate adds what the vendor leaves to the administrator:
//!
//! * [`registry`] keeps the master's list of zones, and [`addresses`] checks a new entry.
//! * [`logins`] gives the slaves the passwords that they must share with the master.
//! * [`copy`] copies the shared tables from the master, for a new slave or for one that has diverged.
//! * [`ids`] keeps a restored zone from giving out an id that another zone knows.
//! * [`lag`] compares a slave with the master, because oned can lose a shared change without any report.
//!
//! All requests between zones go to oned's own XML-RPC API; [`grpc`] translates those of gRPC clients.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use onepod_os::error::BoxError;

pub mod addresses;
pub mod copy;
pub mod grpc;
pub mod ids;
pub mod lag;
pub mod logins;
mod pools;
pub mod registry;
mod sql;

/// Whether a call has got no answer from oned, so that waiting may help.
pub fn is_unreachable(error: &BoxError) -> bool {
    let error = error.downcast_ref::<one_xmlrpc::Error>();
    error.is_some_and(one_xmlrpc::Error::is_transport)
}
