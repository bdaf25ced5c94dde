//! What only callers of earlier releases need.

use onepod_settings::Restore;

use crate::create::{Backups, Origin};
use crate::error::BackupError;
use crate::installation::requests::{RequestState, Requests};
pub use crate::{
    create::status as report,
    installation::{replacement, requests, restore_marker as record, store as memory},
    repository::{drill_results as results, list, select},
    restore::{decision, install_files as place, secrets},
};

impl Backups {
    #[doc(hidden)]
    pub async fn create(&self, origin: Origin) -> Result<(), String> {
        self.back_up(origin).await.map_err(|error| error.to_string())
    }

    #[doc(hidden)]
    pub async fn check(&self) -> Result<(), String> {
        self.prune_and_check().await.map_err(|error| error.to_string())
    }
}

impl Requests {
    #[doc(hidden)]
    pub fn standing(&self, request: &Restore) -> RequestState {
        self.state_of(request)
    }
}

impl BackupError {
    #[doc(hidden)]
    pub fn is_of_server(&self) -> bool {
        self.is_database_error()
    }
}
