//! Memory and processor time by service, from `/proc`.
//!
//! A service consists of its process group and all descendants, including those that left the group. Reading takes time in
//! proportion to the number of processes, so it happens on request only, and results are cached.

use std::collections::HashMap;
use std::fs;
use std::iter::successors;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Shortest time between two readings of `/proc`.
const WALK_INTERVAL: Duration = Duration::from_secs(2);

/// The pause after a reading is this many times its duration: readings use at most a twentieth of one processor, however
/// many processes there are.
const WALK_PAUSE_FACTOR: u32 = 20;

/// How far the ancestors of a process are followed.
const MAX_GENERATIONS: usize = 64;

/// Resource usage of a service.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(crate) struct Usage {
    /// Resident memory in KiB; shared pages count once for each process.
    pub(crate) memory_kib: u64,
    /// Processor time in seconds, of running processes and of children that they have waited for.
    pub(crate) cpu_seconds: f64,
    pub(crate) processes: u32,
}

/// Fields of `/proc/PID/stat`, see `proc_pid_stat(5)`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Stat {
    parent: u32,
    group: u32,
    /// utime and stime together, in ticks.
    own_ticks: u64,
    /// cutime and cstime together, in ticks: children that it has waited for.
    waited_ticks: u64,
    /// Resident pages.
    pages: u64,
}

/// Usage from the last reading. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct UsageCache {
    walk: Arc<Mutex<Option<Walk>>>,
}

#[derive(Debug)]
struct Walk {
    usage: HashMap<u32, Usage>,
    done: Instant,
    took: Duration,
}

impl Walk {
    fn is_fresh(&self, now: Instant) -> bool {
        now.saturating_duration_since(self.done) < WALK_INTERVAL.max(self.took * WALK_PAUSE_FACTOR)
    }
}

impl UsageCache {
    /// Usage of the services whose main processes are `leaders`.
    pub(crate) fn of_services(&self, leaders: &[u32]) -> HashMap<u32, Usage> {
        // Concurrent callers wait here and share one reading.
        let mut walk = self.walk.lock().unwrap_or_else(PoisonError::into_inner);
        let start = Instant::now();
        if let Some(walk) = walk.as_ref().filter(|walk| walk.is_fresh(start)) {
            return walk.usage.clone();
        }
        let usage = by_service(&processes(), leaders);
        *walk = Some(Walk {
            usage: usage.clone(),
            done: Instant::now(),
            took: start.elapsed(),
        });
        usage
    }
}

fn by_service(processes: &HashMap<u32, Stat>, leaders: &[u32]) -> HashMap<u32, Usage> {
    let mut usage: HashMap<u32, Usage> = HashMap::new();
    for (pid, stat) in processes {
        if let Some(leader) = leader(*pid, processes, leaders) {
            add(usage.entry(leader).or_default(), stat);
        }
    }
    usage
}

/// Usage of onepod itself, without the children that it has waited for.
pub(crate) fn of_this_process() -> Usage {
    let mut usage = Usage::default();
    if let Some(stat) = stat(Path::new("/proc/self")) {
        let alone = Stat {
            waited_ticks: 0,
            ..stat
        };
        add(&mut usage, &alone);
    }
    usage
}

/// The anonymous memory of the container in bytes, from its cgroup of version 2 or 1. Unlike a sum of processes, it counts each page once.
pub(crate) fn of_container() -> Option<u64> {
    let fields = [
        ("/sys/fs/cgroup/memory.stat", "anon "),
        ("/sys/fs/cgroup/memory/memory.stat", "total_rss "),
    ];
    fields.into_iter().find_map(|(file, field)| {
        let text = fs::read_to_string(file).ok()?;
        text.lines()
            .find_map(|line| line.strip_prefix(field)?.parse().ok())
    })
}

fn add(usage: &mut Usage, stat: &Stat) {
    usage.memory_kib += stat.pages * page_kib();
    usage.cpu_seconds += seconds(stat.own_ticks + stat.waited_ticks);
    usage.processes += 1;
}

fn page_kib() -> u64 {
    u64::try_from(rustix::param::page_size()).map_or(4, |bytes| bytes / 1024)
}

#[expect(
    clippy::cast_precision_loss,
    reason = "ticks of a processor are far fewer than 2^52"
)]
fn seconds(ticks: u64) -> f64 {
    ticks as f64 / rustix::param::clock_ticks_per_second().max(1) as f64
}

/// The service of a process: by its process group, else by that of its nearest ancestor.
fn leader(pid: u32, processes: &HashMap<u32, Stat>, leaders: &[u32]) -> Option<u32> {
    let parent = |stat: &&Stat| processes.get(&stat.parent);
    // Process ids may be reused while we read, which can form a cycle: the limit ends it.
    successors(processes.get(&pid), parent)
        .take(MAX_GENERATIONS)
        .map(|stat| stat.group)
        .find(|group| leaders.contains(group))
}

fn processes() -> HashMap<u32, Stat> {
    let Ok(directory) = fs::read_dir("/proc") else {
        return HashMap::new();
    };
    directory
        .filter_map(Result::ok)
        .filter_map(|entry| {
            let pid = entry.file_name().to_str()?.parse().ok()?;
            Some((pid, stat(&entry.path())?))
        })
        .collect()
}

fn stat(process: &Path) -> Option<Stat> {
    // A name can have any bytes, and the kernel cuts a long one within a character.
    parse(&String::from_utf8_lossy(&fs::read(process.join("stat")).ok()?))
}

/// Fields 4 (ppid), 5 (pgrp), 14 to 17 (times) and 24 (rss).
fn parse(stat: &str) -> Option<Stat> {
    // The command's name, field 2, is in parentheses and may itself hold blanks and parentheses.
    let mut fields = stat.get(stat.rfind(')')? + 2..)?.split(' ').skip(1);
    let parent = fields.next()?.parse().ok()?;
    let group = fields.next()?.parse().ok()?;
    let mut fields = fields.skip(8);
    let mut ticks = || fields.next()?.parse::<u64>().ok();
    let own_ticks = ticks()? + ticks()?;
    let waited_ticks = ticks()? + ticks()?;
    let pages = fields.nth(6)?.parse().ok()?;
    Some(Stat {
        parent,
        group,
        own_ticks,
        waited_ticks,
        pages,
    })
}

/// Processor time of the services over all their runs. A counter never decreases, even if a process exits whose parent did
/// not wait for it.
#[derive(Debug, Clone, Default)]
pub struct CpuCounters {
    known: Arc<Mutex<HashMap<String, Counted>>>,
}

#[derive(Debug, Default)]
struct Counted {
    pid: u32,
    /// Of earlier runs.
    before: f64,
    /// Highest value of the current run.
    seen: f64,
}

impl CpuCounters {
    /// Updates the counter of a service with the current value of its process.
    pub(crate) fn count(&self, service: &str, pid: u32, seconds: f64) -> f64 {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let counted = known.entry(service.to_owned()).or_default();
        if counted.pid != pid {
            counted.before += counted.seen;
            counted.seen = 0.0;
            counted.pid = pid;
        }
        counted.seen = counted.seen.max(seconds);
        counted.before + counted.seen
    }

    /// The counter of a service without a process.
    pub(crate) fn last(&self, service: &str) -> Option<f64> {
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.get(service).map(|counted| counted.before + counted.seen)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_stat_behind_any_command_name() {
        let line = "7 (a ) (b) S 3 5 5 0 -1 4194560 1 2 3 4 100 20 3 1 20 0 1 0 99 1234 640 18446744073709551615 1 1 0";
        assert_eq!(
            parse(line),
            Some(Stat {
                parent: 3,
                group: 5,
                own_ticks: 120,
                waited_ticks: 4,
                pages: 640
            })
        );
        assert_eq!(parse("7 (cut"), None);
    }

    #[test]
    fn reads_a_process_whose_name_is_not_utf8() {
        let process = tempfile::TempDir::new().unwrap();
        let line = b"7 (caf\xc3) S 3 5 5 0 -1 0 1 2 3 4 100 20 3 1 20 0 1 0 99 1234 640 0 1 1 0";
        fs::write(process.path().join("stat"), line).unwrap();
        assert_eq!(stat(process.path()).map(|stat| stat.pages), Some(640));
    }

    #[test]
    fn caches_a_reading() {
        let own = u32::try_from(rustix::process::getpgrp().as_raw_nonzero().get()).unwrap();
        let cache = UsageCache::default();
        let _ = cache.of_services(&[own]);
        let done = || cache.walk.lock().unwrap().as_ref().unwrap().done;
        let first = done();
        let _ = cache.of_services(&[own]);
        assert_eq!(done(), first);
        let mut walk = cache.walk.lock().unwrap().take().unwrap();
        for (took, age, fresh) in [(1, 1_900, true), (1, 2_100, false), (1_000, 19_000, true)] {
            walk.took = Duration::from_millis(took);
            let now = walk.done + Duration::from_millis(age);
            assert_eq!(walk.is_fresh(now), fresh, "{took} ms, {age} ms ago");
        }
    }

    #[test]
    fn a_descendant_that_has_left_the_group_belongs_to_its_service() {
        let stat = |parent, group| Stat {
            parent,
            group,
            own_ticks: 0,
            waited_ticks: 0,
            pages: 0,
        };
        let processes = HashMap::from([
            (1, stat(0, 1)),
            (10, stat(1, 10)),
            (11, stat(10, 10)),
            (12, stat(11, 12)),
            (13, stat(12, 12)),
            (20, stat(1, 20)),
            // A cycle.
            (30, stat(31, 30)),
            (31, stat(30, 31)),
        ]);
        let of = |pid| leader(pid, &processes, &[10, 20]);
        assert_eq!(
            [of(1), of(10), of(11), of(13), of(20), of(30)],
            [None, Some(10), Some(10), Some(10), Some(20), None]
        );
    }

    #[test]
    fn this_process_uses_memory_and_a_counter_never_goes_back() {
        assert!(of_this_process().memory_kib > 500);
        let counters = CpuCounters::default();
        let all: Vec<f64> = [(2, 1.0), (2, 3.0), (2, 2.0), (9, 0.5), (9, 1.5)]
            .into_iter()
            .map(|(pid, seconds)| counters.count("oned", pid, seconds))
            .collect();
        assert_eq!(all, [1.0, 3.0, 3.0, 3.5, 4.5]);
        assert_eq!(counters.last("oned"), Some(4.5));
        assert_eq!(counters.last("other"), None);
    }
}
