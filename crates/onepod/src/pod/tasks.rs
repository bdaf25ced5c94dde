//! Everything that onepod itself does beside a running OpenNebula. To add a task, add a line to [`TASKS`].

use std::pin::Pin;
use std::sync::Arc;

use onepod_backup::create::Origin;
use onepod_backup::memory;
use onepod_cloud::exporter::Exporter;
use onepod_cloud::{datastores, hosts, leader, purge, raft, recover, uploads};
use onepod_database::proxy::Traffic;
use onepod_database::{counters, growth, monitoring};
use onepod_os::log::rotate;
use onepod_os::paths::Paths;
use onepod_settings::federation;
use onepod_supervisor::services::builtin::{
    Builtins, Call, EXPECT_NO_STATEMENTS, Trigger, WAIT_FOR_OPERATIONS,
};
use tokio::task::JoinSet;

use super::context::Context;
use crate::reconcile::watch::Watch;

type Running = Pin<Box<dyn Future<Output = ()> + Send>>;

enum Task {
    /// Runs from the start of the services until they have stopped.
    Background(fn(Arc<Context>) -> Running),
    /// A function that a task or timer of services.toml calls by this name.
    Builtin(&'static str, fn(Arc<Context>, Trigger) -> Call),
    /// The same, also in a pod without oned.
    Local(&'static str, fn(Paths) -> Call),
}

use Task::{Background, Builtin, Local};

#[rustfmt::skip]
const TASKS: &[Task] = &[
    Background(|cx| Box::pin(Watch::new(cx.reconciler.clone()).run())),
    Background(|cx| Box::pin(export_metrics(cx))),
    Background(|cx| Box::pin(async move { raft::watch(&cx.settings, &cx.paths, &cx.board).await })),
    Background(|cx| Box::pin(async move { cx.resume.when_reachable().await })),
    Background(|cx| Box::pin(async move { recover::watch(&cx.paths, &cx.oned, cx.handle.services(), &cx.board, &cx.interrupted).await })),
    Background(|cx| Box::pin(async move { leader::watch(&cx.paths, &cx.oned, &cx.handle).await })),
    Background(|cx| Box::pin(cx.declared_cloud().run())),
    Background(|cx| Box::pin(async move { growth::watch(&cx.settings, &cx.paths, &cx.board).await })),
    Background(|cx| Box::pin(async move { counters::watch(&cx.settings, &cx.paths, &cx.board).await })),
    Background(|cx| Box::pin(report_missing_drivers(cx))),
    Background(|cx| Box::pin(maintain_indexes(cx))),
    Builtin("backup", |cx, trigger| Box::pin(back_up(cx, trigger))),
    Builtin("backup-check", |cx, _| Box::pin(async move { cx.backups().check().await })),
    Builtin("bootstrap", |cx, _| Box::pin(async move { cx.confirm_bootstrap().await })),
    Builtin("check-datastores", |cx, _| Box::pin(check_datastores(cx))),
    Builtin("clean-uploads", |cx, _| Box::pin(async move { uploads::clean(&cx.oned, &cx.paths).await })),
    Builtin("credentials", |cx, _| Box::pin(async move { cx.reconciler.run().await })),
    Builtin("purge", |cx, _| Box::pin(purge(cx))),
    Builtin("resume", |cx, _| Box::pin(async move { cx.resume.at_start().await })),
    Builtin("resume-after-deadline", |cx, _| Box::pin(async move { cx.resume.after_deadline().await })),
    Local("rotate-logs", |paths| Box::pin(rotate::run(paths.log()))),
    Builtin("sync-hosts", |cx, _| Box::pin(sync_hosts(cx))),
    Builtin(EXPECT_NO_STATEMENTS, |cx, _| Box::pin(async move { expect_no_statements(&cx) })),
    Builtin(WAIT_FOR_OPERATIONS, |cx, _| Box::pin(wait_for_operations(cx))),
];

/// The names that `builtin` accepts in services.toml.
pub(crate) fn builtin_names() -> Vec<&'static str> {
    let name = |task: &Task| match *task {
        Builtin(name, _) | Local(name, _) if ![EXPECT_NO_STATEMENTS, WAIT_FOR_OPERATIONS].contains(&name) => {
            Some(name)
        }
        _ => None,
    };
    TASKS.iter().filter_map(name).collect()
}

/// Returns the functions for the supervisor, and the background tasks, which end when they are dropped. Without oned there is no context.
pub(super) fn start(paths: &Paths, context: Option<&Arc<Context>>) -> (Builtins, JoinSet<()>) {
    let (mut builtins, mut running) = (Builtins::default(), JoinSet::new());
    for task in TASKS {
        match (task, context.cloned()) {
            (Background(run), Some(cx)) => drop(running.spawn(run(cx))),
            (Builtin(name, call), Some(cx)) => {
                builtins = builtins.with(name, move |trigger| call(Arc::clone(&cx), trigger));
            }
            (Local(name, call), _) => {
                let paths = paths.clone();
                builtins = builtins.with(name, move |_| call(paths.clone()));
            }
            (_, None) => {}
        }
    }
    (builtins, running)
}

async fn export_metrics(cx: Arc<Context>) {
    let Some(settings) = cx.settings.object_metrics() else {
        return;
    };
    let exporter = Exporter {
        oned: cx.oned.clone(),
        paths: cx.paths.clone(),
        board: cx.board.clone(),
        hostname: cx.settings.hostname().to_owned(),
        settings: settings.clone(),
        metrics: cx.cloud_metrics.clone(),
    };
    // On the heap only where it runs.
    Box::pin(exporter.run()).await;
}

async fn back_up(cx: Arc<Context>, trigger: Trigger) -> Result<(), String> {
    let origin = match trigger {
        Trigger::Automatic => Origin::Schedule,
        Trigger::Request => Origin::Manual,
    };
    cx.backups().create(origin).await
}

async fn check_datastores(cx: Arc<Context>) -> Result<(), String> {
    datastores::check(&cx.oned, &cx.paths, &cx.board).await;
    Ok(())
}

async fn purge(cx: Arc<Context>) -> Result<(), String> {
    // A clone is often made to look for what was purged.
    if memory::is_clone(&cx.paths).map_err(|error| error.to_string())? {
        tracing::info!("purge: skipped, because this installation is a clone");
        return Ok(());
    }
    let purged = purge::run(&cx.settings, &cx.oned, &cx.paths, &cx.tools, &cx.history_purge).await;
    growth::measure(&cx.settings, &cx.paths, &cx.board).await;
    purged.map_err(|error| error.to_string())
}

async fn report_missing_drivers(cx: Arc<Context>) {
    if !cx.settings.hypervisor_drivers().is_empty() && cx.is_ready().await {
        hosts::drivers::report_missing(&cx.oned, &cx.paths, &cx.board).await;
    }
}

async fn maintain_indexes(cx: Arc<Context>) {
    if cx.is_ready().await {
        monitoring::maintain_indexes(&cx.settings).await;
    }
}

async fn sync_hosts(cx: Arc<Context>) -> Result<(), String> {
    // The hosts keep the drivers of the release to which a rollback returns.
    if cx.resume.is_provisional() {
        return Ok(());
    }
    cx.host_sync.run().await.map_err(|error| error.to_string())
}

async fn wait_for_operations(cx: Arc<Context>) -> Result<(), String> {
    cx.history_purge.wait().await;
    let is_confirmed = cx.settle.wait().await;
    is_confirmed
        .then_some(())
        .ok_or("oned does not answer".to_owned())
}

fn expect_no_statements(cx: &Context) -> Result<(), String> {
    // Otherwise oned may be waiting for another server, which has a write from it.
    let is_alone =
        || federation::is_single(&cx.paths) && matches!(federation::follows_master(&cx.paths), Ok(false));
    let is_quiet = cx.traffic.as_ref().is_some_and(Traffic::is_quiet) && is_alone();
    is_quiet
        .then_some(())
        .ok_or("a statement may be in flight".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_image_calls_every_function_and_no_other() {
        let services = include_str!("../../../../image/services.toml");
        let called = services
            .lines()
            .filter_map(|line| line.strip_prefix("builtin = \"")?.strip_suffix('"'));
        let mut called: Vec<_> = called.collect();
        called.sort_unstable();
        assert_eq!(called, builtin_names());
    }
}
