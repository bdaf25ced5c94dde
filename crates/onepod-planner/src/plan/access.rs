//! The calls for the options that give rights. Their lists are exact.

use super::Argument::{Int, Text};
use super::Draft;
use crate::Kind;
use crate::access::{self, ALL, MEMBERS};
use crate::state::Object;

pub(super) fn plan(draft: &mut Draft<'_>, object: &Object) {
    let (kind, state) = (draft.kind, draft.state);
    for (_, key, member, [add, remove]) in MEMBERS.into_iter().filter(|(of, ..)| *of == kind) {
        let Some(names) = draft.declared.lists.get(key) else {
            continue;
        };
        let is_all = kind == Kind::Vdc && names.iter().any(|name| name == ALL.0);
        let wanted = if is_all {
            vec![ALL.1]
        } else {
            draft.ids(member, names)
        };
        let (existing, old): (Vec<_>, Vec<_>) = state.members((kind, object), member).into_iter().unzip();
        let removed = existing
            .iter()
            .filter(|id| !wanted.contains(id))
            .map(|id| (remove, *id));
        let added = wanted
            .iter()
            .filter(|id| !existing.contains(id))
            .map(|id| (add, *id));
        let calls: Vec<_> = removed.chain(added).collect();
        if !calls.is_empty() || !is_all && wanted.len() < names.len() {
            draft.differs(key, &old.join(", "), &names.join(", "));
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
    if let Some(names) = draft.declared.lists.get("create") {
        creatable(
            draft,
            object.id,
            &names.iter().map(String::as_str).collect::<Vec<_>>(),
        );
    }
}

/// Replaces the group's ACLs for creating resources by one. The new one comes first, so that the members lose no right in between.
pub(super) fn creatable(draft: &mut Draft<'_>, group: i32, names: &[&str]) {
    let (rule, existing) = (access::rule(group, names), draft.state.creatable(group));
    if access::rule(group, &existing) == rule {
        return;
    }
    draft.differs("create", &existing.join(", "), &names.join(", "));
    if !names.is_empty() && !draft.state.acls.contains_key(&rule) {
        draft.call("one.acl.addrule", rule.map(|bits| Text(format!("{bits:x}"))));
    }
    for (other, id) in draft
        .state
        .create_rules(group)
        .filter(|(other, _)| **other != rule)
    {
        if other[2] != rule[2] {
            draft.fail(format!(
                "ACL {id} gives further rights beside CREATE: change it with `oneacl`"
            ));
        }
        draft.call("one.acl.delrule", [Int(*id)]);
    }
}
