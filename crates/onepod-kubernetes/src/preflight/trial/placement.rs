//! Small pods that run none of the release's programs: they try the node, the images and the volumes of a new pod. Pure.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::{
    Container, NodeSelectorRequirement, NodeSelectorTerm, Pod, PodAffinityTerm, PodSpec,
    ResourceRequirements, Volume, VolumeMount, WeightedPodAffinityTerm,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use k8s_openapi::jiff::Timestamp;

use crate::preflight::data::Search;
use crate::preflight::objects::Object;
use crate::preflight::quantity::quantity;
use crate::preflight::resources::{amount, growth};
use crate::preflight::upgrade::{COMPONENT, Replacement, Upgrade};
use crate::preflight::workload::{self, Storage, Workload, containers, is_same_storage, storage};

/// The exit code of a search that has found nothing.
pub(super) const NOT_FOUND: i32 = 3;

/// The exit code of a search that has found only old files.
pub(super) const STALE: i32 = 4;

const HOST_NAME: &str = "kubernetes.io/hostname";

/// The successor of one running pod.
pub(super) struct Placement<'a> {
    upgrade: &'a Upgrade<'a>,
    running: &'a Pod,
    installed: PodSpec,
    new: PodSpec,
    /// The new pod with the requests that admission adds.
    admitted: PodSpec,
    job: &'a PodSpec,
}

impl<'a> Placement<'a> {
    pub(super) fn new(
        upgrade: &'a Upgrade<'a>,
        replacement: &Replacement<'_>,
        ordinal: i32,
        running: &'a Pod,
        job: &'a PodSpec,
    ) -> Self {
        let new = replacement.pod(ordinal);
        let admitted = replacement.admitted.clone().unwrap_or_else(|| new.clone());
        Self {
            upgrade,
            running,
            installed: replacement.installed.pod(ordinal),
            new,
            admitted,
            job,
        }
    }

    pub(super) fn name(&self) -> &str {
        self.running.metadata.name.as_deref().unwrap_or_default()
    }

    /// Whether the new pod asks for anything that the running pod has not proven.
    pub(super) fn has_changed(&self) -> bool {
        let rules = |spec: &PodSpec| PodSpec {
            containers: Vec::new(),
            init_containers: None,
            volumes: None,
            service_account: None,
            ..spec.clone()
        };
        let images = |spec| {
            containers(spec)
                .map(|container| (&container.image, &container.image_pull_policy))
                .collect::<BTreeSet<_>>()
        };
        rules(&self.new) != rules(&self.installed)
            || !images(&self.new).is_subset(&images(&self.installed))
            || self.storage().any(|volume| self.is_new(volume))
            || !self.growth().is_empty()
    }

    /// Whether the new pod has a required anti-affinity that the running pod has not proven. No trial has such a rule.
    pub(super) fn has_new_anti_affinity(&self) -> bool {
        let terms = |spec: &PodSpec| {
            spec.affinity
                .clone()?
                .pod_anti_affinity?
                .required_during_scheduling_ignored_during_execution
        };
        let proven = terms(&self.installed).unwrap_or_default();
        terms(&self.new)
            .into_iter()
            .flatten()
            .any(|term| !proven.contains(&term))
    }

    /// The trial on the node of the running pod, whose resources become free. It requests only what the new pod needs beyond those.
    pub(super) fn on_same_node(&self) -> PodSpec {
        let mut spec = self.spec(&self.growth());
        let is_node = NodeSelectorRequirement {
            key: "metadata.name".to_owned(),
            operator: "In".to_owned(),
            values: Some(Vec::from_iter(self.node().cloned())),
        };
        let affinity = spec
            .affinity
            .get_or_insert_default()
            .node_affinity
            .get_or_insert_default();
        let terms = &mut affinity
            .required_during_scheduling_ignored_during_execution
            .get_or_insert_default()
            .node_selector_terms;
        if terms.is_empty() {
            terms.push(NodeSelectorTerm::default());
        }
        for term in terms {
            term.match_fields.get_or_insert_default().push(is_node.clone());
        }
        spec
    }

    pub(super) fn on_any_node(&self) -> PodSpec {
        self.spec(&growth(&self.admitted, &[]))
    }

    /// Whether the scheduler has found the node too full for the trial's own minimum, which says nothing about the new pod.
    pub(super) fn lacks_room_only_for_trial(&self, reason: &str) -> bool {
        let least = self.spec(&BTreeMap::new());
        let mut growth = self.growth().into_iter();
        let is_for_growth = growth.any(|(name, more)| {
            more >= amount(&least, &name) && reason.contains(&format!("Insufficient {name}"))
        });
        !is_for_growth && (reason.contains("Insufficient") || reason.contains("Too many pods"))
    }

    fn node(&self) -> Option<&String> {
        self.running.spec.as_ref()?.node_name.as_ref()
    }

    fn growth(&self) -> BTreeMap<String, f64> {
        let job = Some(self.job).filter(|job| job.node_name.as_ref() == self.node());
        growth(
            &self.admitted,
            &self.running.spec.iter().chain(job).collect::<Vec<_>>(),
        )
    }

    /// The storage that a second pod can have now.
    fn storage(&self) -> impl Iterator<Item = &Volume> {
        let is_available = |volume: &&Volume| match workload::claim(volume) {
            Some(id) => match self.upgrade.objects.get(&id) {
                None => !self.upgrade.release.may_create(&id.name),
                claim => self.is_new(volume) || !claim.is_some_and(Object::is_exclusive),
            },
            None => self.is_new(volume) && matches!(storage(volume), Storage::Ephemeral | Storage::Lasting),
        };
        self.new.volumes.iter().flatten().filter(is_available)
    }

    fn is_new(&self, volume: &Volume) -> bool {
        !self
            .installed
            .volumes
            .iter()
            .flatten()
            .any(|old| is_same_storage(old, volume))
    }

    /// A container for each image. Claims of the running pod are listed without a mount: the scheduler respects where they are, and the
    /// kubelet leaves them alone.
    fn spec(&self, requests: &BTreeMap<String, f64>) -> PodSpec {
        let mut images = BTreeSet::new();
        let distinct = containers(&self.new)
            .filter(|container| images.insert((&container.image, &container.image_pull_policy)));
        let mut spec = PodSpec {
            containers: distinct
                .map(|container| small(container, self.job, &["true"]))
                .collect(),
            init_containers: None,
            volumes: Some(self.storage().cloned().collect()),
            ..self.new.clone()
        };
        let least = spec.clone();
        if let Some(first) = spec.containers.first_mut() {
            first.volume_mounts = Some(
                self.storage()
                    .filter(|volume| self.is_new(volume))
                    .map(read_only)
                    .collect(),
            );
            for (name, wanted) in requests {
                raise(
                    first.resources.get_or_insert_default(),
                    name,
                    wanted - amount(&least, name),
                );
            }
        }
        // Neither the pod that is replaced nor the Job is in the way of the successor.
        let others = [
            ("statefulset.kubernetes.io/pod-name", self.name()),
            (COMPONENT, "preflight"),
        ]
        .map(|(key, value)| LabelSelectorRequirement {
            key: key.to_owned(),
            operator: "NotIn".to_owned(),
            values: Some(vec![value.to_owned()]),
        });
        let spread = spec.topology_spread_constraints.iter_mut().flatten();
        for selector in spread.filter_map(|rule| rule.label_selector.as_mut()) {
            selector
                .match_expressions
                .get_or_insert_default()
                .extend(others.clone());
        }
        // The scheduler could evict a pod to satisfy this rule, and a scout cannot show that.
        if let Some(affinity) = &mut spec.affinity {
            affinity.pod_anti_affinity = None;
        }
        spec
    }
}

/// A pod that ends with 0 if the volume has one of the files.
pub(super) fn search(
    search: &Search,
    since: Option<Timestamp>,
    new: &Workload,
    installed: Option<&Workload>,
    job: &PodSpec,
) -> PodSpec {
    let pattern = search.pattern;
    let is_current = match since.filter(|_| search.is_written_at_start()) {
        Some(since) => format!(
            r#"[ -n "$(find "$1" -maxdepth 2 -type f -newermt @{} -print -quit)" ]"#,
            since.as_second()
        ),
        None => "true".to_owned(),
    };
    let script = format!(
        r#"has_samples() (
  cd "$1" && shift || exit
  IFS=:
  for files; do
    for file in $files; do [ ! -e "$file" ] && [ ! -L "$file" ] || continue 2; done
    exit 1
  done
)
has_samples "$@" || exit {NOT_FOUND}
for file in "$1"/{pattern}; do
  [ -e "$file" ] && [ "${{file##*/}}" != lost+found ] || continue
  {is_current} || exit {STALE}
  exit 0
done
exit {NOT_FOUND}"#
    );
    let mut volume = search.location.volume.clone();
    if let Some(claim) = volume
        .persistent_volume_claim
        .as_mut()
        .filter(|_| search.is_in_use)
    {
        // The kubelet would otherwise change the owners and SELinux labels of the running pod's files.
        claim.read_only = Some(true);
    }
    let mount = read_only(&volume);
    let directory = format!("{}/{}", mount.mount_path, search.location.path.display());
    let container = Container {
        volume_mounts: Some(vec![mount]),
        args: Some(search.samples.iter().map(|files| files.join(":")).collect()),
        ..small(&new.main, job, &["sh", "-c", &script, "search", &directory])
    };
    beside_installed(container, vec![volume], new, installed)
}

/// A pod that prefers the installed pod's node, which may have its volumes attached.
pub(super) fn beside_installed(
    container: Container,
    volumes: Vec<Volume>,
    new: &Workload,
    installed: Option<&Workload>,
) -> PodSpec {
    let mut spec = PodSpec {
        containers: vec![container],
        init_containers: None,
        volumes: Some(volumes),
        service_account: None,
        service_account_name: installed.and_then(|installed| installed.pod(0).service_account_name),
        ..new.pod(0)
    };
    ignore_other_pods(&mut spec);
    if let Some(set) = installed.map(|installed| &installed.set.spec) {
        let affinity = spec
            .affinity
            .get_or_insert_default()
            .pod_affinity
            .get_or_insert_default();
        let term = WeightedPodAffinityTerm {
            weight: 100,
            pod_affinity_term: beside(set.selector.clone()),
        };
        affinity.preferred_during_scheduling_ignored_during_execution = Some(vec![term]);
    }
    spec
}

/// Removes the priority and the rules about other pods, from a trial for which any suitable node will do.
pub(super) fn ignore_other_pods(spec: &mut PodSpec) {
    spec.priority_class_name = None;
    spec.topology_spread_constraints = None;
    if let Some(affinity) = &mut spec.affinity {
        affinity.pod_affinity = None;
        affinity.pod_anti_affinity = None;
    }
}

/// A twin of a trial pod that asks the scheduler for room, and can never take any.
///
/// The scheduler evicts pods of a lower priority for any pod that would then fit, and only a `PriorityClass` can forbid that. The scout must
/// run beside a pod that does not exist, so no eviction helps it. The scheduler checks that rule last, and so names it only for nodes with room.
pub(super) fn scout(trial: &PodSpec) -> PodSpec {
    let mut spec = trial.clone();
    let nobody = LabelSelector {
        match_labels: Some(BTreeMap::from([(COMPONENT.to_owned(), "no-such-pod".to_owned())])),
        match_expressions: None,
    };
    let affinity = spec
        .affinity
        .get_or_insert_default()
        .pod_affinity
        .get_or_insert_default();
    affinity.required_during_scheduling_ignored_during_execution = Some(vec![beside(nobody)]);
    for volume in spec
        .volumes
        .iter_mut()
        .flatten()
        .filter(|volume| storage(volume) == Storage::Ephemeral)
    {
        *volume = workload::scratch(&volume.name);
    }
    spec
}

fn beside(pods: LabelSelector) -> PodAffinityTerm {
    PodAffinityTerm {
        label_selector: Some(pods),
        topology_key: HOST_NAME.to_owned(),
        ..PodAffinityTerm::default()
    }
}

/// A container with the resources of the Job's, which the namespace's `LimitRange` and quota have admitted.
pub(super) fn small(model: &Container, job: &PodSpec, command: &[&str]) -> Container {
    Container {
        name: model.name.clone(),
        image: model.image.clone(),
        image_pull_policy: model.image_pull_policy.clone(),
        security_context: model.security_context.clone(),
        command: Some(command.iter().map(|&word| word.to_owned()).collect()),
        resources: job
            .containers
            .first()
            .and_then(|container| container.resources.clone()),
        ..Container::default()
    }
}

fn read_only(volume: &Volume) -> VolumeMount {
    VolumeMount {
        name: volume.name.clone(),
        mount_path: format!("/mnt/{}", volume.name),
        read_only: Some(true),
        ..VolumeMount::default()
    }
}

/// Adds to a request, and keeps the limit valid.
fn raise(resources: &mut ResourceRequirements, name: &str, more: f64) {
    let requests = resources.requests.get_or_insert_default();
    let limits = resources.limits.get_or_insert_default();
    let of = |amounts: &BTreeMap<String, Quantity>| quantity(&amounts.get(name)?.0);
    let request = of(requests).unwrap_or_default() + more.max(0.0);
    let text = |amount: f64| Quantity(format!("{amount:.3}"));
    requests.insert(name.to_owned(), text(request));
    // Any other resource needs a limit that equals its request.
    if limits.contains_key(name) || !["cpu", "memory", "ephemeral-storage"].contains(&name) {
        limits.insert(name.to_owned(), text(request.max(of(limits).unwrap_or_default())));
    }
}
