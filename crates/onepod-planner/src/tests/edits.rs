//! Edits of a declaration, as a user makes them over time. `tests/faults` applies a series of them to oned.

use serde_json::{Value, json};

pub(crate) fn first() -> Value {
    json!({"networks": {}, "templates": {"t": {"CONTEXT": {"NETWORK": "YES"}}}})
}

/// One edit of networks that share a bridge, or of a template's context.
pub(crate) fn edit(cloud: &mut Value, step: u32, choices: [u8; 4]) -> Option<()> {
    let [key, network, address, action] = choices.map(usize::from);
    let key = format!("KEY_{}", key % 3);
    let networks = cloud["networks"].as_object_mut()?;
    let index = network % (networks.len() + 1);
    let name = networks
        .keys()
        .nth(index)
        .cloned()
        .unwrap_or(format!("net-{step}"));
    let new = json!({"VN_MAD": "dummy", "BRIDGE": "br0", "AR": []});
    let mut network = networks.remove(&name).unwrap_or(new);
    let mut new_name = Some(name.clone());
    let first = format!("192.0.2.{}", 1 + address % 80);
    let ranges = network["AR"].as_array_mut()?;
    let addresses = ranges
        .iter()
        .filter_map(|range| range.get("IP").cloned())
        .collect();
    match action % 12 {
        0..4 => ranges.push(json!({"TYPE": "IP4", "IP": first, "SIZE": 5})),
        4 => ranges.push(json!({"TYPE": "ETHER", "SIZE": step + 1})),
        5 => ranges.reverse(),
        6 => network["held"] = addresses,
        7 => new_name = None,
        8 => new_name = Some(format!("forgotten-{step}")),
        9 => {
            network["renamedFrom"] = json!(name);
            new_name = Some(format!("renamed-{step}"));
        }
        _ => network["DESCRIPTION"] = json!(step),
    }
    networks.extend(new_name.map(|name| (name, network)));
    let context = cloud["templates"]["t"]["CONTEXT"].as_object_mut()?;
    if context.remove(&key).is_none() {
        context.insert(key, json!(step));
    }
    Some(())
}
