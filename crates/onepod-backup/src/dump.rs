//! Streams a consistent dump of the database into the backup repository, and loads such a dump in a restore.

use std::fs::File;
use std::path::{Path, PathBuf};

use onepod_database::dump::ClientPrograms;
use onepod_database::sqlite;
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{Tools, pipe};
use onepod_settings::{Database, Settings};
use tempfile::NamedTempFile;

use crate::BackupError;
use crate::repository::restic::{Progress, Restic, Summary};

/// A part of the file name under which a restore keeps the database that it has replaced.
const OLD_SUFFIX: &str = "before-restore";

/// The file name of the database dump inside a restic snapshot.
fn file_name(database: &Database) -> &'static str {
    match database {
        Database::Sqlite => "one.db",
        Database::MySql(_) => "opennebula.sql",
    }
}

/// Prepares a restore over a database in use: checks that the backup's dump can be read to its end, and keeps
/// the present database in a file. Returns the path of that file. A sqlite database is only moved to that
/// path later, by [`restore`].
pub(super) async fn keep_old(
    restic: &Restic<'_>,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
    snapshot: &str,
) -> Result<PathBuf, BackupError> {
    let name = format!("/{}", file_name(settings.database()));
    let nowhere = File::options().write(true).open("/dev/null")?;
    restic.read_into(snapshot, &name, nowhere.into()).await?;
    let Database::MySql(server) = settings.database() else {
        return Ok(paths
            .sqlite()
            .with_added_extension(format!("{OLD_SUFFIX}-{}", files::stamp())));
    };
    let path = paths.dumps().join(format!("{OLD_SUFFIX}-{}.sql", files::stamp()));
    let programs = ClientPrograms::new(server, paths, tools)?;
    programs.dump_to(&path).await?;
    Ok(path)
}

/// Saves a consistent dump of the database in the repository, while oned continues to write. The dump of a server has
/// no rows of the tables in `emptied`.
pub(super) async fn save(
    restic: &Restic<'_>,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
    tags: &str,
    emptied: &[&str],
    progress: Progress<'_>,
) -> Result<Summary, BackupError> {
    let name = file_name(settings.database());
    let server = match settings.database() {
        Database::MySql(server) => server,
        Database::Sqlite => {
            let copy = temporary_file(paths)?;
            let from = paths.sqlite();
            let to = copy.path().to_owned();
            tokio::task::spawn_blocking(move || sqlite::copy(&from, &to)).await??;
            return restic
                .save_stream(name, tags, copy.reopen()?.into(), progress)
                .await;
        }
    };
    let (output, dump) = pipe()?;
    let programs = ClientPrograms::new(server, paths, tools)?;
    let (dumped, saved) = tokio::join!(
        programs.dump_without_rows(emptied, dump),
        restic.save_stream(name, tags, output, progress)
    );
    // Report restic's error first: if restic fails, mysqldump fails too, only because its output is unread.
    let summary = saved?;
    if let Err(error) = dumped {
        restic.discard(&summary.snapshot_id).await?;
        return Err(BoxError::from(error).into());
    }
    Ok(summary)
}

/// Replaces the content of the database by the dump in a snapshot. `old` is the file, chosen by [`keep_old`],
/// in which the replaced database is kept.
pub(super) async fn restore(
    restic: &Restic<'_>,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
    snapshot: &str,
    old: Option<&Path>,
) -> Result<(), BackupError> {
    let name = format!("/{}", file_name(settings.database()));
    let server = match settings.database() {
        Database::MySql(server) => server,
        Database::Sqlite => {
            let file = temporary_file(paths)?;
            restic.read_into(snapshot, &name, file.reopen()?.into()).await?;
            file.as_file().sync_all()?;
            let suffix = old.and_then(Path::extension).and_then(|suffix| suffix.to_str());
            // Keep the existing sqlite file under a new name even if the caller has not asked for that (`old`
            // is `None`): after an interrupted restore, that file may still be the database that was in use.
            let suffix = suffix.map_or_else(|| format!("{OLD_SUFFIX}-{}", files::stamp()), str::to_owned);
            sqlite::set_aside(&paths.sqlite(), &suffix)?;
            file.persist(paths.sqlite())?;
            return Ok(());
        }
    };
    let (dump, output) = pipe()?;
    let programs = ClientPrograms::new(server, paths, tools)?;
    let (read, written) = tokio::join!(restic.read_into(snapshot, &name, output), programs.load(dump));
    // Report mysql's error first: if mysql fails, restic fails too, only because nobody reads its output.
    written?;
    read
}

/// A temporary file on the volume, large enough for a copy of the database. If the pod is killed, the next
/// start removes the file.
fn temporary_file(paths: &Paths) -> Result<NamedTempFile, BackupError> {
    Ok(tempfile::Builder::new()
        .prefix(files::TEMPORARY_PREFIX)
        .tempfile_in(paths.own_data())?)
}
