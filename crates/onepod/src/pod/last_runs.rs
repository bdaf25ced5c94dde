//! Passes the last runs of the timers from one front-end to the next, through the database. With its own volume alone, a successor
//! would repeat the check of the backups, or miss a backup that was due while no front-end was active.

use onepod_database::installation::{self as row, Detail};
use onepod_os::error::BoxError;
use onepod_os::files::versioned;
use onepod_os::paths::Paths;
use onepod_settings::{Database, MySql, Settings};
use onepod_status::StatusBoard;
use onepod_supervisor::services::Config;
use onepod_supervisor::timers::last_runs::LastRuns;

pub(super) struct SharedRuns {
    server: MySql,
    paths: Paths,
    names: Vec<String>,
}

impl SharedRuns {
    /// `None` for a single front-end.
    pub(super) fn new(settings: &Settings, config: &Config, paths: &Paths) -> Option<Self> {
        let Database::MySql(server) = settings.database() else {
            return None;
        };
        settings.has_standby().then(|| Self {
            server: server.clone(),
            paths: paths.clone(),
            names: config.cron_timers(),
        })
    }

    /// Must end before the supervisor reads the files.
    pub(super) async fn take_over(&self) {
        if let Err(error) = self.load().await {
            tracing::warn!("timers may repeat the runs of the last front-end: {error}");
        }
    }

    /// Never returns. The start of any timer also repeats a write that has failed.
    pub(super) async fn publish(self, board: StatusBoard) {
        let mut published = LastRuns::default();
        loop {
            board.timer_started().await;
            let runs = LastRuns::read(&self.paths, &self.names);
            if runs != published {
                match self.save(&runs).await {
                    Ok(()) => published = runs,
                    Err(error) => tracing::warn!("the next front-end may repeat the runs of timers: {error}"),
                }
            }
        }
    }

    async fn load(&self) -> Result<(), BoxError> {
        let text = row::read_detail(&self.server, Detail::TimerRuns)
            .await
            .map_err(|error| error.with_server(&self.server))?;
        if let Some(text) = text {
            versioned::parse::<LastRuns>(text.as_bytes())?.adopt(&self.paths, &self.names)?;
        }
        Ok(())
    }

    async fn save(&self, runs: &LastRuns) -> Result<(), BoxError> {
        let server = self.server.clone().with_reloaded_password();
        row::write_detail(&server, Detail::TimerRuns, &versioned::to_json(runs)?)
            .await
            .map_err(|error| error.with_server(&server).into())
    }
}
