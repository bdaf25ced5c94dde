//! Gives the commands that stop oned the terminal, and the supervisor of this container.

use std::fs::File;
use std::time::{Duration, Instant};

use one_xmlrpc::Client;
use onepod_cloud::{operations, settle};
use onepod_federation::commands::FrontEnd;
use onepod_health::control::Restarted;
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_status::ServiceState;
use onepod_supervisor::hold;

use crate::commands::{Failure, pod_status, print, print_error, quiesce, restart};

/// How long a command waits for running operations before it restarts oned.
const OPERATIONS_TIMEOUT: Duration = Duration::from_mins(10);

const RESTART_TIMEOUT: Duration = Duration::from_mins(5);

pub(super) struct LocalFrontEnd<'a> {
    pub(super) settings: &'a Settings,
    pub(super) paths: &'a Paths,
}

pub(super) struct Hold {
    lock: File,
    restarted: Restarted,
}

impl FrontEnd for LocalFrontEnd<'_> {
    type Hold = Hold;

    fn settings(&self) -> &Settings {
        self.settings
    }

    fn paths(&self) -> &Paths {
        self.paths
    }

    fn progress(&self, line: &str) {
        print(&format!("{line}\n"));
    }

    fn warn(&self, warning: &str) {
        print_error(&format!("warning: {warning}"));
    }

    async fn wait_until_idle(&self, oned: &Client) -> Result<(), BoxError> {
        let running = async || {
            let mut running = operations::all(oned).await?;
            // Such a virtual machine has no driver of its own: it waits for an image, which is listed too.
            running.retain(|operation| operation.state != "CLONING");
            // No driver ends an operation of an earlier oned, unless somebody has retried it: it then has the same state as before.
            if !running.is_empty()
                && !settle::is_transferring().await
                && let Some(interrupted) = pod_status(&self.paths.control())
                    .await
                    .and_then(|status| status.interrupted)
            {
                running.retain(|operation| !interrupted.operations.contains(operation));
            }
            Ok(running)
        };
        quiesce::wait(running, OPERATIONS_TIMEOUT, false).await
    }

    async fn restart_oned(&self) -> Result<(), BoxError> {
        let began = Instant::now();
        let restarted = restart::request("oned", RESTART_TIMEOUT, self.paths)
            .await
            .map_err(Failure::into_error)?;
        restart::wait_ready(&restarted, began, RESTART_TIMEOUT, self.paths)
            .await
            .map_err(Failure::into_error)
    }

    async fn stop_oned(&self) -> Result<Hold, BoxError> {
        let lock = files::wait_for_lock(&hold::file("oned", self.paths))?;
        let restarted = restart::request("oned", RESTART_TIMEOUT, self.paths)
            .await
            .map_err(Failure::into_error)?;
        Ok(Hold { lock, restarted })
    }

    async fn is_oned_held(&self) -> Result<bool, BoxError> {
        let oned = restart::find(&self.paths.control(), "oned")
            .await
            .map_err(Failure::into_error)?;
        Ok(oned.state == ServiceState::Starting)
    }

    async fn start_oned(&self, hold: Hold) -> Result<(), BoxError> {
        drop(hold.lock);
        restart::wait_ready(&hold.restarted, Instant::now(), RESTART_TIMEOUT, self.paths)
            .await
            .map_err(Failure::into_error)
    }

    async fn detach(&self) -> Result<(), BoxError> {
        onepod_prepare::federation::detach(self.settings, self.paths).await
    }
}
