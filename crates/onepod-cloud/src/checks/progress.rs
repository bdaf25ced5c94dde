//! Tells operations, scheduling and monitoring that stand still from those that only take long. Pure.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use one_objects::vm::LcmState;
use oned_conf::Document;
use onepod_status::checks::ProgressView;

use super::ages::Ages;

const TRANSFER_DRIVER: &str = "/one_tm";
const HYPERVISOR_DRIVER: &str = "/one_vmm";
const DATASTORE_DRIVER: &str = "/one_datastore";
pub(super) const DRIVERS: [&str; 3] = [TRANSFER_DRIVER, HYPERVISOR_DRIVER, DATASTORE_DRIVER];

/// A driver begins its work at once, and the scheduler within a minute.
const STALL_TIME: Duration = Duration::from_mins(2);

/// The limits of the alerts `OpenNebulaVmsPending` and `OpenNebulaVmsStuck`.
const PENDING_TIME: Duration = Duration::from_mins(15);
const SHORT_OPERATION_TIME: Duration = Duration::from_mins(15);
const COPY_TIME: Duration = Duration::from_hours(6);

/// The `LCM_STATE` of a pending machine.
const PENDING: LcmState = LcmState::LcmInit;

#[derive(Clone, Default)]
pub(super) struct Sample {
    /// The process id.
    pub(super) oned: u32,
    pub(super) vms: BTreeMap<i32, LcmState>,
    pub(super) hosts: BTreeMap<i32, i64>,
    pub(super) max_monitoring_age: Option<Duration>,
    pub(super) zombies: BTreeMap<i32, i64>,
    pub(super) zombie_time: Duration,
    pub(super) connections_percent: u64,
    pub(super) drivers: BTreeMap<&'static str, Option<Duration>>,
}

#[derive(Default)]
pub(super) struct Tracker {
    oned: u32,
    vms: Ages<i32, LcmState>,
    hosts: Ages<i32, i64>,
    drivers: Ages<&'static str, Duration>,
    zombies: Ages<i32, i64>,
    pending: Vec<i32>,
    last_deployment: Option<Instant>,
}

impl Tracker {
    pub(super) fn observe(&mut self, sample: Sample, now: Instant) -> ProgressView {
        if self.oned != sample.oned {
            *self = Self {
                oned: sample.oned,
                ..Self::default()
            };
        }
        let idle = sample
            .drivers
            .into_iter()
            .filter_map(|(name, time)| Some((name, time?)));
        let idle = self.drivers.observe(idle, now);
        let is_idle = |driver| idle.get(driver).is_some_and(|age| *age >= STALL_TIME);
        let mut view = ProgressView::default();
        let mut pending = BTreeMap::new();
        let mut is_deploying = self.pending.iter().any(|id| sample.vms.get(id) != Some(&PENDING));
        for ((id, age), state) in self
            .vms
            .observe(sample.vms.clone(), now)
            .into_iter()
            .zip(sample.vms.values())
        {
            if *state == PENDING {
                pending.insert(id, age);
            } else if is_known_operation(*state) {
                view.longest_busy_seconds = view.longest_busy_seconds.max(age.as_secs());
                if age >= STALL_TIME && driver_of(*state).is_some_and(is_idle) {
                    view.stalled.push(id);
                } else if age >= time_limit(*state) {
                    view.overdue.push(id);
                } else {
                    is_deploying |= state.is_prolog() || state.is_boot();
                }
            }
        }
        self.pending = pending.keys().copied().collect();
        self.last_deployment = is_deploying.then_some(now).or(self.last_deployment);
        // oned deploys only a few machines at a time, and the others wait.
        if self.last_deployment.is_none_or(|last| now - last >= STALL_TIME) {
            view.unplaced = older_than(STALL_TIME, &pending);
        }
        view.long_pending = older_than(PENDING_TIME, &pending);
        view.longest_pending_seconds = pending.values().max().map_or(0, Duration::as_secs);
        view.stale_hosts = older_than(
            sample.max_monitoring_age.unwrap_or(Duration::MAX),
            &self.hosts.observe(sample.hosts, now),
        );
        // A guest that migrates is on two hosts.
        let is_busy = |id: &i32| sample.vms.get(id).copied().is_some_and(is_known_operation);
        let zombies = sample
            .zombies
            .into_iter()
            .filter(|(id, _)| *id >= 0 && !is_busy(id));
        view.zombies = older_than(sample.zombie_time, &self.zombies.observe(zombies, now));
        view.is_datastore_driver_idle = is_idle(DATASTORE_DRIVER);
        view.connections_percent = sample.connections_percent;
        view
    }
}

/// A host may miss one report. `None` if monitord keeps no data for that long. The defaults are those of 7.4.0.
pub(super) fn max_monitoring_age(monitord: &Document) -> Option<Duration> {
    let seconds =
        |value: Option<Cow<'_, str>>, default: u64| value.map_or(default, |text| text.parse().unwrap_or(0));
    let reports = seconds(monitord.get_in("PROBES_PERIOD", "MONITOR_HOST"), 120);
    let polls = seconds(monitord.get("MONITORING_INTERVAL_HOST"), 180);
    let age = reports.saturating_mul(2).max(polls).saturating_add(60);
    (seconds(monitord.get("HOST_MONITORING_EXPIRATION_TIME"), 43_200) >= age)
        .then_some(Duration::from_secs(age))
}

/// A host's probe still lists a guest in the six runs after it has left (7.4.0, `probe_db.conf`). oned keeps that list until the first
/// run after the next `SYNC_STATE_VM`. Two minutes allow for the time of the runs themselves.
pub(super) fn zombie_time(monitord: &Document) -> Duration {
    let period = |name, default: u32| {
        let configured = monitord
            .get_in("PROBES_PERIOD", name)
            .and_then(|text| text.parse().ok());
        Duration::from_secs(configured.unwrap_or(default).into())
    };
    period("STATE_VM", 5) * 7 + period("SYNC_STATE_VM", 180) + Duration::from_mins(2)
}

fn older_than(limit: Duration, ages: &BTreeMap<i32, Duration>) -> Vec<i32> {
    ages.iter()
        .filter(|(_, age)| **age >= limit)
        .map(|(id, _)| *id)
        .collect()
}

/// Nothing is known about the time that a state of a later release takes.
fn is_known_operation(state: LcmState) -> bool {
    state.is_operation() && state.name().is_some()
}

/// `None` for a state in which either driver may work.
fn driver_of(state: LcmState) -> Option<&'static str> {
    if state.is_prolog() || state.is_epilog() {
        Some(TRANSFER_DRIVER)
    } else if state.is_boot() || state.is_shutdown() || state.saves_memory() || state == LcmState::Migrate {
        Some(HYPERVISOR_DRIVER)
    } else {
        None
    }
}

fn time_limit(state: LcmState) -> Duration {
    use LcmState::{CleanupDelete, CleanupResubmit, HotplugNic, HotplugNicPoweroff};
    let is_short = (state.is_boot() && !state.loads_memory())
        || state.is_shutdown()
        || matches!(
            state,
            CleanupDelete | CleanupResubmit | HotplugNic | HotplugNicPoweroff
        );
    if is_short { SHORT_OPERATION_TIME } else { COPY_TIME }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROLOG: LcmState = LcmState::Prolog;
    const BOOT: LcmState = LcmState::Boot;

    /// The view after one sample in each minute.
    fn after(minutes: u32, fill: impl Fn(&mut Sample, u32)) -> ProgressView {
        let (start, mut tracker) = (Instant::now(), Tracker::default());
        let mut view = ProgressView::default();
        for minute in 0..=minutes {
            let mut sample = Sample::default();
            fill(&mut sample, minute);
            view = tracker.observe(sample, start + Duration::from_mins(minute.into()));
        }
        view
    }

    #[test]
    fn a_long_copy_is_no_problem_while_its_driver_works() {
        for (state, driver_time, minutes, stalled, overdue) in [
            (PROLOG, None, 300, 0, 0),
            (PROLOG, None, 360, 0, 1),
            (PROLOG, Some(Duration::ZERO), 1, 0, 0),
            (PROLOG, Some(Duration::ZERO), 2, 1, 0),
            (BOOT, Some(Duration::ZERO), 14, 0, 0),
            (BOOT, None, 15, 0, 1),
        ] {
            let view = after(minutes, |sample, _| {
                sample.vms.insert(7, state);
                sample.drivers.insert(TRANSFER_DRIVER, driver_time);
            });
            assert_eq!(
                (view.stalled.len(), view.overdue.len()),
                (stalled, overdue),
                "{state:?} for {minutes} minutes"
            );
            assert_eq!(view.longest_busy_seconds, u64::from(minutes) * 60);
        }
    }

    #[test]
    fn a_pending_machine_may_wait_for_other_deployments() {
        assert_eq!(
            after(2, |sample, _| sample.vms = [(7, PENDING)].into()).unplaced,
            [7]
        );
        assert_eq!(
            after(9, |sample, _| sample.vms = [(6, PROLOG), (7, PENDING)].into()).unplaced,
            [0; 0]
        );
        let shrinking = after(9, |sample, minute| {
            sample.vms = (minute.cast_signed()..20).map(|id| (id, PENDING)).collect();
        });
        assert_eq!(shrinking.unplaced, [0; 0]);
    }

    #[test]
    fn a_zombie_outlasts_the_probes_memory_and_any_operation() {
        const MIGRATE: LcmState = LcmState::Migrate;
        for (minutes, expected) in [(5, &[][..]), (6, &[7])] {
            let view = after(minutes, |sample, minute| {
                sample.vms.insert(6, MIGRATE);
                sample.zombies = [(-1, 0), (5, (minute / 3).into()), (6, 0), (7, 0)].into();
                sample.zombie_time = zombie_time(&Document::parse("").unwrap());
            });
            assert_eq!(view.zombies, expected);
        }
    }

    #[test]
    fn monitoring_is_stale_by_its_own_period_since_the_start_of_oned() {
        for (configuration, restart, expected) in [
            ("", 0, &[1][..]),
            ("", 3, &[]),
            ("PROBES_PERIOD = [MONITOR_HOST = 600]", 0, &[]),
            ("HOST_MONITORING_EXPIRATION_TIME = 0", 0, &[]),
        ] {
            let view = after(5, |sample, minute| {
                sample.oned = (minute >= restart).into();
                sample.hosts = [(0, minute.into()), (1, 0)].into();
                sample.max_monitoring_age = max_monitoring_age(&Document::parse(configuration).unwrap());
            });
            assert_eq!(view.stale_hosts, expected, "{configuration}");
        }
    }
}
