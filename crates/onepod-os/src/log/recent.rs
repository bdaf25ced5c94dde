//! Keeps the last records of every service in memory, for `onepod logs`. Nothing is on disk.
//!
//! The size is limited for all services together. If space is needed, the service with the most records loses its oldest one, so
//! a chatty service does not displace the records of the others.

use std::collections::{BTreeMap, VecDeque};

use super::Log;

/// The maximum size of all records, in bytes, including [`OVERHEAD`].
const MAX_SIZE: usize = 256 * 1024;

/// What a record needs in addition to its text, in bytes: the pointer to it, and what the allocator adds.
const OVERHEAD: usize = 2 * size_of::<Box<[u8]>>();

#[derive(Debug, Default)]
pub(super) struct RecentRecords {
    services: BTreeMap<Box<str>, Ring>,
    /// The size of all rings.
    size: usize,
}

/// The records of one service.
#[derive(Debug, Default)]
struct Ring {
    records: VecDeque<Box<[u8]>>,
    size: usize,
    /// The number of records since the start.
    total: u64,
}

/// Reads the records of one service or of all, each of them once. Logging never waits for a reader: one that is too slow loses
/// records and learns how many.
#[derive(Debug)]
pub struct LogReader {
    log: Log,
    service: Option<String>,
    positions: Positions,
}

/// The number of records of each service that a reader has passed.
type Positions = BTreeMap<Box<str>, u64>;

#[derive(Debug, Default, PartialEq, Eq)]
pub struct NewRecords {
    /// The records, oldest first, formatted as in the stream without the last newline.
    pub records: Vec<String>,
    /// The number of records that were removed before they could be read.
    pub lost: u64,
}

impl LogReader {
    pub(super) fn new(log: &Log, service: Option<&str>) -> Self {
        Self {
            log: log.clone(),
            service: service.map(str::to_owned),
            positions: Positions::new(),
        }
    }

    /// Returns the records since the last call; the first time, all that are kept.
    pub fn read(&mut self) -> NewRecords {
        let recent = &self.log.queue().recent;
        recent.read(self.service.as_deref(), &mut self.positions)
    }

    /// Waits for new records. Cancelling loses none.
    pub async fn next(&mut self) -> NewRecords {
        let log = self.log.clone();
        loop {
            // Before the read: a record that comes after it completes this future.
            let recorded = log.shared.recorded.notified();
            let new = self.read();
            if !new.records.is_empty() {
                return new;
            }
            recorded.await;
        }
    }
}

impl RecentRecords {
    /// Stores one record without its last newline.
    pub(super) fn push(&mut self, service: &str, record: &[u8]) {
        let record = record.get(..MAX_SIZE / 2).unwrap_or(record);
        let size = record.len() + OVERHEAD;
        while self.size + size > MAX_SIZE && self.remove_one() {}
        // `entry` would allocate the name for every record.
        if !self.services.contains_key(service) {
            self.services.insert(service.into(), Ring::default());
        }
        if let Some(ring) = self.services.get_mut(service) {
            ring.records.push_back(record.into());
            ring.size += size;
            ring.total += 1;
            self.size += size;
        }
    }

    /// Removes the oldest record of the largest ring. Returns false if there is none.
    fn remove_one(&mut self) -> bool {
        let Some(ring) = self.services.values_mut().max_by_key(|ring| ring.size) else {
            return false;
        };
        let Some(record) = ring.records.pop_front() else {
            return false;
        };
        ring.size -= record.len() + OVERHEAD;
        self.size -= record.len() + OVERHEAD;
        true
    }

    /// The records of one service or of all after the given positions, which move to the end.
    fn read(&self, service: Option<&str>, positions: &mut Positions) -> NewRecords {
        let mut new = NewRecords::default();
        for (name, ring) in &self.services {
            if service.is_some_and(|service| service != &**name) {
                continue;
            }
            let first = ring.total - ring.records.len() as u64;
            let position = positions.insert(name.clone(), ring.total).unwrap_or(first);
            new.lost += first.saturating_sub(position);
            let skipped = usize::try_from(position.saturating_sub(first)).unwrap_or(usize::MAX);
            let records = ring.records.iter().skip(skipped);
            new.records
                .extend(records.map(|record| String::from_utf8_lossy(record).into_owned()));
        }
        if service.is_none() {
            new.records.sort_by(|a, b| time(a).cmp(time(b)));
        }
        new
    }

    pub(super) fn names(&self) -> Vec<String> {
        self.services.keys().map(ToString::to_string).collect()
    }

    /// The number of records of each service since the start.
    pub(super) fn totals(&self) -> Vec<(String, u64)> {
        let totals = self.services.iter();
        totals
            .map(|(name, ring)| (name.to_string(), ring.total))
            .collect()
    }
}

/// The time of a record, with which both formats start.
fn time(record: &str) -> &str {
    record.split([' ', ',']).next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::fs::File;

    use proptest::prelude::*;

    use super::*;
    use crate::log::{Format, Severity};

    fn records(recent: &RecentRecords, service: &str) -> Vec<String> {
        recent.read(Some(service), &mut Positions::new()).records
    }

    #[test]
    fn a_chatty_service_does_not_displace_the_others() {
        let mut recent = RecentRecords::default();
        for number in 0..100 {
            recent.push("quiet", format!("word {number}").as_bytes());
        }
        for number in 0..100_000 {
            recent.push("chatty", format!("line {number} of many").as_bytes());
        }
        assert_eq!(records(&recent, "quiet").len(), 100);
        let totals = [("chatty", 100_000), ("quiet", 100)].map(|(name, total)| (name.to_owned(), total));
        assert_eq!(recent.totals(), totals);
        let chatty = records(&recent, "chatty");
        assert_eq!(chatty.last().unwrap(), "line 99999 of many");
        assert!(chatty.len() > 5000, "{}", chatty.len());
        assert!(records(&recent, "unknown").is_empty());
        assert_eq!(recent.names(), ["chatty", "quiet"]);
    }

    proptest! {
        #[test]
        fn keeps_the_last_records_within_the_maximum_size(
            pushes in prop::collection::vec((0_usize..5, 0_usize..20_000), 0..120)
        ) {
            let mut recent = RecentRecords::default();
            let mut pushed: Vec<Vec<String>> = vec![Vec::new(); 5];
            for (number, (service, length)) in pushes.into_iter().enumerate() {
                let record = format!("{number} {}", "x".repeat(length));
                recent.push(&service.to_string(), record.as_bytes());
                pushed[service].push(record);
                let rings = recent.services.values();
                let size: usize = rings.flat_map(|ring| &ring.records).map(|record| record.len() + OVERHEAD).sum();
                prop_assert!(size <= MAX_SIZE);
                prop_assert_eq!(size, recent.size);
            }
            for (service, pushed) in pushed.iter().enumerate() {
                prop_assert!(pushed.ends_with(&records(&recent, &service.to_string())));
            }
        }
    }

    #[test]
    fn records_of_all_services_are_sorted_by_time() {
        let mut recent = RecentRecords::default();
        let expected = ["10:01 INFO one", "10:02 INFO two", "10:03 INFO three"];
        for (service, record) in ["oned", "oneflow", "oned"].iter().zip(expected) {
            recent.push(service, record.as_bytes());
        }
        assert_eq!(recent.read(None, &mut Positions::new()).records, expected);
    }

    #[tokio::test]
    async fn a_reader_gets_each_record_once_and_learns_what_it_lost() {
        let log = Log::start(Format::Text, File::create("/dev/null").unwrap().into()).unwrap();
        let write = |service: &str, message: &str| log.line(service, Severity::Info, message.as_bytes());
        write("oned", "one");
        let mut reader = log.reader(Some("oned"));
        assert!(reader.read().records[0].ends_with("oned  one"));
        write("oneflow", "of another service");
        assert_eq!(reader.read(), NewRecords::default());
        let waiting = async { reader.next().await };
        let (new, ()) = tokio::join!(waiting, async { write("oned", "two") });
        assert_eq!(new.records.len(), 1, "{new:?}");
        assert!(new.records[0].ends_with("oned  two"), "{new:?}");
        for _ in 0..5 {
            write("oned", &"x".repeat(MAX_SIZE / 3));
        }
        let new = reader.read();
        assert_eq!((new.records.len(), new.lost), (2, 3));
    }
}
