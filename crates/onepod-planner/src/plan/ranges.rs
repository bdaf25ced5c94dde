//! The address ranges of a network. They are added to a network that is ready, never with `allocate`: those appear only when its driver
//! has answered, and a bad one leaves the network in the state ERROR.

use super::Argument::{Int, Text};
use super::Draft;
use crate::attributes::{Attributes, Item, Vector, get, merged};
use crate::ranges;
use crate::state::Object;

/// Without a network, only the differences are noted.
pub(super) fn plan(draft: &mut Draft<'_>, network: Option<&Object>) {
    let declared = &draft.declared.ranges;
    let mut existing = network.map_or(Vec::new(), |network| network.ranges.clone());
    let held = draft.declared.lists.get("held");
    if let (Some(addresses), Some(network)) = (held, network) {
        for range in &mut existing {
            release(draft, network, range, addresses);
        }
    }
    let existing = &existing;
    let matches = ranges::matches(declared, existing);
    let mut order: Vec<_> = declared.iter().zip(&matches).enumerate().collect();
    // Addresses become free before another range takes them.
    order.sort_by_key(|(_, (range, found))| (!range.is_absent, found.is_none()));
    for (index, (range, found)) in order {
        let key = format!("AR[{index}]");
        let found = found.map(|found| &existing[found]);
        let call = if range.is_absent {
            draft.record_absent(ranges::label(&range.keys), found.is_some());
            found.map(|found| remove(draft, &key, found))
        } else {
            let mut items = [Item::Vector(range.keys.clone())];
            draft.with_ids("AR", &mut items);
            let [Item::Vector(keys)] = &items else { continue };
            set(draft, &key, keys, found)
        };
        if let (Some((method, argument)), Some(network)) = (call, network) {
            draft.call(method, [Int(network.id), argument]);
        }
    }
    for (index, address) in held.into_iter().flatten().enumerate() {
        let is_held = |range| {
            ranges::held(range)
                .iter()
                .any(|(at, _)| ranges::index_of(range, address) == Some(*at))
        };
        let mut all = declared.iter().map(|range| &range.keys).chain(existing);
        if all.all(|range| ranges::index_of(range, address).is_none()) {
            let message = "must be an address of one of the network's ranges";
            draft.refuse(&format!("held[{index}]"), message);
        } else if let Some(network) = network.filter(|_| !existing.iter().any(is_held)) {
            draft.differs("held", "", address);
            draft.call("one.vn.hold", lease(network, address));
        }
    }
}

/// Releases the held addresses of a range that are not `kept`. The range loses these leases, so that the same plan can shrink or change it.
fn release(draft: &mut Draft<'_>, network: &Object, range: &mut Vector, kept: &[String]) {
    for (index, address) in ranges::held(range) {
        if kept
            .iter()
            .all(|kept| ranges::index_of(range, kept) != Some(index))
        {
            draft.differs("held", &address, "");
            draft.call("one.vn.release", lease(network, &address));
            ranges::forget_lease(range, index);
        }
    }
}

fn lease(network: &Object, address: &str) -> [super::Argument; 2] {
    let template = format!("LEASES = [{} = \"{address}\"]", ranges::key_of(address));
    [Int(network.id), Text(template)]
}

type Call = (&'static str, super::Argument);

fn remove(draft: &mut Draft<'_>, key: &str, range: &Vector) -> Call {
    draft.differs(key, ranges::label(range), "");
    if ranges::leased_size(range) > 0 {
        draft.fail(format!("{key} has leases, and stays: `onevnet show` lists them"));
    }
    ("one.vn.rm_ar", Int(get(range, "AR_ID").parse().unwrap_or(-1)))
}

fn set(draft: &mut Draft<'_>, key: &str, declared: &Vector, found: Option<&Vector>) -> Option<Call> {
    let none = Vector::new();
    let existing = found.unwrap_or(&none);
    let differing: Vector = declared
        .iter()
        .filter(|(name, value)| !ranges::is_same(name, value, get(existing, name)))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect();
    if differing.is_empty() {
        return None;
    }
    for (name, value) in &differing {
        draft.differs(&format!("{key}.{name}"), get(existing, name), value);
        if found.is_some() && ranges::IMMUTABLE.contains(&name.as_str()) {
            draft.fail(format!(
                "{key}.{name} of an existing range cannot change: restore its value, or add another range"
            ));
        }
    }
    // The API's filter would refuse most other changes, and the plan should say so first.
    if !ranges::held(existing).is_empty() && differing.keys().any(|name| name != "SIZE") {
        draft.fail(format!("only the SIZE of {key} can change while it has held addresses: release them first, and hold them again afterwards"));
    }
    // `update_ar` replaces all attributes of the range.
    let mut wanted = merged(existing, &differing);
    wanted.remove("ALLOCATED");
    let leased = ranges::leased_size(existing);
    if ranges::size(&wanted).is_some_and(|size| size < leased) {
        let message =
            format!("must be {leased} or more, because of the range's leases: `onevnet show` lists them");
        draft.refuse(&format!("{key}.SIZE"), &message);
    }
    let template = Attributes([("AR".to_owned(), vec![Item::Vector(wanted)])].into());
    Some((
        if found.is_some() {
            "one.vn.update_ar"
        } else {
            "one.vn.add_ar"
        },
        Text(template.to_xml()),
    ))
}
