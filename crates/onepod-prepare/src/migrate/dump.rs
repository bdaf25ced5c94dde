//! Dumps of the database on the volume: the space that one needs, its name, whether it is complete, and which are kept.
//!
//! The vendor's `onedb` dumps only sqlite here. Its dump of a server begins with DROP DATABASE, whose restore would delete the lease and
//! the record of the running migration.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use onepod_database::dump::ClientPrograms;
use onepod_database::sqlite;
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::files::space::Space;
use onepod_os::files::{self, FileError, failed};
use onepod_os::paths::Paths;
use onepod_settings::{Database, MySql, Settings};

use super::Migration;

/// Bytes that must stay free beside the dump.
const SPARE_SPACE: u64 = 4 * 1024 * 1024;

/// Bytes at the end of a dump in which its last statement or comment is found.
const TAIL: u64 = 256;

/// A dump of this age is kept, whatever `ONEPOD_KEEP_DUMPS` says.
const MIN_DUMP_AGE: Duration = Duration::from_hours(30 * 24);

/// Bytes that a migration needs on the volume. A dump is text: escapes and statements add about a quarter to the data. With
/// sqlite the database itself grows too, because migrations copy tables within the file.
pub(super) fn required_space(database: &Database, bytes: u64) -> u64 {
    let dump = bytes / 4 * 5;
    match database {
        Database::Sqlite => dump + bytes + SPARE_SPACE,
        Database::MySql(_) => dump + SPARE_SPACE,
    }
}

/// Bytes that this user can still write to the directory's file system.
pub(super) fn free_space(directory: &Path) -> Result<u64, FileError> {
    Ok(Space::of(directory)?.bytes.free)
}

/// A new file name. Two starts can be within the same second of the time stamp, and onedb does not overwrite a dump.
pub(super) fn path(paths: &Paths, from: &str, to: &str) -> PathBuf {
    let name = format!("{from}-to-{to}-{}", files::stamp());
    let candidates = (1..).map(|number| match number {
        1 => format!("{name}.sql"),
        _ => format!("{name}-{number}.sql"),
    });
    let mut candidates = candidates.map(|name| paths.dumps().join(name));
    candidates.find(|path| !path.exists()).unwrap_or_default()
}

/// The name of a dump while it is written.
pub(super) fn unfinished(paths: &Paths) -> PathBuf {
    paths.dumps().join("unfinished-dump")
}

/// Also syncs the directory, so that the file exists before the migration's record names it.
pub(super) fn rename(unfinished: &Path, file: &Path) -> Result<(), FileError> {
    fs::rename(unfinished, file)
        .and_then(|()| File::open(file.parent().unwrap_or(file))?.sync_all())
        .map_err(failed("write", file))
}

/// Whether two dumps differ at most in their last comment, which has the time.
pub(super) fn have_same_statements(one: &Path, other: &Path) -> io::Result<bool> {
    let lines = |path| File::open(path).map(|file| BufReader::new(file).split(b'\n'));
    let mut one = lines(one)?;
    let mut other = lines(other)?;
    let is_end = |line: &[u8]| line.starts_with(b"-- Dump completed");
    loop {
        match (one.next().transpose()?, other.next().transpose()?) {
            (None, None) => return Ok(true),
            (Some(one), Some(other)) if one == other || (is_end(&one) && is_end(&other)) => {}
            _ => return Ok(false),
        }
    }
}

/// Dumps the database into a new file.
pub(super) async fn write(migration: &Migration<'_>, file: &Path) -> Result<(), BoxError> {
    match migration.settings.database() {
        Database::Sqlite => Ok(migration.onedb()?.backup(file).await?),
        Database::MySql(server) => Ok(client_programs(migration, server)?.dump_to(file).await?),
    }
}

/// Gives the database the content of a dump.
pub(super) async fn restore(migration: &Migration<'_>, file: &Path) -> Result<(), BoxError> {
    match migration.settings.database() {
        Database::Sqlite => {
            // A dump of sqlite does not drop the tables that the migration has added.
            sqlite::set_aside(&migration.paths.sqlite(), "half-migrated")?;
            Ok(migration.onedb()?.restore(file).await?)
        }
        Database::MySql(server) => {
            let dump = File::open(file).explain(|error| format!("{}: {error}", file.display()))?;
            Ok(client_programs(migration, server)?.load(dump.into()).await?)
        }
    }
}

fn client_programs<'a>(
    migration: &'a Migration<'_>,
    server: &'a MySql,
) -> Result<ClientPrograms<'a>, FileError> {
    let lease_handle = migration.lease_handle.clone();
    ClientPrograms::with_proof(server, migration.paths, migration.tools, lease_handle)
}

/// Checks that a dump is complete and on the disk: not all tools report a full disk.
pub(super) fn verify(path: &Path, database: &Database) -> Result<(), BoxError> {
    let tail = || {
        let mut file = File::open(path)?;
        let length = file.metadata()?.len();
        file.seek(SeekFrom::Start(length.saturating_sub(TAIL)))?;
        let mut tail = Vec::new();
        file.read_to_end(&mut tail)?;
        file.sync_all()?;
        Ok::<_, io::Error>(String::from_utf8_lossy(&tail).into_owned())
    };
    let tail = tail().explain(|error| format!("{}: {error}", path.display()))?;
    let (end, tool) = match database {
        Database::Sqlite => ("COMMIT;", "sqlite3"),
        Database::MySql(_) => ("-- Dump completed", "mysqldump"),
    };
    if tail.contains(end) {
        return Ok(());
    }
    fail(format!(
        "{} is incomplete: it does not end like a dump of {tool}",
        path.display()
    ))
}

/// The dump of a migration.
struct Dump {
    name: String,
    /// The schema to which it leads back.
    schema: String,
    age: Duration,
    is_complete: bool,
}

/// Removes the dumps that [`expendable`] selects, and never `spared`. Returns their names.
pub(super) fn prune(paths: &Paths, settings: &Settings, spared: &Path) -> Result<Vec<String>, FileError> {
    let directory = paths.dumps();
    let describe = |name: String| {
        let path = directory.join(&name);
        let modified = fs::metadata(&path).ok()?.modified().ok()?;
        Some(Dump {
            schema: schema_before(&name)?.to_owned(),
            age: SystemTime::now().duration_since(modified).unwrap_or_default(),
            is_complete: verify(&path, settings.database()).is_ok(),
            name,
        })
    };
    let dumps = files::names(&directory)?.into_iter().filter_map(describe);
    let mut names = expendable(dumps.collect(), settings.keep_dumps());
    names.retain(|name| directory.join(name) != spared);
    for name in &names {
        files::remove(&directory.join(name))?;
    }
    Ok(names)
}

/// The old dumps beyond `keep`. The newest complete dump of each schema counts first, so that repeated attempts at one upgrade do not
/// push out the only way back to an earlier release.
fn expendable(mut dumps: Vec<Dump>, keep: usize) -> Vec<String> {
    dumps.sort_by_key(|dump| (Reverse(dump.is_complete), dump.age));
    let mut schemas = BTreeSet::new();
    let (first, repeated): (Vec<_>, Vec<_>) = dumps
        .into_iter()
        .partition(|dump| dump.is_complete && schemas.insert(dump.schema.clone()));
    let beyond = first.into_iter().chain(repeated).skip(keep);
    beyond
        .filter(|dump| dump.age > MIN_DUMP_AGE)
        .map(|dump| dump.name)
        .collect()
}

/// The schema in the dump of a migration. `None` for other files in the directory, which are the administrator's.
fn schema_before(name: &str) -> Option<&str> {
    let is_version = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit() || b == b'.');
    let (from, rest) = name.strip_suffix(".sql")?.split_once("-to-")?;
    let (to, time) = rest.split_once('-')?;
    // A copy with another name is the administrator's too.
    let is_own = time.bytes().all(|b| b.is_ascii_digit() || b"TZ-".contains(&b));
    (is_version(from) && is_version(to) && is_own).then_some(from)
}

#[cfg(test)]
mod tests {
    use scratch::{self, Scratch};

    use super::*;

    const COMPLETE: &str = "CREATE TABLE x (y INT);\nCOMMIT;\n";

    /// Writes files with their age in days, prunes, and returns the names of the removed ones.
    fn removed(keep: &str, dumps: &[(&str, u64, &str)]) -> Vec<String> {
        let root = Scratch::new();
        let directory = root.paths.dumps();
        fs::create_dir_all(&directory).unwrap();
        for (name, days, text) in dumps {
            fs::write(directory.join(name), text).unwrap();
            let time = SystemTime::now() - Duration::from_hours(days * 24);
            File::open(directory.join(name))
                .unwrap()
                .set_modified(time)
                .unwrap();
        }
        let settings = scratch::settings(&[("ONEPOD_KEEP_DUMPS", keep)]);
        let removed = prune(&root.paths, &settings, &directory.join(dumps[0].0)).unwrap();
        for (name, ..) in dumps {
            assert_ne!(
                directory.join(name).exists(),
                removed.contains(&(*name).to_owned()),
                "{name}"
            );
        }
        removed
    }

    #[test]
    fn keeps_recent_dumps_the_spared_one_and_files_of_others() {
        let dumps = [
            ("7.2.0-to-7.4.0-1.sql", 90, COMPLETE),
            ("7.2.0-to-7.4.0-2.sql", 31, COMPLETE),
            ("7.2.0-to-7.4.0-3.sql", 29, COMPLETE),
            ("7.2.0-to-7.4.0-4.sql", 1, COMPLETE),
            ("7.2.0-to-7.4.0-5.sql", 0, COMPLETE),
            ("7.2.0-to-7.4.0-2-keep.sql", 400, COMPLETE),
            ("7.0.0-to-7.2.0.sql", 400, COMPLETE),
            ("before-to-after-1.sql", 400, COMPLETE),
            ("mine.sql", 400, COMPLETE),
        ];
        assert_eq!(removed("1", &dumps), ["7.2.0-to-7.4.0-2.sql"]);
    }

    #[test]
    fn repeated_and_incomplete_dumps_do_not_push_out_an_earlier_release() {
        let dumps = [
            ("7.2.0-to-7.4.0-4.sql", 0, COMPLETE),
            ("7.2.0-to-7.4.0-3.sql", 40, COMPLETE),
            ("7.2.0-to-7.4.0-2.sql", 41, COMPLETE),
            ("7.0.0-to-7.2.0-2.sql", 200, "CREATE TABLE x (y IN"),
            ("7.0.0-to-7.2.0-1.sql", 201, COMPLETE),
        ];
        assert_eq!(
            removed("3", &dumps),
            ["7.2.0-to-7.4.0-2.sql", "7.0.0-to-7.2.0-2.sql"]
        );
    }

    #[test]
    fn dumps_are_the_same_if_only_their_times_differ() {
        let root = Scratch::new();
        let one = root.paths.root().join("1");
        let other = root.paths.root().join("2");
        fs::write(&one, "INSERT 1;\n-- Dump completed on Monday\n").unwrap();
        for (text, is_same) in [
            ("INSERT 1;\n-- Dump completed on Tuesday\n", true),
            ("INSERT 2;\n-- Dump completed on Monday\n", false),
            ("INSERT 1;\n", false),
        ] {
            fs::write(&other, text).unwrap();
            assert_eq!(have_same_statements(&one, &other).unwrap(), is_same, "{text}");
        }
    }

    #[test]
    fn rejects_an_incomplete_dump() {
        let root = Scratch::new();
        let path = root.paths.root().join("x.sql");
        for (text, complete) in [
            ("CREATE TABLE x (y INT);\nCOMMIT;\n", true),
            ("CREATE TABLE x (y IN", false),
        ] {
            fs::write(&path, text).unwrap();
            assert_eq!(verify(&path, &Database::Sqlite).is_ok(), complete, "{text}");
        }
        assert!(verify(&root.paths.root().join("missing"), &Database::Sqlite).is_err());
    }
}
