//! The life of the pod: preparation, services, and the exit code.

use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use onepod_cloud::exporter::CloudMetrics;
use onepod_os::error::with_causes;
use onepod_os::process::signals::StopRequests;
use onepod_prepare::{PrepareError, Prepared};
use onepod_settings::redaction;
use onepod_status::Phase;
use onepod_supervisor::handle::{Commands, Handle};
use onepod_supervisor::services::Config;
use onepod_supervisor::{ShutdownReason, SupervisorContext, supervise};
use tokio::time;

mod canary;
mod context;
mod last_runs;
mod lease;
mod own_revision;
pub(crate) mod restart;
mod resume;
mod start;
pub(crate) mod tasks;
pub(crate) mod termination_message;
pub(crate) mod volumes;

use context::Context;
use last_runs::SharedRuns;
use restart::Restart;
pub(crate) use start::StartError;

/// How long the last log lines may take to be written, if standard output is slow.
const LOG_FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// How long the release of the lease may take. If it fails, the next front-end waits until the lease expires.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) struct Pod {
    pub(crate) context: SupervisorContext,
    handle: Handle,
    commands: Commands,
    stop: StopRequests,
    cloud: CloudMetrics,
}

/// What follows when the services have stopped.
enum End {
    Exit(ShutdownReason),
    Restart,
}

impl Pod {
    /// Runs the stages, then the services until a signal or a failure. A signal during the stages ends them immediately.
    /// Without `restart`, the process never starts again by itself.
    pub(crate) async fn run(
        mut self,
        config: Config,
        restart: Option<Restart>,
        stages: impl Future<Output = Result<Option<Prepared>, PrepareError>>,
    ) -> ExitCode {
        let log = self.context.log.clone();
        let paths = self.context.paths.clone();
        let board = self.context.board.clone();
        canary::follow(&board, &self.handle, &paths);
        tokio::spawn(own_revision::record_position(board.clone(), paths.clone()));
        let prepared = tokio::select! {
            biased;
            () = self.stop.next() => None,
            prepared = stages => Some(prepared),
        };
        let reason = match prepared {
            None => {
                self.context.board.set_phase(Phase::Stopping);
                tracing::info!("stopped before any service was started");
                ShutdownReason::Requested
            }
            Some(Ok(prepared)) => match self.serve(config, prepared).await {
                End::Exit(reason) => reason,
                End::Restart => {
                    canary::record_end(None, &board, &paths);
                    log.finish(LOG_FLUSH_TIMEOUT);
                    let Some(restart) = restart else {
                        return ExitCode::FAILURE;
                    };
                    return match restart.with_own_revision(&paths).await {
                        Ok(()) => ExitCode::SUCCESS,
                        Err(error) => {
                            termination_message::write(paths.root(), &format!("cannot restart: {error}"));
                            ExitCode::FAILURE
                        }
                    };
                }
            },
            Some(Err(error)) => {
                let message = with_causes(&error);
                tracing::error!("{message}");
                ShutdownReason::Failed(message)
            }
        };
        let code = match reason {
            ShutdownReason::Requested => ExitCode::SUCCESS,
            ShutdownReason::Failed(reason) => {
                termination_message::write(paths.root(), &log.without_secrets(&reason));
                canary::record_end(Some(&log.without_secrets(&reason)), &board, &paths);
                if let Some(restart) =
                    restart.filter(|restart| restart.repeats_failed_start && !board.started_up())
                {
                    board.fail(&log.without_secrets(&reason));
                    board.expect_others();
                    tracing::warn!("the start has failed, and is repeated in this container after a delay");
                    if let Err(error) = restart.after_failure(&paths).await {
                        tracing::error!("cannot repeat the start: {error}");
                    }
                }
                ExitCode::FAILURE
            }
        };
        log.finish(LOG_FLUSH_TIMEOUT);
        code
    }

    /// Runs the services and the tasks. `prepared` holds the lease, which is released when the last service has stopped.
    async fn serve(mut self, config: Config, prepared: Option<Prepared>) -> End {
        let mut supervisor = self.context;
        supervisor.log.hide(redaction::of_volume(&supervisor.paths));
        supervisor.bootstrapping = prepared.as_ref().is_some_and(|prepared| prepared.bootstrapping);
        let shared_runs = prepared
            .as_ref()
            .and_then(|prepared| SharedRuns::new(&prepared.settings, &config, &supervisor.paths));
        if let Some(runs) = &shared_runs {
            Box::pin(runs.take_over()).await;
        }
        let context = prepared
            .as_ref()
            .and_then(|prepared| Context::new(prepared, &config, &supervisor, &self.handle, self.cloud))
            .map(Arc::new);
        let filter = match context.as_deref().map(Context::start_filter).transpose() {
            Ok(filter) => filter,
            Err(error) => {
                return End::Exit(ShutdownReason::Failed(format!(
                    "cannot start the API's filter: {error}"
                )));
            }
        };
        let (builtins, mut running) = tasks::start(&supervisor.paths, context.clone());
        if let Some(runs) = shared_runs {
            running.spawn(runs.publish(supervisor.board.clone()));
        }
        if let Some(context) = &context {
            running.spawn(Arc::clone(context).give_way_to_canary());
        }
        supervisor.builtins = builtins;
        let readiness = supervisor.readiness.subscribe();
        let lease = async {
            if let Some(prepared) = &prepared {
                let is_bootstrapping = || {
                    context
                        .as_ref()
                        .map_or(prepared.bootstrapping, |context| context.is_bootstrapping())
                };
                lease::follow(prepared, &self.handle, readiness, is_bootstrapping).await;
            }
            std::future::pending().await
        };
        let reason = tokio::select! {
            reason = supervise(config, supervisor, self.commands, &mut self.stop) => reason,
            reason = lease => reason,
        };
        if let Some(filter) = filter {
            filter.stop().await;
        }
        tracing::info!("all services stopped");
        onepod_backup::repository::writer::wait_for_exit().await;
        if let Some(prepared) = prepared {
            let _ = time::timeout(RELEASE_TIMEOUT, prepared.database.release()).await;
        }
        if context.is_some_and(|context| context.restarts()) {
            // The tasks' programs must not outlive them in the container.
            running.shutdown().await;
            return End::Restart;
        }
        End::Exit(reason)
    }
}
