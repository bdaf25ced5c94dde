//! Tells the failures that can pass by themselves from those that need an administrator.

use onepod_database::QueryError;
use onepod_database::mysql::MySqlError::{ConnectionRefused, HostUnknown, TimedOut};
use onepod_os::error::{BoxError, find_cause};

/// Why a zone cannot take its role.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RoleError {
    /// The master does not answer, so waiting may help.
    #[error("{0}")]
    MasterUnreachable(#[source] BoxError),
    /// The zone's own database could not be read, so it is unknown whether the role fits.
    #[error("{0}")]
    Database(#[source] BoxError),
    /// The same settings would fail again.
    #[error("{0}")]
    Refused(#[source] BoxError),
}

impl RoleError {
    pub fn into_cause(self) -> BoxError {
        match self {
            Self::MasterUnreachable(cause) | Self::Database(cause) | Self::Refused(cause) => cause,
        }
    }
}

impl From<BoxError> for RoleError {
    fn from(error: BoxError) -> Self {
        if is_unreachable(&error) {
            Self::MasterUnreachable(error)
        } else if find_cause::<QueryError>(&error).is_some() {
            Self::Database(error)
        } else {
            Self::Refused(error)
        }
    }
}

/// Whether a call has got no answer from oned, so that waiting may help.
pub fn is_unreachable(error: &BoxError) -> bool {
    find_cause(error).is_some_and(one_xmlrpc::Error::is_transport)
}

/// Whether an oned or the database server is away.
pub(crate) fn is_outage(error: &BoxError) -> bool {
    match find_cause(error) {
        Some(QueryError::Server { cause, .. }) => {
            matches!(cause, ConnectionRefused | HostUnknown(_) | TimedOut(_))
        }
        _ => is_unreachable(error),
    }
}

#[cfg(test)]
mod tests {
    use one_xmlrpc::{Client, Credentials};
    use onepod_os::error::Explain as _;
    use tokio::net::TcpSocket;

    use super::*;

    #[tokio::test]
    async fn an_explanation_does_not_turn_an_outage_into_a_refusal() {
        let not_listening = TcpSocket::new_v4().unwrap();
        not_listening.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let endpoint = format!("http://{}/RPC2", not_listening.local_addr().unwrap());
        let master = Client::new(endpoint.parse().unwrap(), Credentials::new("a", "b").unwrap());
        let answer = master.system_version().await;
        let error = answer
            .explain(|error| format!("cannot join: {error}"))
            .unwrap_err();
        assert!(is_outage(&error), "{error}");
        assert!(matches!(error.into(), RoleError::MasterUnreachable(_)));
    }

    #[test]
    fn any_other_failure_is_reported() {
        let error = BoxError::from(std::io::Error::other("cannot write oned.conf"));
        assert!(!is_outage(&error));
        assert!(matches!(error.into(), RoleError::Refused(_)));
    }
}
