//! What clients asked for and were told, for `checker`.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use serde::Serialize;

use crate::lock;

/// One operation of a client on an object; `checker/main.go` describes the fields.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Record {
    pub(crate) client: usize,
    pub(crate) object: String,
    pub(crate) operation: Operation,
    pub(crate) value: String,
    /// Nanoseconds since the history began.
    pub(crate) call: u64,
    #[serde(rename = "return")]
    pub(crate) answer: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Operation {
    Create,
    Write,
    Read,
}

/// All operations so far.
#[derive(Debug)]
pub(crate) struct History {
    start: Instant,
    records: Mutex<Vec<Record>>,
}

impl History {
    pub(crate) fn new() -> Self {
        Self {
            start: Instant::now(),
            records: Mutex::default(),
        }
    }

    pub(crate) fn now(&self) -> u64 {
        u64::try_from(self.start.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    pub(crate) fn add(&self, record: Record) {
        lock(&self.records).push(record);
    }

    /// The sorted times of the answers to the writes that were sent at or after `since`.
    pub(crate) fn acknowledged(&self, since: u64) -> Vec<u64> {
        let records = lock(&self.records);
        // Clients wait for this lock, so the search ends at the first answer before `since`.
        let writes = records
            .iter()
            .rev()
            .take_while(|record| record.answer.is_none_or(|answer| answer >= since))
            .filter(|record| record.operation != Operation::Read && record.call >= since);
        let mut times: Vec<u64> = writes.filter_map(|record| record.answer).collect();
        times.sort_unstable();
        times
    }

    /// The longest time between two acknowledged writes since then.
    pub(crate) fn longest_gap(&self, since: u64) -> Duration {
        let times = self.acknowledged(since);
        let gaps = times.windows(2).map(|pair| pair[1] - pair[0]);
        Duration::from_nanos(gaps.max().unwrap_or_default())
    }

    /// The ids of all objects that clients know.
    pub(crate) fn objects(&self) -> BTreeSet<String> {
        let records = lock(&self.records);
        records.iter().map(|record| record.object.clone()).collect()
    }

    /// Writes one record in each line.
    pub(crate) fn write(&self, path: &Path) -> Result<()> {
        let mut file = BufWriter::new(File::create(path).with_context(|| path.display().to_string())?);
        for record in lock(&self.records).iter() {
            serde_json::to_writer(&mut file, record)?;
            file.write_all(b"\n")?;
        }
        Ok(file.flush()?)
    }
}

#[test]
fn the_gap_is_between_writes_that_were_acknowledged() {
    let history = History::new();
    for (call, answer, operation) in [
        (1, Some(2), Operation::Write),
        (3, Some(4), Operation::Create),
        (5, None, Operation::Write),
        (6, Some(7), Operation::Read),
        (8, Some(10), Operation::Write),
    ] {
        let object = "7".to_owned();
        let value = "a".to_owned();
        history.add(Record {
            client: 1,
            object,
            operation,
            value,
            call,
            answer,
        });
    }
    assert_eq!(history.longest_gap(0), Duration::from_nanos(6));
    assert_eq!(history.acknowledged(4), [10]);
}
