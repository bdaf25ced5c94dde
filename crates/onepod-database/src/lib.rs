//! `OpenNebula`'s database: clients for MariaDB and sqlite, what a database contains and which schema it has, and the locks
//! that keep a second front-end out.
//!
//! The stage database decides when to ask, and what follows from an answer.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

pub mod activity;
pub mod bootstrap;
mod bootstrap_mark;
mod cache;
pub mod charset;
pub mod clone;
mod compat;
pub mod contents;
pub mod context_grants;
pub mod counters;
mod datastores;
mod document;
pub mod dump;
pub mod encoded_twice;
pub mod encryption;
pub mod federation;
pub mod growth;
pub mod ids;
mod indexes;
pub mod installation;
pub mod lease;
mod lease_handle;
pub mod local_files;
mod membership;
pub mod migration;
pub mod monitoring;
pub mod mysql;
pub mod objects;
pub mod proxy;
mod query;
pub mod raft_log;
pub mod restored;
pub mod rollback_guard;
pub mod rows;
pub mod schema;
mod server;
pub mod showback;
pub mod sqlite;
pub mod state;
pub mod tables;
mod thread;
mod tls;
mod wire;
pub mod zone;

#[doc(hidden)]
pub use lease as lock;
pub use query::QueryError;

/// The database as messages name it.
pub fn describe(settings: &Settings, paths: &Paths) -> String {
    match settings.database() {
        Database::Sqlite => paths.sqlite().display().to_string(),
        Database::MySql(server) => mysql::describe(server),
    }
}
