//! Attributes in which OpenNebula wants ids, and a declaration can have names.

use std::collections::BTreeSet;

use crate::Kind;
use crate::attributes::{Item, get};
use crate::state::Object;

/// The kind whose ids an attribute lists, by its path such as `NIC[0].SECURITY_GROUPS`.
pub(crate) fn kind_of(path: &str) -> Option<Kind> {
    match (path.split(['[', '.']).next()?, path.rsplit('.').next()?) {
        (_, "SECURITY_GROUPS") => Some(Kind::SecurityGroup),
        (_, "COMPATIBLE_SYS_DS") | ("DATASTORE_QUOTA", "ID") => Some(Kind::Datastore),
        ("RULE", "NETWORK_ID") | ("NETWORK_QUOTA", "ID") => Some(Kind::Network),
        ("IMAGE_QUOTA", "ID") => Some(Kind::Image),
        _ => None,
    }
}

/// The ids or names in such an attribute.
pub(crate) fn parts(text: &str) -> impl Iterator<Item = &str> {
    text.split(',').map(str::trim)
}

pub(crate) fn is_name(part: &str) -> bool {
    crate::state::is_literal(part) && part.parse::<i32>().is_err()
}

/// Replaces each id or name in the items of `attribute` for which `change` has another text.
pub(crate) fn rewrite(
    attribute: &str,
    items: &mut [Item],
    mut change: impl FnMut(Kind, &str) -> Option<String>,
) {
    let mut rewrite = |path: &str, text: &mut String| {
        let Some(kind) = kind_of(path) else { return };
        let new: Vec<_> = parts(text).map(|part| change(kind, part)).collect();
        if new.iter().any(Option::is_some) {
            let all = new.iter().zip(parts(text));
            let all: Vec<_> = all.map(|(new, old)| new.as_deref().unwrap_or(old)).collect();
            *text = all.join(",");
        }
    };
    for item in items {
        match item {
            Item::Text(text) => rewrite(attribute, text),
            Item::Vector(keys) => {
                for (key, text) in keys {
                    rewrite(&format!("{attribute}.{key}"), text);
                }
            }
        }
    }
}

/// The security groups that a network with its ranges, or a VM template, names.
pub(crate) fn security_groups(object: &Object) -> BTreeSet<i32> {
    let own = object
        .attributes
        .flat()
        .filter(|(path, _)| kind_of(path) == Some(Kind::SecurityGroup));
    let of_ranges = object.ranges.iter().map(|range| get(range, "SECURITY_GROUPS"));
    let parts = own.map(|(_, text)| text).chain(of_ranges).flat_map(parts);
    parts.filter_map(|part| part.parse().ok()).collect()
}
