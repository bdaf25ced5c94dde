//! The timers of services.toml: when they are due, what `/status` shows of them, and runs that the pod missed.

use std::path::PathBuf;
use std::sync::Arc;

use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};
use onepod_status::{StatusBoard, TimerView};
use tokio::time::Instant;

use super::machine::{Index, Machine, Outcome};
use super::{Runner, SupervisorContext};
use crate::services::schedule::{Schedule, Timetable};

pub mod last_runs;

use last_runs::LastRun;

/// Returns the local time.
pub(crate) type Clock = Arc<dyn Fn() -> ZonedDateTime + Send + Sync>;

/// The system's clock in the time zone of `TZ`, or of the image without one. An unknown zone is UTC.
pub fn system_clock() -> Clock {
    let zone = TimeZone::try_system().unwrap_or(TimeZone::UTC);
    Arc::new(move || Timestamp::now().to_zoned_datetime(zone.clone()))
}

pub(super) struct Timers {
    timers: Vec<Timer>,
    clock: Clock,
    /// When the clock has to be checked next.
    pub(super) next_check: Option<Instant>,
}

struct Timer {
    unit: Index,
    /// `None` for a timer that never runs in this pod.
    timetable: Option<Timetable>,
    /// The file with the last run of a timer with a cron schedule.
    last_run_file: Option<PathBuf>,
    view: TimerView,
    failures_in_row: u32,
}

impl Timers {
    pub(super) fn new(runners: &[Runner], machine: &Machine, context: &SupervisorContext) -> Self {
        let now = (context.clock)();
        let timer = |(unit, schedule): (Index, &Schedule)| {
            let name = runners.get(unit)?.name().to_owned();
            let is_enabled = !machine.state(unit).is_final();
            let is_cron = is_enabled && matches!(schedule, Schedule::Cron(_));
            let last_run_file = is_cron.then(|| context.paths.timers().join(&name));
            let last_run = last_run_file.as_deref().and_then(LastRun::read);
            let since = last_run.as_ref().map(|last| last.time);
            let timer = Timer {
                unit,
                timetable: is_enabled.then(|| Timetable::new(schedule.clone(), since, &now)),
                last_run_file,
                view: TimerView {
                    name,
                    state: machine.state(unit).into(),
                    schedule: schedule.describe(),
                    next: None,
                    last: last_run.filter(|last| last.has_run).map(|last| last.time),
                    last_result: None,
                    runs: 0,
                    failures: 0,
                },
                failures_in_row: 0,
            };
            if since.is_none_or(|since| since > now.timestamp()) {
                // Runs are missed from now on, not before.
                timer.save(LastRun::without_run(now.timestamp()));
            }
            Some(timer)
        };
        let mut timers = Self {
            timers: runners
                .iter()
                .enumerate()
                .filter_map(|(index, runner)| Some((index, runner.unit.schedule.as_ref()?)))
                .filter_map(timer)
                .collect(),
            clock: context.clock.clone(),
            next_check: None,
        };
        timers.set_next_check(&now);
        timers
    }

    /// Checks the clock and returns the timers that are due.
    pub(super) fn due(&mut self) -> Vec<Index> {
        let now = (self.clock)();
        let due = self
            .timers
            .iter_mut()
            .filter_map(|timer| timer.timetable.as_mut()?.is_due(&now).then_some(timer.unit))
            .collect();
        self.set_next_check(&now);
        due
    }

    fn set_next_check(&mut self, now: &ZonedDateTime) {
        let waits = self
            .timers
            .iter()
            .filter_map(|timer| Some(timer.timetable.as_ref()?.wait(now.timestamp())));
        self.next_check = waits.min().map(|wait| Instant::now() + wait);
    }

    fn find(&mut self, unit: Index) -> Option<&mut Timer> {
        self.timers.iter_mut().find(|timer| timer.unit == unit)
    }

    pub(super) fn started(&mut self, unit: Index) {
        let now = (self.clock)().timestamp();
        if let Some(timer) = self.find(unit) {
            timer.view.last = Some(now);
            timer.view.runs = timer.view.runs.saturating_add(1);
            timer.save(LastRun {
                time: now,
                has_run: true,
            });
        }
    }

    /// A run was due, and there was nothing to do.
    pub(super) fn skipped(&mut self, unit: Index) {
        let now = (self.clock)().timestamp();
        if let Some(timer) = self.find(unit) {
            timer.save(LastRun::without_run(now));
        }
    }

    pub(super) fn exited(&mut self, unit: Index, outcome: Outcome, result: &str) {
        let now = (self.clock)();
        let Some(timer) = self.find(unit) else { return };
        timer.view.last_result = Some(result.to_owned());
        if outcome == Outcome::Success {
            timer.failures_in_row = 0;
            return;
        }
        timer.view.failures += 1;
        timer.failures_in_row += 1;
        if let Some(table) = &mut timer.timetable {
            table.retry(timer.failures_in_row, now.timestamp());
        }
        self.set_next_check(&now);
    }

    pub(super) fn publish(&mut self, machine: &Machine, board: &StatusBoard) {
        for timer in &mut self.timers {
            timer.view.next = timer.timetable.as_ref().and_then(|table| table.next);
            timer.view.state = machine.state(timer.unit).into();
        }
        board.set_timers(self.timers.iter().map(|timer| timer.view.clone()).collect());
    }
}

impl Timer {
    /// Keeps the time of a run on the volume, for the next pod.
    fn save(&self, run: LastRun) {
        let Some(path) = &self.last_run_file else { return };
        if let Err(error) = run.write(path) {
            tracing::warn!(
                "{}: a run that the pod misses while it is down will not be made up for: {error}",
                self.view.name
            );
        }
    }
}
