//! The idle connections of oned's sessions. Any session may use any of them that fits, so one that has lost its connection does not wait
//! for a full server, with oned's locks, while the others are idle.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;
use tokio::time::Instant;

use crate::connection::wire::handshake::Login;
use crate::connection::wire::session::Session;

/// What a statement can depend on in its connection.
#[derive(Debug, Clone)]
pub(super) struct Profile {
    pub(super) login: Login,
    /// Commands that have changed the session.
    pub(super) settings: Vec<Vec<u8>>,
}

/// A connection to the server after its login.
pub(super) struct Connection {
    pub(super) session: Session,
    pub(super) profile: Profile,
    /// An expression for a named lock that only this connection holds, by which another one can find it.
    pub(super) name: String,
    /// Since when the next holder of the lease would recognize it.
    pub(super) marked_at: Instant,
}

#[derive(Default)]
pub(super) struct Pool {
    state: Mutex<State>,
    returned: Notify,
}

#[derive(Default)]
struct State {
    /// The one that was used last is at the end, so none is idle until the server's `wait_timeout`.
    idle: VecDeque<Connection>,
    /// The names of connections that have ended while they were idle.
    ended: Vec<String>,
}

impl Pool {
    pub(super) fn put(&self, connection: Connection) {
        self.lock().idle.push_back(connection);
        self.returned.notify_waiters();
    }

    pub(super) fn take(&self, profile: &Profile) -> Option<Connection> {
        let fits = |connection: &Connection| {
            connection.profile.settings == profile.settings
                && connection.profile.login.starts_like(&profile.login)
        };
        let mut state = self.lock();
        loop {
            let index = state.idle.iter().position(fits)?;
            let mut connection = state.idle.remove(index)?;
            if !connection.session.has_ended() {
                return Some(connection);
            }
            state.ended.push(connection.name);
        }
    }

    /// Waits until a connection is idle.
    pub(super) async fn next(&self, profile: &Profile) -> Connection {
        loop {
            let returned = self.returned.notified();
            if let Some(connection) = self.take(profile) {
                return connection;
            }
            returned.await;
        }
    }

    /// Returns each name once. After a partition, the server still has these connections.
    pub(super) fn take_ended(&self) -> Vec<String> {
        std::mem::take(&mut self.lock().ended)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
