//! Decides from the seed alone which guests there are, and which calls each gets.

use rand::prelude::*;

use super::calls::{self, BackupKind, Call, DiskKind, Verb};
use super::site::Storage;
use super::vm::State::{self, Hold, PoweredOff, Running, Stopped, Suspended, Undeployed};

/// So many consecutive seeds share one shuffled list of all calls.
const SEEDS_PER_SHUFFLE: u8 = 3;
const MAX_CALLS_PER_GUEST: usize = 3;

/// A call, and the state in which it is made.
pub(super) type Step = (Call, State);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Drawn,
    /// The backup has a scheduled termination, which the owner then cancels. Nothing else changes, so the guest must not be listed.
    CancelledTermination,
    /// The backup catches its first PROLOG.
    Deploying,
    /// It is created after the backup.
    New,
    /// Only its disk changes after the backup.
    ChangedDisk,
}

#[derive(Debug, Clone)]
pub(super) struct Plan {
    pub(super) role: Role,
    pub(super) storage: Storage,
    pub(super) before: Vec<Step>,
    /// The backup is made in the middle of this call.
    pub(super) caught: Option<Step>,
    pub(super) after: Vec<Step>,
    /// Its state during the restore of the unchanged cloud.
    pub(super) last_state: State,
}

pub(super) fn draw(seed: u64) -> Vec<Plan> {
    let mut random = StdRng::seed_from_u64(seed);
    let mut storages = Storage::ALL;
    storages.shuffle(&mut random);
    let mut plans = Vec::from(storages.map(|storage| Plan::new(Role::Drawn, storage, &[])));
    for (call, states) in share_of(seed) {
        let step = (call, states[random.random_range(0..states.len())]);
        let candidates = plans.iter_mut().filter(|plan| plan.accepts(call));
        if let Some(plan) = candidates.min_by_key(|plan| plan.after.len()) {
            plan.after.push(step);
        } else {
            let storage = storages.into_iter().filter(|storage| call.works_on(*storage));
            plans.extend(
                storage
                    .choose(&mut random)
                    .map(|storage| Plan::new(Role::Drawn, storage, &[step])),
            );
        }
    }
    for plan in &mut plans {
        // A caught shutdown matters most, because oned continues it by itself when the guest is off.
        plan.after
            .sort_by_key(|(call, _)| !matches!(call, Call::Action(_, Undeployed)));
        let first = plan.after.iter().position(|(call, _)| call.can_be_caught());
        plan.caught = first.map(|index| plan.after.remove(index));
    }
    for (plan, state) in plans.iter_mut().zip([PoweredOff, Suspended, Undeployed, Stopped]) {
        plan.last_state = state;
    }
    plans.extend(known_cases());
    plans
}

fn share_of(seed: u64) -> Vec<(Call, &'static [State])> {
    let (number, shares) = (seed.wrapping_sub(1), u64::from(SEEDS_PER_SHUFFLE));
    let mut all = calls::ALL.to_vec();
    all.shuffle(&mut StdRng::seed_from_u64(number / shares));
    let dealt = (0..shares).cycle().zip(all);
    dealt
        .filter_map(|(share, call)| (share == number % shares).then_some(call))
        .collect()
}

/// Each of these has once lost data or failed after a restore.
fn known_cases() -> [Plan; 6] {
    let local = |role, after: &[Step]| Plan::new(role, Storage::LocalQcow2, after);
    [
        local(
            Role::ChangedDisk,
            &[(Call::Backup(BackupKind::Increment), Running); 2],
        ),
        local(Role::ChangedDisk, &[(Call::GrowDisk(16), Running)]),
        local(Role::ChangedDisk, &[(Call::DiskSnapshot(Verb::Create), Running)]),
        Plan {
            // They leave a stale link in the guest's folder, and an order that is still wanted.
            before: vec![
                (Call::Detach(DiskKind::Persistent), Running),
                (Call::AddSchedule, Running),
            ],
            ..Plan::new(Role::CancelledTermination, Storage::Shared, &[])
        },
        Plan {
            caught: Some((Call::Deploy, Hold)),
            ..local(Role::Deploying, &[])
        },
        Plan::new(Role::New, Storage::Ceph, &[(Call::Deploy, Hold)]),
    ]
}

impl Plan {
    fn new(role: Role, storage: Storage, after: &[Step]) -> Self {
        Self {
            role,
            storage,
            before: Vec::new(),
            caught: None,
            after: after.to_vec(),
            last_state: Running,
        }
    }

    /// The steps whose results the backup lacks.
    pub(super) fn forgotten_steps(&self) -> impl Iterator<Item = Step> {
        self.caught.iter().chain(&self.after).copied()
    }

    fn accepts(&self, call: Call) -> bool {
        let conflicts = |(other, _): &Step| call.excludes(*other) || other.excludes(call);
        self.after.len() < MAX_CALLS_PER_GUEST
            && call.works_on(self.storage)
            && !self.after.iter().any(conflicts)
    }
}

#[test]
fn three_seeds_draw_each_call_once() {
    let plans: Vec<Plan> = (1..=3)
        .flat_map(draw)
        .filter(|plan| plan.role == Role::Drawn)
        .collect();
    for (call, _) in calls::ALL {
        let steps = plans.iter().flat_map(Plan::forgotten_steps);
        assert_eq!(steps.filter(|(drawn, _)| drawn == call).count(), 1, "{call:?}");
    }
}
