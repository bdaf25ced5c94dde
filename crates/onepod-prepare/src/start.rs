//! The stages of one start of a front-end, in three phases. Each phase returns what the next phase needs:
//!
//! 1. [`Start::prepare_volume`] creates the directories, and waits for the lease if there are standbys.
//! 2. [`Start::decide_content`] keeps, restores or initializes the database, and updates the driver scripts.
//! 3. [`Start::validate_database`] refuses an unusable database. The other stages follow in a fixed order.

use onepod_backup::BackupError;
use onepod_backup::installation::{Installation, store};
use onepod_database::lease::volume::{self, VolumeLock};
use onepod_database::proxy::{Proxy, Supervision};
use onepod_database::state::DatabaseState;
use onepod_database::{context_grants, counters, mysql};
use onepod_federation::RoleError;
use onepod_federation::role::{self, Admitted, Fit};
use onepod_hosts::ownership::{Identity, Ownership};
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_render as render;
use onepod_settings::{Database, Settings, onegate_proxy};
use onepod_status::{DatabaseLock, Stage, StatusBoard};

use crate::database::{self, Oneadmin, OpenDatabase};
use crate::error::PrepareError;
use crate::marker::Marker;
use crate::migrate::MigrateError;
use crate::restore::{self, Outcome, Ready};
use crate::{backup_directory, credentials, federation, layout, migrate, oned, recovery, remotes, ssh};

/// The settings and tools that all stages of one start use. Results of stages are passed on as values.
pub(crate) struct Start<'a> {
    settings: &'a Settings,
    paths: &'a Paths,
    board: &'a StatusBoard,
    tools: &'a Tools,
}

/// The result of a start's first phase: `/var/lib/one` is set up, and this front-end may write there.
pub(crate) enum PreparedVolume {
    /// A single front-end has locked its volume, if the file system supports locks. It takes the lease later.
    Locked(Option<VolumeLock>),
    /// This front-end, one of several, has taken the lease first and has prepared the volume afterwards.
    AfterTakeover(Box<Takeover>),
    /// A standby has prepared its own volume, including the driver scripts, and has taken the lease
    /// afterwards.
    BeforeTakeover(Box<Takeover>),
}

/// A standby has become the active front-end, and holds the lease.
pub(crate) struct Takeover {
    database: OpenDatabase,
    /// Set if OpenNebula's encryption key (`one_key`) could decrypt the database's values before the
    /// takeover: the id of the OpenNebula installation that the database had then. If the id is unchanged
    /// after the takeover, the key need not be checked again.
    key_fits: Option<String>,
}

/// The result of a start's second phase: this front-end holds the lease, and has decided whether the database
/// is kept, restored from a backup, or initialized by oned. OpenNebula's driver scripts are up to date.
pub(crate) struct DecidedContent {
    pub(crate) database: OpenDatabase,
    pub(crate) ready: Box<Ready>,
    /// Set if OpenNebula's encryption key (`one_key`) was checked against the database before a takeover: the
    /// id of the OpenNebula installation that the database had then. If the id is unchanged, the check of the
    /// key is not repeated.
    key_fits: Option<String>,
}

impl<'a> Start<'a> {
    pub(crate) fn new(
        settings: &'a Settings,
        paths: &'a Paths,
        board: &'a StatusBoard,
        tools: &'a Tools,
    ) -> Self {
        Self {
            settings,
            paths,
            board,
            tools,
        }
    }

    /// The first phase of a start: creates the volume's directories and, with several front-ends, waits for
    /// the lease. A front-end changes a volume that it shares with others only after it has taken the lease.
    pub(crate) async fn prepare_volume(&self) -> Result<PreparedVolume, PrepareError> {
        let settings = self.settings;
        let paths = self.paths;
        // A clone is a backup restored beside its running original. If its settings name the original's
        // database, it would wait forever for the original's lease, so refuse it now. If the database server
        // does not answer, `restore::run` repeats this check.
        match Box::pin(store::check_clone(settings.restore(), settings, paths)).await {
            Err(error) if !error.is_database_error() => return Err(PrepareError::Restore(error)),
            _ => {}
        }
        if !settings.has_standby() {
            return Ok(PreparedVolume::Locked(self.layout().await?));
        }
        // A pending restore will replace the volume's files and the database. It would be useless to prepare
        // those files early, and wrong to refuse the old database for its schema or its encryption key.
        let no_restore_pending = !Box::pin(restore::is_pending(settings, paths)).await;
        if no_restore_pending && settings.has_own_volume() {
            // No other front-end uses this volume, so prepare the volume before waiting for the lease. This
            // makes the takeover faster.
            self.layout().await?;
            self.own_remotes().await?.done();
            let (takeover, stage) = Box::pin(self.take_over(no_restore_pending)).await?;
            self.shared_remotes(stage).await?;
            return Ok(PreparedVolume::BeforeTakeover(takeover));
        }
        let (takeover, stage) = Box::pin(self.take_over(no_restore_pending)).await?;
        stage.done();
        self.layout().await?;
        Ok(PreparedVolume::AfterTakeover(takeover))
    }

    /// The second phase of a start: restores a backup if needed, and updates OpenNebula's driver scripts. It
    /// also begins the stage `database` in the status, and returns it for [`Self::validate_database`] to end.
    pub(crate) async fn decide_content(
        &self,
        volume: PreparedVolume,
    ) -> Result<(DecidedContent, Stage), PrepareError> {
        let needs_remotes = !matches!(volume, PreparedVolume::BeforeTakeover(_));
        if self.settings.restore().is_none() {
            if needs_remotes {
                self.shared_remotes(self.own_remotes().await?).await?;
            }
            let stage = self.board.stage("database");
            let content = Box::pin(self.keep_restore_or_bootstrap(volume, &stage)).await?;
            return Ok((content, stage));
        }
        let stage = self.board.stage("restore");
        let content = Box::pin(self.keep_restore_or_bootstrap(volume, &stage)).await?;
        stage.done();
        // A restored backup may contain the driver scripts (remotes) of another OpenNebula release, so update
        // the scripts after a restore.
        if needs_remotes || content.ready.restored.is_some() {
            self.shared_remotes(self.own_remotes().await?).await?;
        }
        Ok((content, self.board.stage("database")))
    }

    /// Waits as a standby until this front-end holds the lease. The status shows the wait as the stage
    /// `takeover`, which is returned still running: the caller must mark it as done.
    async fn take_over(&self, no_restore_pending: bool) -> Result<(Box<Takeover>, Stage), PrepareError> {
        let settings = self.settings;
        let paths = self.paths;
        let board = self.board;
        board.expect_others();
        let stage = board.stage("takeover");
        // A rolling update replaces the active pod as soon as this standby is ready. Check first that this
        // standby could start, or the update would leave no working front-end.
        render::preview(settings, paths)?;
        let key_fits = if no_restore_pending && credentials::check_key(settings, paths).await? {
            let found = store::in_database(settings).await.ok().flatten();
            found.map(|found| found.id)
        } else {
            None
        };
        let database = tokio::select! {
            database = database::open(settings.clone(), paths, board, &stage, None, no_restore_pending) => database,
            never = restore::remember_installation(settings, paths), if settings.has_own_volume() => match never {},
        };
        Ok((Box::new(Takeover { database, key_fits }), stage))
    }

    /// Creates the files and directories that OpenNebula needs. A single front-end locks the volume first.
    pub(crate) async fn layout(&self) -> Result<Option<VolumeLock>, PrepareError> {
        let stage = self.board.stage("layout");
        let lock = if self.settings.has_standby() {
            // Several front-ends rely on the lease alone. On a network file system, the file lock of a lost
            // node would last longer than its lease, and delay the takeover.
            Ok(None)
        } else {
            volume::take(self.paths, &stage).await.map(Some)
        };
        layout::create(self.paths, &stage)
            .await
            .map_err(PrepareError::Layout)?;
        self.tools.identity.write_files().map_err(PrepareError::Layout)?;
        match &lock {
            Ok(_) => {}
            Err(error) if matches!(self.settings.database(), Database::Sqlite) => {
                return Err(PrepareError::NoVolumeLock { reason: error.to_string() });
            }
            Err(error) => stage.note(&format!(
                "{error}: nothing keeps a second pod from the files of this volume; the database has a lease of its own"
            )),
        }
        stage.done();
        Ok(lock.unwrap_or_default())
    }

    /// Updates OpenNebula's driver scripts (the remotes) on the volume from the container image. A standby
    /// with its own volume may do this before it holds the lease. Returns the status entry of this work (the
    /// stage `remotes`), which the caller must mark as done.
    async fn own_remotes(&self) -> Result<Stage, PrepareError> {
        let stage = self.board.stage("remotes");
        let extra = onegate_proxy::extra_files(self.settings, self.paths).map_err(PrepareError::Remotes)?;
        remotes::update(&extra, self.paths, self.board, &stage)
            .await
            .map_err(PrepareError::Remotes)?;
        Ok(stage)
    }

    /// Updates the files in `/var/lib/one` other than the driver scripts, such as the folder `oneks`, from
    /// the container image, and marks the status entry `stage` as done. A standby must not call this
    /// function, because the active front-end may be using the same files.
    async fn shared_remotes(&self, stage: Stage) -> Result<(), PrepareError> {
        let updated = remotes::update_others(self.paths, &stage).await;
        updated.map_err(PrepareError::Remotes)?;
        stage.done();
        Ok(())
    }

    /// Waits for the database and for its lease. The result owns the volume's `lock`, which ends on drop.
    pub(crate) async fn open(&self, lock: Option<VolumeLock>, stage: &Stage) -> OpenDatabase {
        database::open(self.settings.clone(), self.paths, self.board, stage, lock, false).await
    }

    /// Keeps the database, restores a backup into it, or lets oned initialize it. If the database is empty
    /// although it once had data, the front-end releases the lease and waits for data to appear. It does not
    /// exit meanwhile, so that its unready pod keeps reporting the reason.
    async fn keep_restore_or_bootstrap(
        &self,
        volume: PreparedVolume,
        stage: &Stage,
    ) -> Result<DecidedContent, PrepareError> {
        let paths = self.paths;
        let board = self.board;
        let tools = self.tools;
        let (mut database, key_fits) = match volume {
            PreparedVolume::Locked(lock) => (self.open(lock, stage).await, None),
            PreparedVolume::AfterTakeover(takeover) | PreparedVolume::BeforeTakeover(takeover) => {
                (takeover.database, takeover.key_fits)
            }
        };
        let settings = database.settings.clone();
        let outcome = restore::run(settings.restore(), &mut database, paths, board, tools, stage);
        let lost = match outcome.await {
            Ok(Outcome::Ready(ready)) => {
                return Ok(DecidedContent {
                    database,
                    ready,
                    key_fits,
                });
            }
            Ok(Outcome::Lost(reason)) => Ok(reason),
            Err(error) => Err(PrepareError::Restore(error)),
        };
        database.guard.release().await;
        let reason = lost?;
        board.set_database_lock(DatabaseLock::Unknown);
        if settings.has_standby() {
            board.expect_others();
        }
        stage.cannot_take_over(&reason);
        restore::wait_for_content(&settings, paths).await;
        Err(PrepareError::Restore(BackupError::new(
            "the database is no longer empty: the next start uses it",
        )))
    }

    /// Refuses a database that this front-end cannot use, starts the proxy between oned and the database, and
    /// marks `stage`, the status entry of this work, as done. Returns the record that an interrupted schema
    /// migration has left, if there is one, and the proxy.
    pub(crate) async fn validate_database(
        &self,
        content: &mut DecidedContent,
        stage: Stage,
    ) -> Result<(Option<Marker>, Option<Proxy>), PrepareError> {
        let paths = self.paths;
        let board = self.board;
        let tools = self.tools;
        let database = &mut content.database;
        let installation = &mut content.ready.installation;
        // If no backup can be written, refuse to initialize a new database. With an existing database only
        // warn, because an outage would be worse than missing backups.
        match backup_directory::check(self.settings).await {
            Err(error) if database.oneadmin() == Oneadmin::Missing => {
                return Err(PrepareError::Backup(error));
            }
            Err(error) => stage.note(&format!("no backup can be made: {error}")),
            Ok(()) => {}
        }
        // Check that OpenNebula's encryption key (`one_key`) decrypts the database's values, unless it did so
        // before the takeover and the installation's id is unchanged. While this front-end was a standby, the
        // active one may have encrypted its first value, or restored a backup with another key.
        if self.settings.has_standby() && content.key_fits.as_ref() != Some(&installation.id) {
            credentials::check_key(&database.settings, paths).await?;
        }
        let interrupted = database.interrupted_migration(paths)?;
        if interrupted.is_none() {
            database::admit(&database.state, &database.settings, paths)?;
            if database.oneadmin() == Oneadmin::Missing {
                render::check_bootstrap(&database.settings)?;
            }
        }
        database::admit_connections(&database.settings).await?;
        if interrupted.is_none() {
            database.begin_bootstrap(paths, &stage).await?;
        }
        database
            .store(installation, paths, &stage)
            .await
            .map_err(PrepareError::Restore)?;
        board.set_installation(installation.view());
        let lease = database.guard.lease_handle().zip(database.guard.lease_state());
        let supervision = lease.map(|(proof, lease)| Supervision {
            proof,
            lease,
            board: board.clone(),
            reaper: tools.reaper.clone(),
        });
        let proxy = database::start_proxy(&database.settings, paths, supervision)?;
        stage.done();
        Ok((interrupted, proxy))
    }

    /// Refuses a role in a federation that does not fit the database. Returns `None`, and shows no stage, for a
    /// cloud that has no role and has never had one.
    pub(crate) async fn admit_zone(
        &self,
        database: &mut OpenDatabase,
        installation: &str,
    ) -> Result<Option<Admitted>, PrepareError> {
        if !database.is_zone() && database.settings.zone_role().is_none() {
            return Ok(None);
        }
        let stage = self.board.stage("zone");
        let mut attempt = 0;
        let admitted = loop {
            let admitted = role::admit(
                &mut database.settings,
                &database.state,
                Some(installation),
                self.paths,
            );
            match admitted.await.map_err(RoleError::from) {
                Ok(admitted) => break admitted,
                Err(RoleError::MasterUnreachable(error)) => {
                    stage.waiting(&format!(
                        "the master cannot be reached, and nothing is changed without it: {error}"
                    ));
                }
                Err(error) => return Err(PrepareError::Zone(error.into_cause())),
            }
            tokio::time::sleep(mysql::retry_delay(attempt)).await;
            attempt = attempt.saturating_add(1);
        };
        if admitted.fit == Fit::HasLeft {
            stage.note(role::HAS_LEFT);
        }
        admitted
            .give_up_key(&database.settings, self.paths, &stage)
            .map_err(PrepareError::Zone)?;
        stage.done();
        Ok(Some(admitted))
    }

    /// From here on, hosts can ask this front-end who it is. A long migration then does not make it count as gone.
    pub(crate) fn answer_hosts(
        &self,
        database: &OpenDatabase,
        installation: &Installation,
    ) -> Result<Ownership, PrepareError> {
        let identity = Identity::new(&installation.id, installation.runs(), installation.is_clone);
        let lease = database.guard.lease_state();
        Ownership::start(
            identity,
            lease,
            &database.settings,
            self.paths,
            self.tools,
            self.board,
        )
        .map_err(PrepareError::Layout)
    }

    /// Returns whether the database was set back, and shows no stage otherwise.
    pub(crate) async fn recover(
        &self,
        database: &mut OpenDatabase,
        installation: &mut Installation,
        ownership: &Ownership,
    ) -> Result<bool, PrepareError> {
        let Self {
            paths, board, tools, ..
        } = *self;
        let failed = |error: BoxError| PrepareError::Restore(error.into());
        let is_due = async || recovery::is_due(database, installation, paths).await;
        if matches!(is_due().await, Ok(false)) {
            return Ok(false);
        }
        let stage = board.stage("recovery");
        // As in the earlier stages, a server that is away for a moment does not end the start.
        if !database.retry(&stage, |_| true, is_due).await.map_err(failed)? {
            stage.done();
            return Ok(false);
        }
        let work = async {
            if database.is_bootstrapping() {
                oned::create_tables(&database.settings, paths, tools).await?;
            }
            // First, so that no other front-end changes a guest after its examination.
            let settled = ownership.settle_before_oned(&database.settings, |reason| stage.waiting(reason));
            Box::pin(settled).await?;
            recovery::run(installation, &database.settings, paths, tools).await
        };
        let outcome = tokio::select! {
            biased;
            reason = database.guard.lost() => fail(reason),
            outcome = work => outcome,
        };
        outcome.map_err(failed)?;
        database.refresh(paths, board, &stage).await.map_err(failed)?;
        installation.clear_setback();
        database
            .store(installation, paths, &stage)
            .await
            .map_err(PrepareError::Restore)?;
        stage.done();
        Ok(true)
    }

    pub(crate) async fn enter_zone(
        &self,
        admitted: Admitted,
        database: &mut OpenDatabase,
        installation: &Installation,
    ) -> Result<(), PrepareError> {
        let stage = self.board.stage("federation");
        let entered = tokio::select! {
            biased;
            reason = database.guard.lost() => fail(reason),
            entered = federation::enter(admitted, database, installation, self.paths, self.tools) => entered,
        };
        entered.map_err(PrepareError::Zone)?;
        // The stage has created the tables of a new zone. Otherwise the status keeps the schema of the start.
        if database.is_bootstrapping() {
            let refreshed = database.refresh(self.paths, self.board, &stage).await;
            refreshed.map_err(PrepareError::Zone)?;
        }
        stage.done();
        Ok(())
    }

    pub(crate) fn render(&self, database: &OpenDatabase) -> Result<(), PrepareError> {
        let stage = self.board.stage("render");
        for path in render::render_with_notes(&database.settings, self.paths, &|text| stage.note(text))? {
            tracing::debug!("render: wrote {}", path.display());
        }
        self.board.set_files(render::extra_files::views(
            self.settings.extra_files(),
            self.paths,
        ));
        stage.done();
        Ok(())
    }

    pub(crate) async fn migrate(
        &self,
        database: &mut OpenDatabase,
        interrupted: Option<Marker>,
    ) -> Result<(), PrepareError> {
        let stage = self.board.stage("migrate");
        // If the lease's renewal is overdue, wait for it: `migrate` fails as soon as writing is forbidden,
        // and would end this start needlessly. If the lease is lost for good, `migrate` reports the loss
        // itself.
        database.guard.is_held_again().await;
        migrate::migrate(database, interrupted, self.paths, self.board, self.tools, &stage).await?;
        // Ignore a failed repair of oned's id counters: a background task repeats the repair every minute.
        for repair in counters::repair(&database.settings, self.paths)
            .await
            .unwrap_or_default()
        {
            stage.note_event(&repair);
        }
        if !database.is_bootstrapping() && !matches!(database.state, DatabaseState::Unknown(_)) {
            let grants = async || context_grants::prepare(&database.settings, self.paths).await;
            let prepared = database.retry(&stage, |_| true, grants).await;
            prepared.map_err(|error| {
                MigrateError::Failed(format!("cannot prepare the grants of context files: {error}"))
            })?;
        }
        stage.done();
        Ok(())
    }

    pub(crate) fn credentials(&self, database: &OpenDatabase) -> Result<(), PrepareError> {
        let stage = self.board.stage("credentials");
        credentials::prepare(&database.settings, self.paths, &database.oneadmin(), &stage)?;
        stage.done();
        Ok(())
    }

    /// The last stage before a host can be claimed. The installation remembers only so many runs, so it learns of this one no earlier:
    /// starts that fail must not push out the run that the hosts know.
    pub(crate) async fn ssh(
        &self,
        database: &OpenDatabase,
        installation: &mut Installation,
        ownership: &Ownership,
    ) -> Result<(), PrepareError> {
        let stage = self.board.stage("ssh");
        let (note, event) = (|text: &str| stage.note(text), |text: &str| stage.note_event(text));
        ssh::prepare_with(&database.settings, self.paths, &note, &event)?;
        installation.add_run(ownership.run());
        let stored = database.store(installation, self.paths, &stage).await;
        stored.map_err(PrepareError::Restore)?;
        stage.done();
        Ok(())
    }
}
