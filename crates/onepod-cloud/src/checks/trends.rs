//! Compares the pod's own counters with their values of some minutes ago, as the alerts of the same subjects do.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use onepod_os::log::Log;
use onepod_os::wakeups;
use onepod_status::checks::TrendsView;
use onepod_status::probes::BOUNDS;
use onepod_status::{Kind, StatusBoard};
use tokio::time::sleep_until;

const RESTART_WINDOW: Duration = Duration::from_mins(30);
const MAX_RESTARTS: u32 = 3;
const PROBE_WINDOW: Duration = Duration::from_mins(10);
const SLOW_PROBE_SECONDS: f64 = 0.25;
const LOG_WINDOW: Duration = Duration::from_mins(15);

/// The replacement of a standby's pod takes less.
const STANDBY_WINDOW: Duration = Duration::from_mins(2);

#[derive(Default)]
struct Counters {
    restarts: BTreeMap<String, u32>,
    probes: u64,
    fast_probes: u64,
    dropped_lines: u64,
    lacks_standby: bool,
}

/// Oldest first.
#[derive(Default)]
struct History(VecDeque<(Instant, Counters)>);

pub(super) async fn watch(board: &StatusBoard, log: &Log) {
    let mut history = History::default();
    loop {
        let trends = history.observe(read(board, log), Instant::now());
        board.update_checks(|checks| checks.trends = trends);
        sleep_until(wakeups::next(super::INTERVAL)).await;
    }
}

fn read(board: &StatusBoard, log: &Log) -> Counters {
    let oned = board
        .probes()
        .into_iter()
        .find(|probes| probes.name == "oned")
        .unwrap_or_default();
    let fast = oned
        .buckets
        .iter()
        .zip(BOUNDS)
        .filter(|(_, bound)| *bound <= SLOW_PROBE_SECONDS);
    // Each run of a task counts as a restart.
    let units = board.units();
    let restarted = board
        .services()
        .into_iter()
        .filter(|service| service.restarts > 0 && units.contains(&(service.name.clone(), Kind::Service)));
    Counters {
        restarts: restarted
            .map(|service| (service.name, service.restarts))
            .collect(),
        probes: oned.count,
        fast_probes: fast.map(|(count, _)| count).sum(),
        dropped_lines: log.dropped(),
        lacks_standby: board.lacks_standby(),
    }
}

impl History {
    fn observe(&mut self, current: Counters, now: Instant) -> TrendsView {
        self.0.retain(|(time, _)| now - *time <= RESTART_WINDOW);
        let within = |window| {
            self.0
                .iter()
                .filter(move |(time, _)| now - *time <= window)
                .map(|(_, counters)| counters)
        };
        let covers = |window| self.0.front().is_some_and(|(time, _)| now - *time >= window);
        let start_of = |window| within(window).next().unwrap_or(&current);
        let mut view = TrendsView::default();
        for (name, restarts) in &current.restarts {
            let before = start_of(RESTART_WINDOW).restarts.get(name).unwrap_or(&0);
            view.restarting_services
                .extend((*restarts > before + MAX_RESTARTS).then(|| name.clone()));
        }
        let before = start_of(PROBE_WINDOW);
        view.is_api_slow = covers(PROBE_WINDOW)
            && (current.fast_probes - before.fast_probes) * 10 < (current.probes - before.probes) * 9;
        view.drops_log_lines = current.dropped_lines > start_of(LOG_WINDOW).dropped_lines;
        view.lacks_standby = covers(STANDBY_WINDOW)
            && within(STANDBY_WINDOW)
                .chain([&current])
                .all(|counters| counters.lacks_standby);
        self.0.push_back((now, current));
        view
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trouble_is_named_while_it_lasts_and_then_forgotten() {
        let (start, mut history) = (Instant::now(), History::default());
        for minute in 0..60_u32 {
            let bad_minutes = minute.min(12);
            let counters = Counters {
                restarts: [("oneflow".to_owned(), bad_minutes)].into(),
                probes: minute.into(),
                fast_probes: (minute - bad_minutes).into(),
                dropped_lines: bad_minutes.into(),
                lacks_standby: minute <= 12 || minute == 59,
            };
            let view = history.observe(counters, start + Duration::from_mins(minute.into()));
            let named = [
                view.restarting_services == ["oneflow"],
                view.is_api_slow,
                view.drops_log_lines,
                view.lacks_standby,
            ];
            if [0, 12, 59].contains(&minute) {
                assert_eq!(named, [minute == 12; 4], "minute {minute}");
            }
        }
    }
}
