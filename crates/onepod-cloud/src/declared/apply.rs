//! Makes the calls of a plan, and plans again until none is left.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use one_xmlrpc::{Client, Error, Zone};
use onepod_database::zone::{DECLARED, DELETED};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_planner::{Action, Argument, Call, Change, Declaration, Hold, Kind, Options, Plan};
use tokio::time::{Instant, sleep};

use super::read::{self, API_TIMEOUT};
use super::{DeclaredError, other_zones, probe};

/// New images whose servers are asked at the same time.
const CONCURRENT_IMAGES: usize = 4;

/// Between two plans while OpenNebula works. The time grows with the wait, because each plan reads all pools.
const POLL_INTERVALS: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(5));

const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

pub struct Apply<'a> {
    pub declaration: &'a Declaration,
    pub options: Options,
    /// How long to wait for OpenNebula's drivers, such as for a download.
    pub timeout: Duration,
    pub paths: &'a Paths,
    /// Gets a line for each change, and for a wait.
    pub progress: &'a dyn Fn(&str),
}

/// The last calls for each object, and their error.
type Attempts = BTreeMap<String, (Vec<Call>, Option<String>)>;

impl Apply<'_> {
    /// Returns what still differs. An object that fails holds up only those that refer to it.
    pub async fn run(mut self, client: &Client) -> Result<Plan, DeclaredError> {
        let client = &client.clone().with_timeout(API_TIMEOUT);
        let mut attempts = Attempts::new();
        let began = Instant::now();
        let mut next_report = PROGRESS_INTERVAL;
        loop {
            let lock = self.lock().await?;
            let zone = writable_zone(client).await?;
            let state = read::state(client, &zone, self.declaration, self.paths).await?;
            let mut plan = onepod_planner::plan(self.declaration, &state, self.options)?;
            if plan.deleted != state.deleted || plan.declared != state.recorded {
                let [deleted, declared] =
                    [&plan.deleted, &plan.declared].map(|digests| Vec::from_iter(digests.clone()).join(" "));
                let records = format!("{DELETED} = \"{deleted}\"\n{DECLARED} = \"{declared}\"");
                client.zone_update(zone.id, &records).await?;
            }
            self.options.retries_downloads = false;
            for change in &mut plan.changes {
                hold_repetition(change, &attempts);
            }
            let has_made_calls = self.execute(client, &plan, &mut attempts).await?;
            if has_made_calls {
                if state.follows_master && has_changed_vdc(&plan, &attempts) {
                    (self.progress)("waiting for the master's VDCs and ACLs");
                    other_zones::wait_for_grants(client).await?;
                }
                continue;
            }
            drop(lock);
            let mut busy = plan
                .changes
                .iter()
                .filter(|change| matches!(change.hold, Some(Hold::Busy(_))))
                .peekable();
            let is_busy = busy.peek().is_some();
            let elapsed = began.elapsed();
            if elapsed >= next_report {
                busy.for_each(|change| (self.progress)(&waiting(change, elapsed)));
                next_report = elapsed + PROGRESS_INTERVAL;
            }
            if !is_busy || elapsed >= self.timeout {
                plan.warnings
                    .extend(other_zones::quota_warnings(client, &state).await?);
                return Ok(plan);
            }
            sleep((elapsed / 5).clamp(POLL_INTERVALS.0, POLL_INTERVALS.1)).await;
        }
    }

    /// Two applies at once would both add a missing address range, and oned would accept that.
    async fn lock(&self) -> Result<File, DeclaredError> {
        let path = self.paths.declared_lock();
        let problem =
            |error: std::io::Error| DeclaredError::Other(format!("cannot lock {}: {error}", path.display()));
        let file = File::create(&path).map_err(problem)?;
        if file.try_lock().is_ok() {
            return Ok(file);
        }
        (self.progress)("waiting for another apply");
        let locked = tokio::task::spawn_blocking(move || file.lock().map(|()| file)).await;
        locked.map_err(std::io::Error::from).flatten().map_err(problem)
    }

    /// Returns whether there was a call to make. New images come when nothing else is left, because their servers can be slow.
    async fn execute(&self, client: &Client, plan: &Plan, attempts: &mut Attempts) -> Result<bool, Error> {
        let ready = plan
            .changes
            .iter()
            .filter(|change| change.hold.is_none() && !change.calls.is_empty());
        let (slow, quick): (Vec<_>, Vec<_>) = ready.partition(|change| change.is_slow());
        let has_calls = !slow.is_empty() || !quick.is_empty();
        // One at a time, so that the ids follow from the file.
        let (changes, concurrency) = if quick.is_empty() {
            (slow, CONCURRENT_IMAGES)
        } else {
            (quick, 1)
        };
        let run = async |change| (change, make_calls(client, change).await);
        let mut results = stream::iter(changes).map(run).buffer_unordered(concurrency);
        while let Some((change, result)) = results.next().await {
            let error = match result {
                Ok(()) => None,
                Err(DeclaredError::Api(error)) if error.is_transport() && !change.is_slow() => {
                    return Err(error);
                }
                Err(error) => Some(self.declaration.hide_secrets(&error.to_string())),
            };
            if error.is_none() {
                (self.progress)(&done(change));
            }
            attempts.insert(change.path.clone(), (change.calls.clone(), error));
        }
        Ok(has_calls)
    }
}

async fn writable_zone(client: &Client) -> Result<Zone, DeclaredError> {
    if !client.raft_state().await?.leads() {
        return Err(DeclaredError::Paused("another server leads this zone"));
    }
    let zone = client.own_zone().await?;
    if !zone.is_enabled {
        return Err(DeclaredError::Paused("the zone is quiesced or disabled"));
    }
    Ok(zone)
}

fn has_changed_vdc(plan: &Plan, attempts: &Attempts) -> bool {
    plan.changes.iter().any(|change| {
        change.kind == Kind::Vdc
            && change.hold.is_none()
            && matches!(attempts.get(&change.path), Some((_, None)))
    })
}

/// Calls that have failed, or that had no effect, are not made again in this run.
fn hold_repetition(change: &mut Change, attempts: &Attempts) {
    if let Some((calls, error)) = attempts.get(&change.path)
        && *calls == change.calls
    {
        let ignored = || {
            format!(
                "OpenNebula accepts the change, but does not keep {}: remove it",
                format::list(&change.keys())
            )
        };
        change.hold = Some(Hold::Failed(error.clone().unwrap_or_else(ignored)));
    }
}

async fn make_calls(client: &Client, change: &Change) -> Result<(), DeclaredError> {
    if let Some(url) = &change.url {
        probe::url(url.clone()).await?;
    }
    let random = format::hexadecimal(&rand::random::<[u8; 32]>());
    for call in &change.calls {
        let arguments = call.arguments.iter().map(|argument| match argument {
            Argument::Int(number) => one_xmlrpc::Argument::Int(*number),
            Argument::Ints(numbers) => one_xmlrpc::Argument::Ints(numbers),
            Argument::Bool(is) => one_xmlrpc::Argument::Bool(*is),
            Argument::Text(text) => one_xmlrpc::Argument::Text(text),
            Argument::RandomPassword => one_xmlrpc::Argument::Text(&random),
        });
        client
            .execute(call.method, &arguments.collect::<Vec<_>>())
            .await?;
    }
    Ok(())
}

fn done(change: &Change) -> String {
    match change.action {
        Action::Create => format!("{}: created", change.path),
        Action::Update => format!("{}: changed {}", change.path, change.keys().join(", ")),
        Action::Delete => format!("{}: deleted", change.path),
        Action::Retry if change.kind == Kind::Network => {
            format!("{}: it had failed, and is replaced", change.path)
        }
        Action::Retry => format!("{}: the download has failed, and is repeated", change.path),
    }
}

/// oned knows nothing of a download's progress. In a datastore on the front-end, the files that grow show it.
fn waiting(change: &Change, elapsed: Duration) -> String {
    let files = change
        .download
        .iter()
        .filter_map(|directory| fs::read_dir(directory).ok())
        .flatten();
    let files = files
        .filter_map(|entry| entry.ok()?.metadata().ok())
        .filter(fs::Metadata::is_file);
    let is_growing = |file: &fs::Metadata| {
        file.modified()
            .is_ok_and(|time| time.elapsed().unwrap_or_default() < PROGRESS_INTERVAL)
    };
    let received = match files.filter(is_growing).map(|file| file.len()).sum() {
        0 => String::new(),
        bytes => format!(", {} in its datastore", format::bytes(bytes)),
    };
    let reason = change.hold.as_ref().map_or_default(Hold::reason);
    format!("{}: {reason} ({} s{received})", change.path, elapsed.as_secs())
}
