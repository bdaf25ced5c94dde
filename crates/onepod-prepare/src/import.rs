//! Takes over an OpenNebula that ran without onepod: the dump of its database, its keys, its drivers and its configuration.
//!
//! The dump is loaded first, and judged as a start judges a database. If this image cannot use it, the database gets back what it
//! had before. Only then the files on the volume are replaced. A record tells the next start about an import that was
//! interrupted.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use onepod_backup::BackupError;
use onepod_backup::installation::replacement::Replacement;
use onepod_backup::installation::restore_marker::RestoreMarker;
use onepod_backup::installation::store;
use onepod_backup::restore::install_files;
use onepod_database::dump::ClientPrograms;
use onepod_database::mysql;
use onepod_database::objects;
use onepod_database::state::DatabaseState;
use onepod_os::error::{BoxError, explained, fail};
use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_render as render;
use onepod_settings::{Database, Secret, Settings};
use onepod_status::{Stage, StatusBoard};
use tempfile::TempDir;

use crate::database::{self, OpenDatabase};
use crate::migrate::labels;
use crate::{move_record, ssh};

mod admission;
mod assessment;
mod bridges;
mod comparison;
mod configuration;
mod dump;
mod feed;
mod finding;
mod findings;
mod kind;
mod machine;
mod mysqldump;
mod plan;
mod read_only;
mod source;
mod sqlite;
mod tables;
mod trial_template;

pub use assessment::{Assessment, Inquiry, assess, has_cloud};
use configuration::Changes;
pub use finding::{Finding, Topic, Weight};
pub use findings::old_machine::Sighting;
use findings::{Phase, Survey};
pub use plan::{Hypervisor, Peer, Plan};
pub use read_only::{DryRun, compare, compare_while_running, dry_run, dry_run_with};
use source::Source;
use tables::Tables;
pub use trial_template::trial_template;

/// Prints the archive of a machine with the vendor's packages.
pub const ARCHIVE_SCRIPT: &str = include_str!("import/archive.sh");

/// Begins the name of a database that an import has replaced.
const OLD_PREFIX: &str = "before-import";

#[derive(Debug)]
pub struct Request<'a> {
    /// An archive, a dump or a directory; `-` is standard input.
    pub from: &'a Path,
    /// The name of a database that may be replaced although it is in use.
    pub overwrite: Option<&'a str>,
    /// `from` has the volume of a front-end with onepod: links may lead anywhere, and dumps on the volume are of earlier times.
    pub is_own: bool,
}

#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Options {
    /// Whether text that is encoded twice gets its proper form. That of tables in latin1 always does.
    pub repairs_text: bool,
}

#[derive(Debug)]
pub struct Imported {
    /// What was imported, for people.
    pub summary: String,
    /// Changes of the configuration as values of the chart. Empty if the source has no configuration.
    pub values: String,
}

/// Who has asked for an import.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Caller {
    Person,
    /// It has shown the findings before the outage.
    Move,
}

/// Imports into a front-end that does not run.
pub async fn run(
    request: &Request<'_>,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<Imported, BackupError> {
    run_with(request, &Options::default(), settings, paths, board, tools).await
}

pub async fn run_with(
    request: &Request<'_>,
    options: &Options,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<Imported, BackupError> {
    let (imported, _) = import(request, options, Caller::Person, settings, paths, board, tools).await?;
    Ok(imported)
}

/// Replaces whatever the database has, so the caller must know that this is of the same move.
pub async fn run_for_move(
    archive: &Path,
    options: &Options,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<Plan, BackupError> {
    let request = Request {
        from: archive,
        overwrite: Some(settings.database().name()),
        is_own: false,
    };
    let (_, plan) = import(
        &request,
        options,
        Caller::Move,
        settings,
        paths,
        &StatusBoard::new(),
        tools,
    )
    .await?;
    Ok(plan)
}

async fn import(
    request: &Request<'_>,
    options: &Options,
    caller: Caller,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<(Imported, Plan), BackupError> {
    let mut database = Box::pin(crate::open(settings, paths, board, tools)).await?;
    let stage = board.stage("import");
    let settings = database.settings.clone();
    let directory = temporary_directory(paths)?;
    let import = Import {
        request,
        options,
        caller,
        settings: &settings,
        paths,
        board,
        tools,
        stage: &stage,
        directory: directory.path(),
    };
    let imported = Box::pin(import.run(&mut database)).await?;
    // The vendor's tools need it for maintenance.
    render::render(&settings, paths).map_err(BoxError::from)?;
    stage.done();
    database.guard.release().await;
    Ok(imported)
}

struct Import<'a> {
    request: &'a Request<'a>,
    options: &'a Options,
    caller: Caller,
    settings: &'a Settings,
    paths: &'a Paths,
    board: &'a StatusBoard,
    tools: &'a Tools,
    stage: &'a Stage,
    /// For temporary files, on the volume.
    directory: &'a Path,
}

impl Import<'_> {
    async fn run(&self, database: &mut OpenDatabase) -> Result<(Imported, Plan), BoxError> {
        let name = database::describe(self.settings, self.paths);
        let stored = store::load(self.settings, self.paths).await?;
        let is_in_use = database.is_in_use()
            && stored
                .unfinished
                .as_ref()
                .is_none_or(|marker| marker.database != name);
        let short_name = self.settings.database().name().to_owned();
        if is_in_use && self.request.overwrite != Some(&short_name) {
            return fail(format!(
                "{name} is in use: nothing was imported. To replace it, add --overwrite {short_name}"
            ));
        }
        let (source, files, one_key) = self.read_source().await.map_err(unchanged)?;
        let old = match self.settings.database() {
            // Its file is moved there later.
            Database::Sqlite => self
                .paths
                .sqlite()
                .with_added_extension(format!("{OLD_PREFIX}-{}", files::stamp())),
            Database::MySql(_) => self
                .paths
                .dumps()
                .join(format!("{OLD_PREFIX}-{}.sql", files::stamp())),
        };
        if let Database::MySql(server) = self.settings.database()
            && is_in_use
        {
            let programs = ClientPrograms::new(server, self.paths, self.tools)?;
            programs.dump_to(&old).await?;
        }
        let what = (RestoreMarker::IMPORT, source.description.as_str());
        let replacement = Replacement::begin(what, stored.installation, self.settings, self.paths).await?;
        let had_file = self.paths.sqlite().exists();
        let load = source
            .dump
            .load(&old, self.settings, self.paths, self.tools, self.directory);
        let loaded = tokio::select! {
            biased;
            reason = database.guard.lost() => {
                return fail(format!("{reason}; import again"));
            }
            loaded = load => loaded,
        };
        let validated = match loaded {
            Ok(()) => self.validate(database, &source, &one_key).await,
            Err(error) => Err(error),
        };
        let (summary, changes, plan) = match validated {
            Ok(validated) => validated,
            Err(error) => {
                if let Err(failed) = self.undo(&old, had_file).await {
                    return fail(format!(
                        "{error}. {name} could not be restored and has a part of the import: {failed}"
                    ));
                }
                replacement.undo().await?;
                return Err(unchanged(error));
            }
        };
        labels::forget(self.paths)?;
        let placed = install_files::place(&files, self.paths)?;
        if let Some(aside) = placed.aside {
            self.stage.note_event(&format!(
                "files that were on the volume are in {}. Delete that folder once the imported cloud works",
                aside.display()
            ));
        }
        if is_in_use {
            self.stage
                .note_event(&format!("the database that was replaced is in {}", old.display()));
        }
        replacement.finish(None, false).await?;
        // A drill must touch no host.
        if self.caller == Caller::Person && !self.request.is_own {
            move_record::forget(self.paths)?;
            self.warn(&source, &changes).await;
        }
        let values = changes.to_string();
        Ok((Imported { summary, values }, plan))
    }

    async fn warn(&self, source: &Source, changes: &Changes) {
        let survey = Survey {
            phase: Phase::Imported,
            source,
            tables: &Tables::of_front_end(self.settings, self.paths),
            home: &self.paths.data(),
            old_address: None,
            extra_folders: &[],
            settings: self.settings,
            paths: self.paths,
            tools: self.tools,
        };
        for finding in Box::pin(survey.findings(changes)).await {
            tracing::warn!("import: {}", finding.text);
        }
    }

    /// The dump, the directory with the files to place, and the key of the database.
    async fn read_source(&self) -> Result<(Source, PathBuf, Secret), BoxError> {
        let source = Source::open(self.request, self.options, self.directory, self.tools).await?;
        if source.machine.is_running {
            return fail(
                "the archive was made while the old front-end ran, so it serves only for --dry-run: stop that front-end, and make the archive again",
            );
        }
        let release = self.paths.pristine_data().join("remotes");
        let files = source.copy_files(&self.directory.join("data"), &release).await?;
        let one_key = admission::credentials(&files, self.settings, self.paths)?;
        ssh::keep_host_key(&files.join(".ssh"), self.paths)?;
        Ok((source, files, one_key))
    }

    /// Gives the database the content that it had before. `had_file` says whether there was one of sqlite.
    async fn undo(&self, old: &Path, had_file: bool) -> Result<(), BoxError> {
        let Database::MySql(server) = self.settings.database() else {
            return match fs::rename(old, self.paths.sqlite()) {
                // The import has failed before it moved the sqlite file away, so that file is unchanged.
                Err(error) if error.kind() == ErrorKind::NotFound && had_file => Ok(()),
                Err(error) if error.kind() == ErrorKind::NotFound => Ok(files::remove(&self.paths.sqlite())?),
                renamed => Ok(renamed.map_err(files::failed("move", old))?),
            };
        };
        let programs = ClientPrograms::new(server, self.paths, self.tools)?;
        match File::open(old) {
            Ok(dump) => Ok(programs.load(dump.into()).await?),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(programs.empty().await?),
            Err(error) => Err(files::failed("read", old)(error).into()),
        }
    }

    /// Whether the next start can use the database with this key. Returns a summary, the changes of the configuration, and what
    /// a move has to do.
    async fn validate(
        &self,
        database: &mut OpenDatabase,
        source: &Source,
        one_key: &Secret,
    ) -> Result<(String, Changes, Plan), BoxError> {
        database.refresh(self.paths, self.board, self.stage).await?;
        if let Database::MySql(server) = self.settings.database()
            && self.settings.converts_charset()
            && database.charsets().need_conversion()
        {
            let convert = mysql::with_connection(server, async |connection| {
                onepod_database::charset::convert_to_utf8mb4(connection, server).await
            });
            let tables = convert.await.map_err(|error| error.with_server(server))?;
            tracing::info!("import: converted {tables} tables to utf8mb4");
            database.refresh(self.paths, self.board, self.stage).await?;
        }
        admission::state(&database.state, self.settings, self.paths)?;
        let tables = Tables::of_front_end(self.settings, self.paths);
        admission::key(one_key, &tables).await?;
        if !self.request.is_own {
            bridges::remove_old_machine(&source.machine, &tables).await?;
        }
        let objects = objects::count(self.settings, self.paths).await?;
        let is_older = matches!(database.state, DatabaseState::Older { .. });
        Ok((
            admission::summary(&database.state, &objects),
            configuration::changes(source, !is_older, self.settings, self.paths)?,
            plan::read(&source.machine, &tables).await?,
        ))
    }
}

fn unchanged(error: BoxError) -> BoxError {
    explained(format!("{error}. Nothing was changed"), error)
}

/// It is removed on drop, or by the next start.
fn temporary_directory(paths: &Paths) -> Result<TempDir, FileError> {
    let parent = paths.own_data();
    files::directory(&parent, 0o700)?;
    tempfile::Builder::new()
        .prefix(files::TEMPORARY_PREFIX)
        .tempdir_in(&parent)
        .map_err(files::failed("write to", &parent))
}
