//! Address ranges: which addresses one has, and which existing range a declared one means. oned checks neither.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::ops::RangeInclusive;

use crate::attributes::{Vector, get};
use crate::declared::Range;

pub(crate) const TYPES: [&str; 6] = ["IP4", "IP6", "IP6_STATIC", "IP4_6", "IP4_6_STATIC", "ETHER"];

/// `update_ar` keeps these without an error (7.4.0, `AddressRange::update_attributes`).
pub(crate) const IMMUTABLE: [&str; 6] = ["TYPE", "IP", "IP6", "MAC", "SHARED", "IPAM_MAD"];

/// What oned adds to a range.
pub(crate) const DERIVED: [&str; 4] = ["AR_ID", "ALLOCATED", "NEXT_INDEX", "PARENT_NETWORK_AR_ID"];

/// A range of IPv6 can have more addresses than there are MAC addresses. oned gives them out from the first, so only so many count.
const MAX_COMPARED_MACS: u128 = 1 << 16;

/// Whether two spellings of a key's value mean the same.
pub(crate) fn is_same(key: &str, one: &str, other: &str) -> bool {
    match (one.parse::<IpAddr>(), other.parse::<IpAddr>()) {
        (Ok(one), Ok(other)) => one == other,
        _ if IMMUTABLE.contains(&key) => one.eq_ignore_ascii_case(other),
        _ => one == other,
    }
}

/// The key that identifies a range, and its value. Ranges without one are told apart by their other keys.
pub(crate) fn first_address(range: &Vector) -> Option<(&'static str, &str)> {
    let keys = ["IP", "IP6", "MAC", "GLOBAL_PREFIX", "ULA_PREFIX"];
    keys.into_iter()
        .map(|key| (key, get(range, key)))
        .find(|(_, value)| !value.is_empty())
}

/// For people, such as `192.0.2.100`.
pub(crate) fn label(range: &Vector) -> &str {
    first_address(range).map_or(get(range, "TYPE"), |(_, address)| address)
}

/// The index of the existing range for each declared one.
pub(crate) fn matches(declared: &[Range], existing: &[Vector]) -> Vec<Option<usize>> {
    let mut found = vec![None; declared.len()];
    let is_named = |range: &Vector| first_address(range).is_some();
    // Without a first address, an existing range with the same keys is meant, wherever it stands in the list.
    for (needs_name, needs_keys) in [(true, true), (true, false), (false, true), (false, false)] {
        let all = declared.iter().map(|range| &range.keys).enumerate();
        for (index, range) in all.filter(|(_, range)| is_named(range) == needs_name) {
            let (key, value) = first_address(range).unwrap_or(("TYPE", get(range, "TYPE")));
            let is_meant = |other: &usize| {
                let has = |key: &str, value: &str| is_same(key, value, get(&existing[*other], key));
                has(key, value)
                    && (!needs_keys || range.iter().all(|(key, value)| has(key, value)))
                    && !found.contains(&Some(*other))
            };
            found[index] = found[index].or((0..existing.len()).find(is_meant));
        }
    }
    found
}

pub(crate) fn size(range: &Vector) -> Option<u64> {
    get(range, "SIZE").parse().ok()
}

/// Without `SIZE`, oned lets a static range of IPv6 reach to the end of its prefix (7.4.0, `AddressRange::init_ipv6_static`).
fn size_of_prefix(range: &Vector) -> Option<u64> {
    let first = get(range, "IP6").parse::<Ipv6Addr>().ok()?.to_bits();
    let length: u32 = get(range, "PREFIX_LENGTH").parse().ok()?;
    let following = !first & u128::MAX.checked_shr(length.max(64))?;
    u64::try_from(following + u128::from(length > 64))
        .ok()
        .filter(|size| *size > 0)
}

/// The size that the last lease needs. `ALLOCATED` has the index and the holder of each lease.
pub(crate) fn leased_size(range: &Vector) -> u64 {
    let indexes = get(range, "ALLOCATED").split_ascii_whitespace().step_by(2);
    indexes
        .filter_map(|index| index.parse::<u64>().ok()?.checked_add(1))
        .max()
        .unwrap_or(0)
}

/// The addresses that `onevnet hold` has taken, which are leases of the virtual machine -1, with their indexes.
pub(crate) fn held(range: &Vector) -> Vec<(u128, String)> {
    let numbers = get(range, "ALLOCATED").split_ascii_whitespace();
    let numbers: Vec<u128> = numbers.filter_map(|number| number.parse().ok()).collect();
    let address = |index: u128| {
        let (key, span) = ["IP", "IP6", "MAC"]
            .into_iter()
            .find_map(|key| Some((key, span(range, key)?)))?;
        let number = span.start().checked_add(index)?;
        Some(match key {
            "IP" => Ipv4Addr::from_bits(number.try_into().ok()?).to_string(),
            "IP6" => Ipv6Addr::from_bits(number).to_string(),
            _ => number.to_be_bytes()[10..]
                .iter()
                .map(|byte| format!("{byte:02x}"))
                .collect::<Vec<_>>()
                .join(":"),
        })
    };
    let held = numbers
        .as_chunks::<2>()
        .0
        .iter()
        .filter(|lease| lease[1] & 0xffff_ffff == 0xffff_ffff);
    held.filter_map(|lease| Some((lease[0], address(lease[0])?)))
        .collect()
}

pub(crate) fn forget_lease(range: &mut Vector, index: u128) {
    let numbers: Vec<_> = get(range, "ALLOCATED").split_ascii_whitespace().collect();
    let others = numbers
        .as_chunks::<2>()
        .0
        .iter()
        .filter(|lease| lease[0].parse() != Ok(index));
    let others = others.flatten().copied().collect::<Vec<_>>().join(" ");
    range.insert("ALLOCATED".to_owned(), others);
}

/// The key for an address in the template of a lease.
pub(crate) fn key_of(address: &str) -> &'static str {
    address.parse().map_or(
        "MAC",
        |address: IpAddr| if address.is_ipv4() { "IP" } else { "IP6" },
    )
}

/// The position of an address in a range.
pub(crate) fn index_of(range: &Vector, address: &str) -> Option<u128> {
    let key = key_of(address);
    let number = *span(&[(key.to_owned(), address.to_owned())].into(), key)?.start();
    span(range, key)
        .filter(|span| span.contains(&number))
        .map(|span| number - span.start())
}

/// Whether two ranges can give out the same address, and are not meant to.
pub(crate) fn overlap(one: &Vector, other: &Vector) -> bool {
    let is_shared = |range| get(range, "SHARED").eq_ignore_ascii_case("YES");
    let compared = |range, key| {
        let (first, last) = span(range, key)?.into_inner();
        let is_cut = key == "MAC" && get(range, "TYPE").to_ascii_uppercase().starts_with("IP6");
        Some(
            first..=if is_cut {
                last.min(first + MAX_COMPARED_MACS - 1)
            } else {
                last
            },
        )
    };
    let meet = |key| match (compared(one, key), compared(other, key)) {
        (Some(one), Some(other)) => one.start() <= other.end() && other.start() <= one.end(),
        _ => false,
    };
    !is_shared(one) && !is_shared(other) && ["IP", "IP6", "MAC"].into_iter().any(meet)
}

/// The addresses of a range as numbers; `None` if it has no valid address for this key.
pub(crate) fn span(range: &Vector, key: &str) -> Option<RangeInclusive<u128>> {
    let text = get(range, key);
    let first = match (key, text.parse()) {
        ("IP", Ok(IpAddr::V4(address))) => address.to_bits().into(),
        ("IP6", Ok(IpAddr::V6(address))) => address.to_bits(),
        ("MAC", _) if text.split(':').map(str::len).eq([2; 6]) => {
            u128::from_str_radix(&text.replace(':', ""), 16).ok()?
        }
        _ => return None,
    };
    let size = size(range).or_else(|| size_of_prefix(range)).unwrap_or(1);
    Some(first..=first.saturating_add(size.checked_sub(1)?.into()))
}
