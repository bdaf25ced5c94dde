//! OpenNebula's vocabulary: a module for each kind of object, and [`xml`] for the documents that describe them.
//!
//! The numbers are those of 7.0.2 to 7.4.0, and each enum names the vendor's source. A number of a later release is a value too.
//!
//! Out of scope: calls (`one-xmlrpc`), queries (`onepod-database`), and what onepod does about a state.

pub mod acl;
pub mod datastore;
pub mod host;
pub mod image;
pub mod lock;
pub mod marketplace_app;
pub mod network;
mod numbered;
pub mod plan;
pub mod raft;
pub mod scheduled_action;
pub mod service;
pub mod user;
pub mod vm;
pub mod xml;
pub mod zone;

/// The last argument of a call `update` that keeps the attributes which the call does not name.
pub const MERGE: i32 = 1;
