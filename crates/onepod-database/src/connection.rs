//! Reaches the database. `mysql` and `sqlite` are the two clients, and `query` hides which one is in use. Below them, `server`, `tls` and
//! `wire` connect and log in, also for the proxy.

pub mod mysql;
pub(crate) mod query;
pub(crate) mod server;
pub mod sqlite;
pub(crate) mod thread;
pub(crate) mod tls;
pub(crate) mod wire;
