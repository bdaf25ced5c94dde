//! Continues a recovery beside the running oned, and shows it in the status.

use std::time::{Duration, Instant};

use jiff::Timestamp;
use onepod_database::counters;
use onepod_database::ids::{self, NETWORKS, SECURITY_GROUPS};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::{Settings, federation};
use onepod_status::StatusBoard;
use onepod_status::guests::GuestsView;

use crate::compare::Kind;
use crate::record::Record;
use crate::{FrontEnd, examine};

/// The pause between two examinations.
const INTERVAL: Duration = Duration::from_secs(30);

/// For so many seconds after a restore, a host that is added is examined too: it may have been added before, after the backup.
const MIN_RECOVERY_SECONDS: i64 = 7 * 86_400;

/// Runs until the recovery has ended, and returns at once without a recovery. `settings` has the database's current password.
pub async fn watch(settings: impl Fn() -> Settings, paths: &Paths, tools: &Tools, board: &StatusBoard) {
    let mut examined = Instant::now();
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
    examined: &mut Instant,
    front_end: FrontEnd<'_>,
    board: &StatusBoard,
) -> Result<Option<Duration>, BoxError> {
    let FrontEnd { settings, paths, .. } = front_end;
    let _lock = Record::lock(paths).await?;
    let Some(mut record) = Record::load(front_end).await? else {
        board.set_guests(view(&Record::default(), front_end).await?);
        return Ok(None);
    };
    if examined.elapsed() >= INTERVAL {
        let outcome = examine::repeat(&mut record, &[], front_end).await;
        *examined = Instant::now();
        let evidence = outcome?.evidence;
        let mut pools = ids::own_pools(paths)?;
        let own = counters::read(settings, paths).await?;
        pools.retain(|pool| evidence.exceeds(&own, &[pool]));
        ids::reserve(&pools, evidence, settings, paths).await?;
    } else if !record.differences.is_empty() {
        // A network that was just created can have the address of a guest.
        examine::conclude(&mut record, front_end).await?;
    }
    board.set_guests(view(&record, front_end).await?);
    if record.is_settled() && Timestamp::now().as_second() - record.since > MIN_RECOVERY_SECONDS {
        Record::remove(front_end).await?;
        return Ok(None);
    }
    Ok(Some(if record.differences.is_empty() {
        BEAT * 8
    } else {
        BEAT
    }))
}

async fn view(record: &Record, front_end: FrontEnd<'_>) -> Result<GuestsView, BoxError> {
    let mut view = GuestsView::default();
    for difference in &record.differences {
        let ids = match difference.kind {
            Kind::Unknown => &mut view.unknown,
            Kind::Moved => &mut view.moved,
            Kind::Changed => &mut view.changed,
            Kind::Missing => &mut view.missing,
        };
        ids.push(difference.guest.id);
    }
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
