//! Continues a recovery beside the running oned, and shows it in the status.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use onepod_database::counters;
use onepod_database::ids::{self, NETWORKS, SECURITY_GROUPS};
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::{Settings, federation};
use onepod_status::guests::GuestsView;
use onepod_status::{ServiceState, StatusBoard};

use crate::difference::DifferenceKind;
use crate::record::Record;
use crate::{FrontEnd, examine, orders, protect};

/// The pause between two examinations.
const INTERVAL: Duration = Duration::from_secs(30);

/// For so many seconds after a restore, a host that is added is examined too: it may have been added before, after the backup.
const MIN_RECOVERY_SECONDS: i64 = 7 * 86_400;

/// Runs until the recovery has ended, and returns at once without a recovery and without orders on hold. `settings` has the database's current password.
pub async fn watch(settings: impl Fn() -> Settings, paths: &Paths, tools: &Tools, board: &StatusBoard) {
    let mut examined = None;
    let mut last_error = None;
    while federation::is_single(paths) {
        let settings = settings();
        let pause = match step(&mut examined, FrontEnd::new(&settings, paths, tools), board).await {
            Ok(None) => return,
            Ok(Some(pause)) => pause,
            Err(error) => {
                let text = error.to_string();
                if last_error.replace(text.clone()).as_ref() != Some(&text) {
                    tracing::warn!("recovery: cannot compare the guests with the database: {text}");
                }
                BEAT
            }
        };
        tokio::time::sleep_until(wakeups::next(pause)).await;
    }
}

/// Returns the pause before the next step, or `None` after the last.
async fn step(
    examined: &mut Option<Instant>,
    front_end: FrontEnd<'_>,
    board: &StatusBoard,
) -> Result<Option<Duration>, BoxError> {
    let FrontEnd { settings, paths, .. } = front_end;
    let _lock = Record::lock(paths).await?;
    let mut stored = Record::load(front_end).await?;
    if stored.is_none() && examined.is_none() {
        stored = record_of_held_orders(front_end).await?;
    }
    let Some(mut record) = stored else {
        publish(&Record::default(), front_end, board).await?;
        return Ok(None);
    };
    if examined.is_none() {
        // Development build 6 stores the record without this list.
        orders::refresh(&mut record, front_end).await?;
        record.store(Vec::new(), front_end).await?;
        publish(&record, front_end, board).await?;
        // Owners wait for the guests that the start had no time to compare.
        *examined = record.unverified.is_empty().then(Instant::now);
    }
    // oned gives each driver 10 s to start, which many ssh clients beside it can use up.
    if examined.is_none_or(|time| time.elapsed() >= INTERVAL) && is_oned_ready(board) {
        let outcome = examine::repeat(&mut record, &[], front_end).await;
        *examined = Some(Instant::now());
        let evidence = outcome?.evidence;
        let mut pools = ids::own_pools(paths)?;
        let own = counters::read(settings, paths).await?;
        pools.retain(|pool| evidence.exceeds(&own, &[pool]));
        ids::reserve(&pools, evidence, settings, paths).await?;
    } else if !record.differences.is_empty() {
        // A network that was just created can have the address of a guest.
        protect::hold_addresses(&mut record, front_end).await?;
    }
    publish(&record, front_end, board).await?;
    let is_old = Timestamp::now().as_second() - record.since > MIN_RECOVERY_SECONDS;
    if is_old && record.is_settled() && !has_dismissed_operations(&record, front_end).await? {
        Record::remove(front_end).await?;
    }
    Ok(Some(
        if record.differences.is_empty() && record.unverified.is_empty() && record.waiting.is_empty() {
            BEAT * 8
        } else {
            BEAT
        },
    ))
}

/// Development build 6 ends a recovery after a week, whatever waits. The new record ends with the last decision, and asks no host.
async fn record_of_held_orders(front_end: FrontEnd<'_>) -> Result<Option<Record>, BoxError> {
    let mut record = Record {
        since: Timestamp::now().as_second() - MIN_RECOVERY_SECONDS,
        ..Record::default()
    };
    if orders::waiting(&record, front_end).await?.is_empty() {
        return Ok(None);
    }
    let hosts = front_end
        .rows
        .select(["oid", "name"], "host_pool", "TRUE")
        .await?;
    record.examined.extend(hosts.into_values());
    Ok(Some(record))
}

fn is_oned_ready(board: &StatusBoard) -> bool {
    board
        .services()
        .iter()
        .any(|service| service.name == "oned" && service.state == ServiceState::Ready)
}

/// Without the record, `onepod recover` would advise the retry of such an operation.
async fn has_dismissed_operations(record: &Record, front_end: FrontEnd<'_>) -> Result<bool, BoxError> {
    Ok(front_end
        .vms(&record.dismissed)
        .await?
        .values()
        .any(|vm| vm.operation.is_some()))
}

async fn publish(record: &Record, front_end: FrontEnd<'_>, board: &StatusBoard) -> Result<(), BoxError> {
    let file = front_end.paths.unexamined_hosts();
    // An offline host is not among the silent ones, and can be enabled at any time.
    let hosts = if record.since > 0 {
        front_end
            .rows
            .select(["oid", "name"], "host_pool", "TRUE")
            .await?
    } else {
        BTreeMap::new()
    };
    let unexamined = hosts.values().filter(|name| !record.examined.contains(*name));
    let names: String = unexamined.flat_map(|name| [name, "\n"]).collect();
    if files::read(&file)?.unwrap_or_default() != names.as_bytes() {
        files::write(&file, names.as_bytes(), 0o600)?;
    }
    board.set_guests(view(record, front_end).await?);
    Ok(())
}

async fn view(record: &Record, front_end: FrontEnd<'_>) -> Result<GuestsView, BoxError> {
    let mut view = GuestsView::default();
    view.recovery_open = record.since > 0;
    for difference in &record.differences {
        let ids = match difference.kind {
            DifferenceKind::Unknown => &mut view.unknown,
            DifferenceKind::Moved => &mut view.moved,
            DifferenceKind::Changed => &mut view.changed,
            DifferenceKind::Missing => &mut view.missing,
        };
        ids.push(difference.guest.id);
    }
    view.unverified = record.unverified.iter().copied().collect();
    view.unreadable = record.unreadable.names();
    view.waiting.clone_from(&record.waiting);
    view.silent_hosts = record.silent.len();
    view.remarks = record.remarks.values().flatten().count();
    let counters = counters::read(front_end.settings, front_end.paths).await?;
    let is_long = |pool: &&str| counters.get(*pool) > Some(&ids::limit(pool));
    view.long_ids = [NETWORKS, SECURITY_GROUPS]
        .into_iter()
        .filter(is_long)
        .map(str::to_owned)
        .collect();
    Ok(view)
}
