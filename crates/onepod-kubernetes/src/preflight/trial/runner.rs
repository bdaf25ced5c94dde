//! Creates, watches and deletes trial pods. A trial pod is created only where it displaces no other pod.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;

use k8s_openapi::api::core::v1::{Event, Pod, PodSpec, Secret};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::{DeleteParams, ListParams, LogParams, PostParams};
use tokio::time::{Instant, sleep};

use super::observation::{Observation, Obstacle, Room, reasons};
use super::placement;
use crate::client::RequestError;
use crate::namespace::{Namespace, owner_reference};
use crate::preflight::outcome::Outcome;
use crate::preflight::upgrade::Upgrade;
use crate::preflight::{JobLog, workload};

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A trial that lasts is polled less often, because each poll lists events.
const SLOWEST_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Cluster Autoscaler looks for pods without a node every 10 s, and ignores those that are younger than 2 s.
const AUTOSCALER_TIME: Duration = Duration::from_secs(25);

/// The kubelet repeats a failed pull after 10 and 30 s, and a failed mount more often.
const REPETITION_TIME: Duration = Duration::from_secs(50);

/// The time for a node, volumes and images.
const CREATION_TIMEOUT: Duration = Duration::from_mins(2);

/// A quota counts a deleted pod until its controller has noticed.
const QUOTA_DELAY: Duration = Duration::from_secs(5);

/// An idle front-end stops in about 8 s.
const STOP_TIME: Duration = Duration::from_secs(20);

/// What a trial waits for beside its outcome.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Patience {
    None,
    /// For a new node, if there is no room.
    ForAutoscaler,
    /// For its containers to obey SIGTERM, after it has passed.
    ForStop,
}

/// Whether the containers of a trial pod have ended within [`STOP_TIME`].
enum Sigterm {
    Obeyed,
    Ignored,
}

pub(super) struct Runner<'a> {
    namespace: &'a Namespace,
    metadata: ObjectMeta,
    deadline: Instant,
    report: JobLog,
    last_deletion: Cell<Option<Instant>>,
    /// The front-end's image in the chart and in the Job's pod, if a post-renderer or a webhook has replaced it.
    replaced_image: Option<(String, String)>,
    /// Whether the last trial has kept its image. What a webhook replaces there, it replaces in the real pod too.
    is_image_admitted: Cell<bool>,
}

impl<'a> Runner<'a> {
    /// Trials have the labels that policies have accepted on the Job's pod, and end with that pod.
    pub(super) fn new(
        namespace: &'a Namespace,
        job: &Pod,
        upgrade: &Upgrade<'_>,
        deadline: Instant,
        report: JobLog,
    ) -> Self {
        let mut labels = job.metadata.labels.clone().unwrap_or_default();
        // These would make a trial a part of the Job, and admit it to the real database.
        labels.retain(|name, _| {
            !name.ends_with("job-name") && !name.ends_with("controller-uid") && name != "opennebula-job"
        });
        labels.extend(upgrade.release.inventory.trial_labels.clone());
        let metadata = ObjectMeta {
            labels: Some(labels),
            annotations: Some(BTreeMap::from([(
                "linkerd.io/inject".to_owned(),
                "disabled".to_owned(),
            )])),
            owner_references: Some(vec![owner_reference(job)]),
            ..ObjectMeta::default()
        };
        Self {
            namespace,
            metadata,
            deadline,
            report,
            last_deletion: Cell::new(None),
            is_image_admitted: Cell::new(true),
            replaced_image: super::gaps::replaced_image(upgrade, job),
        }
    }

    /// Returns the Secret's name.
    pub(super) async fn create_secret(
        &self,
        name: &str,
        entries: BTreeMap<String, String>,
    ) -> Result<String, RequestError> {
        let secret = Secret {
            metadata: self.metadata(&format!("{name}-trial-")),
            string_data: Some(entries),
            ..Secret::default()
        };
        Ok(self
            .namespace
            .create(&secret, &PostParams::default())
            .await?
            .metadata
            .name
            .unwrap_or_default())
    }

    /// Runs a pod until `judge` has an outcome, or Kubernetes cannot run the pod.
    pub(super) async fn run(
        &self,
        name: &str,
        mut spec: PodSpec,
        patience: Patience,
        judge: impl AsyncFnMut(&Observation) -> Option<Outcome>,
    ) -> Outcome {
        // The first scout has the priority of the real pod, and a second one that of the trial.
        loop {
            let message = match Box::pin(self.scout(name, &spec)).await {
                Outcome::NoNode(message) => message,
                outcome => return outcome,
            };
            let had_class = spec.priority_class_name.take().is_some();
            match Room::of(&message) {
                Room::ByEviction => {
                    return Outcome::Undecided(format!(
                        "there is room only if other pods are evicted: {}",
                        reasons(&message)
                    ));
                }
                Room::None if patience != Patience::ForAutoscaler => {
                    return Outcome::NoNode(reasons(&message));
                }
                Room::None if had_class => {}
                // The pod needs no eviction, or none would help it.
                Room::Free | Room::None => break,
            }
        }
        match self
            .run_once(&format!("{name}-trial-"), spec, patience, judge)
            .await
        {
            Outcome::NoNode(message) => Outcome::NoNode(reasons(&message)),
            outcome => outcome,
        }
    }

    async fn scout(&self, name: &str, trial: &PodSpec) -> Outcome {
        let is_placed = async |seen: &Observation| {
            let node = seen.pod.spec.as_ref()?.node_name.as_ref();
            node.map(|_| Outcome::Undecided("the scheduler ignores the affinity of pods".to_owned()))
        };
        self.run_once(
            &format!("{name}-scout-"),
            placement::scout(trial),
            Patience::None,
            is_placed,
        )
        .await
    }

    async fn run_once(
        &self,
        prefix: &str,
        spec: PodSpec,
        patience: Patience,
        judge: impl AsyncFnMut(&Observation) -> Option<Outcome>,
    ) -> Outcome {
        let undecided = |error: RequestError| Outcome::Undecided(error.to_string());
        let name = match self.create(prefix, spec).await {
            Ok(pod) => pod.metadata.name.unwrap_or_default(),
            Err(error) => return undecided(error),
        };
        let outcome = Box::pin(self.watch(&name, patience, judge))
            .await
            .unwrap_or_else(undecided);
        if patience == Patience::ForStop
            && outcome == Outcome::Passed
            && matches!(self.stop(&name).await, Ok(Sigterm::Ignored))
        {
            self.report.warn(&format!(
                "one of your containers has not stopped {} s after SIGTERM. Every later replacement of the pod will wait for its whole grace \
                 period, and the cloud is down meanwhile: see \"Your own containers\" in docs/upgrading.md",
                STOP_TIME.as_secs()
            ));
        }
        // The pod may be gone already, and otherwise ends with the Job's pod.
        let _ = self
            .namespace
            .delete::<Pod>(&name, &DeleteParams::default().grace_period(0))
            .await;
        self.last_deletion.set(Some(Instant::now()));
        outcome
    }

    async fn create(&self, prefix: &str, mut spec: PodSpec) -> Result<Pod, RequestError> {
        spec.restart_policy = Some("Never".to_owned());
        spec.termination_grace_period_seconds = Some(1);
        // The kubelet ends a trial whose Job was killed.
        spec.active_deadline_seconds =
            i64::try_from((self.deadline.saturating_duration_since(Instant::now()) + STOP_TIME).as_secs())
                .ok();
        for container in spec
            .containers
            .iter_mut()
            .chain(spec.init_containers.iter_mut().flatten())
        {
            if let Some((rendered, real)) = &self.replaced_image
                && container.image.as_ref() == Some(rendered)
            {
                container.image = Some(real.clone());
            }
            container.termination_message_policy = Some("FallbackToLogsOnError".to_owned());
        }
        let pod = Pod {
            metadata: self.metadata(prefix),
            spec: Some(spec),
            status: None,
        };
        loop {
            let may_be_stale = self
                .last_deletion
                .get()
                .is_some_and(|deletion| deletion.elapsed() < QUOTA_DELAY);
            match self.namespace.create(&pod, &PostParams::default()).await {
                Err(RequestError::Status(403 | 409, message))
                    if message.contains("quota") && may_be_stale =>
                {
                    sleep(POLL_INTERVAL).await;
                }
                Ok(created) => {
                    let image = |pod: &Pod| pod.spec.as_ref()?.containers.first()?.image.clone();
                    self.is_image_admitted.set(image(&created) == image(&pod));
                    return Ok(created);
                }
                Err(error) => return Err(error),
            }
        }
    }

    async fn watch(
        &self,
        name: &str,
        patience: Patience,
        mut judge: impl AsyncFnMut(&Observation) -> Option<Outcome>,
    ) -> Result<Outcome, RequestError> {
        let began = Instant::now();
        let mut failing_since = None;
        loop {
            sleep((began.elapsed() / 10).clamp(POLL_INTERVAL, SLOWEST_POLL_INTERVAL)).await;
            let Some(seen) = self.observe(name).await? else {
                return Ok(Outcome::Undecided("the trial pod was deleted".to_owned()));
            };
            match seen.obstacle() {
                Some(Obstacle::Final(Outcome::Failed(failure)) | Obstacle::Repeated(failure))
                    if self.replaced_image.is_some()
                        && self.is_image_admitted.get()
                        && seen.lacks_image() =>
                {
                    return Ok(Outcome::Undecided(format!(
                        "a post-renderer may replace an image that its trial cannot pull: {failure}"
                    )));
                }
                Some(Obstacle::Final(outcome)) => return Ok(outcome),
                Some(Obstacle::Unschedulable(_))
                    if patience == Patience::ForAutoscaler && began.elapsed() < AUTOSCALER_TIME => {}
                Some(Obstacle::Unschedulable(message)) => return Ok(Outcome::NoNode(message)),
                Some(Obstacle::Repeated(failure)) => {
                    if failing_since.get_or_insert_with(Instant::now).elapsed() > REPETITION_TIME
                        && !seen.is_pulling()
                    {
                        return Ok(Outcome::Failed(failure));
                    }
                }
                None => {
                    if let Some(mut outcome) = judge(&seen).await {
                        // Only a container that has ended has its log in the pod's status.
                        if let Outcome::ContainerFailed {
                            name: container,
                            reason,
                        } = &mut outcome
                            && seen.failed_container().is_none()
                            && let Some(line) = self.last_error(name, container).await
                        {
                            *reason = format!("{reason}\nIts last error: {line}");
                        }
                        return Ok(outcome);
                    }
                }
            }
            if Instant::now() > self.deadline || began.elapsed() > CREATION_TIMEOUT && !seen.is_running() {
                return Ok(Outcome::Undecided(format!(
                    "its trial has not started within {} s: {}",
                    began.elapsed().as_secs(),
                    seen.last_event()
                )));
            }
        }
    }

    /// The last error of oned, or the line in which onepod reports the end of a service.
    async fn last_error(&self, pod: &str, container: &str) -> Option<String> {
        let tail = LogParams {
            container: Some(container.to_owned()),
            tail_lines: Some(30),
            ..LogParams::default()
        };
        let log = self.namespace.logs(pod, &tail).await.ok()?;
        log.lines()
            .rfind(|line| line.contains("[E]") || line.contains("its last line"))
            .map(str::to_owned)
    }

    async fn observe(&self, name: &str) -> Result<Option<Observation>, RequestError> {
        let Some(pod) = self.namespace.get::<Pod>(name).await? else {
            return Ok(None);
        };
        let unscheduled = pod.spec.iter().filter(|spec| spec.node_name.is_none());
        let claims = unscheduled
            .flat_map(|spec| spec.volumes.iter().flatten())
            .filter_map(|volume| match volume.ephemeral {
                Some(_) => Some(format!("{name}-{}", volume.name)),
                None => workload::claim(volume).map(|claim| claim.name),
            });
        let mut events: Vec<Event> = Vec::new();
        for object in claims.chain([name.to_owned()]) {
            events.extend(
                self.namespace
                    .list(&ListParams::default().fields(&format!("involvedObject.name={object}")))
                    .await?,
            );
        }
        events.sort_by_key(|event| event.last_timestamp.clone());
        Ok(Some(Observation { pod, events }))
    }

    /// Asks the containers of a trial pod to end. A program that is PID 1 ignores SIGTERM unless it has a handler.
    async fn stop(&self, name: &str) -> Result<Sigterm, RequestError> {
        let deadline = Instant::now() + STOP_TIME;
        self.namespace
            .delete::<Pod>(name, &DeleteParams::default().grace_period(60))
            .await?;
        while self.observe(name).await?.is_some_and(|seen| seen.is_running()) {
            if Instant::now() >= deadline {
                return Ok(Sigterm::Ignored);
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(Sigterm::Obeyed)
    }

    fn metadata(&self, prefix: &str) -> ObjectMeta {
        ObjectMeta {
            generate_name: Some(prefix.to_owned()),
            ..self.metadata.clone()
        }
    }
}
