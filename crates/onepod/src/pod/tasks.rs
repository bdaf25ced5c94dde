//! Everything that onepod itself does beside a running OpenNebula. To add a task, add a line to [`register`].

use std::pin::Pin;
use std::sync::Arc;

use onepod_backup::create::Origin;
use onepod_backup::installation::store;
use onepod_cloud::exporter::Exporter;
use onepod_cloud::{datastores, image_files, inventory, leader, purge, raft, recover, showback, uploads};
use onepod_credentials::accounts;
use onepod_database::proxy::Traffic;
use onepod_database::{counters, encoded_twice, growth};
use onepod_guests::strangers;
use onepod_os::error::BoxError;
use onepod_os::log::rotate;
use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings, federation};
use onepod_supervisor::services::Config;
use onepod_supervisor::services::builtin::{
    Builtins, EXPECT_NO_DATABASE_WORK, EXPECT_NO_STATEMENTS, Trigger, WAIT_FOR_OPERATIONS,
};
use tokio::task::JoinSet;

use super::context::Context;

/// The one function that also runs in a pod without oned.
const ROTATE_LOGS: &str = "rotate-logs";

fn register(tasks: &mut Tasks) {
    tasks.background(|cx| onepod_credentials::Watch::new(cx.credentials.clone()).run());
    tasks.background(export_metrics);
    tasks.background(async |cx| {
        inventory::serve_with_tools(&cx.oned, &cx.paths, &cx.board, Some(&cx.tools)).await;
    });
    tasks.background(async |cx| raft::watch(&cx.settings, &cx.paths, &cx.board).await);
    tasks.background(async |cx| cx.resume.when_reachable().await);
    tasks.background(watch_interrupted_operations);
    tasks.background(async |cx| leader::watch(&cx.paths, &cx.oned, &cx.handle).await);
    tasks.background(|cx| cx.declared_cloud().run());
    tasks.background(async |cx| growth::watch(&cx.settings, &cx.paths, &cx.board).await);
    tasks.background(async |cx| counters::watch(&cx.settings, &cx.paths, &cx.board).await);
    tasks.background(async |cx| cx.backups().take_over().await);
    tasks.background(watch_guests);
    tasks.background(watch_strangers);
    tasks.background(async |cx| Box::pin(cx.ownership.watch(&*cx)).await);
    tasks.background(watch_hosts);
    tasks.background(check_results);
    tasks.background(check_accounts_at_start);
    tasks.background(report_missing_drivers);
    tasks.background(maintain_indexes);
    tasks.background(watch_encoding);
    tasks.background(onepod_federation::watch::compare);
    tasks.background(onepod_federation::watch::follow_logins);
    tasks.background(onepod_federation::watch::bridge_grpc);
    tasks.builtin("backup", back_up);
    tasks.builtin("backup-check", async |cx, _| {
        cx.while_active(Box::pin(cx.backups().prune_and_check())).await
    });
    tasks.builtin("bootstrap", async |cx, _| cx.confirm_bootstrap().await);
    tasks.builtin("check-accounts", async |cx, _| check_accounts(&cx).await);
    tasks.builtin("check-datastores", |cx, _| check_datastores(cx));
    tasks.builtin("check-image-files", async |cx, _| {
        image_files::check(&cx.oned, &cx.paths, &cx.board).await
    });
    tasks.builtin("clean-uploads", async |cx, _| {
        uploads::remove_unused(&cx.oned, &cx.paths).await
    });
    tasks.builtin("credentials", async |cx, _| cx.credentials.run().await);
    tasks.builtin("fencing", async |cx, _| {
        onepod_hosts::fencing::commands::check_logins(&cx.paths)
    });
    tasks.builtin("purge", purge);
    tasks.builtin("resume", async |cx, _| cx.resume.at_start().await);
    tasks.builtin("resume-after-deadline", async |cx, _| {
        cx.resume.after_deadline().await
    });
    tasks.builtin("rotate-vm-logs", |cx, _| rotate::shorten_vm_logs(cx.paths.vms()));
    tasks.builtin("showback", async |cx, _| {
        showback::calculate(&cx.credentials.current_settings(), &cx.oned, &cx.paths).await
    });
    tasks.builtin("sync-hosts", sync_hosts);
    tasks.builtin(EXPECT_NO_DATABASE_WORK, async |cx, _| {
        expect_no_database_work(&cx)
    });
    tasks.builtin(EXPECT_NO_STATEMENTS, async |cx, _| expect_no_statements(&cx));
    tasks.builtin(WAIT_FOR_OPERATIONS, |cx, _| wait_for_operations(cx));
}

/// Without a context, as in a pod without oned, only the names of the functions are collected.
#[derive(Default)]
struct Tasks {
    context: Option<Arc<Context>>,
    names: Vec<&'static str>,
    builtins: Builtins,
    running: JoinSet<()>,
}

impl Tasks {
    /// Starts a task that runs from the start of the services until they have stopped.
    fn background<F: Future<Output = ()> + Send + 'static>(&mut self, run: impl FnOnce(Arc<Context>) -> F) {
        if let Some(cx) = self.context.clone() {
            // With one type for all tasks, the program has tokio's code for a task only once.
            let task: Pin<Box<dyn Future<Output = ()> + Send>> = Box::pin(run(cx));
            self.running.spawn(task);
        }
    }

    /// Adds a function that a task or timer of services.toml calls by this name.
    fn builtin<F, E>(
        &mut self,
        name: &'static str,
        call: impl Fn(Arc<Context>, Trigger) -> F + Send + Sync + 'static,
    ) where
        F: Future<Output = Result<(), E>> + Send + 'static,
        E: Into<BoxError> + 'static,
    {
        self.names.push(name);
        if let Some(cx) = self.context.clone() {
            self.builtins.add(name, move |why| call(Arc::clone(&cx), why));
        }
    }
}

/// The names that `builtin` accepts in services.toml.
pub(crate) fn builtin_names() -> Vec<&'static str> {
    let mut tasks = Tasks::default();
    register(&mut tasks);
    let mut names = tasks.names;
    names.retain(|name| ![EXPECT_NO_DATABASE_WORK, EXPECT_NO_STATEMENTS, WAIT_FOR_OPERATIONS].contains(name));
    names.push(ROTATE_LOGS);
    names.sort_unstable();
    names
}

/// A warning for each variable that is given for a built-in unit whose function does not read it. An earlier release may have
/// started a program there, so the variable is not refused.
pub(crate) fn ignored_variables(config: &Config, settings: &Settings) -> Vec<String> {
    let mut warnings = Vec::new();
    for (unit, function) in config.builtins() {
        let (read, rest): (&[&str], _) = if (unit, function) == (showback::UNIT, "showback") {
            (
                &showback::VARIABLES,
                format!("reads only {}", showback::VARIABLES.join(" and ")),
            )
        } else {
            (&[], "reads no variables".to_owned())
        };
        let ignored = settings
            .service_environment()
            .own_names(unit)
            .filter(|name| !read.contains(name));
        warnings.extend(ignored.map(|name| {
            format!("ONEPOD_ENV_{unit}__{name} has no effect, because {unit} runs inside onepod and {rest}: remove it")
        }));
    }
    warnings
}

/// Returns the functions for the supervisor, and the background tasks, which end when they are dropped.
pub(super) fn start(paths: &Paths, context: Option<Arc<Context>>) -> (Builtins, JoinSet<()>) {
    let mut tasks = Tasks {
        context,
        ..Tasks::default()
    };
    register(&mut tasks);
    let logs = paths.log();
    tasks
        .builtins
        .add(ROTATE_LOGS, move |_| rotate::run(logs.clone()));
    (tasks.builtins, tasks.running)
}

async fn watch_interrupted_operations(cx: Arc<Context>) {
    let services = cx.handle.services();
    recover::watch(&cx.paths, &cx.oned, services, &cx.board, &cx.interrupted).await;
}

async fn watch_guests(cx: Arc<Context>) {
    // A clone has the record of its original's recovery, and must not act on it.
    if matches!(store::is_clone(&cx.paths), Ok(false)) && !cx.is_bootstrapping() {
        let settings = || cx.credentials.current_settings();
        Box::pin(onepod_guests::watch(settings, &cx.paths, &cx.tools, &cx.board)).await;
    }
}

async fn watch_strangers(cx: Arc<Context>) {
    if matches!(store::is_clone(&cx.paths), Ok(false)) && cx.is_ready().await {
        let settings = || cx.credentials.current_settings();
        let watch = strangers::watch(settings, &cx.places_changed, &cx.paths, &cx.tools, &cx.board);
        Box::pin(watch).await;
    }
}

async fn check_results(cx: Arc<Context>) {
    if cx.is_ready().await {
        let settings = || cx.credentials.current_settings();
        let backups = cx.backups();
        tokio::join!(
            Box::pin(backups.watch_repository(settings)),
            Box::pin(onepod_cloud::checks::watch(
                settings,
                &cx.paths,
                &cx.board,
                &cx.tools.log
            )),
            Box::pin(onepod_backup::password::watch(
                settings, &cx.paths, &cx.tools, &cx.board
            )),
        );
    }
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

async fn back_up(cx: Arc<Context>, trigger: Trigger) -> Result<(), BoxError> {
    let origin = match trigger {
        Trigger::Automatic => Origin::Schedule,
        Trigger::Request => Origin::Manual,
    };
    cx.while_active(Box::pin(cx.backups().back_up(origin))).await
}

async fn check_accounts(cx: &Context) -> Result<(), BoxError> {
    let settings = cx.credentials.current_settings();
    let front_end = onepod_guests::FrontEnd::new(&settings, &cx.paths, &cx.tools);
    let guests = match onepod_guests::is_recovery_open(front_end).await {
        Ok(false) => accounts::Guests::Known,
        Ok(true) | Err(_) => accounts::Guests::Uncertain,
    };
    Box::pin(accounts::check(guests, &settings, &cx.oned, &cx.paths, &cx.board)).await
}

/// The timer first runs after minutes. By then, oneadmin of a new cloud may have a guest that depends on oned's `TOKEN_PASSWORD`.
async fn check_accounts_at_start(cx: Arc<Context>) {
    if cx.is_ready().await
        && let Err(error) = check_accounts(&cx).await
    {
        tracing::debug!("check-accounts: {error}");
    }
}

async fn check_datastores(cx: Arc<Context>) -> Result<(), BoxError> {
    datastores::check(&cx.oned, &cx.paths, &cx.board).await;
    Ok(())
}

async fn purge(cx: Arc<Context>, trigger: Trigger) -> Result<(), BoxError> {
    // A clone is often made to look for what was purged.
    if store::is_clone(&cx.paths)? {
        tracing::info!("purge: skipped, because this installation is a clone");
        return Ok(());
    }
    let settings = cx.credentials.current_settings();
    let front_end = onepod_guests::FrontEnd::new(&settings, &cx.paths, &cx.tools);
    if matches!(trigger, Trigger::Automatic) && onepod_guests::orders::holds_purge(front_end).await? {
        tracing::info!("purge: skipped, because a restore has left decisions open: run `onepod recover`");
        return Ok(());
    }
    let purged = purge::run(&cx.settings, &cx.oned, &cx.paths, &cx.tools, &cx.history_purge).await;
    growth::measure(&cx.settings, &cx.paths, &cx.board).await;
    purged
}

async fn report_missing_drivers(cx: Arc<Context>) {
    if !cx.settings.hypervisor_drivers().is_empty() && cx.is_ready().await {
        onepod_hosts::drivers::report_missing(&cx.oned, &cx.paths, &cx.board).await;
    }
}

async fn watch_encoding(cx: Arc<Context>) {
    if cx.is_ready().await {
        encoded_twice::watch(|| cx.credentials.current_settings(), &cx.board).await;
    }
}

async fn maintain_indexes(cx: Arc<Context>) {
    if cx.is_ready().await {
        onepod_database::maintain_indexes(&cx.settings).await;
    }
}

async fn watch_hosts(cx: Arc<Context>) {
    if matches!(store::is_clone(&cx.paths), Ok(false)) {
        cx.host_sync.watch(&*cx).await;
    }
}

async fn sync_hosts(cx: Arc<Context>, trigger: Trigger) -> Result<(), BoxError> {
    match trigger {
        Trigger::Request if !store::is_clone(&cx.paths)? && !cx.resume.is_provisional() => {
            cx.host_sync.run().await
        }
        _ => cx.host_sync.health(),
    }
}

async fn wait_for_operations(cx: Arc<Context>) -> Result<(), &'static str> {
    cx.history_purge.wait().await;
    let is_confirmed = cx.settle.wait().await;
    is_confirmed.then_some(()).ok_or("oned does not answer")
}

fn expect_no_database_work(cx: &Context) -> Result<(), &'static str> {
    // The work of SQLite is that of oned's own threads.
    let has_none = matches!(cx.settings.database(), Database::Sqlite)
        || cx.traffic.as_ref().is_some_and(Traffic::is_oned_idle);
    has_none
        .then_some(())
        .ok_or("oned may be waiting for its database")
}

fn expect_no_statements(cx: &Context) -> Result<(), &'static str> {
    // Otherwise oned may be waiting for another server, which has a write from it.
    let is_alone =
        || federation::is_single(&cx.paths) && matches!(federation::follows_master(&cx.paths), Ok(false));
    let is_quiet = cx.traffic.as_ref().is_some_and(Traffic::is_quiet) && is_alone();
    is_quiet.then_some(()).ok_or("a statement may be in flight")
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
