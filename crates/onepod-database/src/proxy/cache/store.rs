//! The answers of each cached table, and the changes of that table that are in flight.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::Lookup;
use super::access::{OTHER_TABLES, Rows, Source, TABLE_COUNT, Table, Tables};

/// Users, groups and quotas are kept from one call to the next. oned reads other objects several times within one call, so these are
/// kept only for about as long as a call takes.
pub(super) fn lifetime(table: Table) -> Duration {
    match table {
        OTHER_TABLES => Duration::from_millis(20),
        _ => Duration::from_secs(1),
    }
}

/// For the statements and answers of one table. A user's answer has about 1 kB, and only those of the last second are of use.
pub(super) const MAX_BYTES: usize = 256 << 10;

pub(super) struct Store {
    pub(super) answers: [Answers; TABLE_COUNT],
    changes: [[Changes; Rows::BUCKETS]; TABLE_COUNT],
    /// Counts the ends of changes.
    version: u64,
}

#[derive(Default)]
pub(super) struct Answers {
    pub(super) by_key: HashMap<Vec<u8>, Entry>,
    /// Stored since the table was last emptied, including answers that have been replaced.
    bytes: usize,
}

pub(super) struct Entry {
    pub(super) answer: Arc<[u8]>,
    rows: Rows,
    asked: Moment,
}

/// The changes of one bucket of [`Rows`].
#[derive(Clone, Copy, Default)]
struct Changes {
    in_flight: usize,
    /// The store's version when the last change had ended.
    ended: u64,
}

#[derive(Clone, Copy)]
struct Moment {
    time: Instant,
    version: u64,
}

/// Allows storing the answer to a question that is about to be sent.
pub(crate) struct Ticket {
    table: Table,
    source: Source,
    key: Vec<u8>,
    asked: Moment,
}

impl Default for Store {
    fn default() -> Self {
        Self {
            answers: Default::default(),
            changes: [[Changes::default(); Rows::BUCKETS]; TABLE_COUNT],
            version: 0,
        }
    }
}

impl Store {
    pub(super) fn look_up(&self, table: Table, source: Source, key: Vec<u8>, time: Instant) -> Lookup {
        let is_valid = |entry: &Entry| {
            let mut changes = entry.rows.buckets().map(|bucket| self.changes[table][bucket]);
            time < entry.asked.time + lifetime(table)
                && changes.all(|changes| changes.in_flight == 0 && changes.ended <= entry.asked.version)
        };
        let version = self.version;
        match self.answers[table].by_key.get(&key) {
            Some(entry) if is_valid(entry) => Lookup::Hit(Arc::clone(&entry.answer)),
            _ => Lookup::Miss(Ticket {
                table,
                source,
                key,
                asked: Moment { time, version },
            }),
        }
    }

    /// `only_value` is the value of an answer with exactly one row, and is empty for any other answer.
    pub(super) fn insert(&mut self, ticket: Ticket, answer: &[u8], only_value: &[u8]) {
        let answers = &mut self.answers[ticket.table];
        let size = ticket.key.len() + answer.len();
        if size > MAX_BYTES {
            return;
        }
        if answers.bytes + size > MAX_BYTES {
            *answers = Answers::default();
        }
        answers.bytes += size;
        let rows = match ticket.source {
            Source::Rows(rows) => rows,
            Source::AnsweredId => Rows::with_id(only_value),
        };
        let answer = answer.into();
        let asked = ticket.asked;
        answers.by_key.insert(ticket.key, Entry { answer, rows, asked });
    }

    pub(super) fn begin_change(&mut self, tables: Tables) {
        self.update(tables, |changes| changes.in_flight += 1);
    }

    pub(super) fn end_change(&mut self, tables: Tables) {
        self.version += 1;
        let ended = self.version;
        self.update(tables, |changes| {
            *changes = Changes {
                in_flight: changes.in_flight - 1,
                ended,
            }
        });
    }

    fn update(&mut self, tables: Tables, update: impl Fn(&mut Changes)) {
        for (changes, rows) in self.changes.iter_mut().zip(tables.0) {
            rows.buckets().for_each(|bucket| update(&mut changes[bucket]));
        }
    }
}
