//! Tells a service that starts slowly from one that hangs, by the processor time that the service uses or waits for.

use std::path::Path;
use std::time::Duration;

use rustix::process::Pid;

use super::stat::Stat;

/// A start hangs if it makes no progress for this long. oned's longest wait is that for a driver, which takes 10 s at most
/// (`Driver::start_driver`, 7.4.0).
pub const STALL_TIME: Duration = Duration::from_secs(20);

/// The processor time that counts as progress. Idle timers need less within [`STALL_TIME`].
const MIN_WORK: Duration = Duration::from_millis(100);

/// The processor time that a service is credited with when it is found waiting for a processor or for storage. One such finding is
/// not progress yet, because an idle timer can cause it.
const WAIT_CREDIT: Duration = Duration::from_millis(50);

/// One look at the processes of a service.
#[derive(Debug, Clone, Copy, Default)]
pub struct Sample {
    cpu_time: Duration,
    /// A thread runs, or waits for a processor or for storage.
    is_busy: bool,
}

impl Sample {
    /// For an observer outside of the container, who cannot see the states of threads.
    #[must_use]
    pub fn of_cpu_seconds(seconds: f64) -> Self {
        Self {
            cpu_time: Duration::try_from_secs_f64(seconds).unwrap_or_default(),
            is_busy: false,
        }
    }

    /// Reads the members of a process group from `/proc`. `None` if the group has no member.
    pub async fn of_group(group: Pid) -> Option<Self> {
        let read = move || Self::read(Path::new("/proc"), group.as_raw_nonzero().get());
        tokio::task::spawn_blocking(read).await.ok()?
    }

    fn read(proc: &Path, group: i32) -> Option<Self> {
        let mut sample: Option<Self> = None;
        for (_, directory, stat) in Stat::list(proc).filter(|(.., stat)| stat.group == group) {
            let sample = sample.get_or_insert_default();
            let mut threads = Stat::list(&directory.join("task"));
            sample.cpu_time += stat.cpu_time;
            sample.is_busy |= threads.any(|(.., thread)| matches!(thread.state, 'R' | 'D'));
        }
        sample
    }
}

/// When a starting service has last made progress.
#[derive(Debug, Default)]
pub struct Progress {
    /// The time of the last progress, and the service's processor time until then.
    last: Option<(Duration, Duration)>,
    credit: Duration,
}

impl Progress {
    /// Returns for how long the service has made no progress. `now` can count from any fixed moment.
    pub fn observe(&mut self, sample: Sample, now: Duration) -> Duration {
        let (at, cpu_time) = self.last.get_or_insert((now, sample.cpu_time));
        if sample.is_busy {
            self.credit += WAIT_CREDIT;
        }
        // The sum falls when a process leaves the service.
        if sample.cpu_time.abs_diff(*cpu_time) + self.credit >= MIN_WORK {
            *at = now;
            *cpu_time = sample.cpu_time;
            self.credit = Duration::ZERO;
        }
        now.saturating_sub(*at)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_start_that_computes_or_waits_for_the_machine_makes_progress() {
        for (driver_state, ticks_per_second, hangs) in [
            ('S', 0, true),
            ('T', 0, true),
            ('S', 1, false),
            ('R', 0, false),
            ('D', 0, false),
        ] {
            let proc = tempfile::tempdir().unwrap();
            let mut progress = Progress::default();
            let has_stalled = (0..60).any(|second| {
                let oned = (7, 7, 'S', 0);
                let other_service = (9, 9, 'R', second * 100);
                let driver = (8, 7, driver_state, second * ticks_per_second);
                for (pid, group, state, ticks) in [oned, driver, other_service] {
                    let directory = proc.path().join(pid.to_string());
                    let stat =
                        |state| format!("{pid} (a) {state} 1 {group} 7 0 -1 0 0 0 0 0 {ticks} 0 0 0 20");
                    fs::create_dir_all(directory.join("task/1")).unwrap();
                    fs::write(directory.join("stat"), stat('S')).unwrap();
                    fs::write(directory.join("task/1/stat"), stat(state)).unwrap();
                }
                let sample = Sample::read(proc.path(), 7).unwrap();
                progress.observe(sample, Duration::from_secs(second)) >= STALL_TIME
            });
            assert_eq!(has_stalled, hangs, "{driver_state} {ticks_per_second}");
        }
    }
}
