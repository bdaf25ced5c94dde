//! OpenNebula's tables: names and columns of the 7.0 schema, in `assets/schema`.
//!
//! The bootstrap has the stages of the real one (7.0.2, `src/sql/LogDB.cc`, `src/nebula/SystemDB.cc`). Some statements have no
//! `IF NOT EXISTS` there either, so that a bootstrap that was interrupted behind them fails for good. `onedb` migrates.

use crate::clock;
use crate::db::{Db, DbError};
use crate::release::Release;

fn run_all(db: &Db, statements: &str) -> Result<(), DbError> {
    statements
        .trim_end()
        .split_terminator(';')
        .try_for_each(|statement| db.run(statement, &[]))
}

/// The table of log records, made before the others.
pub(crate) fn bootstrap_log(db: &Db) -> Result<(), DbError> {
    run_all(db, include_str!("../assets/schema/log.sql"))
}

/// Stage 1 with its version row.
pub(crate) fn bootstrap_local(db: &Db, release: &Release) -> Result<(), DbError> {
    run_all(db, include_str!("../assets/schema/local.sql"))?;
    add_version(db, LOCAL_VERSION, 0, release.schema(), &comment(release))
}

/// Stage 2, the tables that a federation shares, with its version row.
pub(crate) fn bootstrap_shared(db: &Db, release: &Release) -> Result<(), DbError> {
    run_all(db, include_str!("../assets/schema/shared.sql"))?;
    add_version(db, SHARED_VERSION, 0, release.schema(), &comment(release))
}

fn comment(release: &Release) -> String {
    format!("OpenNebula {} daemon bootstrap", release.number())
}

pub(crate) const LOCAL_VERSION: &str = "local_db_versioning";
pub(crate) const SHARED_VERSION: &str = "db_versioning";

pub(crate) fn add_version(
    db: &Db,
    table: &str,
    oid: i64,
    version: &str,
    comment: &str,
) -> Result<(), DbError> {
    let (column, value) = if table == LOCAL_VERSION {
        (", is_slave", ", 0")
    } else {
        ("", "")
    };
    db.run(
        &format!("INSERT INTO {table} (oid, version, timestamp, comment{column}) VALUES (?, ?, ?, ?{value})"),
        &[&oid.to_string(), version, &clock::now().to_string(), comment],
    )
}

/// The newest version in a versioning table; `None` also when the query fails, which the real daemon does not tell apart.
pub(crate) fn version_in(db: &Db, table: &str) -> Option<String> {
    let sql = format!("SELECT version FROM {table} WHERE oid=(SELECT MAX(oid) FROM {table})");
    db.value(&sql, &[]).ok()?.filter(|version| !version.is_empty())
}
