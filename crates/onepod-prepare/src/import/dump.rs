//! The dump of a database, and how it gets into the database of this front-end.

use std::fs::{self, File};
use std::io::{self, BufRead};
use std::path::{Path, PathBuf};
use std::time::Duration;

use onepod_database as database;
use onepod_database::dump::ClientPrograms;
use onepod_os::error::{BoxError, fail};
use onepod_os::files::failed;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Ended, Tool, Tools};
use onepod_settings::{Database, MySql, Settings};

use super::feed::feed;
use super::kind::{FileKind, open};
use super::mysqldump::{self, Selection};
use super::{Options, sqlite};

const SQLITE_TIMEOUT: Duration = Duration::from_hours(6);

#[derive(Debug)]
pub(super) struct Dump {
    path: PathBuf,
    kind: FileKind,
    /// What to take from a dump of mysqldump.
    selection: Option<Selection>,
}

impl Dump {
    /// Refuses a dump of mysqldump that cannot be used, and logs what will be left out.
    pub(super) async fn inspect(path: PathBuf, kind: FileKind, options: &Options) -> Result<Self, BoxError> {
        let mut selection = None;
        if kind == FileKind::MySql {
            let input = open(&path).map_err(failed("read", &path))?;
            // The lease must be renewed meanwhile.
            let mut found = tokio::task::spawn_blocking(|| mysqldump::survey(input)).await??;
            for warning in &found.warnings {
                tracing::warn!("import: {warning}");
            }
            found.repairs_text = options.repairs_text;
            selection = Some(found);
        }
        Ok(Self {
            path,
            kind,
            selection,
        })
    }

    pub(super) fn is_of_server(&self) -> bool {
        self.selection.is_some()
    }

    /// Fails if the database of this front-end cannot take it.
    pub(super) fn check_backend(&self, settings: &Settings) -> Result<(), BoxError> {
        self.selection
            .as_ref()
            .map_or(Ok(()), |_| server(settings).map(drop))
    }

    /// Makes a new file of sqlite. Of a server's dump, it gets only the objects.
    pub(super) async fn write_sqlite(&self, file: &Path, tools: &Tools) -> Result<(), BoxError> {
        let input = open(&self.path).map_err(failed("read", &self.path))?;
        if let Some(selection) = &self.selection {
            mysqldump::extract(input, selection, file)?;
        } else if self.kind == FileKind::SqliteStatements {
            let mut sqlite3 = Tool::new("sqlite3", "/usr/bin/sqlite3", SQLITE_TIMEOUT);
            sqlite3.arguments = vec!["-bail".into(), file.into()];
            feed(
                |output| sqlite::copy(input, output),
                async |dump| {
                    sqlite3.stdin = Some(dump);
                    Ok(tool::run(tools, sqlite3).await.and_then(Ended::success)?)
                },
            )
            .await?;
        } else {
            copy_file(&self.path, input, file)?;
        }
        Ok(())
    }

    /// Replaces the content of the database. The file of sqlite gets the name `old`, and `directory` is for temporary files.
    pub(super) async fn load(
        &self,
        old: &Path,
        settings: &Settings,
        paths: &Paths,
        tools: &Tools,
        directory: &Path,
    ) -> Result<(), BoxError> {
        if let Some(selection) = &self.selection {
            let server = server(settings)?;
            let input = || open(&self.path).map_err(failed("read", &self.path));
            let programs = ClientPrograms::new(server, paths, tools)?;
            return mysqldump::load(input, selection, server, &programs).await;
        }
        let file = directory.join("one.db");
        self.write_sqlite(&file, tools).await?;
        match settings.database() {
            Database::Sqlite => {
                // Opening it undoes an unfinished transaction, whose journal is beside it.
                database::sqlite::inspect(&paths.sqlite())?;
                if paths.sqlite().exists() {
                    fs::rename(paths.sqlite(), old).map_err(failed("move", &paths.sqlite()))?;
                }
                fs::rename(&file, paths.sqlite()).map_err(failed("move", &file))?;
                Ok(())
            }
            Database::MySql(server) => {
                let programs = ClientPrograms::new(server, paths, tools)?;
                feed(
                    move |output| sqlite::for_server(&file, output),
                    async |dump| Ok(programs.load(dump).await?),
                )
                .await
            }
        }
    }
}

fn server(settings: &Settings) -> Result<&MySql, BoxError> {
    match settings.database() {
        Database::MySql(server) => Ok(server),
        Database::Sqlite => fail(
            "the dump is of MariaDB or MySQL, and this front-end has a database of sqlite: set DB_BACKEND=mysql",
        ),
    }
}

/// Copies a file of sqlite, and the journal of an unfinished transaction.
fn copy_file(path: &Path, mut input: Box<dyn BufRead + Send>, to: &Path) -> Result<(), BoxError> {
    let mut file = File::create(to).map_err(failed("write", to))?;
    io::copy(&mut input, &mut file).map_err(failed("write", to))?;
    let journal = |path: &Path| PathBuf::from(format!("{}-journal", path.display()));
    if journal(path).exists() {
        fs::copy(journal(path), journal(to)).map_err(failed("copy", &journal(path)))?;
    }
    Ok(())
}
