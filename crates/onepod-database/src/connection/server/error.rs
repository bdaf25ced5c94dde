//! Why a request to the server failed, and what an operator can do about it.

use std::io::{self, ErrorKind};
use std::time::Duration;

use mysql_async::{DriverError, Error, IoError};
use onepod_os::quotations;
use onepod_settings::{MySql, Tls};

/// How long the server may take for a login or a short query.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Error numbers of the server ("MariaDB Error Code Reference").
pub(crate) mod code {
    pub(crate) const DISK_FULL: u16 = 1021;
    pub(crate) const TOO_MANY_CONNECTIONS: u16 = 1040;
    pub(crate) const DATABASE_ACCESS_DENIED: u16 = 1044;
    pub(crate) const ACCESS_DENIED: u16 = 1045;
    pub(crate) const NO_SUCH_DATABASE: u16 = 1049;
    pub(crate) const DUPLICATE_ENTRY: u16 = 1062;
    pub(crate) const TABLE_FULL: u16 = 1114;
    pub(crate) const HOST_BLOCKED: u16 = 1129;
    pub(crate) const HOST_NOT_ALLOWED: u16 = 1130;
    pub(crate) const TABLE_ACCESS_DENIED: u16 = 1142;
    pub(crate) const NO_SUCH_TABLE: u16 = 1146;
    pub(crate) const PACKET_TOO_LARGE: u16 = 1153;
    pub(crate) const LOCK_WAIT_TIMEOUT: u16 = 1205;
    /// The server, its transactions or its storage engine are read-only.
    pub(crate) const READ_ONLY: [u16; 3] = [1290, 1792, 1836];
    /// `MySQL` 8 rejects a login with it when a rule decides instead of the password.
    pub(crate) const ACCESS_DENIED_BY_PLUGIN: u16 = 1698;
    pub(crate) const STATEMENT_TIMEOUT: u16 = 1969;
    /// `MySQL` and `MariaDB` have different numbers for it.
    pub(crate) const TLS_REQUIRED: [u16; 2] = [3159, 4031];
}

/// Why a request to the server failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MySqlError {
    HostUnknown(String),
    ConnectionRefused,
    TimedOut(Duration),
    LoginRejected,
    /// The server wants an authentication plugin that onepod does not have.
    UnsupportedPlugin(String),
    /// The login works, but the user may not read the database.
    NoPrivileges,
    /// The server rejects connections from this pod's address.
    HostNotAllowed,
    /// There is no encrypted connection, for this reason.
    Tls(String),
    /// In the words of the server or the system, without the values that the server quotes.
    Other(String),
}

impl From<Error> for MySqlError {
    fn from(error: Error) -> Self {
        match error {
            Error::Server(server) => match server.code {
                code::ACCESS_DENIED | code::ACCESS_DENIED_BY_PLUGIN => Self::LoginRejected,
                code::DATABASE_ACCESS_DENIED | code::TABLE_ACCESS_DENIED => Self::NoPrivileges,
                code::HOST_NOT_ALLOWED | code::HOST_BLOCKED => Self::HostNotAllowed,
                code if code::TLS_REQUIRED.contains(&code) => {
                    Self::Tls("the server only accepts encrypted connections; set DB_TLS=verify".to_owned())
                }
                code::TOO_MANY_CONNECTIONS => Self::Other("the server has too many connections".to_owned()),
                code => Self::Other(quotations::server_error(code, &server.message)),
            },
            Error::Io(IoError::Io(error)) => error.into(),
            // The message of this error has the whole packet, which can be a row.
            Error::Driver(DriverError::UnexpectedPacket { .. }) => {
                Self::Other("the server has sent an unexpected packet".to_owned())
            }
            other => Self::Other(other.to_string()),
        }
    }
}

impl From<io::Error> for MySqlError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            ErrorKind::ConnectionRefused => Self::ConnectionRefused,
            ErrorKind::TimedOut => Self::TimedOut(REQUEST_TIMEOUT),
            ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset | ErrorKind::ConnectionAborted => {
                Self::Other(
                    "the server closed the connection; it is starting, or it is not a MariaDB server"
                        .to_owned(),
                )
            }
            _ => Self::Other(error.to_string()),
        }
    }
}

impl MySqlError {
    /// One line for the operator, with the settings to check and never the password.
    pub fn describe(&self, server: &MySql) -> String {
        let user = server.user();
        let name = server.name();
        let text = match self {
            Self::HostUnknown(error) => format!("the host name is unknown ({error}); check DB_HOST"),
            Self::ConnectionRefused => {
                "connection refused; it is not started yet, or has crashed, as on a full volume. Check the server, DB_HOST and DB_PORT".to_owned()
            }
            Self::TimedOut(limit) => format!(
                "no answer within {} s; check DB_HOST, DB_PORT and network policies",
                limit.as_secs()
            ),
            Self::LoginRejected => format!(
                "wrong user or password for \"{user}\"; check DB_USER and DB_PASSWORD{}",
                match server.tls() {
                    None => ", and set DB_TLS if the server requires TLS for this user",
                    Some(Tls { client: None, .. }) =>
                        ", and set DB_TLS_CERT_FILE and DB_TLS_KEY_FILE if the server requires a certificate for this user",
                    Some(_) => ", and the certificate that the server requires for this user",
                }
            ),
            Self::UnsupportedPlugin(plugin) => format!(
                "user \"{user}\" logs in with the authentication plugin {plugin}, which onepod does not support; use \
                 caching_sha2_password, mysql_native_password or ed25519"
            ),
            Self::NoPrivileges => format!(
                "user \"{user}\" has no privileges on database \"{name}\"; GRANT ALL on it, or check DB_USER and DB_NAME"
            ),
            Self::HostNotAllowed => format!(
                "the server does not accept \"{user}\" from this pod's address; create the user for '%' or for the pod \
                 network, and flush blocked hosts. If the server is a new container of MariaDB, see \"An interrupted first start\" in \
                 docs/databases.md"
            ),
            Self::Tls(error) | Self::Other(error) => error.clone(),
        };
        format!("database {}:{}: {text}", server.host(), server.port())
    }
}
