//! The start order of the units: each comes after everything in its `after` and `wants`.

use std::collections::{BTreeMap, BTreeSet};

use super::{Kind, Unit};

/// Sorts the units, alphabetically where the dependencies leave a choice. The error has every mistake.
pub(super) fn start_order(mut left: BTreeMap<String, Unit>) -> Result<Vec<Unit>, Vec<String>> {
    let mut errors = Vec::new();
    for unit in left.values() {
        for (field, names) in [("after", &unit.after), ("wants", &unit.wants)] {
            for name in names {
                let error = match left.get(name).map(|dependency| dependency.kind) {
                    None => format!("there is no service or task {name:?}"),
                    Some(Kind::Timer) => format!("{name:?} is a timer, and no unit can depend on a timer"),
                    Some(_) => continue,
                };
                errors.push(format!("{}s.{}.{field}: {error}", unit.kind, unit.name));
            }
        }
    }
    if !errors.is_empty() {
        return Err(errors);
    }
    let mut ordered = Vec::new();
    while !left.is_empty() {
        let free = left
            .iter()
            .find(|(_, unit)| !unit.dependencies().any(|name| left.contains_key(name)))
            .map(|(name, _)| name.clone());
        let Some(unit) = free.and_then(|name| left.remove(&name)) else {
            return Err(vec![format!(
                "dependency cycle between {}",
                cycle(left).join(", ")
            )]);
        };
        ordered.push(unit);
    }
    Ok(ordered)
}

/// The units of a cycle, without those that only depend on it.
fn cycle(mut left: BTreeMap<String, Unit>) -> Vec<String> {
    loop {
        let needed: BTreeSet<String> = left
            .values()
            .flat_map(|unit| unit.dependencies().cloned())
            .collect();
        let count = left.len();
        left.retain(|name, _| needed.contains(name));
        if left.len() == count {
            return left.into_keys().collect();
        }
    }
}
