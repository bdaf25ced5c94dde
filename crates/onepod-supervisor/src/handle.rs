//! Requests to the running supervisor, from other parts of the program. They can be sent before it runs.

use onepod_status::ServiceView;
use tokio::sync::{mpsc, oneshot, watch};

use super::machine::Event;

/// Sends requests to the supervisor. Clones reach the same one.
#[derive(Debug, Clone)]
pub struct Handle {
    commands: mpsc::UnboundedSender<Command>,
    services: watch::Receiver<Vec<ServiceView>>,
}

/// The supervisor's end of the handles.
#[derive(Debug)]
pub struct Commands {
    pub(super) commands: mpsc::UnboundedReceiver<Command>,
    pub(super) services: watch::Sender<Vec<ServiceView>>,
}

impl Commands {
    /// The next request, if one waits.
    pub fn try_recv(&mut self) -> Result<Command, mpsc::error::TryRecvError> {
        self.commands.try_recv()
    }
}

pub(super) type Reply = oneshot::Sender<Result<(), CommandError>>;

#[derive(Debug)]
pub enum Command {
    Restart { name: String, reply: Reply },
    ShutDown(String),
    Notify(Event),
}

/// Why a restart failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    #[error("there is no {0:?}; `onepod status --all` lists the names")]
    Unknown(String),
    #[error("{name} is {state}")]
    Conflict { name: String, state: String },
    #[error("{name}: {cause}")]
    Failed { name: String, cause: String },
    #[error("the pod is stopping")]
    Stopping,
}

pub fn channel() -> (Handle, Commands) {
    let (commands, receiver) = mpsc::unbounded_channel();
    let (sender, services) = watch::channel(Vec::new());
    (
        Handle { commands, services },
        Commands {
            commands: receiver,
            services: sender,
        },
    )
}

impl Handle {
    /// Services and tasks as the supervisor has them now, for decisions that depend on one of them.
    pub fn services(&self) -> watch::Receiver<Vec<ServiceView>> {
        self.services.clone()
    }

    /// Stops a service in order and starts it again, or runs a task or timer now. Returns when the service runs again or
    /// the task or timer has finished. Dependent units continue to run.
    pub async fn restart(&self, name: &str) -> Result<(), CommandError> {
        let (reply, answer) = oneshot::channel();
        let name = name.to_owned();
        self.send(Command::Restart { name, reply });
        answer.await.unwrap_or(Err(CommandError::Stopping))
    }

    /// Reports whether this front-end leads its zone. It does until this is called.
    pub fn set_leader(&self, leads: bool) {
        self.send(Command::Notify(Event::Lead(leads)));
    }

    /// Reports whether the lease of the database is lost. Services that write to the database are killed then.
    pub fn set_fenced(&self, fenced: bool) {
        self.send(Command::Notify(Event::Fence(fenced)));
    }

    /// Reports that oned's first start on its database is complete.
    pub fn set_bootstrap_complete(&self) {
        self.send(Command::Notify(Event::Bootstrap(false)));
    }

    /// Stops everything in order, as a signal would.
    pub fn stop(&self) {
        self.send(Command::Notify(Event::Stop));
    }

    /// Stops everything in order and ends the pod as failed.
    pub fn shut_down(&self, reason: String) {
        self.send(Command::ShutDown(reason));
    }

    fn send(&self, command: Command) {
        // Without a receiver the supervisor has finished, and nothing is left to control.
        let _ = self.commands.send(command);
    }
}
