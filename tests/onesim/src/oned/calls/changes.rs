//! The calls that all kinds of objects have in common: their attributes, owners, permissions, memberships, and their deletion.

use super::stored::{Member, edit, set_member};
use super::{Context, Failure, Method, Outcome, code};
use crate::objects::{self, ALL, CLUSTER, DATASTORE, GROUP, HOST, IMAGE, NETWORK, ObjectKind, USER, VDC};
use crate::oned::encryption::encrypt_template;
use crate::xml::Element;

pub(super) fn find(name: &str) -> Option<Method> {
    let (object, verb) = name.split_once('.')?;
    let method: fn(&Context<'_>, ObjectKind) -> Result<(), Failure> = match (object, verb) {
        ("acl", "info") => return Some(Box::new(rules)),
        ("acl", "addrule") => return Some(Box::new(add_rule)),
        ("acl", "delrule") => return Some(Box::new(delete_rule)),
        ("group" | "cluster" | "template" | "vdc" | "secgroup" | "document", "allocate") => {
            let kind = *ALL.iter().find(|kind| kind.call == object)?;
            return Some(Box::new(move |c| allocate(c, kind)));
        }
        (_, "update") => update,
        (_, "delete") | ("vn", "recover") => delete,
        (_, "rename") => |c, kind| {
            let name = c.text(2)?;
            c.check_name(kind, name)?;
            edit(c, kind, c.int(1)?, |body| body.set("NAME", name))
        },
        (_, "chown") => chown,
        (_, "chmod") => chmod,
        ("user", "chgrp") => |c, _| set_primary_group(c, c.int(1)?, c.int(2)?),
        ("user", "addgroup") => |c, _| set_member(c, USER, c.int(1)?, ("GROUPS", c.int(2)?), Member::In),
        ("user", "delgroup") => |c, _| set_member(c, USER, c.int(1)?, ("GROUPS", c.int(2)?), Member::Out),
        ("cluster", "addhost") => |c, _| join_cluster(c, HOST, c.int(2)?, c.int(1)?),
        ("cluster", "adddatastore") => |c, _| join_cluster(c, DATASTORE, c.int(2)?, c.int(1)?),
        ("cluster", "addvnet") => |c, _| join_cluster(c, NETWORK, c.int(2)?, c.int(1)?),
        ("cluster", "deldatastore") => |c, _| set_in_cluster(c, DATASTORE, c.int(2)?, c.int(1)?, Member::Out),
        ("cluster", "delvnet") => |c, _| set_in_cluster(c, NETWORK, c.int(2)?, c.int(1)?, Member::Out),
        _ => return None,
    };
    let kind = *ALL.iter().find(|kind| kind.call == object)?;
    Some(Box::new(move |c| {
        method(c, kind)?;
        Ok(c.int(1)?.into())
    }))
}

fn allocate(context: &Context<'_>, kind: ObjectKind) -> Outcome {
    let has_template = ![GROUP, CLUSTER].contains(&kind);
    let mut template = has_template
        .then(|| context.template(1))
        .transpose()?
        .unwrap_or_default();
    let name = if has_template {
        template.take("NAME")
    } else {
        context.text(1)?.to_owned()
    };
    context.check_name(kind, &name)?;
    let oid = context.store().next_id(kind)?;
    let mut body = match kind {
        GROUP => objects::group(oid, "", &[]),
        CLUSTER => objects::default_cluster(&[]),
        VDC => objects::vdc(false),
        _ => {
            objects::plain(kind, oid, &context.caller, "").with(Element::leaf("REGTIME", crate::clock::now()))
        }
    };
    body.set("ID", oid);
    body.set("NAME", name);
    if kind == GROUP {
        let before = context.object(VDC, 0)?;
        set_member(context, VDC, 0, ("GROUPS", oid), Member::In)?;
        super::access::update_rules(context.store(), &before, &context.object(VDC, 0)?)?;
    }
    if has_template {
        body.replace(template.to_xml("TEMPLATE"));
        encrypt_template(context.oned, &mut body);
    }
    context.store().insert(kind, &body)?;
    Ok(oid.into())
}

/// Merging replaces all attributes of a name, and an empty vector removes them.
fn update(context: &Context<'_>, kind: ObjectKind) -> Result<(), Failure> {
    let mut body = context.object(kind, context.int(1)?)?;
    let mut new = context.template(2)?.to_xml("TEMPLATE");
    if context.int(3)? == 1 {
        let mut kept = body.items("TEMPLATE").to_vec();
        kept.retain(|attribute| new.child(&attribute.name).is_none());
        new.children.extend(kept);
    }
    new.children
        .retain(|attribute| attribute.cdata || !attribute.children.is_empty());
    new.sort();
    for name in ["IM_MAD", "VM_MAD", "DS_MAD", "TM_MAD"] {
        if let (Some(_), Some(driver)) = (body.child(name), new.child(name)) {
            body.replace(driver.clone());
        }
    }
    body.replace(new);
    encrypt_template(context.oned, &mut body);
    // oned reports success whatever the database answers (7.4.0, `SharedAPI::update`).
    let _ = context.store().update(kind, &body);
    Ok(())
}

fn delete(context: &Context<'_>, kind: ObjectKind) -> Result<(), Failure> {
    let oid = context.int(1)?;
    let body = context.object(kind, context.int(1)?)?;
    // What oned 7.4.0 refuses. It deletes a user with possessions, and an image that a template names.
    let has = |list: &str| !body.items(list).is_empty();
    let is_member = |user: &Element| user.items("GROUPS").iter().any(|id| id.text == oid.to_string());
    let is_used = match kind {
        CLUSTER => ["HOSTS", "DATASTORES", "VNETS"].into_iter().any(has),
        GROUP => context.store().all(USER)?.iter().any(is_member),
        _ => has("VMS") || has("IMAGES") || body.number_at("USED_LEASES") > Some(0),
    };
    if is_used {
        return Err(Failure::new(
            code::ACTION,
            format!("Cannot delete {}. It is not empty.", kind.label),
        ));
    }
    let clusters = body
        .items("CLUSTERS")
        .iter()
        .chain(body.child("CLUSTER_ID"))
        .filter(|_| kind != VDC);
    for cluster in clusters.filter_map(|id| id.text.parse().ok()) {
        set_in_cluster(context, kind, oid, cluster, Member::Out)?;
    }
    if let (IMAGE, Some(datastore)) = (kind, body.number_at("DATASTORE_ID")) {
        set_member(context, DATASTORE, datastore, ("IMAGES", oid), Member::Out)?;
    }
    Ok(context.store().delete(kind, oid)?)
}

fn chown(context: &Context<'_>, kind: ObjectKind) -> Result<(), Failure> {
    for (at, owner, [id, name]) in [(2, USER, ["UID", "UNAME"]), (3, GROUP, ["GID", "GNAME"])] {
        if let new @ 0.. = context.int(at)? {
            let owner = context.object(owner, new)?;
            edit(context, kind, context.int(1)?, |body| {
                body.set(id, new);
                body.set(name, owner.text_at("NAME"));
            })?;
        }
    }
    Ok(())
}

fn chmod(context: &Context<'_>, kind: ObjectKind) -> Result<(), Failure> {
    let bits = (2..11).map(|at| context.int(at)).collect::<Result<Vec<_>, _>>()?;
    edit(context, kind, context.int(1)?, |body| {
        let rights = body
            .child_mut("PERMISSIONS")
            .into_iter()
            .flat_map(|rights| &mut rights.children);
        rights
            .zip(bits)
            .filter(|(_, bit)| *bit >= 0)
            .for_each(|(right, bit)| right.text = bit.to_string());
    })
}

/// The user leaves the primary group that it had.
pub(super) fn set_primary_group(context: &Context<'_>, user: i64, group: i64) -> Result<(), Failure> {
    let old = context.object(USER, user)?.number_at("GID").unwrap_or(1);
    let name = context.object(GROUP, group)?;
    set_member(context, USER, user, ("GROUPS", old), Member::Out)?;
    set_member(context, USER, user, ("GROUPS", group), Member::In)?;
    edit(context, USER, user, |body| {
        body.set("GID", group);
        body.set("GNAME", name.text_at("NAME"));
    })
}

pub(super) fn join_cluster(
    context: &Context<'_>,
    kind: ObjectKind,
    oid: i64,
    cluster: i64,
) -> Result<(), Failure> {
    if kind == HOST {
        let old = context.object(kind, oid)?.number_at("CLUSTER_ID").unwrap_or(0);
        set_in_cluster(context, kind, oid, old, Member::Out)?;
        let name = context.object(CLUSTER, cluster)?;
        edit(context, kind, oid, |body| {
            body.set("CLUSTER_ID", cluster);
            body.set("CLUSTER", name.text_at("NAME"));
        })?;
    }
    set_in_cluster(context, kind, oid, cluster, Member::In)
}

/// Changes the lists of both: the cluster's, and the object's.
fn set_in_cluster(
    context: &Context<'_>,
    kind: ObjectKind,
    oid: i64,
    cluster: i64,
    member: Member,
) -> Result<(), Failure> {
    let list = format!("{}S", kind.root);
    set_member(context, CLUSTER, cluster, (&list, oid), member)?;
    set_member(context, kind, oid, ("CLUSTERS", cluster), member)
}

fn rules(context: &Context<'_>) -> Outcome {
    let mut pool = Element::new("ACL_POOL");
    for row in context
        .store()
        .db
        .query("SELECT oid, userset, resource, rights, zone FROM acl", &[])?
    {
        let bits = ["USER", "RESOURCE", "RIGHTS", "ZONE"]
            .into_iter()
            .zip(row.iter().skip(1));
        let bits =
            bits.map(|(name, bits)| Element::leaf(name, format!("{:x}", bits.parse::<i64>().unwrap_or(0))));
        let id = row.iter().take(1).map(|oid| Element::leaf("ID", oid));
        pool.children.push(Element::parent("ACL", id.chain(bits)));
    }
    Ok(pool.render().into())
}

/// The table refuses a rule that exists.
fn add_rule(context: &Context<'_>) -> Outcome {
    let oid = context.store().last_id("acl") + 1;
    let mut row = vec![("oid", oid.to_string())];
    let own_zone = format!("{:x}", super::access::OWN_ZONE);
    for (column, text) in [
        ("userset", context.text(1)?),
        ("resource", context.text(2)?),
        ("rights", context.text(3)?),
        (
            "zone",
            context
                .text(4)
                .ok()
                .filter(|zone| !zone.is_empty())
                .unwrap_or(&own_zone),
        ),
    ] {
        let bits = i64::from_str_radix(text, 16).map_err(|_| Failure::internal("Rule is malformed"))?;
        row.push((column, bits.to_string()));
    }
    context.store().insert_rows("acl", &[row])?;
    context.store().set_last_id("acl", oid)?;
    Ok(oid.into())
}

fn delete_rule(context: &Context<'_>) -> Outcome {
    let oid = context.int(1)?;
    let sql = format!("DELETE FROM acl WHERE oid = {oid}");
    context.store().db.run(&sql, &[])?;
    Ok(oid.into())
}
