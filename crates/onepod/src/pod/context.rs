//! What the tasks share while OpenNebula runs.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use one_xmlrpc::{Client, Endpoint};
use onepod_backup::BackupError;
use onepod_backup::create::{Backups, status};
use onepod_backup::installation::{Installation, store};
use onepod_cloud::exporter::CloudMetrics;
use onepod_cloud::purge::HistoryPurge;
use onepod_cloud::recover::Interrupted;
use onepod_cloud::settle::Settle;
use onepod_cloud::{declared, operations};
use onepod_credentials::Reconciler;
use onepod_database::proxy::{Proxy, Traffic};
use onepod_hosts::ownership::Ownership;
use onepod_hosts::sync::HostSync;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_prepare::{self as prepare, LeaseState, Prepared};
use onepod_settings::{Settings, auth};
use onepod_status::StatusBoard;
use onepod_supervisor::handle::Handle;
use onepod_supervisor::services::Config;
use onepod_supervisor::{PodReadiness, SupervisorContext};
use tokio::sync::{Notify, watch};
use tokio::time;

use super::resume::Resume;

/// How long a canary waits for a moment without operations. After that, the stop waits for them as usual.
const IDLE_TIMEOUT: Duration = Duration::from_mins(2);

pub(super) struct Context {
    pub(super) settings: Settings,
    pub(super) paths: Paths,
    pub(super) board: StatusBoard,
    pub(super) tools: Tools,
    pub(super) handle: Handle,
    pub(super) oned: Endpoint,
    pub(super) cloud_metrics: CloudMetrics,
    pub(super) interrupted: Interrupted,
    pub(super) credentials: Reconciler,
    pub(super) resume: Resume,
    pub(super) host_sync: HostSync,
    pub(super) ownership: Arc<Ownership>,
    pub(super) settle: Settle,
    pub(super) history_purge: HistoryPurge,
    /// `None` without a proxy.
    pub(super) traffic: Option<Traffic>,
    /// The API's filter tells of each call that may have brought a host or a datastore.
    pub(super) places_changed: Arc<Notify>,
    lease: Option<watch::Receiver<LeaseState>>,
    readiness: watch::Receiver<PodReadiness>,
    is_bootstrapping: AtomicBool,
    /// Whether the services stop only to start again.
    restarts: AtomicBool,
}

impl Context {
    /// `None` if the services have no oned.
    pub(super) fn new(
        prepared: &Prepared,
        config: &Config,
        supervisor: &SupervisorContext,
        handle: &Handle,
        cloud_metrics: CloudMetrics,
    ) -> Option<Self> {
        let oned = config.oned()?;
        let settings = &prepared.settings;
        let SupervisorContext {
            paths, board, log, ..
        } = supervisor;
        if let Some(backup) = settings.backup() {
            status::publish(backup, paths, board);
        }
        let interrupted = Interrupted::default();
        Some(Self {
            credentials: Reconciler::new(
                settings.clone(),
                paths.clone(),
                board.clone(),
                handle.clone(),
                oned.clone(),
                log.clone(),
                config.auth_files(),
            ),
            resume: Resume::new(supervisor, settings.clone(), &oned),
            host_sync: HostSync::new(
                settings.clone(),
                oned.clone(),
                paths.clone(),
                supervisor.tools(),
                board.clone(),
            ),
            ownership: Arc::clone(&prepared.ownership),
            settle: Settle::new(
                oned.clone(),
                paths.clone(),
                settings.database().clone(),
                interrupted.clone(),
            )
            .with_services(handle.services()),
            settings: settings.clone(),
            paths: paths.clone(),
            board: board.clone(),
            tools: supervisor.tools(),
            handle: handle.clone(),
            oned,
            cloud_metrics,
            interrupted,
            history_purge: HistoryPurge::default(),
            traffic: prepared.proxy.as_ref().map(Proxy::traffic),
            places_changed: Arc::default(),
            lease: prepared.database.lease_state(),
            readiness: supervisor.readiness.subscribe(),
            is_bootstrapping: prepared.bootstrapping.into(),
            restarts: AtomicBool::new(false),
        })
    }

    pub(super) fn start_filter(&self) -> Result<onepod_api::Server, BoxError> {
        let config = onepod_api::Config::read(&self.settings, &self.paths)?;
        let observers = onepod_api::Observers {
            traffic: self.traffic.clone(),
            places_changed: Arc::clone(&self.places_changed),
        };
        Ok(onepod_api::Server::start(config, observers)?)
    }

    pub(super) fn backups(&self) -> Backups {
        Backups {
            settings: self.settings.clone(),
            paths: self.paths.clone(),
            tools: self.tools.clone(),
            board: self.board.clone(),
        }
    }

    async fn change_installation(&self, change: fn(&mut Installation)) -> Result<(), BoxError> {
        let settings = self.credentials.current_settings();
        let mut installation = store::current(&settings, &self.paths).await?;
        change(&mut installation);
        Ok(store::save(&installation, &settings, &self.paths).await?)
    }

    /// Runs work on the backup repository, unless this front-end stands back. Cancels it as soon as a standby may take over, which would
    /// take its lock on the repository for abandoned.
    pub(super) async fn while_active(
        &self,
        work: impl Future<Output = Result<(), BackupError>>,
    ) -> Result<(), BoxError> {
        self.ownership.expect_own_backups().await?;
        let Some(mut lease) = self.lease.clone().filter(|_| self.settings.has_standby()) else {
            return Ok(work.await?);
        };
        tokio::select! {
            biased;
            _ = lease.wait_for(|state| *state != LeaseState::Held) => Err("the lease of the database was not renewed in time".into()),
            result = work => Ok(result?),
        }
    }

    pub(super) fn declared_cloud(&self) -> declared::Watch {
        declared::Watch {
            source: self.settings.cloud_files().into(),
            oned: self.oned.clone(),
            paths: self.paths.clone(),
            tools: self.tools.clone(),
            board: self.board.clone(),
            readiness: self.readiness.clone(),
        }
    }

    /// Waits until the pod is ready; `false` if the supervisor ends first.
    pub(super) async fn is_ready(&self) -> bool {
        let mut readiness = self.readiness.clone();
        readiness
            .wait_for(|now| *now == PodReadiness::Ready)
            .await
            .is_ok()
    }

    /// Whether oned's first start on its database is not complete.
    pub(super) fn is_bootstrapping(&self) -> bool {
        self.is_bootstrapping.load(Ordering::Relaxed)
    }

    /// Stops the services when the first pod of a new revision asks for the lease. This front-end then starts again, as a standby.
    pub(super) async fn give_way_to_canary(self: Arc<Self>) {
        loop {
            self.board.canary_asked().await;
            // Clients are still served during this wait, unlike during that of the stop.
            let _ = time::timeout(IDLE_TIMEOUT, self.settle.wait()).await;
            if self.board.give_way_to_canary() {
                tracing::info!(
                    "rollout: this front-end gives way to the new revision, and takes over again if that fails"
                );
                self.restarts.store(true, Ordering::Relaxed);
                return self.handle.stop();
            }
        }
    }

    pub(super) fn restarts(&self) -> bool {
        self.restarts.load(Ordering::Relaxed)
    }

    pub(super) async fn confirm_bootstrap(&self) -> Result<(), BoxError> {
        if self.is_bootstrapping() {
            prepare::confirm_bootstrap(&self.settings, &self.paths).await?;
            self.is_bootstrapping.store(false, Ordering::Relaxed);
            self.handle.set_bootstrap_complete();
        }
        // At each start, because the first one can have ended before this.
        let client = auth::log_in(&self.oned, None, &self.paths).await?;
        Ok(onepod_api::zone::point_at_filter(&client).await?)
    }
}

impl onepod_hosts::sync::Pod for Context {
    fn settings(&self) -> Settings {
        self.credentials.current_settings()
    }

    /// Until an upgrade is final, the hosts keep the drivers of the release to which a rollback returns.
    fn is_in_charge(&self) -> bool {
        *self.readiness.borrow() == PodReadiness::Ready && !self.resume.is_provisional()
    }
}

impl onepod_hosts::ownership::Pod for Context {
    fn settings(&self) -> Settings {
        self.credentials.current_settings()
    }

    fn oned(&self) -> &Endpoint {
        &self.oned
    }

    async fn request_recovery(&self) -> Result<(), BoxError> {
        self.change_installation(Installation::note_setback).await
    }

    async fn withdraw_recovery(&self) -> Result<(), BoxError> {
        self.change_installation(Installation::clear_setback).await
    }

    fn restart(&self, reason: &str) {
        self.restarts.store(true, Ordering::Relaxed);
        self.handle
            .shut_down(format!("the front-end restarts, because {reason}"));
    }
}

impl onepod_federation::watch::Pod for Context {
    fn initial_settings(&self) -> &Settings {
        &self.settings
    }

    fn current_settings(&self) -> Settings {
        self.credentials.current_settings()
    }

    fn paths(&self) -> &Paths {
        &self.paths
    }

    fn board(&self) -> &StatusBoard {
        &self.board
    }

    fn oned(&self) -> &Endpoint {
        &self.oned
    }

    async fn is_ready(&self) -> bool {
        Context::is_ready(self).await
    }

    async fn is_idle(&self, oned: &Client) -> Result<bool, BoxError> {
        Ok(operations::all(oned).await?.is_empty())
    }

    async fn restart_oned(&self) -> Result<(), BoxError> {
        self.handle.restart("oned").await?;
        Ok(())
    }

    fn restart_fireedge(&self) {
        self.credentials.restart(["fireedge"]);
    }

    async fn reconcile_credentials(&self) -> Result<(), BoxError> {
        Ok(self.credentials.run().await?)
    }
}
