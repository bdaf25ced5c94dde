//! Makes a quiesced OpenNebula accept changes again, and reports it as quiesced until then.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use jiff::Timestamp;
use one_xmlrpc::{Client, Endpoint, Zone};
use onepod_cloud::quiesce::{self, Until};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_prepare::provisional;
use onepod_settings::auth;
use onepod_settings::{Database, Settings};
use onepod_status::StatusBoard;
use onepod_supervisor::{PodReadiness, SupervisorContext};
use tokio::net::{self, TcpStream};
use tokio::sync::{Mutex, watch};
use tokio::time::{self, Instant};

/// Clients get errors for this long after the pod has become ready.
const SERVICE_POLL_INTERVAL: Duration = Duration::from_millis(200);

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);

/// A Service that does not answer for longer is taken to be blocked for this pod alone.
const MAX_PROVISIONAL_TIME: Duration = Duration::from_mins(10);

/// The time that a rollback has to replace this pod, after its hook.
const ROLLBACK_TIMEOUT: Duration = Duration::from_mins(1);

pub(super) struct Resume {
    oned: Endpoint,
    settings: Settings,
    paths: Paths,
    board: StatusBoard,
    readiness: watch::Receiver<PodReadiness>,
    /// See [`provisional`].
    is_provisional: AtomicBool,
    /// A login and the number of the zone, so that a poll is one call.
    session: Mutex<Option<(Client, i32)>>,
}

impl Resume {
    pub(super) fn new(context: &SupervisorContext, settings: Settings, oned: &Endpoint) -> Self {
        Self {
            oned: oned.clone(),
            settings,
            paths: context.paths.clone(),
            board: context.board.clone(),
            readiness: context.readiness.subscribe(),
            is_provisional: provisional::is_pending(&context.paths).into(),
            session: Mutex::default(),
        }
    }

    pub(super) fn is_provisional(&self) -> bool {
        self.is_provisional.load(Ordering::Relaxed)
    }

    /// The task `resume`. Without a Service, clients reach oned as soon as it answers.
    pub(super) async fn at_start(&self) -> Result<(), BoxError> {
        if self.is_provisional() {
            if self.settings.service_address().is_some() {
                return self.poll().await.map(drop);
            }
            self.confirm().await?;
        }
        self.end(|_| true).await
    }

    /// The timer `resume-after-deadline`. Without an answer nothing changes: oned's own probe reports that.
    pub(super) async fn after_deadline(&self) -> Result<(), BoxError> {
        let is_over = |until| match until {
            Until::NextStart => false,
            Until::Time(time) => time <= Timestamp::now(),
            Until::Reachable => !self.is_provisional(),
        };
        match self.poll().await {
            Ok(zone) if Until::of(&zone).is_some_and(is_over) => self.end(is_over).await,
            _ => Ok(()),
        }
    }

    /// Confirms a provisional migration when the Service leads to this pod. Only then is the pod ready for Kubernetes and Helm too:
    /// another container or a probe can prevent that.
    pub(super) async fn when_reachable(&self) {
        let Some(service) = self.settings.service_address() else {
            return;
        };
        let mut wait = None;
        while self.is_provisional() {
            time::sleep(SERVICE_POLL_INTERVAL).await;
            // Not while this pod starts or stops, or after it has lost the lease.
            if *self.readiness.borrow() != PodReadiness::Ready {
                continue;
            }
            let wait = wait.get_or_insert_with(Wait::new);
            if let Err(error) = self.confirm_if_due(service, wait).await {
                self.board
                    .error("resume", &format!("cannot confirm the migration: {error}"));
            }
        }
    }

    async fn confirm_if_due(&self, service: &str, wait: &mut Wait) -> Result<(), BoxError> {
        // Somebody may have enabled the zone by hand.
        if !self.poll().await?.is_enabled {
            if !wait.is_over(service).await {
                return Ok(());
            }
            if provisional::is_rolling_back(&self.current_settings()).await? && wait.yields_to_rollback() {
                return Ok(());
            }
        }
        self.confirm().await?;
        self.end(|until| until == Until::Reachable).await
    }

    async fn confirm(&self) -> Result<(), BoxError> {
        provisional::confirm(&self.current_settings(), &self.paths).await?;
        self.is_provisional.store(false, Ordering::Relaxed);
        tracing::info!("migrate: the migration is confirmed; an older image can no longer undo it");
        Ok(())
    }

    /// The password of the database may have changed since the start.
    fn current_settings(&self) -> Settings {
        let settings = self.settings.clone();
        match self.settings.database().clone() {
            Database::MySql(server) => {
                settings.with_database(Database::MySql(server.with_reloaded_password()))
            }
            Database::Sqlite => settings,
        }
    }

    async fn end(&self, is_selected: impl FnOnce(Until) -> bool) -> Result<(), BoxError> {
        let client = auth::log_in(&self.oned, None, &self.paths).await?;
        if quiesce::end(&client, is_selected).await? {
            self.board.replace_quiesced(None);
            tracing::info!("quiesce: OpenNebula accepts changes again");
        }
        Ok(())
    }

    /// Reads the zone, and updates the status.
    async fn poll(&self) -> Result<Zone, BoxError> {
        let mut session = self.session.lock().await;
        let (client, zone) = if let Some((client, id)) = session.take() {
            let zone = client.zone(id).await?;
            (client, zone)
        } else {
            let client = auth::log_in(&self.oned, None, &self.paths).await?;
            let zone = client.own_zone().await?;
            (client, zone)
        };
        *session = Some((client, zone.id));
        let view = Until::of(&zone).filter(|_| !zone.is_enabled).map(Until::view);
        if self.board.replace_quiesced(view.clone()) != view
            && let Some(view) = view
        {
            tracing::info!("quiesce: {}", view.message);
        }
        Ok(zone)
    }
}

/// The wait for the Service.
struct Wait {
    address: Option<SocketAddr>,
    began: Instant,
    rollback_seen: Option<Instant>,
}

impl Wait {
    fn new() -> Self {
        Self {
            address: None,
            began: Instant::now(),
            rollback_seen: None,
        }
    }

    /// Only a connection counts: a Service without ready pods refuses it or stays silent, depending on the network plugin.
    async fn is_over(&mut self, service: &str) -> bool {
        if self.began.elapsed() >= MAX_PROVISIONAL_TIME {
            return true;
        }
        if self.address.is_none() {
            let found = time::timeout(LOOKUP_TIMEOUT, net::lookup_host(service)).await;
            self.address = found.ok().and_then(|found| found.ok()?.next());
        }
        let Some(address) = self.address else {
            return false;
        };
        let connection = time::timeout(SERVICE_POLL_INTERVAL, TcpStream::connect(address)).await;
        matches!(connection, Ok(Ok(_)))
    }

    fn yields_to_rollback(&mut self) -> bool {
        let seen = self.rollback_seen.get_or_insert_with(|| {
            tracing::warn!("migrate: a rollback has begun, and the migration is not confirmed yet");
            Instant::now()
        });
        seen.elapsed() < ROLLBACK_TIMEOUT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn waits_for_a_connection_but_not_for_ever() {
        let listener = net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let service = listener.local_addr().unwrap().to_string();
        let mut wait = Wait::new();
        assert!(!wait.is_over("no address").await);
        assert!(wait.is_over(&service).await);
        drop(listener);
        assert!(!wait.is_over(&service).await);
        time::pause();
        time::advance(MAX_PROVISIONAL_TIME).await;
        assert!(wait.is_over(&service).await);
    }

    #[tokio::test(start_paused = true)]
    async fn an_abandoned_rollback_delays_for_a_minute() {
        let mut wait = Wait::new();
        assert!(wait.yields_to_rollback());
        time::advance(ROLLBACK_TIMEOUT).await;
        assert!(!wait.yields_to_rollback());
    }
}
