//! What a start would find on a database server, without its lease and without a change: for the preflight of an upgrade.

use mysql_async::prelude::Queryable as _;
use onepod_database::mysql::{self, MySqlError};
use onepod_database::schema::Schema;
use onepod_database::state::DatabaseState;
use onepod_os::paths::Paths;
use onepod_settings::{MySql, Settings};

use crate::admit::{self, DatabaseError};

const READ_ONLY: &str = "SHOW VARIABLES WHERE Value NOT IN ('OFF', '0') \
    AND Variable_name IN ('read_only', 'innodb_read_only', 'tx_read_only', 'transaction_read_only')";

#[derive(Debug)]
pub struct Inspection {
    /// Such as `MariaDB 11.8.2`.
    pub version: Option<String>,
    pub is_empty: bool,
    /// The variable that makes the server refuse writes.
    pub read_only: Option<String>,
    /// Why a start would refuse what the database contains.
    pub refusal: Option<DatabaseError>,
    pub too_few_connections: Option<DatabaseError>,
}

pub async fn inspect(server: &MySql, settings: &Settings, paths: &Paths) -> Result<Inspection, MySqlError> {
    mysql::with_connection(server, async |connection| {
        let contents = mysql::inspect(connection, server).await?;
        let state = DatabaseState::new(&contents, Schema::installed(paths).ok().as_ref());
        // A start may undo a migration, which `provisional::prospect` judges.
        let is_migrated = contents.migration().is_some() || matches!(state, DatabaseState::Newer { .. });
        let limits = admit::connection_limits(connection).await?;
        let read_only = connection.query_first::<(String, String), _>(READ_ONLY).await?;
        Ok(Inspection {
            read_only: read_only.map(|(name, _)| name),
            version: mysql::version(connection).await,
            is_empty: state == DatabaseState::Empty,
            refusal: admit::admit(&state, settings, paths)
                .err()
                .filter(|_| !is_migrated),
            too_few_connections: admit::admit_limits(limits, settings, server).err(),
        })
    })
    .await
}
