//! `OpenNebula`'s database: clients for MariaDB and sqlite, what a database contains and which schema it has, and the locks
//! that keep a second front-end out.
//!
//! The stage `prepare::database` decides when to ask, and what follows from an answer.

use crate::paths::Paths;
use crate::settings::{Database, Settings};

pub(crate) mod bootstrap;
pub(crate) mod clone;
pub(crate) mod contents;
pub(crate) mod dump;
pub(crate) mod encryption;
pub(crate) mod installation;
pub(crate) mod lock;
pub(crate) mod migration;
pub(crate) mod mysql;
pub(crate) mod objects;
pub(crate) mod proxy;
mod query;
pub(crate) mod raft_log;
pub(crate) mod restored;
pub(crate) mod schema;
pub(crate) mod sqlite;
pub(crate) mod state;
mod thread;
mod tls;
pub(crate) mod zone;

/// Whether onepod of any release has made the table. It describes the database that it is in, and not a copy of it.
pub(crate) fn is_onepods(table: &str) -> bool {
    table.starts_with("onepod_")
}

/// The database as messages name it.
pub(crate) fn describe(settings: &Settings, paths: &Paths) -> String {
    match settings.database() {
        Database::Sqlite => paths.sqlite().display().to_string(),
        Database::MySql(server) => mysql::describe(server),
    }
}
