//! Chooses the next action of a move. It has no side effects, and keeps these rules whatever was interrupted:
//!
//! - The old front-end and the new one never run at the same time.
//! - Nothing is copied or imported over what a front-end in the cluster may have written.
//! - The old front-end starts again only if no guest and no image has changed.
//! - The way back closes only while an old machine that answers cannot start its front-end.

use std::collections::BTreeSet;

use onepod_prepare::move_record::Stage;
use serde::{Deserialize, Serialize};

use crate::chart::Phase;

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
#[non_exhaustive]
pub enum Step {
    /// Report what blocks the move
    Check,
    /// Copy, stop the old front-end, import, start without tenants, and try a guest
    Move,
    /// Let the tenants in
    Finish,
    /// Give the cloud back to the old machine
    Back,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Action {
    LookAtOldMachine,
    ReadValues,
    Assess,
    TryLogins,
    /// Ends the run if anything blocks the move.
    Report,
    /// Writes the record, from which on no front-end starts here.
    Begin,
    TakeKeys,
    JoinHosts,
    Copy,
    Confirm,
    /// Makes the old cloud refuse new operations.
    CloseOld,
    AwaitOperations,
    StopOld,
    LookAtStoppedMachine,
    Import,
    /// Leads to [`Stage::Imported`].
    CopyRest,
    /// Leads to [`Stage::Preparing`].
    DiscardImport,
    SetPhase(Phase),
    AwaitStart,
    /// Leads to [`Stage::Tried`].
    TryGuest,
    /// Leads to [`Stage::Finished`].
    CloseWayBack,
    RotateServeradmin,
    UpdateOnegate,
    RemoveTrialGuest,
    /// Spares the running front-end a stop if it is clear that there is no way back.
    CompareEarly,
    /// Leads to [`Stage::Returning`].
    Compare,
    StartOld,
    /// Leads to [`Stage::Preparing`].
    ReturnHosts,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Next {
    Do(Action),
    /// The step has nothing left to do.
    End,
    Refuse(Refusal),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// The release is not in the phase `import`, and no move has begun in it.
    NotForMove,
    Unreachable,
    AnotherMachine,
    StoppedByAnotherMove,
    BothMayRun,
    GoingBack,
    NotTried,
    Finished,
}

/// What the old machine has answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Old {
    Unreachable,
    /// Not the one that this move has stopped.
    AnotherMachine,
    StoppedByAnotherMove,
    Running,
    /// It has not run since the import, if there was one, and this move keeps it from starting.
    Held,
    /// Its oned does not run, but could start, or has run since the import.
    Idle,
}

#[derive(Debug)]
pub(crate) struct Situation<'a> {
    pub(crate) step: Step,
    pub(crate) phase: Phase,
    /// `None` without a record.
    pub(crate) stage: Option<Stage>,
    /// `None` until this run has looked.
    pub(crate) old: Option<Old>,
    /// Whether the front-end in this pod serves.
    pub(crate) is_ready: bool,
    /// Whether the operator lets the tenants in although no guest has run.
    pub(crate) waives_trial: bool,
    /// By this run in this pod.
    pub(crate) done: &'a BTreeSet<Action>,
}

const CHECK: [Action; 4] = [
    Action::ReadValues,
    Action::Assess,
    Action::TryLogins,
    Action::Report,
];
const BESIDE_OLD_CLOUD: [Action; 7] = [
    Action::Begin,
    Action::TakeKeys,
    Action::JoinHosts,
    Action::Copy,
    Action::Confirm,
    Action::CloseOld,
    Action::AwaitOperations,
];

pub(crate) fn decide(now: &Situation<'_>) -> Next {
    match (now.stage, now.step) {
        (None, _) if now.phase != Phase::Import => return Next::Refuse(Refusal::NotForMove),
        (Some(Stage::Finished), Step::Check | Step::Move) => return Next::End,
        (Some(Stage::Finished), Step::Back) => return Next::Refuse(Refusal::Finished),
        (Some(Stage::Finished), Step::Finish) => return open(now),
        _ => {}
    }
    let old = match now.old {
        None => return Next::Do(Action::LookAtOldMachine),
        // The operator may have switched it off.
        Some(Old::Unreachable) if now.step != Step::Finish => return Next::Refuse(Refusal::Unreachable),
        Some(Old::AnotherMachine) => return Next::Refuse(Refusal::AnotherMachine),
        Some(Old::StoppedByAnotherMove) => return Next::Refuse(Refusal::StoppedByAnotherMove),
        Some(old) => old,
    };
    match now.step {
        Step::Check => check(now),
        Step::Move => forward(now, old),
        Step::Finish => finish(now, old),
        Step::Back => back(now),
    }
}

fn check(now: &Situation<'_>) -> Next {
    match now.stage {
        None | Some(Stage::Preparing) => now.first_left(&CHECK).map_or(Next::End, Next::Do),
        _ => Next::End,
    }
}

fn forward(now: &Situation<'_>, old: Old) -> Next {
    match now.stage {
        None | Some(Stage::Preparing) => Next::Do(import(now, old)),
        Some(Stage::Imported) if now.phase == Phase::Import && old != Old::Held => {
            Next::Do(Action::DiscardImport)
        }
        Some(Stage::Imported | Stage::Started | Stage::Tried) if old == Old::Running => {
            Next::Refuse(Refusal::BothMayRun)
        }
        Some(Stage::Imported | Stage::Started | Stage::Tried) if now.phase == Phase::Import => {
            Next::Do(Action::SetPhase(Phase::Trial))
        }
        Some(Stage::Imported | Stage::Started | Stage::Tried) if !now.done.contains(&Action::AwaitStart) => {
            Next::Do(Action::AwaitStart)
        }
        Some(Stage::Started) => Next::Do(Action::TryGuest),
        Some(Stage::Tried) => Next::End,
        _ => Next::Refuse(Refusal::GoingBack),
    }
}

/// The way to [`Stage::Imported`].
fn import(now: &Situation<'_>, old: Old) -> Action {
    if now.phase != Phase::Import {
        return Action::SetPhase(Phase::Import);
    }
    // After an interruption during the outage, tenants must not wait for the preparation again.
    let is_prepared = old == Old::Held || now.done.contains(&Action::StopOld);
    if !is_prepared
        && let Some(action) = now
            .first_left(&CHECK)
            .or_else(|| now.first_left(&BESIDE_OLD_CLOUD))
    {
        return action;
    }
    let during_outage = [Action::StopOld, Action::LookAtStoppedMachine, Action::Import];
    now.first_left(&during_outage).unwrap_or(Action::CopyRest)
}

fn finish(now: &Situation<'_>, old: Old) -> Next {
    let is_tried = now.stage == Some(Stage::Tried) || (now.stage == Some(Stage::Started) && now.waives_trial);
    if !is_tried || now.phase == Phase::Import {
        return Next::Refuse(Refusal::NotTried);
    }
    if old == Old::Running {
        return Next::Refuse(Refusal::BothMayRun);
    }
    if old == Old::Idle && !now.done.contains(&Action::StopOld) {
        return Next::Do(Action::StopOld);
    }
    let left = now.first_left(&[Action::AwaitStart, Action::RemoveTrialGuest]);
    Next::Do(left.unwrap_or(Action::CloseWayBack))
}

/// The rest of the step `finish`.
fn open(now: &Situation<'_>) -> Next {
    // The rotation ends all sessions of Sunstone, so it comes before the tenants.
    let left = match now.phase {
        Phase::Import => Some(Action::SetPhase(Phase::Trial)),
        Phase::Trial => now
            .first_left(&[Action::AwaitStart, Action::RotateServeradmin])
            .or(Some(Action::SetPhase(Phase::Open))),
        Phase::Open => now.first_left(&[Action::AwaitStart, Action::UpdateOnegate]),
    };
    left.map_or(Next::End, Next::Do)
}

fn back(now: &Situation<'_>) -> Next {
    let Some(stage) = now.stage else {
        return Next::End;
    };
    if now.phase != Phase::Import {
        let while_running = now.first_left(&[Action::RemoveTrialGuest, Action::CompareEarly]);
        return Next::Do(
            while_running
                .filter(|_| now.is_ready)
                .unwrap_or(Action::SetPhase(Phase::Import)),
        );
    }
    match stage {
        Stage::Preparing => now.first_left(&[Action::StartOld]).map_or(Next::End, Next::Do),
        Stage::Returning => Next::Do(now.first_left(&[Action::StartOld]).unwrap_or(Action::ReturnHosts)),
        Stage::Imported => Next::Do(Action::DiscardImport),
        _ => Next::Do(Action::Compare),
    }
}

impl Situation<'_> {
    fn first_left(&self, actions: &[Action]) -> Option<Action> {
        actions.iter().copied().find(|action| !self.done.contains(action))
    }
}

#[cfg(test)]
mod tests;
