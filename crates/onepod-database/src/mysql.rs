//! The client for `MariaDB` and `MySQL`: logs in as oned does, reads what a database contains, and says what is wrong.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::IpAddr;
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Error, IoError, OptsBuilder};
use onepod_settings::{MySql, Tls};
use rustix::net::sockopt;
use tokio::net::{self, TcpStream, UnixListener};
use tokio::time;

use super::bootstrap::Mark;
use super::contents::{Charsets, Contents};
use super::proxy::Relay;
use super::thread;

/// How long the server may take for a login or a short query.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// How long it may take to list, change or drop tables: `information_schema` is slow where there are thousands.
const TABLES_TIMEOUT: Duration = Duration::from_secs(30);

/// How long it may take to look at all rows.
const QUERY_TIMEOUT: Duration = Duration::from_mins(10);

/// How long it may take to convert one table, which is copied.
const CONVERSION_TIMEOUT: Duration = Duration::from_hours(6);

/// How long data may be on its way to the server, and how long its machine may be silent. A server that stalls still acknowledges packets.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(10);
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);

const RESOLVER_TIMEOUT: Duration = Duration::from_millis(500);

const FIRST_RETRY_DELAY: Duration = Duration::from_millis(250);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(5);

/// Error numbers of the server ("MariaDB Error Code Reference").
pub(super) mod code {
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
    /// In the words of the server or the system.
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
                code => Self::Other(format!("the server says: {} (error {code})", server.message)),
            },
            Error::Io(IoError::Io(error)) => error.into(),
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
        let (user, name) = (server.user(), server.name());
        let text = match self {
            Self::HostUnknown(error) => format!("the host name is unknown ({error}); check DB_HOST"),
            Self::ConnectionRefused => {
                "connection refused; it is not started yet, or check DB_HOST and DB_PORT".to_owned()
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
                 network, and flush blocked hosts"
            ),
            Self::Tls(error) | Self::Other(error) => error.clone(),
        };
        format!("database {}:{}: {text}", server.host(), server.port())
    }
}

/// The database with its server, as messages name it. The marker of a migration contains this text too.
pub fn describe(server: &MySql) -> String {
    format!(
        "database \"{}\" on {}:{}",
        server.name(),
        server.host(),
        server.port()
    )
}

/// An option file for mysqldump and mysql. `socket` is that of a proxy.
pub(crate) fn option_file(server: &MySql, socket: Option<&Path>) -> String {
    let address = match socket {
        Some(socket) => format!(
            "protocol=socket\nsocket={}",
            quoted(&socket.display().to_string())
        ),
        None => format!(
            "protocol=tcp\nhost={}\nport={}",
            quoted(server.host()),
            server.port()
        ),
    };
    format!(
        "[client]\n{address}\nuser={}\npassword={}\n",
        quoted(server.user()),
        quoted(server.password().expose())
    )
}

/// Quotes a value for an option file (`MariaDB` documentation, "Configuring MariaDB with Option Files"). The settings accept
/// no line breaks.
fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', r"\\").replace('"', r#"\""#))
}

/// The delay after a failed attempt, counted from 0. A fifth more or less keeps pods that wait for the same server apart.
pub fn retry_delay(attempt: u32) -> Duration {
    FIRST_RETRY_DELAY
        .saturating_mul(2_u32.saturating_pow(attempt))
        .min(MAX_RETRY_DELAY)
        .mul_f64(rand::random_range(0.8..1.2))
}

/// The same while writes wait.
pub fn reconnect_delay(attempt: u32) -> Duration {
    retry_delay(attempt.min(1))
}

/// The account to try after `rejected`. Either the Secret or the server gets a new password first.
pub(super) async fn other_password(first: &MySql, rejected: &MySql) -> MySql {
    let account = first.clone();
    let reloaded = thread::read_files(move || account.with_reloaded_password()).await;
    reloaded
        .filter(|reloaded| reloaded.password() != rejected.password())
        .unwrap_or_else(|| first.clone())
}

/// Connects through a proxy that serves only this connection, on a socket that is not a file.
pub(crate) async fn connect(server: &MySql) -> Result<Conn, MySqlError> {
    let socket = format!("\0onepod-{:032x}", rand::random::<u128>());
    let listener = UnixListener::bind(&socket)?;
    let options = OptsBuilder::default()
        .socket(Some(socket))
        .user(Some(server.user()))
        .pass(Some(server.password().expose()))
        .stmt_cache_size(0);
    let relay = Relay::new(server, None);
    let serving = tokio::spawn(async move {
        let (client, _) = within(REQUEST_TIMEOUT, async { Ok(listener.accept().await?) }).await?;
        drop(listener);
        relay.serve(client).await
    });
    within(REQUEST_TIMEOUT, async {
        match Conn::new(options).await {
            Ok(connection) => Ok(connection),
            Err(error) => match serving.await {
                Ok(Err(cause)) => Err(cause),
                _ => Err(error.into()),
            },
        }
    })
    .await
}

/// A connection that works while the caller's thread is blocked.
pub async fn connect_for_lease(server: &MySql) -> Result<Conn, MySqlError> {
    let server = server.clone();
    let connected = thread::runtime().spawn(async move { connect(&server).await });
    connected
        .await
        .map_err(|error| MySqlError::Other(error.to_string()))?
}

/// The resolver waits 5 s for a lost packet, so the last answer is used before that.
async fn addresses(server: &MySql) -> Result<Vec<IpAddr>, MySqlError> {
    static KNOWN: Mutex<BTreeMap<String, Vec<IpAddr>>> = Mutex::new(BTreeMap::new());
    let known = || KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    let last = known().get(server.host()).cloned();
    let (host, port) = (server.host().to_owned(), server.port());
    // It goes on after the timeout, so that a slow resolver still updates the answer.
    let lookup = tokio::spawn(async move {
        let found: Vec<_> = net::lookup_host((host.as_str(), port))
            .await?
            .map(|address| address.ip())
            .collect();
        known().insert(host, found.clone());
        Ok(found)
    });
    let found = match last {
        Some(last) => time::timeout(RESOLVER_TIMEOUT, lookup)
            .await
            .unwrap_or(Ok(Ok(last))),
        None => lookup.await,
    };
    let found: io::Result<_> = found.unwrap_or_else(|error| Err(error.into()));
    found.map_err(|error| MySqlError::HostUnknown(error.to_string()))
}

/// A plain connection to the server, without a login.
pub(super) async fn open(server: &MySql) -> Result<TcpStream, MySqlError> {
    let mut last = MySqlError::HostUnknown("it has no address".to_owned());
    for address in addresses(server).await? {
        match TcpStream::connect((address, server.port())).await {
            Ok(stream) => {
                // As the client libraries do.
                stream.set_nodelay(true)?;
                sockopt::set_socket_keepalive(&stream, true).map_err(io::Error::from)?;
                sockopt::set_tcp_keepidle(&stream, KEEPALIVE_INTERVAL).map_err(io::Error::from)?;
                sockopt::set_tcp_keepintvl(&stream, KEEPALIVE_INTERVAL).map_err(io::Error::from)?;
                let timeout = u32::try_from(DELIVERY_TIMEOUT.as_millis()).unwrap_or(u32::MAX);
                sockopt::set_tcp_user_timeout(&stream, timeout).map_err(io::Error::from)?;
                return Ok(stream);
            }
            Err(error) => last = error.into(),
        }
    }
    Err(last)
}

/// Does `work` on a connection of its own.
pub async fn with_connection<T>(
    server: &MySql,
    work: impl AsyncFnOnce(&mut Conn) -> Result<T, MySqlError>,
) -> Result<T, MySqlError> {
    let mut connection = connect(server).await?;
    let result = work(&mut connection).await;
    // The server ends the session in any case; this only spares it a warning.
    let _ = time::timeout(REQUEST_TIMEOUT, connection.disconnect()).await;
    result
}

/// Fails unless the user may read `OpenNebula`'s tables. The database itself may be missing: oned creates it.
pub async fn check_privileges(connection: &mut Conn, server: &MySql) -> Result<(), MySqlError> {
    // A database's name is an identifier without quotes: the settings accept no other.
    let query = format!("SELECT oid FROM `{}`.user_pool WHERE oid = 0", server.name());
    within(REQUEST_TIMEOUT, async {
        match connection.query_drop(query).await {
            Err(Error::Server(error))
                if matches!(error.code, code::NO_SUCH_TABLE | code::NO_SUCH_DATABASE) =>
            {
                Ok(())
            }
            result => Ok(result?),
        }
    })
    .await
}

/// Reads what the database contains.
pub async fn inspect(connection: &mut Conn, server: &MySql) -> Result<Contents, MySqlError> {
    // Without privileges every database looks empty.
    check_privileges(connection, server).await?;
    let name = server.name();
    within(TABLES_TIMEOUT, async {
        let tables: Vec<(String, Option<String>, u64)> = connection
            .query(format!(
                "SELECT table_name, table_collation, CAST(COALESCE(data_length, 0) AS UNSIGNED) FROM \
                 information_schema.tables WHERE table_schema = '{name}' ORDER BY table_name"
            ))
            .await?;
        let default: Option<String> = connection
            .query_first(format!(
                "SELECT default_character_set_name FROM information_schema.schemata WHERE schema_name = '{name}'"
            ))
            .await?;
        let bytes = tables.iter().map(|(_, _, bytes)| bytes).sum();
        let charsets = Charsets::new(default.as_deref(), &tables);
        let tables = tables.into_iter().map(|(table, ..)| table).collect();
        let mut contents = Contents::new(tables, bytes, charsets);
        while let Some((table, query)) = contents.next_query(&format!("`{name}`.")) {
            let rows = connection.query(query).await?;
            contents.add(table, rows);
        }
        Ok(contents)
    })
    .await
}

/// Makes table names without that of the database refer to it.
pub(super) async fn use_database(connection: &mut Conn, server: &MySql) -> Result<(), MySqlError> {
    execute(connection, &[&format!("USE `{}`", server.name())]).await
}

/// The rows of a query with two columns of text.
pub(super) async fn pairs(
    connection: &mut Conn,
    server: &MySql,
    query: &str,
) -> Result<Vec<(String, String)>, MySqlError> {
    use_database(connection, server).await?;
    within(QUERY_TIMEOUT, async { Ok(connection.query(query).await?) }).await
}

pub(super) async fn execute(connection: &mut Conn, statements: &[impl AsRef<str>]) -> Result<(), MySqlError> {
    within(TABLES_TIMEOUT, async {
        for statement in statements {
            connection.query_drop(statement.as_ref()).await?;
        }
        Ok(())
    })
    .await
}

/// Writes the only row of one of onepod's tables.
pub(super) async fn write_state(server: &MySql, table: &str, state: &str) -> Result<(), MySqlError> {
    let table = format!("`{}`.{table}", server.name());
    with_connection(server, async |connection| {
        let create =
            format!("CREATE TABLE IF NOT EXISTS {table} (id INTEGER PRIMARY KEY, state TEXT) ENGINE=InnoDB");
        execute(connection, &[create]).await?;
        let write = connection.exec_drop(format!("REPLACE INTO {table} VALUES (1, ?)"), (state,));
        within(REQUEST_TIMEOUT, async { Ok(write.await?) }).await
    })
    .await
}

/// Records how far the bootstrap has come.
pub async fn set_mark(connection: &mut Conn, server: &MySql, mark: Mark) -> Result<(), MySqlError> {
    execute(connection, &mark.statements(&format!("`{}`.", server.name()))).await
}

pub async fn drop_tables(connection: &mut Conn, server: &MySql, tables: &[String]) -> Result<(), MySqlError> {
    let drop = |table: &String| {
        let table = table.replace('`', "``");
        format!("DROP TABLE IF EXISTS `{}`.`{table}`", server.name())
    };
    execute(connection, &tables.iter().map(drop).collect::<Vec<_>>()).await
}

/// Sets the character set of new tables, one of [`UNICODE`](super::contents::UNICODE).
pub async fn set_charset(connection: &mut Conn, server: &MySql, charset: &str) -> Result<(), MySqlError> {
    let alter = format!("ALTER DATABASE `{}` CHARACTER SET {charset}", server.name());
    execute(connection, &[alter]).await
}

/// Makes the default character set that of the tables if they differ, which changes no data. The vendor's database tool refuses to work
/// otherwise, and compares the same table (7.0.2 to 7.4.0, `src/onedb/onedb_backend.rb`).
pub async fn adopt_charset(connection: &mut Conn, server: &MySql) -> Result<(), MySqlError> {
    let query = "SELECT table_collation, '' FROM information_schema.tables WHERE table_schema = DATABASE() AND \
                 table_name = 'system_attributes' AND SUBSTRING_INDEX(table_collation, '_', 1) <> @@character_set_database";
    let found = pairs(connection, server, query).await?;
    let alter = found
        .iter()
        .map(|(collation, _)| format!("ALTER DATABASE `{}` COLLATE {collation}", server.name()));
    execute(connection, &alter.collect::<Vec<_>>()).await
}

/// Converts tables to `utf8mb4`, and makes it the default. Collations keep their rules, so that no two names become the same.
/// Returns the number of tables.
pub async fn convert_to_utf8mb4(connection: &mut Conn, server: &MySql) -> Result<usize, MySqlError> {
    let name = server.name();
    let tables: Vec<(String, String)> = pairs(
        connection,
        server,
        "SELECT table_name, table_collation FROM information_schema.tables WHERE table_schema = DATABASE() AND \
         table_type = 'BASE TABLE' ORDER BY table_name",
    )
    .await?;
    let unicode = |collation: &str| {
        let (_, rules) = collation.split_once('_').unwrap_or(("", "bin"));
        format!("utf8mb4_{rules}")
    };
    let mut converted = 0;
    for (table, collation) in &tables {
        if collation.starts_with("utf8mb4") {
            continue;
        }
        let table = table.replace('`', "``");
        let statement = format!(
            "ALTER TABLE `{name}`.`{table}` CONVERT TO CHARACTER SET utf8mb4 COLLATE {}",
            unicode(collation)
        );
        within(CONVERSION_TIMEOUT, async {
            Ok(connection.query_drop(statement).await?)
        })
        .await?;
        converted += 1;
    }
    // Migrations compare columns of new tables with those of old ones.
    let collation = tables.iter().find(|(table, _)| table == "user_pool");
    let collation = collation.map_or_else(
        || "utf8mb4_general_ci".to_owned(),
        |(_, collation)| unicode(collation),
    );
    let statement = format!("ALTER DATABASE `{name}` CHARACTER SET utf8mb4 COLLATE {collation}");
    execute(connection, &[statement]).await?;
    Ok(converted)
}

/// Creates the database if it is missing: an interrupted restore may have dropped it.
pub(crate) async fn create_database(connection: &mut Conn, server: &MySql) -> Result<(), MySqlError> {
    execute(
        connection,
        &[format!("CREATE DATABASE IF NOT EXISTS `{}`", server.name())],
    )
    .await
}

/// The server's name and version, such as `MariaDB 11.4.5`.
pub async fn version(connection: &mut Conn) -> Option<String> {
    let query = async { Ok(connection.query_first("SELECT VERSION()").await?) };
    let text: String = within(REQUEST_TIMEOUT, query).await.ok()??;
    let number = text.split('-').next().unwrap_or_default();
    let product = if text.contains("MariaDB") {
        "MariaDB"
    } else {
        "MySQL"
    };
    Some(format!("{product} {number}"))
}

/// Other databases of the server with `OpenNebula`'s tables, as far as the user sees them.
pub async fn other_databases(connection: &mut Conn, server: &MySql) -> Vec<String> {
    let query = format!(
        "SELECT DISTINCT table_schema FROM information_schema.tables \
         WHERE table_name = 'local_db_versioning' AND table_schema <> '{}'",
        server.name()
    );
    within(REQUEST_TIMEOUT, async { Ok(connection.query(query).await?) })
        .await
        .unwrap_or_default()
}

pub async fn within<T>(
    limit: Duration,
    work: impl Future<Output = Result<T, MySqlError>>,
) -> Result<T, MySqlError> {
    time::timeout(limit, work)
        .await
        .unwrap_or(Err(MySqlError::TimedOut(limit)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_delays_double_up_to_five_seconds_with_a_fifth_of_jitter() {
        for (attempt, seconds) in [0.25, 0.5, 1.0, 2.0, 4.0, 5.0, 5.0].into_iter().enumerate() {
            for _ in 0..100 {
                let delay = retry_delay(u32::try_from(attempt).unwrap()).as_secs_f64();
                assert!((0.8..1.2).contains(&(delay / seconds)), "{attempt}: {delay}");
            }
        }
        assert!(retry_delay(u32::MAX) <= MAX_RETRY_DELAY.mul_f64(1.2));
    }

    #[test]
    fn an_option_file_can_hold_every_character() {
        assert_eq!(quoted("a b#c"), "\"a b#c\"");
        assert_eq!(quoted(r#"a"b\c"#), r#""a\"b\\c""#);
    }
}
