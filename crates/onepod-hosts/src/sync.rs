//! The pod's handle of the loop in `reconcile`, and the copy of the remotes for commands.

use std::sync::Arc;
use std::time::Duration;

use one_xmlrpc::Endpoint;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::Settings;
use onepod_status::StatusBoard;

use crate::directories::Directories;
pub use crate::reconcile::pod::Pod;
pub use crate::reconcile::requests::look_again;
use crate::reconcile::{self, Shared};
use crate::{HostName, repair};

pub struct HostSync {
    settings: Settings,
    shared: Arc<Shared>,
}

impl HostSync {
    pub fn new(settings: Settings, oned: Endpoint, paths: Paths, tools: Tools, board: StatusBoard) -> Self {
        Self {
            settings,
            shared: Arc::new(Shared::new(oned, paths, tools, board)),
        }
    }

    /// Runs the loop until it is dropped.
    pub async fn watch(&self, pod: &dyn Pod) {
        Box::pin(reconcile::run(&self.shared, pod)).await;
    }

    /// Has each host compared and repaired once, and waits for that. Without [`Self::watch`], it runs the loop for that long.
    pub async fn run(&self) -> Result<(), BoxError> {
        tokio::select! {
            () = self.shared.requests.pass() => {}
            () = self.watch(&self.settings) => {}
        }
        self.shared.expect_listing(Duration::ZERO)
    }

    /// Fails if the loop has not been able to list the hosts for a minute. The probes report shorter outages.
    pub fn health(&self) -> Result<(), BoxError> {
        self.shared.expect_listing(Duration::from_mins(1))
    }
}

/// Must precede [`super::register::restart_monitoring`] for a host that may have no remotes yet. Otherwise the driver's stop finds no
/// script there, and replaces the remotes while the start runs them. The host then stays in its first state for five minutes (seen with 7.4.0).
pub async fn copy_remotes(name: &HostName, paths: &Paths, tools: &Tools) -> Result<(), BoxError> {
    repair::copy_drivers(name, Directories::read(paths)?.drivers(), paths, tools).await
}
