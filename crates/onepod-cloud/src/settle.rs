//! Waits for the operations of OpenNebula's drivers, for hooks and for OneFlow while the pod stops, because the next start would not
//! continue them as they were.
//!
//! The pod is no longer ready, so after some seconds clients start no new ones. The zone stays enabled: a kill must not leave it disabled.

use std::fs;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use one_xmlrpc::Endpoint;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::{Database, auth, federation};
use onepod_status::{OperationView, ServiceView};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::recover::Interrupted;
use crate::{flows, hooks, operations};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Operations that were seen count as running for this long without an answer of oned.
const MAX_SILENCE: Duration = Duration::from_secs(30);

pub struct Settle {
    oned: Endpoint,
    paths: Paths,
    database: Database,
    interrupted: Interrupted,
    services: watch::Receiver<Vec<ServiceView>>,
    /// What the log has named last; several services wait at the same time.
    logged: Mutex<Vec<String>>,
}

impl Settle {
    pub fn new(oned: Endpoint, paths: Paths, database: Database, interrupted: Interrupted) -> Self {
        Self {
            oned,
            paths,
            database,
            interrupted,
            services: watch::channel(Vec::new()).1,
            logged: Mutex::default(),
        }
    }

    /// Also waits for the work of the hook manager and of OneFlow, whose processes `services` names.
    #[must_use]
    pub fn with_services(self, services: watch::Receiver<Vec<ServiceView>>) -> Self {
        Self { services, ..self }
    }

    /// Returns at once if no driver works, with whether oned has confirmed that. The caller limits the time.
    pub async fn wait(&self) -> bool {
        let mut last_seen = None;
        let mut was_busy = false;
        loop {
            if let Some(operations) = self.running().await {
                let hooks = self
                    .hooks()
                    .await
                    .into_iter()
                    .map(|program| format!("the hook {program}"));
                let running: Vec<String> = operations.iter().map(ToString::to_string).chain(hooks).collect();
                // The end of one starts the next, such as a hook or the machines of a role, a moment later.
                if !std::mem::replace(&mut was_busy, !running.is_empty()) || was_busy {
                    self.log(&running);
                    if running.is_empty() {
                        return true;
                    }
                }
                last_seen = Some(Instant::now());
            } else if last_seen.is_none_or(|time: Instant| time.elapsed() > MAX_SILENCE)
                && !is_transferring().await
            {
                return false;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn pid_of(&self, service: &str) -> Option<u32> {
        self.services.borrow().iter().find(|one| one.name == service)?.pid
    }

    /// Also records them, as long as the hook manager runs.
    async fn hooks(&self) -> Vec<String> {
        let running = match self.pid_of("onehem") {
            Some(manager) => hooks::running(manager).await,
            None => None,
        };
        if let Some(Err(error)) = running
            .as_ref()
            .map(|running| hooks::record(running, &self.paths))
        {
            tracing::debug!("stop: cannot record the running hooks: {error}");
        }
        running.unwrap_or_default()
    }

    /// The operations that the drivers of this oned work on; `None` if it does not answer.
    async fn running(&self) -> Option<Vec<OperationView>> {
        let client = auth::log_in(&self.oned, None, &self.paths).await.ok()?;
        let is_single = federation::is_single(&self.paths);
        if !is_single && !client.raft_state().await.ok()?.leads() {
            return Some(Vec::new());
        }
        let running = match &self.database {
            Database::MySql(server) => {
                operations::all_with_database(&client, &server.clone().with_reloaded_password()).await
            }
            Database::Sqlite => operations::all(&client).await,
        };
        let mut running = running.ok()?;
        if self.pid_of("oneflow").is_some() {
            running.extend(flows::advancing(&client).await.ok()?);
        }
        // Those of an earlier oned never end, unless somebody has retried one: it then has the same state as before.
        if is_single && !running.is_empty() && !is_transferring().await {
            match &*self.interrupted.borrow() {
                Some(interrupted) => running.retain(|operation| !interrupted.contains(operation)),
                // oned has only just started.
                None => running.clear(),
            }
        }
        Some(running)
    }

    fn log(&self, running: &[String]) {
        let mut logged = self.logged.lock().unwrap_or_else(PoisonError::into_inner);
        if *logged == running {
            return;
        }
        running.clone_into(&mut logged);
        if running.is_empty() {
            tracing::info!("stop: all operations have finished");
        } else {
            tracing::info!("stop: waiting for {}", format::list(running));
        }
    }
}

/// Whether a script of a transfer driver runs in the pod, other than one that measures a datastore.
pub async fn is_transferring() -> bool {
    let is_transfer =
        |argument: &str| argument.starts_with("/var/lib/one/remotes/tm/") && !argument.contains("/monitor");
    let scan = move || {
        let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
        let mut commands =
            processes.filter_map(|process| fs::read_to_string(process.path().join("cmdline")).ok());
        commands.any(|command| command.split('\0').any(is_transfer))
    };
    tokio::task::spawn_blocking(scan).await.unwrap_or(false)
}
