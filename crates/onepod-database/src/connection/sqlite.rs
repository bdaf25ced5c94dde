//! The client for sqlite: what the database file contains.
//!
//! A whole SQL library for a few queries, because an interrupted bootstrap leaves a file with tables and without users. oned
//! then refuses to start until the service credentials are moved away, which would break a database in use. Only SQL tells
//! the two apart; reading the file format by hand would ignore a rollback journal.
//!
//! Opening the file rolls back the journal of a killed oned, as oned itself would. Nothing else is written but the mark of
//! the bootstrap.

use std::borrow::Cow;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rusqlite::backup::Backup;
use rusqlite::{Connection, OpenFlags};

use crate::bootstrap::Mark;
use crate::connection::query::error::QueryError;
use crate::contents::{Charsets, Contents};

/// How long to wait for another writer.
const BUSY_TIMEOUT: Duration = Duration::from_millis(500);

/// The same while oned runs: as long as oned itself waits (`DB/TIMEOUT`).
const BUSY_TIMEOUT_BESIDE_ONED: Duration = Duration::from_millis(2500);

/// 16 MiB of the usual 4 KiB pages, which take milliseconds.
const PAGES_PER_STEP: i32 = 4096;

const PAUSE_BETWEEN_STEPS: Duration = Duration::from_millis(10);

/// Reads what the file contains. A missing file is an empty database.
pub fn inspect(path: &Path) -> Result<Contents, String> {
    let bytes = match fs::metadata(path) {
        Ok(file) if file.is_file() && file.len() == 0 => return Ok(Contents::default()),
        Ok(file) => file.len(),
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Contents::default()),
        Err(error) => return Err(format!("{}: {error}", path.display())),
    };
    read(path, bytes).map_err(|error| format!("{}: {error}", path.display()))
}

fn read(path: &Path, bytes: u64) -> rusqlite::Result<Contents> {
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = Connection::open_with_flags(path, flags)?;
    connection.busy_timeout(BUSY_TIMEOUT)?;
    let tables = connection
        .prepare(
            "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite~_%' ESCAPE '~'",
        )?
        .query_map([], |row| row.get(0))?
        .collect::<rusqlite::Result<_>>()?;
    let mut contents = Contents::new(tables, bytes, Charsets::default());
    while let Some((table, query)) = contents.next_query("") {
        let rows = connection
            .prepare(&query)?
            .query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?
            .collect::<rusqlite::Result<_>>()?;
        contents.add(table, rows);
    }
    Ok(contents)
}

pub(crate) fn execute(path: &Path, statements: &[&str]) -> Result<(), QueryError> {
    Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_WRITE)
        .and_then(|connection| connection.execute_batch(&statements.join(";")))
        .map_err(failed(path))
}

/// The rows of a query with two columns of text.
pub(crate) fn pairs(path: &Path, query: &str) -> Result<Vec<(String, String)>, QueryError> {
    let read = || -> rusqlite::Result<_> {
        let connection = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
        connection.busy_timeout(BUSY_TIMEOUT_BESIDE_ONED)?;
        connection
            .prepare(query)?
            .query_map([], |row| Ok((text_of(row, 0)?, text_of(row, 1)?)))?
            .collect()
    };
    read().map_err(failed(path))
}

/// sqlite stores any bytes as text. One such row must not fail its query, nor pass for a document, so it gets a character that XML
/// cannot carry.
fn text_of(row: &rusqlite::Row<'_>, column: usize) -> rusqlite::Result<String> {
    Ok(match String::from_utf8_lossy(row.get_ref(column)?.as_bytes()?) {
        Cow::Borrowed(text) => text.to_owned(),
        Cow::Owned(damaged) => damaged.replace(char::REPLACEMENT_CHARACTER, "\u{ffff}"),
    })
}

fn failed(path: &Path) -> impl FnOnce(rusqlite::Error) -> QueryError {
    let path = path.to_owned();
    |cause| QueryError::File { path, cause }
}

/// Copies the database while oned uses it. Between its steps, oned can write; the copy then begins again.
pub fn copy(from: &Path, to: &Path) -> Result<(), String> {
    let copy = || {
        let source = Connection::open_with_flags(from, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
        let mut target = Connection::open(to)?;
        let backup = Backup::new(&source, &mut target)?;
        backup.run_to_completion(PAGES_PER_STEP, PAUSE_BETWEEN_STEPS, None)
    };
    copy().map_err(|error| format!("cannot copy {}: {error}", from.display()))
}

/// Renames the database and its journals: `one.db` becomes `one.db.SUFFIX`, which may replace an older one.
pub fn set_aside(path: &Path, suffix: &str) -> Result<(), String> {
    let with_suffix = |suffix: &str| {
        let mut name = path.as_os_str().to_owned();
        name.push(suffix);
        PathBuf::from(name)
    };
    for journal in ["", "-journal", "-wal", "-shm"] {
        let from = with_suffix(journal);
        let to = with_suffix(&format!(".{suffix}{journal}"));
        match fs::rename(&from, &to) {
            Ok(()) => tracing::info!("database: moved {} to {}", from.display(), to.display()),
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(format!("cannot move {} aside: {error}", from.display())),
        }
    }
    Ok(())
}

/// Records how far the bootstrap has come. Creates a missing file.
pub fn set_mark(path: &Path, mark: Mark) -> Result<(), String> {
    let write = || {
        let connection = Connection::open(path)?;
        connection.busy_timeout(BUSY_TIMEOUT_BESIDE_ONED)?;
        connection.execute_batch(&mark.statements("").join(";"))
    };
    write().map_err(|error| format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    #[test]
    fn a_missing_or_empty_file_is_an_empty_database() {
        let dir = TempDir::new().unwrap();
        let path = dir.path().join("one.db");
        assert!(inspect(&path).unwrap().tables.is_empty());
        assert!(!path.exists());
        fs::write(&path, "").unwrap();
        assert!(inspect(&path).unwrap().tables.is_empty());
    }

    #[test]
    fn reads_users_and_the_newest_version_and_leaves_the_file_unchanged() {
        let dir = TempDir::new().unwrap();
        let path = dir.path().join("one.db");
        let statements = "CREATE TABLE user_pool (oid INTEGER PRIMARY KEY, name VARCHAR(256), body TEXT);
            INSERT INTO user_pool VALUES (0, 'oneadmin', '');
            CREATE TABLE db_versioning (oid INTEGER PRIMARY KEY, version VARCHAR(256));
            INSERT INTO db_versioning VALUES (0, '6.10.0'), (1, '7.0.0');";
        Connection::open(&path)
            .unwrap()
            .execute_batch(statements)
            .unwrap();
        let before = fs::read(&path).unwrap();
        let contents = inspect(&path).unwrap();
        assert_eq!(contents.tables, ["user_pool", "db_versioning"]);
        assert_eq!(contents.ids("user_pool").collect::<Vec<_>>(), [0]);
        assert_eq!(contents.version("db_versioning"), Some("7.0.0"));
        assert_eq!(contents.bytes, before.len() as u64);
        assert_eq!(fs::read(&path).unwrap(), before);
    }

    #[test]
    fn another_kind_of_file_is_an_error_and_not_an_empty_database() {
        let dir = TempDir::new().unwrap();
        let path = dir.path().join("one.db");
        fs::write(&path, "this is not a database, however long it is: ".repeat(100)).unwrap();
        assert!(inspect(&path).is_err());
        fs::remove_file(&path).unwrap();
        fs::create_dir(&path).unwrap();
        assert!(inspect(&path).is_err());
    }
}
