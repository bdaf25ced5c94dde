//! The rules of a declaration that need no running OpenNebula, so that the preflight applies them.

use std::collections::BTreeMap;

use one_objects::image;
use onepod_settings::table::nearest_of;

use super::references::Reference;
use super::{Declaration, Problem};
use crate::attributes::{Item, Vector, get};
use crate::declared::{Declared, Range, Wanted};
use crate::overlaps::Overlap;
use crate::{Kind, State, acl, ids, overlaps, ranges};

/// The key below an object, and what is wrong with it.
pub(super) type Finding = (String, String);

struct Findings(Vec<Finding>);

impl Findings {
    fn add(&mut self, key: &str, message: &str) {
        self.0.push((key.to_owned(), message.to_owned()));
    }
}

pub(super) fn all(declaration: &Declaration) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut spellings = BTreeMap::new();
    for ((kind, name), declared) in &declaration.objects {
        let kind = *kind;
        let path = kind.path(name);
        if let Some(other) = spellings.insert((kind, name.to_lowercase()), name) {
            let message =
                format!("differs only in case from {other}, and the database ignores case: rename one");
            problems.push(Problem::new(&path, message));
        }
        problems.extend(name_problem(kind, name, declared).map(|message| Problem::new(&path, message)));
        let references = declared.references(kind).into_iter();
        // `tolerated` has the other names that stand in place of ids.
        let unknown = references
            .filter(|to| kind == Kind::SecurityGroup || ids::kind_of(&to.key).is_none())
            .filter_map(|reference| unknown(reference, declared, declaration));
        let mut findings = Findings(unknown.collect());
        of_kind(kind, declared, &mut findings);
        of_access(kind, declared, &mut findings);
        if let Some(old) = &declared.renamed_from
            && declaration.get(kind, old).is_some()
        {
            let message = format!("{} is declared too: remove one", kind.path(old));
            findings.add("renamedFrom", &message);
        }
        for (index, range) in declared.ranges.iter().enumerate() {
            let first = ranges::first_address(&range.keys);
            let is_same = |other: &Range| {
                (range.is_absent || other.is_absent) && first == ranges::first_address(&other.keys)
            };
            if first.is_some()
                && let Some(other) = declared.ranges[..index].iter().position(is_same)
            {
                findings.add(
                    &format!("AR[{index}]"),
                    &format!("begins like AR[{other}]: remove one"),
                );
            }
            if let Some((key, message)) = of_range(range) {
                findings.add(&format!("AR[{index}].{key}"), &message);
            }
        }
        for (key, message) in findings.0 {
            problems.push(Problem::new(format!("{path}.{key}"), message));
        }
    }
    problems.extend(
        overlaps::find(declaration, &State::default())
            .into_iter()
            .filter_map(|(problem, overlap)| (overlap == Overlap::Evident).then_some(problem)),
    );
    problems
}

/// 7.4.0, `PoolObjectSQL::name_is_valid` and `src/host/HostPool.cc`.
fn name_problem(kind: Kind, name: &str, declared: &Declared) -> Option<String> {
    let is_refused = |c: &char| match kind {
        Kind::Host => !c.is_ascii_alphanumeric() && !"-._".contains(*c),
        Kind::User | Kind::Group if *c == ' ' => true,
        _ => c.is_control() || "&|:\\\";/'#{}$<>".contains(*c) || *c >= '\u{fffe}',
    };
    let lengths = if kind == Kind::Host { 2..=63 } else { 1..=128 };
    let is_built_in = kind
        .built_in()
        .iter()
        .any(|known| known.eq_ignore_ascii_case(name));
    let has_options = declared.password.is_some() || declared.driver.is_some() || declared.parents.is_some();
    if let Some(character) = name.chars().find(is_refused) {
        Some(format!(
            "the name of a {} must not contain {character:?}",
            kind.noun()
        ))
    } else if !lengths.contains(&name.len()) || name.trim() != name {
        Some(format!(
            "the name must have {} to {} bytes, without spaces around it",
            lengths.start(),
            lengths.end()
        ))
    } else if kind == Kind::User && is_built_in && (name != "oneadmin" || has_options) {
        Some("the front-end manages this user itself: only attributes of oneadmin can be declared".to_owned())
    } else if declared.is_absent && is_built_in && kind != Kind::Datastore {
        Some(format!(
            "OpenNebula cannot delete this {}: remove \"ensure: absent\"",
            kind.noun()
        ))
    } else {
        None
    }
}

pub(super) fn unknown(
    reference: Reference<'_>,
    from: &Declared,
    declaration: &Declaration,
) -> Option<Finding> {
    let kind = reference.kind;
    let name = reference.name;
    let message = match reference.target(declaration) {
        Some(target) if target.is_absent && !from.is_absent => format!(
            "{} has \"ensure: absent\": change one of the two",
            kind.path(name)
        ),
        None if reference.owner.is_none() && !kind.built_in().contains(&name) => {
            let declared = declaration.all(kind).map(|(name, _)| name.as_str());
            let names = declared.chain(kind.built_in().iter().copied());
            let advice = match nearest_of(name, names) {
                Some(nearest) => format!("did you mean {nearest:?}?"),
                None => format!("add it to cloud.{}, as {{}} if it exists already", kind.section()),
            };
            format!("the {} {name:?} is not declared: {advice}", kind.noun())
        }
        _ => return None,
    };
    Some((reference.key, message))
}

fn of_kind(kind: Kind, declared: &Declared, findings: &mut Findings) {
    let has = |name: &str| !declared.text(name).is_empty();
    let is = |name: &str, word: &str| declared.text(name).eq_ignore_ascii_case(word);
    let is_other = |name: &str, words: &[&str]| has(name) && !words.iter().any(|word| is(name, word));
    let is_copied = has("PATH") || declared.app.is_some();
    let password = declared.password.as_deref().unwrap_or_default();
    match kind {
        Kind::User => {
            if declared.parents.as_ref().is_some_and(Vec::is_empty) {
                findings.add("groups", "must name the primary group at least");
            }
            if password.contains(char::is_whitespace) {
                findings.add("password", "must not contain spaces");
            }
            if password.len() > 256 && declared.driver.is_none() {
                findings.add("password", "must have at most 256 bytes");
            }
            if has("PASSWORD") {
                findings.add(
                    "PASSWORD",
                    "would be an attribute that others can read: write password",
                );
            }
        }
        Kind::Datastore => {
            if is_other("TYPE", &["IMAGE_DS", "SYSTEM_DS", "FILE_DS", "BACKUP_DS"]) {
                findings.add("TYPE", "must be IMAGE_DS, SYSTEM_DS, FILE_DS or BACKUP_DS");
            }
            if is("TYPE", "SYSTEM_DS") && has("DS_MAD") {
                findings.add("DS_MAD", "a system datastore has only TM_MAD: remove it");
            }
        }
        Kind::Network => {
            if has("VLAN_ID") && is("AUTOMATIC_VLAN_ID", "YES") {
                findings.add("VLAN_ID", "AUTOMATIC_VLAN_ID chooses it: remove one");
            }
            if has("OUTER_VLAN_ID") && is("AUTOMATIC_OUTER_VLAN_ID", "YES") {
                findings.add("OUTER_VLAN_ID", "AUTOMATIC_OUTER_VLAN_ID chooses it: remove one");
            }
        }
        Kind::Image => {
            let types: Vec<_> = image::Type::ALL.iter().filter_map(|kind| kind.name()).collect();
            if is_other("TYPE", &types) {
                findings.add(
                    "TYPE",
                    "must be OS, CDROM, DATABLOCK, KERNEL, RAMDISK, CONTEXT or FILESYSTEM",
                );
            }
            if is_other("PERSISTENT", &["YES", "NO"]) {
                findings.add("PERSISTENT", "must be YES or NO");
            }
            if has("PATH") && declared.app.is_some() {
                findings.add("app", "an image has either PATH or app: remove one");
            }
            if declared.marketplace.is_some() && declared.app.is_none() {
                findings.add("marketplace", "needs app, the appliance's name");
            }
            if is_copied && has("SIZE") {
                findings.add(
                    "SIZE",
                    "follows from the file: set it in a template's DISK instead",
                );
            }
            if is_copied && has("FORMAT") {
                findings.add("FORMAT", "follows from the file: remove it");
            }
        }
        _ => {}
    }
}

/// The first problem of a range.
fn of_range(range: &Range) -> Option<Finding> {
    let keys = &range.keys;
    let has = |key: &str| !get(keys, key).is_empty();
    let finding = |key: &str, message: &str| Some((key.to_owned(), message.to_owned()));
    let kind = get(keys, "TYPE").to_ascii_uppercase();
    if let Some(key) = ranges::DERIVED.into_iter().find(|key| has(key)) {
        return finding(key, "OpenNebula sets this attribute itself: remove it");
    }
    if has("SIZE") && ranges::size(keys).is_none_or(|size| size == 0) {
        return finding("SIZE", "must be a number of addresses, 1 or more");
    }
    let is_needed = |is_of_type: bool| is_of_type && !has("IPAM_MAD");
    for (key, is_needed, example) in [
        ("IP", is_needed(kind.starts_with("IP4")), "192.0.2.100"),
        ("IP6", is_needed(kind.ends_with("_STATIC")), "2001:db8::100"),
        ("MAC", false, "02:00:00:00:00:01"),
    ] {
        if (is_needed || has(key)) && ranges::span(keys, key).is_none() {
            return finding(key, &format!("must be the first address, such as {example}"));
        }
    }
    if range.is_absent {
        let is_named = ranges::first_address(keys).is_some();
        return if is_named {
            None
        } else {
            finding("ensure", "needs the first address of the range: IP, IP6 or MAC")
        };
    }
    if !ranges::TYPES.contains(&kind.as_str()) {
        return finding("TYPE", &format!("must be one of {}", ranges::TYPES.join(", ")));
    }
    if !has("SIZE") && kind != "IP6_STATIC" {
        return finding("SIZE", "must be a number of addresses, 1 or more");
    }
    let is_too_long = ranges::span(keys, "IP").is_some_and(|span| *span.end() > u32::MAX.into());
    if is_too_long {
        finding("SIZE", "reaches beyond 255.255.255.255")
    } else {
        None
    }
}

/// The problems of rules, and of the options that give rights.
fn of_access(kind: Kind, declared: &Declared, findings: &mut Findings) {
    let list = |key| declared.lists.get(key).into_iter().flatten();
    let is_resource = |name: &String| acl::resources().any(|(known, _)| known == name);
    if !list("create").all(is_resource) {
        findings.add(
            "create",
            "must list resources of an ACL, such as [VM, IMAGE, TEMPLATE]",
        );
    }
    if let Some(groups) = &declared.parents
        && list("adminOf").any(|name| !groups.contains(name))
    {
        findings.add("adminOf", "must name only groups of this user");
    }
    if let (Kind::SecurityGroup, Some(Wanted::Exactly(rules))) = (kind, declared.attributes.get("RULE")) {
        for (index, rule) in rules.iter().enumerate() {
            let Item::Vector(keys) = rule else { continue };
            of_rule(keys, |key, message| {
                findings.add(&format!("RULE[{index}].{key}"), message);
            });
        }
    }
}

/// Calls `add` with each wrong key in a rule of a security group, and with its problem.
fn of_rule(keys: &Vector, mut add: impl FnMut(&str, &str)) {
    let is = |key, words: &[&str]| words.iter().any(|word| word.eq_ignore_ascii_case(get(keys, key)));
    for (key, words) in [
        (
            "PROTOCOL",
            ["TCP", "UDP", "ICMP", "ICMPV6", "IPSEC", "ALL"].as_slice(),
        ),
        ("RULE_TYPE", &["INBOUND", "OUTBOUND"]),
    ] {
        if !is(key, words) {
            add(key, &format!("must be one of {}", words.join(" ")));
        }
    }
    // oned ignores other keys, so that a rule with PORT would open all ports.
    let known = [
        "PROTOCOL",
        "RULE_TYPE",
        "RANGE",
        "IP",
        "SIZE",
        "NETWORK_ID",
        "ICMP_TYPE",
        "ICMPV6_TYPE",
    ];
    for key in keys.keys().filter(|key| !known.contains(&key.as_str())) {
        add(key, &format!("must be one of {}", known.join(" ")));
    }
    if keys.contains_key("RANGE") && !(is("PROTOCOL", &["TCP", "UDP"]) && are_ports(get(keys, "RANGE"))) {
        let message = "must have up to 15 ports of TCP or UDP without spaces, such as \"22,8000:8080\"";
        add("RANGE", message);
    }
}

/// As `SecurityGroup::is_valid` of 7.4.0.
fn are_ports(text: &str) -> bool {
    let is_valid = |part: &str| {
        let ports: Option<Vec<u16>> = part.split(':').map(|port| port.parse().ok()).collect();
        ports.is_some_and(|ports| ports.len() <= 2 && ports.is_sorted())
    };
    text.split(',').all(is_valid) && text.split([',', ':']).count() <= 15
}
