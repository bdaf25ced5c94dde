//! Users, groups and VDCs in the slave of a federation. They are the master's, apart from what each zone has for itself: the quotas, and
//! the clusters, hosts, datastores and networks of a VDC.

use super::{Draft, access, update};
use crate::state::Object;
use crate::{Kind, quotas};

/// Plans the local part of an object first, so that no disagreement with the master leaves a tenant without limits. The differences that
/// `plan_whole` finds afterwards are only reported.
pub(super) fn plan(
    draft: &mut Draft<'_>,
    existing: Option<&Object>,
    plan_whole: impl FnOnce(&mut Draft<'_>),
) {
    let kind = draft.kind;
    let declared = draft.declared;
    match existing {
        Some(vdc) if kind == Kind::Vdc => access::plan(draft, vdc),
        Some(object) => {
            let mut wanted = draft.wanted(&object.attributes);
            wanted.0.retain(|name, _| quotas::is_quota(kind, name));
            update::attributes(draft, object, wanted);
        }
        None if declared
            .attributes
            .keys()
            .any(|name| quotas::is_quota(kind, name)) =>
        {
            draft.fail(format!(
                "this zone knows no {} {:?}: correct the name, or declare it on the master of the federation first",
                kind.noun(),
                draft.name
            ));
        }
        None => {}
    }
    if draft.is_empty() {
        plan_whole(draft);
        if !draft.is_empty() {
            draft.fail("users, groups and VDCs belong to the master of the federation: declare it there");
        }
    }
}
