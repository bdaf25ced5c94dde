//! Follows the start of a trial pod until a client outside of that pod has used it.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use one_xmlrpc::{Argument, Credentials};
use onepod_os::error::BoxError;
use onepod_os::http;
use onepod_status::ServiceView;
use serde::Deserialize;
use tokio::time::Instant;

use super::observation::{Observation, is_ready};
use super::services::{Services, Start};
use crate::preflight::database::Login;
use crate::preflight::outcome::Outcome;

/// The time from the first running container to a ready pod. A start on scratch data takes seconds.
const START_TIMEOUT: Duration = Duration::from_mins(2);

/// A container without a probe is ready as soon as it runs, also if it is about to reject its arguments.
const SETTLE_TIME: Duration = Duration::from_secs(5);

/// Network policies can refuse all connections to a new pod at first.
const NETWORK_TIMEOUT: Duration = Duration::from_secs(15);

const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) enum Client<'a> {
    /// Calls the front-end as oneadmin.
    Api {
        password: &'a str,
    },
    Database(Option<&'a Login<'a>>),
}

/// The part of `/status` that earlier images have too.
#[derive(Deserialize)]
struct Status {
    services: Vec<ServiceView>,
}

pub(super) struct Readiness<'a> {
    client: Client<'a>,
    settle_time: Duration,
    running_since: Option<Instant>,
    ready_since: Option<Instant>,
    services: Services,
    has_answered: bool,
}

impl<'a> Readiness<'a> {
    pub(super) fn new(client: Client<'a>, has_extra_containers: bool) -> Self {
        let settle_time = if has_extra_containers {
            SETTLE_TIME
        } else {
            Duration::ZERO
        };
        Self {
            client,
            settle_time,
            running_since: None,
            ready_since: None,
            services: Services::default(),
            has_answered: false,
        }
    }

    /// `None` while the start goes on.
    pub(super) async fn judge(&mut self, seen: &Observation) -> Option<Outcome> {
        if let Some(failure) = seen.failed_container() {
            return Some(failure);
        }
        let address = seen.address().filter(|_| seen.is_running())?;
        let running = self.running_since.get_or_insert_with(Instant::now).elapsed();
        self.ready_since = is_ready(&seen.pod).then(|| self.ready_since.unwrap_or_else(Instant::now));
        let ready = self
            .ready_since
            .map(|since| since.elapsed())
            .filter(|ready| *ready >= self.settle_time);
        let failed = |reason| Outcome::ContainerFailed {
            name: seen.main().to_owned(),
            reason,
        };
        match &self.client {
            Client::Database(Some(login)) if ready.is_some() => {
                return Some(Box::pin(login.try_server(address)).await);
            }
            Client::Database(None) if ready.is_some() => return Some(Outcome::Passed),
            Client::Database(_) => {}
            Client::Api { password } => match status(address).await {
                Ok(status) => match self.services.judge(&status.services, running) {
                    Start::Failed(reason) => return Some(failed(reason)),
                    Start::Complete if ready.is_some() => {
                        return Some(match create_object(address, password).await {
                            Ok(()) => Outcome::Passed,
                            Err(error) => failed(format!("a client cannot create an object: {error}")),
                        });
                    }
                    Start::GoesOn(names) if running > START_TIMEOUT => {
                        return Some(Outcome::Undecided(format!(
                            "after {} s, it is still starting {names}",
                            running.as_secs()
                        )));
                    }
                    Start::Complete | Start::GoesOn(_) => self.has_answered = true,
                },
                Err(error) if ready.is_some_and(|ready| ready > NETWORK_TIMEOUT) => {
                    return Some(Outcome::Undecided(format!(
                        "its trial is ready, but the Job cannot reach it: {error}"
                    )));
                }
                Err(_) => {}
            },
        }
        (running > START_TIMEOUT).then(|| after_timeout(seen, self.has_answered))
    }
}

/// A front-end that still answers, or a sidecar within its startup probe, may only be slow.
fn after_timeout(seen: &Observation, is_alive: bool) -> Outcome {
    let is_final = |(name, probe): &(&str, &str)| {
        if *name == seen.main() {
            !is_alive
        } else {
            probe.starts_with("Readiness")
        }
    };
    let late = |cause: &str| format!("it is not ready after {} s: {cause}", START_TIMEOUT.as_secs());
    match seen.failing_probes().find(is_final) {
        Some((name, probe)) => Outcome::ContainerFailed {
            name: name.to_owned(),
            reason: late(probe),
        },
        None => Outcome::Undecided(late(seen.last_event())),
    }
}

async fn status(address: IpAddr) -> Result<Status, BoxError> {
    let answer = http::get(
        &format!("http://{}/status", SocketAddr::new(address, 8080)),
        STATUS_TIMEOUT,
    )
    .await?;
    Ok(serde_json::from_str(&answer.body)?)
}

async fn create_object(address: IpAddr, password: &str) -> Result<(), BoxError> {
    let endpoint = format!("http://{}/RPC2", SocketAddr::new(address, 2633)).parse()?;
    let client = one_xmlrpc::Client::new(endpoint, Credentials::new("oneadmin", password)?)
        .with_timeout(NETWORK_TIMEOUT);
    let on_hold = [
        Argument::Text("NAME = trial\nCPU = 1\nMEMORY = 128"),
        Argument::Bool(true),
    ];
    Ok(client.execute("one.vm.allocate", &on_hold).await?)
}
