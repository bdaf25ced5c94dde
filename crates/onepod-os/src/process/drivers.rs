//! Finds out whether oned's drivers do any work. This module sends no signals.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::Duration;

use super::stat::Stat;

/// For each child of `oned` with one of these words in its command: its processor time, or `None` while it runs a program.
/// The time includes finished programs, so a driver with the same time as before has done nothing. Reading `/proc` blocks.
#[must_use]
pub fn idle_cpu_times(oned: u32, words: &[&'static str]) -> BTreeMap<&'static str, Option<Duration>> {
    let all: Vec<_> = Stat::list(Path::new("/proc"))
        .filter(|(.., stat)| stat.state != 'Z')
        .collect();
    let parents: BTreeSet<i32> = all.iter().map(|(.., stat)| stat.parent).collect();
    let mut times = BTreeMap::new();
    for (pid, directory, stat) in all
        .iter()
        .filter(|(.., stat)| u32::try_from(stat.parent) == Ok(oned))
    {
        let command = fs::read_to_string(directory.join("cmdline")).unwrap_or_default();
        if let Some(word) = words.iter().find(|word| command.contains(**word)) {
            let sum = times.entry(*word).or_insert(Some(Duration::ZERO));
            *sum = sum
                .filter(|_| !parents.contains(pid))
                .map(|sum| sum + stat.cpu_time);
        }
    }
    times
}
