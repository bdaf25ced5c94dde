//! VDCs, the administrators of groups, and quotas. They are stored and shown as in oned 7.4.0, and never enforced.

use super::stored::{Member, edit, set_member};
use super::{Context, Failure, Method, Outcome};
use crate::db::DbError;
use crate::objects::{self, GROUP, ObjectKind, USER, VDC};
use crate::store::Store;
use crate::xml::Element;

/// The zone `#0` in an ACL.
pub(super) const OWN_ZONE: i64 = 1 << 32;

pub(super) fn find(name: &str) -> Option<Method> {
    let (object, verb) = name.split_once('.')?;
    let member = if verb.starts_with("add") {
        Member::In
    } else {
        Member::Out
    };
    let what = verb.get(3..)?.to_uppercase();
    let method = move |c: &Context<'_>, kind: ObjectKind| match what.as_str() {
        "ADMIN" | "GROUP" => {
            let list = format!("{what}S");
            set_member(c, kind, c.int(1)?, (&list, c.int(2)?), member)
        }
        "CLUSTER" | "HOST" | "DATASTORE" | "VNET" => set_resource(c, &what, member),
        _ => set_quotas(c, kind),
    };
    let kind = match (object, verb) {
        ("group", "addadmin" | "deladmin" | "quota") => GROUP,
        ("user", "quota") => USER,
        ("vdc", _) if verb != "delete" && (member == Member::In || verb.starts_with("del")) => VDC,
        _ => return None,
    };
    Some(Box::new(move |c| {
        let before = c.object(kind, c.int(1)?)?;
        method(c, kind)?;
        update_rules(c.store(), &before, &c.object(kind, c.int(1)?)?)?;
        Ok(c.int(1)?.into())
    }))
}

/// The user and the resource of an ACL for each grant of a VDC.
fn rules(vdc: &Element) -> Vec<[i64; 2]> {
    let list = |name| vdc.items(name).iter();
    let mut resources = Vec::new();
    for (name, bit) in [("HOSTS", 37), ("VNETS", 38), ("DATASTORES", 44)] {
        for item in list(name).chain(list("CLUSTERS")) {
            let id = item.number_at(&format!("{}_ID", item.name)).unwrap_or(0);
            let scope = if item.name == "CLUSTER" { 1 << 35 } else { 1 << 32 };
            resources.push(1 << bit | if id < 0 { 1 << 34 } else { scope | id });
        }
    }
    let groups = list("GROUPS").filter_map(|id| id.text.parse::<i64>().ok());
    groups
        .flat_map(|id| resources.iter().map(move |bits| [1 << 33 | id, *bits]))
        .collect()
}

/// Two VDCs share the ACL of an equal grant, and the first one that loses the grant deletes it.
pub(in crate::oned) fn update_rules(store: &Store, before: &Element, after: &Element) -> Result<(), DbError> {
    let old = rules(before);
    let new = rules(after);
    for [user, resource] in old.iter().filter(|rule| !new.contains(rule)) {
        store.db.run(
            &format!("DELETE FROM acl WHERE userset = {user} AND resource = {resource}"),
            &[],
        )?;
    }
    for [user, resource] in new.iter().filter(|rule| !old.contains(rule)) {
        let oid = store.last_id("acl") + 1;
        // The table refuses a rule that exists.
        let sql = format!(
            "INSERT INTO acl (oid, userset, resource, rights, zone) VALUES ({oid}, {user}, {resource}, 1, {OWN_ZONE})"
        );
        if store.db.run(&sql, &[]).is_ok() {
            store.set_last_id("acl", oid)?;
        }
    }
    Ok(())
}

fn set_resource(context: &Context<'_>, what: &str, member: Member) -> Result<(), Failure> {
    let resource = Element::new(what)
        .with(Element::leaf("ZONE_ID", context.int(2)?))
        .with(Element::leaf(&format!("{what}_ID"), context.int(3)?));
    edit(context, VDC, context.int(1)?, |body| {
        if let Some(list) = body.child_mut(&format!("{what}S")) {
            list.children.retain(|other| other.render() != resource.render());
            if member == Member::In {
                list.children.push(resource);
            }
        }
    })
}

/// oned has tables for quotas. Here they are a part of their user or group.
fn set_quotas(context: &Context<'_>, kind: ObjectKind) -> Result<(), Failure> {
    let given = context.template(2)?.to_xml("TEMPLATE").children;
    edit(context, kind, context.int(1)?, |body| {
        let mut quotas = take_quotas(body);
        for quota in given {
            if let Some(list) = quotas.child_mut(&format!("{}_QUOTA", quota.name)) {
                list.children
                    .retain(|other| other.text_at("ID") != quota.text_at("ID"));
                list.children.push(quota);
            }
        }
        body.children.push(quotas);
    })
}

pub(super) fn take_quotas(body: &mut Element) -> Element {
    let stored = body.children.pop_if(|last| last.name == "QUOTAS");
    let id = Element::leaf("ID", body.text_at("ID"));
    stored.unwrap_or_else(|| objects::with_quotas(Element::new("QUOTAS").with(id)))
}

/// The users or the groups, each followed by its quotas.
pub(super) fn pool(context: &Context<'_>, kind: ObjectKind) -> Outcome {
    let mut answer = Element::new(kind.pool);
    for mut body in context.store().all(kind)? {
        let quotas = take_quotas(&mut body);
        answer.children.extend([body, quotas]);
    }
    let defaults = Element::new(&format!("DEFAULT_{}_QUOTAS", kind.root));
    Ok(answer.with(objects::with_quotas(defaults)).render().into())
}
