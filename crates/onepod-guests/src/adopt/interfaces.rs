//! Gives the XML of a running guest the interfaces of its domain, as oned would have (7.4.0, `VirtualNetwork::nic_attribute`).

use std::collections::BTreeSet;

use one_objects::xml::{self, Document, Edits, Node};
use onepod_database::ids::{NETWORKS, SECURITY_GROUPS};
use onepod_os::error::{BoxError, fail};

use super::values;
use crate::FrontEnd;
use crate::front_end::among;
use crate::guest::Guest;
use crate::protect::leases::Range;
use crate::storage::domain::Interface;
use crate::text::{format_mac, parse_mac};
use crate::vm::Vm;

/// A network's own attributes that an interface gets, unless its address range has others.
const OF_NETWORK: [&str; 6] = [
    "BRIDGE",
    "BRIDGE_TYPE",
    "VN_MAD",
    "PHYDEV",
    "VLAN_ID",
    "OUTER_VLAN_ID",
];

pub(super) async fn correct(text: &str, guest: &Guest, front_end: FrontEnd<'_>) -> Result<String, BoxError> {
    let document = Document::parse(text)?;
    let (Some(domain), Some(template)) = (&guest.domain, document.root().find("TEMPLATE")) else {
        return Ok(text.to_owned());
    };
    let vm = Vm::read(document.root())?;
    let mut edits = Edits::default();
    let mut ids = BTreeSet::new();
    for nic in template.all("NIC").into_iter().chain(template.all("PCI")) {
        let aliases = template
            .all("NIC_ALIAS")
            .into_iter()
            .filter(|alias| alias.string("PARENT_ID") == nic.string("NIC_ID"));
        if nic.name() == "NIC" && parse_mac(nic.string("MAC")).is_some_and(|mac| !domain.has_interface(mac)) {
            edits.remove(aliases.chain([nic]));
        } else {
            ids.extend(
                aliases
                    .chain([nic])
                    .filter_map(|kept| kept.number::<u32>("NIC_ID")),
            );
        }
    }
    let is_attached = |interface: &&Interface| {
        !vm.has_raw_devices && vm.guest.nics.iter().all(|known| known.mac != interface.mac)
    };
    let inherited = front_end.inherited("VNET")?;
    let mut groups = BTreeSet::new();
    for interface in domain.interfaces.iter().filter(is_attached) {
        let in_name = interface
            .target
            .strip_prefix(&format!("one-{}-", guest.id))
            .and_then(|id| id.parse().ok());
        let id = in_name
            .into_iter()
            .chain(0..=u32::MAX)
            .find(|id| ids.insert(*id))
            .unwrap_or_default();
        let candidates = front_end
            .read(NETWORKS, "TRUE", |network| {
                describe(interface, id, network, &inherited)
            })
            .await?;
        let Ok([(nic, own_groups)]) = <[_; 1]>::try_from(candidates.into_values().collect::<Vec<_>>()) else {
            return fail(format!(
                "it has an interface with the MAC address {}. Exactly one network with BRIDGE={:?} must have that address",
                format_mac(interface.mac),
                interface.bridge
            ));
        };
        edits.append(template, nic);
        groups.extend(own_groups);
    }
    let known_rules = template.all("SECURITY_GROUP_RULE");
    groups.retain(|id| {
        known_rules
            .iter()
            .all(|rule| rule.number("SECURITY_GROUP_ID") != Some(*id))
    });
    let rules = front_end
        .read(SECURITY_GROUPS, &among(&groups), |group| Some(rules(group)))
        .await?;
    edits.append(template, rules.into_values().collect());
    Ok(edits.apply(&document))
}

/// The element `NIC` and its security groups, if the interface can be of this network.
fn describe(
    interface: &Interface,
    id: u32,
    network: Node<'_>,
    inherited: &[String],
) -> Option<(String, BTreeSet<i32>)> {
    let (index, range) = Range::all(network)
        .into_iter()
        .find_map(|range| Some((range.index_of_mac(interface.mac)?, range)))?;
    let mut values = values::inherited(
        network.find("TEMPLATE").into_iter().chain([range.node]),
        inherited,
    );
    values.extend(values::inherited([network, range.node], &OF_NETWORK));
    if range.is_reserved(index) || values.get("BRIDGE") != Some(&interface.bridge) {
        return None;
    }
    let lists = [
        network.string("TEMPLATE/SECURITY_GROUPS"),
        range.node.string("SECURITY_GROUPS"),
    ];
    let groups: BTreeSet<i32> = lists
        .iter()
        .flat_map(|list| list.split(','))
        .filter_map(|id| id.trim().parse().ok())
        .collect();
    values.extend(values::copied(
        network,
        [
            ("NETWORK", "NAME"),
            ("NETWORK_ID", "ID"),
            ("CLUSTER_ID", "CLUSTERS/ID"),
        ],
    ));
    values.extend(range.addresses(index));
    values.extend([
        ("NIC_ID", id.to_string()),
        ("NAME", format!("NIC{id}")),
        ("MAC", format_mac(interface.mac)),
        ("MODEL", interface.model.clone()),
        ("TARGET", interface.target.clone()),
        (
            "SECURITY_GROUPS",
            groups.iter().map(i32::to_string).collect::<Vec<_>>().join(","),
        ),
    ]);
    Some((xml::vector("NIC", values), groups))
}

/// Without oned's addresses, a rule for a network would allow everybody. `onesecgroup commit` adds such rules.
fn rules(group: Node<'_>) -> String {
    let rules = group
        .all("TEMPLATE/RULE")
        .into_iter()
        .filter(|rule| rule.string("NETWORK_ID").is_empty());
    let of_group = values::copied(
        group,
        [("SECURITY_GROUP_ID", "ID"), ("SECURITY_GROUP_NAME", "NAME")],
    );
    rules
        .map(|rule| {
            xml::vector(
                "SECURITY_GROUP_RULE",
                values::of(rule).into_iter().chain(of_group.clone()),
            )
        })
        .collect()
}
