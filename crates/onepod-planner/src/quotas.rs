//! The quotas of users and groups, which a declaration has as attributes such as `VM_QUOTA`.

use crate::Kind;
use crate::attributes::{Attributes, Item, Vector, get};

pub(crate) const ATTRIBUTES: [&str; 4] = ["VM_QUOTA", "DATASTORE_QUOTA", "NETWORK_QUOTA", "IMAGE_QUOTA"];

/// oned has a quota for each set of clusters beside `VM_QUOTA`. These cannot be declared.
pub(crate) const OF_CLUSTERS: &str = "CLUSTER_QUOTA";

pub(crate) fn is_quota(kind: Kind, attribute: &str) -> bool {
    matches!(kind, Kind::User | Kind::Group) && ATTRIBUTES.contains(&attribute)
}

/// The attributes of a template, without those that only have the name of a quota and limit nobody. Development build 3 has
/// stored declared quotas there, and every user can add such an attribute to their own template.
pub(crate) fn without_imitations(kind: Kind, template: &[one_xmlrpc::Element]) -> Attributes {
    let mut attributes = Attributes::of(template);
    attributes.0.retain(|name, _| !is_quota(kind, name));
    attributes
}

/// The limits of a quota. `None` for `VM_QUOTA`, which gets further ones from `QUOTA_VM_ATTRIBUTE` in `oned.conf`.
pub(crate) fn keys(attribute: &str) -> Option<&'static [&'static str]> {
    match attribute {
        "DATASTORE_QUOTA" => Some(&["IMAGES", "SIZE"]),
        "NETWORK_QUOTA" => Some(&["LEASES"]),
        "IMAGE_QUOTA" => Some(&["RVMS"]),
        _ => None,
    }
}

/// The limits of `VM_QUOTA` (7.4.0, `QuotaVirtualMachine::VM_METRICS`). `added` are the values of `QUOTA_VM_ATTRIBUTE`.
pub(crate) fn keys_of_vms(added: &[String]) -> Vec<String> {
    let counted = ["VMS", "CPU", "MEMORY", "PCI_DEV", "PCI_NIC"]
        .into_iter()
        .chain(added.iter().map(String::as_str));
    let counted = counted.flat_map(|key| [key.to_owned(), format!("RUNNING_{key}")]);
    counted.chain(["SYSTEM_DISK_SIZE".to_owned()]).collect()
}

/// Whether a limit counts objects or megabytes. oned cuts off the fraction of such a limit.
pub(crate) fn is_count(key: &str) -> bool {
    ["VMS", "MEMORY", "SIZE", "IMAGES", "LEASES"]
        .iter()
        .any(|end| key.ends_with(end))
}

/// The limits in one spelling and order, without the usage and without -1, which stands for the default.
pub(crate) fn limits(items: &[Item]) -> Vec<Item> {
    let mut all = Vec::new();
    for item in items {
        let Item::Vector(quota) = item else { continue };
        let numbers = quota.iter().filter(|(key, _)| !key.ends_with("_USED"));
        let numbers =
            numbers.filter_map(|(key, text)| Some((key.clone(), text.parse::<f64>().ok()?.to_string())));
        let quota: Vector = numbers.filter(|(_, number)| number != "-1").collect();
        if quota.keys().any(|key| key != "ID") {
            all.push(quota);
        }
    }
    all.sort_by(|one, other| get(one, "ID").cmp(get(other, "ID")));
    all.into_iter().map(Item::Vector).collect()
}

/// Adds the quotas in a document of oned to the attributes of their user or group.
pub(crate) fn read(document: &one_xmlrpc::Element, attributes: &mut Attributes) {
    for name in ATTRIBUTES {
        let all = Attributes::of(document.children_at(name))
            .0
            .into_values()
            .flatten();
        let is_of_clusters =
            |item: &Item| matches!(item, Item::Vector(keys) if keys.contains_key("CLUSTER_IDS"));
        let (of_clusters, own): (Vec<_>, Vec<_>) = all.partition(is_of_clusters);
        let found = [(name, limits(&own)), (OF_CLUSTERS, of_clusters)];
        for (name, items) in found.into_iter().filter(|(_, items)| !items.is_empty()) {
            attributes.0.insert(name.to_owned(), items);
        }
    }
}

/// The template for `one.user.quota` and `one.group.quota`. oned sets each limit that a quota does not name to the default.
pub(crate) fn template(attribute: &str, old: &[Item], new: &[Item]) -> String {
    let id = |item: &Item| match item {
        Item::Vector(quota) => get(quota, "ID").to_owned(),
        Item::Text(_) => String::new(),
    };
    let removed = old
        .iter()
        .map(id)
        .filter(|old| new.iter().all(|new| id(new) != *old));
    let removed = removed.map(|id| Item::Vector([("ID".to_owned(), id)].into()));
    let name = attribute.trim_end_matches("_QUOTA").to_owned();
    Attributes([(name, removed.chain(new.iter().cloned()).collect())].into()).to_xml()
}
