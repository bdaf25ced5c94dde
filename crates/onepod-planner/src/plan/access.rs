//! The calls for the options that give rights. Their lists are exact.

use super::Argument::{Int, Text};
use super::Draft;
use crate::Kind;
use crate::access::{MEMBER_LISTS, WILDCARD_ID, WILDCARD_NAME};
use crate::acl::{self, DEFAULT_RESOURCES, EVERY_ZONE, Rule};
use crate::state::Object;

pub(super) fn plan(draft: &mut Draft<'_>, object: &Object) {
    let kind = draft.kind;
    let state = draft.state;
    for list in MEMBER_LISTS.iter().filter(|list| list.of == kind) {
        let Some(names) = draft.declared.lists.get(list.key) else {
            continue;
        };
        let is_all = kind == Kind::Vdc && names.iter().any(|name| name == WILDCARD_NAME);
        let wanted = if is_all {
            vec![WILDCARD_ID]
        } else {
            draft.ids(list.member, names)
        };
        let (existing, old): (Vec<_>, Vec<_>) = state.members(object, list).into_iter().unzip();
        let removed = existing
            .iter()
            .filter(|id| !wanted.contains(id))
            .map(|id| (list.remove_method, *id));
        let added = wanted
            .iter()
            .filter(|id| !existing.contains(id))
            .map(|id| (list.add_method, *id));
        let calls: Vec<_> = removed.chain(added).collect();
        if !calls.is_empty() || !is_all && wanted.len() < names.len() {
            draft.differs(list.key, &old.join(", "), &names.join(", "));
        }
        for (method, id) in calls {
            match kind {
                Kind::Vdc => draft.call(method, [object.id, state.zone, id].map(Int)),
                _ => draft.call(method, [id, object.id].map(Int)),
            }
        }
    }
    // A removal also deletes the ACL of an equal grant that was added before it, such as that of all hosts and of all clusters.
    draft
        .change
        .calls
        .sort_by_key(|call| !call.method.starts_with("one.vdc.del"));
    if kind == Kind::Group {
        if let Some(names) = draft.declared.lists.get("create") {
            let names: Vec<_> = names.iter().map(String::as_str).collect();
            creatable(draft, object.id, &names);
        }
        extend_to_all_zones(draft, object.id);
    }
}

pub(super) fn add_rule(draft: &mut Draft<'_>, rule: &Rule) {
    let arguments = [rule.user, rule.resource, rule.rights, rule.zone];
    draft.call("one.acl.addrule", arguments.map(|bits| Text(format!("{bits:x}"))));
}

/// The entry of the zone's record which says that no ACL of this group is left over from an earlier release.
pub(super) fn checked_entry(group: i32) -> String {
    super::short_digest(&format!("groups/{group}/zones of its ACL"))
}

/// Earlier releases gave a group's ACL no zone, for which oned takes its own. Only that very ACL is extended. Without `create` this
/// happens once, so that an administrator can confine the group to a zone afterwards.
fn extend_to_all_zones(draft: &mut Draft<'_>, group: i32) {
    let state = draft.state;
    let names: Vec<_> = match draft.declared.lists.get("create") {
        _ if state.follows_master => return,
        Some(names) => names.iter().map(String::as_str).collect(),
        None if state.recorded.contains(&checked_entry(group)) => return,
        None => DEFAULT_RESOURCES.to_vec(),
    };
    let narrow = acl::rule(group, &names, acl::one_zone(state.zone));
    // An ACL for another zone shows that an administrator has decided what the group may do where.
    let is_untouched = state
        .create_rules(group)
        .all(|(rule, _)| state.applies_here(rule));
    let Some(id) = state.acls.get(&narrow).filter(|_| is_untouched) else {
        draft.recorded.insert(checked_entry(group));
        return;
    };
    // A change of the list replaces that ACL anyway.
    if draft.change.keys().contains(&"create") {
        return;
    }
    draft.differs("create", "in this zone", "in all zones");
    let wide = acl::rule(group, &names, EVERY_ZONE);
    if !state.acls.contains_key(&wide) {
        add_rule(draft, &wide);
    }
    draft.call("one.acl.delrule", [Int(*id)]);
}

/// Replaces the group's ACLs for creating resources by one for all zones. The new one comes first, so that the members lose no right in between.
pub(super) fn creatable(draft: &mut Draft<'_>, group: i32, names: &[&str]) {
    let rule = acl::rule(group, names, EVERY_ZONE);
    let existing = draft.state.creatable(group);
    if acl::rule(group, &existing, EVERY_ZONE) == rule {
        return;
    }
    draft.differs("create", &existing.join(", "), &names.join(", "));
    if !names.is_empty() && !draft.state.acls.contains_key(&rule) {
        add_rule(draft, &rule);
    }
    for (other, id) in draft
        .state
        .create_rules(group)
        .filter(|(other, _)| **other != rule)
    {
        if other.rights != rule.rights {
            draft.fail(format!(
                "ACL {id} gives further rights beside CREATE: change it with `oneacl`"
            ));
        }
        draft.call("one.acl.delrule", [Int(*id)]);
    }
}
