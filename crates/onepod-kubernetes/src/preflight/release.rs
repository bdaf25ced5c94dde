//! The file `release.json`, in which the chart says what the new release will install.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;

use super::objects::Id;
use super::workload::Component;

/// What an upgrade or a rollback is about to install.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Release {
    /// The StatefulSets stay JSON, so that the API server also judges the fields that our types do not know.
    front_end: Value,
    /// `Null` without the chart's MariaDB.
    database: Value,
    /// The names of objects that the release or a controller may create. `None` if a parent chart can create any.
    created: Option<Vec<String>>,
    /// The time limit of the Job.
    pub(super) deadline_seconds: u64,
    #[serde(default)]
    pub(super) inventory: Inventory,
}

/// The other objects of the release. An object is named as `KIND/NAME`.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Inventory {
    /// The name of the Helm release.
    pub(super) release: String,
    /// The number of the new revision.
    pub(super) revision: u32,
    /// The name of the chart, or its alias in a parent chart.
    pub(super) chart: String,
    /// The name of the chart's MariaDB, also if the new release has none.
    pub(super) database: String,
    pub(super) rendered: BTreeSet<String>,
    /// For a rendered ConfigMap or Secret, the name of a temporary copy that already has the new content.
    copies: BTreeMap<String, String>,
    /// Claims and servers that are filled from a snapshot or a backup when they are created.
    pub(super) prefilled: BTreeSet<String>,
    /// For each Secret, the keys that the Secrets Job generates if they are missing, with their kinds.
    generated: BTreeMap<String, BTreeMap<String, String>>,
    /// The value `upgrade.abandon`.
    pub(super) abandon: BTreeSet<String>,
    /// The Services that are load balancers on port 22 by default, if the chart could not see whether they exist.
    pub(super) unconfirmed_balancers: Vec<String>,
    /// Whether Helm has an earlier revision, whose objects may have other names. Argo CD cannot tell.
    pub(super) is_upgrade: bool,
    /// The opposite of the value `upgrade.trials`.
    pub(super) skips_trials: bool,
    /// The labels that give trial pods their NetworkPolicy.
    pub(super) trial_labels: BTreeMap<String, String>,
}

impl Release {
    pub(super) fn manifest(&self, component: Component) -> &Value {
        match component {
            Component::FrontEnd => &self.front_end,
            Component::Database => &self.database,
        }
    }

    /// The chart of 6114b33 and earlier ones have no inventory, and grant fewer permissions.
    pub(super) fn has_inventory(&self) -> bool {
        !self.inventory.release.is_empty()
    }

    pub(super) fn has_parent_chart(&self) -> bool {
        self.created.is_none()
    }

    pub(super) fn may_create(&self, name: &str) -> bool {
        self.created
            .as_ref()
            .is_none_or(|names| names.iter().any(|created| created == name))
    }

    pub(super) fn renders(&self, id: &Id) -> bool {
        self.inventory.rendered.contains(&id.to_string())
    }

    pub(super) fn generates(&self, secret: &Id, key: &str) -> bool {
        self.inventory
            .generated
            .get(&secret.name)
            .is_some_and(|keys| keys.contains_key(key))
    }

    pub(super) fn copy_of(&self, id: &Id) -> Option<Id> {
        self.inventory
            .copies
            .get(&id.to_string())
            .map(|copy| id.kind.named(copy))
    }
}
