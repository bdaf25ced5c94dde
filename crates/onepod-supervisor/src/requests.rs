//! Handles requests to the supervisor, and replies when they are done.

use std::collections::BTreeSet;

use super::handle::{Command, CommandError, Reply};
use super::machine::{Event, Index, Outcome, State};
use super::{Runner, Supervisor};
use crate::services::Kind;
use crate::services::builtin::Trigger;

/// A request whose reply is due later.
#[derive(Debug)]
pub(super) struct Waiter {
    unit: Index,
    until: Until,
    reply: Reply,
}

#[derive(Debug, Clone, Copy)]
enum Until {
    /// This many runs have started, and the last one still runs.
    Starts(u32),
    /// This many runs have ended.
    Exits(u32),
    /// The current run of a timer has ended, and then one more. The schedule alone would skip that one.
    NextRun,
}

impl Supervisor {
    pub(super) fn handle(&mut self, command: Command) {
        match command {
            Command::Notify(Event::Stop) => self.stop(),
            Command::Notify(event) => self.step(event),
            Command::ShutDown(reason) => {
                if self.shutdown.is_none() {
                    self.fail(&reason, "");
                    self.step(Event::Stop);
                }
            }
            Command::Restart { name, reply } => match self.restart(&name) {
                Ok((unit, event, until)) => {
                    self.waiters.push(Waiter { unit, until, reply });
                    match event {
                        Some(event) => self.step(event),
                        None => self.reply_to_waiters(),
                    }
                }
                // The client may be gone, here and below.
                Err(error) => drop(reply.send(Err(error))),
            },
        }
    }

    pub(super) fn trigger(&self, unit: Index) -> Trigger {
        if self.waiters.iter().any(|waiter| waiter.unit == unit) {
            Trigger::Request
        } else {
            Trigger::Automatic
        }
    }

    /// The unit of this name, the event that restarts it unless that happens anyway, and when to reply.
    fn restart(&self, name: &str) -> Result<(Index, Option<Event>, Until), CommandError> {
        let mut runners = self.runners.iter().enumerate();
        let (index, runner) = match runners.find(|(_, runner)| runner.name() == name) {
            _ if self.shutdown.is_some() => return Err(CommandError::Stopping),
            None => return Err(CommandError::Unknown(name.to_owned())),
            Some(found) => found,
        };
        let state = self.machine.state(index);
        let next_start = Until::Starts(self.machine.starts(index) + 1);
        let (event, until) = match (runner.unit.kind, state) {
            (Kind::Service, State::Starting | State::Ready | State::Unready | State::Backoff { .. }) => {
                tracing::info!("{name}: restart requested");
                (Event::Restart(index), next_start)
            }
            (Kind::Service, State::Stopping { .. }) => return Ok((index, None, next_start)),
            (
                Kind::Task | Kind::Timer,
                State::Waiting | State::Done | State::Backoff { .. } | State::Scheduled,
            ) => (Event::Due(index), Until::Exits(runner.exits + 1)),
            // The current run may have begun before the change that the request is about.
            (Kind::Task, State::Running | State::Stopping { .. }) => {
                (Event::Due(index), Until::Exits(runner.exits + 2))
            }
            (Kind::Timer, State::Running | State::Stopping { .. }) => {
                return Ok((index, None, Until::NextRun));
            }
            _ => return Err(conflict(runner, state)),
        };
        Ok((index, Some(event), until))
    }

    pub(super) fn reply_to_waiters(&mut self) {
        for waiter in std::mem::take(&mut self.waiters) {
            match self.result(&waiter) {
                Some(result) => drop(waiter.reply.send(result)),
                None => self.waiters.push(waiter),
            }
        }
    }

    /// Starts the timers that were requested during their last run.
    pub(super) fn run_queued(&mut self) {
        let mut due = BTreeSet::new();
        for waiter in &mut self.waiters {
            if matches!(
                (waiter.until, self.machine.state(waiter.unit)),
                (Until::NextRun, State::Scheduled)
            ) && let Some(runner) = self.runners.get(waiter.unit)
            {
                waiter.until = Until::Exits(runner.exits + 1);
                due.insert(waiter.unit);
            }
        }
        for unit in due {
            self.step(Event::Due(unit));
        }
    }

    /// The reply, once it is known.
    fn result(&self, waiter: &Waiter) -> Option<Result<(), CommandError>> {
        let runner = self.runners.get(waiter.unit)?;
        let state = self.machine.state(waiter.unit);
        let succeeded = match waiter.until {
            _ if self.shutdown.is_some() => return Some(Err(CommandError::Stopping)),
            Until::Starts(starts) if self.machine.starts(waiter.unit) >= starts => {
                matches!(state, State::Starting | State::Ready | State::Unready)
            }
            Until::Exits(exits) if runner.exits >= exits => runner.outcome == Outcome::Success,
            _ if state.inactive() => return Some(Err(conflict(runner, state))),
            _ => return None,
        };
        Some(if succeeded {
            Ok(())
        } else {
            Err(CommandError::Failed {
                name: runner.name().to_owned(),
                cause: runner.cause_with_line(),
            })
        })
    }
}

fn conflict(runner: &Runner, state: State) -> CommandError {
    let state = match state {
        State::Waiting => "waiting for a dependency; `onepod status` says for which",
        State::Standby => "on standby, because this front-end does not lead its zone",
        State::Fenced => "waiting for the lease of the database",
        _ => "stopped",
    };
    CommandError::Conflict {
        name: runner.name().to_owned(),
        state: runner.unit.inactive_reason().unwrap_or_else(|| state.to_owned()),
    }
}
