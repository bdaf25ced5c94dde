//! Takes over an OpenNebula that ran without onepod: the dump of its database, its keys, its drivers and its configuration.
//!
//! The dump is loaded first, and judged as a start judges a database. If this image cannot use it, the database gets back what it
//! had before. Only then the files on the volume are replaced. A record tells the next start about an import that was
//! interrupted.

use std::fmt::Display;
use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use onepod_backup::record::Record;
use onepod_backup::replacement::Replacement;
use onepod_backup::{BackupError, memory, place};
use onepod_database::dump::ClientPrograms;
use onepod_database::objects::{self, Objects};
use onepod_database::state::DatabaseState;
use onepod_database::{encoded_twice, encryption, mysql};
use onepod_os::files;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_render as render;
use onepod_settings::auth;
use onepod_settings::{Database, Secret, Settings};
use onepod_status::{Stage, StatusBoard};

use crate::database::{self, OpenDatabase};

mod configuration;
mod dump;
mod feed;
mod kind;
mod mysqldump;
mod source;
mod sqlite;

use source::Source;

/// Begins the name of a database that an import has replaced.
const OLD_PREFIX: &str = "before-import";

/// Pools that people know, and their names for one object and for several.
const COUNTED_POOLS: [(&str, &str, &str); 4] = [
    ("vm_pool", "virtual machine", "virtual machines"),
    ("host_pool", "host", "hosts"),
    ("image_pool", "image", "images"),
    ("user_pool", "user", "users"),
];

#[derive(Debug)]
pub struct Request<'a> {
    /// An archive, a dump or a directory; `-` is standard input.
    pub from: &'a Path,
    /// The name of a database that may be replaced although it is in use.
    pub overwrite: Option<&'a str>,
    /// `from` has the volume of a front-end with onepod: links may lead anywhere, and dumps on the volume are of earlier times.
    pub is_own: bool,
}

#[derive(Debug)]
pub struct Imported {
    /// What was imported, for people.
    pub summary: String,
    /// Changes of the configuration as values of the chart. Empty if the source has no configuration.
    pub values: String,
}

/// Imports into a front-end that does not run.
pub async fn run(
    request: &Request<'_>,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<Imported, BackupError> {
    let mut database = Box::pin(crate::open(settings, paths, board, tools)).await?;
    let stage = board.stage("import");
    let settings = database.settings.clone();
    // Removed on drop, or by the next start.
    let directory = tempfile::Builder::new()
        .prefix(files::TEMPORARY_PREFIX)
        .tempdir_in(paths.own_data())?;
    let import = Import {
        request,
        settings: &settings,
        paths,
        board,
        tools,
        stage: &stage,
        directory: directory.path(),
    };
    let imported = Box::pin(import.run(&mut database)).await?;
    // The vendor's tools need it for maintenance.
    render::render(&settings, paths)?;
    stage.done();
    database.guard.release().await;
    Ok(imported)
}

struct Import<'a> {
    request: &'a Request<'a>,
    settings: &'a Settings,
    paths: &'a Paths,
    board: &'a StatusBoard,
    tools: &'a Tools,
    stage: &'a Stage,
    /// For temporary files, on the volume.
    directory: &'a Path,
}

impl Import<'_> {
    async fn run(&self, database: &mut OpenDatabase) -> Result<Imported, BackupError> {
        let name = database::describe(self.settings, self.paths);
        let memory = memory::recall(self.settings, self.paths).await?;
        let is_in_use = database.is_in_use()
            && memory
                .unfinished
                .as_ref()
                .is_none_or(|record| record.database != name);
        let short_name = self.settings.database().name().to_owned();
        if is_in_use && self.request.overwrite != Some(&short_name) {
            return Err(BackupError::new(format!(
                "{name} is in use: nothing was imported. To replace it, add --overwrite {short_name}"
            )));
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
            programs.dump_to(&old).await.map_err(BackupError::new)?;
        }
        let what = (Record::IMPORT, source.description.as_str());
        let replacement = Replacement::begin(what, memory.installation, self.settings, self.paths).await?;
        let had_file = self.paths.sqlite().exists();
        let load = source
            .dump
            .load(&old, self.settings, self.paths, self.tools, self.directory);
        let loaded = tokio::select! {
            biased;
            reason = database.guard.lost() => {
                return Err(BackupError::new(format!("{reason}; import again")));
            }
            loaded = load => loaded,
        };
        let judged = match loaded {
            Ok(()) => self.judge(database, &source, &one_key).await,
            Err(error) => Err(error),
        };
        let imported = match judged {
            Ok(imported) => imported,
            Err(error) => {
                if let Err(failed) = self.undo(&old, had_file).await {
                    return Err(BackupError::new(format!(
                        "{error}. {name} could not be restored and has a part of the import: {failed}"
                    )));
                }
                replacement.undo().await?;
                return Err(unchanged(error));
            }
        };
        let placed = place::place(&files, self.paths)?;
        if let Some(aside) = placed.aside {
            self.stage.note(&format!(
                "files that were on the volume are in {}",
                aside.display()
            ));
        }
        if is_in_use {
            self.stage
                .note(&format!("the database that was replaced is in {}", old.display()));
        }
        replacement.finish(None, false).await?;
        Ok(imported)
    }

    /// The dump, the directory with the files to place, and the key of the database.
    async fn read_source(&self) -> Result<(Source, PathBuf, Secret), BackupError> {
        let source = Source::open(self.request, self.directory, self.tools).await?;
        let release = self.paths.pristine_data().join("remotes");
        let files = source.copy_files(&self.directory.join("data"), &release).await?;
        let one_key = self.check_credentials(&files)?;
        Ok((source, files, one_key))
    }

    /// Finds the `one_key` that the next start will use. An empty file would replace a key that is given otherwise.
    fn check_credentials(&self, files: &Path) -> Result<Secret, BackupError> {
        let (one_key, one_auth) = (files.join(".one/one_key"), files.join(".one/one_auth"));
        if one_key.exists() && auth::one_key(&one_key)?.is_none() {
            return Err(BackupError::new(
                "the imported one_key is empty, and without it the passwords in the database are lost",
            ));
        }
        if one_auth.exists() && auth::read(&one_auth)?.is_none() {
            return Err(BackupError::new(
                "the imported one_auth has no line name:password. Write oneadmin's login into it",
            ));
        }
        let found = match auth::one_key(&one_key)? {
            Some(key) => Some(key),
            None => auth::one_key(&self.paths.one_key())?.or_else(|| self.settings.one_key().cloned()),
        };
        let has_login = one_auth.exists()
            || self.paths.one_auth().exists()
            || self.settings.oneadmin_password().is_some();
        match found {
            Some(key) if has_login => Ok(key),
            Some(_) => Err(BackupError::new(
                "oneadmin's password is missing: import .one/one_auth too, or set ONEADMIN_PASSWORD",
            )),
            None => Err(BackupError::new(
                "the key of the database is missing: import .one/one_key too, or set ONE_KEY to its content",
            )),
        }
    }

    /// Gives the database the content that it had before. `had_file` says whether there was one of sqlite.
    async fn undo(&self, old: &Path, had_file: bool) -> Result<(), String> {
        let text = |error: files::FileError| error.to_string();
        let Database::MySql(server) = self.settings.database() else {
            return match fs::rename(old, self.paths.sqlite()) {
                // The import has failed before it was replaced.
                Err(error) if error.kind() == ErrorKind::NotFound && had_file => Ok(()),
                Err(error) if error.kind() == ErrorKind::NotFound => {
                    files::remove(&self.paths.sqlite()).map_err(text)
                }
                renamed => renamed.map_err(files::failed("move", old)).map_err(text),
            };
        };
        let programs = ClientPrograms::new(server, self.paths, self.tools).map_err(text)?;
        match File::open(old) {
            Ok(dump) => programs.load(dump.into()).await,
            Err(error) if error.kind() == ErrorKind::NotFound => programs.empty().await,
            Err(error) => Err(text(files::failed("read", old)(error))),
        }
    }

    /// Whether the next start can use the database with this key.
    async fn judge(
        &self,
        database: &mut OpenDatabase,
        source: &Source,
        one_key: &Secret,
    ) -> Result<Imported, BackupError> {
        let refresh = database.refresh(self.paths, self.board, self.stage);
        refresh.await.map_err(BackupError::new)?;
        if let Database::MySql(server) = self.settings.database()
            && self.settings.converts_charset()
            && database.charsets().need_conversion()
        {
            let convert = mysql::with_connection(server, async |connection| {
                onepod_database::charset::convert_to_utf8mb4(connection, server).await
            });
            let converted = convert.await.map_err(|error| error.describe(server));
            let tables = converted.map_err(BackupError::new)?;
            tracing::info!("import: converted {tables} tables to utf8mb4");
            let refresh = database.refresh(self.paths, self.board, self.stage);
            refresh.await.map_err(BackupError::new)?;
        }
        match &database.state {
            DatabaseState::Empty | DatabaseState::Unversioned => {
                return Err(BackupError::new("the dump has no tables of OpenNebula"));
            }
            DatabaseState::Foreign(tables) => {
                return Err(BackupError::new(format!(
                    "the dump is not of OpenNebula: its tables are {}",
                    format::list(tables)
                )));
            }
            DatabaseState::Incomplete { missing, .. } => {
                return Err(BackupError::new(format!(
                    "the dump is incomplete: it lacks {}",
                    format::list(missing)
                )));
            }
            state => database::admit(state, self.settings, self.paths)?,
        }
        let trial = encryption::try_key(one_key, self.settings, self.paths)
            .await
            .map_err(BackupError::new)?;
        if !trial.key_fits() {
            return Err(BackupError::new(format!(
                "one_key decrypts only {} of {} passwords and other values in the database: it belongs to another OpenNebula",
                trial.readable, trial.values
            )));
        }
        if let Database::MySql(server) = self.settings.database()
            && encoded_twice::is_in(server)
                .await
                .map_err(|error| BackupError::new(error.describe(server)))?
        {
            tracing::warn!(
                "import: the dump has text that is encoded twice, such as \"Ã¼\" for \"ü\": {}",
                encoded_twice::HELP
            );
        }
        let objects = objects::count(self.settings, self.paths)
            .await
            .map_err(BackupError::new)?;
        let is_older = matches!(database.state, DatabaseState::Older { .. });
        Ok(Imported {
            summary: summary(&database.state, &objects),
            values: configuration::values(source, !is_older, self.paths)?,
        })
    }
}

fn unchanged(error: impl Display) -> BackupError {
    BackupError::new(format!("{error}. Nothing was changed"))
}

fn summary(state: &DatabaseState, objects: &Objects) -> String {
    let numbers = COUNTED_POOLS.iter().filter_map(|(pool, one, several)| {
        let number = usize::try_from(*objects.get(*pool)?).ok()?;
        Some(format::count(number, one, several))
    });
    let next = match state {
        DatabaseState::Older { found, needed } => {
            format!("the next start migrates schema {found} to {needed}")
        }
        _ => "the next start uses it as it is".to_owned(),
    };
    format!("{}; {next}", numbers.collect::<Vec<_>>().join(", "))
}
