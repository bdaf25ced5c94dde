//! Finds and rewrites the references of a pod to ConfigMaps, Secrets and claims.

use k8s_openapi::api::core::v1::{Container, KeyToPath, PodSpec, Volume};

use super::objects::{Id, ResourceKind};

pub(super) struct Reference {
    pub(super) id: Id,
    /// The keys that are used, with their paths in a volume. Without any, the whole object is used.
    pub(super) items: Vec<KeyToPath>,
    pub(super) is_optional: bool,
}

/// Gets each reference, and the field with the object's name.
type Visitor<'a> = dyn FnMut(Reference, &mut String) + 'a;

pub(super) fn of_pod(spec: &PodSpec) -> Vec<Reference> {
    let mut found = Vec::new();
    visit_pod(&mut spec.clone(), &mut |reference, _| found.push(reference));
    found
}

pub(super) fn of_volume(volume: &Volume) -> Vec<Reference> {
    let mut found = Vec::new();
    visit_volume(&mut volume.clone(), &mut |reference, _| found.push(reference));
    found
}

/// Lets the pod use other objects, where `substitute` names one.
pub(super) fn redirect(spec: &mut PodSpec, substitute: impl Fn(&Id) -> Option<Id>) {
    visit_pod(spec, &mut |reference, name| {
        if let Some(other) = substitute(&reference.id) {
            *name = other.name;
        }
    });
}

fn visit_pod(spec: &mut PodSpec, visitor: &mut Visitor<'_>) {
    for container in spec
        .containers
        .iter_mut()
        .chain(spec.init_containers.iter_mut().flatten())
    {
        visit_container(container, visitor);
    }
    for volume in spec.volumes.iter_mut().flatten() {
        visit_volume(volume, visitor);
    }
}

fn visit_container(container: &mut Container, visitor: &mut Visitor<'_>) {
    for source in container.env_from.iter_mut().flatten() {
        if let Some(map) = &mut source.config_map_ref {
            visit(
                ResourceKind::ConfigMap,
                &mut map.name,
                None,
                map.optional,
                visitor,
            );
        }
        if let Some(secret) = &mut source.secret_ref {
            visit(
                ResourceKind::Secret,
                &mut secret.name,
                None,
                secret.optional,
                visitor,
            );
        }
    }
    let only = |key: &str| {
        Some(vec![KeyToPath {
            key: key.to_owned(),
            ..KeyToPath::default()
        }])
    };
    for source in container
        .env
        .iter_mut()
        .flatten()
        .filter_map(|variable| variable.value_from.as_mut())
    {
        if let Some(map) = &mut source.config_map_key_ref {
            visit(
                ResourceKind::ConfigMap,
                &mut map.name,
                only(&map.key),
                map.optional,
                visitor,
            );
        }
        if let Some(secret) = &mut source.secret_key_ref {
            visit(
                ResourceKind::Secret,
                &mut secret.name,
                only(&secret.key),
                secret.optional,
                visitor,
            );
        }
    }
}

fn visit_volume(volume: &mut Volume, visitor: &mut Visitor<'_>) {
    if let Some(claim) = &mut volume.persistent_volume_claim {
        visit(
            ResourceKind::PersistentVolumeClaim,
            &mut claim.claim_name,
            None,
            None,
            visitor,
        );
    }
    if let Some(map) = &mut volume.config_map {
        visit(
            ResourceKind::ConfigMap,
            &mut map.name,
            map.items.clone(),
            map.optional,
            visitor,
        );
    }
    if let Some(secret) = &mut volume.secret
        && let Some(name) = &mut secret.secret_name
    {
        visit(
            ResourceKind::Secret,
            name,
            secret.items.clone(),
            secret.optional,
            visitor,
        );
    }
    for source in volume
        .projected
        .iter_mut()
        .flat_map(|projected| projected.sources.iter_mut().flatten())
    {
        if let Some(map) = &mut source.config_map {
            visit(
                ResourceKind::ConfigMap,
                &mut map.name,
                map.items.clone(),
                map.optional,
                visitor,
            );
        }
        if let Some(secret) = &mut source.secret {
            visit(
                ResourceKind::Secret,
                &mut secret.name,
                secret.items.clone(),
                secret.optional,
                visitor,
            );
        }
    }
}

fn visit(
    kind: ResourceKind,
    name: &mut String,
    items: Option<Vec<KeyToPath>>,
    optional: Option<bool>,
    visitor: &mut Visitor<'_>,
) {
    let reference = Reference {
        id: kind.named(name),
        items: items.unwrap_or_default(),
        is_optional: optional.unwrap_or_default(),
    };
    visitor(reference, name);
}
