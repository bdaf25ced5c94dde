//! The types of the state machine: states, events and actions.

use std::time::Duration;

use onepod_status::ServiceState;

use crate::services::Kind;

/// Time since the supervisor started.
pub type Now = Duration;

/// The position of a unit in the start order.
pub type Index = usize;

/// The state of a unit; `machine.rs` has the diagram.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    Waiting,
    Starting,
    Ready,
    Unready,
    /// A task or timer runs.
    Running,
    Done,
    Scheduled,
    Backoff {
        until: Now,
    },
    Stopping {
        /// `None` once it was killed.
        kill_at: Option<Now>,
    },
    Standby,
    Fenced,
    Failed,
    Stopped,
    Off,
    Absent,
}

impl State {
    pub(super) fn initial(kind: Kind) -> Self {
        match kind {
            Kind::Service | Kind::Task => Self::Waiting,
            Kind::Timer => Self::Scheduled,
        }
    }

    /// Whether there is a process or a call.
    pub(crate) fn runs(self) -> bool {
        matches!(
            self,
            Self::Starting | Self::Ready | Self::Unready | Self::Running | Self::Stopping { .. }
        )
    }

    /// Whether there is no process, and never will be.
    pub(crate) fn is_final(self) -> bool {
        matches!(self, Self::Stopped | Self::Failed | Self::Off | Self::Absent)
    }

    /// Disabled, not installed, or on standby.
    pub(crate) fn inactive(self) -> bool {
        matches!(self, Self::Standby | Self::Off | Self::Absent)
    }
}

impl From<State> for ServiceState {
    fn from(state: State) -> Self {
        match state {
            State::Waiting | State::Scheduled | State::Fenced => Self::Waiting,
            State::Starting => Self::Starting,
            State::Ready => Self::Ready,
            State::Unready => Self::Unready,
            State::Running => Self::Running,
            State::Done => Self::Done,
            State::Backoff { .. } => Self::Backoff,
            State::Stopping { .. } => Self::Stopping,
            State::Standby => Self::Standby,
            State::Failed => Self::Failed,
            State::Stopped => Self::Stopped,
            State::Off => Self::Off,
            State::Absent => Self::Absent,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Success,
    /// Also when it could not be started.
    Failure,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Event {
    /// The pod is prepared: units may start.
    Begin,
    /// The probe of a service succeeds.
    Ready(Index),
    /// The probe of a service fails.
    Unready(Index),
    Exited {
        unit: Index,
        /// A service that exits has failed, whatever its outcome is.
        outcome: Outcome,
        /// A random number that spreads the restarts.
        jitter: u8,
    },
    /// A unit has received the stop signal that waited for its work.
    Signalled(Index),
    /// A timer is due, or a task has to run again.
    Due(Index),
    /// A service has to restart.
    Restart(Index),
    /// Whether this front-end leads its zone.
    Lead(bool),
    /// Whether this front-end has lost the lease of its database.
    Fence(bool),
    /// Whether oned's first start on its database is not complete. A service that writes to it gets no second try then,
    /// because that would continue half a bootstrap.
    Bootstrap(bool),
    /// Time has passed.
    Tick,
    /// Stop all units in order, within their common timeout.
    Stop,
    /// Kill all units.
    StopNow,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    Start(Index),
    /// Send the stop signal, after its work has finished if [`State::Stopping`] leaves time for that.
    Terminate(Index),
    /// [`State::Stopping`] leaves less time for its work than before.
    ShortenDrain(Index),
    /// A run took too long. It is terminated next.
    TimeOut(Index),
    Kill(Index),
    /// Kill it, because another front-end may claim the database that it writes to.
    Fence(Index),
    /// An essential unit has failed too often: the pod stops because of it.
    GiveUp(Index),
    /// Everything has stopped.
    Finish,
}
