//! Compares the quotas in two zones of a federation.

use std::collections::BTreeMap;

use crate::attributes::{Attributes, Item, get, merged};
use crate::quotas::ATTRIBUTES;
use crate::{Kind, State};

/// A warning for each group and user that is limited on the master and not in the slave `zone`. Zones share no quotas.
pub fn unlimited_in_slave(master: &State, slave: &State, zone: &str) -> Vec<String> {
    let mut warnings = Vec::new();
    for kind in [Kind::Group, Kind::User] {
        // oned applies no quotas to oneadmin and its group.
        for object in master
            .all(kind)
            .filter(|object| object.id != 0 && object.group != Some(0))
        {
            let limited = limiting(kind, &object.attributes, master);
            // A new object that has not reached the slave yet will have the default quotas there.
            let there = match slave.get(kind, object.id) {
                Some(copy) => limiting(kind, &copy.attributes, slave),
                None => limiting(kind, &Attributes::default(), slave),
            };
            // The other quotas are about datastores, networks and images, which the slave may not have.
            let is_missing = |name: &&str| there.is_empty() || *name == "VM_QUOTA" && !there.contains(name);
            warnings.extend(limited.into_iter().find(is_missing).map(|name| {
                format!(
                    "{} is limited on the master, and unlimited in the zone {zone}. Declare its {name} in that zone too",
                    kind.path(&object.name)
                )
            }));
        }
    }
    warnings
}

/// The quotas that limit a user or a group with these attributes, also by default.
fn limiting(kind: Kind, own: &Attributes, state: &State) -> Vec<&'static str> {
    let has_limit = |name: &&str| {
        let mut by_id = BTreeMap::new();
        let layers = state.default_quotas.get(&kind).into_iter().chain([own]);
        for item in layers.flat_map(|quotas| quotas.items(name)) {
            let Item::Vector(quota) = item else { continue };
            let limits = by_id.entry(get(quota, "ID")).or_default();
            *limits = merged(limits, quota);
        }
        let mut limits = by_id.values().flatten();
        limits.any(|(key, limit)| key != "ID" && !limit.starts_with('-'))
    };
    ATTRIBUTES.into_iter().filter(has_limit).collect()
}
