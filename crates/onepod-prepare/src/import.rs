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
use onepod_database::objects::{self, Objects};
use onepod_database::state::DatabaseState;
use onepod_database::{encoded_twice, encryption, mysql};
use onepod_os::error::{BoxError, explained, fail};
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
    render::render(&settings, paths).map_err(BoxError::from)?;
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
    async fn run(&self, database: &mut OpenDatabase) -> Result<Imported, BoxError> {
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
        let imported = match validated {
            Ok(imported) => imported,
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
        let placed = install_files::place(&files, self.paths)?;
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
    async fn read_source(&self) -> Result<(Source, PathBuf, Secret), BoxError> {
        let source = Source::open(self.request, self.directory, self.tools).await?;
        let release = self.paths.pristine_data().join("remotes");
        let files = source.copy_files(&self.directory.join("data"), &release).await?;
        let one_key = self.check_credentials(&files)?;
        Ok((source, files, one_key))
    }

    /// Finds the `one_key` that the next start will use. An empty file would replace a key that is given otherwise.
    fn check_credentials(&self, files: &Path) -> Result<Secret, BoxError> {
        let one_key = files.join(".one/one_key");
        let one_auth = files.join(".one/one_auth");
        if one_key.exists() && auth::one_key(&one_key)?.is_none() {
            return fail(
                "the imported one_key is empty, and without it the passwords in the database are lost",
            );
        }
        if one_auth.exists() && auth::read(&one_auth)?.is_none() {
            return fail("the imported one_auth has no line name:password. Write oneadmin's login into it");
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
            Some(_) => {
                fail("oneadmin's password is missing: import .one/one_auth too, or set ONEADMIN_PASSWORD")
            }
            None => fail(
                "the key of the database is missing: import .one/one_key too, or set ONE_KEY to its content",
            ),
        }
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

    /// Whether the next start can use the database with this key.
    async fn validate(
        &self,
        database: &mut OpenDatabase,
        source: &Source,
        one_key: &Secret,
    ) -> Result<Imported, BoxError> {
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
        match &database.state {
            DatabaseState::Empty | DatabaseState::Unversioned => {
                return fail("the dump has no tables of OpenNebula");
            }
            DatabaseState::Foreign(tables) => {
                return fail(format!(
                    "the dump is not of OpenNebula: its tables are {}",
                    format::list(tables)
                ));
            }
            DatabaseState::Incomplete { missing, .. } => {
                return fail(format!(
                    "the dump is incomplete: it lacks {}",
                    format::list(missing)
                ));
            }
            state => database::admit(state, self.settings, self.paths)?,
        }
        let trial = encryption::try_key(one_key, self.settings, self.paths).await?;
        if !trial.key_fits() {
            return fail(format!(
                "one_key decrypts only {} of {} passwords and other values in the database: it belongs to another OpenNebula",
                trial.readable, trial.values
            ));
        }
        if let Database::MySql(server) = self.settings.database()
            && encoded_twice::is_in(server)
                .await
                .map_err(|error| error.with_server(server))?
        {
            tracing::warn!(
                "import: the dump has text that is encoded twice, such as \"Ã¼\" for \"ü\": {}",
                encoded_twice::HELP
            );
        }
        let objects = objects::count(self.settings, self.paths).await?;
        let is_older = matches!(database.state, DatabaseState::Older { .. });
        Ok(Imported {
            summary: summary(&database.state, &objects),
            values: configuration::values(source, !is_older, self.paths)?,
        })
    }
}

fn unchanged(error: BoxError) -> BoxError {
    explained(format!("{error}. Nothing was changed"), error)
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
