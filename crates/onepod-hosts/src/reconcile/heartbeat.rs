//! Notices within seconds that a host has gone. Monitoring data are too rare for that, and sshd and fail2ban punish connections without
//! a login, so this is one lasting login without a command.

use std::time::Duration;

use futures_util::future::BoxFuture;
use onepod_os::process::tool::Tools;
use tokio::time::{Instant, sleep};

use crate::shell::{Shell, whole_error};

/// ssh ends when one message has had no answer for this long.
const INTERVAL: Duration = Duration::from_secs(8);

const MAX_LIFETIME: Duration = Duration::from_hours(24 * 30);

/// The host's name and the connection, if there is one.
#[derive(Default)]
pub(super) struct Heartbeat<'a>(Option<(String, BoxFuture<'a, Option<Instant>>)>);

impl<'a> Heartbeat<'a> {
    /// Keeps a connection that exists.
    pub(super) fn start(&mut self, name: &str, tools: &'a Tools) {
        if self.0.as_ref().is_none_or(|(connected, _)| connected != name) {
            self.0 = Some((name.to_owned(), Box::pin(connect(name.to_owned(), tools))));
        }
    }

    pub(super) fn is_connected(&self) -> bool {
        self.0.is_some()
    }

    pub(super) fn stop(&mut self) {
        self.0 = None;
    }

    /// Waits until a connection ends. If the host has stopped answering, returns the time of the first message that it has missed.
    pub(super) async fn lost(&mut self) -> Option<Instant> {
        let Some((_, connection)) = &mut self.0 else {
            return std::future::pending().await;
        };
        let since = connection.await;
        self.stop();
        since
    }
}

async fn connect(name: String, tools: &Tools) -> Option<Instant> {
    let options = [
        "-N",
        "-oLogLevel=INFO",
        "-oServerAliveCountMax=1",
        &format!("-oServerAliveInterval={}", INTERVAL.as_secs()),
    ];
    let shell = Shell::new(tools, MAX_LIFETIME).with_options(&options);
    // A host that ends each connection at once must not get a flood of logins.
    let (ended, ()) = tokio::join!(shell.output(Some(&name), &[], ""), sleep(INTERVAL));
    Instant::now()
        .checked_sub(INTERVAL)
        .filter(|_| ended.is_err_and(|error| whole_error(&error).ends_with(" not responding.")))
}
