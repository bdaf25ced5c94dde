//! Answers to the lookups of users, groups and quotas, which oned repeats for each call of its API.
//!
//! The cache is sound because only the holder of the lease writes, and all its statements pass one proxy:
//!
//! * A statement that may change a table empties that table's answers before it is sent.
//! * No answer is stored if such a statement was in flight at any time between the question and the answer. The server may have
//!   answered before that change, or after it.
//! * An answer expires a second after its question was sent. That bounds how long oned misses a change that has not passed the proxy.
//!
//! `access` says what a statement may do, and `store` keeps the answers. Both are pure.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::time::Instant;

mod access;
mod store;
#[cfg(test)]
mod tests;

pub(crate) use access::{Access, Table, Tables};
use store::{Store, Ticket};

/// The store of one proxy, for all its sessions.
#[derive(Default)]
pub(crate) struct Cache(Mutex<Store>);

/// Answers contain the digests of passwords.
impl std::fmt::Debug for Cache {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Cache")
    }
}

pub(crate) enum Lookup {
    /// The packets of the answer, as the server has sent them.
    Hit(Arc<[u8]>),
    Miss(Ticket),
}

/// A statement that may change some tables. It must be dropped before its client learns that the statement has ended.
#[derive(Debug)]
pub(crate) struct Change<'a> {
    cache: &'a Cache,
    tables: Tables,
}

impl Cache {
    pub(crate) fn look_up(&self, table: Table, key: Vec<u8>) -> Lookup {
        self.lock().look_up(table, key, Instant::now())
    }

    pub(crate) fn insert(&self, ticket: Ticket, answer: &[u8]) {
        self.lock().insert(ticket, answer);
    }

    pub(crate) fn begin_change(&self, tables: Tables) -> Change<'_> {
        self.lock().begin_change(tables);
        Change { cache: self, tables }
    }

    pub(crate) fn clear(&self, tables: Tables) {
        drop(self.begin_change(tables));
    }

    fn lock(&self) -> MutexGuard<'_, Store> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Change<'_> {
    fn drop(&mut self) {
        self.cache.lock().end_change(self.tables);
    }
}
