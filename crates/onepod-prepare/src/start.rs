//! One start of a front-end: a method for each stage, and what one stage leaves to the next.
//!
//! A stage does nothing if the settings do not need it, or if a standby has run it while it waited.

use onepod_backup::installation::Installation;
use onepod_backup::{BackupError, memory};
use onepod_database::counters;
use onepod_database::lock::volume::{self, VolumeLock};
use onepod_database::proxy::{Proxy, Supervision};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_render as render;
use onepod_settings::{Database, Settings, onegate_proxy};
use onepod_status::{DatabaseLock, Stage, StatusBoard};

use crate::database::{self, Oneadmin, OpenDatabase};
use crate::error::PrepareError;
use crate::marker::Marker;
use crate::restore::{self, Outcome, Ready};
use crate::{backup_directory, credentials, layout, migrate, remotes, ssh};

pub(crate) struct Start<'a> {
    settings: &'a Settings,
    paths: &'a Paths,
    board: &'a StatusBoard,
    tools: &'a Tools,
    has_layout: bool,
    has_remotes: bool,
    /// Until the database is opened, whose guard keeps it.
    volume: Option<VolumeLock>,
    /// From takeover or restore.
    database: Option<OpenDatabase>,
    /// From restore.
    ready: Option<Box<Ready>>,
    /// The installation that `one_key` was seen to fit before the takeover.
    checked: Option<String>,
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
            has_layout: false,
            has_remotes: false,
            volume: None,
            database: None,
            ready: None,
            checked: None,
        }
    }

    /// Refuses a clone before it waits for the lease of its original. If the server does not answer, the stage restore does that.
    pub(crate) async fn check_clone(&self) -> Result<(), PrepareError> {
        match memory::check_clone(self.settings.restore(), self.settings, self.paths).await {
            Err(error) if !error.is_of_server() => Err(PrepareError::Restore(error)),
            _ => Ok(()),
        }
    }

    /// With several front-ends: waits for the lease.
    pub(crate) async fn takeover(&mut self) -> Result<(), PrepareError> {
        let Self {
            settings,
            paths,
            board,
            ..
        } = *self;
        if !settings.has_standby() {
            return Ok(());
        }
        // A restore replaces what is on the volume, and may replace a database that this front-end cannot use, or has not the key of.
        let yields = !Box::pin(restore::is_pending(settings, paths)).await;
        // What is done now does not delay the takeover.
        if yields && settings.has_own_volume() {
            self.layout().await?;
            self.own_remotes().await?.done();
        }
        board.expect_others();
        let stage = board.stage("takeover");
        // An update goes on to the active front-end when this one is ready, so it must know that it could start.
        render::preview(settings, paths)?;
        if yields && credentials::check_key(settings, paths).await? {
            let found = memory::in_database(settings).await.ok().flatten();
            self.checked = found.map(|found| found.id);
        }
        self.database = tokio::select! {
            database = database::open(settings.clone(), paths, board, &stage, None, yields) => Some(database),
            never = restore::remember_installation(settings, paths), if settings.has_own_volume() => match never {},
        };
        if self.has_remotes {
            remotes::update_others(paths, &stage)
                .await
                .map_err(PrepareError::Remotes)?;
        }
        stage.done();
        Ok(())
    }

    /// Locks the volume, and creates files and directories.
    pub(crate) async fn layout(&mut self) -> Result<(), PrepareError> {
        if self.has_layout {
            return Ok(());
        }
        let stage = self.board.stage("layout");
        let volume = if self.settings.has_standby() {
            // The lease of the database decides, and ends sooner than the locks of a lost node on a network file system.
            Ok(None)
        } else {
            volume::take(self.paths, &stage).await.map(Some)
        };
        layout::create(self.paths, &stage)
            .await
            .map_err(PrepareError::Layout)?;
        self.tools.identity.write_files().map_err(PrepareError::Layout)?;
        match volume {
            Ok(lock) => self.volume = lock,
            Err(error) if matches!(self.settings.database(), Database::Sqlite) => {
                return Err(PrepareError::NoVolumeLock { reason: error.to_string() });
            }
            Err(error) => stage.note(&format!(
                "{error}: nothing keeps a second pod from the files of this volume; the database has a lease of its own"
            )),
        }
        self.has_layout = true;
        stage.done();
        Ok(())
    }

    /// If a restore is requested: carries it out, unless that was done before.
    pub(crate) async fn restore(&mut self) -> Result<(), PrepareError> {
        if self.settings.restore().is_none() {
            return Ok(());
        }
        let stage = self.board.stage("restore");
        let (database, ready) = self.decide(&stage).await?;
        // The backup may have those of another release.
        self.has_remotes &= ready.restored.is_none();
        (self.database, self.ready) = (Some(database), Some(ready));
        stage.done();
        Ok(())
    }

    pub(crate) async fn remotes(&mut self) -> Result<(), PrepareError> {
        if self.has_remotes {
            return Ok(());
        }
        let stage = self.own_remotes().await?;
        remotes::update_others(self.paths, &stage)
            .await
            .map_err(PrepareError::Remotes)?;
        stage.done();
        Ok(())
    }

    /// Begins the stage remotes with what a standby with its own volume shares with no other front-end.
    async fn own_remotes(&mut self) -> Result<Stage, PrepareError> {
        let stage = self.board.stage("remotes");
        let extra = onegate_proxy::extra_files(self.settings, self.paths).map_err(PrepareError::Remotes)?;
        remotes::update(&extra, self.paths, self.board, &stage)
            .await
            .map_err(PrepareError::Remotes)?;
        self.has_remotes = true;
        Ok(stage)
    }

    /// The database with its locks: the one that an earlier stage has opened, or a new one.
    pub(crate) async fn open(&mut self, stage: &Stage) -> OpenDatabase {
        if let Some(database) = self.database.take() {
            return database;
        }
        let (settings, volume) = (self.settings.clone(), self.volume.take());
        database::open(settings, self.paths, self.board, stage, volume, false).await
    }

    /// Keeps, restores or bootstraps the database. If it was lost, this waits without the lease, so that Kubernetes shows the reason.
    pub(crate) async fn decide(&mut self, stage: &Stage) -> Result<(OpenDatabase, Box<Ready>), PrepareError> {
        let Self {
            paths, board, tools, ..
        } = *self;
        let mut database = self.open(stage).await;
        if let Some(ready) = self.ready.take() {
            return Ok((database, ready));
        }
        let settings = database.settings.clone();
        let outcome = match restore::run(settings.restore(), &mut database, paths, board, tools, stage).await
        {
            Ok(Outcome::Ready(ready)) => return Ok((database, ready)),
            Ok(Outcome::Lost(reason)) => Ok(reason),
            Err(error) => Err(PrepareError::Restore(error)),
        };
        database.guard.release().await;
        let reason = outcome?;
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

    /// Refuses to create a cloud whose backups cannot be written. An existing cloud gets a warning, because an outage would be worse.
    pub(crate) async fn check_backups(
        &self,
        database: &OpenDatabase,
        stage: &Stage,
    ) -> Result<(), PrepareError> {
        match backup_directory::check(self.settings).await {
            Err(error) if database.oneadmin() == Oneadmin::Missing => {
                return Err(PrepareError::Backup(error));
            }
            Err(error) => stage.note(&format!("no backup can be made: {error}")),
            Ok(()) => {}
        }
        Ok(())
    }

    /// Ends the stage database: refuses one that this front-end cannot use, and starts the proxy. Also returns the marker of a migration
    /// that was interrupted.
    pub(crate) async fn admit(
        &self,
        database: &mut OpenDatabase,
        installation: &Installation,
        stage: Stage,
    ) -> Result<(Option<Marker>, Option<Proxy>), PrepareError> {
        let Self {
            paths, board, tools, ..
        } = *self;
        // While this front-end waited, the first value may have been encrypted, or another cloud restored.
        if self.settings.has_standby() && self.checked.as_ref() != Some(&installation.id) {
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
        let lease = database.guard.proof().zip(database.guard.lease_state());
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
        // Only a migration that has begun must end with the lease. If that is lost for good, it says so.
        database.guard.is_held_again().await;
        migrate::migrate(database, interrupted, self.paths, self.board, self.tools, &stage).await?;
        // The task that repeats this every minute tries again after an error.
        for repair in counters::repair(&database.settings, self.paths)
            .await
            .unwrap_or_default()
        {
            stage.note(&repair);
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

    pub(crate) fn ssh(&self, database: &OpenDatabase) -> Result<(), PrepareError> {
        let stage = self.board.stage("ssh");
        ssh::prepare(&database.settings, self.paths, &|text| stage.note(text))?;
        stage.done();
        Ok(())
    }
}
