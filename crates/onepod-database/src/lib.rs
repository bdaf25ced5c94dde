//! `OpenNebula`'s database: clients for MariaDB and sqlite, what a database contains and which schema it has, and the locks
//! that keep a second front-end out.
//!
//! Each of these layers imports only those before it:
//!
//! 1. the files beside this one, which say what a database contains and make no connection;
//! 2. `connection`;
//! 3. [`lease`], which keeps a second oned from writing;
//! 4. [`proxy`], through which every statement of oned passes;
//! 5. `queries`.
//!
//! The stage database decides when to ask, and what follows from an answer.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

pub mod bootstrap;
mod bootstrap_mark;
mod compat;
mod connection;
pub mod contents;
pub mod lease;
pub mod proxy;
mod queries;
pub mod schema;
pub mod state;
pub mod tables;

#[doc(hidden)]
pub use compat::{lock, monitoring};
pub use connection::query::QueryError;
pub use connection::{mysql, sqlite};
pub use queries::indexes::maintain_indexes;
pub use queries::{
    activity, charset, clone, context_grants, counters, dump, encoded_twice, encryption, federation, growth,
    ids, installation, json_row, key_exposure, local_files, migration, objects, placements, raft_log,
    restored, rollback_guard, rows, showback, zone,
};

/// The database as messages name it.
pub fn describe(settings: &Settings, paths: &Paths) -> String {
    match settings.database() {
        Database::Sqlite => paths.sqlite().display().to_string(),
        Database::MySql(server) => mysql::describe(server),
    }
}
