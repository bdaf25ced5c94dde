//! The state machine step by step, one scenario for each rule of its description. `tests/world.rs` has random ones.

use std::path::Path;

use onepod_os::process::drain::Drain;

use super::Action::{Fence, Finish, GiveUp, Kill, ShortenDrain, Start, Terminate, TimeOut};
use super::*;
use crate::services::{Config, Role};

mod world;

const LONG: Duration = Duration::from_hours(1);

const fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

/// An essential unit. Its dependencies are named by their indexes, as [`machine`] names the units.
fn unit(kind: Kind, after: &[Index]) -> Unit {
    let text = "[tasks.a]\ncommand = [\"/bin/true\"]\n";
    let config = Config::parse(Path::new("services.toml"), text).unwrap();
    Unit {
        kind,
        after: after.iter().map(Index::to_string).collect(),
        essential: true,
        timeout: if kind == Kind::Service { LONG } else { ms(60_000) },
        stop_timeout: ms(1_000),
        ..config.units[0].clone()
    }
}

fn service(after: &[Index]) -> Unit {
    unit(Kind::Service, after)
}

fn optional(after: &[Index]) -> Unit {
    Unit {
        essential: false,
        ..service(after)
    }
}

fn of_leader(unit: Unit) -> Unit {
    Unit {
        role: Role::Leader,
        ..unit
    }
}

fn absent(unit: Unit) -> Unit {
    Unit {
        presence: Presence::Absent,
        ..unit
    }
}

fn wanting(wanted: Index) -> Unit {
    Unit {
        wants: vec![wanted.to_string()],
        ..service(&[])
    }
}

fn writer() -> Unit {
    Unit {
        uses_database: true,
        ..service(&[])
    }
}

fn draining(after: &[Index]) -> Unit {
    Unit {
        drain: Some(Drain {
            process: "terraform".to_owned(),
            timeout: LONG,
        }),
        ..optional(after)
    }
}

fn task(after: &[Index]) -> Unit {
    unit(Kind::Task, after)
}

fn timer(after: &[Index]) -> Unit {
    Unit {
        essential: false,
        ..unit(Kind::Timer, after)
    }
}

fn machine(units: &[Unit], stop_timeout: Duration) -> Machine {
    let named = |(index, unit): (Index, &Unit)| Unit {
        name: index.to_string().into(),
        ..unit.clone()
    };
    Machine::new(units.iter().enumerate().map(named).collect(), stop_timeout)
}

/// A machine after [`Event::Begin`], and its first actions.
fn begun(units: &[Unit]) -> (Machine, Vec<Action>) {
    let mut machine = machine(units, ms(10_000));
    let actions = machine.step(Event::Begin, ms(0));
    (machine, actions)
}

fn failed(unit: Index) -> Event {
    Event::Exited {
        unit,
        outcome: Outcome::Failure,
        jitter: 0,
    }
}

fn succeeded(unit: Index) -> Event {
    Event::Exited {
        unit,
        outcome: Outcome::Success,
        jitter: 0,
    }
}

fn stopping_until(kill: Now) -> State {
    State::Stopping { kill_at: Some(kill) }
}

/// Lets a unit fail this often, each time after its backoff. Returns the time of the last start.
fn fail(machine: &mut Machine, unit: Index, times: u32, mut now: Now) -> Now {
    for _ in 0..times {
        assert_eq!(machine.step(failed(unit), now), []);
        now = machine.next_tick().unwrap();
        assert_eq!(machine.step(Event::Tick, now), [Start(unit)]);
    }
    now
}

#[test]
fn service_starts_when_its_dependency_was_ready() {
    let (mut machine, actions) = begun(&[service(&[]), service(&[0])]);
    assert_eq!(actions, [Start(0)]);
    assert_eq!(machine.step(Event::Unready(0), ms(10)), []);
    assert!(!machine.started_up());
    assert_eq!(machine.step(Event::Ready(0), ms(20)), [Start(1)]);
    assert_eq!(machine.step(Event::Ready(1), ms(30)), []);
    assert!(machine.started_up());
}

#[test]
fn wanted_unit_is_waited_for_until_it_is_ready_or_has_failed() {
    let (mut machine, actions) = begun(&[optional(&[]), wanting(0)]);
    assert_eq!(actions, [Start(0)]);
    assert_eq!(machine.step(Event::Ready(0), ms(20)), [Start(1)]);

    let (mut machine, _) = begun(&[optional(&[]), wanting(0)]);
    assert_eq!(machine.next_tick(), Some(MAX_START_TIME));
    assert_eq!(machine.step(Event::Tick, MAX_START_TIME), [Start(1)]);

    let (mut machine, _) = begun(&[optional(&[]), wanting(0)]);
    let now = fail(&mut machine, 0, 2, ms(0));
    assert_eq!(machine.step(failed(0), now), [Start(1)], "third failure");

    assert_eq!(begun(&[absent(optional(&[])), wanting(0)]).1, [Start(1)]);
}

#[test]
fn unit_behind_a_failed_start_does_not_delay_others() {
    let (mut machine, _) = begun(&[optional(&[]), optional(&[0]), wanting(1)]);
    assert_eq!(machine.step(Event::Tick, MAX_START_TIME), [Start(2)]);
    assert_eq!(machine.state(1), State::Waiting);
    let _ = machine.step(Event::Ready(2), MAX_START_TIME);
    assert!(machine.started_up());
}

#[test]
fn healthy_service_restarts_at_once() {
    let (mut machine, _) = begun(&[service(&[])]);
    assert_eq!(machine.step(Event::Ready(0), ms(100)), []);
    assert_eq!(machine.step(failed(0), ms(30_100)), [Start(0)]);
    assert_eq!(machine.step(Event::Ready(0), ms(30_200)), []);
    assert_eq!(machine.step(failed(0), ms(60_199)), []);
    assert_eq!(machine.next_tick(), Some(ms(60_699)));
    assert_eq!(machine.step(Event::Tick, ms(60_698)), []);
    assert_eq!(machine.step(Event::Tick, ms(60_699)), [Start(0)]);
    assert_eq!(machine.starts(0), 3);
}

#[test]
fn backoff_doubles_to_30_seconds_less_jitter() {
    let delays: Vec<u128> = (0..9).map(|failures| backoff(failures, 0).as_millis()).collect();
    assert_eq!(
        delays,
        [500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000, 30_000]
    );
    assert_eq!(backoff(0, 255), ms(400));
    assert_eq!(backoff(u32::MAX, 255), ms(24_000));
}

#[test]
fn only_essential_units_delay_the_start_for_ever() {
    for essential in [false, true] {
        let unit = Unit {
            essential,
            ..service(&[])
        };
        let (mut machine, _) = begun(std::slice::from_ref(&unit));
        let now = fail(&mut machine, 0, 2, ms(0));
        assert!(!machine.started_up(), "essential: {essential}");
        fail(&mut machine, 0, 1, now);
        assert_eq!(machine.started_up(), !essential, "essential: {essential}");

        let (mut machine, _) = begun(&[unit]);
        assert_eq!(
            machine.next_tick(),
            Some(MAX_START_TIME),
            "essential: {essential}"
        );
        let _ = machine.step(Event::Tick, MAX_START_TIME);
        assert_eq!(machine.started_up(), !essential, "essential: {essential}");
        assert_eq!(
            machine.next_tick(),
            Some(LONG),
            "a tick in the past would repeat for ever"
        );
    }
}

#[test]
fn run_that_is_not_ready_in_time_fails() {
    let unit = Unit {
        timeout: ms(5_000),
        ..service(&[])
    };
    let (mut machine, _) = begun(&[unit]);
    assert_eq!(machine.next_tick(), Some(ms(5_000)));
    assert_eq!(machine.step(Event::Tick, ms(5_000)), [TimeOut(0), Terminate(0)]);
    assert_eq!(machine.step(Event::Tick, ms(6_000)), [Kill(0)]);
    assert_eq!(machine.step(failed(0), ms(6_001)), []);
    assert_eq!(machine.failures(0), 1);
    assert_eq!(machine.step(Event::Tick, ms(6_501)), [Start(0)]);
    assert_eq!(machine.step(Event::Ready(0), ms(6_600)), []);
    assert_eq!(machine.step(Event::Unready(0), ms(20_000)), []);
    // It was ready in this run.
    assert_eq!(machine.step(Event::Tick, ms(60_000)), []);
}

#[test]
fn essential_service_ends_the_pod_after_five_failures() {
    let (mut machine, _) = begun(&[service(&[]), service(&[0]), optional(&[])]);
    let _ = machine.step(Event::Ready(0), ms(0));
    let now = fail(&mut machine, 1, 4, ms(0));
    let actions = machine.step(failed(1), now);
    assert_eq!(actions, [GiveUp(1), Terminate(0), Terminate(2)]);
    assert_eq!(machine.state(1), State::Failed);
    assert_eq!(machine.step(failed(0), now), []);
    assert_eq!(machine.step(failed(2), now), [Finish]);
}

#[test]
fn healthy_run_resets_the_failures() {
    let (mut machine, _) = begun(&[service(&[])]);
    let mut now = ms(0);
    for _ in 0..3 {
        now = fail(&mut machine, 0, 4, now);
        let _ = machine.step(Event::Ready(0), now);
        now += HEALTHY_AFTER;
        assert_eq!(machine.step(failed(0), now), [Start(0)]);
    }
}

#[test]
fn dependent_of_a_task_waits_for_its_success() {
    let (mut machine, actions) = begun(&[task(&[]), service(&[0])]);
    assert_eq!(actions, [Start(0)]);
    assert_eq!(machine.state(0), State::Running);
    assert_eq!(machine.step(failed(0), ms(100)), []);
    assert_eq!(machine.step(Event::Tick, ms(600)), [Start(0)]);
    assert_eq!(machine.step(succeeded(0), ms(700)), [Start(1)]);
    assert_eq!(machine.state(0), State::Done);
    assert!(machine.satisfied(0));
}

#[test]
fn repeated_task_never_ends_the_pod() {
    let (mut machine, _) = begun(&[task(&[]), service(&[0])]);
    assert_eq!(machine.step(Event::Due(0), ms(0)), [], "it runs already");
    // It is repeated after the current run.
    assert_eq!(machine.step(succeeded(0), ms(10)), [Start(0), Start(1)]);
    assert_eq!(machine.step(Event::Ready(1), ms(10)), []);
    let now = fail(&mut machine, 0, 10, ms(10));
    assert!(machine.satisfied(0));
    assert_eq!(machine.step(failed(0), now), []);
    // Without the backoff.
    assert_eq!(machine.step(Event::Due(0), now), [Start(0)]);
}

#[test]
fn task_is_repeated_after_a_restart_of_its_dependency() {
    let (mut machine, _) = begun(&[service(&[]), task(&[0])]);
    assert_eq!(machine.step(Event::Ready(0), ms(10)), [Start(1)]);
    assert_eq!(machine.step(succeeded(1), ms(20)), []);
    assert_eq!(machine.step(Event::Unready(0), ms(30)), []);
    assert_eq!(machine.step(Event::Ready(0), ms(40)), []);
    assert_eq!(machine.step(failed(0), ms(50)), []);
    assert_eq!(machine.step(Event::Tick, ms(550)), [Start(0)]);
    assert_eq!(machine.step(Event::Ready(0), ms(560)), [Start(1)]);
}

#[test]
fn essential_task_that_never_succeeds_ends_the_pod() {
    let (mut machine, _) = begun(&[task(&[])]);
    let now = fail(&mut machine, 0, 4, ms(0));
    assert_eq!(machine.step(failed(0), now), [GiveUp(0), Finish]);
}

#[test]
fn due_timer_waits_for_its_dependency_and_never_overlaps() {
    let (mut machine, _) = begun(&[service(&[]), timer(&[0])]);
    assert_eq!(machine.step(Event::Due(1), ms(0)), []);
    assert_eq!(machine.step(Event::Due(1), ms(1)), []);
    assert_eq!(machine.step(Event::Ready(0), ms(2)), [Start(1)]);
    assert_eq!(machine.step(Event::Due(1), ms(3)), [], "it runs already");
    assert_eq!(machine.step(failed(1), ms(4)), [], "it waits for the next time");
    assert_eq!(machine.state(1), State::Scheduled);
    assert_eq!(machine.step(Event::Due(1), ms(5)), [Start(1)]);
    assert_eq!(machine.step(Event::Tick, ms(60_005)), [TimeOut(1), Terminate(1)]);
}

#[test]
fn requested_restart_is_not_a_failure() {
    let (mut machine, _) = begun(&[service(&[]), service(&[0])]);
    let _ = machine.step(Event::Ready(0), ms(0));
    assert_eq!(machine.step(Event::Restart(0), ms(10)), [Terminate(0)]);
    assert_eq!(machine.step(Event::Restart(0), ms(11)), [], "it runs already");
    assert_eq!(machine.step(Event::Tick, ms(1_010)), [Kill(0)]);
    assert_eq!(machine.step(failed(0), ms(1_011)), [Start(0)]);
    assert_eq!(machine.failures(0), 0);
    assert_eq!(machine.state(1), State::Starting, "its dependent continues");
    let _ = machine.step(failed(1), ms(1_100));
    // Without the backoff.
    assert_eq!(machine.step(Event::Restart(1), ms(1_101)), [Start(1)]);
}

#[test]
fn units_of_the_leader_wait_for_the_lead() {
    let units = [service(&[]), of_leader(service(&[0])), service(&[1])];
    let mut machine = machine(&units, ms(10_000));
    assert_eq!(machine.step(Event::Lead(false), ms(0)), []);
    assert_eq!(machine.step(Event::Begin, ms(0)), [Start(0)]);
    // Its dependency is on standby.
    assert_eq!(machine.step(Event::Ready(0), ms(1)), [Start(2)]);
    let _ = machine.step(Event::Ready(2), ms(2));
    assert_eq!(machine.state(1), State::Standby);
    assert!(machine.started_up());
    assert!(machine.satisfied(1));
    assert_eq!(machine.step(Event::Lead(true), ms(3)), [Start(1)]);
}

#[test]
fn finishes_without_a_process_that_survives_the_kill() {
    let (mut machine, _) = begun(&[service(&[])]);
    assert_eq!(machine.step(Event::StopNow, ms(5)), [Kill(0)]);
    assert_eq!(machine.next_tick(), Some(ms(5) + KILL_TIMEOUT));
    assert_eq!(machine.step(Event::Tick, ms(5) + KILL_TIMEOUT), [Finish]);
}

#[test]
fn stop_before_the_start_finishes_at_once() {
    let mut machine = machine(&[service(&[])], ms(10_000));
    assert_eq!(machine.step(Event::Stop, ms(0)), [Finish]);
    assert_eq!(machine.step(Event::Begin, ms(1)), []);
}

#[test]
fn writer_is_killed_without_the_lease_and_restarts_with_it() {
    let (mut machine, _) = begun(&[writer(), service(&[0])]);
    assert_eq!(machine.step(Event::Ready(0), ms(1)), [Start(1)]);
    assert_eq!(machine.step(Event::Fence(true), ms(10)), [Fence(0)]);
    assert_eq!(machine.step(failed(0), ms(11)), [], "it waits for the lease");
    assert_eq!(machine.state(0), State::Fenced);
    assert!(!machine.satisfied(0), "the pod is not ready");
    assert_eq!(machine.state(1), State::Starting, "the others continue");
    assert_eq!(machine.step(Event::Fence(false), ms(5_000)), [Start(0)]);
    assert_eq!(machine.failures(0), 0, "it did not fail");
}

#[test]
fn stopping_writer_is_killed_without_the_lease() {
    let (mut machine, _) = begun(&[writer()]);
    assert_eq!(machine.step(Event::Stop, ms(1)), [Terminate(0)]);
    assert_eq!(machine.step(Event::Fence(true), ms(2)), [Fence(0)]);
    assert_eq!(machine.step(Event::Tick, ms(3)), []);
}

#[test]
fn writer_gets_no_second_try_during_the_bootstrap() {
    for (bootstrapping, actions) in [(true, vec![GiveUp(0), Finish]), (false, vec![])] {
        let (mut machine, _) = begun(&[writer()]);
        assert_eq!(
            machine.step(Event::Bootstrap(true), ms(0)),
            [],
            "bootstrapping: {bootstrapping}"
        );
        assert_eq!(
            machine.step(Event::Bootstrap(bootstrapping), ms(1)),
            [],
            "bootstrapping: {bootstrapping}"
        );
        assert_eq!(
            machine.step(failed(0), ms(2)),
            actions,
            "bootstrapping: {bootstrapping}"
        );
    }
}

#[test]
fn drain_leaves_time_for_the_stop_of_dependencies() {
    let (mut machine, _) = begun(&[service(&[]), draining(&[0])]);
    assert_eq!(machine.step(Event::Ready(0), ms(10)), [Start(1)]);
    assert_eq!(machine.step(Event::Ready(1), ms(20)), []);
    // Of the 10 s for all, unit 0 keeps 1 s.
    assert_eq!(machine.step(Event::Stop, ms(100)), [Terminate(1)]);
    assert_eq!(machine.state(1), stopping_until(ms(9_100)));
    assert_eq!(machine.step(Event::Tick, ms(9_100)), [Kill(1)]);
    assert_eq!(machine.step(failed(1), ms(9_110)), [Terminate(0)]);
}

#[test]
fn stop_of_the_pod_shortens_the_drain_of_a_restart() {
    let (mut machine, _) = begun(&[draining(&[])]);
    assert_eq!(machine.step(Event::Ready(0), ms(10)), []);
    assert_eq!(machine.step(Event::Restart(0), ms(20)), [Terminate(0)]);
    assert_eq!(machine.state(0), stopping_until(ms(1_020) + LONG));
    assert_eq!(machine.step(Event::Stop, ms(100)), [ShortenDrain(0)]);
    assert_eq!(machine.step(Event::StopNow, ms(200)), [Kill(0)]);
}

#[test]
fn timeout_counts_from_the_signal_that_waited_for_work() {
    for event in [Event::Stop, Event::Restart(0)] {
        let (mut machine, _) = begun(&[draining(&[])]);
        assert_eq!(machine.step(Event::Ready(0), ms(10)), [], "{event:?}");
        assert_eq!(machine.step(event, ms(100)), [Terminate(0)], "{event:?}");
        assert_eq!(machine.step(Event::Signalled(0), ms(300)), [], "{event:?}");
        // No drain is left to shorten, so it gets no second signal.
        assert_eq!(machine.step(Event::Stop, ms(400)), [], "{event:?}");
        assert_eq!(machine.next_tick(), Some(ms(1_300)), "{event:?}");
        assert_eq!(machine.step(Event::Tick, ms(1_300)), [Kill(0)], "{event:?}");
    }
}

#[test]
fn late_signal_takes_no_time_from_the_dependencies() {
    let (mut machine, _) = begun(&[draining(&[])]);
    assert_eq!(machine.step(Event::Stop, ms(100)), [Terminate(0)]);
    let before = machine.state(0);
    assert_eq!(machine.step(Event::Signalled(0), ms(9_600)), []);
    assert_eq!(machine.state(0), before);
}

#[test]
fn only_a_stop_of_the_pod_leaves_time_for_operations() {
    for (event, kill_at) in [(Event::Stop, 9_100), (Event::Restart(1), 1_100)] {
        let waiting = Unit {
            after_operations: Some(crate::services::Ending::ByItself),
            ..service(&[0])
        };
        let (mut machine, _) = begun(&[service(&[]), waiting]);
        assert_eq!(machine.step(Event::Ready(0), ms(10)), [Start(1)], "{event:?}");
        assert_eq!(machine.step(Event::Ready(1), ms(20)), [], "{event:?}");
        assert_eq!(machine.step(event, ms(100)), [Terminate(1)], "{event:?}");
        assert_eq!(machine.state(1), stopping_until(ms(kill_at)), "{event:?}");
    }
}
