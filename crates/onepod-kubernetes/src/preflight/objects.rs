//! The ConfigMaps, Secrets and claims to which pods refer.

use std::collections::BTreeMap;
use std::fmt;

use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Secret};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ResourceKind {
    ConfigMap,
    Secret,
    PersistentVolumeClaim,
}

impl ResourceKind {
    pub(super) fn named(self, name: &str) -> Id {
        Id {
            kind: self,
            name: name.to_owned(),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Id {
    pub(super) kind: ResourceKind,
    pub(super) name: String,
}

impl Id {
    /// The name in messages and in the value `upgrade.abandon`.
    pub(super) fn place(&self) -> String {
        let kind = match self.kind {
            ResourceKind::ConfigMap => "configmap",
            ResourceKind::Secret => "secret",
            ResourceKind::PersistentVolumeClaim => "claim",
        };
        format!("{kind}/{}", self.name)
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}/{}", self.kind, self.name)
    }
}

/// An object in the namespace. It has no `Debug`, which would print secrets.
pub(super) enum Object {
    ConfigMap(Box<ConfigMap>),
    Secret(Box<Secret>),
    Claim(Box<PersistentVolumeClaim>),
}

impl Object {
    pub(super) fn metadata(&self) -> &ObjectMeta {
        match self {
            Self::ConfigMap(map) => &map.metadata,
            Self::Secret(secret) => &secret.metadata,
            Self::Claim(claim) => &claim.metadata,
        }
    }

    pub(super) fn id(&self) -> Id {
        let kind = match self {
            Self::ConfigMap(_) => ResourceKind::ConfigMap,
            Self::Secret(_) => ResourceKind::Secret,
            Self::Claim(_) => ResourceKind::PersistentVolumeClaim,
        };
        kind.named(self.metadata().name.as_deref().unwrap_or_default())
    }

    /// The keys and values of a ConfigMap or a Secret.
    pub(super) fn entries(&self) -> BTreeMap<String, String> {
        let (texts, binary) = match self {
            Self::ConfigMap(map) => (&map.data, &map.binary_data),
            Self::Secret(secret) => (&secret.string_data, &secret.data),
            Self::Claim(_) => return BTreeMap::new(),
        };
        let binary = binary
            .iter()
            .flatten()
            .map(|(key, bytes)| (key.clone(), String::from_utf8_lossy(&bytes.0).into_owned()));
        binary.chain(texts.clone().unwrap_or_default()).collect()
    }

    /// Whether this is a claim with a volume. Any other claim holds no data.
    pub(super) fn is_bound(&self) -> bool {
        matches!(self, Self::Claim(claim) if claim.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Bound"))
    }

    /// Whether this is a claim that no second pod can have.
    pub(super) fn is_exclusive(&self) -> bool {
        let Self::Claim(claim) = self else { return false };
        let modes = claim.spec.as_ref().and_then(|spec| spec.access_modes.as_ref());
        modes.into_iter().flatten().any(|mode| mode == "ReadWriteOncePod")
    }

    /// Whether this is a claim without a volume that names neither a source nor a particular volume.
    pub(super) fn is_blank(&self) -> bool {
        let Self::Claim(claim) = self else { return false };
        let has_source = claim.spec.as_ref().is_some_and(|spec| {
            spec.data_source.is_some()
                || spec.data_source_ref.is_some()
                || spec.volume_name.is_some()
                || spec.selector.is_some()
        });
        !self.is_bound() && !has_source
    }
}

/// The value of a label or an annotation.
pub(super) fn entry<'a>(map: Option<&'a BTreeMap<String, String>>, key: &str) -> Option<&'a str> {
    map?.get(key).map(String::as_str)
}
