//! What to do about one host after a look at it, and when to look again. Pure.

use std::time::Duration;

use tokio::time::Instant;

use crate::HostState;
use crate::fencing::policy::Silence;

/// OpenSSH blocks a client whose logins fail more often than every 5 s (`PerSourcePenalties`).
const MIN_PAUSE: Duration = Duration::from_secs(6);
const SILENT_PAUSE: Duration = Duration::from_secs(1);
/// Between two attempts to fence, and between two looks at a host that only some miss.
const FENCING_PAUSE: Duration = Duration::from_secs(10);
/// A silence that nobody has watched for this long starts again.
const MAX_GAP: Duration = Duration::from_mins(3);
/// The attempt begins this early, so that its own checks end with the silence.
pub(super) const FENCING_LEAD: Duration = Duration::from_secs(12);

/// What monitord needs to put a silent host into the state ERROR. A host that was there for another reason gets this time too.
const TIME_TO_ERROR: Duration = Duration::from_mins(5);

/// A healthy host is looked at less often in a large cloud, which bounds the loop's share of a core.
const MIN_REST: Duration = Duration::from_mins(5);
const REST_PER_HOST: Duration = Duration::from_secs(30);

/// For this long, a host that has never been monitored is expected to join at any moment.
const EAGER_TIME: Duration = Duration::from_hours(1);
/// The time that monitord's own start of an agent gets. It doubles with each restart.
const START_TIME: Duration = Duration::from_secs(30);
/// A restart can fire the user's hooks. After so many, only monitord goes on trying.
const MAX_RESTARTS: u32 = 5;

/// The repairs of a lag, each once. An agent whose clock was set back takes its last report of all states for a future one, also
/// after its restart.
const LAG_REPAIRS: [Repair; 3] = [Repair::ForgetStates, Repair::RestartAgent, Repair::ForgetStates];
/// Between two of them, and between two looks at a host that may lag.
const LAG_PAUSE: Duration = Duration::from_secs(15);
/// A lag that is back sooner after a restart is the same one: a new agent delivers its first report through ssh.
const MIN_RECOVERY: Duration = Duration::from_mins(5);

#[derive(Debug, Clone, Copy)]
pub(super) struct Situation {
    pub(super) state: HostState,
    pub(super) was_ever_monitored: bool,
    pub(super) observation: Observation,
    pub(super) may_repair: bool,
    /// `None` if it cannot be fenced.
    pub(super) silence: Option<Silence>,
    /// For how long a guest's monitoring data count as fresh.
    pub(super) data_lifetime: Duration,
    /// The number of all hosts.
    pub(super) hosts: u32,
    pub(super) oned_restarts: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Observation {
    LoggedIn(Drift),
    /// Anything else that does not prove a silence.
    NoLogin,
    /// Neither the front-end nor its witnesses have had an answer since then.
    Silent {
        since: Instant,
    },
    /// The front-end has no answer, and no witness confirms that.
    Unconfirmed,
}

/// How a host differs from what it should be.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct Drift {
    pub(super) is_package_too_old: bool,
    pub(super) is_libvirt_down: bool,
    pub(super) has_other_drivers: bool,
    pub(super) has_extra_files: bool,
    pub(super) has_wrong_route: bool,
    pub(super) has_wrong_agent: bool,
    pub(super) lacks_data: bool,
    /// By `SKIP_CHECKS`.
    pub(super) is_agent_exempt: bool,
    pub(super) has_failed_check: bool,
    pub(super) cannot_run_drivers: bool,
    /// OpenNebula is behind some guest, which is usual for a moment.
    pub(super) may_lag: bool,
    /// These two have lasted longer than the agent's reports take.
    pub(super) has_wrong_states: bool,
    pub(super) has_old_data: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Repair {
    CopyDrivers,
    RestartAgent,
    SetRoute,
    RequestData,
    ForgetStates,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Action {
    /// In this order. The list can be empty.
    Repair(Vec<Repair>),
    /// The host is silent, but not for long enough.
    Wait,
    Fence {
        not_before: Instant,
    },
}

/// What earlier looks have shown. Losing it only delays actions, or repeats a harmless one.
#[derive(Debug, Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct Memory {
    first_look: Option<Instant>,
    last_look: Option<Instant>,
    pub(super) silent_since: Option<Instant>,
    start: Option<Start>,
    restarts: u32,
    has_compared_files: bool,
    /// The looks in a row that have found a problem.
    troubled_looks: u32,
    had_login: bool,
    has_answered_in_error: bool,
    /// How many of [`LAG_REPAIRS`] are used up, and when the last one was.
    lag_repairs: Option<(usize, Instant)>,
    may_have_lagged: bool,
}

/// A start of the agent that monitord may be working on.
#[derive(Debug, Clone, Copy)]
struct Start {
    since: Instant,
    /// The agent's first report ends the state INIT, and is lost if monitord stops with oned. The next such report takes ten minutes.
    oned_restarts: u32,
}

/// Returns the action, the pause after it, and the new memory.
pub(super) fn decide(situation: &Situation, mut memory: Memory, now: Instant) -> (Action, Duration, Memory) {
    memory.first_look.get_or_insert(now);
    let has_login = matches!(situation.observation, Observation::LoggedIn(_));
    if has_login != std::mem::replace(&mut memory.had_login, has_login) {
        (memory.troubled_looks, memory.restarts, memory.start) = (0, 0, None);
    }
    memory.has_answered_in_error = situation.state == HostState::Error
        && (memory.has_answered_in_error || has_login || situation.observation == Observation::NoLogin);
    let is_continuous = memory
        .last_look
        .replace(now)
        .is_some_and(|last| now - last < MAX_GAP);
    let earlier = memory.silent_since.take().filter(|_| is_continuous);
    let silence = situation.silence.filter(|_| situation.state.is_enabled());
    let (action, pause) = match (situation.observation, silence) {
        (Observation::Silent { .. }, Some(silence))
            if silence.needs_error && situation.state != HostState::Error =>
        {
            (Action::Wait, FENCING_PAUSE)
        }
        (Observation::Silent { since }, Some(silence)) => {
            let grace = TIME_TO_ERROR * u32::from(silence.needs_error && memory.has_answered_in_error);
            let not_before = *memory.silent_since.insert(earlier.unwrap_or(since)) + silence.time + grace;
            if now + FENCING_LEAD >= not_before {
                // A host that has been dead for hours is asked less often.
                (
                    Action::Fence { not_before },
                    ((now - not_before) / 60).clamp(FENCING_PAUSE, MAX_GAP / 3),
                )
            } else {
                (Action::Wait, SILENT_PAUSE)
            }
        }
        (Observation::Unconfirmed, Some(_)) => (Action::Repair(Vec::new()), FENCING_PAUSE),
        (Observation::LoggedIn(drift), _) => {
            let repairs = repairs(situation, drift, &mut memory, now);
            let is_healthy = repairs.is_empty() && !drift.has_failed_check && situation.state.is_monitored();
            let pause = if drift.may_lag && is_healthy {
                LAG_PAUSE
            } else if is_healthy {
                memory.troubled_looks = 0;
                rest(situation)
            } else if drift.may_lag
                && memory
                    .lag_repairs
                    .is_some_and(|(_, last)| now < last + MIN_RECOVERY)
            {
                LAG_PAUSE
            } else {
                back_off(situation, &mut memory, now)
            };
            (Action::Repair(repairs), pause)
        }
        _ => (Action::Repair(Vec::new()), back_off(situation, &mut memory, now)),
    };
    (action, pause, memory)
}

fn repairs(situation: &Situation, drift: Drift, memory: &mut Memory, now: Instant) -> Vec<Repair> {
    if !situation.may_repair || situation.state == HostState::Offline {
        return Vec::new();
    }
    let needs_restart = drift.has_wrong_agent || !situation.state.is_monitored();
    let new_start = Start {
        since: now,
        oned_restarts: situation.oned_restarts,
    };
    match situation.state {
        HostState::Init => memory.start = memory.start.or(Some(new_start)),
        HostState::Error if memory.restarts == 0 => memory.start = None,
        _ if !needs_restart => (memory.restarts, memory.start) = (0, None),
        _ => {}
    }

    let is_starting = memory.start.is_some_and(|start| {
        start.oned_restarts == situation.oned_restarts
            && now < start.since + START_TIME * (1 << memory.restarts)
    });
    let is_monitord_copying = is_starting && situation.state == HostState::Init;
    // A host with an old package keeps the drivers and the agent that work there.
    let may_copy = !drift.is_package_too_old && !is_monitord_copying;
    // The user's files change only with a start. Files that appear on the host later are a driver's own.
    let copies =
        may_copy && (drift.has_other_drivers || (drift.has_extra_files && !memory.has_compared_files));
    memory.has_compared_files |= may_copy;
    let may_monitor = may_copy && !drift.is_agent_exempt;
    let restarts = needs_restart
        && may_monitor
        && !is_starting
        && !drift.is_libvirt_down
        && memory.restarts < MAX_RESTARTS;
    if restarts {
        memory.restarts += 1;
        memory.start = Some(new_start);
    }
    let can_catch_up = may_monitor && !needs_restart && !drift.is_libvirt_down && !drift.cannot_run_drivers;
    let wanted = [
        copies.then_some(Repair::CopyDrivers),
        restarts.then_some(Repair::RestartAgent),
        can_catch_up
            .then(|| lag_repair(situation, drift, memory, now))
            .flatten(),
        drift.has_wrong_route.then_some(Repair::SetRoute),
        (drift.lacks_data && may_monitor && !needs_restart).then_some(Repair::RequestData),
    ];
    wanted.into_iter().flatten().collect()
}

fn lag_repair(situation: &Situation, drift: Drift, memory: &mut Memory, now: Instant) -> Option<Repair> {
    let is_new = !std::mem::replace(&mut memory.may_have_lagged, drift.may_lag);
    let recovery = MIN_RECOVERY.max(2 * situation.data_lifetime);
    memory
        .lag_repairs
        .take_if(|(_, last)| is_new && now >= *last + recovery);
    let used = match memory.lag_repairs {
        Some((_, last)) if now < last + LAG_PAUSE => return None,
        Some((used, _)) => used,
        None => 0,
    };
    let helps =
        |repair: &Repair| drift.has_wrong_states || (drift.has_old_data && *repair == Repair::RestartAgent);
    let mut remaining = LAG_REPAIRS.into_iter().enumerate().skip(used);
    let (index, repair) = remaining.find(|(_, repair)| helps(repair))?;
    memory.lag_repairs = Some((index + 1, now));
    Some(repair)
}

fn back_off(situation: &Situation, memory: &mut Memory, now: Instant) -> Duration {
    let has_joined = matches!(situation.observation, Observation::LoggedIn(drift) if !drift.is_libvirt_down);
    let is_awaited = !situation.was_ever_monitored && !has_joined && situation.state.is_enabled();
    if is_awaited && memory.first_look.is_some_and(|first| now < first + EAGER_TIME) {
        return MIN_PAUSE;
    }
    // A host without a login may have no heartbeat.
    let longest = if memory.had_login {
        rest(situation)
    } else {
        MIN_REST
    } / 5;
    memory.troubled_looks += 1;
    MIN_PAUSE
        .saturating_mul(2_u32.saturating_pow(memory.troubled_looks - 1))
        .min(longest)
}

fn rest(situation: &Situation) -> Duration {
    rest_between_looks(situation.hosts)
}

/// For a healthy host in a cloud with this number of hosts.
pub(crate) fn rest_between_looks(hosts: u32) -> Duration {
    MIN_REST.max(REST_PER_HOST * hosts)
}

#[cfg(test)]
mod tests;
