//! Whether this front-end takes a host, waits or stands back. Pure.
//!
//! Guarantees:
//!
//! - A manager that answers any of its hosts keeps all of them.
//! - A front-end that has stood back takes a host only from a manager whose address it has, and only with a recovery.
//! - A restore needs no step once its original is gone.
//!
//! It assumes that a manager which no host has reached for [`GONE_AFTER`] is gone. If that is wrong, the hosts refuse that manager.

use std::collections::BTreeMap;
use std::time::Duration;

use super::question::Reply;
use super::record::{FrontEndId, Record};

/// A manager that has not answered for this long is gone. A restart or a takeover is shorter.
pub(super) const GONE_AFTER: Duration = Duration::from_mins(2);

#[derive(Debug, Clone)]
pub(super) struct Me {
    pub(super) id: FrontEndId,
    pub(super) run: String,
    pub(super) earlier_runs: Vec<String>,
    /// Otherwise monitord has the monitoring port, and answers no question.
    pub(super) has_relay: bool,
}

/// What a host knows of its manager.
#[derive(Debug, Clone)]
pub(super) struct Sighting {
    /// Also of a record that cannot be read.
    pub(super) first_word: String,
    pub(super) record: Option<Record>,
    /// The address in the record, or else the one to which the host's agent reports.
    pub(super) asked: Option<FrontEndId>,
    pub(super) answer: Answer,
    /// For how long the host's agent has found nobody at its front-end's address.
    pub(super) unanswered: Duration,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Answer {
    Nobody,
    /// The monitord of an earlier release, or of a front-end from packages.
    Listener,
    Myself,
    Other(Reply),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Moment {
    /// Before oned, with a database that was restored, imported or copied. A recovery follows.
    SetBack,
    Running,
}

/// What this front-end knows of one host.
#[derive(Debug, Clone)]
pub(super) struct Case {
    /// `None` without a login.
    pub(super) sighting: Option<Sighting>,
    /// Whether this cloud has never had the host in service.
    pub(super) is_new: bool,
    /// The installation for which this front-end has stood back.
    pub(super) yielded_to: Option<FrontEndId>,
    /// Whether this run has tried to claim the host as [`Basis::Outdated`].
    pub(super) was_outdated: bool,
    /// For how long this front-end has waited for the host's manager.
    pub(super) waited: Duration,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Verdict {
    Own,
    Claim(Basis),
    Wait(FrontEndId),
    StandBack { other: FrontEndId, is_answering: bool },
    Unreachable,
}

/// Why a host may be claimed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Basis {
    /// No other manager has left a trace.
    Unclaimed,
    /// An earlier run of this installation has managed it.
    Continuation,
    /// Its manager is gone, or has given it up.
    Abandoned,
    /// Its manager knew more of the guests than this database, so a recovery must precede any command.
    Outdated,
}

impl Basis {
    pub(super) fn replaces_another(self) -> bool {
        matches!(self, Self::Abandoned | Self::Outdated)
    }
}

impl Me {
    fn has_run(&self, run: &String) -> bool {
        *run == self.run || self.earlier_runs.contains(run)
    }
}

impl Sighting {
    /// The replaced runs of the record that this front-end writes.
    pub(super) fn replaced_after(&self, basis: Basis, me: &Me) -> Vec<String> {
        let Some(record) = &self.record else {
            return Vec::new();
        };
        let mut runs = record.replaced.clone();
        runs.retain(|run| !me.has_run(run));
        if basis.replaces_another() {
            runs.push(record.run.clone());
        }
        runs
    }
}

/// The verdicts on hosts that are judged together. `has_own_hosts` is about the other hosts.
pub(super) fn all(
    cases: &BTreeMap<i32, Case>,
    has_own_hosts: bool,
    moment: Moment,
    me: &Me,
) -> BTreeMap<i32, Verdict> {
    let alone: Vec<_> = cases.values().map(|case| (case, one(case, moment, me))).collect();
    let is_own = |verdict: &Verdict| matches!(verdict, Verdict::Own | Verdict::Claim(Basis::Continuation));
    let is_current = has_own_hosts || alone.iter().any(|(_, verdict)| is_own(verdict));
    let is_taken = |verdict: &Verdict| is_own(verdict) || *verdict == Verdict::Claim(Basis::Abandoned);
    let is_copy = moment == Moment::SetBack && !alone.iter().any(|(_, verdict)| is_taken(verdict));
    let standing_back = alone
        .iter()
        .filter(|(_, verdict)| matches!(verdict, Verdict::StandBack { .. }));
    let waiting = alone
        .iter()
        .filter(|(_, verdict)| matches!(verdict, Verdict::Wait(_)));
    let objections: Vec<_> = standing_back.chain(waiting).collect();
    let judge = |(case, verdict): &(&Case, Verdict)| {
        // A manager that one host still reaches is not gone.
        let of_same_manager = objections.iter().find(|(other, _)| has_same_manager(case, other));
        match (verdict, of_same_manager, objections.first()) {
            (
                Verdict::Claim(Basis::Abandoned | Basis::Outdated) | Verdict::Wait(_),
                Some((_, objection)),
                _,
            ) => objection.clone(),
            // The copy of a running cloud must not start its pending guests on the one host that shows no manager.
            (Verdict::Claim(Basis::Unclaimed) | Verdict::Unreachable, _, Some((_, objection))) if is_copy => {
                objection.clone()
            }
            // Other hosts show that the database is the latest one, so this host has only missed very many runs.
            (Verdict::Claim(Basis::Outdated), ..)
                if is_current && case.yielded_to.is_none() && !case.was_outdated =>
            {
                Verdict::Claim(Basis::Abandoned)
            }
            _ => verdict.clone(),
        }
    };
    cases.keys().copied().zip(alone.iter().map(judge)).collect()
}

/// Also if the manager of `other` is in the middle of taking the hosts from the manager of `case`.
fn has_same_manager(case: &Case, other: &Case) -> bool {
    let [own, others] = [case, other].map(|case| case.sighting.as_ref()?.record.as_ref());
    own.zip(others).is_some_and(|(own, others)| {
        own.front_end.installation == others.front_end.installation || others.replaced.contains(&own.run)
    })
}

/// The verdict on a host by itself.
pub(super) fn one(case: &Case, moment: Moment, me: &Me) -> Verdict {
    // A front-end that has seen another one alive cannot tell that one's end from its maintenance. A restore is an operator's decision.
    let yielded_to = case.yielded_to.as_ref().filter(|_| moment == Moment::Running);
    let Some(sighting) = &case.sighting else {
        return case
            .yielded_to
            .as_ref()
            .map_or(Verdict::Unreachable, stand_back_for_silent);
    };
    let Some(record) = &sighting.record else {
        return without_record(case, sighting, yielded_to, moment);
    };
    if record.run == me.run {
        // A claim can arrive although its answer does not. The recovery is then still due.
        return if case.was_outdated {
            Verdict::Claim(Basis::Outdated)
        } else {
            Verdict::Own
        };
    }
    let other = &record.front_end;
    let is_own_past = me.has_run(&record.run);
    match &sighting.answer {
        Answer::Other(reply) if reply.front_end.installation == other.installation => {
            let is_free =
                !reply.wants_host && case.is_new && case.yielded_to.is_none() && moment == Moment::Running;
            return if is_free {
                Verdict::Claim(Basis::Abandoned)
            } else {
                stand_back_for(other)
            };
        }
        // A load balancer without a backend can look the same, which must not stop an ordinary restart.
        Answer::Listener if !is_own_past => return stand_back_for(other),
        _ => {}
    }
    let has_its_address = sighting.answer == Answer::Myself;
    let was_replaced = !is_own_past && record.replaced.iter().any(|run| me.has_run(run));
    if was_replaced && moment == Moment::Running {
        stand_back_for_silent(other)
    } else if let Some(manager) = yielded_to {
        // The runs before an exact copy are also the manager's, and their records have that one's address.
        let has_taken_over = is_own_past && other != manager;
        if has_its_address || has_taken_over {
            Verdict::Claim(Basis::Outdated)
        } else {
            stand_back_for_silent(other)
        }
    } else if is_own_past {
        Verdict::Claim(Basis::Continuation)
    } else if !has_its_address && sighting.unanswered.max(case.waited) < GONE_AFTER {
        Verdict::Wait(other.clone())
    } else if other.installation == me.id.installation && moment == Moment::Running {
        // This database does not know a run of its own installation, so it has come from a snapshot.
        Verdict::Claim(Basis::Outdated)
    } else {
        Verdict::Claim(Basis::Abandoned)
    }
}

/// A manager that writes no record does not obey one either, so waiting for its return would not help.
fn without_record(
    case: &Case,
    sighting: &Sighting,
    yielded_to: Option<&FrontEndId>,
    moment: Moment,
) -> Verdict {
    match (yielded_to, &sighting.asked, &sighting.answer) {
        (Some(_), _, Answer::Myself) => Verdict::Claim(Basis::Outdated),
        (Some(other), _, Answer::Nobody) => stand_back_for_silent(other),
        (Some(other), ..) => stand_back_for(other),
        // An earlier release of this installation has managed it.
        _ if !case.is_new && moment == Moment::Running => Verdict::Claim(Basis::Unclaimed),
        (_, None, _) => Verdict::Claim(Basis::Unclaimed),
        (_, Some(asked), Answer::Listener) => stand_back_for(asked),
        (_, Some(_), Answer::Other(reply)) if reply.wants_host => stand_back_for(&reply.front_end),
        (_, Some(_), _) => Verdict::Claim(Basis::Abandoned),
    }
}

fn stand_back_for(other: &FrontEndId) -> Verdict {
    Verdict::StandBack {
        other: other.clone(),
        is_answering: true,
    }
}

fn stand_back_for_silent(other: &FrontEndId) -> Verdict {
    Verdict::StandBack {
        other: other.clone(),
        is_answering: false,
    }
}

#[cfg(test)]
mod tests;
