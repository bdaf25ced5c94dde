//! The life of the pod: log and health endpoint, preparation, services, and the exit code.

use std::env;
use std::io;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use jiff::Timestamp;
use onepod_cloud::exporter::{CloudMetrics, Exporter};
use onepod_cloud::leader;
use onepod_cloud::raft;
use onepod_cloud::recover;
use onepod_health::liveness::EventLoop;
use onepod_health::usage::{CpuCounters, UsageCache};
use onepod_health::{self as health, Sources, control};
use onepod_os::files::FileError;
use onepod_os::log::{Log, own, rotate};
use onepod_os::paths::Paths;
use onepod_os::process::identity::Identity;
use onepod_os::process::reaper::Reaper;
use onepod_os::process::signals::StopRequests;
use onepod_prepare::{self as prepare, PrepareError, Prepared};
use onepod_settings::redaction;
use onepod_settings::trust;
use onepod_settings::{ExtraFile, Settings};
use onepod_status::{Phase, StatusBoard};
use onepod_supervisor::handle::{self, Commands, Handle};
use onepod_supervisor::services::Config;
use onepod_supervisor::services::builtin::Builtins;
use onepod_supervisor::services::environment::Inherited;
use onepod_supervisor::timers::system_clock;
use onepod_supervisor::{ShutdownReason, SupervisorContext, supervise};
use tokio::task::JoinSet;
use tokio::time;

use crate::reconcile::Reconciler;
use crate::reconcile::watch::Watch;

mod builtins;
mod lease;
mod resume;
pub(crate) mod termination_message;

/// How long the last log lines may take to be written, if standard output is slow.
const LOG_FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// How long the release of the lease may take. If it fails, the next front-end waits until the lease expires.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, thiserror::Error)]
pub(crate) enum StartError {
    #[error("cannot start the log on standard output: {0}")]
    Log(io::Error),
    #[error("cannot handle signals: {0}")]
    Signals(io::Error),
    #[error("cannot become the reaper of orphans: {0}")]
    Reaper(io::Error),
    #[error("cannot find out the user of this process: {0}")]
    Identity(FileError),
    #[error("cannot write the certificate authorities: {0}")]
    Trust(FileError),
    #[error("cannot listen on {listen} (ONEPOD_LISTEN, ONEPOD_METRICS_PORT): {source}")]
    Listen { listen: SocketAddr, source: io::Error },
    #[error("cannot start the health endpoint: {0}")]
    Health(io::Error),
}

pub(crate) struct Pod {
    pub(crate) context: SupervisorContext,
    handle: Handle,
    commands: Commands,
    stop: StopRequests,
    cloud: CloudMetrics,
    /// Whether oned's first start on its database is not complete.
    bootstrapping: Arc<AtomicBool>,
}

impl Pod {
    /// Starts the log, the reaper and the health endpoint.
    pub(crate) fn start(settings: &Settings, paths: Paths, stop: StopRequests) -> Result<Self, StartError> {
        let log = Log::on_stdout(settings.log_format()).map_err(StartError::Log)?;
        log.hide(
            redaction::of_settings(settings)
                .into_iter()
                .chain(redaction::of_volume(&paths)),
        );
        own::install(&log, settings.log_level());
        for warning in redaction::warnings(settings)
            .into_iter()
            .chain(settings.warnings().map(str::to_owned))
        {
            tracing::warn!("{warning}");
        }
        let reaper = Reaper::start().map_err(StartError::Reaper)?;
        let board = StatusBoard::new();
        board.stage("settings").done();
        let listen = settings.listen();
        let bind = |listen| health::bind(listen).map_err(|source| StartError::Listen { listen, source });
        let listener = bind(listen)?;
        let port = settings.object_metrics().and_then(|metrics| metrics.port);
        let other_port = port.filter(|port| *port != listen.port());
        let object_metrics = other_port
            .map(|port| bind(SocketAddr::new(listen.ip(), port)))
            .transpose()?;
        let sources = Sources {
            board: board.clone(),
            reaper: reaper.clone(),
            log: log.clone(),
            release: paths.release(),
            started_at: Timestamp::now(),
            cpu: CpuCounters::default(),
            usage: UsageCache::default(),
            event_loop: EventLoop::default(),
            cloud: CloudMetrics::default(),
        };
        let cloud = sources.cloud.clone();
        tokio::spawn(sources.event_loop.clone().respond());
        health::start(listener, object_metrics, sources.clone()).map_err(StartError::Health)?;
        tracing::info!(
            "starting onepod {}, health endpoint on {listen}",
            env!("CARGO_PKG_VERSION")
        );
        let logs = paths.log();
        let identity = Identity::find(&paths).map_err(StartError::Identity)?;
        let mut inherited = Inherited::of(env::vars_os());
        if let Some(file) = trust::write(settings, &paths).map_err(StartError::Trust)? {
            inherited.trust(&file);
        }
        log.hide(
            inherited
                .secrets()
                .into_iter()
                .chain(settings.extra_files().iter().flat_map(ExtraFile::secrets)),
        );
        report_environment(&inherited);
        let (handle, commands) = handle::channel();
        match control::bind(&paths.control()) {
            Ok(socket) => drop(tokio::spawn(control::serve(socket, sources, handle.clone()))),
            Err(error) => tracing::warn!(
                "cannot listen on {}: {error}; `onepod restart` and `onepod logs` will not work",
                paths.control().display()
            ),
        }
        Ok(Self {
            handle,
            commands,
            context: SupervisorContext {
                reaper,
                log,
                board,
                paths,
                inherited,
                identity,
                builtins: Builtins::default().with("rotate-logs", move || rotate::run(logs.clone())),
                clock: system_clock(),
                bootstrapping: false,
            },
            stop,
            cloud,
            bootstrapping: Arc::default(),
        })
    }

    /// Runs the stages, then the services until a signal or a failure. A signal during the stages ends them immediately.
    pub(crate) async fn run(
        mut self,
        config: Config,
        stages: impl Future<Output = Result<Option<Prepared>, PrepareError>>,
    ) -> ExitCode {
        let log = self.context.log.clone();
        let prepared = tokio::select! {
            biased;
            () = self.stop.next() => None,
            prepared = stages => Some(prepared),
        };
        let code = match prepared {
            None => {
                self.context.board.set_phase(Phase::Stopping);
                tracing::info!("stopped before any service was started");
                ExitCode::SUCCESS
            }
            // `prepared` holds the lease, so it must live until the last service has stopped.
            Some(Ok(prepared)) => {
                log.hide(redaction::of_volume(&self.context.paths));
                self.bootstrapping.store(
                    prepared.as_ref().is_some_and(|prepared| prepared.bootstrapping),
                    Ordering::Relaxed,
                );
                let _watches = prepared
                    .as_ref()
                    .and_then(|prepared| self.watch(&config, prepared.settings.clone()));
                let (handle, paths) = (self.handle.clone(), self.context.paths.clone());
                let board = self.context.board.clone();
                let lease = async {
                    if let Some(prepared) = &prepared {
                        lease::follow(prepared, &handle, &board, &self.bootstrapping).await;
                    }
                    std::future::pending().await
                };
                self.context.bootstrapping = self.bootstrapping.load(Ordering::Relaxed);
                let reason = tokio::select! {
                    reason = supervise(config, self.context, self.commands, &mut self.stop) => reason,
                    reason = lease => reason,
                };
                tracing::info!("all services stopped");
                if let Some(prepared) = prepared {
                    let _ = time::timeout(RELEASE_TIMEOUT, prepared.database.release()).await;
                }
                match reason {
                    ShutdownReason::Requested => ExitCode::SUCCESS,
                    ShutdownReason::Failed(reason) => {
                        termination_message::write(paths.root(), &log.without_secrets(&reason));
                        ExitCode::FAILURE
                    }
                }
            }
            Some(Err(error)) => {
                let message = with_causes(&error);
                tracing::error!("{message}");
                termination_message::write(self.context.paths.root(), &log.without_secrets(&message));
                ExitCode::FAILURE
            }
        };
        log.finish(LOG_FLUSH_TIMEOUT);
        code
    }

    /// Starts the tasks that follow the credentials and the leader. They end when the returned value is dropped. Without oned there are none.
    fn watch(&mut self, config: &Config, settings: Settings) -> Option<JoinSet<()>> {
        let oned = config.oned()?;
        let (paths, board, handle) = (&self.context.paths, &self.context.board, &self.handle);
        let bootstrapping = Arc::clone(&self.bootstrapping);
        let (paths_of_task, settings_of_task, handle_of_task) =
            (paths.clone(), settings.clone(), handle.clone());
        let confirm = move || {
            let (paths, settings) = (paths_of_task.clone(), settings_of_task.clone());
            let (bootstrapping, handle) = (Arc::clone(&bootstrapping), handle_of_task.clone());
            async move {
                if bootstrapping.load(Ordering::Relaxed) {
                    prepare::confirm_bootstrap(&settings, &paths).await?;
                    bootstrapping.store(false, Ordering::Relaxed);
                    handle.set_bootstrap_complete();
                }
                Ok(())
            }
        };
        let settings_of_backups = settings.clone();
        let reconciler = Reconciler::new(
            settings,
            paths.clone(),
            board.clone(),
            handle.clone(),
            oned.clone(),
            self.context.log.clone(),
            config.auth_files(),
        );
        let mut watches = JoinSet::new();
        watches.spawn(Watch::new(reconciler.clone()).run());
        if let Some(metrics) = settings_of_backups.object_metrics() {
            let exporter = Exporter {
                oned: oned.clone(),
                paths: paths.clone(),
                board: board.clone(),
                hostname: settings_of_backups.hostname().to_owned(),
                settings: metrics.clone(),
                metrics: self.cloud.clone(),
            };
            watches.spawn(exporter.run());
        }
        let (settings_of_raft, paths_of_raft, board_of_raft) =
            (settings_of_backups.clone(), paths.clone(), board.clone());
        watches.spawn(async move { raft::watch(&settings_of_raft, &paths_of_raft, &board_of_raft).await });
        let resume = Arc::new(resume::Resume::new(
            &self.context,
            settings_of_backups.clone(),
            &oned,
        ));
        let builtins = builtins::of_cloud(&self.context, settings_of_backups, &oned, &resume);
        watches.spawn(async move { resume.when_reachable().await });
        let (paths, handle) = (paths.clone(), handle.clone());
        let (paths_of_task, oned_of_task, board) = (paths.clone(), oned.clone(), board.clone());
        watches.spawn(async move { recover::watch(&paths_of_task, &oned_of_task, &board).await });
        watches.spawn(async move { leader::watch(&paths, &oned, &handle).await });
        self.context.builtins = builtins.with("bootstrap", confirm).with("credentials", move || {
            let reconciler = reconciler.clone();
            async move { reconciler.run().await }
        });
        Some(watches)
    }
}

/// Logs which variables of the container the services get.
fn report_environment(inherited: &Inherited) {
    let passed = inherited.names();
    if !passed.is_empty() {
        tracing::info!("environment: passed to the services: {}", passed.join(", "));
    }
    if !inherited.ignored.is_empty() {
        tracing::warn!(
            "environment: not passed to the services: {}",
            inherited.ignored.join(", ")
        );
    }
}

/// An error with its causes, in one line.
fn with_causes(error: &dyn std::error::Error) -> String {
    let mut message = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let text = cause.to_string();
        if !message.contains(&text) {
            message = format!("{message}: {text}");
        }
        source = cause.source();
    }
    message
}
