//! The built-in functions of services.toml that work on a running OpenNebula.

use std::sync::Arc;

use one_xmlrpc::Endpoint;
use onepod_backup::create::Backups;
use onepod_backup::report;
use onepod_cloud::hosts::sync::HostSync;
use onepod_cloud::settle::Settle;
use onepod_cloud::{datastores, uploads};
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_status::StatusBoard;
use onepod_supervisor::SupervisorContext;
use onepod_supervisor::services::builtin::{Builtins, WAIT_FOR_OPERATIONS};

use super::resume::Resume;

#[derive(Clone)]
struct Cloud {
    oned: Endpoint,
    paths: Paths,
    board: StatusBoard,
}

/// The functions that the context has, and these.
pub(super) fn of_cloud(
    context: &SupervisorContext,
    settings: Settings,
    oned: &Endpoint,
    resume: &Arc<Resume>,
) -> Builtins {
    let SupervisorContext { paths, board, .. } = context;
    let cloud = Cloud {
        oned: oned.clone(),
        paths: paths.clone(),
        board: board.clone(),
    };
    let sync = HostSync::new(
        settings.clone(),
        oned.clone(),
        paths.clone(),
        context.tools(),
        board.clone(),
    );
    let settle = Settle::new(oned.clone(), paths.clone(), board.clone());
    with_backups(context, settings)
        .with_state("resume", Arc::clone(resume), |resume| async move {
            resume.at_start().await
        })
        .with_state("resume-after-deadline", Arc::clone(resume), |resume| async move {
            resume.after_deadline().await
        })
        .with_state("sync-hosts", (sync, Arc::clone(resume)), |state| async move {
            let (sync, resume) = &*state;
            // The hosts keep the drivers of the release to which a rollback returns.
            if resume.is_provisional() {
                return Ok(());
            }
            sync.run().await.map_err(|error| error.to_string())
        })
        .with_state("clean-uploads", cloud.clone(), |cloud| async move {
            uploads::clean(&cloud.oned, &cloud.paths).await
        })
        .with_state("check-datastores", cloud, |cloud| async move {
            datastores::check(&cloud.oned, &cloud.paths, &cloud.board).await;
            Ok(())
        })
        .with_state(WAIT_FOR_OPERATIONS, settle, |settle| async move {
            settle.wait().await;
            Ok(())
        })
}

fn with_backups(context: &SupervisorContext, settings: Settings) -> Builtins {
    let builtins = context.builtins.clone();
    let Some(backup) = settings.backup() else {
        return builtins;
    };
    report::publish(backup, &context.paths, &context.board);
    let backups = Backups {
        settings,
        paths: context.paths.clone(),
        tools: context.tools(),
        board: context.board.clone(),
    };
    builtins
        .with_state("backup", backups.clone(), |backups| async move {
            backups.create().await
        })
        .with_state(
            "backup-check",
            backups,
            |backups| async move { backups.check().await },
        )
}
