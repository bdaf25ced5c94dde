//! Which accepted writes a template must have. Each write is an attribute. Old attributes are used again, because every call would
//! cost more the longer the template grows.
//!
//! That hides no loss: oned stores a template as a whole, so an older state lacks the writes that were newest at the time of the loss,
//! and an attribute is used again only after a reading has shown it and many later ones.

use std::collections::VecDeque;
use std::fmt;

/// So many of the newest confirmed writes stay in the template.
const KEPT: usize = 50;
/// The accepted writes between two readings.
const READING_PERIOD: usize = 25;

/// One write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Entry {
    attribute: u32,
    number: u32,
}

impl Entry {
    fn to_xml(self) -> String {
        let Self { attribute, number } = self;
        format!("<WRITE_{attribute}><![CDATA[{number}]]></WRITE_{attribute}>")
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "WRITE_{}=\"{}\"", self.attribute, self.number)
    }
}

#[derive(Debug, Default)]
pub(super) struct Ledger {
    attempts: u32,
    /// Oldest first.
    accepted: VecDeque<Entry>,
    /// How many of them, from the front, the last complete reading has shown.
    confirmed: usize,
}

impl Ledger {
    /// Unless the write is accepted, its attribute is never used again: a call without an answer can be executed at any time.
    pub(super) fn next_entry(&mut self) -> Entry {
        self.attempts += 1;
        let number = self.attempts;
        let old = self.accepted.pop_front_if(|_| self.confirmed > KEPT);
        self.confirmed -= usize::from(old.is_some());
        let attribute = old.map_or(number, |old| old.attribute);
        Entry { attribute, number }
    }

    pub(super) fn accept(&mut self, entry: Entry) {
        self.accepted.push_back(entry);
    }

    pub(super) fn needs_reading(&self) -> bool {
        (self.accepted.len() - self.confirmed).is_multiple_of(READING_PERIOD)
    }

    /// Takes a reading of the template. One that lacks a write confirms nothing, so the last reading can still report that write.
    pub(super) fn confirm(&mut self, xml: &str) {
        if self.missing(xml).is_empty() {
            self.confirmed = self.accepted.len();
        }
    }

    /// The numbers of the accepted writes that the template lacks.
    pub(super) fn missing(&self, xml: &str) -> Vec<u32> {
        let missing = self
            .accepted
            .iter()
            .filter(|entry| !xml.contains(&entry.to_xml()));
        missing.map(|entry| entry.number).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[derive(Default)]
    struct Run {
        ledger: Ledger,
        template: BTreeMap<u32, Entry>,
    }

    impl Run {
        fn write(&mut self, times: usize) {
            for _ in 0..times {
                let entry = self.ledger.next_entry();
                self.template.insert(entry.attribute, entry);
                self.ledger.accept(entry);
                if self.ledger.needs_reading() {
                    self.ledger.confirm(&self.xml());
                }
            }
        }

        fn xml(&self) -> String {
            self.template.values().map(|entry| entry.to_xml()).collect()
        }

        fn missing(&self) -> Vec<u32> {
            self.ledger.missing(&self.xml())
        }
    }

    #[test]
    fn the_template_stays_small() {
        let mut run = Run::default();
        run.write(1000);
        assert!(run.missing().is_empty());
        assert_eq!(run.template.len(), KEPT + READING_PERIOD);
    }

    #[test]
    fn later_writes_hide_no_loss() {
        for before in (0..=READING_PERIOD).map(|offset| 2 * KEPT + offset) {
            for lost in [1, READING_PERIOD, 2 * KEPT] {
                let mut run = Run::default();
                run.write(before);
                let older = run.template.clone();
                run.write(lost);
                let newest = run.ledger.attempts;
                run.template = older;
                run.write(3 * KEPT);
                assert!(run.missing().contains(&newest), "{lost} writes after {before}");
            }
        }
    }

    #[test]
    fn a_call_that_is_executed_late_is_no_loss() {
        let mut run = Run::default();
        run.write(2 * KEPT);
        let late = run.ledger.next_entry();
        run.write(3 * KEPT);
        run.template.insert(late.attribute, late);
        assert!(run.missing().is_empty());
    }
}
