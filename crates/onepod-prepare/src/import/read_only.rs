//! What can be learned from an archive without importing it. No data is changed.

use std::path::Path;

use onepod_database::objects;
use onepod_database::state::DatabaseState;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::Settings;
use onepod_status::StatusBoard;

use super::findings::{Phase, Survey};
use super::source::Source;
use super::tables::Tables;
use super::{Options, Request, admission, comparison, configuration, temporary_directory};
use crate::{database, render};

#[derive(Debug)]
#[non_exhaustive]
pub struct DryRun {
    /// What would be imported, for people.
    pub summary: String,
    /// As an import prints them.
    pub values: String,
    /// What must be settled, each with its value or command.
    pub findings: Vec<String>,
}

/// Fails for a source that an import would refuse, as far as that is known without the database server.
pub async fn dry_run(
    from: &Path,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<DryRun, BoxError> {
    dry_run_with(from, &Options::default(), settings, paths, tools).await
}

pub async fn dry_run_with(
    from: &Path,
    options: &Options,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<DryRun, BoxError> {
    let directory = temporary_directory(paths)?;
    let source = open(from, options, directory.path(), tools).await?;
    source.dump.check_backend(settings)?;
    let home = source
        .copy_files(
            &directory.path().join("data"),
            &paths.pristine_data().join("remotes"),
        )
        .await?;
    let one_key = admission::credentials(&home, settings, paths)?;
    let tables = Tables::of_dump(&source.dump, directory.path(), settings, paths, tools).await?;
    let state = database::current_state(&tables.settings, &tables.paths).await?;
    admission::state(&state, settings, paths)?;
    admission::key(&one_key, &tables).await?;
    let changes = configuration::changes(
        &source,
        !matches!(state, DatabaseState::Older { .. }),
        settings,
        paths,
    )?;
    let survey = Survey {
        phase: Phase::DryRun,
        source: &source,
        tables: &tables,
        home: &home,
        old_address: None,
        extra_folders: &[],
        settings,
        paths,
        tools,
    };
    let findings = Box::pin(survey.findings(&changes)).await;
    Ok(DryRun {
        summary: admission::summary(&state, &objects::count(&tables.settings, &tables.paths).await?),
        findings: findings.into_iter().map(|finding| finding.text).collect(),
        values: changes.to_string(),
    })
}

/// The guests and images of this front-end that are no longer as in the source, a line for each. Waits for the lease, because
/// another replica can still finish operations while this pod is in maintenance mode.
pub async fn compare(
    from: &Path,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<Vec<String>, BoxError> {
    let database = Box::pin(crate::open(settings, paths, &StatusBoard::new(), tools)).await?;
    // Opening resets /etc/one, which the vendor's tools need for maintenance.
    render::render(&database.settings, paths)?;
    let differences = Box::pin(compare_while_running(from, &database.settings, paths, tools)).await;
    database.guard.release().await;
    differences
}

/// The same without the lease, so that the result can be outdated at once.
pub async fn compare_while_running(
    from: &Path,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<Vec<String>, BoxError> {
    let directory = temporary_directory(paths)?;
    let source = open(from, &Options::default(), directory.path(), tools).await?;
    if database::current_state(settings, paths).await? == DatabaseState::Empty {
        tracing::warn!("import: the database of this front-end is empty, so nothing was imported here");
        return Ok(Vec::new());
    }
    let old = Tables::of_dump(&source.dump, directory.path(), settings, paths, tools).await?;
    comparison::differences(&old, &Tables::of_front_end(settings, paths)).await
}

pub(super) async fn open(
    from: &Path,
    options: &Options,
    directory: &Path,
    tools: &Tools,
) -> Result<Source, BoxError> {
    Source::open(
        &Request {
            from,
            overwrite: None,
            is_own: false,
        },
        options,
        directory,
        tools,
    )
    .await
}
