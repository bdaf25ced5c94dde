//! Why a request of the proxy to the server has failed.

use std::io;

use mysql_async::{Error, ServerError};

use super::packet::{not_mysql, server_error};
use crate::connection::server::MySqlError;

#[derive(Debug)]
pub(crate) enum UpstreamError {
    /// With the server's packet.
    Rejected(Vec<u8>),
    Failed(MySqlError),
}

impl UpstreamError {
    pub(crate) fn is_wrong_password(&self) -> bool {
        let Self::Rejected(payload) = self else {
            return false;
        };
        matches!(
            server_error(payload).map(from_server),
            Some(MySqlError::LoginRejected)
        )
    }
}

impl From<MySqlError> for UpstreamError {
    fn from(error: MySqlError) -> Self {
        Self::Failed(error)
    }
}

impl From<io::Error> for UpstreamError {
    fn from(error: io::Error) -> Self {
        Self::Failed(error.into())
    }
}

impl From<UpstreamError> for MySqlError {
    fn from(error: UpstreamError) -> Self {
        match error {
            UpstreamError::Failed(error) => error,
            UpstreamError::Rejected(payload) => {
                server_error(&payload).map_or_else(|| not_mysql().into(), from_server)
            }
        }
    }
}

pub(crate) fn from_server(error: ServerError) -> MySqlError {
    Error::Server(error).into()
}
