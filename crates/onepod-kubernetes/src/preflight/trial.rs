//! Trials: short-lived pods beside the running ones, which show what the new pods would do.
//!
//! `placement` and `start` make their specifications, `runner` runs them without displacing any pod, and `observation` reads their state.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Pod, PodSpec};
use k8s_openapi::jiff::Timestamp;
use onepod_os::format::hexadecimal;
use tokio::sync::OnceCell;
use tokio::time::Instant;

use self::observation::Observation;
pub(super) use self::observation::is_ready;
use self::placement::Placement;
use self::readiness::{Client, Readiness};
use self::runner::{Patience, Runner};
use self::start::{SKIP_ANNOTATION, Start};
use super::data::{Content, Search, UNTRIED_PASSWORD};
use super::database::Login;
use super::objects::{Id, Object, ResourceKind};
use super::outcome::Outcome;
use super::upgrade::{Replacement, Upgrade};
use super::workload::{self, Component, Side, Workload};
use super::{Finding, JobLog, references};
use crate::namespace::Namespace;

mod gaps;
mod observation;
mod placement;
mod readiness;
mod repository;
mod runner;
mod services;
mod start;
#[cfg(test)]
mod tests;

pub(super) struct Trials<'a> {
    upgrade: &'a Upgrade<'a>,
    /// The specification of the preflight's own pod.
    job: PodSpec,
    runner: Runner<'a>,
    /// oneadmin's password in the trials, and the name of its Secret.
    password: String,
    secret: OnceCell<String>,
    report: JobLog,
}

impl<'a> Trials<'a> {
    pub(super) fn new(
        upgrade: &'a Upgrade<'a>,
        namespace: &'a Namespace,
        job: &'a Pod,
        deadline: Instant,
        report: JobLog,
    ) -> Self {
        Self {
            upgrade,
            password: hexadecimal(&rand::random::<[u8; 16]>()),
            secret: OnceCell::new(),
            job: job.spec.clone().unwrap_or_default(),
            runner: Runner::new(namespace, job, upgrade, deadline, report),
            report,
        }
    }

    /// Looks for a copy of the data in a volume. A copy that nothing has written to `since` is stale.
    pub(super) async fn search(&self, search: &Search, since: Option<Timestamp>) -> Content {
        let Some(new) = self.upgrade.workload(Side::New, search.component) else {
            return Content::Empty;
        };
        let claim = workload::claim(&search.location.volume);
        let place = claim
            .as_ref()
            .map_or_else(|| search.location.volume.name.clone(), Id::place);
        self.report
            .progress(&format!("Looking for a copy of the data in {place}"));
        let installed = self.upgrade.workload(Side::Installed, search.component);
        let spec = placement::search(search, since, new, installed, &self.job);
        match self.run_to_end(new.name(), spec).await {
            (Some(0), _) => Content::Copy,
            (Some(placement::STALE), _) => Content::Stale,
            (Some(placement::NOT_FOUND), _) => Content::Empty,
            _ if search.is_in_use => Content::Empty,
            _ if claim
                .and_then(|id| self.upgrade.objects.get(&id))
                .is_some_and(Object::is_blank) =>
            {
                Content::Empty
            }
            (_, Outcome::Failed(reason) | Outcome::NoNode(reason) | Outcome::Undecided(reason)) => {
                Content::Unreadable(reason)
            }
            _ => Content::Unreadable("the search has failed".to_owned()),
        }
    }

    /// Tries the new password of the backups. A NetworkPolicy keeps the trial from a repository outside of the cluster.
    pub(super) async fn open_repository(&self) -> Content {
        let Some((installed, new)) = self.upgrade.both(Component::FrontEnd) else {
            return Content::Empty;
        };
        self.report.progress("Trying the new password of the backups");
        match self
            .run_to_end(
                new.name(),
                repository::login(self.upgrade, installed, new, &self.job),
            )
            .await
        {
            (Some(0), _) => Content::Copy,
            (Some(placement::NOT_FOUND), _) => Content::Rejected,
            _ => Content::Unknown(UNTRIED_PASSWORD.to_owned()),
        }
    }

    /// Returns the exit code, if the pod has run.
    async fn run_to_end(&self, name: &str, spec: PodSpec) -> (Option<i32>, Outcome) {
        let mut code = None;
        let has_ended = async |seen: &Observation| {
            code = seen.exit_code();
            code.map(|_| Outcome::Passed)
        };
        let outcome = self.runner.run(name, spec, Patience::None, has_ended).await;
        (code, outcome)
    }

    /// Tries the place of each new pod, and one start. `login` judges a database server.
    pub(super) async fn try_replacement(
        &self,
        replacement: &Replacement<'_>,
        login: Option<&Login<'_>>,
    ) -> Option<Finding> {
        let name = replacement.new.name();
        self.report
            .progress(&format!("Trying the new pod of {name} beside the running one"));
        let refuse = |reason: &str| {
            Some(Finding::Refusal(format!(
                "The new pod of {name} could not start: {reason}"
            )))
        };
        let mut doubt = None;
        for (ordinal, running) in &replacement.running {
            let placement = Placement::new(self.upgrade, replacement, *ordinal, running, &self.job);
            match self.try_placement(&placement).await {
                Outcome::Passed if placement.has_new_anti_affinity() => {
                    doubt = Some(format!(
                        "the required anti-affinity of {name} was not tried, because that could evict a pod"
                    ));
                }
                Outcome::Passed => {}
                Outcome::Undecided(reason) => {
                    doubt = Some(format!(
                        "the placement of the new pod of {name} was not tried: {reason}"
                    ));
                }
                Outcome::NoNode(reason) => {
                    return refuse(&format!(
                        "no node can run it; check resources, nodeSelector, affinity and tolerations: {reason}"
                    ));
                }
                Outcome::Failed(reason) | Outcome::ContainerFailed { reason, .. } => return refuse(&reason),
            }
        }
        match self.try_start(replacement, login).await {
            Outcome::Passed => {}
            Outcome::Undecided(reason) => {
                doubt = Some(format!("the new pod of {name} was not tried: {reason}"));
            }
            Outcome::NoNode(reason) => {
                doubt = Some(format!(
                    "the new pod of {name} was not tried: no node has capacity for a second one: {reason}"
                ));
            }
            Outcome::Failed(reason) => return refuse(&reason),
            Outcome::ContainerFailed { name, reason } if is_killed(&reason) => {
                return refuse(&format!(
                    "container {name}: {reason}\n{}",
                    memory_advice(replacement.new, &name)
                ));
            }
            Outcome::ContainerFailed { name, reason } if name == replacement.new.main.name => {
                return refuse(&format!("container {name}: {reason}"));
            }
            Outcome::ContainerFailed { name, reason } => {
                return refuse(&format!(
                    "container {name}: {reason}\nIf it needs the data or the network of the real pod, add {SKIP_ANNOTATION}: {name} to the pod's podAnnotations."
                ));
            }
        }
        doubt.map(Finding::Warning)
    }

    async fn try_placement(&self, placement: &Placement<'_>) -> Outcome {
        if !placement.has_changed() {
            return Outcome::Passed;
        }
        let name = placement.name();
        let is_created = async |seen: &Observation| seen.has_created_containers().then_some(Outcome::Passed);
        match self
            .runner
            .run(name, placement.on_same_node(), Patience::None, is_created)
            .await
        {
            Outcome::NoNode(reason) if placement.lacks_room_only_for_trial(&reason) => {
                Outcome::Undecided(reason)
            }
            Outcome::NoNode(here) => match self
                .runner
                .run(name, placement.on_any_node(), Patience::ForAutoscaler, is_created)
                .await
            {
                Outcome::Undecided(reason) => Outcome::Undecided(format!(
                    "it cannot stay on its node ({here}), and elsewhere: {reason}"
                )),
                outcome => outcome,
            },
            outcome => outcome,
        }
    }

    async fn try_start(&self, replacement: &Replacement<'_>, login: Option<&Login<'_>>) -> Outcome {
        let Replacement { installed, new, .. } = *replacement;
        let extras = start::extra_containers(self.upgrade, installed, new);
        if !extras.withheld.is_empty() {
            self.report.warn(&format!(
                "the container {} was not tried, because it may use the real database or keys",
                extras.withheld.join(", ")
            ));
        }
        let outcome = self
            .start(new, replacement.pod(0), installed, &extras.started, login)
            .await;
        let Outcome::ContainerFailed { name, reason } = &outcome else {
            return outcome;
        };
        if name == start::INSTALLED_SERVER {
            return Outcome::Undecided(format!("the installed server fails in a trial too: {reason}"));
        }
        if let Some(missing) =
            gaps::missing_storage(self.upgrade, installed, new, name).filter(|_| !is_killed(reason))
        {
            return Outcome::Undecided(format!(
                "its trial lacks {missing}, and the container {name} fails there: {reason}"
            ));
        }
        let is_main = *name == new.main.name;
        let existed = workload::containers(&installed.pod(0)).any(|container| container.name == *name);
        // A server's trial has begun with the installed one.
        if !existed || is_main && new.component == Component::Database {
            return outcome;
        }
        // A container that works in the running pod and fails in a trial needs something that no trial has.
        self.report.progress(&format!(
            "The container {name} has failed. Trying the installed one for comparison"
        ));
        match self
            .start(installed, installed.pod(0), installed, &extras.started, None)
            .await
        {
            Outcome::ContainerFailed { name: same, .. } if same == *name => Outcome::Undecided(format!(
                "the installed container {name} fails in a trial too: {reason}"
            )),
            // On a busy node, a driver can miss oned's time limit by chance, so the new pod gets a second start.
            control if is_main => {
                self.report.progress("Trying the new one a second time");
                match self
                    .start(new, replacement.pod(0), installed, &extras.started, login)
                    .await
                {
                    Outcome::Undecided(_) | Outcome::NoNode(_) if control == Outcome::Passed => outcome,
                    second => second,
                }
            }
            _ => outcome,
        }
    }

    /// Starts the programs of a pod on scratch data, and uses them as a client.
    async fn start(
        &self,
        workload: &Workload,
        pod: PodSpec,
        installed: &Workload,
        extras: &[String],
        login: Option<&Login<'_>>,
    ) -> Outcome {
        let start = Start {
            upgrade: self.upgrade,
            workload,
            extras,
        };
        if let Some(reason) = start.objection() {
            return Outcome::Undecided(reason);
        }
        let (spec, client) = match workload.component {
            Component::Database => (start.server(pod, installed), Client::Database(login)),
            Component::FrontEnd => {
                let entries = BTreeMap::from([(start::PASSWORD_KEY.to_owned(), self.password.clone())]);
                match self
                    .secret
                    .get_or_try_init(|| self.runner.create_secret(workload.name(), entries))
                    .await
                {
                    Ok(secret) => (
                        start.front_end(pod, secret),
                        Client::Api {
                            password: &self.password,
                        },
                    ),
                    Err(error) => return Outcome::Undecided(error.to_string()),
                }
            }
        };
        if let Some(outcome) = self.missing_input(workload, &spec) {
            return outcome;
        }
        let mut readiness = Readiness::new(client, !extras.is_empty());
        let patience = if extras.is_empty() || workload.side == Side::Installed {
            Patience::None
        } else {
            Patience::ForStop
        };
        Box::pin(self.runner.run(workload.name(), spec, patience, async |seen| {
            readiness.judge(seen).await
        }))
        .await
    }

    /// The outcome if a ConfigMap or a Secret is missing, for which the kubelet would wait without an end.
    fn missing_input(&self, workload: &Workload, trial: &PodSpec) -> Option<Outcome> {
        let release = self.upgrade.release;
        let of_trial = references::of_pod(trial);
        references::of_pod(&workload.pod(0))
            .into_iter()
            .find_map(|reference| {
                let id = &reference.id;
                if reference.is_optional
                    || id.kind == ResourceKind::PersistentVolumeClaim
                    || workload.side == Side::Installed
                {
                    return None;
                }
                let missing = match self.upgrade.object(workload.side, id).map(Object::entries) {
                    None => id.place(),
                    Some(entries) => {
                        let item = reference
                            .items
                            .iter()
                            .find(|item| !entries.contains_key(&item.key))?;
                        format!("the key {} of {}", item.key, id.place())
                    }
                };
                if release.renders(id) || !release.may_create(&id.name) {
                    return Some(Outcome::Failed(format!("{missing} is missing")));
                }
                of_trial
                    .iter()
                    .any(|used| used.id == *id)
                    .then(|| Outcome::Undecided(format!("{missing} does not exist yet")))
            })
    }
}

/// With cgroups v1, the kernel kills only one process for want of memory, and Kubernetes does not report that. Where onepod has killed
/// a service itself, its own reason comes first.
fn is_killed(reason: &str) -> bool {
    reason.contains("OOMKilled")
        || reason.contains("killed by SIGKILL") && !reason.contains("; killed by SIGKILL")
}

fn memory_advice(workload: &Workload, container: &str) -> String {
    let pod = workload.pod(0);
    let resources = workload::containers(&pod)
        .find(|found| found.name == container)
        .and_then(|found| found.resources.as_ref());
    let value = match workload.component {
        _ if container != workload.main.name => "the container's limit",
        Component::FrontEnd => "resources.limits.memory",
        Component::Database => "mariadb.resources.limits.memory",
    };
    match resources.and_then(|resources| resources.limits.as_ref()?.get("memory")) {
        Some(limit) => format!(
            "Its memory limit of {} is probably too low: raise {value}.",
            limit.0
        ),
        None => "Check the node's free memory, and the namespace's default memory limit.".to_owned(),
    }
}
