//! The state machine in a simulated world: random units with random behaviour and random requests. Each action is checked
//! against the rules, with what the world itself knows.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::*;

/// What a unit does in each run. Times are in milliseconds, `None` is never.
#[derive(Debug, Clone)]
struct Behaviour {
    ready_after: Option<u64>,
    exits_after: Option<u64>,
    /// Failures of a task or timer before it succeeds.
    fails: u32,
    stop_takes: Option<u64>,
}

#[derive(Debug, Clone)]
struct Scenario {
    units: Vec<(Unit, Behaviour)>,
    bootstrapping: bool,
    /// Latest first.
    requests: Vec<(Now, Event)>,
    stop_at: Now,
    stop_timeout: Duration,
    jitter: u8,
}

fn behaviour() -> impl Strategy<Value = Behaviour> {
    (
        prop::option::weighted(0.8, 0..3_000_u64),
        prop::option::weighted(0.5, prop_oneof![0..2_000_u64, 29_000..40_000_u64]),
        prop_oneof![3 => Just(0), 1 => 0..8_u32],
        prop::option::weighted(0.8, 0..4_000_u64),
    )
        .prop_map(|(ready_after, exits_after, fails, stop_takes)| Behaviour {
            ready_after,
            exits_after,
            fails,
            stop_takes,
        })
}

fn random_unit() -> impl Strategy<Value = (Unit, Behaviour)> {
    let kind = prop_oneof![3 => Just(Kind::Service), 1 => Just(Kind::Task), 1 => Just(Kind::Timer)];
    let presence =
        prop_oneof![8 => Just(Presence::Enabled), 1 => Just(Presence::Disabled), 1 => Just(Presence::Absent)];
    let timeout = prop_oneof![1 => 500..5_000_u64, 3 => Just(300_000)];
    let drain = prop::option::weighted(0.25, 1..30_000_u64);
    let of_leader = prop::bool::weighted(0.25);
    // An essential unit that fails ends the pod, and with it the scenario: few of them.
    let flags = (prop::bool::weighted(0.2), prop::bool::weighted(0.3), of_leader);
    (kind, presence, flags, (timeout, 0..5_000_u64, drain), behaviour()).prop_map(
        |(
            kind,
            presence,
            (essential, uses_database, of_leader),
            (timeout, stop_timeout, drain),
            behaviour,
        )| {
            let unit = Unit {
                presence,
                role: if of_leader { Role::Leader } else { Role::Any },
                essential: essential && kind != Kind::Timer,
                uses_database: uses_database && kind == Kind::Service,
                timeout: ms(timeout),
                stop_timeout: ms(stop_timeout),
                drain: drain.map(|timeout| Drain {
                    process: "terraform".to_owned(),
                    timeout: ms(timeout),
                }),
                ..unit(kind, &[])
            };
            (unit, behaviour)
        },
    )
}

/// The unit is a number of any size.
fn request() -> impl Strategy<Value = (Now, Event)> {
    let event = prop_oneof![
        2 => any::<usize>().prop_map(Event::Restart),
        3 => any::<usize>().prop_map(Event::Due),
        2 => any::<bool>().prop_map(Event::Lead),
        2 => any::<bool>().prop_map(Event::Fence),
    ];
    ((0..120_000_u64).prop_map(ms), event)
}

prop_compose! {
    fn scenario()(units in prop::collection::vec(random_unit(), 1..9))(
        edges in prop::collection::vec(prop_oneof![4 => Just(0_u8), 1 => Just(1), 1 => Just(2)], units.len() * units.len()),
        requests in prop::collection::vec(request(), 0..12),
        stop_at in (0..240_000_u64).prop_map(ms),
        stop_timeout in (0..20_000_u64).prop_map(ms),
        bootstrapping in prop::bool::weighted(0.2),
        stop_again_after in prop::option::weighted(0.3, 0..10_000_u64),
        jitter in any::<u8>(),
        units in Just(units),
    ) -> Scenario {
        let count = units.len();
        let is_timer: Vec<bool> = units.iter().map(|(unit, _)| unit.kind == Kind::Timer).collect();
        // Units only depend on earlier units, so that there are no cycles, and never on timers.
        let units = units.into_iter().enumerate().map(|(index, (unit, behaviour))| {
            let earlier = |kind: u8| {
                let found = (0..index).filter(|earlier| edges[index * count + earlier] == kind && !is_timer[*earlier]);
                found.map(|earlier| earlier.to_string()).collect()
            };
            (Unit { after: earlier(1), wants: earlier(2), ..unit }, behaviour)
        }).collect();
        let units: Vec<(Unit, Behaviour)> = units;
        let of_unit = |(at, event)| match event {
            // Other units are never asked to restart.
            Event::Restart(index) if units[index % count].0.kind != Kind::Service => None,
            Event::Restart(index) => Some((at, Event::Restart(index % count))),
            Event::Due(index) => Some((at, Event::Due(index % count))),
            event => Some((at, event)),
        };
        let mut requests: Vec<(Now, Event)> = requests.into_iter().filter_map(of_unit).collect();
        requests.push((stop_at, Event::Stop));
        requests.extend(stop_again_after.map(|after| (stop_at + ms(after), Event::StopNow)));
        requests.sort_by_key(|(at, _)| std::cmp::Reverse(*at));
        Scenario { units, bootstrapping, requests, stop_at, stop_timeout, jitter }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    Ready,
    Signal,
    Exit,
}

/// Why a run is stopped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum StopReason {
    Requested,
    TimedOut,
    Fenced,
}

/// What the world knows of one unit.
#[derive(Debug, Clone, Default)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "facts that are independent of each other"
)]
struct Known {
    runs: bool,
    ready: bool,
    started: Now,
    terminated: Option<Now>,
    /// When its drain ended with the stop signal, until it is killed.
    signalled: Option<Now>,
    stopped_for: Option<StopReason>,
    restart_requested: bool,
    /// Since it was last on standby.
    first_start: Option<Now>,
    was_ready: bool,
    ready_at: Option<Now>,
    /// When its last run ended, and the shortest and longest wait until the next.
    next: Option<(Now, Duration, Duration)>,
    failures: u32,
    starts: u32,
    dues: u32,
}

/// A run that has to start now.
fn at_once(now: Now) -> (Now, Duration, Duration) {
    (now, Duration::ZERO, Duration::ZERO)
}

#[expect(
    clippy::struct_excessive_bools,
    reason = "facts that are independent of each other"
)]
struct World {
    scenario: Scenario,
    known: Vec<Known>,
    due: BTreeSet<(Now, Index, Due)>,
    leads: bool,
    fenced: bool,
    stopping: bool,
    deadline: Now,
    gave_up: bool,
    finished: bool,
}

impl World {
    fn new(scenario: Scenario) -> Self {
        Self {
            known: vec![Known::default(); scenario.units.len()],
            scenario,
            due: BTreeSet::new(),
            leads: true,
            fenced: false,
            stopping: false,
            deadline: Duration::MAX,
            gave_up: false,
            finished: false,
        }
    }

    fn unit(&self, index: Index) -> &Unit {
        &self.scenario.units[index].0
    }

    fn after(&self, index: Index) -> impl Iterator<Item = Index> {
        self.unit(index).after.iter().map(|name| name.parse().unwrap())
    }

    fn wants(&self, index: Index) -> impl Iterator<Item = Index> {
        self.unit(index).wants.iter().map(|name| name.parse().unwrap())
    }

    fn is_enabled(&self, index: Index) -> bool {
        self.unit(index).presence == Presence::Enabled
    }

    fn may_run_here(&self, index: Index) -> bool {
        self.unit(index).role == Role::Any || self.leads
    }

    fn is_fenced(&self, index: Index) -> bool {
        self.fenced && self.unit(index).uses_database
    }

    fn is_inactive(&self, index: Index) -> bool {
        !self.is_enabled(index) || (!self.may_run_here(index) && !self.known[index].runs)
    }

    /// Whether the dependents of a unit may start.
    fn was_ready(&self, index: Index) -> bool {
        if self.is_inactive(index) {
            self.after(index).all(|earlier| self.was_ready(earlier))
        } else {
            self.known[index].was_ready
        }
    }

    fn start_failed(&self, index: Index, now: Now) -> bool {
        let known = &self.known[index];
        let is_blocked = |earlier| !self.was_ready(earlier) && self.start_failed(earlier, now);
        known.failures >= MAX_START_FAILURES
            || known
                .first_start
                .is_some_and(|start| now >= start + MAX_START_TIME)
            || (known.first_start.is_none() && self.after(index).any(is_blocked))
    }

    /// Whether the dependencies of a unit allow its first start.
    fn may_start(&self, index: Index, now: Now) -> bool {
        !self.is_fenced(index)
            && self.after(index).all(|earlier| self.was_ready(earlier))
            && self.wants(index).all(|wanted| {
                self.was_ready(wanted) || self.is_inactive(wanted) || self.start_failed(wanted, now)
            })
    }

    fn depends_on(&self, later: Index, earlier: Index) -> bool {
        self.after(later)
            .chain(self.wants(later))
            .any(|dependency| dependency == earlier || self.depends_on(dependency, earlier))
    }

    /// Takes notice of an event before the machine does.
    fn notice(&mut self, event: Event, now: Now) {
        match event {
            Event::Stop => {
                self.stopping = true;
                self.deadline = self.deadline.min(now + self.scenario.stop_timeout);
            }
            Event::StopNow => {
                self.stopping = true;
                self.deadline = now;
            }
            Event::Restart(index) => {
                let known = &mut self.known[index];
                known.restart_requested = known.runs;
                if let Some((end, shortest, _)) = &mut known.next
                    && *end + *shortest > now
                {
                    known.next = Some(at_once(now));
                }
            }
            Event::Due(index) => {
                let is_task = self.unit(index).kind == Kind::Task;
                let known = &mut self.known[index];
                known.dues += 1;
                if is_task && known.next.is_some() {
                    known.next = Some(at_once(now));
                }
            }
            Event::Lead(leads) => {
                self.leads = leads;
                for index in 0..self.known.len() {
                    if !self.may_run_here(index) && !self.known[index].runs {
                        self.stand_by(index);
                    }
                }
            }
            Event::Fence(fenced) if fenced == self.fenced => {}
            Event::Fence(fenced) => {
                self.fenced = fenced;
                for index in 0..self.known.len() {
                    let writes =
                        self.unit(index).uses_database && self.is_enabled(index) && self.may_run_here(index);
                    let known = &mut self.known[index];
                    if writes && !known.runs && known.first_start.is_some() {
                        known.next = (!fenced).then(|| at_once(now));
                    }
                }
            }
            Event::Bootstrap(_)
            | Event::Begin
            | Event::Ready(_)
            | Event::Unready(_)
            | Event::Signalled(_)
            | Event::Exited { .. }
            | Event::Tick => {}
        }
    }

    fn stand_by(&mut self, index: Index) {
        let known = &mut self.known[index];
        known.first_start = None;
        known.next = None;
        known.was_ready = false;
        known.failures = 0;
    }

    fn check(&mut self, action: Action, now: Now) {
        match action {
            Start(index) => self.check_start(index, now),
            TimeOut(index) => {
                let known = &self.known[index];
                assert!(known.runs, "{index} does not run");
                assert!(!known.ready, "{index} was in time");
                assert!(
                    now >= known.started + self.unit(index).timeout,
                    "{index} was in time"
                );
                self.known[index].stopped_for = Some(StopReason::TimedOut);
            }
            Terminate(index) => self.check_terminate(index, now),
            ShortenDrain(index) => {
                assert!(self.stopping, "{index} does not drain");
                assert!(self.known[index].terminated.is_some(), "{index} does not drain");
                assert!(self.unit(index).drain.is_some(), "{index} does not drain");
            }
            Kill(index) => {
                let overdue = self.known[index]
                    .terminated
                    .is_some_and(|at| now >= at + self.unit(index).stop_timeout);
                assert!(self.known[index].runs, "{index} does not run");
                assert!(
                    overdue || (self.stopping && now >= self.deadline),
                    "{index} was killed too early"
                );
                self.known[index].signalled = None;
                self.due.retain(|due| (due.1, due.2) != (index, Due::Signal));
                self.due.insert((now + ms(1), index, Due::Exit));
            }
            Fence(index) => {
                assert!(self.known[index].runs, "{index} does not run");
                assert!(self.is_fenced(index), "{index} was killed for no reason");
                let known = &mut self.known[index];
                known.stopped_for.get_or_insert(StopReason::Fenced);
                known.terminated.get_or_insert(now);
                known.signalled = None;
                self.due.retain(|due| (due.1, due.2) != (index, Due::Signal));
                self.due.insert((now + ms(1), index, Due::Exit));
            }
            GiveUp(index) => {
                let known = &self.known[index];
                assert!(!self.stopping);
                assert!(self.unit(index).essential);
                assert!(!known.runs);
                let is_first_start = self.scenario.bootstrapping && self.unit(index).uses_database;
                let max_failures = if is_first_start {
                    1
                } else {
                    MAX_CONSECUTIVE_FAILURES
                };
                assert_eq!(known.failures, max_failures, "{index} ended the pod");
                self.stopping = true;
                self.gave_up = true;
                self.deadline = now + self.scenario.stop_timeout;
            }
            Finish => {
                assert!(self.stopping, "no stop was requested");
                assert!(self.known.iter().all(|known| !known.runs), "something still runs");
                self.finished = true;
            }
        }
    }

    fn check_start(&mut self, index: Index, now: Now) {
        let (unit, behaviour) = self.scenario.units[index].clone();
        assert!(!self.stopping, "{index} was started during the stop");
        assert!(self.is_enabled(index), "{index} is disabled");
        assert!(self.may_run_here(index), "{index} only runs on the leader");
        assert!(!self.is_fenced(index), "{index} is fenced");
        assert!(!self.known[index].runs, "{index} runs already");
        let is_timer = unit.kind == Kind::Timer;
        if self.known[index].first_start.is_none() || is_timer {
            assert!(
                self.may_start(index, now),
                "{index} was started too early at {now:?}"
            );
        }
        let known = &mut self.known[index];
        if is_timer {
            assert!(
                known.starts < known.dues,
                "{index} ran more often than it was due"
            );
        } else if let Some((end, shortest, longest)) = known.next.take() {
            let waited = now.saturating_sub(end);
            assert!(
                waited >= shortest,
                "{index} waited {waited:?}, not {shortest:?} to {longest:?}"
            );
            assert!(
                waited <= longest,
                "{index} waited {waited:?}, not {shortest:?} to {longest:?}"
            );
        } else if known.first_start.is_some() {
            assert_eq!(unit.kind, Kind::Task, "{index} was started again for no reason");
            assert!(known.dues > 0, "{index} was started again for no reason");
        }
        known.first_start.get_or_insert(now);
        known.starts += 1;
        known.started = now;
        known.runs = true;
        known.ready = false;
        known.ready_at = None;
        known.terminated = None;
        known.stopped_for = None;
        known.restart_requested = false;
        if let (Kind::Service, Some(after)) = (unit.kind, behaviour.ready_after) {
            self.due.insert((now + ms(after), index, Due::Ready));
        }
        if let Some(after) = behaviour.exits_after {
            self.due.insert((now + ms(after), index, Due::Exit));
        }
    }

    fn check_terminate(&mut self, index: Index, now: Now) {
        let known = &self.known[index];
        assert!(known.runs, "{index} cannot be stopped");
        assert!(known.terminated.is_none(), "{index} cannot be stopped");
        let timed_out = known.stopped_for == Some(StopReason::TimedOut);
        assert!(
            self.stopping || timed_out || known.restart_requested || !self.may_run_here(index),
            "{index} was stopped for no reason"
        );
        let in_order = self.stopping || !(timed_out || known.restart_requested);
        for later in (0..self.known.len()).filter(|later| in_order && self.depends_on(*later, index)) {
            assert!(
                !self.known[later].runs || (!self.stopping && self.may_run_here(later)),
                "{index} was stopped before {later}"
            );
        }
        if self.unit(index).drain.is_some() {
            let work = ms(u64::from(self.scenario.jitter) * 10);
            self.due.insert((now + work, index, Due::Signal));
        }
        let takes = self.scenario.units[index].1.stop_takes;
        self.due
            .extend(takes.map(|takes| (now + ms(takes), index, Due::Exit)));
        let known = &mut self.known[index];
        known.stopped_for.get_or_insert(StopReason::Requested);
        known.terminated = Some(now);
    }

    /// A restarted service needs its tasks again.
    fn repeat_tasks_after(&mut self, service: Index) {
        for index in 0..self.known.len() {
            if self.unit(index).kind == Kind::Task && self.after(index).any(|earlier| earlier == service) {
                self.known[index].dues += 1;
            }
        }
    }

    /// The next event of a unit, if it is not later than `limit`.
    fn next(&mut self, limit: Now) -> Option<(Now, Event)> {
        while let Some(&(at, index, due)) = self.due.first() {
            if at > limit {
                return None;
            }
            self.due.pop_first();
            match due {
                _ if !self.known[index].runs => {}
                Due::Ready if self.known[index].terminated.is_some() => {}
                Due::Ready => {
                    if self.known[index].was_ready {
                        self.repeat_tasks_after(index);
                    }
                    let known = &mut self.known[index];
                    known.ready = true;
                    known.was_ready = true;
                    known.ready_at = Some(at);
                    return Some((at, Event::Ready(index)));
                }
                Due::Signal => {
                    self.known[index].signalled = Some(at);
                    return Some((at, Event::Signalled(index)));
                }
                Due::Exit => return Some((at, self.exit(index, at))),
            }
        }
        None
    }

    fn exit(&mut self, index: Index, at: Now) -> Event {
        // The run does nothing more.
        self.due.retain(|(_, other, _)| *other != index);
        let (unit, behaviour) = self.scenario.units[index].clone();
        let jitter = self.scenario.jitter;
        let may_run_here = self.may_run_here(index);
        let is_fenced = self.is_fenced(index);
        let known = &mut self.known[index];
        known.runs = false;
        known.ready = false;
        known.signalled = None;
        let success = known.starts > behaviour.fails && known.terminated.is_none();
        let outcome = if success {
            Outcome::Success
        } else {
            Outcome::Failure
        };
        let healthy = known.ready_at.is_some_and(|ready| at >= ready + HEALTHY_AFTER);
        match unit.kind {
            _ if self.stopping => {}
            _ if !may_run_here => self.stand_by(index),
            _ if is_fenced => known.next = None,
            Kind::Timer => {}
            _ if matches!(
                known.stopped_for,
                Some(StopReason::Requested | StopReason::Fenced)
            ) =>
            {
                known.next = Some(at_once(at));
            }
            Kind::Task if success => {
                known.was_ready = true;
                known.failures = 0;
            }
            Kind::Service if healthy => {
                known.failures = 0;
                known.next = Some(at_once(at));
            }
            Kind::Service | Kind::Task => {
                let longest = ms(500 << known.failures.min(6)).min(ms(30_000));
                known.failures += 1;
                known.next = Some((at, longest.mul_f64(0.799), longest));
            }
        }
        Event::Exited {
            unit: index,
            outcome,
            jitter,
        }
    }

    /// Checks after a step that everything runs that has to.
    fn check_completeness(&self, now: Now) {
        for (index, known) in self.known.iter().enumerate() {
            let timeout = self.unit(index).stop_timeout;
            assert!(
                known.signalled.is_none_or(|at| now < at + timeout),
                "{index} outlasts its stop signal"
            );
            if !self.is_enabled(index) || self.stopping {
                continue;
            }
            if self.may_run_here(index) {
                let waits = known.first_start.is_none() && self.unit(index).kind != Kind::Timer;
                assert!(!waits || !self.may_start(index, now), "{index} was forgotten");
                assert!(
                    known
                        .next
                        .is_none_or(|(end, _, longest)| known.runs || now <= end + longest),
                    "{index} was not started again"
                );
            } else if known.runs && known.terminated.is_none() {
                let held = (0..self.known.len()).any(|later| {
                    self.depends_on(later, index) && self.known[later].runs && !self.may_run_here(later)
                });
                assert!(held, "{index} runs without the lead");
            }
        }
    }
}

/// Runs a scenario until the machine has finished.
fn run(scenario: Scenario) {
    let stop_at = scenario.stop_at;
    let stop_timeout = scenario.stop_timeout;
    let mut requests = scenario.requests.clone();
    let units: Vec<Unit> = scenario.units.iter().map(|(unit, _)| unit.clone()).collect();
    let mut machine = machine(&units, stop_timeout);
    let _ = machine.step(Event::Bootstrap(scenario.bootstrapping), Now::ZERO);
    let mut world = World::new(scenario);
    let mut now = Now::ZERO;
    let mut event = Event::Begin;
    let mut stop_started = None;
    for _ in 0..20_000 {
        world.notice(event, now);
        for action in machine.step(event, now) {
            world.check(action, now);
        }
        world.check_completeness(now);
        if world.stopping {
            stop_started.get_or_insert(now);
        }
        if world.finished {
            break;
        }
        let tick = machine.next_tick();
        // After a stop without any time the tick is now. The limit of the loop catches a tick that repeats for ever.
        assert!(
            tick.is_none_or(|tick| tick >= now),
            "the tick at {tick:?} is before {now:?}"
        );
        let request = requests.last().map(|(at, _)| *at);
        let limit = tick.into_iter().chain(request).min().unwrap_or(Duration::MAX);
        (now, event) = match world.next(limit) {
            Some(next) => next,
            None if request == Some(limit) => requests.pop().unwrap(),
            None => (tick.expect("nothing else would ever happen"), Event::Tick),
        };
    }
    assert!(world.finished, "it never finished");
    assert!(
        now <= stop_started.unwrap() + stop_timeout + KILL_TIMEOUT,
        "the stop took until {now:?}"
    );
    assert!(world.gave_up || stop_started == Some(stop_at));
    for late in [Event::Tick, Event::Due(0), Event::Lead(true), Event::Restart(0)] {
        assert_eq!(machine.step(late, now), [], "an action after the end");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4_000))]

    #[test]
    fn rules_hold_in_random_scenarios(scenario in scenario()) {
        run(scenario);
    }
}
