//! The state machine while the pod stops, and the stop of a single unit.

use std::time::Duration;

use super::{Action, Index, KILL_TIMEOUT, Machine, Node, Now, Phase, State};

/// The units that depend on one, directly or not.
pub(super) fn dependents(nodes: &[Node], index: Index) -> Vec<Index> {
    let mut found = vec![index];
    for (later, node) in nodes.iter().enumerate().skip(index + 1) {
        if node.dependencies().any(|dependency| found.contains(&dependency)) {
            found.push(later);
        }
    }
    found.split_off(1)
}

impl Machine {
    /// Begins the stop, or brings its deadline forward.
    pub(super) fn stop(&mut self, deadline: Now) {
        let deadline = match self.phase {
            Phase::Killed { .. } | Phase::Finished => return,
            Phase::Stopping { deadline: earlier } => deadline.min(earlier),
            Phase::Idle | Phase::Running => deadline,
        };
        self.phase = Phase::Stopping { deadline };
        for node in &mut self.nodes {
            if !node.state.runs() && !node.state.is_final() {
                node.state = State::Stopped;
            }
        }
    }

    pub(super) fn continue_stop(&mut self) -> Vec<Action> {
        let mut actions = Vec::new();
        if let Phase::Stopping { deadline } = self.phase {
            if deadline <= self.now {
                self.phase = Phase::Killed {
                    deadline: self.now + KILL_TIMEOUT,
                };
                for (index, node) in self.nodes.iter_mut().enumerate() {
                    if node.state.runs() {
                        node.state = State::Stopping { kill_at: None };
                        actions.push(Action::Kill(index));
                    }
                }
            } else {
                for index in 0..self.nodes.len() {
                    if !self.has_running_dependents(index) {
                        actions.extend(self.terminate(index));
                    }
                    actions.extend(self.shorten_drain(index));
                }
                actions.extend(self.kill_overdue());
            }
        }
        let all_stopped = self.nodes.iter().all(|node| node.state.is_final());
        let timed_out = matches!(self.phase, Phase::Killed { deadline } if deadline <= self.now);
        if all_stopped || timed_out {
            self.phase = Phase::Finished;
            actions.push(Action::Finish);
        }
        actions
    }

    fn has_running_dependents(&self, index: Index) -> bool {
        let dependents = self.nodes.get(index).map(|node| &node.dependents);
        let mut dependents = dependents.into_iter().flatten();
        dependents.any(|later| !self.state(*later).is_final())
    }

    /// Stops a unit, unless it is stopping already or does not run.
    pub(super) fn terminate(&mut self, index: Index) -> Option<Action> {
        let kill_at = self.kill_time(index);
        let node = self.nodes.get_mut(index)?;
        if !node.state.runs() || matches!(node.state, State::Stopping { .. }) {
            return None;
        }
        node.state = State::Stopping { kill_at };
        Some(Action::Terminate(index))
    }

    /// The time that its work has not used is not added to its own timeout.
    pub(super) fn signalled(&mut self, index: Index) {
        if let Some(node) = self.nodes.get_mut(index)
            && let State::Stopping {
                kill_at: Some(kill_at),
            } = &mut node.state
        {
            *kill_at = self.now.saturating_add(node.unit.stop_timeout).min(*kill_at);
        }
    }

    /// When a unit that stops now is killed. Its work gets time to finish, but the dependencies keep enough time to stop in
    /// order before the deadline for all.
    fn kill_time(&self, index: Index) -> Option<Now> {
        let unit = &self.nodes.get(index)?.unit;
        let without_drain = self.now.saturating_add(unit.stop_timeout);
        let drain = unit.drain.as_ref().map(|drain| drain.timeout);
        let drained = without_drain.saturating_add(drain.unwrap_or_default());
        let Phase::Stopping { deadline } = self.phase else {
            return Some(drained);
        };
        let latest = deadline.saturating_sub(self.dependencies_stop_time(index));
        let wanted = if unit.after_operations.is_some() {
            latest
        } else {
            drained.min(latest)
        };
        Some(wanted.max(without_drain))
    }

    /// The time that the dependencies of a unit may take to stop, one after the other.
    fn dependencies_stop_time(&self, index: Index) -> Duration {
        let mut times: Vec<Duration> = Vec::new();
        for node in self.nodes.iter().take(index + 1) {
            let time = |dependency: Index| {
                let node = self.nodes.get(dependency)?;
                let own = if node.state.runs() {
                    node.unit.stop_timeout
                } else {
                    Duration::ZERO
                };
                Some(own + *times.get(dependency)?)
            };
            let longest = node.dependencies().filter_map(time).max();
            times.push(longest.unwrap_or_default());
        }
        times.pop().unwrap_or_default()
    }

    /// Shortens a drain that began before the stop of the pod.
    fn shorten_drain(&mut self, index: Index) -> Option<Action> {
        let latest = self.kill_time(index)?;
        let node = self.nodes.get_mut(index)?;
        match &mut node.state {
            State::Stopping {
                kill_at: Some(kill_at),
            } if node.unit.drain.is_some() && *kill_at > latest => {
                *kill_at = latest;
                Some(Action::ShortenDrain(index))
            }
            _ => None,
        }
    }

    /// Kills units that did not stop in time.
    pub(super) fn kill_overdue(&mut self) -> Vec<Action> {
        let mut actions = Vec::new();
        for (index, node) in self.nodes.iter_mut().enumerate() {
            if let State::Stopping {
                kill_at: kill_at @ Some(_),
            } = &mut node.state
                && *kill_at <= Some(self.now)
            {
                *kill_at = None;
                actions.push(Action::Kill(index));
            }
        }
        actions
    }
}
