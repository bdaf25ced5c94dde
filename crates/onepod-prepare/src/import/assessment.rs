//! The check before a move: a dry run that goes on after a refusal, and also asks whether the pod can fetch the datastores.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use onepod_database::objects;
use onepod_database::state::DatabaseState;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::Settings;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::configuration::Changes;
use super::findings::old_machine::{self, Sighting};
use super::findings::{Phase, Survey};
use super::tables::Tables;
use super::{
    Finding, Options, Plan, Topic, admission, configuration, plan, read_only, temporary_directory,
    trial_template,
};
use crate::database;

#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Inquiry {
    pub options: Options,
    pub old_machine: Sighting,
    /// The operator's values of the chart.
    pub values: Value,
    /// What the operator wants copied besides the datastores of the plan.
    pub extra_folders: Vec<PathBuf>,
    pub trial_template: Option<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Assessment {
    /// What would be imported, for people.
    pub summary: String,
    pub findings: Vec<Finding>,
    pub plan: Plan,
    /// Where the pod reaches the old machine.
    pub address: Option<String>,
    /// The identity of each host that the pod has logged in to, by the host's name.
    pub identities: BTreeMap<String, String>,
}

/// Leaves the old machine's keys in the new folder `home`. Fails only if the archive cannot be read.
pub async fn assess(
    archive: &Path,
    home: &Path,
    inquiry: &Inquiry,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<Assessment, BoxError> {
    let directory = temporary_directory(paths)?;
    let source = read_only::open(archive, &inquiry.options, directory.path(), tools).await?;
    source
        .copy_files(home, &paths.pristine_data().join("remotes"))
        .await?;
    let tables = Tables::of_dump(&source.dump, directory.path(), settings, paths, tools).await?;
    let state = database::current_state(&tables.settings, &tables.paths).await?;
    let mut refusals = Vec::new();
    refusals.extend(source.dump.check_backend(settings).err());
    refusals.extend(admission::state(&state, settings, paths).err());
    match admission::credentials(home, settings, paths) {
        Ok(one_key) => refusals.extend(admission::key(&one_key, &tables).await.err()),
        Err(error) => refusals.push(error),
    }
    let is_same_release = !matches!(state, DatabaseState::Older { .. });
    let changes = configuration::changes(&source, is_same_release, settings, paths).unwrap_or_else(|error| {
        refusals.push(error);
        Changes::default()
    });
    let refusal = |error| Finding::fatal(format!("The import would be refused: {error}."));
    let mut findings: Vec<_> = refusals.iter().map(refusal).collect();

    let mut survey = Survey {
        phase: Phase::Check,
        source: &source,
        tables: &tables,
        home,
        old_address: None,
        extra_folders: &inquiry.extra_folders,
        settings,
        paths,
        tools,
    };
    let address = old_machine::address(&inquiry.old_machine, &survey).await?;
    match &address {
        Ok(address) => survey.old_address = Some(address),
        Err(failures) => findings.push(Finding::fatal(format!(
            "The pod cannot log in to the old machine as oneadmin, to fetch the datastores ({failures}). oneadmin must accept its \
             own key there, and networkPolicy.hypervisors must include that machine."
        ))),
    }
    findings.extend(changes.missing(&inquiry.values, settings));
    findings.extend(Box::pin(survey.findings(&changes)).await);
    if let Some(name) = &inquiry.trial_template
        && let Err(error) = trial_template::find(name, &tables).await
    {
        findings.push(Finding::blocking(
            Topic::Trial,
            format!("No guest can be tried, because {error}."),
        ));
    }
    let plan = plan::read(&source.machine, &tables).await?;
    Ok(Assessment {
        summary: admission::summary(&state, &objects::count(&tables.settings, &tables.paths).await?),
        findings,
        identities: super::findings::hosts::identities(&plan, &survey).await?,
        plan,
        address: address.ok(),
    })
}

/// Whether the database of this front-end has a cloud. Fails if its server does not answer.
pub async fn has_cloud(settings: &Settings, paths: &Paths) -> Result<bool, BoxError> {
    Ok(database::is_in_use(
        &database::current_state(settings, paths).await?,
    ))
}
