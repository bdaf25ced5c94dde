//! The database in a backup: streams a consistent dump into the repository, and back.

use std::fs::File;
use std::path::{Path, PathBuf};

use onepod_database::dump::ClientPrograms;
use onepod_database::sqlite;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{Tools, pipe};
use onepod_settings::{Database, Settings};
use tempfile::NamedTempFile;

use super::BackupError;
use super::restic::{Progress, Restic, Summary};

/// Names a database that a restore has replaced.
const OLD_SUFFIX: &str = "before-restore";

/// The name of the dump in its snapshot.
fn file_name(database: &Database) -> &'static str {
    match database {
        Database::Sqlite => "one.db",
        Database::MySql(_) => "opennebula.sql",
    }
}

/// Makes sure that a dump can be read to its end, and keeps the database that it will replace. Returns where that is.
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
    programs.dump_to(&path).await.map_err(BackupError::new)?;
    Ok(path)
}

/// Saves the database as it is at one moment, while oned writes.
pub(super) async fn save(
    restic: &Restic<'_>,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
    tags: &str,
    progress: Progress<'_>,
) -> Result<Summary, BackupError> {
    let name = file_name(settings.database());
    let server = match settings.database() {
        Database::MySql(server) => server,
        Database::Sqlite => {
            let copy = temporary_file(paths)?;
            let (from, to) = (paths.sqlite(), copy.path().to_owned());
            tokio::task::spawn_blocking(move || sqlite::copy(&from, &to))
                .await?
                .map_err(BackupError::new)?;
            return restic
                .save_stream(name, tags, copy.reopen()?.into(), progress)
                .await;
        }
    };
    let (output, dump) = pipe()?;
    let programs = ClientPrograms::new(server, paths, tools)?;
    let (dumped, saved) = tokio::join!(
        programs.dump(dump),
        restic.save_stream(name, tags, output, progress)
    );
    // If restic fails, mysqldump fails too, because nobody reads its output.
    let summary = saved?;
    if let Err(error) = dumped {
        restic.forget(&[summary.snapshot_id]).await?;
        return Err(BackupError::new(error));
    }
    Ok(summary)
}

/// Replaces the content of the database by a dump. `old` is what [`keep_old`] has returned.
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
            // An interrupted restore can have left the database that was in use.
            let suffix = suffix.map_or_else(|| format!("{OLD_SUFFIX}-{}", files::stamp()), str::to_owned);
            sqlite::set_aside(&paths.sqlite(), &suffix).map_err(BackupError::new)?;
            file.persist(paths.sqlite())?;
            return Ok(());
        }
    };
    let (dump, output) = pipe()?;
    let programs = ClientPrograms::new(server, paths, tools)?;
    let (read, written) = tokio::join!(restic.read_into(snapshot, &name, output), programs.load(dump));
    // If mysql fails, restic fails too, because nobody reads its output.
    written.map_err(BackupError::new).and(read)
}

/// A file for a whole database. If the pod is killed, the next start removes it.
fn temporary_file(paths: &Paths) -> Result<NamedTempFile, BackupError> {
    Ok(tempfile::Builder::new()
        .prefix(files::TEMPORARY_PREFIX)
        .tempfile_in(paths.own_data())?)
}
