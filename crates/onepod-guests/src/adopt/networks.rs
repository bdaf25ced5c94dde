//! Gives an adopted guest its leases, and makes later changes of its networks and security groups reach it.

use std::collections::BTreeSet;

use one_objects::xml::{Document, Edits, Node, element};
use onepod_database::ids::{NETWORKS, SECURITY_GROUPS};
use onepod_os::error::{BoxError, fail};

use crate::FrontEnd;
use crate::front_end::among;
use crate::guest::{Nic, interfaces};
use crate::protect::leases::Range;

/// Returns the statements for the other objects, and adds the changes of the virtual machine to `edits`.
pub(super) async fn join(
    id: i32,
    vm: Node<'_>,
    edits: &mut Edits,
    front_end: FrontEnd<'_>,
) -> Result<Vec<String>, BoxError> {
    let rows = front_end.rows;
    let mut networks = rows.bodies(NETWORKS, "TRUE").await?;
    let mut groups = BTreeSet::new();
    let mut statements = Vec::new();
    for node in interfaces(vm) {
        groups.extend(
            node.string("SECURITY_GROUPS")
                .split(',')
                .filter_map(|group| group.parse::<i32>().ok()),
        );
        // The addresses of a shared range have no MAC address.
        let Some(
            nic @ Nic {
                network: Some(former),
                mac: 1..,
                ..
            },
        ) = Nic::read(node)
        else {
            continue;
        };
        let is_lost = !networks.contains_key(&former);
        let mut candidates = networks
            .iter_mut()
            .filter(|(network, body)| **network == former || is_lost && replaces(body, node));
        let (Some((network, body)), None) = (candidates.next(), candidates.next()) else {
            let [name, bridge, vlan] = ["NETWORK", "BRIDGE", "VLAN_ID"].map(|name| node.string(name));
            return fail(format!(
                "its network {former} does not exist. Create one network with NAME={name:?}, BRIDGE={bridge:?}, VLAN_ID={vlan:?} and the address {nic}"
            ));
        };
        let (range, new) = lease(body, &nic, id)?.ok_or_else(|| {
            format!("the network {network} lacks the address {nic} with the MAC address {:?}. Add that address range", node.string("MAC"))
        })?;
        edits.set(node, "NETWORK_ID", network);
        edits.set(node, "AR_ID", &range);
        let new = with_member(&new, id)?;
        statements.push(rows.compare_and_swap(NETWORKS, *network, body, &new));
        *body = new;
    }
    for (group, body) in rows.bodies(SECURITY_GROUPS, &among(&groups)).await? {
        statements.push(rows.compare_and_swap(SECURITY_GROUPS, group, &body, &with_member(&body, id)?));
    }
    Ok(statements)
}

/// Whether a network was created in the place of the interface's lost one.
fn replaces(network: &str, nic: Node<'_>) -> bool {
    let pairs = [("NAME", "NETWORK"), ("BRIDGE", "BRIDGE"), ("VLAN_ID", "VLAN_ID")];
    Document::parse(network).is_ok_and(|network| {
        pairs
            .iter()
            .all(|(own, other)| network.root().string(own) == nic.string(other))
    })
}

/// The id of the address range with the interface's address, and the network's new XML.
fn lease(body: &str, nic: &Nic, vm: i32) -> Result<Option<(String, String)>, BoxError> {
    let network = Document::parse(body)?;
    for mut range in Range::all(network.root()) {
        let Some(index) = range.index_of_mac(nic.mac) else {
            continue;
        };
        if let Some(other) = range.vm_at(index).filter(|other| *other != vm) {
            return fail(format!("VM {other} has its address {nic}. Detach that interface"));
        }
        let mut edits = Edits::default();
        range.give(index, vm);
        range.write(&mut edits);
        return Ok(Some((
            range.node.string("AR_ID").to_owned(),
            edits.apply(&network),
        )));
    }
    Ok(None)
}

/// oned sends a change of a network or a security group only to the virtual machines in its lists.
fn with_member(body: &str, vm: i32) -> Result<String, BoxError> {
    let document = Document::parse(body)?;
    let object = document.root();
    let mut members: BTreeSet<i32> = object.numbers("UPDATED_VMS/ID").into_iter().collect();
    members.insert(vm);
    let members: String = members.iter().map(|id| element("ID", id)).collect();
    let mut edits = Edits::default();
    edits.replace(
        object,
        "UPDATED_VMS",
        format!("<UPDATED_VMS>{members}</UPDATED_VMS>"),
    );
    Ok(edits.apply(&document))
}
