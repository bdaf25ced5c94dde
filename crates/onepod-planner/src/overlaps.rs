//! Address ranges that would give one address to two guests. oned checks none of that.

use crate::attributes::{Attributes, Vector, merged};
use crate::declared::Declared;
use crate::state::Object;
use crate::{Declaration, Kind, Problem, State, ranges};

/// Drivers that connect a guest to its bridge without a tag, so that one bridge is one segment.
const UNTAGGED: [&str; 4] = ["bridge", "fw", "802.1Q", "vxlan"];

/// How serious an overlap is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Overlap {
    /// It exists already, or hardly matters.
    Tolerated,
    /// The declaration causes it.
    New,
    /// It is new, and within one network or between networks that declare the same link. No release has accepted that.
    Evident,
}

/// Where the guests of a network are connected.
#[derive(PartialEq)]
struct Segment<'a> {
    clusters: Vec<&'a str>,
    bridge: String,
    device: String,
    vlan: String,
    is_untagged: bool,
}

impl<'a> Segment<'a> {
    fn of(name: &str, attributes: &Attributes, clusters: Vec<&'a str>) -> Self {
        let text = |key| attributes.text(key);
        let vlan = |key, automatic| {
            if text(automatic).eq_ignore_ascii_case("YES") {
                name
            } else {
                text(key)
            }
        };
        let inner = vlan("VLAN_ID", "AUTOMATIC_VLAN_ID");
        let outer = vlan("OUTER_VLAN_ID", "AUTOMATIC_OUTER_VLAN_ID");
        Self {
            clusters,
            bridge: match text("BRIDGE") {
                // As `VirtualNetwork::insert` of 7.4.0 names it.
                "" if !text("VLAN_ID").is_empty() => format!("onebr.{inner}"),
                bridge => bridge.to_owned(),
            },
            device: text("PHYDEV").to_owned(),
            vlan: format!("{inner} {outer}"),
            is_untagged: UNTAGGED.contains(&text("VN_MAD")),
        }
    }

    fn meets(&self, other: &Self) -> bool {
        let is_same = |own: &str, other| !own.is_empty() && own == other;
        let has_bridge = is_same(&self.bridge, &other.bridge);
        let has_vlan = self.vlan == other.vlan && (has_bridge || is_same(&self.device, &other.device));
        // Clusters in different places have bridges and devices of the same name.
        (has_vlan || has_bridge && self.is_untagged && other.is_untagged)
            && self.clusters.iter().any(|name| other.clusters.contains(name))
    }
}

/// A range as it will be after the apply.
struct Range {
    /// Its path if it is declared, or else that of its network.
    path: String,
    keys: Vector,
    /// The [`link`] of its network, if the range is declared.
    link: Option<String>,
    is_changed: bool,
}

/// Each overlap that involves a declared network.
pub(crate) fn find(declaration: &Declaration, state: &State) -> Vec<(Problem, Overlap)> {
    let clusters = |network: &Object| state.names(Kind::Cluster, &network.parents);
    let segment = |network: &Object| Segment::of(&network.name, &network.attributes, clusters(network));
    let unlisted = |name: &str, keys: &Vector, is_changed| Range {
        path: Kind::Network.path(name),
        keys: keys.clone(),
        link: None,
        is_changed,
    };
    let mut networks = Vec::new();
    let mut seen = Vec::new();
    for (name, declared) in declaration.all(Kind::Network) {
        let existing = state.declared(Kind::Network, name, declared);
        // A network with leases is not deleted.
        seen.extend(
            existing
                .filter(|old| !declared.is_absent || old.usage.is_none())
                .map(|old| old.id),
        );
        if declared.is_absent {
            continue;
        }
        let mut attributes = existing.map_or_default(|old| old.attributes.clone());
        attributes.0.extend(declared.over(&attributes).0);
        let names = declared
            .parents
            .as_ref()
            .map(|names| names.iter().map(String::as_str).collect());
        let names = names.or(existing.map(clusters)).unwrap_or(vec!["default"]);
        let new = Segment::of(existing.map_or(name, |old| &old.name), &attributes, names);
        let is_moved = existing.is_none_or(|old| segment(old) != new);
        let old = existing.map_or(&[][..], |old| &old.ranges);
        let matches = ranges::matches(&declared.ranges, old);
        let others = old
            .iter()
            .enumerate()
            .filter(|(index, _)| !matches.contains(&Some(*index)));
        let mut all: Vec<_> = others.map(|(_, keys)| unlisted(name, keys, is_moved)).collect();
        for (index, (range, found)) in declared.ranges.iter().zip(&matches).enumerate() {
            let before = found.map_or_default(|found| old[found].clone());
            let keys = merged(&before, &range.keys);
            if !range.is_absent {
                all.push(Range {
                    path: format!("{}.AR[{index}]", Kind::Network.path(name)),
                    link: Some(link(name, declared)),
                    is_changed: is_moved || ranges::size(&keys) > ranges::size(&before) || found.is_none(),
                    keys,
                });
            }
        }
        networks.push((new, all));
    }
    let declared = networks.len();
    // A reservation has addresses of its parent on purpose.
    let is_other =
        |network: &&Object| !seen.contains(&network.id) && network.field("PARENT_NETWORK_ID").is_empty();
    for network in state.all(Kind::Network).filter(is_other) {
        let all = network
            .ranges
            .iter()
            .map(|keys| unlisted(&network.name, keys, false));
        networks.push((segment(network), all.collect()));
    }
    let mut found = Vec::new();
    for (index, (segment, own)) in networks[..declared].iter().enumerate() {
        let others = networks[..index].iter().chain(&networks[declared..]);
        let others: Vec<_> = others
            .filter(|(other, _)| segment.meets(other))
            .flat_map(|(_, all)| all)
            .collect();
        for (position, range) in own.iter().enumerate() {
            let others = own[..position].iter().chain(others.iter().copied());
            let others = others.filter(|other| ranges::overlap(&range.keys, &other.keys));
            found.extend(
                others
                    .map(|other| conflict(range, other))
                    .max_by_key(|(_, overlap)| *overlap),
            );
        }
    }
    found
}

/// A text that is equal for networks with the same declared bridge, device, VLAN and clusters.
fn link(name: &str, network: &Declared) -> String {
    if network.text("BRIDGE").is_empty() || network.text("AUTOMATIC_VLAN_ID").eq_ignore_ascii_case("YES") {
        return name.to_owned();
    }
    let keys = ["BRIDGE", "PHYDEV", "VLAN_ID", "OUTER_VLAN_ID"].map(|key| network.text(key));
    format!("{keys:?} {:?}", network.parents)
}

fn conflict(range: &Range, other: &Range) -> (Problem, Overlap) {
    let path = &other.path;
    let first = ranges::label(&other.keys);
    let message = if other.link.is_some() {
        format!("overlaps {path}: change the first address or the SIZE of one")
    } else {
        format!(
            "overlaps the existing range from {first} of {path}: list that one too, and shrink it or give it \"ensure: absent\". To \
             rename a network, use renamedFrom"
        )
    };
    // A range without `SIZE` reaches to the end of its prefix, but hardly gives out addresses that far.
    let [own, others] =
        [range, other].map(|range| merged(&[("SIZE".to_owned(), "1".to_owned())].into(), &range.keys));
    let is_new = (range.is_changed || other.is_changed) && ranges::overlap(&own, &others);
    let overlap = match (is_new, range.link.is_some() && range.link == other.link) {
        (false, _) => Overlap::Tolerated,
        (true, false) => Overlap::New,
        (true, true) => Overlap::Evident,
    };
    (Problem::new(&range.path, message), overlap)
}
