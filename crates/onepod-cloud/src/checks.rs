//! The checks of the status that need repeated looks. They read the database and make no call, so they also see what oned has lost.

use std::time::{Duration, Instant};

use onepod_database::activity;
use onepod_os::error::BoxError;
use onepod_os::log::Log;
use onepod_os::paths::Paths;
use onepod_os::process::drivers;
use onepod_os::wakeups;
use onepod_settings::Settings;
use onepod_status::checks::ProgressView;
use onepod_status::{ServiceState, StatusBoard};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, sleep_until};

mod ages;
mod files;
mod progress;
mod trends;

/// 16 s.
const INTERVAL: Duration = wakeups::BEAT.saturating_mul(4);

/// The pause after a check is this many times as long as the check, which bounds its share of a core in a large cloud.
const PAUSE_FACTOR: u32 = 250;

/// Runs until it is dropped. `settings` has the database's current password. A file server that hangs delays only the check of the files.
pub async fn watch(settings: impl Fn() -> Settings, paths: &Paths, board: &StatusBoard, log: &Log) {
    tokio::join!(
        watch_progress(&settings, paths, board),
        files::watch(&settings, paths, board),
        trends::watch(board, log)
    );
}

async fn watch_progress(settings: impl Fn() -> Settings, paths: &Paths, board: &StatusBoard) {
    let mut tracker = progress::Tracker::default();
    let mut failures = 0;
    loop {
        let started = Instant::now();
        let mut view = ProgressView::default();
        match working_oned(board) {
            None => tracker = progress::Tracker::default(),
            Some(oned) => match sample(oned, &settings(), paths).await {
                Ok(sample) => {
                    view = tracker.observe(sample, started);
                    failures = 0;
                }
                Err(error) => {
                    failures += 1;
                    view.has_failed = true;
                    if failures == 1 {
                        tracing::warn!("status: cannot check monitoring and operations: {error}");
                    }
                }
            },
        }
        board.update_checks(|checks| checks.progress = view);
        pause(started, Duration::from_mins(1)).await;
    }
}

/// The process id of a ready oned. A follower of OpenNebula's Raft and a quiesced zone neither monitor nor schedule.
fn working_oned(board: &StatusBoard) -> Option<u32> {
    let status = board.status();
    let is_follower = status
        .services
        .iter()
        .any(|service| service.state == ServiceState::Standby);
    let oned = status.services.iter().find(|service| service.name == "oned")?;
    oned.pid
        .filter(|_| oned.state == ServiceState::Ready && !is_follower && status.quiesced.is_none())
}

async fn sample(oned: u32, settings: &Settings, paths: &Paths) -> Result<progress::Sample, BoxError> {
    let monitord =
        oned_conf::Document::parse(onepod_os::files::read(&paths.monitord_conf())?.unwrap_or_default())?;
    Ok(progress::Sample {
        oned,
        vms: activity::states_of_unsettled_vms(settings, paths).await?,
        hosts: activity::last_monitored(settings, paths).await?,
        max_monitoring_age: progress::max_monitoring_age(&monitord),
        zombies: activity::zombies(settings, paths).await?,
        zombie_time: progress::zombie_time(&monitord),
        connections_percent: activity::used_connections(settings, paths).await?,
        drivers: spawn_blocking(move || drivers::idle_cpu_times(oned, &progress::DRIVERS)).await?,
    })
}

async fn pause(started: Instant, longest: Duration) {
    sleep(
        (started.elapsed() * PAUSE_FACTOR)
            .min(longest)
            .saturating_sub(INTERVAL),
    )
    .await;
    sleep_until(wakeups::next(INTERVAL)).await;
}
