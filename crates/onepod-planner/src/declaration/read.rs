//! From YAML to a declaration. Keys in upper case are OpenNebula's attributes, the others are options.

use std::collections::BTreeSet;

use onepod_os::error::{BoxError, fail};
use onepod_settings::blanks;
use onepod_settings::overrides::document::yaml_error;
use onepod_settings::table::nearest_of;
use serde_json::{Map, Value};

use super::{Declaration, Problem, ignored, numbers, units};
use crate::Kind;
use crate::attributes::{self, Item, Vector, yes_or_no};
use crate::declared::{Declared, Range, Wanted};

/// Helm keeps 53 bits of a number.
const MAX_EXACT_NUMBER: f64 = 9_007_199_254_740_991.0;

/// Enough for a file of the largest size, and a limit for aliases.
const MAX_NODES: usize = 1_000_000;

type SecretSource<'a> = &'a dyn Fn(&str, &str) -> Result<String, String>;

/// What could be read, and the problems of the rest.
pub(super) fn document(yaml: &str, secret: SecretSource<'_>) -> (Declaration, Vec<Problem>) {
    let mut reader = Reader {
        secret,
        numbers: numbers::in_document(yaml),
        declaration: Declaration::default(),
        problems: Vec::new(),
    };
    let parse = |is_as_typed| {
        let budget = serde_saphyr::budget! {
            max_nodes: MAX_NODES, max_events: 2 * MAX_NODES, max_aliases: MAX_NODES, max_merge_keys: MAX_NODES,
            enforce_alias_anchor_ratio: false,
        };
        let options = serde_saphyr::options! {
            leading_zero_numbers_as_strings: is_as_typed, legacy_octal_numbers: !is_as_typed, budget: budget,
        };
        serde_saphyr::from_str_with_options::<Value>(yaml, options)
    };
    match parse(true) {
        Ok(values) => match values.get("cloud") {
            Some(cloud) => {
                if reader
                    .numbers
                    .iter()
                    .any(|digits| digits.len() > 1 && digits.starts_with('0'))
                    && let Ok(of_helm) = parse(false)
                {
                    reader.compare("cloud", cloud, &of_helm["cloud"]);
                }
                reader.sections(cloud);
                if let Some(blank) = blanks::in_keys(&values) {
                    reader.declaration.warnings.push(format!("cloud: {blank}"));
                }
            }
            None => reader.refuse("cloud", "the file must have this key, as Helm's values do"),
        },
        Err(error) => reader.refuse(
            "cloud",
            format!("not valid YAML: {}", yaml_error(&error.to_string())),
        ),
    }
    if !reader.problems.is_empty()
        && let Some(blank) = blanks::in_syntax(yaml)
    {
        reader.problems.push(Problem::new("cloud", blank));
    }
    (reader.declaration, reader.problems)
}

struct Reader<'a> {
    secret: SecretSource<'a>,
    numbers: BTreeSet<&'a str>,
    declaration: Declaration,
    problems: Vec<Problem>,
}

impl Reader<'_> {
    fn refuse(&mut self, path: &str, message: impl Into<String>) {
        if self.problems.iter().all(|problem| problem.path != path) {
            self.problems.push(Problem::new(path, message));
        }
    }

    fn warn(&mut self, path: &str, message: &str) {
        self.declaration.warnings.push(format!("{path} {message}"));
    }

    /// Whether a key is null to take it back. `{VLAN_TAGGED_ID: 100,200}` has the key 200 without a value.
    fn is_unset(&mut self, path: &str, key: &str, value: &Value) -> bool {
        let is_word = key
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        let is_unset = value.is_null();
        if is_unset && (!is_word || key.parse::<u64>().is_ok()) {
            self.warn(
                path,
                "has no value, and is ignored. Inside { }, put a text with commas in quotes",
            );
        }
        is_unset
    }

    /// Notes each value that Helm would read as another one than is typed.
    fn compare(&mut self, path: &str, typed: &Value, of_helm: &Value) {
        match typed {
            Value::Object(map) => map
                .iter()
                .for_each(|(key, value)| self.compare(&format!("{path}.{key}"), value, &of_helm[key])),
            Value::Array(_) => items(path, typed)
                .zip(0..)
                .for_each(|((path, item), index)| self.compare(&path, item, &of_helm[index])),
            _ if typed == of_helm => {}
            _ => {
                let message = format!(
                    "Helm reads {typed} as the number {of_helm}: put it in quotes, or remove the zeros in front"
                );
                self.declaration.misread_by_helm.push(Problem::new(path, message));
            }
        }
    }

    fn checked<T>(&mut self, path: &str, result: Result<T, impl ToString>) -> Option<T> {
        result.map_err(|error| self.refuse(path, error.to_string())).ok()
    }

    /// The entries of a map with their paths. Null is an empty map.
    fn entries<'v>(&mut self, path: &str, value: &'v Value) -> Vec<(String, &'v str, &'v Value)> {
        if !value.is_object() && !value.is_null() {
            self.refuse(path, "must be a map, such as {NAME: value} or {}");
        }
        let entries = value.as_object().into_iter().flatten();
        entries
            .map(|(key, value)| (format!("{path}.{key}"), key.as_str(), value))
            .collect()
    }

    fn sections(&mut self, cloud: &Value) {
        let mut nulls = Vec::new();
        for (path, section, objects) in self.entries("cloud", cloud) {
            let Some(kind) = Kind::IN_ORDER.into_iter().find(|kind| kind.section() == section) else {
                self.refuse(
                    &path,
                    format!("must be one of {}", Kind::IN_ORDER.map(Kind::section).join(", ")),
                );
                continue;
            };
            for (path, name, object) in self.entries(&path, objects) {
                if object.is_null() {
                    nulls.push((kind, name.to_owned()));
                    continue;
                }
                let declared = self.object(kind, &path, object);
                self.declaration.objects.insert((kind, name.to_owned()), declared);
            }
        }
        self.null_objects(nulls);
    }

    /// A later file of values takes an object back with null. But `developers:` is null too, and is meant if another object needs it.
    fn null_objects(&mut self, nulls: Vec<(Kind, String)>) {
        let objects = self.declaration.objects.iter();
        let needed: BTreeSet<_> = objects
            .flat_map(|((kind, _), declared)| declared.references(*kind))
            .filter(|to| to.owner.is_none() && !to.kind.built_in().contains(&to.name))
            .map(|to| (to.kind, to.name.to_owned()))
            .collect();
        for (kind, name) in nulls {
            let path = kind.path(&name);
            let key = (kind, name);
            if needed.contains(&key) {
                self.warn(
                    &path,
                    "is null, and declared only because another object names it: write {}",
                );
                self.declaration.objects.insert(key, Declared::default());
            } else {
                self.warn(&path, "is null, and so not declared. To declare it, write {}");
            }
        }
    }

    fn object(&mut self, kind: Kind, path: &str, object: &Value) -> Declared {
        let is_absent = self.is_absent(path, object);
        let mut declared = Declared {
            is_absent,
            ..Declared::default()
        };
        for (path, key, value) in self.entries(path, object) {
            // Of an absent object only the owner counts, so its Secrets may be gone.
            if key == "ensure" || is_absent && key != "owner" || self.is_unset(&path, key, value) {
                continue;
            }
            if kind.has_option(key) {
                self.option(kind, &path, key, value, &mut declared);
            } else if !attributes::is_name(key) {
                self.refuse(&path, unknown_key(key, kind.options()));
            } else if kind.is_derived(key) {
                self.refuse(&path, "OpenNebula sets this attribute itself: remove it");
            } else if (kind, key) == (Kind::Network, "AR") {
                declared.ranges = items(&path, value)
                    .map(|(path, range)| self.range(&path, range))
                    .collect();
            } else if let Some(wanted) = self.attribute(&path, key, value) {
                declared.attributes.insert(key.to_owned(), wanted);
            }
        }
        for (key, message) in units::convert(kind, &mut declared, &self.declaration.secrets) {
            self.warn(&format!("{path}.{key}"), &format!("is not converted: {message}"));
        }
        for name in declared.attributes.keys() {
            if let Some(message) = ignored::check(kind, name, &declared) {
                self.warn(&format!("{path}.{name}"), &message);
            }
        }
        if kind == Kind::Template {
            self.check_context(path, &mut declared);
        }
        declared
    }

    /// An earlier release may have run with such a template, so it holds up no other object.
    fn check_context(&mut self, path: &str, template: &mut Declared) {
        for alteration in super::context::check(template, &self.declaration.secrets) {
            if alteration.harms_secret && template.altered_secret.is_none() {
                template.altered_secret = Some(format!("{} {}", alteration.path, alteration.message));
            } else {
                self.warn(&format!("{path}.{}", alteration.path), &alteration.message);
            }
        }
    }

    fn is_absent(&mut self, path: &str, object: &Value) -> bool {
        let ensure = &object["ensure"];
        if !ensure.is_null() && ensure != "absent" && ensure != "present" {
            self.refuse(&format!("{path}.ensure"), "must be present or absent");
        }
        ensure == "absent"
    }

    fn option(&mut self, kind: Kind, path: &str, key: &str, value: &Value, declared: &mut Declared) {
        match key {
            "clusters" | "groups" | "vdcs" | "hosts" | "datastores" | "networks" | "adminOf" | "create"
            | "held" => {
                let names = items(path, value).filter_map(|(path, name)| self.checked(&path, scalar(name)));
                if key == kind.parent_key() {
                    declared.parents = Some(names.collect());
                } else {
                    declared.lists.insert(key.to_owned(), names.collect());
                }
            }
            "id" => {
                let id = scalar(value).and_then(|id| id.parse().map_err(|_| "must be a whole number"));
                declared.id = self.checked(path, id);
            }
            "permissions" => declared.permissions = self.checked(path, permissions(value)),
            "password" if secret_reference(value).is_none() => {
                self.refuse(
                    path,
                    "must come from a Secret: {secretKeyRef: {name: SECRET, key: KEY}}",
                );
            }
            "password" => declared.password = self.text(path, value),
            "renamedFrom" => declared.renamed_from = self.checked(path, scalar(value)),
            "owner" => declared.owner = self.checked(path, scalar(value)),
            "group" => declared.group = self.checked(path, scalar(value)),
            "app" => declared.app = self.checked(path, scalar(value)),
            "marketplace" => declared.marketplace = self.checked(path, scalar(value)),
            "driver" => declared.driver = self.checked(path, scalar(value)),
            "cluster" | "datastore" => {
                declared.parents = self.checked(path, scalar(value)).map(|name| vec![name]);
            }
            _ => self.refuse(
                path,
                "is in Kind::options, but Reader::option does not read it: report this bug",
            ),
        }
    }

    fn attribute(&mut self, path: &str, name: &str, value: &Value) -> Option<Wanted> {
        let is_vector = |value: &Value| value.is_object() && secret_reference(value).is_none();
        if is_vector(value) && !attributes::is_device(name) {
            return Some(Wanted::Keys(self.vector(path, value, &[])));
        }
        if value
            .as_array()
            .is_some_and(|list| list.len() > 1 && !list.iter().any(is_vector))
        {
            if attributes::separator(name).is_some() {
                return Some(Wanted::Exactly(vec![Item::Text(self.text(path, value)?)]));
            }
            self.warn(
                path,
                "has several values. OpenNebula stores all of them, but uses only the first one itself",
            );
        }
        let mut all = Vec::new();
        for (path, item) in items(path, value) {
            if is_vector(item) {
                all.push(Item::Vector(attributes::merged(
                    &Vector::new(),
                    &self.vector(&path, item, &[]),
                )));
            } else {
                all.extend(
                    Some(self.text(&path, item)?)
                        .filter(|text| !text.is_empty())
                        .map(Item::Text),
                );
            }
        }
        Some(Wanted::Exactly(all))
    }

    fn range(&mut self, path: &str, range: &Value) -> Range {
        Range {
            is_absent: self.is_absent(path, range),
            keys: self.vector(path, range, &["ensure"]),
        }
    }

    fn vector(&mut self, path: &str, value: &Value, options: &[&str]) -> Vector {
        let mut vector = Vector::new();
        for (path, key, value) in self.entries(path, value) {
            if self.is_unset(&path, key, value) || options.contains(&key) {
                continue;
            }
            if attributes::is_name(key) {
                vector.extend(self.text(&path, value).map(|text| (key.to_owned(), text)));
            } else {
                self.refuse(&path, unknown_key(key, options));
            }
        }
        vector
    }

    /// A value as oned will store it.
    fn text(&mut self, path: &str, value: &Value) -> Option<String> {
        let key = path.rsplit('.').next().unwrap_or(path);
        if let (true, Some(separator)) = (value.is_array(), attributes::separator(key)) {
            let texts: Option<Vec<_>> = items(path, value)
                .map(|(path, item)| self.text(&path, item))
                .collect();
            return Some(texts?.join(separator));
        }
        if let Some(notation) = numbers::Notation::of(path).filter(|_| value.is_number()) {
            let digits = value.to_string();
            let advice = "YAML reads 0300 and 0x10de as other numbers";
            if self.numbers.contains(digits.as_str()) && notation.allows(&digits) {
                self.warn(
                    path,
                    &format!("is the number {digits}. Check it, and put it in quotes: {advice}"),
                );
            } else {
                self.warn(
                    path,
                    &format!("must be in quotes: {advice}, and this value as {digits}"),
                );
            }
        }
        let Some(reference) = secret_reference(value) else {
            let text = self.checked(path, scalar(value))?;
            return self.checked(path, as_stored(&text));
        };
        let part = |name| {
            reference
                .get(name)
                .and_then(|part| scalar(part).ok())
                .filter(|part| is_file_name(part))
        };
        let text = match (part("name"), part("key"), reference.len()) {
            (Some(name), Some(key), 2) => {
                let text = (self.secret)(&name, &key);
                match as_stored(&self.checked(path, text)?) {
                    Ok(text) if text.is_empty() => fail(format!(
                        "the key {key} of Secret {name} is empty: give it a value"
                    )),
                    stored => stored,
                }
            }
            _ => {
                fail("must be {secretKeyRef: {name: SECRET, key: KEY}}, with letters, digits and ._- in both")
            }
        };
        let text = self.checked(path, text)?;
        self.declaration.secrets.0.insert(text.clone());
        Some(text)
    }
}

/// The items of a list with their paths. Anything else is a list of one.
fn items<'v>(path: &str, value: &'v Value) -> impl Iterator<Item = (String, &'v Value)> + use<'v> {
    let all: Vec<_> = match value.as_array() {
        Some(list) => list
            .iter()
            .enumerate()
            .map(|(index, item)| (format!("{path}[{index}]"), item))
            .collect(),
        None => vec![(path.to_owned(), value)],
    };
    all.into_iter()
}

fn secret_reference(value: &Value) -> Option<&Map<String, Value>> {
    value
        .as_object()
        .filter(|map| map.len() == 1)?
        .get("secretKeyRef")?
        .as_object()
}

fn is_file_name(name: &str) -> bool {
    !matches!(name, "" | ".")
        && !name.starts_with("..")
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}

fn scalar(value: &Value) -> Result<String, &'static str> {
    match value {
        Value::String(text) => Ok(text.clone()),
        // YAML makes booleans of OpenNebula's YES and NO.
        Value::Bool(is) => Ok(yes_or_no(*is).to_owned()),
        Value::Number(number) => match number.as_f64().filter(|number| number.abs() <= MAX_EXACT_NUMBER) {
            Some(number) => Ok(number.to_string()),
            None => Err("is a number with more digits than Helm keeps: put it in quotes"),
        },
        _ => Err("must be a single value, not a list or a map"),
    }
}

/// oned trims values, and keeps them in CDATA sections without escaping their end.
fn as_stored(text: &str) -> Result<String, BoxError> {
    let is_refused =
        |c: &char| c.is_ascii_control() && !"\t\n\r\x7f".contains(*c) || matches!(c, '\u{fffe}'..);
    if text.contains("]]>") {
        return fail("OpenNebula cannot store \"]]>\": encode the text, as for START_SCRIPT_BASE64");
    }
    if let Some(character) = text.chars().find(is_refused) {
        let code = u32::from(character);
        return fail(format!(
            "OpenNebula's API cannot carry the character U+{code:04X}: remove it"
        ));
    }
    Ok(text
        .replace("\r\n", "\n")
        .replace('\r', "\n")
        .trim_ascii()
        .to_owned())
}

fn permissions(value: &Value) -> Result<String, &'static str> {
    let Some(text) = value.as_str() else {
        return Err("must be in quotes, such as \"640\": YAML reads 0640 as 416");
    };
    // Without quotes, Helm would have made another number of it.
    if text.len() != 3 || !text.bytes().all(|digit| (b'0'..=b'7').contains(&digit)) {
        return Err("must be three octal digits in quotes, such as \"640\"");
    }
    Ok(text.to_owned())
}

fn unknown_key(key: &str, options: &[&str]) -> String {
    let upper = key.to_ascii_uppercase();
    match nearest_of(key, options) {
        _ if key.starts_with(|first: char| first.is_ascii_digit()) => {
            "is no key: inside { }, put a text with commas in quotes".to_owned()
        }
        Some(option) => format!("there is no such option: did you mean {option}?"),
        None if options.is_empty() && attributes::is_name(&upper) => {
            format!("attributes are in upper case: write {upper}")
        }
        None if options.is_empty() => {
            "the name of an attribute must have only A to Z, digits and _".to_owned()
        }
        None => format!(
            "must be an attribute of OpenNebula in upper case, or one of {}",
            options.join(", ")
        ),
    }
}
