//! Requests to the running supervisor, from other parts of the program. They can be sent before it runs.

use tokio::sync::{mpsc, oneshot};

use super::machine::Event;

/// Sends requests to the supervisor. Clones reach the same one.
#[derive(Debug, Clone)]
pub struct Handle {
    commands: mpsc::UnboundedSender<Command>,
}

/// Receives the requests.
pub type Commands = mpsc::UnboundedReceiver<Command>;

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
    #[error("there is no {0:?}; `onepod status` lists the names")]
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
    (Handle { commands }, receiver)
}

impl Handle {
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

    /// Stops everything in order and ends the pod as failed.
    pub fn shut_down(&self, reason: String) {
        self.send(Command::ShutDown(reason));
    }

    fn send(&self, command: Command) {
        // Without a receiver the supervisor has finished, and nothing is left to control.
        let _ = self.commands.send(command);
    }
}
