//! Edits of stored objects, which the calls share.

use super::{Context, Failure};
use crate::objects::ObjectKind;
use crate::xml::Element;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Member {
    In,
    Out,
}

/// Changes a stored object.
pub(super) fn edit(
    context: &Context<'_>,
    kind: ObjectKind,
    oid: i64,
    change: impl FnOnce(&mut Element),
) -> Result<(), Failure> {
    let mut body = context.object(kind, oid)?;
    change(&mut body);
    Ok(context.store().update(kind, &body)?)
}

/// Adds an id to a list of an object, or removes it.
pub(super) fn set_member(
    context: &Context<'_>,
    kind: ObjectKind,
    oid: i64,
    (list, id): (&str, i64),
    member: Member,
) -> Result<(), Failure> {
    edit(context, kind, oid, |body| {
        if let Some(list) = body.child_mut(list) {
            list.children.retain(|other| other.text != id.to_string());
            list.children
                .extend((member == Member::In).then(|| Element::leaf("ID", id)));
        }
    })
}
