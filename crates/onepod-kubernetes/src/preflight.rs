//! The preflight runs before Helm changes anything, and answers two questions.
//!
//! 1. Does the new release keep the cloud's data? `data` compares where both releases have it.
//! 2. Would the new pods work? A StatefulSet deletes its pod before it creates the next one, so `admission`, `database` and `trial` try them
//!    first. Pods that are not ready are not protected in this way, because an upgrade must be able to repair them. Where no StatefulSet
//!    exists yet, `installation` tries only the admission.
//!
//! `cluster` reads all objects into an `Upgrade`, on which the decisions are pure functions. The data check refuses if it cannot
//! look. A trial refuses only what is certain, and otherwise warns.

use std::path::Path;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use serde_json::Value;
use tokio::time::Instant;

use self::data::{Content, Evidence, Handled};
use self::database::Login;
pub use self::release::Release;
use self::trial::Trials;
use self::upgrade::Upgrade;
use self::workload::Component;
use crate::client::RequestError;
use crate::namespace::Namespace;

mod admission;
mod cluster;
mod data;
mod database;
mod datastores;
#[cfg(test)]
mod fixture;
mod helm_record;
mod installation;
mod installed_files;
mod objects;
mod outcome;
mod quantity;
mod references;
mod rejection;
mod release;
mod resources;
mod ssh_port;
mod trial;
mod upgrade;
mod version;
mod workload;
mod zone;

/// The part of the Job's deadline that is left for its own start, and for the report.
const DEADLINE_MARGIN: Duration = Duration::from_secs(30);

/// How much the preflight checks.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub enum Scope<'a> {
    /// The data and the pods, with the settings of the new front-end.
    All(&'a Settings),
    /// Only the data, for a release that starts no front-end. Its settings need not be valid.
    Data(Option<&'a Settings>),
    /// Like `All`, but the settings lack the login to the database, or the release changes that login itself.
    WithoutLogin(&'a Settings),
}

/// What one check has to say.
#[derive(Debug, PartialEq, Eq)]
enum Finding {
    Warning(String),
    Refusal(String),
}

/// Why the checks have ended early.
#[derive(Debug, thiserror::Error)]
enum Stop {
    #[error("{0}")]
    Refused(String),
    #[error(transparent)]
    Kubernetes(#[from] RequestError),
}

/// Prints lines for the user, whom Helm shows the Job's log.
#[derive(Clone, Copy)]
struct JobLog(fn(&str));

impl JobLog {
    fn progress(self, line: &str) {
        self.0(&format!("{line}\n"));
    }

    fn warn(self, warning: &str) {
        self.progress(&format!("Warning: {warning}"));
    }

    /// Prints the warnings, and stops with all refusals.
    fn conclude(self, findings: impl IntoIterator<Item = Finding>) -> Result<(), Stop> {
        let mut refusals = Vec::new();
        for finding in findings {
            match finding {
                Finding::Warning(warning) => self.warn(&warning),
                Finding::Refusal(refusal) => refusals.push(refusal),
            }
        }
        if refusals.is_empty() {
            return Ok(());
        }
        Err(Stop::Refused(refusals.join("\n")))
    }
}

/// Fails if the release is refused. `installed` has a file for each variable of the installed front-end, and `print` gets the warnings.
pub async fn run(
    release: &Release,
    scope: Scope<'_>,
    installed: &Path,
    paths: &Paths,
    print: fn(&str),
) -> Result<(), BoxError> {
    let report = JobLog(print);
    if let Scope::All(settings) | Scope::WithoutLogin(settings) = scope {
        Box::pin(zone::check(installed, settings, paths, report)).await?;
    }
    match Box::pin(check(release, scope, installed, paths, report)).await {
        Err(Stop::Kubernetes(error)) => {
            report.warn(&format!(
                "the preflight is incomplete, because the Kubernetes API cannot be used: {error}"
            ));
            Ok(())
        }
        result => Ok(result?),
    }
}

async fn check(
    release: &Release,
    scope: Scope<'_>,
    installed: &Path,
    paths: &Paths,
    report: JobLog,
) -> Result<(), Stop> {
    // A first installation has no data, and an older chart grants no look at it.
    let has_data =
        release.has_inventory() && (release.inventory.is_upgrade || installed.join("DB_HOST").exists());
    let (namespace, upgrade, job) = match Box::pin(read(release, report)).await {
        Err(Stop::Kubernetes(error)) if has_data => {
            return Err(Stop::Refused(format!(
                "Cannot check that the release keeps the cloud's data, because the Kubernetes API cannot be used: {error}. Try again, \
                 or let the Job reach the API."
            )));
        }
        read => read?,
    };
    report.conclude(version::check(&upgrade, &namespace).await)?;
    let settings = match scope {
        Scope::All(settings) | Scope::WithoutLogin(settings) => Some(settings),
        Scope::Data(settings) => settings,
    };
    let mut login = Login::new(&upgrade, settings, installed, paths);
    login.is_provisional = matches!(scope, Scope::WithoutLogin(_));
    // The Job's deadline includes the pull of its image.
    let age = job
        .metadata
        .creation_timestamp
        .as_ref()
        .map(|created| Timestamp::now().duration_since(created.0));
    let spent = DEADLINE_MARGIN
        + age
            .and_then(|age| Duration::try_from(age).ok())
            .unwrap_or_default();
    let deadline = Instant::now() + Duration::from_secs(release.deadline_seconds).saturating_sub(spent);
    let trials = Trials::new(&upgrade, &namespace, &job, deadline, report);
    if release.has_inventory() {
        report.conclude(Box::pin(check_data(&upgrade, &login, &trials, &namespace, paths, report)).await)?;
    }
    if release.inventory.skips_trials {
        return Ok(());
    }
    // This includes the pod of maintenance mode, with which a migration begins.
    if release.has_inventory() {
        report.conclude(Box::pin(installation::check(&upgrade, &job, &namespace)).await?)?;
    }
    if matches!(scope, Scope::Data(_)) {
        return Ok(());
    }
    let mut replacements = cluster::replacements(&upgrade, &namespace).await?;
    if replacements.is_empty() {
        return Ok(());
    }
    let login = matches!(scope, Scope::All(_)).then_some(&login);
    if let Some(login) = login.filter(|_| upgrade.is_serving()) {
        report.conclude(login.check_running_server().await)?;
    }
    for replacement in &mut replacements {
        report.conclude(admission::admit(replacement, &job, &namespace).await?)?;
    }
    if !release.has_inventory() {
        report.warn("the data was not compared and the new pods were not tried, because the chart is older than the image. Upgrade the chart too.");
        return Ok(());
    }
    for replacement in &replacements {
        let login = login.filter(|_| replacement.new.component == Component::Database);
        report.conclude(Box::pin(trials.try_replacement(replacement, login)).await)?;
    }
    Ok(())
}

async fn read(release: &Release, report: JobLog) -> Result<(Namespace, Upgrade<'_>, Pod), Stop> {
    let namespace = Namespace::own().await?;
    report.conclude(ssh_port::check(release, &namespace).await)?;
    let upgrade = cluster::read(release, &namespace).await?;
    let job = namespace.own_pod().await?;
    Ok((namespace, upgrade, job))
}

/// Looks into each place to which data moves, and judges the moves.
async fn check_data(
    upgrade: &Upgrade<'_>,
    login: &Login<'_>,
    trials: &Trials<'_>,
    namespace: &Namespace,
    paths: &Paths,
    report: JobLog,
) -> Vec<Finding> {
    let mut moves = data::moves(upgrade, None);
    let mut handled = Handled::default();
    if !moves.is_empty() && !upgrade.is_broken() {
        handled = login.handled_requests().await.unwrap_or_default();
    }
    if moves.iter().any(data::Move::is_of_files) {
        match installed_files::list(upgrade, login, paths).await {
            Ok(files) => moves = data::moves(upgrade, Some(&files)),
            Err(error) => report.warn(&format!(
                "every datastore counts as in use, because its images and disks cannot be listed: {error}"
            )),
        }
    }
    let since = async |component| cluster::writing_since(upgrade, component, namespace).await;
    let mut found = Vec::new();
    for moved in moves {
        let content = match &moved.evidence {
            Evidence::Known(content) => content.clone(),
            Evidence::Volume(search) => trials.search(search, since(search.component).await).await,
            Evidence::Repository => Box::pin(trials.open_repository()).await,
            Evidence::Database { if_unreachable } => {
                login
                    .content(if_unreachable.as_ref(), since(Component::FrontEnd).await)
                    .await
            }
        };
        found.push((moved, content));
    }
    data::judge(upgrade, &found, handled)
}

/// The refusals for the sake of the data, if every claim and database that the installed release does not use is empty. `release_json` is
/// the chart's file, and `namespace` has the objects that the Job would find.
pub fn endangered_data(release_json: &str, namespace: &[Value]) -> Result<Vec<String>, BoxError> {
    let release = serde_json::from_str(release_json)?;
    let upgrade = Upgrade::among(&release, namespace)?;
    let found = data::moves(&upgrade, Some(&[])).into_iter().map(|moved| {
        let content = moved.evidence.or(Content::Empty);
        (moved, content)
    });
    let findings = data::judge(&upgrade, &found.collect::<Vec<_>>(), Handled::default()).into_iter();
    let refusals = findings.filter_map(|finding| match finding {
        Finding::Refusal(refusal) => Some(refusal),
        Finding::Warning(_) => None,
    });
    Ok(refusals.collect())
}
