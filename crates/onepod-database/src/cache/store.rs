//! The answers of each cached table, and the changes of that table that are in flight.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::Lookup;
use super::access::{TABLES, Table, Tables};

pub(super) const LIFETIME: Duration = Duration::from_secs(1);

/// For the statements and answers of one table. A user's answer has about 1 kB, and only those of the last second are of use.
pub(super) const MAX_BYTES: usize = 256 << 10;

#[derive(Default)]
pub(super) struct Store(pub(super) [Answers; TABLES.len()]);

#[derive(Default)]
pub(super) struct Answers {
    /// Each with the time at which its question was sent.
    pub(super) by_key: HashMap<Vec<u8>, (Instant, Arc<[u8]>)>,
    /// Stored since the table was last emptied, also those that have been replaced.
    bytes: usize,
    changes_in_flight: usize,
    /// Counts the ends of changes.
    version: u64,
}

/// Allows storing the answer to a question that is about to be sent.
pub(crate) struct Ticket {
    table: Table,
    key: Vec<u8>,
    version: u64,
    sent: Instant,
}

impl Store {
    pub(super) fn look_up(&self, table: Table, key: Vec<u8>, now: Instant) -> Lookup {
        let answers = &self.0[table];
        match answers.by_key.get(&key) {
            Some((sent, answer)) if now < *sent + LIFETIME => Lookup::Hit(Arc::clone(answer)),
            _ => Lookup::Miss(Ticket {
                table,
                key,
                version: answers.version,
                sent: now,
            }),
        }
    }

    pub(super) fn insert(&mut self, ticket: Ticket, answer: &[u8]) {
        let (answers, size) = (&mut self.0[ticket.table], ticket.key.len() + answer.len());
        if answers.changes_in_flight > 0 || answers.version != ticket.version || size > MAX_BYTES {
            return;
        }
        if answers.bytes + size > MAX_BYTES {
            answers.clear();
        }
        answers.bytes += size;
        answers.by_key.insert(ticket.key, (ticket.sent, answer.into()));
    }

    pub(super) fn begin_change(&mut self, tables: Tables) {
        for answers in self.of(tables) {
            answers.changes_in_flight += 1;
            answers.clear();
        }
    }

    pub(super) fn end_change(&mut self, tables: Tables) {
        for answers in self.of(tables) {
            answers.changes_in_flight -= 1;
            answers.version += 1;
        }
    }

    fn of(&mut self, tables: Tables) -> impl Iterator<Item = &mut Answers> {
        let all = self.0.iter_mut().zip(tables.0);
        all.filter_map(|(answers, is_meant)| is_meant.then_some(answers))
    }
}

impl Answers {
    fn clear(&mut self) {
        self.by_key.clear();
        self.bytes = 0;
    }
}
