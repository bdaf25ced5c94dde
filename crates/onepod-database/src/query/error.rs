//! The error that the clients for a server and for sqlite have in common.

use std::path::PathBuf;

use onepod_settings::MySql;

use crate::server::MySqlError;

/// Why a statement has failed, on a database server or in the file of sqlite.
#[derive(Debug, thiserror::Error)]
pub enum QueryError {
    #[error("{message}")]
    Server { message: String, cause: MySqlError },
    /// `cause` is not a `source`, because its own source only repeats the message as an error code.
    #[error("{}: {cause}", path.display())]
    File { path: PathBuf, cause: rusqlite::Error },
    #[error(transparent)]
    Task(#[from] tokio::task::JoinError),
}

impl MySqlError {
    /// Adds the server's address and the advice of [`Self::describe`].
    pub fn with_server(self, server: &MySql) -> QueryError {
        let message = self.describe(server);
        QueryError::Server { message, cause: self }
    }
}
