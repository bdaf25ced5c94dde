//! What holds for every series of looks at a host.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

const STATES: [HostState; 5] = [
    HostState::Init,
    HostState::Monitored,
    HostState::Error,
    HostState::Disabled,
    HostState::Offline,
];

/// The same observation, several times in a row. `None` is a silence.
#[derive(Debug, Clone)]
struct Phase {
    state: HostState,
    observation: Option<Observation>,
    may_repair: bool,
    looks: usize,
    /// What each look takes beyond its pause.
    seconds: u64,
    oned_restarts: u32,
}

fn drifts() -> impl Strategy<Value = Drift> {
    any::<[bool; 13]>().prop_map(|flags| Drift {
        is_package_too_old: flags[0],
        is_libvirt_down: flags[1],
        has_other_drivers: flags[2],
        has_extra_files: flags[3],
        has_wrong_route: flags[4],
        has_wrong_agent: flags[5],
        has_failed_check: flags[6],
        lacks_data: flags[7],
        is_agent_exempt: flags[8],
        cannot_run_drivers: flags[9],
        may_lag: flags[10] || flags[11] || flags[12],
        has_wrong_states: flags[11],
        has_old_data: flags[12],
    })
}

fn histories() -> impl Strategy<Value = Vec<Phase>> {
    let observations = prop_oneof![
        3 => Just(None),
        1 => Just(Some(Observation::NoLogin)),
        1 => Just(Some(Observation::Unconfirmed)),
        3 => drifts().prop_map(|drift| Some(Observation::LoggedIn(drift))),
    ];
    let phases = (
        prop::sample::select(&STATES[..]),
        observations,
        any::<bool>(),
        1..30_usize,
        prop_oneof![9 => 0..8_u64, 1 => 0..400_u64],
        0..2_u32,
    );
    prop::collection::vec(
        phases.prop_map(
            |(state, observation, may_repair, looks, seconds, oned_restarts)| Phase {
                state,
                observation,
                may_repair,
                looks,
                seconds,
                oned_restarts,
            },
        ),
        0..10,
    )
}

fn silences() -> impl Strategy<Value = Silence> {
    (30..200_u64, any::<bool>()).prop_map(|(seconds, needs_error)| Silence {
        time: Duration::from_secs(seconds),
        needs_error,
    })
}

fn lasting(state: HostState, observation: Option<Observation>) -> Phase {
    Phase {
        state,
        observation,
        may_repair: true,
        looks: 100,
        seconds: 5,
        oned_restarts: 0,
    }
}

/// Each look, with its time and its action.
fn play(history: &[Phase], silence: Option<Silence>) -> Vec<(&Phase, Instant, Action)> {
    let (mut memory, mut now) = (Memory::default(), Instant::now());
    let look = |phase| {
        let &Phase {
            state,
            observation,
            may_repair,
            seconds,
            oned_restarts,
            ..
        } = phase;
        let observation = observation.unwrap_or(Observation::Silent { since: now });
        let situation = Situation {
            state,
            was_ever_monitored: true,
            observation,
            may_repair,
            silence,
            data_lifetime: Duration::from_secs(75),
            hosts: 3,
            oned_restarts,
        };
        let (action, pause, next) = decide(&situation, memory, now);
        let time = now;
        (memory, now) = (next, now + pause + Duration::from_secs(seconds));
        (phase, time, action)
    };
    history
        .iter()
        .flat_map(|phase| std::iter::repeat_n(phase, phase.looks))
        .map(look)
        .collect()
}

fn has(action: &Action, repair: Repair) -> bool {
    matches!(action, Action::Repair(repairs) if repairs.contains(&repair))
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn only_an_unbroken_and_watched_silence_fences(history in histories(), silence in prop::option::of(silences())) {
        let looks = play(&history, silence);
        for (index, (_, now, action)) in looks.iter().enumerate() {
            let Action::Fence { not_before } = action else { continue };
            let silence = silence.unwrap();
            let mut since = None;
            for (phase, time, _) in looks[..=index].iter().rev() {
                let counts = if silence.needs_error { phase.state == HostState::Error } else { phase.state.is_enabled() };
                if phase.observation.is_some() || !counts || since.unwrap_or(*now) - *time >= MAX_GAP {
                    break;
                }
                since = Some(*time);
            }
            let mut in_error = looks[..=index].iter().rev().take_while(|look| look.0.state == HostState::Error);
            let has_answered = in_error.any(|look| matches!(look.0.observation, Some(Observation::LoggedIn(_) | Observation::NoLogin)));
            let grace = if silence.needs_error && has_answered { TIME_TO_ERROR } else { Duration::ZERO };
            prop_assert_eq!(Some(*not_before), since.map(|since| since + silence.time + grace));
        }
    }

    #[test]
    fn a_dead_host_is_fenced_in_time_and_again(mut history in histories(), silence in silences()) {
        history.extend([lasting(HostState::Monitored, Some(Observation::NoLogin)), lasting(HostState::Error, None)]);
        let looks = play(&history, Some(silence));
        let dead = &looks[looks.len() - 100..];
        for (_, time, action) in dead {
            let is_fenced = matches!(action, Action::Fence { .. });
            prop_assert!(is_fenced || *time + FENCING_LEAD < dead[0].1 + silence.time);
        }
    }

    #[test]
    fn a_repair_needs_a_reason_and_spares_an_old_package(history in histories()) {
        for (phase, _, action) in play(&history, None) {
            let (Some(Observation::LoggedIn(drift)), true) = (phase.observation, phase.may_repair && phase.state != HostState::Offline) else {
                prop_assert_eq!(action, Action::Repair(Vec::new()));
                continue;
            };
            let (copies, restarts) = (has(&action, Repair::CopyDrivers), has(&action, Repair::RestartAgent));
            prop_assert!(!(drift.is_package_too_old && (copies || restarts)));
            prop_assert!(!(drift.is_agent_exempt && restarts));
            prop_assert!(!copies || drift.has_other_drivers || drift.has_extra_files);
            let lags = (drift.has_wrong_states || drift.has_old_data) && !drift.cannot_run_drivers;
            prop_assert!(!restarts || drift.has_wrong_agent || !phase.state.is_monitored() || lags);
            prop_assert!(!has(&action, Repair::ForgetStates) || drift.has_wrong_states);
            prop_assert!(!has(&action, Repair::RequestData) || (drift.lacks_data && !drift.has_wrong_agent));
            prop_assert_eq!(has(&action, Repair::SetRoute), drift.has_wrong_route);
        }
    }

    #[test]
    fn a_new_fault_is_repaired_at_once_but_not_without_end(mut history in histories()) {
        let drift = Drift { has_other_drivers: true, has_wrong_agent: true, ..Drift::default() };
        history.extend([Drift::default(), drift].map(|drift| lasting(HostState::Monitored, Some(Observation::LoggedIn(drift)))));
        let looks = play(&history, None);
        let faulty = &looks[looks.len() - 100..];
        prop_assert_eq!(&faulty[0].2, &Action::Repair(vec![Repair::CopyDrivers, Repair::RestartAgent]));
        prop_assert_eq!(faulty.iter().filter(|look| has(&look.2, Repair::RestartAgent)).count(), 5);
    }
}

#[test]
fn a_start_that_oned_has_interrupted_is_repeated_at_once() {
    let look = |oned_restarts| Phase {
        looks: 1,
        seconds: 0,
        oned_restarts,
        ..lasting(HostState::Init, Some(Observation::LoggedIn(Drift::default())))
    };
    let history = [look(0), look(0), look(1), look(1)];
    let looks = play(&history, None);
    let restarts: Vec<_> = looks
        .iter()
        .map(|look| has(&look.2, Repair::RestartAgent))
        .collect();
    assert_eq!(restarts, [false, false, true, false]);
}

/// Old data are back a few looks after each restart, which has delivered one report. Later the host recovers, and lags anew.
#[test]
fn each_lag_gets_one_restart() {
    let phase = |drift, looks| Phase {
        looks,
        ..lasting(HostState::Monitored, Some(Observation::LoggedIn(drift)))
    };
    let suspect = Drift {
        may_lag: true,
        ..Drift::default()
    };
    let old_data = Drift {
        has_old_data: true,
        has_failed_check: true,
        ..suspect
    };
    let wrong_states = Drift {
        has_wrong_states: true,
        has_failed_check: true,
        ..suspect
    };
    let mut history = Vec::new();
    for _ in 0..20 {
        history.extend([phase(suspect, 3), phase(old_data, 5)]);
    }
    history.extend([phase(Drift::default(), 2), phase(wrong_states, 100)]);
    let mut repairs = Vec::new();
    for (_, _, action) in play(&history, None) {
        if let Action::Repair(list) = action {
            repairs.extend(list);
        }
    }
    assert_eq!(repairs, [&[Repair::RestartAgent][..], &LAG_REPAIRS].concat());
}
