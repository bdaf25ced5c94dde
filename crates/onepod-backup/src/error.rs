//! Why a backup, a restore or `onepod import` has failed.

use onepod_database::QueryError;
use onepod_database::mysql::MySqlError;
use onepod_os::error::BoxError;
use onepod_os::files::FileError;
use onepod_os::files::versioned::FormatError;
use onepod_os::process::tool::ToolError;
use onepod_settings::{ConfigErrors, MySql};

use crate::repository::select::SelectError;

#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The database server has failed to read or write the row in which onepod stores the database's identity
    /// (`Installation`). A retry may succeed.
    #[error("{0}")]
    Database(#[source] QueryError),
    #[error("{0}")]
    Other(#[from] BoxError),
}

impl BackupError {
    pub fn new(text: impl Into<String>) -> Self {
        Self::Other(text.into().into())
    }

    pub(crate) fn of_server(error: MySqlError, server: &MySql) -> Self {
        Self::Database(error.with_server(server))
    }

    pub fn is_database_error(&self) -> bool {
        matches!(self, Self::Database(_))
    }
}

/// Lets `?` convert errors of these types to [`BackupError::Other`], which keeps them as its source.
macro_rules! convert_to_other {
    ($($cause:ty),*) => {$(
        impl From<$cause> for BackupError {
            fn from(cause: $cause) -> Self {
                Self::Other(cause.into())
            }
        }
    )*};
}

pub(crate) use convert_to_other;

convert_to_other! { ConfigErrors, FileError, FormatError, QueryError, SelectError, String, ToolError }
convert_to_other! { serde_json::Error, std::io::Error, tempfile::PersistError, tokio::task::JoinError }
