//! Answers to the lookups that oned repeats: of users, groups and quotas for each call of its API, and of other objects within a call.
//!
//! The cache is sound because only the holder of the lease writes, and all its statements pass one proxy:
//!
//! * A statement that may change some rows makes the answers from those rows invalid before the statement is sent.
//! * An answer is also invalid if such a statement was in flight at any time since its question was sent. The server may have answered
//!   before that change, or after it.
//! * An answer expires soon after its question was sent. That bounds how long oned misses a change that has not passed the proxy.
//!   In that time, oned can also undo such a change by writing the old row back: its read before an update looks like any other.
//!
//! `access` says what a statement may do, and `store` keeps the answers. Both are pure.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::time::Instant;

use crate::connection::wire::packet::{self, Answer, Packet, Part};

mod access;
mod store;
#[cfg(test)]
mod tests;

pub(crate) use access::{Access, Source, Table, Tables};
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
    pub(crate) fn look_up(&self, table: Table, source: Source, key: Vec<u8>) -> Lookup {
        self.lock().look_up(table, source, key, Instant::now())
    }

    pub(crate) fn insert(&self, ticket: Ticket, packets: &[Packet]) {
        let mut progress = Answer::default();
        let mut rows = packets
            .iter()
            .filter(|packet| progress.next(&packet.payload) == Part::Row);
        // A short value follows one byte with its length.
        let only_value = rows
            .next()
            .filter(|_| rows.next().is_none())
            .and_then(|row| row.payload.get(1..));
        let encoded = packets
            .iter()
            .flat_map(|packet| packet::encode(packet.number, &packet.payload));
        self.lock().insert(
            ticket,
            &encoded.collect::<Vec<_>>(),
            only_value.unwrap_or_default(),
        );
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
