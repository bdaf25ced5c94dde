//! `ensure: absent`. Nothing that is in use is deleted, also where oned would do it.

use std::collections::{BTreeMap, BTreeSet};

use super::Argument::Int;
use super::{Action, Draft, Hold, access, states};
use crate::attributes::{Item, get};
use crate::declared::Declared;
use crate::state::{DEVICES, Device, Object};
use crate::{Declaration, Kind, State, ids, ranges};

/// Stands for the object at `path`, or for its range from the address `what`, in the record of deletions.
pub(super) fn digest(path: &str, declared: &Declared, what: &str) -> String {
    let owner = declared.owner.as_deref().unwrap_or_default();
    super::short_digest(&format!("{path}/{owner}/{what}"))
}

/// The record of deletions in which every `ensure: absent` of a file is carried out. The file's Secrets need not exist.
pub fn deletions(yaml: &str) -> BTreeSet<String> {
    let mut digests = BTreeSet::new();
    for ((kind, name), declared) in &Declaration::outline(yaml).objects {
        let ranges = declared.ranges.iter().filter(|range| range.is_absent);
        let absent = ranges
            .map(|range| ranges::label(&range.keys))
            .chain(declared.is_absent.then_some(""));
        digests.extend(absent.map(|what| digest(&kind.path(name), declared, what)));
    }
    digests
}

/// `changing` has the paths of the objects that this plan changes, which may end their use of this one.
pub(super) fn plan(
    draft: &mut Draft<'_>,
    existing: Option<&Object>,
    changing: &BTreeMap<(Kind, i32), String>,
) {
    // With an owner, oneadmin's object of that name is another one.
    let owner = draft
        .declared
        .owner
        .as_ref()
        .filter(|_| draft.kind.is_named_by_owner());
    let owner = owner.map(|owner| draft.state.find(Kind::User, owner, None).map(|user| user.id));
    let existing = existing.filter(|object| owner.is_none_or(|owner| owner == object.owner));
    draft.record_absent("", existing.is_some());
    let Some(object) = existing else { return };
    draft.change.action = Action::Delete;
    if states::is_busy(draft.kind, object) {
        return draft.hold(Hold::Busy("its driver is running".to_owned()));
    }
    for (user, id) in users(draft.kind, object, draft.state) {
        match id.and_then(|id| changing.get(&id)) {
            Some(path) => draft.hold(Hold::Dependency(format!("is used by {path}"))),
            None => return draft.fail(format!("it is used by {user}, and stays")),
        }
    }
    draft.call(draft.kind.methods().delete, [Int(object.id)]);
    // oned deletes the ACLs about this id in all zones, where it means other objects (7.4.0, `AclManager::del_resource_rules`).
    let state = draft.state;
    if state.is_master {
        for rule in state.rules_of_other_zones(draft.kind, object.id) {
            access::add_rule(draft, rule);
        }
    }
}

/// What uses an object, in words, and with its id if it can be declared.
pub(super) fn users(kind: Kind, object: &Object, state: &State) -> Vec<(String, Option<(Kind, i32)>)> {
    let mut users: Vec<_> = object
        .usage
        .map(|what| (what.to_owned(), None))
        .into_iter()
        .collect();
    users.extend(
        state
            .vms
            .get(&(kind, object.id))
            .map(|vm| (format!("virtual machine {vm}"), None)),
    );
    let id = Some(object.id);
    for other_kind in Kind::IN_ORDER.into_iter().filter(|other| *other > kind) {
        let uses = |other: &&Object| {
            other_kind.parent() == kind && other.parents.contains(&object.id)
                || kind == Kind::User && other.owner == id
                || kind == Kind::Group && other.group == id
                || other_kind == Kind::Template && names(other, kind, object, state)
                || kind == Kind::SecurityGroup && ids::security_groups(other).contains(&object.id)
        };
        let found = state.all(other_kind).filter(uses);
        users.extend(found.map(|other| {
            (
                format!("the {} {}", other_kind.noun(), other.name),
                Some((other_kind, other.id)),
            )
        }));
    }
    users
}

/// Whether a VM template names an image or a network.
fn names(template: &Object, kind: Kind, object: &Object, state: &State) -> bool {
    let owner = state.name(Kind::User, object.owner);
    let mut of_kind = DEVICES.into_iter().filter(|device| device.kind == kind);
    of_kind.any(|Device { attribute, key, .. }| {
        let devices = state.by_name(attribute, template.attributes.items(attribute), template.owner);
        devices.iter().any(|item| {
            matches!(item, Item::Vector(device) if get(device, key) == object.name && get(device, &format!("{key}_UNAME")) == owner)
        })
    })
}
