//! What onepod reads and writes in the database, with a module for each subject. None of it decides who may write: that is the lease.

pub mod activity;
pub mod charset;
pub mod clone;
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
pub(crate) mod indexes;
pub mod installation;
pub mod key_exposure;
pub mod local_files;
mod membership;
pub mod migration;
pub mod objects;
pub mod placements;
pub mod raft_log;
pub mod restored;
pub mod rollback_guard;
pub mod rows;
pub mod showback;
pub mod zone;
