//! Stage migrate: upgrades an older schema with the vendor's tool after a dump, and undoes a migration that was interrupted.
//!
//! The order is: check the free space, dump, write the marker, `onedb upgrade`, `onedb version`. After a failure or an
//! interruption the dump is restored, at once or by the next start. After success the marker stays until clients can write
//! ([`provisional`]). No schema version is known here.
//!
//! The marker is on the volume, and on a database server also in the database: another front-end may be the next one to start, with
//! another volume. What the database says counts.

use std::fs;
use std::path::Path;

use onepod_database::lease::LeaseHandle;
use onepod_database::migration;
use onepod_database::schema::{Schema, Version};
use onepod_database::state::DatabaseState;
use onepod_os::error::{BoxError, fail};
use onepod_os::files::versioned::{self};
use onepod_os::files::{self, FileError};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::{Database, Settings};
use onepod_status::{Stage, StatusBoard};
use tokio::time;

use super::database::{self, OpenDatabase};
use crate::marker::{Marker, State};

mod charset;
mod dump;
pub(crate) mod labels;
mod onedb;
pub mod provisional;

pub use crate::unfinished::MigrateError;
use onedb::Onedb;
use provisional::Next;

/// The same migration is not tried again after this many failures.
const MAX_FAILURES: u32 = 3;

/// The number of inconsistencies that the vendor's tool finds in the database.
pub async fn inconsistencies(settings: &Settings, paths: &Paths, tools: &Tools) -> Result<u32, MigrateError> {
    let onedb = Onedb::new(settings, paths, tools, None)?;
    onedb
        .fsck(&["--dry"])
        .await
        .map_err(|error| MigrateError::Failed(error.to_string()))
}

/// Lets `onedb fsck` derive the use of hosts, images, addresses and quotas from the virtual machines. oned must not run.
pub async fn repair_inconsistencies(
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<(), BoxError> {
    Onedb::new(settings, paths, tools, None)?.fsck(&[]).await?;
    Ok(())
}

/// Restores and migrates as needed, and records the database's new state. `interrupted` is the result of [`OpenDatabase::interrupted_migration`].
pub(crate) async fn migrate(
    database: &mut OpenDatabase,
    interrupted: Option<Marker>,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
    stage: &Stage,
) -> Result<(), MigrateError> {
    let migration = Migration {
        settings: &database.settings,
        lease_handle: database.guard.lease_handle(),
        database: database::describe(&database.settings, paths),
        bytes: database.bytes(),
        paths,
        tools,
        stage,
    };
    // A large future that most starts do not need.
    let migrating = Box::pin(migration.run(database.state.clone(), interrupted));
    let outcome = tokio::select! {
        biased;
        reason = database.guard.lost() => {
            return Err(MigrateError::Failed(format!("{reason}; the next start finishes the migration")));
        }
        outcome = migrating => outcome?,
    };
    if outcome != database.state {
        database.set_state(outcome, paths, board);
    }
    Ok(())
}

struct Migration<'a> {
    settings: &'a Settings,
    lease_handle: Option<LeaseHandle>,
    /// As messages name it.
    database: String,
    /// The size of the data.
    bytes: u64,
    paths: &'a Paths,
    tools: &'a Tools,
    stage: &'a Stage,
}

impl Migration<'_> {
    async fn run(
        &self,
        mut state: DatabaseState,
        interrupted: Option<Marker>,
    ) -> Result<DatabaseState, MigrateError> {
        if let Some(interrupted) = interrupted {
            match self.next(&interrupted, &state).await? {
                Next::Continue => {
                    // Another front-end may have written it.
                    interrupted.save(self.paths)?;
                    return Ok(state);
                }
                Next::Confirm => self.confirm().await?,
                Next::Undo => state = self.undo(interrupted).await?,
            }
            database::admit(&state, self.settings, self.paths)?;
        }
        let marker = Marker::load(self.paths)?;
        if let DatabaseState::InvalidCharset(charsets) = &state {
            state = self.convert_charset(charsets).await?;
            database::admit(&state, self.settings, self.paths)?;
        }
        let DatabaseState::Older { found, needed } = &state else {
            // The image or the database has changed: the failed migration is not needed any more.
            if marker.is_some() {
                Marker::remove(self.paths)?;
            }
            return Ok(state);
        };
        let same = |marker: &&Marker| marker.to == needed.to_string() && marker.database == self.database;
        let failures = marker.as_ref().filter(same).map_or(0, |marker| marker.failures);
        let last = marker
            .as_ref()
            .and_then(|marker| marker.last.as_deref())
            .unwrap_or_default();
        if failures >= MAX_FAILURES {
            return Err(MigrateError::Failed(format!(
                "the migration of {} from {found} to {needed} has failed {failures} times and is not tried again; the \
                 database is unchanged. Use an image of a release with schema {found}, or fix the cause and remove {}. The \
                 last failure: {last}",
                self.database,
                Marker::path(self.paths).display()
            )));
        }
        if failures > 0 {
            self.stage.note_event(&format!(
                "the migration of {} to {needed} has failed {} and is tried again; the last failure: {last}",
                self.database,
                if failures == 1 {
                    "once".to_owned()
                } else {
                    format!("{failures} times")
                }
            ));
        }
        let previous_dump = marker.as_ref().map(|marker| marker.dump.as_path());
        self.migrate(found, needed, failures, previous_dump).await
    }

    fn onedb(&self) -> Result<Onedb<'_>, FileError> {
        Onedb::new(self.settings, self.paths, self.tools, self.lease_handle.clone())
    }

    /// Restores the dump of an interrupted migration.
    async fn undo(&self, mut interrupted: Marker) -> Result<DatabaseState, MigrateError> {
        let Marker { from, to, pod, .. } = &interrupted;
        let cause = if interrupted.is_provisional() {
            format!("is undone, because this image replaces pod {pod} before it has accepted any change")
        } else {
            format!("was interrupted by the end of pod {pod}")
        };
        self.stage.note_event(&format!(
            "the migration of {} from {from} to {to} {cause}; restoring {} first",
            self.database,
            interrupted.dump.display()
        ));
        interrupted
            .last
            .get_or_insert_with(|| "the pod ended during the migration".to_owned());
        self.restore(&mut interrupted).await
    }

    async fn migrate(
        &self,
        found: &Schema,
        needed: &Schema,
        failures: u32,
        previous_dump: Option<&Path>,
    ) -> Result<DatabaseState, MigrateError> {
        files::directory(&self.paths.dumps(), 0o700)?;
        self.check_free_space(&format!(
            "{} has schema {found}, and the migration to {needed}",
            self.database
        ))?;
        tracing::info!("migrate: {} from {found} to {needed}", self.database);
        if precedes_7(found) {
            labels::provide(self.paths)?;
        }
        let onedb = self.onedb()?;
        let file = dump::path(self.paths, &found.local.to_string(), &needed.local.to_string());
        self.dump(&file).await?;
        // Failures must not fill the volume. The database may have been used or replaced since the last one.
        if let Some(previous) = previous_dump
            && previous != file
            && previous.starts_with(self.paths.dumps())
            && dump::have_same_statements(previous, &file).unwrap_or(false)
        {
            let _ = fs::remove_file(previous);
        }
        let mut marker = Marker {
            database: self.database.clone(),
            from: found.to_string(),
            to: needed.to_string(),
            dump: file.clone(),
            pod: Marker::this_pod(),
            state: State::Changing,
            failures,
            last: None,
            migrated_tables: Vec::new(),
        };
        marker.save(self.paths)?;
        self.record(&marker).await?;
        let started = time::Instant::now();
        let outcome = match self.with_progress("migrating", onedb.upgrade(), || None).await {
            Ok(()) => self.verify(&onedb).await,
            Err(error) => Err(error.into()),
        };
        let cause = match outcome {
            Ok(state) => {
                if precedes_7(found) {
                    self.recount(&onedb).await;
                }
                self.finish(marker).await?;
                for name in dump::prune(self.paths, self.settings, &file)? {
                    tracing::info!("migrate: removed the old dump {name} (ONEPOD_KEEP_DUMPS)");
                }
                tracing::info!(
                    "migrate: {} has schema {needed} after {:.1} s; the dump of {found} is {}",
                    self.database,
                    started.elapsed().as_secs_f64(),
                    file.display()
                );
                return Ok(state);
            }
            Err(cause) => cause.to_string(),
        };
        tracing::error!("migrate: failed, restoring the dump: {cause}");
        marker.last = Some(cause.clone());
        self.restore(&mut marker).await?;
        Err(MigrateError::Failed(format!(
            "the migration of {} from {found} to {needed} has failed ({} of {MAX_FAILURES} times). The dump {} was restored: \
             the database is unchanged, and an image of a release with schema {found} works with it. {cause}",
            self.database,
            marker.failures,
            file.display()
        )))
    }

    /// The migration to 7.0 terminates imported wild guests, and leaves their capacity and quotas to `onedb fsck`.
    async fn recount(&self, onedb: &Onedb<'_>) {
        let fsck = async { onedb.fsck(&[]).await.map(drop) };
        if let Err(error) = self.with_progress("checking", fsck, || None).await {
            self.stage.note(&format!("the use of hosts and quotas was not counted again: run `onedb fsck` in maintenance mode. {error}"));
        }
    }

    /// Writes the marker to the database, where there is a server.
    async fn record(&self, marker: &Marker) -> Result<(), MigrateError> {
        let Database::MySql(server) = self.settings.database() else {
            return Ok(());
        };
        let text = versioned::to_json(marker).map_err(|error| MigrateError::Failed(error.to_string()))?;
        // A pod that stood still must not mark a database that another one uses by now.
        if let Some(lease_handle) = &self.lease_handle
            && !lease_handle.renewed().await
        {
            return Err(MigrateError::Failed("the lease was lost".to_owned()));
        }
        let begun = migration::begin(server, &text).await;
        begun.map_err(|error| {
            MigrateError::Failed(format!(
                "cannot write to {}, so nothing was changed: {}",
                self.database,
                error.describe(server)
            ))
        })
    }

    /// Removes the marker from the database, which is whole again.
    async fn forget(&self) -> Result<(), MigrateError> {
        migration::end(self.settings).await.map_err(|error| {
            MigrateError::Failed(format!(
                "{} is whole, but cannot be marked so: {error}. The next start restores the dump again",
                self.database
            ))
        })
    }

    /// Comes before each dump. Fails if it does not fit on the volume. `reason` is the beginning of the message.
    fn check_free_space(&self, reason: &str) -> Result<(), MigrateError> {
        let directory = self.paths.dumps();
        // What a killed start has left does not count.
        files::remove(&dump::unfinished(self.paths))?;
        let required = dump::required_space(self.settings.database(), self.bytes);
        let free = dump::free_space(&directory)?;
        if free >= required {
            return Ok(());
        }
        Err(MigrateError::Failed(format!(
            "{reason} needs {} on the volume for a dump, but only {} are free. Nothing was changed. Enlarge the volume, or free \
             space in {}",
            mebibytes(required),
            mebibytes(free),
            directory.display()
        )))
    }

    /// The file gets its name when it is complete, so that a kill leaves nothing that looks like a dump.
    async fn dump(&self, file: &Path) -> Result<(), MigrateError> {
        let unfinished = dump::unfinished(self.paths);
        let progress = || {
            let written = fs::metadata(&unfinished).map_or(0, |file| file.len());
            Some(format!(
                "{} of about {}",
                mebibytes(written),
                mebibytes(self.bytes)
            ))
        };
        let dumped = self
            .with_progress("dumping", dump::write(self, &unfinished), progress)
            .await
            .and_then(|()| dump::verify(&unfinished, self.settings.database()));
        if let Err(cause) = dumped {
            // An incomplete dump is useless, and the disk may be full of it.
            let _ = fs::remove_file(&unfinished);
            return Err(MigrateError::Failed(format!(
                "cannot dump {} first, so nothing was changed: {cause}",
                self.database
            )));
        }
        files::close(&unfinished, 0o600)?;
        Ok(dump::rename(&unfinished, file)?)
    }

    /// Checks that the tool and the tables agree on the new schema.
    async fn verify(&self, onedb: &Onedb<'_>) -> Result<DatabaseState, BoxError> {
        if !onedb.is_current().await? {
            return fail("onedb upgrade succeeded, but onedb version finds another schema");
        }
        match database::current_state(self.settings, self.paths).await? {
            state @ DatabaseState::Current(_) => Ok(state),
            other => fail(format!(
                "onedb upgrade succeeded, but the database is {}",
                other.name()
            )),
        }
    }

    /// Replaces the half-migrated database by the dump, checks the result, and counts the failure.
    async fn restore(&self, marker: &mut Marker) -> Result<DatabaseState, MigrateError> {
        let state = self.restore_dump(marker).await.map_err(|cause| {
            MigrateError::Failed(format!(
                "{} is half-migrated from {} to {}, and its dump {} cannot be restored: {cause}. The next start tries again; \
                 keep that file",
                self.database,
                marker.from,
                marker.to,
                marker.dump.display()
            ))
        })?;
        tracing::info!(
            "migrate: restored {} from {}, schema {}",
            self.database,
            marker.dump.display(),
            marker.from
        );
        self.forget().await?;
        marker.failures += 1;
        marker.state = State::Restored;
        marker.save(self.paths)?;
        Ok(state)
    }

    async fn restore_dump(&self, marker: &Marker) -> Result<DatabaseState, BoxError> {
        dump::verify(&marker.dump, self.settings.database())?;
        self.with_progress("restoring", dump::restore(self, &marker.dump), || None)
            .await?;
        let state = database::current_state(self.settings, self.paths).await?;
        let schema = state.schema();
        if schema.as_deref() != Some(&marker.from) {
            return fail(format!(
                "the database is {} afterwards, with schema {}",
                state.name(),
                schema.as_deref().unwrap_or("none")
            ));
        }
        Ok(state)
    }

    /// Runs a long step and logs regularly that it is still running.
    async fn with_progress<E>(
        &self,
        step: &str,
        work: impl Future<Output = Result<(), E>>,
        progress: impl Fn() -> Option<String>,
    ) -> Result<(), E> {
        let started = time::Instant::now();
        let running = format!("migrate: {step} {}: still running", self.database);
        crate::progress::with_progress(&running, work, progress).await?;
        tracing::info!("migrate: {step} took {:.1} s", started.elapsed().as_secs_f64());
        Ok(())
    }
}

pub(crate) fn precedes_7(schema: &Schema) -> bool {
    schema.local < Version::parse("7.0")
}

fn mebibytes(bytes: u64) -> String {
    format::mebibytes(bytes.div_ceil(1024))
}

#[cfg(test)]
mod tests {
    use scratch::{self, Scratch};

    use super::*;
    use crate::unfinished::interrupted;

    /// The front-end that was interrupted may start after another one has restored its dump and gone on with the database.
    #[test]
    fn the_database_says_whether_a_migration_is_unfinished() {
        let root = Scratch::new();
        let paths = &root.paths;
        let settings =
            scratch::settings(&[("DB_BACKEND", "mysql"), ("DB_HOST", "db"), ("DB_PASSWORD", "pw")]);
        let marker = Marker {
            database: database::describe(&settings, paths),
            from: "7.0.0".to_owned(),
            to: "7.2.0".to_owned(),
            dump: paths.dumps().join("x.sql"),
            pod: "one-1".to_owned(),
            state: State::Changing,
            failures: 0,
            last: None,
            migrated_tables: Vec::new(),
        };
        marker.save(paths).unwrap();
        let row = serde_json::to_string(&marker).unwrap();
        let current = DatabaseState::Current(Schema::parse("7.2.0", "7.2.0"));
        let find = |state: &DatabaseState, row: Option<&str>| interrupted(state, row, &settings, paths);

        assert_eq!(find(&current, None).unwrap(), None);
        assert_eq!(find(&DatabaseState::Empty, None).unwrap(), Some(marker.clone()));
        let error = find(&current, Some(&row)).unwrap_err().to_string();
        for part in ["from 7.0.0 to 7.2.0", "pod one-1", "x.sql", "Nothing was changed"] {
            assert!(error.contains(part), "{error}");
        }
        files::directory(&paths.dumps(), 0o700).unwrap();
        fs::write(&marker.dump, "").unwrap();
        Marker::remove(paths).unwrap();
        assert_eq!(find(&current, Some(&row)).unwrap(), Some(marker));
        assert!(find(&current, Some("{")).is_err());
    }
}
