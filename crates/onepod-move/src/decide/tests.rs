//! Runs the decisions against a model of both front-ends, with operators who interrupt and mix the steps.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

/// More than any step needs.
const ALL_ACTIONS: usize = 40;

/// The versions count the changes of guests and images that each side has.
#[derive(Debug, Clone)]
struct World {
    phase: Phase,
    stage: Option<Stage>,
    old: Old,
    /// Whether the old cloud takes new operations.
    is_old_open: bool,
    old_version: u32,
    new_version: u32,
    is_new_running: bool,
    /// Whether the cluster has the only copy of a change.
    has_newer_disk: bool,
}

#[derive(Debug, Clone, Copy)]
enum Event {
    /// The run is killed after so many actions.
    Run(Step, usize),
    TenantWorks,
    /// Somebody sets `move.phase` without the command.
    Helm(Phase),
    /// Somebody lets the old machine's units start again, and they do not run.
    Unblock,
}

impl World {
    fn new() -> Self {
        Self {
            phase: Phase::Import,
            stage: None,
            old: Old::Running,
            is_old_open: true,
            old_version: 1,
            new_version: 0,
            is_new_running: false,
            has_newer_disk: false,
        }
    }

    /// `None` if the run was killed, or an action has failed.
    fn run(&mut self, step: Step, limit: usize) -> Option<Next> {
        let mut done = BTreeSet::new();
        let mut seen = None;
        for _ in 0..limit {
            let next = decide(&Situation {
                step,
                phase: self.phase,
                stage: self.stage,
                old: seen,
                is_ready: self.is_new_running,
                waives_trial: false,
                done: &done,
            });
            let Next::Do(action) = next else {
                return Some(next);
            };
            done.insert(action);
            match action {
                Action::LookAtOldMachine | Action::LookAtStoppedMachine => seen = Some(self.old),
                Action::SetPhase(phase) => {
                    // The session is lost with the pod.
                    if phase == Phase::Import || self.phase == Phase::Import {
                        (done, seen) = (BTreeSet::new(), None);
                    }
                    self.set_phase(phase);
                }
                Action::Compare | Action::CompareEarly if self.has_newer_disk => return None,
                _ => self.apply(action),
            }
        }
        None
    }

    fn apply(&mut self, action: Action) {
        match action {
            Action::Begin | Action::DiscardImport | Action::ReturnHosts => {
                self.stage = Some(Stage::Preparing);
            }
            Action::Copy | Action::Import | Action::CopyRest => {
                assert!(
                    !self.has_newer_disk && !self.is_new_running,
                    "{action:?} in {self:?}"
                );
                self.new_version = self.old_version;
                if action == Action::CopyRest {
                    self.stage = Some(Stage::Imported);
                }
            }
            Action::CloseOld => self.is_old_open = false,
            Action::AwaitOperations => assert!(!self.is_old_open, "{self:?}"),
            Action::StopOld => self.old = Old::Held,
            Action::StartOld => {
                assert!(!self.has_newer_disk && !self.is_new_running, "{self:?}");
                (self.old, self.is_old_open) = (Old::Running, true);
            }
            Action::TryGuest => self.stage = Some(Stage::Tried),
            Action::CloseWayBack => self.stage = Some(Stage::Finished),
            Action::Compare => self.stage = Some(Stage::Returning),
            _ => {}
        }
    }

    /// A start does what `move_record::admit_start` does.
    fn set_phase(&mut self, phase: Phase) {
        self.phase = phase;
        let is_refused = matches!(self.stage, None | Some(Stage::Preparing | Stage::Returning));
        self.is_new_running = phase != Phase::Import && !is_refused;
        if self.is_new_running {
            assert_ne!(self.old, Old::Running, "{self:?}");
            assert!(self.new_version >= self.old_version, "{self:?}");
            if self.stage == Some(Stage::Imported) {
                self.stage = Some(Stage::Started);
            }
        }
    }

    fn happen(&mut self, event: Event) {
        match event {
            Event::Run(step, limit) => drop(self.run(step, limit)),
            Event::TenantWorks if self.is_new_running => {
                self.new_version += 1;
                self.has_newer_disk = true;
            }
            Event::TenantWorks => self.old_version += u32::from(self.old == Old::Running),
            Event::Helm(phase) if self.stage.is_some() => self.set_phase(phase),
            Event::Unblock if self.old == Old::Held && self.stage == Some(Stage::Tried) => {
                self.old = Old::Idle;
            }
            Event::Helm(_) | Event::Unblock => {}
        }
    }
}

fn event() -> impl Strategy<Value = Event> {
    let step = prop::sample::select(vec![
        Step::Check,
        Step::Move,
        Step::Move,
        Step::Finish,
        Step::Back,
    ]);
    prop_oneof![
        6 => (step, 0..25_usize).prop_map(|(step, limit)| Event::Run(step, limit)),
        2 => Just(Event::TenantWorks),
        1 => Just(Event::Unblock),
        1 => prop::sample::select(vec![Phase::Import, Phase::Trial, Phase::Open]).prop_map(Event::Helm),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 5000, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn no_order_of_steps_loses_a_change_or_leaves_a_dead_end(events in prop::collection::vec(event(), 0..20)) {
        let mut world = World::new();
        for event in events {
            world.happen(event);
        }
        let mut returning = world.clone();
        if !world.has_newer_disk && world.stage != Some(Stage::Finished) {
            prop_assert_eq!(returning.run(Step::Back, ALL_ACTIONS), Some(Next::End));
            prop_assert_eq!((returning.old, returning.is_new_running), (Old::Running, false));
        }
        if world.stage == Some(Stage::Returning) {
            prop_assert_eq!(world.run(Step::Move, ALL_ACTIONS), Some(Next::Refuse(Refusal::GoingBack)));
            world = returning;
        }
        prop_assert_eq!(world.run(Step::Move, ALL_ACTIONS), Some(Next::End));
        prop_assert_eq!(world.run(Step::Finish, ALL_ACTIONS), Some(Next::End));
        prop_assert_eq!((world.old, world.is_new_running, world.phase), (Old::Held, true, Phase::Open));
    }
}

#[test]
fn what_is_not_this_moves_is_left_alone() {
    use Old::{AnotherMachine, Held, Idle, Running, StoppedByAnotherMove, Unreachable};
    use Phase::{Import, Open, Trial};
    use Refusal as R;
    let refuse = Next::Refuse;
    for (step, phase, stage, old, expected) in [
        (Step::Move, Open, None, Running, refuse(R::NotForMove)),
        (Step::Back, Open, None, Held, refuse(R::NotForMove)),
        (
            Step::Move,
            Import,
            None,
            StoppedByAnotherMove,
            refuse(R::StoppedByAnotherMove),
        ),
        (
            Step::Back,
            Import,
            Some(Stage::Preparing),
            StoppedByAnotherMove,
            refuse(R::StoppedByAnotherMove),
        ),
        (
            Step::Back,
            Trial,
            Some(Stage::Tried),
            AnotherMachine,
            refuse(R::AnotherMachine),
        ),
        (
            Step::Back,
            Trial,
            Some(Stage::Tried),
            Unreachable,
            refuse(R::Unreachable),
        ),
        (
            Step::Move,
            Import,
            Some(Stage::Started),
            Running,
            refuse(R::BothMayRun),
        ),
        (
            Step::Finish,
            Trial,
            Some(Stage::Tried),
            Running,
            refuse(R::BothMayRun),
        ),
        (
            Step::Finish,
            Trial,
            Some(Stage::Started),
            Held,
            refuse(R::NotTried),
        ),
        (
            Step::Finish,
            Trial,
            Some(Stage::Tried),
            Unreachable,
            Next::Do(Action::AwaitStart),
        ),
        (
            Step::Move,
            Import,
            Some(Stage::Imported),
            Idle,
            Next::Do(Action::DiscardImport),
        ),
    ] {
        let now = Situation {
            step,
            phase,
            stage,
            old: Some(old),
            is_ready: false,
            waives_trial: false,
            done: &BTreeSet::new(),
        };
        assert_eq!(decide(&now), expected, "{now:?}");
    }
}
