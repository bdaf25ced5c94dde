//! A StatefulSet of the installed or of the new release, and where its main container finds its files.

use std::path::{Path, PathBuf};

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{
    Container, EmptyDirVolumeSource, PersistentVolumeClaimVolumeSource, PodSpec, PodTemplateSpec, Volume,
    VolumeMount,
};
use serde_json::{Value, json};

use super::objects::{Id, ResourceKind, entry};
use super::quantity::{ROUNDING, quantity};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Component {
    FrontEnd,
    /// The chart's own MariaDB.
    Database,
}

impl Component {
    /// The database comes first, because its trial is the shorter one.
    pub(super) const ALL: [Self; 2] = [Self::Database, Self::FrontEnd];
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    Installed,
    New,
}

pub(super) struct Workload {
    pub(super) component: Component,
    pub(super) side: Side,
    pub(super) set: StatefulSet,
    pub(super) template: PodTemplateSpec,
    /// The first container, which runs the front-end or the server.
    pub(super) main: Container,
    /// Whether the template lacks the defaults that the API server has given to the installed one.
    pub(super) lacks_defaults: bool,
}

impl Workload {
    pub(super) fn new(component: Component, side: Side, set: StatefulSet) -> Option<Self> {
        let mut template = set.spec.template.clone();
        let annotations = template
            .metadata
            .get_or_insert_default()
            .annotations
            .get_or_insert_default();
        // Helm keeps this mark of `kubectl rollout restart`, so its absence from the new template is no change.
        annotations.remove("kubectl.kubernetes.io/restartedAt");
        let main = template.spec.as_ref()?.containers.first()?.clone();
        Some(Self {
            component,
            side,
            set,
            template,
            main,
            lacks_defaults: false,
        })
    }

    /// Whether the missing defaults may be the only difference from the installed template.
    pub(super) fn may_equal(&self, installed: &Self) -> bool {
        self.lacks_defaults && is_part(&json!(self.template), &json!(installed.template))
    }

    pub(super) fn name(&self) -> &str {
        self.set.metadata.name.as_deref().unwrap_or_default()
    }

    pub(super) fn replicas(&self) -> i32 {
        self.set.spec.replicas.unwrap_or(1)
    }

    pub(super) fn pod_annotation(&self, key: &str) -> Option<&str> {
        entry(self.template.metadata.as_ref()?.annotations.as_ref(), key)
    }

    /// The pod with this ordinal, including the claims that the StatefulSet adds.
    pub(super) fn pod(&self, ordinal: i32) -> PodSpec {
        let mut spec = self.template.spec.clone().unwrap_or_default();
        let claims = self.set.spec.volume_claim_templates.iter().flatten();
        for name in claims.filter_map(|claim| claim.metadata.name.clone()) {
            let claim = PersistentVolumeClaimVolumeSource {
                claim_name: format!("{name}-{}-{ordinal}", self.name()),
                read_only: None,
            };
            spec.volumes.get_or_insert_default().push(Volume {
                name,
                persistent_volume_claim: Some(claim),
                ..Volume::default()
            });
        }
        spec
    }

    pub(super) fn mounts(&self) -> impl Iterator<Item = &VolumeMount> {
        self.main.volume_mounts.iter().flatten()
    }

    /// Where the main container of the first pod has this path; `None` if the path is in the image.
    pub(super) fn locate(&self, path: &Path) -> Option<Location> {
        let covering = self.mounts().filter(|mount| path.starts_with(&mount.mount_path));
        let mount = covering.max_by_key(|mount| Path::new(&mount.mount_path).components().count())?;
        let volume = self
            .pod(0)
            .volumes?
            .into_iter()
            .find(|volume| volume.name == mount.name)?;
        let base = mount
            .sub_path
            .as_deref()
            .or(mount.sub_path_expr.as_deref())
            .unwrap_or_default();
        let path = Path::new(base).join(path.strip_prefix(&mount.mount_path).ok()?);
        Some(Location {
            volume,
            path: path.components().collect(),
        })
    }
}

/// Whether `whole` differs only by further fields. The API server also drops empty ones.
fn is_part(part: &Value, whole: &Value) -> bool {
    match (part, whole) {
        (Value::Object(fields), _) => fields.iter().all(|(name, field)| match (name.as_str(), field) {
            ("requests" | "limits", Value::Object(amounts)) => amounts
                .iter()
                .all(|(resource, amount)| is_same_quantity(amount, &whole[name][resource])),
            ("sizeLimit", _) => is_same_quantity(field, &whole[name]),
            _ => is_part(field, &whole[name]),
        }),
        (Value::Array(items), Value::Array(all)) => {
            items.len() == all.len() && items.iter().zip(all).all(|(item, other)| is_part(item, other))
        }
        (_, Value::Null) => [json!([]), json!(""), json!(false), json!(0)].contains(part),
        _ => part == whole,
    }
}

/// The API server stores a quantity in its own spelling, such as `500m` for `0.5`.
fn is_same_quantity(one: &Value, other: &Value) -> bool {
    match [one, other].map(|value| value.as_str().and_then(quantity)) {
        [Some(one), Some(other)] => (one - other).abs() < ROUNDING,
        _ => one == other,
    }
}

/// A path inside of a volume.
#[derive(Clone)]
pub(super) struct Location {
    pub(super) volume: Volume,
    pub(super) path: PathBuf,
}

/// What a volume holds.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Storage {
    /// Files from objects of the API, such as a Secret.
    Projected,
    /// An empty directory on the node.
    Scratch,
    /// A claim that ends with its pod.
    Ephemeral,
    Lasting,
}

pub(super) fn storage(volume: &Volume) -> Storage {
    if volume.secret.is_some()
        || volume.config_map.is_some()
        || volume.projected.is_some()
        || volume.downward_api.is_some()
        || volume.image.is_some()
    {
        Storage::Projected
    } else if volume.empty_dir.is_some() {
        Storage::Scratch
    } else if volume.ephemeral.is_some() {
        Storage::Ephemeral
    } else {
        Storage::Lasting
    }
}

pub(super) fn claim(volume: &Volume) -> Option<Id> {
    Some(ResourceKind::PersistentVolumeClaim.named(&volume.persistent_volume_claim.as_ref()?.claim_name))
}

/// Whether two volumes are the same storage, whatever their pods call them.
pub(super) fn is_same_storage(one: &Volume, other: &Volume) -> bool {
    match claim(one) {
        Some(id) => claim(other) == Some(id),
        None => {
            *other
                == Volume {
                    name: other.name.clone(),
                    ..one.clone()
                }
        }
    }
}

/// The containers and the init containers.
pub(super) fn containers(spec: &PodSpec) -> impl Iterator<Item = &Container> {
    spec.containers
        .iter()
        .chain(spec.init_containers.iter().flatten())
}

/// Whether an init container keeps running beside the containers.
pub(super) fn is_native_sidecar(container: &Container) -> bool {
    container.restart_policy.as_deref() == Some("Always")
}

/// An empty volume that ends with its pod.
pub(super) fn scratch(name: &str) -> Volume {
    Volume {
        name: name.to_owned(),
        empty_dir: Some(EmptyDirVolumeSource::default()),
        ..Volume::default()
    }
}
