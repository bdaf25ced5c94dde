//! Waits for the operations of OpenNebula's drivers while the pod stops, because the next oned would not continue them.
//!
//! The pod is not ready by then, so clients start no new ones. The zone stays enabled: a kill must not leave it disabled.

use std::fs;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use one_xmlrpc::Endpoint;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::{Database, auth, federation};
use onepod_status::OperationView;
use tokio::time::{Instant, sleep};

use crate::operations;
use crate::recover::Interrupted;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Operations that were seen count as running for this long without an answer of oned.
const MAX_SILENCE: Duration = Duration::from_secs(30);

pub struct Settle {
    oned: Endpoint,
    paths: Paths,
    database: Database,
    interrupted: Interrupted,
    /// What the log has named last; several services wait at the same time.
    logged: Mutex<Vec<OperationView>>,
}

impl Settle {
    pub fn new(oned: Endpoint, paths: Paths, database: Database, interrupted: Interrupted) -> Self {
        Self {
            oned,
            paths,
            database,
            interrupted,
            logged: Mutex::default(),
        }
    }

    /// Returns at once if no driver works, with whether oned has confirmed that. The caller limits the time.
    pub async fn wait(&self) -> bool {
        let mut last_seen = None;
        loop {
            if let Some(running) = self.running().await {
                self.log(&running);
                if running.is_empty() {
                    return true;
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

    fn log(&self, running: &[OperationView]) {
        let mut logged = self.logged.lock().unwrap_or_else(PoisonError::into_inner);
        if *logged == running {
            return;
        }
        running.clone_into(&mut logged);
        let names: Vec<String> = running.iter().map(ToString::to_string).collect();
        if names.is_empty() {
            tracing::info!("stop: all operations have finished");
        } else {
            tracing::info!("stop: waiting for {}", format::list(&names));
        }
    }
}

/// Whether a script of a transfer driver runs in the pod, other than one that measures a datastore.
async fn is_transferring() -> bool {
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
