//! Deletes old virtual machines and history records with the vendor's `onedb`, which sends its statements through oned's API,
//! the folders of those machines, and finished services of OneFlow.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::sync::Arc;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use one_objects::service;
use one_xmlrpc::Argument::Int;
use one_xmlrpc::{Client, Element, Endpoint};
use onepod_database::growth;
use onepod_os::error::BoxError;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Tool, Tools};
use onepod_settings::{Settings, auth};
use tokio::sync::Mutex;

mod folders;

/// The timer has the limit.
const TIMEOUT: Duration = Duration::from_hours(24);

/// For a call. The list of all services has no pages.
const SERVICES_TIMEOUT: Duration = Duration::from_mins(5);

/// A virtual machine without a time of its end has the time 0, and is of any age.
const START: &str = "1970-01-02 00:00:00 UTC";

/// `purge-history` changes a virtual machine with several calls, and oned cannot load one that it has left half-way. So it is not
/// cancelled with its timer, and a stop waits for it.
#[derive(Debug, Default)]
pub struct HistoryPurge(Arc<Mutex<()>>);

impl HistoryPurge {
    pub async fn wait(&self) {
        if self.0.try_lock().is_err() {
            tracing::info!("stop: waiting for the purge of the history");
            drop(self.0.lock().await);
        }
    }

    async fn run(
        &self,
        work: impl Future<Output = Result<(), BoxError>> + Send + 'static,
    ) -> Result<(), BoxError> {
        let running = Arc::clone(&self.0).lock_owned().await;
        let finish = async move {
            let _running = running;
            work.await
        };
        tokio::spawn(finish).await?
    }
}

pub async fn run(
    settings: &Settings,
    oned: &Endpoint,
    paths: &Paths,
    tools: &Tools,
    history: &HistoryPurge,
) -> Result<(), BoxError> {
    let Some(purge) = settings.purge() else {
        return Ok(());
    };
    let client = auth::log_in(oned, None, paths).await?;
    if !client.own_zone().await?.is_enabled {
        return Err("nothing was purged, because the zone is quiesced or disabled".into());
    }
    let age = SignedDuration::from_hours(24 * i64::from(purge.after_days));
    let cutoff = Timestamp::now().checked_sub(age)?;
    let end = cutoff.strftime("%Y-%m-%d %H:%M:%S UTC").to_string();

    let before = growth::finished_vms(settings, paths).await?;
    tracing::info!("purge: looking at {before} terminated virtual machines for those from before {end}");
    let ids = growth::vm_ids(settings, paths).await?;
    onedb("purge-done", &end, paths, tools).await?;
    let after = growth::finished_vms(settings, paths).await?;
    let deleted = usize::try_from(before.saturating_sub(after))?;
    let deleted = format::count(deleted, "virtual machine", "virtual machines");
    tracing::info!("purge: deleted {deleted}; {after} terminated ones remain");
    // A folder that cannot be removed fails the timer only after the rest of the purge.
    let folders = remove_folders(ids, cutoff, settings, paths).await;

    if purge.includes_history {
        let before = growth::history_records(settings, paths).await?;
        tracing::info!("purge: shortening the history of the remaining virtual machines");
        let own_paths = paths.clone();
        let tools = tools.clone();
        history
            .run(async move { onedb("purge-history", &end, &own_paths, &tools).await })
            .await?;
        let after = growth::history_records(settings, paths).await?;
        tracing::info!("purge: the history had {before} records, and has {after} now");
    }
    // Last, so that a service that cannot be deleted does not keep the virtual machines from being purged.
    let services = delete_finished_services(&client.with_timeout(SERVICES_TIMEOUT), cutoff).await?;
    tracing::info!(
        "purge: deleted {}",
        format::count(services, "finished service", "finished services")
    );
    folders
}

/// `before` has the ids of the virtual machines from before the purge.
async fn remove_folders(
    before: BTreeSet<u32>,
    cutoff: Timestamp,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BoxError> {
    let purge = folders::Purge {
        before,
        last_id: growth::last_vm_id(settings, paths).await?,
        after: growth::vm_ids(settings, paths).await?,
        cutoff,
    };
    let paths = paths.clone();
    let count = tokio::task::spawn_blocking(move || purge.remove_folders(&paths)).await??;
    tracing::info!(
        "purge: removed {} of virtual machines",
        format::count(count, "folder", "folders")
    );
    Ok(())
}

/// Deletes the documents of services in the state DONE, and returns their number. Older releases of OneFlow left a deleted service in
/// that state; 7.0.2 and 7.4.0 delete its document at once. The vendor's `oneflow purge-done` ignores the age of a service.
async fn delete_finished_services(client: &Client, end: Timestamp) -> Result<usize, BoxError> {
    let mut ids = Vec::new();
    let visit = |document: Element| {
        let body: serde_json::Value =
            serde_json::from_str(document.text_at("TEMPLATE/BODY")).unwrap_or_default();
        // The last line of its log is that of the change to DONE.
        let finished = body["log"]
            .as_array()
            .and_then(|log| log.last()?["timestamp"].as_i64());
        if body["state"] == service::State::Done.number()
            && finished.is_some_and(|time| time < end.as_second())
        {
            ids.extend(document.text_at("ID").parse::<i32>());
        }
    };
    client
        .elements(
            "one.documentpool.info",
            &[-2, -1, -1, service::DOCUMENT_TYPE].map(Int),
            visit,
        )
        .await?;
    for id in &ids {
        client.execute("one.document.delete", &[Int(*id)]).await?;
    }
    Ok(ids.len())
}

async fn onedb(command: &str, end: &str, paths: &Paths, tools: &Tools) -> Result<(), BoxError> {
    // Its progress is one endless line.
    let mut output = tempfile::tempfile()?;
    let tool = Tool {
        arguments: [command, "--start", START, "--end", end].map(Into::into).into(),
        stdout: Some(output.try_clone()?.into()),
        ..Tool::new("onedb", paths.root().join("usr/bin/onedb"), TIMEOUT)
    };
    let ended = tool::run(tools, tool).await?;
    if let Some(message) = exception(&last_output(&mut output)?) {
        return Err(format!("onedb {command} failed with an exception; its last lines:\n  {message}").into());
    }
    Ok(ended.success()?)
}

fn last_output(file: &mut File) -> io::Result<String> {
    const MAX_BYTES: u64 = 16 << 10;
    let mut bytes = Vec::new();
    file.seek(io::SeekFrom::Start(
        file.metadata()?.len().saturating_sub(MAX_BYTES),
    ))?;
    file.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// After an exception, `purge-history` prints the message and a backtrace, and exits with 0 (7.0.2 to 7.4.0, `src/onedb/onedb`).
fn exception(output: &str) -> Option<&str> {
    let (before, _) = output.split_once("\n[\"")?;
    before.rsplit('\r').next()
}

#[test]
fn an_exception_is_found_after_the_progress() {
    let progress = "1/2 50.0%\r2/2 100.0%\r";
    let failed = format!(
        "{progress}Error updating record: no\n[\"/usr/lib/one/ruby/onedb/onedb_live.rb:85:in `db_exec'\"]\n"
    );
    assert_eq!(exception(&failed), Some("Error updating record: no"));
    assert_eq!(exception(progress), None);
}

#[cfg(test)]
#[tokio::test]
async fn a_stop_waits_for_the_history_of_a_cancelled_timer() {
    use futures_util::FutureExt as _;

    let history = HistoryPurge::default();
    let (finish, finished) = tokio::sync::oneshot::channel();
    assert!(
        history
            .run(async { Ok(finished.await?) })
            .now_or_never()
            .is_none()
    );
    assert!(history.wait().now_or_never().is_none());
    finish.send(()).unwrap();
    history.wait().await;
}
