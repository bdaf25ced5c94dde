//! Refuses a database with which this image cannot work, before anything in the database is changed.

use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use onepod_database::contents::{Charsets, UNICODE};
use onepod_database::mysql::{self, MySqlError, REQUEST_TIMEOUT};
use onepod_database::state::DatabaseState;
use onepod_database::{describe, schema};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::{files, format};
use onepod_settings::{Database, MySql, Settings};

/// How many database connections oned and monitord open by default (oned.conf and monitord.conf, 7.0 to 7.4).
const DEFAULT_CONNECTIONS: [(&str, u64); 2] = [("oned", 25), ("monitord", 15)];

/// The number of database connections reserved for onepod itself and for OpenNebula's command-line tools.
const OWN_CONNECTIONS: u64 = 3;

/// Why the front-end does not start with this database, although the database can be reached.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct DatabaseError(#[source] BoxError);

impl DatabaseError {
    pub(crate) fn new(cause: impl Into<BoxError>) -> Self {
        Self(cause.into())
    }
}

/// Refuses a database whose content this image cannot use. Waiting or retrying would not help in these cases.
pub(crate) fn admit(state: &DatabaseState, settings: &Settings, paths: &Paths) -> Result<(), DatabaseError> {
    let database = describe(settings, paths);
    Err(DatabaseError::new(match state {
        DatabaseState::Newer { found, needed } => {
            let dumps = match dumps(paths) {
                0 => String::new(),
                count => format!(" (there are {count} in {})", paths.dumps().display()),
            };
            format!(
                "{database} has schema {found}, but this image needs schema {needed}, and OpenNebula cannot downgrade a \
                 schema. Use an image of a release with schema {found}, or restore a dump of schema {needed}{dumps}, which loses \
                 all later changes: \"Back to an older release\" in docs/rollback.md"
            )
        }
        DatabaseState::Foreign(tables) => format!(
            "{database} does not belong to OpenNebula: it contains {}. Nothing was changed. {}",
            format::list(tables),
            match settings.database() {
                Database::Sqlite => "Move the file away, or use another volume for this front-end",
                Database::MySql(_) =>
                    "Check DB_NAME and DB_HOST; oned creates the database if it does not exist",
            }
        ),
        DatabaseState::Unversioned => format!(
            "{database} has OpenNebula's users, but no rows in db_versioning and local_db_versioning, so oned would \
             bootstrap over them. It is damaged, or a restore did not finish: restore a dump"
        ),
        DatabaseState::Older { found, needed } => match schema::missing_migration(paths, found, needed) {
            Some(version) => format!(
                "{database} has schema {found}, this image needs schema {needed}, and it has no migration from {version}. \
                 Nothing was changed. Start an image of a release in between first, and this one afterwards"
            ),
            None => return Ok(()),
        },
        DatabaseState::Incomplete {
            repeatable: false,
            missing,
            user_object,
        } => {
            let reason = match user_object {
                Some(object) => format!("it contains an object of a user ({object})"),
                None => "it was not empty when this front-end first saw it".to_owned(),
            };
            let remove = match settings.database() {
                Database::Sqlite => format!("move {} away", paths.sqlite().display()),
                Database::MySql(server) => format!("run DROP DATABASE `{}`;", server.name()),
            };
            format!(
                "the first start of OpenNebula on {database} did not finish (missing: {}). Nothing was changed, because \
                 {reason}. If you do not need its data, {remove} and the next start creates a new database; otherwise \
                 restore a dump",
                missing.join(", ")
            )
        }
        DatabaseState::InvalidCharset(charsets)
            if settings.converts_charset() && charsets.are_convertible() =>
        {
            return Ok(());
        }
        DatabaseState::InvalidCharset(charsets) => invalid_charset(charsets, &database, settings),
        DatabaseState::Empty
        | DatabaseState::Incomplete { repeatable: true, .. }
        | DatabaseState::Current(_)
        | DatabaseState::Unverified(_)
        | DatabaseState::Unknown(_) => return Ok(()),
    }))
}

fn invalid_charset(charsets: &Charsets, database: &str, settings: &Settings) -> String {
    let name = match settings.database() {
        Database::Sqlite => "",
        Database::MySql(server) => server.name(),
    };
    let next = match charsets.tables.keys().collect::<Vec<_>>()[..] {
        // onepod could convert these tables, so this case means that ONEPOD_CONVERT_CHARSET=no forbids it.
        [charset] if UNICODE.contains(&charset.as_str()) => format!(
            "ALTER DATABASE `{name}` CHARACTER SET {charset}; makes the default that of the tables, and changes no data"
        ),
        _ => "Nobody but you can tell whether the texts in these tables are what their character set says: dump the database, \
              look at names with accents, and convert it as docs/databases.md describes"
            .to_owned(),
    };
    format!(
        "{database} has {}, but oned needs one character set for all, which must be utf8mb4 or utf8mb3. Nothing was changed. \
         {next}",
        charsets.describe()
    )
}

/// Refuses a server that allows too few connections. oned and monitord open all their connections when they
/// start, and exit if one is rejected (`src/sql/MySqlDB.cc`, 7.0.2). If the limits cannot be read, the server
/// is accepted.
pub(crate) async fn admit_connections(settings: &Settings) -> Result<(), DatabaseError> {
    let Database::MySql(server) = settings.database() else {
        return Ok(());
    };
    let limits = mysql::with_connection(server, connection_limits).await;
    admit_limits(limits.unwrap_or_default(), settings, server)
}

/// Reads two limits on the number of connections: the server's total limit, and the limit for this user.
pub(crate) async fn connection_limits(connection: &mut Conn) -> Result<Option<(u64, u64)>, MySqlError> {
    let limits = connection.query_first("SELECT @@global.max_connections, @@session.max_user_connections");
    mysql::within(REQUEST_TIMEOUT, async { Ok(limits.await?) }).await
}

pub(crate) fn admit_limits(
    limits: Option<(u64, u64)>,
    settings: &Settings,
    server: &MySql,
) -> Result<(), DatabaseError> {
    let (allowed, variable) = match limits {
        None => return Ok(()),
        // A user limit of 0 means that the user has no limit of its own.
        Some((all, user)) if user > 0 && user < all => (user, "max_user_connections"),
        Some((all, _)) => (all, "max_connections"),
    };
    let [oned, monitord] = DEFAULT_CONNECTIONS
        .map(|(section, default)| configured_connections(settings, section).unwrap_or(default));
    if oned + monitord + OWN_CONNECTIONS <= allowed {
        return Ok(());
    }
    Err(DatabaseError::new(format!(
        "database {}:{}: the server allows {allowed} connections ({variable}), but oned and monitord open {oned} and \
         {monitord} when they start: raise {variable}, or lower DB/CONNECTIONS of oned or monitord (ONEPOD_CONFIG, config of \
         the chart)",
        server.host(),
        server.port()
    )))
}

fn configured_connections(settings: &Settings, section: &str) -> Option<u64> {
    let value = settings
        .overrides()
        .text(section, onepod_settings::vendor::keys::DB_CONNECTIONS.name)?;
    value.trim().parse().ok()
}

/// The number of database dumps on the volume.
pub(crate) fn dumps(paths: &Paths) -> usize {
    files::names(&paths.dumps()).unwrap_or_default().len()
}
