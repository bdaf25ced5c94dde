//! Virtual networks and their address ranges. A new network is ready at once, or in error if its driver is misspelt, and overlaps are not checked, as in oned.

use std::net::Ipv4Addr;

use super::changes::join_cluster;
use super::stored::{Member, edit};
use super::{Context, Failure, Outcome};
use crate::objects::{self, NETWORK};
use crate::xml::Element;

pub(super) fn allocate(context: &Context<'_>) -> Outcome {
    let mut template = context.template(1)?;
    let name = template.take("NAME");
    let is_automatic = template.take("AUTOMATIC_VLAN_ID") == "YES";
    context.check_name(NETWORK, &name)?;
    if template.get("VN_MAD").is_none() {
        return Err(Failure::internal("No VN_MAD in template for Virtual Network."));
    }
    let oid = context.store().next_id(NETWORK)?;
    for (name, default) in [
        ("BRIDGE", format!("onebr{oid}")),
        ("SECURITY_GROUPS", "0".to_owned()),
    ] {
        template.set(name, template.get(name).map_or(default, str::to_owned));
    }
    let mut body = objects::network(oid, &context.caller, &name, &[]);
    body.set("VLAN_ID_AUTOMATIC", i64::from(is_automatic));
    // oned finds the driver in oned.conf in any case, but not its directory.
    let driver = template.get("VN_MAD").unwrap_or_default();
    if ["dummy", "bridge", "802.1Q"]
        .iter()
        .any(|known| known.eq_ignore_ascii_case(driver) && *known != driver)
    {
        body.set("STATE", 5);
    }
    body.replace(Element::new("CLUSTERS"));
    body.replace(template.to_xml("TEMPLATE"));
    context.store().insert(NETWORK, &body)?;
    join_cluster(context, NETWORK, oid, context.int(2)?.max(0))?;
    Ok(oid.into())
}

pub(super) fn add_range(context: &Context<'_>) -> Outcome {
    let mut range = given(context, "AR")?;
    ranges(context, |ranges| {
        let id = ranges
            .iter()
            .filter_map(|range| range.number_at("AR_ID"))
            .max()
            .map_or(0, |id| id + 1);
        let octets = range
            .text_at("IP")
            .parse()
            .map_or_else(|_| rand::random(), |address: Ipv4Addr| address.octets());
        let mac = octets
            .iter()
            .fold("02:00".to_owned(), |mac, octet| format!("{mac}:{octet:02x}"));
        let added = [
            ("AR_ID", id.to_string()),
            ("MAC", mac),
            ("SHARED", "NO".to_owned()),
        ];
        for (name, value) in added {
            if range.child(name).is_none() {
                range.children.push(Element::cdata(name, value));
            }
        }
        ranges.push(range);
    })
}

/// Replaces the attributes, and silently keeps those that cannot change.
pub(super) fn update_range(context: &Context<'_>) -> Outcome {
    let mut new = given(context, "AR")?;
    ranges(context, |ranges| {
        if let Some(range) = ranges
            .iter_mut()
            .find(|range| range.text_at("AR_ID") == new.text_at("AR_ID"))
        {
            let kept = ["TYPE", "IP", "IP6", "MAC", "SHARED", "ALLOCATED"]
                .into_iter()
                .filter_map(|name| range.child(name));
            kept.for_each(|attribute| new.replace(attribute.clone()));
            *range = new;
        }
    })
}

pub(super) fn remove_range(context: &Context<'_>) -> Outcome {
    let id = context.int(2)?;
    ranges(context, |ranges| {
        ranges.retain(|range| range.number_at("AR_ID") != Some(id));
    })
}

/// Holds or releases an address. Only for an IPv4 address.
pub(super) fn hold(context: &Context<'_>, member: Member) -> Outcome {
    /// The holder in `ALLOCATED`: a virtual machine with the id -1.
    const HELD: i64 = 0x10_ffff_ffff;
    let number = |element: &Element| {
        element
            .text_at("IP")
            .parse()
            .ok()
            .map(|address: Ipv4Addr| i64::from(address.to_bits()))
    };
    let address = number(&given(context, "LEASES")?).unwrap_or(-1);
    edit(context, NETWORK, context.int(1)?, |body| {
        body.set(
            "USED_LEASES",
            body.number_at("USED_LEASES").unwrap_or(0) + if member == Member::In { 1 } else { -1 },
        );
    })?;
    ranges(context, |ranges| {
        for range in ranges {
            let indexes = 0..range.number_at("SIZE").unwrap_or(0);
            if let Some(index) = number(range)
                .map(|first| address - first)
                .filter(|index| indexes.contains(index))
            {
                let lease = format!(" {index} {HELD}");
                let all = range.text_at("ALLOCATED");
                let all = if member == Member::In {
                    format!("{all}{lease}")
                } else {
                    all.replace(&lease, "")
                };
                range.replace(Element::cdata("ALLOCATED", all));
            }
        }
    })
}

fn given(context: &Context<'_>, vector: &str) -> Result<Element, Failure> {
    let found = context.template(2)?.to_xml("TEMPLATE").child(vector).cloned();
    found.ok_or_else(|| Failure::internal(format!("Wrong {vector} definition.")))
}

fn ranges(context: &Context<'_>, change: impl FnOnce(&mut Vec<Element>)) -> Outcome {
    edit(context, NETWORK, context.int(1)?, |body| {
        if let Some(pool) = body.child_mut("AR_POOL") {
            change(&mut pool.children);
        }
    })?;
    Ok(context.int(1)?.into())
}
