//! The error that the clients for a server and for sqlite have in common.

use std::path::PathBuf;

use onepod_os::quotations;
use onepod_settings::MySql;

use crate::connection::server::MySqlError;

/// Why a statement has failed, on a database server or in the file of sqlite.
#[derive(Debug, thiserror::Error)]
pub enum QueryError {
    #[error("{message}")]
    Server { message: String, cause: MySqlError },
    /// `cause` is not a `source`, because its own source only repeats the message as an error code.
    #[error("{}: {}", path.display(), without_statement(cause))]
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

/// rusqlite repeats a statement that it cannot parse, with its values.
fn without_statement(error: &rusqlite::Error) -> String {
    match error {
        rusqlite::Error::SqlInputError { error, msg, .. } => {
            format!("{} ({error})", quotations::before_quotation(msg))
        }
        other => other.to_string(),
    }
}

#[test]
fn an_error_of_sqlite_has_no_value_of_its_statement() {
    let database = rusqlite::Connection::open_in_memory().unwrap();
    let cause = database
        .execute("SELECT 'canary' 'canary' 'canary'", [])
        .unwrap_err();
    assert!(cause.to_string().contains("canary"), "{cause}");
    let path = PathBuf::from("one.db");
    let message = QueryError::File { path, cause }.to_string();
    assert!(message.starts_with("one.db: near (omitted)"), "{message}");
    assert!(!message.contains("canary"), "{message}");
}
