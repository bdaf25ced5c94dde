//! Puts addresses on hold in a network's XML.
//!
//! `ALLOCATED` of an address range has pairs of an index and an owner. One index stands for a MAC address and all of its IP addresses
//! (7.4.0, `AddressRange.cc`). A guest's address is held in every network that has it, because a lost network that is created again
//! has another id.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, Ipv6Addr};

use one_objects::acl;
use one_objects::xml::{self, Document, Edits, Node};

use crate::guest::{Guest, Nic};
use crate::record::Holds;
use crate::text::parse_mac;

/// The owner of a lease is an object's type plus its id.
const OF_VM: u64 = acl::VM.cast_unsigned();
const ON_HOLD: u64 = OF_VM | 0xffff_ffff;

#[derive(Debug, Default)]
pub(super) struct Claims<'a> {
    pub(super) guests: Vec<&'a Guest>,
    /// These lose a lease that a guest uses, because their deletion would free the address.
    pub(super) missing: BTreeSet<i32>,
    pub(super) live: BTreeSet<i32>,
}

pub(crate) struct Range<'a> {
    pub(crate) node: Node<'a>,
    first_mac: u64,
    size: u64,
    leases: BTreeMap<u64, u64>,
}

impl<'a> Range<'a> {
    /// Without shared ranges, whose addresses are meant to be used several times.
    pub(crate) fn all(network: Node<'a>) -> Vec<Self> {
        let read = |node: Node<'a>| {
            let numbers: Vec<u64> = node
                .string("ALLOCATED")
                .split_whitespace()
                .map(|number| number.parse().ok())
                .collect::<Option<_>>()?;
            Some(Self {
                node,
                first_mac: parse_mac(node.string("MAC"))?,
                size: node.number("SIZE")?,
                leases: numbers
                    .as_chunks::<2>()
                    .0
                    .iter()
                    .map(|pair| (pair[0], pair[1]))
                    .collect(),
            })
        };
        network
            .all("AR_POOL/AR")
            .into_iter()
            .filter(|node| node.string("SHARED") != "YES")
            .filter_map(read)
            .collect()
    }

    pub(crate) fn index_of_mac(&self, mac: u64) -> Option<u64> {
        mac.checked_sub(self.first_mac).filter(|index| *index < self.size)
    }

    fn index_of_ip(&self, nic: &Nic) -> Option<u64> {
        let index = nic
            .ip?
            .to_bits()
            .checked_sub(self.node.number::<Ipv4Addr>("IP")?.to_bits())?;
        Some(u64::from(index)).filter(|index| *index < self.size)
    }

    /// The IP addresses of an index, under the names that they have in an interface.
    pub(crate) fn addresses(&self, index: u64) -> BTreeMap<&'static str, String> {
        let mac = self.first_mac + index;
        let eui64 = ((mac >> 24 << 40) | 0xff_fe00_0000 | (mac & 0xff_ffff)) ^ (1 << 57);
        let ipv6 = |first: Option<Ipv6Addr>, offset: u64| {
            Some(Ipv6Addr::from_bits(first?.to_bits().checked_add(offset.into())?).to_string())
        };
        let ipv4 = |first: Ipv4Addr| {
            Some(Ipv4Addr::from_bits(first.to_bits().checked_add(index.try_into().ok()?)?).to_string())
        };
        let link = self
            .node
            .string("TYPE")
            .ends_with('6')
            .then_some(Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, 0));
        let all = [
            ("IP", self.node.number("IP").and_then(ipv4)),
            ("IP6", ipv6(self.node.number("IP6"), index)),
            ("IP6_GLOBAL", ipv6(self.node.number("GLOBAL_PREFIX"), eui64)),
            ("IP6_ULA", ipv6(self.node.number("ULA_PREFIX"), eui64)),
            ("IP6_LINK", ipv6(link, eui64)),
        ];
        all.into_iter()
            .filter_map(|(name, address)| Some((name, address?)))
            .collect()
    }

    /// Whether another network or a virtual router has the address.
    pub(crate) fn is_reserved(&self, index: u64) -> bool {
        self.leases.get(&index).is_some_and(|owner| owner & OF_VM == 0)
    }

    pub(crate) fn vm_at(&self, index: u64) -> Option<i32> {
        i32::try_from(self.leases.get(&index)? ^ OF_VM).ok()
    }

    pub(crate) fn give(&mut self, index: u64, vm: i32) {
        self.leases.insert(index, OF_VM | u64::from(vm.cast_unsigned()));
    }

    pub(crate) fn write(&self, edits: &mut Edits) {
        let pairs: String = self
            .leases
            .iter()
            .map(|(index, owner)| format!(" {index} {owner}"))
            .collect();
        edits.replace(self.node, "ALLOCATED", xml::attribute("ALLOCATED", &pairs));
    }
}

/// The network's new XML, if a hold must come or go.
pub(super) fn update(
    document: &Document<'_>,
    claims: &Claims<'_>,
    holds: &mut Holds,
    conflicts: &mut BTreeMap<i32, BTreeSet<i32>>,
) -> Option<String> {
    let network = document.root();
    let mut used: usize = network.number("USED_LEASES").unwrap_or_default();
    let mut edits = None;
    let ranges = Range::all(network);
    let is_held = |range: &Range<'_>, mac| {
        range.index_of_mac(mac).and_then(|index| range.leases.get(&index)) == Some(&ON_HOLD)
    };
    holds.retain(|mac, _| ranges.iter().any(|range| is_held(range, *mac)));
    for mut range in ranges {
        let before = range.leases.clone();
        // The holds that are still wanted come back below.
        for (mac, former) in &*holds {
            match (
                range.index_of_mac(*mac).filter(|_| is_held(&range, *mac)),
                former.filter(|vm| claims.live.contains(vm)),
            ) {
                (Some(index), Some(vm)) => range.give(index, vm),
                (Some(index), None) => _ = range.leases.remove(&index),
                (None, _) => {}
            }
        }
        for (guest, nic) in claims
            .guests
            .iter()
            .flat_map(|guest| guest.nics.iter().map(|nic| (guest.id, nic)))
        {
            for index in [range.index_of_mac(nic.mac), range.index_of_ip(nic)]
                .into_iter()
                .flatten()
            {
                let owner = range.vm_at(index);
                if let Some(other) = owner.filter(|vm| *vm != guest && nic.network == network.number("ID")) {
                    conflicts.entry(guest).or_default().insert(other);
                }
                if !range.leases.contains_key(&index) || owner.is_some_and(|vm| claims.missing.contains(&vm))
                {
                    range.leases.insert(index, ON_HOLD);
                    holds.insert(range.first_mac + index, owner);
                }
            }
        }
        if range.leases != before {
            used = (used + range.leases.len()).saturating_sub(before.len());
            range.write(edits.get_or_insert_default());
        }
    }
    let mut edits: Edits = edits?;
    edits.set(network, "USED_LEASES", &used);
    Some(edits.apply(document))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn network(owner: Option<u64>) -> String {
        format!(
            "<VNET><ID>1</ID><USED_LEASES>{}</USED_LEASES><AR_POOL><AR><MAC>00:00:00:00:00:10</MAC><IP>192.0.2.0</IP><SIZE>8</SIZE>\
             <ALLOCATED><![CDATA[{}]]></ALLOCATED></AR></AR_POOL></VNET>",
            owner.iter().len(),
            owner.map_or_default(|owner| format!(" 2 {owner}"))
        )
    }

    /// Repeats the update as `protect::apply` does.
    fn settle(body: &str, claims: &Claims<'_>, holds: &mut Holds) -> (String, bool) {
        let mut conflicts = BTreeMap::new();
        let new =
            update(&Document::parse(body).unwrap(), claims, holds, &mut conflicts).unwrap_or(body.to_owned());
        assert_eq!(
            update(&Document::parse(&new).unwrap(), claims, holds, &mut conflicts),
            None
        );
        (new, !conflicts.is_empty())
    }

    #[test]
    fn an_index_has_the_addresses_that_oned_derives() {
        let range = "<TYPE>IP4_6</TYPE><MAC>02:00:c0:00:02:01</MAC><IP>192.0.2.1</IP><GLOBAL_PREFIX>2001:db8::</GLOBAL_PREFIX><SIZE>8</SIZE>";
        let text = format!("<VNET><AR_POOL><AR>{range}</AR></AR_POOL></VNET>");
        let addresses = Range::all(Document::parse(&text).unwrap().root())[0].addresses(2);
        assert_eq!(
            addresses.values().collect::<Vec<_>>(),
            ["192.0.2.3", "2001:db8::c0ff:fe00:203", "fe80::c0ff:fe00:203"]
        );
    }

    #[test]
    fn a_hold_comes_and_goes_without_a_trace() {
        let reservation = 0x40_0000_0003;
        for (mac, ip) in [(0x12, None), (0x99, "192.0.2.2".parse().ok())] {
            let guest = Guest {
                id: 7,
                nics: vec![Nic {
                    mac,
                    ip,
                    network: Some(1),
                    vlan: None,
                }],
                ..Guest::default()
            };
            for (owner, protected, has_conflict) in [
                (None, ON_HOLD, false),
                (Some(ON_HOLD), ON_HOLD, false),
                (Some(reservation), reservation, false),
                (Some(OF_VM + 7), OF_VM + 7, false),
                (Some(OF_VM + 4), OF_VM + 4, true),
                (Some(OF_VM + 5), ON_HOLD, true),
            ] {
                let mut claims = Claims {
                    guests: vec![&guest],
                    missing: [5].into(),
                    live: [4, 5].into(),
                };
                let mut holds = Holds::new();
                let held = settle(&network(owner), &claims, &mut holds);
                assert_eq!(held, (network(Some(protected)), has_conflict));
                claims.guests.clear();
                assert_eq!(settle(&held.0, &claims, &mut holds).0, network(owner));
                assert!(holds.is_empty());
            }
        }
    }
}
