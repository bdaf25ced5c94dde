//! The database of the simulated daemon, with OpenNebula's tables: an sqlite file, or a `MySQL` or MariaDB server.
//!
//! One connection does the work; a lost one is opened again by the next query, as by the real daemon. The rest of the
//! configured pool is only held, because a server counts connections. Values are text in both directions; the columns'
//! types convert them.

use std::fmt;
use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, IoError, OptsBuilder, Row, Value};
use rusqlite::types::ValueRef;

mod collation;

const SOCKET: &str = "/run/mysqld/mysqld.sock";

#[derive(Clone)]
pub(crate) struct MysqlAddress {
    /// `localhost` is the Unix socket.
    pub(crate) server: String,
    /// 0 is 3306.
    pub(crate) port: u16,
    pub(crate) user: String,
    pub(crate) password: String,
    pub(crate) name: String,
}

/// Why a query failed, in the words of the client library.
#[derive(Debug)]
pub(crate) struct DbError(pub(crate) String);

impl fmt::Display for DbError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl From<DbError> for String {
    fn from(error: DbError) -> Self {
        error.0
    }
}

/// The columns of a row; NULL is an empty text.
pub(crate) type TextRow = Vec<String>;

pub(crate) enum Db {
    Sqlite(Mutex<rusqlite::Connection>),
    Mysql(Mutex<MysqlLink>),
}

impl Db {
    /// Opens the sqlite file, and creates it if it is missing.
    pub(crate) fn sqlite(path: &Path, timeout_ms: u64) -> Result<Self, DbError> {
        let connection = rusqlite::Connection::open(path)
            .and_then(|c| c.busy_timeout(Duration::from_millis(timeout_ms)).map(|()| c))
            .map_err(|_| DbError("Could not open database.".to_owned()))?;
        Ok(Self::Sqlite(Mutex::new(connection)))
    }

    /// Connects like oned: creates the database if it is missing and the user may, and holds `held` more connections.
    pub(crate) fn mysql(address: MysqlAddress, held: usize) -> Result<Self, DbError> {
        let mut link = MysqlLink::connect(address, Program::Oned)?;
        let create = format!("CREATE DATABASE IF NOT EXISTS `{}`", link.address.name);
        link.run(&create, &[])
            .map_err(|e| DbError(format!("Could not create the database: {e}")))?;
        for number in 0..held {
            // The one that only escapes texts has no database (7.4.0, src/sql/MySqlDB.cc).
            let database = (number > 0).then(|| link.address.name.clone());
            let another = link.open(database)?;
            link.held.push(another);
        }
        Self::using(link)
    }

    /// Connects like onedb, to a database that exists.
    pub(crate) fn existing_mysql(address: MysqlAddress) -> Result<Self, DbError> {
        Self::using(MysqlLink::connect(address, Program::Onedb)?)
    }

    fn using(mut link: MysqlLink) -> Result<Self, DbError> {
        link.select()
            .map_err(|e| DbError(format!("Could not connect to database: {e}")))?;
        Ok(Self::Mysql(Mutex::new(link)))
    }

    /// Runs one statement with `?` parameters and returns its rows.
    pub(crate) fn query(&self, sql: &str, parameters: &[&str]) -> Result<Vec<TextRow>, DbError> {
        let poisoned = || DbError("poisoned".to_owned());
        match self {
            Self::Sqlite(connection) => {
                let connection = connection.lock().map_err(|_| poisoned())?;
                sqlite_query(&connection, sql, parameters).map_err(|e| DbError(e.to_string()))
            }
            Self::Mysql(link) => {
                let mut link = link.lock().map_err(|_| poisoned())?;
                link.query_reconnecting(sql, parameters)
            }
        }
    }

    /// The first column of the first row.
    pub(crate) fn value(&self, sql: &str, parameters: &[&str]) -> Result<Option<String>, DbError> {
        let first = self.query(sql, parameters)?.into_iter().next();
        Ok(first.and_then(|row| row.into_iter().next()))
    }

    /// Runs one statement for its effect.
    pub(crate) fn run(&self, sql: &str, parameters: &[&str]) -> Result<(), DbError> {
        self.query(sql, parameters).map(|_| ())
    }
}

fn sqlite_query(
    connection: &rusqlite::Connection,
    sql: &str,
    parameters: &[&str],
) -> Result<Vec<TextRow>, rusqlite::Error> {
    let mut statement = connection.prepare(sql)?;
    let columns = statement.column_count();
    let rows = statement.query_map(rusqlite::params_from_iter(parameters), |row| {
        let column = |index| {
            Ok(match row.get_ref(index)? {
                ValueRef::Null => String::new(),
                ValueRef::Integer(i) => i.to_string(),
                ValueRef::Real(f) => f.to_string(),
                ValueRef::Text(t) | ValueRef::Blob(t) => String::from_utf8_lossy(t).into_owned(),
            })
        };
        (0..columns).map(column).collect()
    })?;
    rows.collect()
}

/// Whose connection is simulated.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Program {
    Oned,
    /// It sets its character set with a statement.
    Onedb,
}

/// A connection that is opened again when it was lost.
pub(crate) struct MysqlLink {
    program: Program,
    address: MysqlAddress,
    runtime: tokio::runtime::Runtime,
    connection: Option<Conn>,
    /// Never used, only open.
    held: Vec<Conn>,
}

const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);

impl MysqlLink {
    fn connect(address: MysqlAddress, program: Program) -> Result<Self, DbError> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let mut link = Self {
            program,
            address,
            runtime: runtime.map_err(|e| DbError(e.to_string()))?,
            connection: None,
            held: Vec::new(),
        };
        link.connection = Some(link.open(None)?);
        Ok(link)
    }

    fn open(&self, database: Option<String>) -> Result<Conn, DbError> {
        let address = &self.address;
        let port = if address.port == 0 { 3306 } else { address.port };
        let socket = (address.server == "localhost").then_some(SOCKET);
        let options = OptsBuilder::default()
            .ip_or_hostname(address.server.clone())
            .tcp_port(port)
            .user(Some(address.user.clone()))
            .pass(Some(address.password.clone()))
            .db_name(database)
            .prefer_socket(false)
            // Without these two the library asks the server for them. oned's library sends nothing of its own.
            .max_allowed_packet(Some(1 << 30))
            .wait_timeout(Some(28_800));
        let connect = async {
            let socket = match socket {
                Some(socket) if self.program == Program::Oned => Some(collation::relay(socket).await?),
                other => other.map(str::to_owned),
            };
            Conn::new(options.socket(socket)).await
        };
        let opened = self
            .runtime
            .block_on(async { tokio::time::timeout(CONNECT_TIMEOUT, connect).await });
        match opened {
            Ok(connection) => connection.map_err(|error| self.describe(&error)),
            Err(_) => Err(DbError(format!(
                "Can't connect to server on '{}' (110)",
                address.server
            ))),
        }
    }

    /// The client library's words for the cause: refused, unknown host, wrong password.
    fn describe(&self, error: &mysql_async::Error) -> DbError {
        let server = &self.address.server;
        DbError(match error {
            mysql_async::Error::Server(e) => e.message.clone(),
            mysql_async::Error::Io(IoError::Io(io)) => match io.raw_os_error() {
                Some(code) if server == "localhost" => {
                    format!("Can't connect to local server through socket '{SOCKET}' ({code})")
                }
                Some(code) => format!("Can't connect to server on '{server}' ({code})"),
                None => format!("Unknown server host '{server}' (-2)"),
            },
            other => other.to_string(),
        })
    }

    fn select(&mut self) -> Result<(), DbError> {
        let select = format!("USE `{}`", self.address.name);
        self.run(&select, &[]).map(|_| ())
    }

    fn query_reconnecting(&mut self, sql: &str, parameters: &[&str]) -> Result<Vec<TextRow>, DbError> {
        if self.connection.is_some() {
            match self.run(sql, parameters) {
                Err(_) if self.connection.is_none() => {}
                done => return done,
            }
        }
        self.connection = Some(self.open(Some(self.address.name.clone()))?);
        self.run(sql, parameters)
    }

    fn run(&mut self, sql: &str, parameters: &[&str]) -> Result<Vec<TextRow>, DbError> {
        let Some(mut connection) = self.connection.take() else {
            return Err(DbError("MySQL server has gone away".to_owned()));
        };
        let work = connection.query::<Row, _>(with_values(sql, parameters));
        let outcome = self
            .runtime
            .block_on(async { tokio::time::timeout(QUERY_TIMEOUT, work).await });
        match outcome {
            Ok(Ok(rows)) => {
                self.connection = Some(connection);
                Ok(rows.into_iter().map(texts_of).collect())
            }
            Ok(Err(error)) => {
                // oned retries no error that the server reports, not even the end of its session (7.4.0, `MySqlDB::exec_ext`).
                if matches!(error, mysql_async::Error::Server(_)) {
                    self.connection = Some(connection);
                }
                Err(self.describe(&error))
            }
            Err(_) => Err(DbError("Lost connection to server during query".to_owned())),
        }
    }
}

/// A statement with its values in its text, as oned sends it.
fn with_values(sql: &str, parameters: &[&str]) -> String {
    let mut values = parameters.iter().map(|text| Value::from(*text).as_sql(false));
    sql.splitn(parameters.len() + 1, '?')
        .map(|part| part.to_owned() + &values.next().unwrap_or_default())
        .collect()
}

fn texts_of(row: Row) -> TextRow {
    let text = |value| match value {
        Value::NULL => String::new(),
        Value::Bytes(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        Value::Int(i) => i.to_string(),
        Value::UInt(u) => u.to_string(),
        Value::Float(f) => f.to_string(),
        Value::Double(d) => d.to_string(),
        other => other.as_sql(true),
    };
    row.unwrap().into_iter().map(text).collect()
}
