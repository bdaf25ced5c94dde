//! What was once declared and is still there. Nothing is destroyed by omission, so a password that leaves the values would stay unnoticed.

use super::Plan;
use crate::attributes::{self, Item};
use crate::declared::{Declared, Wanted};
use crate::state::Object;
use crate::{Kind, State, ranges};

/// Attributes that no line can remove.
const PERMANENT: &[&str] = &[
    "AUTOMATIC_OUTER_VLAN_ID",
    "AUTOMATIC_VLAN_ID",
    "BRIDGE",
    "BRIDGE_TYPE",
    "DISK_TYPE",
    "DS_MAD",
    "FORMAT",
    "FS",
    "IM_MAD",
    "PATH",
    "PERSISTENT",
    "SIZE",
    "SOURCE",
    "TM_MAD",
    "TYPE",
    "VM_MAD",
    "VN_MAD",
];

/// Records which parts of an object are declared, and warns of recorded ones that no longer are.
pub(super) fn record(
    kind: Kind,
    object: &Object,
    declared: Option<&Declared>,
    state: &State,
    plan: &mut Plan,
) {
    let digest = |part: &str| super::short_digest(&format!("{}/{}/{part}", kind.section(), object.id));
    // The plan itself says why an object with `ensure: absent` is still there.
    let is_absent = declared.is_some_and(|declared| declared.is_absent);
    let declared = declared.filter(|_| !is_absent);
    if declared.is_none() && !state.recorded.contains(&digest("")) {
        return;
    }
    let path = kind.path(&object.name);
    let is_built_in = kind.built_in().contains(&object.name.as_str());
    // A part, whether it is declared, and how it is removed. An object that is no longer declared is named as a whole.
    let mut add = |part: &str, is_declared: bool, key: &str, removal: &str| {
        let digest = digest(part);
        if !is_declared && !state.recorded.contains(&digest) {
            return;
        }
        plan.declared.insert(digest);
        if !is_declared && !is_absent && (declared.is_some() || is_built_in) != key.is_empty() {
            let dot = if key.is_empty() { "" } else { "." };
            plan.warnings.push(format!(
                "{path}{dot}{key} is no longer declared, and stays. To remove it, {removal}"
            ));
        }
    };
    let owner = Some(state.name(Kind::User, object.owner)).filter(|owner| !["", "oneadmin"].contains(owner));
    let owner = owner.map_or_default(|owner| format!(", owner: {owner}"));
    add(
        "",
        declared.is_some(),
        "",
        &format!("write {}: {{ensure: absent{owner}}}", object.name),
    );
    let is_removable = |name: &String| kind == Kind::Template || !PERMANENT.contains(&name.as_str());
    for (name, items) in object.attributes.0.iter().filter(|(name, _)| is_removable(name)) {
        let wanted = declared.and_then(|declared| declared.attributes.get(name));
        match items.as_slice() {
            [Item::Vector(vector)] if !attributes::is_device(name) => {
                for key in vector.keys() {
                    let is_declared = wanted.is_some_and(
                        |wanted| !matches!(wanted, Wanted::Keys(keys) if !keys.contains_key(key)),
                    );
                    let part = format!("{name}.{key}");
                    add(
                        &part,
                        is_declared,
                        &part,
                        &format!("write {name}: {{{key}: \"\"}}"),
                    );
                }
            }
            _ => add(name, wanted.is_some(), name, &format!("write {name}: \"\"")),
        }
    }
    let listed = declared.map_or(&[][..], |declared| &declared.ranges);
    let matches = ranges::matches(listed, &object.ranges);
    for (index, range) in object.ranges.iter().enumerate() {
        let (key, first) = ranges::first_address(range).unwrap_or_default();
        let removal = format!("add {{{key}: \"{first}\", ensure: absent}} to AR");
        add(
            first,
            matches.contains(&Some(index)),
            &format!("AR from {first}"),
            &removal,
        );
    }
    if kind == Kind::User {
        // Every user can read the record, and without the user's secret token could try passwords against it.
        let part = [object.field("PASSWORD"), object.attributes.text("TOKEN_PASSWORD")].concat();
        let is_declared = declared.is_some_and(|declared| declared.password.is_some());
        add(
            &format!("password {part}"),
            is_declared,
            "password",
            "set another one with `oneuser passwd`",
        );
    }
}
