//! The state machine while the pod runs: starts, restarts, the lead and the lease.

use super::{Action, Index, Kind, Machine, Progress, Run, State};
use crate::services::Role;

impl Machine {
    /// Runs a timer or a task as soon as possible. A task that runs already is repeated, because the run may have begun
    /// before the change that it is needed for.
    pub(super) fn due(&mut self, index: Index) {
        let Some(node) = self.nodes.get_mut(index) else {
            return;
        };
        match (node.unit.kind, node.state) {
            (Kind::Task, State::Backoff { .. }) => node.state = State::Backoff { until: self.now },
            (Kind::Task, State::Running | State::Done) | (Kind::Timer, State::Scheduled) => node.due = true,
            _ => {}
        }
    }

    /// A restarted service has lost what tasks did for it, such as the key of an ssh-agent.
    pub(super) fn repeat_tasks_after(&mut self, service: Index) {
        for node in &mut self.nodes {
            node.due |= node.unit.kind == Kind::Task
                && matches!(node.state, State::Running | State::Done)
                && node.after.contains(&service);
        }
    }

    pub(super) fn restart(&mut self, index: Index) -> Option<Action> {
        let node = self.nodes.get_mut(index)?;
        if let State::Backoff { until } = &mut node.state {
            *until = self.now;
            return None;
        }
        self.terminate(index)
    }

    /// Units that run without the lead are stopped by [`Machine::stop_without_lead`].
    pub(super) fn lead(&mut self, leads: bool) {
        self.leads = leads;
        for node in &mut self.nodes {
            match node.state {
                _ if node.unit.role != Role::Leader => {}
                State::Standby if leads && self.fenced && node.unit.uses_database => {
                    node.state = State::Fenced;
                }
                State::Standby if leads => node.state = State::initial(node.unit.kind),
                State::Waiting | State::Backoff { .. } | State::Done | State::Scheduled | State::Fenced
                    if !leads =>
                {
                    node.stand_by();
                }
                _ => {}
            }
        }
    }

    /// Units that run without the lease are killed by [`Machine::kill_fenced`].
    pub(super) fn fence(&mut self, fenced: bool) {
        self.fenced = fenced;
        for node in self.nodes.iter_mut().filter(|node| node.unit.uses_database) {
            match node.state {
                State::Waiting | State::Backoff { .. } if fenced => node.state = State::Fenced,
                State::Fenced if !fenced && node.first_start.is_some() => {
                    node.state = State::Backoff { until: self.now };
                }
                State::Fenced if !fenced => node.state = State::initial(node.unit.kind),
                _ => {}
            }
        }
    }

    pub(super) fn is_fenced(&self, index: Index) -> bool {
        self.fenced && self.nodes.get(index).is_some_and(|node| node.unit.uses_database)
    }

    /// There is no time for an orderly stop: another front-end may write to the database soon.
    pub(super) fn kill_fenced(&mut self) -> Vec<Action> {
        self.nodes
            .iter_mut()
            .enumerate()
            .filter(|(_, node)| node.unit.uses_database && node.state.runs())
            .filter(|(_, node)| node.state != State::Stopping { kill_at: None })
            .map(|(index, node)| {
                node.state = State::Stopping { kill_at: None };
                Action::Fence(index)
            })
            .collect()
    }

    /// Whether the role of a unit allows it to run on this front-end.
    pub(super) fn may_run_here(&self, index: Index) -> bool {
        self.leads
            || self
                .nodes
                .get(index)
                .is_some_and(|node| node.unit.role == Role::Any)
    }

    /// Stops the leader's units in order when this front-end does not lead.
    pub(super) fn stop_without_lead(&mut self) -> Vec<Action> {
        let has_to_stop = |index: Index| !self.may_run_here(index) && self.state(index).runs();
        let due: Vec<Index> = (0..self.nodes.len())
            .filter(|index| has_to_stop(*index))
            .filter(|index| {
                let dependents = self.nodes.get(*index).map(|node| &node.dependents);
                !dependents.into_iter().flatten().any(|later| has_to_stop(*later))
            })
            .collect();
        due.into_iter()
            .filter_map(|index| self.terminate(index))
            .collect()
    }

    /// Stops the runs that took too long.
    pub(super) fn stop_timed_out(&mut self) -> Vec<Action> {
        let mut actions = Vec::new();
        for index in 0..self.nodes.len() {
            if let Some(node) = self.nodes.get_mut(index)
                && matches!(node.state, State::Starting | State::Running)
                && node.run_deadline() <= self.now
            {
                node.run.timed_out = true;
                actions.push(Action::TimeOut(index));
                actions.extend(self.terminate(index));
            }
        }
        actions
    }

    pub(super) fn start_due(&mut self) -> Vec<Action> {
        let progress = self.progress();
        let due: Vec<Index> = (0..self.nodes.len())
            .filter(|index| self.may_start(*index, &progress))
            .collect();
        for index in &due {
            if let Some(node) = self.nodes.get_mut(*index) {
                node.state = match node.unit.kind {
                    Kind::Service => State::Starting,
                    Kind::Task | Kind::Timer => State::Running,
                };
                node.run = Run {
                    started: self.now,
                    ..Run::default()
                };
                node.due = false;
                node.first_start.get_or_insert(self.now);
                node.starts += 1;
            }
        }
        due.into_iter().map(Action::Start).collect()
    }

    fn may_start(&self, index: Index, progress: &[Progress]) -> bool {
        let Some(node) = self.nodes.get(index) else {
            return false;
        };
        let dependencies_allow_it = || {
            let of = |index: &Index| progress.get(*index);
            node.after.iter().filter_map(of).all(|unit| unit.was_ready)
                && node
                    .wants
                    .iter()
                    .filter(|wanted| !self.state(**wanted).inactive())
                    .filter_map(of)
                    .all(|unit| unit.was_ready || unit.start_failed)
        };
        match node.state {
            State::Waiting => dependencies_allow_it(),
            State::Scheduled => node.due && dependencies_allow_it(),
            State::Done => node.due,
            State::Backoff { until } => until <= self.now,
            _ => false,
        }
    }
}
