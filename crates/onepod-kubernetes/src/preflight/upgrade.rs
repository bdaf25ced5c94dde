//! The installed and the new objects side by side: all that the decisions need. Pure.

use std::collections::BTreeMap;
use std::path::Path;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{EnvVar, Pod, PodSpec};
use serde::Deserialize;
use serde_json::Value;

use super::objects::{Id, Object, ResourceKind, entry};
use super::references;
use super::release::Release;
use super::workload::{Component, Side, Workload};

pub(super) const INSTANCE: &str = "app.kubernetes.io/instance";
pub(super) const COMPONENT: &str = "app.kubernetes.io/component";
const CHART: &str = "helm.sh/chart";

pub(super) struct Upgrade<'a> {
    pub(super) release: &'a Release,
    pub(super) workloads: Vec<Workload>,
    /// The objects that the pods of either side use, as they are now, and the temporary copies.
    pub(super) objects: BTreeMap<Id, Object>,
}

/// A workload with ready pods that the upgrade replaces.
pub(super) struct Replacement<'a> {
    pub(super) installed: &'a Workload,
    pub(super) new: &'a Workload,
    /// The ready pods by their ordinals.
    pub(super) running: BTreeMap<i32, Pod>,
    /// The new pod with what admission adds, such as default requests and injected sidecars.
    pub(super) admitted: Option<PodSpec>,
    pub(super) release: &'a Release,
}

impl Replacement<'_> {
    /// The new pod. Where it names an account or a class that the upgrade may still create, it has that of the installed pod.
    pub(super) fn pod(&self, ordinal: i32) -> PodSpec {
        let mut new = self.new.pod(ordinal);
        let installed = self.installed.pod(ordinal);
        for (field, old) in [
            (&mut new.service_account_name, installed.service_account_name),
            (&mut new.priority_class_name, installed.priority_class_name),
            (&mut new.runtime_class_name, installed.runtime_class_name),
        ] {
            if field.as_ref().is_some_and(|name| self.release.may_create(name)) {
                *field = old;
            }
        }
        new.service_account = None;
        new
    }
}

/// A variable or a file of a container.
#[derive(Clone, Default)]
pub(super) struct Input {
    /// The object and the key from which it comes.
    pub(super) origin: Option<(Id, String)>,
    /// `None` if the origin is missing, or the kubelet supplies the value.
    pub(super) value: Option<String>,
}

impl<'a> Upgrade<'a> {
    /// Picks the installed StatefulSets from those of the namespace. The objects are still to be added.
    pub(super) fn new(release: &'a Release, sets: &[StatefulSet]) -> Result<Self, serde_json::Error> {
        let mut workloads = Vec::new();
        for component in Component::ALL {
            let new = Option::<StatefulSet>::deserialize(release.manifest(component))?;
            let namesake = sets.iter().find(|set| {
                new.as_ref()
                    .is_some_and(|new| new.metadata.name == set.metadata.name)
            });
            let installed = namesake.or_else(|| sets.iter().find(|set| belongs(set, component, release)));
            workloads
                .extend(installed.and_then(|set| Workload::new(component, Side::Installed, set.clone())));
            workloads.extend(new.and_then(|set| Workload::new(component, Side::New, set)));
        }
        Ok(Self {
            release,
            workloads,
            objects: BTreeMap::new(),
        })
    }

    /// The upgrade in a namespace with these manifests.
    pub(super) fn among(release: &'a Release, namespace: &[Value]) -> Result<Self, serde_json::Error> {
        let mut sets = Vec::new();
        let mut objects = Vec::new();
        for manifest in namespace {
            match manifest.get("kind").and_then(Value::as_str) {
                Some("StatefulSet") => sets.push(Deserialize::deserialize(manifest)?),
                Some("ConfigMap") => objects.push(Object::ConfigMap(Deserialize::deserialize(manifest)?)),
                Some("Secret") => objects.push(Object::Secret(Deserialize::deserialize(manifest)?)),
                Some("PersistentVolumeClaim") => {
                    objects.push(Object::Claim(Deserialize::deserialize(manifest)?));
                }
                _ => {}
            }
        }
        let objects = objects.into_iter().map(|object| (object.id(), object)).collect();
        Ok(Self {
            objects,
            ..Self::new(release, &sets)?
        })
    }

    pub(super) fn workload(&self, side: Side, component: Component) -> Option<&Workload> {
        self.workloads
            .iter()
            .find(|workload| workload.side == side && workload.component == component)
    }

    /// The installed and the new workload, if both releases have one.
    pub(super) fn both(&self, component: Component) -> Option<(&Workload, &Workload)> {
        self.workload(Side::Installed, component)
            .zip(self.workload(Side::New, component))
    }

    pub(super) fn replaces(&self, component: Component) -> bool {
        self.both(component)
            .is_some_and(|(installed, new)| installed.template != new.template)
    }

    /// Whether an installed front-end is ready.
    pub(super) fn is_serving(&self) -> bool {
        let status = self
            .workload(Side::Installed, Component::FrontEnd)
            .and_then(|installed| installed.set.status.as_ref());
        status
            .and_then(|status| status.ready_replicas)
            .unwrap_or_default()
            > 0
    }

    /// Whether the front-end should serve and does not. Its settings may then be the wrong ones, and the upgrade their repair.
    pub(super) fn is_broken(&self) -> bool {
        // Only maintenance mode gives the container a command.
        let is_stopped = |installed: &Workload| installed.replicas() == 0 || installed.main.command.is_some();
        !self.is_serving()
            && !self
                .workload(Side::Installed, Component::FrontEnd)
                .is_some_and(is_stopped)
    }

    /// The claims that the chart makes by default. They have the data also while a StatefulSet is deleted for a move.
    pub(super) fn default_claims(&self) -> [Id; 3] {
        let front_end = self
            .workload(Side::New, Component::FrontEnd)
            .map_or("", Workload::name);
        let database = &self.release.inventory.database;
        [
            format!("{front_end}-data"),
            format!("{front_end}-shared"),
            format!("{database}-data"),
        ]
        .map(|name| ResourceKind::PersistentVolumeClaim.named(&name))
    }

    /// Whether Helm or Argo CD will delete an object, because only the installed release renders it.
    pub(super) fn deletes(&self, id: &Id) -> bool {
        let Some(metadata) = self.objects.get(id).map(Object::metadata) else {
            return false;
        };
        let label = |key| entry(metadata.labels.as_ref(), key);
        let annotation = |key| entry(metadata.annotations.as_ref(), key);
        let release = Some(self.release.inventory.release.as_str());
        let is_of_chart = label(INSTANCE) == release
            && label(CHART).is_some()
            && matches!(label(COMPONENT), Some("front-end" | "database"));
        let is_extra_object =
            annotation("meta.helm.sh/release-name") == release && !self.release.has_parent_chart();
        let is_kept =
            annotation("helm.sh/resource-policy") == Some("keep") || metadata.owner_references.is_some();
        (is_of_chart || is_extra_object) && !is_kept && !self.release.renders(id)
    }

    /// An object as the pods of one side find it.
    pub(super) fn object(&self, side: Side, id: &Id) -> Option<&Object> {
        match side {
            Side::Installed => self.objects.get(id),
            Side::New if self.deletes(id) => None,
            Side::New => self.objects.get(self.release.copy_of(id).as_ref().unwrap_or(id)),
        }
    }

    /// The environment of the main container.
    pub(super) fn variables(&self, workload: &Workload) -> BTreeMap<String, Input> {
        let mut variables = BTreeMap::new();
        for source in workload.main.env_from.iter().flatten() {
            let map = source
                .config_map_ref
                .as_ref()
                .map(|map| ResourceKind::ConfigMap.named(&map.name));
            let secret = source
                .secret_ref
                .as_ref()
                .map(|secret| ResourceKind::Secret.named(&secret.name));
            let Some(id) = map.or(secret) else { continue };
            for (key, value) in self.object(workload.side, &id).map_or_default(Object::entries) {
                let name = format!("{}{key}", source.prefix.as_deref().unwrap_or_default());
                variables.insert(
                    name,
                    Input {
                        origin: Some((id.clone(), key)),
                        value: Some(value),
                    },
                );
            }
        }
        for variable in workload.main.env.iter().flatten() {
            variables.insert(variable.name.clone(), self.resolve(workload.side, variable));
        }
        variables
    }

    /// A setting of the main container, from the variable `NAME` or from the file that `NAME_FILE` names.
    pub(super) fn setting(&self, workload: &Workload, name: &str) -> Option<Input> {
        let mut variables = self.variables(workload);
        variables.remove(name).or_else(|| {
            let path = variables.remove(&format!("{name}_FILE"))?.value?;
            Some(self.file(workload, Path::new(&path)).unwrap_or_default())
        })
    }

    pub(super) fn value(&self, workload: &Workload, name: &str) -> Option<String> {
        self.setting(workload, name)?
            .value
            .filter(|value| !value.is_empty())
    }

    /// A file of the main container that comes from a ConfigMap or a Secret.
    pub(super) fn file(&self, workload: &Workload, path: &Path) -> Option<Input> {
        let location = workload.locate(path)?;
        let candidates = references::of_volume(&location.volume)
            .into_iter()
            .filter_map(|reference| {
                let key = if reference.items.is_empty() {
                    location.path.to_str()?
                } else {
                    &reference
                        .items
                        .iter()
                        .find(|item| Path::new(&item.path) == location.path)?
                        .key
                };
                Some(self.read(workload.side, reference.id.clone(), key))
            });
        candidates.max_by_key(|input| input.value.is_some())
    }

    fn resolve(&self, side: Side, variable: &EnvVar) -> Input {
        let source = variable.value_from.clone().unwrap_or_default();
        match (source.config_map_key_ref, source.secret_key_ref) {
            (Some(map), _) => self.read(side, ResourceKind::ConfigMap.named(&map.name), &map.key),
            (_, Some(secret)) => self.read(side, ResourceKind::Secret.named(&secret.name), &secret.key),
            _ => Input {
                origin: None,
                value: variable.value.clone(),
            },
        }
    }

    fn read(&self, side: Side, id: Id, key: &str) -> Input {
        let value = self
            .object(side, &id)
            .and_then(|object| object.entries().remove(key));
        Input {
            origin: Some((id, key.to_owned())),
            value,
        }
    }
}

/// Whether a StatefulSet with any name is this component of the release. A parent chart can have this chart twice, under two aliases.
fn belongs(set: &StatefulSet, component: Component, release: &Release) -> bool {
    let selector = |key| entry(set.spec.selector.match_labels.as_ref(), key);
    let chart = &release.inventory.chart;
    let is_component = match component {
        Component::FrontEnd => {
            let version = entry(set.metadata.labels.as_ref(), CHART)
                .and_then(|label| label.strip_prefix(&format!("{chart}-")));
            let major = version.and_then(|version| version.split('.').next());
            selector(COMPONENT) == Some("front-end")
                && major.is_some_and(|major| major.parse::<u32>().is_ok())
        }
        Component::Database => set.metadata.name.as_ref() == Some(&release.inventory.database),
    };
    is_component && selector(INSTANCE) == Some(&release.inventory.release)
}
