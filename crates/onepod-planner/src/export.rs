//! An existing cloud as values, without secrets and without what OpenNebula maintains itself.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use one_objects::user::ONEADMIN;
use one_objects::{datastore, host, image};

use crate::attributes::{self, Item, Vector, get};
use crate::secrets::looks_secret;
use crate::state::Object;
use crate::{Declaration, Kind, Problem, State, access, acl, ids, quotas, ranges};

/// What the vendor's probes and monitord write into the template of a host, beside names that begin with `KVM_` or `TOTAL`.
const OF_PROBES: [&str; 13] = [
    "ARCH",
    "CGROUPS_VERSION",
    "CPUSPEED",
    "HOSTNAME",
    "HYPERVISOR",
    "LXC_PROFILES",
    "MEMORY_ENCRYPTION",
    "MODELNAME",
    "PCI",
    "VERSION",
    "VM",
    "WILDS",
    "ZOMBIES",
];

#[derive(Debug, Default)]
pub struct Export {
    pub yaml: String,
    /// What is left out or must be corrected, a line each.
    pub warnings: Vec<String>,
}

/// Attributes with one of the values in `secrets` are left out too.
pub fn export(state: &State, secrets: &BTreeSet<String>) -> Export {
    // oned accepts more than a declaration may have, such as ranges that overlap. What is left out for that can leave others without
    // their reference.
    let mut refused: Vec<Problem> = Vec::new();
    loop {
        let export = write(state, secrets, &refused);
        match Declaration::parse(&export.yaml, &|_, _| Ok(String::new())) {
            Err(invalid) if invalid.0.iter().any(|problem| !refused.contains(problem)) => {
                refused.extend(invalid.0);
            }
            _ => return export,
        }
    }
}

fn write(state: &State, secrets: &BTreeSet<String>, refused: &[Problem]) -> Export {
    let mut writer = Writer {
        state,
        secrets,
        refused,
        export: Export::default(),
    };
    if state.default_quotas.values().any(|quotas| !quotas.0.is_empty()) {
        writer.omit(
            "the default quotas",
            "set them with `oneuser defaultquota` and `onegroup defaultquota`",
        );
    }
    writer.line(0, "cloud:");
    for kind in Kind::IN_ORDER {
        let mut objects: Vec<_> = state
            .all(kind)
            .filter(|object| kind != Kind::User || object.name == "oneadmin" || !object.is_system_user())
            .collect();
        objects.sort_by_key(|object| (&object.name, object.owner));
        let mut names = BTreeSet::new();
        for object in objects {
            let path = kind.path(&object.name);
            if let Some(reason) = obstacle(kind, object) {
                writer.omit(&path, reason);
            } else if let Some(problem) = refused.iter().find(|problem| problem.path == path) {
                writer.omit(&path, &problem.message);
            } else if names.insert(object.name.to_lowercase()) {
                if names.len() == 1 {
                    writer.line(1, &format!("{}:", kind.section()));
                }
                writer.object(kind, object);
            } else {
                writer.omit(
                    &path,
                    &format!(
                        "{} {} has the name of another one, or one that differs only in case",
                        kind.noun(),
                        object.id
                    ),
                );
            }
        }
    }
    writer.export
}

/// Why an object could not be created from values.
fn obstacle(kind: Kind, object: &Object) -> Option<&'static str> {
    let text = |name| object.attributes.text(name);
    let has_origin = !text("FROM_APP_NAME").is_empty()
        || text("PATH").contains("://")
        || text("PATH").is_empty() && text("TYPE") == "DATABLOCK" && text("SAVED_VM_ID").is_empty();
    match kind {
        Kind::Network if !object.field("PARENT_NETWORK_ID").is_empty() => Some("it is a reservation"),
        Kind::Image if !has_origin => Some("it has neither a URL nor an app"),
        _ => None,
    }
}

/// What keeps an object from being used, which a declaration cannot say.
fn restriction(kind: Kind, object: &Object) -> Option<&'static str> {
    let is_disabled = match kind {
        Kind::Datastore => datastore::State::from(object.state) == datastore::State::Disabled,
        Kind::Image => image::State::from(object.state) == image::State::Disabled,
        _ => object.field("ENABLED") == "0",
    };
    if !object.field("LOCK/LOCKED").is_empty() {
        Some("that it is locked")
    } else if kind == Kind::Host && host::State::from(object.state).is_out_of_service() {
        Some("that it is disabled or offline")
    } else {
        is_disabled.then_some("that it is disabled")
    }
}

/// Whether a text has an id that stays one, and means another object in another cloud.
fn has_id(path: &str, text: &str) -> bool {
    let is_id = |word: &str| {
        (word == "ID" || word.ends_with("_ID") || word.ends_with("_IDS")) && !word.ends_with("VLAN_ID")
    };
    let key = path.rsplit('.').next().unwrap_or(path);
    if ids::kind_of(path).is_some() {
        return !ids::parts(text).all(ids::is_name);
    }
    let mut words = text.split(|c: char| !c.is_ascii_alphabetic() && c != '_');
    is_id(key) && text.parse::<u32>().is_ok() || key.starts_with("SCHED_") && words.any(is_id)
}

fn is_exported(kind: Kind, object: &Object, name: &str) -> bool {
    let text = |name| object.attributes.text(name);
    let is_from_app = !text("FROM_APP_NAME").is_empty();
    match (kind, name) {
        _ if kind.is_derived(name) || name == quotas::OF_CLUSTERS => false,
        (Kind::Host, _) => {
            !OF_PROBES.contains(&name) && !name.starts_with("KVM_") && !name.starts_with("TOTAL")
        }
        (Kind::Network, "AUTOMATIC_VLAN_ID" | "AUTOMATIC_OUTER_VLAN_ID") => text(name) == "YES",
        (Kind::Network, "VLAN_ID") => text("AUTOMATIC_VLAN_ID") == "NO",
        (Kind::Network, "OUTER_VLAN_ID") => text("AUTOMATIC_OUTER_VLAN_ID") == "NO",
        (Kind::Network, "AR") | (Kind::Image, "SOURCE" | "DRIVER") => false,
        (Kind::Image, "PATH" | "MD5") => !is_from_app,
        (Kind::Image, "SIZE" | "FORMAT" | "FS") => text("PATH").is_empty() && !is_from_app,
        _ => true,
    }
}

struct Writer<'a> {
    state: &'a State,
    secrets: &'a BTreeSet<String>,
    refused: &'a [Problem],
    export: Export,
}

impl Writer<'_> {
    fn line(&mut self, depth: usize, text: &str) {
        let _ = writeln!(self.export.yaml, "{}{text}", "  ".repeat(depth));
    }

    fn omit(&mut self, path: &str, reason: &str) {
        self.export.warnings.push(format!("left out {path}: {reason}"));
    }

    /// Whether a key of an object is left out, because a declaration would refuse it.
    fn is_refused(&mut self, path: &str, key: &str) -> bool {
        let path = format!("{path}.{key}");
        let is_below = |problem: &&Problem| {
            problem
                .path
                .strip_prefix(&path)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
        };
        let problem = self.refused.iter().find(is_below);
        problem
            .inspect(|problem| self.omit(&path, &format!("{}: {}", problem.path, problem.message)))
            .is_some()
    }

    fn object(&mut self, kind: Kind, object: &Object) {
        let path = kind.path(&object.name);
        let lacks_acl = kind == Kind::Group && self.state.vdc_without_acl(object).is_some();
        let has_quotas = !object.attributes.items(quotas::OF_CLUSTERS).is_empty();
        let has_zones = kind == Kind::Group
            && self
                .state
                .create_rules(object.id)
                .any(|(rule, _)| rule.zone != acl::EVERY_ZONE);
        for fact in restriction(kind, object)
            .into_iter()
            .chain(has_quotas.then_some("its quotas for clusters"))
            .chain(has_zones.then_some("that its members may create objects only in some zones"))
            .chain(lacks_acl.then_some("that it lacks an ACL of its VDC"))
        {
            self.omit(&format!("of {path}"), fact);
        }
        let mut options = self.options(kind, object);
        options
            .retain(|(key, _)| !self.is_refused(&path, key) && (kind, object.id) != (Kind::User, ONEADMIN));
        let mut lines: Vec<_> = options
            .iter()
            .map(|(key, value)| format!("{key}: {value}"))
            .collect();
        for (name, items) in object
            .attributes
            .0
            .iter()
            .filter(|(name, _)| is_exported(kind, object, name))
        {
            let items = if kind == Kind::Template {
                self.state.by_name(name, items, object.owner)
            } else {
                items.clone()
            };
            lines.extend(self.attribute(&path, name, &items));
        }
        let ranges: Vec<_> = object
            .ranges
            .iter()
            .map(|range| Item::Vector(range_keys(range)))
            .collect();
        lines.extend(self.attribute(&path, "AR", &ranges));
        self.line(
            2,
            &format!(
                "{}:{}",
                scalar(&object.name),
                if lines.is_empty() { " {}" } else { "" }
            ),
        );
        for line in lines {
            self.line(3, &line);
        }
    }

    fn options(&self, kind: Kind, object: &Object) -> Vec<(&'static str, String)> {
        let key = kind.parent_key();
        let parent_kind = kind.parent();
        let name = |kind, id| self.state.name(kind, id);
        let mut parents = self.state.names(parent_kind, &object.parents);
        parents.sort_by_key(|parent| {
            (
                kind == Kind::User && *parent != name(Kind::Group, object.group),
                *parent,
            )
        });
        let joined = |names: Vec<&str>| names.into_iter().map(scalar).collect::<Vec<_>>().join(", ");
        let list = |names: Vec<&str>| format!("[{}]", joined(names));
        let parents = if key.ends_with('s') {
            list(parents)
        } else {
            joined(parents)
        };
        let text = |text: &str| {
            if text.is_empty() {
                String::new()
            } else {
                scalar(text)
            }
        };
        let held: Vec<_> = object.ranges.iter().flat_map(ranges::held).collect();
        let mut all = vec![
            (key, parents),
            ("app", text(object.attributes.text("FROM_APP_NAME"))),
            ("driver", text(object.field("AUTH_DRIVER"))),
            (
                "owner",
                text(name(Kind::User, object.owner.filter(|id| *id != ONEADMIN))),
            ),
            (
                "group",
                text(name(Kind::Group, object.group.filter(|id| *id != ONEADMIN))),
            ),
            ("permissions", format!("\"{}\"", object.permissions)),
            ("create", list(self.state.creatable(object.id))),
            (
                "held",
                list(held.iter().map(|(_, address)| address.as_str()).collect()),
            ),
        ];
        for option in access::MEMBER_LISTS.iter().filter(|option| option.of == kind) {
            let mut names: Vec<_> = self
                .state
                .members(object, option)
                .into_iter()
                .map(|(_, name)| name)
                .collect();
            names.sort_unstable();
            all.push((option.key, list(names)));
        }
        let is_noise =
            |key: &str, value: &str| value.is_empty() || value == "[]" && matches!(key, "held" | "adminOf");
        all.retain(|(key, value)| kind.has_option(key) && !is_noise(key, value));
        all
    }

    fn attribute(&mut self, path: &str, name: &str, items: &[Item]) -> Vec<String> {
        let mut items = items.to_vec();
        let mut lines = Vec::new();
        // An object with the name of another one keeps its id.
        ids::rewrite(name, &mut items, |kind, id| {
            let object = self.state.get(kind, id.parse().ok()?)?;
            let is_usable =
                self.state.named(kind, &object.name).count() == 1 && obstacle(kind, object).is_none();
            (is_usable && ids::is_name(&object.name) && !object.name.contains(','))
                .then(|| object.name.clone())
        });
        if let [Item::Text(_), _, ..] = items[..] {
            self.omit(
                &format!("{path}.{name}"),
                "its values after the first, which OpenNebula ignores",
            );
            items.truncate(1);
        }
        if !items.is_empty() && self.is_refused(path, name) {
            return lines;
        }
        let is_list = items.len() > 1 || name == "AR";
        for item in &items {
            let own: Vec<_> = match item {
                Item::Text(text) => self.value(path, name, text).into_iter().collect(),
                Item::Vector(vector) => {
                    let entry = |(key, text): (&String, &String)| {
                        Some(format!(
                            "{}: {}",
                            scalar(key),
                            self.value(path, &format!("{name}.{key}"), text)?
                        ))
                    };
                    vector.iter().filter_map(entry).collect()
                }
            };
            if let (Item::Text(_), false) = (item, is_list) {
                return own
                    .iter()
                    .map(|value| format!("{}: {value}", scalar(name)))
                    .collect();
            }
            let indent = |index| {
                if !is_list {
                    "  "
                } else if index == 0 {
                    "  - "
                } else {
                    "    "
                }
            };
            lines.extend(
                own.iter()
                    .enumerate()
                    .map(|(index, line)| format!("{}{line}", indent(index))),
            );
        }
        if !lines.is_empty() {
            lines.insert(0, format!("{}:", scalar(name)));
        }
        lines
    }

    fn value(&mut self, path: &str, key: &str, text: &str) -> Option<String> {
        let is_known = self.state.decrypted.0.contains(text) || self.secrets.contains(text);
        let reason = if is_known || looks_secret(key, text) {
            "it is a secret; add it with a secretKeyRef"
        } else if !key.split('.').all(attributes::is_name) {
            "its name is not in upper case"
        } else {
            let warning =
                format!("check {path}.{key}: it has an id, which means another object in another cloud");
            if has_id(key, text) {
                self.export.warnings.push(warning);
            }
            let is_quoted = attributes::must_be_text(key.rsplit('.').next().unwrap_or(key))
                && text.parse::<i32>().is_ok();
            return Some(if is_quoted {
                format!("\"{text}\"")
            } else {
                scalar(text)
            });
        };
        self.omit(&format!("{path}.{key}"), reason);
        None
    }
}

/// Without what oned would choose again.
fn range_keys(range: &Vector) -> Vector {
    let octets = get(range, "IP")
        .split('.')
        .filter_map(|octet| octet.parse::<u8>().ok());
    let default_mac = octets.fold("02:00".to_owned(), |mac, octet| format!("{mac}:{octet:02x}"));
    let mut keys = range.clone();
    keys.retain(|key, value| match key.as_str() {
        "MAC" => *value != default_mac,
        "SHARED" => value != "NO",
        key => !ranges::DERIVED.contains(&key),
    });
    keys
}

/// A text that Helm and onepod both read as this text.
fn scalar(text: &str) -> String {
    const KEYWORDS: [&str; 11] = [
        "y", "n", "yes", "no", "on", "off", "true", "false", "null", "inf", "nan",
    ];
    let is_number = text.parse::<i32>().is_ok_and(|number| number.to_string() == text);
    let is_word = text.starts_with(|first: char| first.is_ascii_alphabetic() || first == '/')
        && text
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"_-./".contains(&byte))
        && !KEYWORDS.iter().any(|keyword| keyword.eq_ignore_ascii_case(text));
    if is_number || is_word {
        return text.to_owned();
    }
    let escaped = text.chars().map(|character| match character {
        '"' | '\\' => format!("\\{character}"),
        '\n' => "\\n".to_owned(),
        _ if character.is_control() || matches!(character, '\u{2028}' | '\u{2029}' | '\u{feff}') => {
            format!("\\u{:04x}", u32::from(character))
        }
        _ => character.to_string(),
    });
    format!("\"{}\"", escaped.collect::<String>())
}
