//! What runs before the first stage: the log, the reaper, the health endpoint and the control socket.

use std::net::SocketAddr;
use std::{env, io};

use jiff::Timestamp;
use onepod_cloud::exporter::CloudMetrics;
use onepod_health::liveness::EventLoop;
use onepod_health::usage::{CpuCounters, UsageCache};
use onepod_health::{self as health, Sources, control};
use onepod_kubernetes::route::reports;
use onepod_os::files::FileError;
use onepod_os::log::{Log, own};
use onepod_os::paths::Paths;
use onepod_os::process::identity::Identity;
use onepod_os::process::reaper::Reaper;
use onepod_os::process::signals::StopRequests;
use onepod_settings::{ExtraFile, Settings, helm, redaction, time_zone, trust};
use onepod_status::StatusBoard;
use onepod_supervisor::services::builtin::Builtins;
use onepod_supervisor::services::environment::Inherited;
use onepod_supervisor::timers::system_clock;
use onepod_supervisor::{SupervisorContext, handle};
use tokio::sync::watch;

use super::Pod;

#[derive(Debug, thiserror::Error)]
pub(crate) enum StartError {
    #[error("cannot start the log on standard output: {0}")]
    Log(io::Error),
    #[error("cannot handle signals: {0}")]
    Signals(io::Error),
    #[error("cannot start with the settings of this pod's revision: {0}")]
    OwnRevision(io::Error),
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

impl Pod {
    /// Starts the log, the reaper and the health endpoint.
    pub(crate) fn start(settings: &Settings, paths: Paths, stop: StopRequests) -> Result<Self, StartError> {
        let log = Log::on_stdout(settings.log_format()).map_err(StartError::Log)?;
        log.hide(
            redaction::of_settings(settings)
                .into_iter()
                .chain(redaction::of_volume(&paths)),
        );
        own::install_with(&log, settings.log_level(), helm::annotate);
        for warning in redaction::warnings(settings)
            .into_iter()
            .chain(settings.warnings().map(str::to_owned))
            .chain(time_zone::warning())
        {
            tracing::warn!("{warning}");
        }
        let reaper = Reaper::start().map_err(StartError::Reaper)?;
        let board = StatusBoard::new();
        if settings.has_standby() && settings.pod_revision().is_some() {
            board.begin_rollout();
        }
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
        if settings.has_standby() {
            if let Some(uid) = settings.pod_uid() {
                board.set_pod_uid(uid);
            }
            if let Err(error) = reports::receive(listen.port(), board.clone()) {
                tracing::warn!(
                    "cannot listen for the sidecar route ({error}), so a lost node may cause no takeover"
                );
            }
        }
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
                builtins: Builtins::default(),
                clock: system_clock(),
                bootstrapping: false,
                readiness: watch::Sender::default(),
            },
            stop,
            cloud,
        })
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
