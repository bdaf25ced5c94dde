//! What the file of the installed release says about its keys: which there are, and what type their values have.
//!
//! A key is known if the file has it, as a value or as a commented-out sample, or if a comment describes it. The values and
//! samples show its type: 15 is a number, `YES` a switch, `http://localhost:2633/RPC2` a URL. An empty value shows nothing.

use std::collections::BTreeMap;

use oned_conf::{Content, Document};
use onepod_os::error::{BoxError, fail};
use onepod_settings::overrides::{HIDDEN, Override, decimal, mask};
use onepod_settings::switch;
use onepod_settings::table::nearest_of;
use onepod_settings::vendor::{self, File, Grammar};
use serde_json::Value;

use super::{Problem, yaml};

pub(super) struct KnownKeys {
    file: &'static File,
    /// Values and samples by the name of their key, such as `DB/PORT`. Keys that are only described have none.
    samples: BTreeMap<String, Vec<Value>>,
}

impl KnownKeys {
    pub(super) fn read(file: &'static File, text: &str) -> Result<Self, Problem> {
        let samples = match file.grammar {
            Grammar::Attributes => in_attributes(text)?,
            Grammar::Symbols | Grammar::Yaml => in_yaml(text)?,
        };
        Ok(Self { file, samples })
    }

    /// The keys of the maps in a file of examples, such as a map for each server of LDAP.
    pub(super) fn of_entries(file: &'static File, text: &str) -> Result<Self, Problem> {
        let all = Self::read(file, text)?.samples.into_iter();
        let last = |name: String| name.rsplit('/').next().map(str::to_owned).unwrap_or(name);
        // An example does not show what form an address must have: an issuer of SAML can be any URI.
        let as_text = |value: Value| {
            if value.as_str().is_some_and(|text| text.contains("://")) {
                "text".into()
            } else {
                value
            }
        };
        let samples = all
            .map(|(name, values)| (last(name), values.into_iter().map(as_text).collect()))
            .collect();
        Ok(Self { file, samples })
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.samples.contains_key(name)
    }

    /// A warning about a key that is not known.
    pub(super) fn warning(&self, one: &Override, release: &str) -> Option<String> {
        let name = one.place.name();
        let file = self.file;
        let is_known = self.has(&name)
            || self.is_group(&name)
            || file.is_undocumented(&name)
            || file.open_map(&name).is_some();
        if is_known {
            return None;
        }
        let nearest = nearest_of(&name, self.samples.keys());
        let advice = nearest.map_or_else(String::new, |nearest| format!("; did you mean {nearest}?"));
        Some(format!(
            "{} of OpenNebula {release} does not have the key {} (ONEPOD_CONFIG, {}), which is written anyway{advice}",
            file.name(),
            one.place,
            file.section,
        ))
    }

    /// The override with its value as the file writes it. The error says which type the value must have.
    pub(super) fn typed(&self, one: &Override) -> Result<Override, BoxError> {
        let name = one.place.name();
        let grammar = self.file.grammar;
        let is_repeated = grammar == Grammar::Attributes && vendor::is_repeated(&name);
        let samples = self.samples_of(&name);
        if samples.is_empty() && self.is_group(&name) {
            return fail(format!("{} must be a map, {{KEY: value}}", one.place));
        }
        let kinds: Vec<ValueType<'_>> = samples
            .iter()
            .filter_map(|value| ValueType::of(value, grammar))
            .collect();
        // A hidden value stands for a valid one.
        if kinds.is_empty() || is_repeated || one.value == HIDDEN {
            return Ok(one.clone());
        }
        match kinds.iter().find_map(|kind| kind.convert(&one.value, grammar)) {
            Some(value) => Ok(Override { value, ..one.clone() }),
            None => fail(wrong_type(one, &kinds, grammar)),
        }
    }

    /// Whether the name is a vector or a map.
    fn is_group(&self, name: &str) -> bool {
        !self.below(name).is_empty()
    }

    fn below(&self, name: &str) -> Vec<&Value> {
        let group = format!("{name}/");
        let keys = self.samples.range(group.clone()..);
        keys.take_while(|(key, _)| key.starts_with(&group))
            .flat_map(|(_, values)| values)
            .collect()
    }

    /// The values of a key; for a new key in a map of the user's own keys, those of the others.
    fn samples_of(&self, name: &str) -> Vec<&Value> {
        match (self.samples.get(name), self.file.open_map(name)) {
            (Some(values), _) => values.iter().collect(),
            (None, Some(map)) => self.below(map),
            (None, None) => Vec::new(),
        }
    }
}

/// The type that a value in the vendor's file shows.
#[derive(PartialEq)]
enum ValueType<'a> {
    Switch,
    /// 0 stands for costs and factors too, which have decimal places.
    Number {
        is_whole: bool,
    },
    /// The scheme of its URL.
    Url(&'a str),
    List,
    Text(&'a str),
}

impl<'a> ValueType<'a> {
    fn of(sample: &'a Value, grammar: Grammar) -> Option<Self> {
        let text = match sample {
            Value::Bool(_) => return Some(Self::Switch),
            // Without a value, YAML has a list whose items are commented out.
            Value::Array(_) | Value::Null => return Some(Self::List),
            Value::Number(number) => {
                let is_whole = number.as_i64().is_some_and(|number| number != 0);
                return Some(Self::Number { is_whole });
            }
            Value::String(text) if !text.is_empty() => text,
            Value::String(_) | Value::Object(_) => return None,
        };
        let number = (grammar == Grammar::Attributes)
            .then(|| text.parse::<f64>().ok())
            .flatten();
        Some(match (number, text.split_once("://")) {
            (Some(number), _) => Self::Number {
                is_whole: number != 0.0 && !text.contains('.'),
            },
            _ if grammar == Grammar::Attributes && is_yes_or_no(text) => Self::Switch,
            (None, Some((scheme, _))) => Self::Url(scheme),
            _ => Self::Text(text),
        })
    }

    /// The value as the file writes it, if it has this type.
    fn convert(&self, given: &Value, grammar: Grammar) -> Option<Value> {
        let is_yaml = grammar != Grammar::Attributes;
        match (self, given) {
            (Self::Switch, Value::Bool(_)) | (Self::Text(_), Value::String(_)) => Some(given.clone()),
            (Self::Switch, Value::String(text)) if !is_yaml && is_yes_or_no(text) => Some(given.clone()),
            (Self::Switch, Value::String(text)) => switch(text).map(Value::Bool),
            (Self::Number { is_whole }, Value::Number(number)) => {
                (!is_whole || !number.is_f64()).then(|| given.clone())
            }
            (Self::Number { is_whole }, Value::String(text)) => {
                let number: Value = match text.parse::<i64>() {
                    Ok(number) => number.into(),
                    Err(_) if *is_whole => return None,
                    Err(_) => text
                        .parse::<f64>()
                        .ok()
                        .filter(|number| number.is_finite())?
                        .into(),
                };
                Some(if is_yaml { number } else { given.clone() })
            }
            (Self::Url(scheme), Value::String(text)) => {
                let (given_scheme, rest) = text.split_once("://")?;
                let is_same = given_scheme == *scheme
                    || [given_scheme, scheme]
                        .iter()
                        .all(|one| ["http", "https"].contains(one));
                (is_same && !rest.is_empty() && !rest.contains(char::is_whitespace)).then(|| given.clone())
            }
            (Self::List, Value::Array(items)) => {
                let items = items.iter().map(|item| match item {
                    Value::Number(number) => Value::String(decimal(number)),
                    other => other.clone(),
                });
                Some(items.collect())
            }
            // YAML reads 0x0a and, in some versions, 02:00 as numbers, which are not what was written.
            (Self::Text(sample), Value::Number(number)) if !begins_with_digit(sample) => {
                Some(decimal(number).into())
            }
            (Self::Text("true" | "false"), Value::Bool(switch)) => Some(switch.to_string().into()),
            // OpenNebula's own grammar has commas between the words of a list, and options in the arguments of a driver.
            (Self::Text(sample), Value::Array(items)) if !is_yaml && !sample.starts_with('-') => {
                let has_comma = |item: &Value| item.as_str().is_some_and(|item| item.contains(','));
                let one = Override::new(&[], given.clone());
                (!items.iter().any(has_comma)).then(|| one.texts(grammar).join(",").into())
            }
            _ => None,
        }
    }

    fn description(&self, grammar: Grammar) -> String {
        match self {
            Self::Switch if grammar == Grammar::Attributes => "YES or NO".to_owned(),
            Self::Switch => "true or false".to_owned(),
            Self::Number { is_whole: true } => "a whole number".to_owned(),
            Self::Number { is_whole: false } => "a number".to_owned(),
            Self::Url(scheme) => format!("a URL that begins with {scheme}://"),
            Self::List => "a list".to_owned(),
            Self::Text(_) => "text".to_owned(),
        }
    }
}

fn is_yes_or_no(text: &str) -> bool {
    text.eq_ignore_ascii_case("yes") || text.eq_ignore_ascii_case("no")
}

fn begins_with_digit(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_digit())
}

fn wrong_type(one: &Override, kinds: &[ValueType<'_>], grammar: Grammar) -> String {
    let mut expected: Vec<String> = kinds.iter().map(|kind| kind.description(grammar)).collect();
    expected.sort();
    expected.dedup();
    let name = one.place.name();
    let given = match &one.value {
        _ if vendor::is_secret(&name) => "it is not".to_owned(),
        Value::Array(_) => "it is a list".to_owned(),
        Value::String(text) => format!("it is {:?}", mask::without_secrets(text)),
        other => format!("it is {other}"),
    };
    let hint = match &one.value {
        Value::Bool(_) => " (put words such as yes, no, on and off in quotes, or YAML reads a switch)",
        Value::Number(_) if kinds.iter().any(|kind| matches!(kind, ValueType::Text(_))) => {
            " (put it in quotes, or YAML reads a number)"
        }
        _ => "",
    };
    format!(
        "{} must be {}, and {given}{hint}",
        one.place,
        expected.join(" or ")
    )
}

type Samples = BTreeMap<String, Vec<Value>>;

fn in_attributes(text: &str) -> Result<Samples, Problem> {
    let mut found = Samples::new();
    add_attributes(&Document::parse(text)?, &mut found);
    for sample in commented_out(text) {
        if let Ok(document) = Document::parse(sample) {
            add_attributes(&document, &mut found);
        }
    }
    for name in described(text) {
        found.entry(name).or_default();
    }
    Ok(found)
}

fn add_attributes(document: &Document, found: &mut Samples) {
    for (name, content) in document.attributes() {
        let name = name.to_ascii_uppercase();
        match content {
            Content::Single(value) => found.entry(name).or_default().push(Value::from(&*value)),
            Content::Vector(keys) => {
                for (key, value) in keys {
                    let key = format!("{name}/{}", key.to_ascii_uppercase());
                    found.entry(key).or_default().push(Value::from(&*value));
                }
            }
        }
    }
}

/// The texts of comments of the form `NAME = value` and `NAME = [ … ]`.
fn commented_out(text: &str) -> Vec<String> {
    let mut samples: Vec<String> = Vec::new();
    let mut is_open = false;
    for line in text.lines() {
        let Some(comment) = line.trim_start().strip_prefix('#').map(str::trim) else {
            is_open = false;
            continue;
        };
        let assigned = comment
            .split_once('=')
            .filter(|(name, _)| !name.is_empty() && name.trim() == word(comment));
        match (assigned, samples.last_mut()) {
            (_, Some(sample)) if is_open => sample.extend(["\n", comment]),
            (Some((_, value)), _) => {
                samples.push(comment.to_owned());
                is_open = value.trim_start().starts_with('[');
            }
            _ => continue,
        }
        is_open = is_open && !comment.ends_with(']');
    }
    samples
}

/// Names that a comment describes, `name: text` or `- name`; deeper indentation stands for the keys of a vector.
fn described(text: &str) -> Vec<String> {
    let mut above: Vec<(usize, String)> = Vec::new();
    let mut names = Vec::new();
    for line in text.lines() {
        let Some(comment) = line.strip_prefix('#') else {
            above.clear();
            continue;
        };
        let content = comment.trim_start_matches([' ', '-', '*']);
        let name = word(content);
        let rest = content[name.len()..].trim_start();
        if name.is_empty() || !(rest.is_empty() || rest.starts_with(':')) {
            continue;
        }
        let indent = comment.len() - content.len();
        above.retain(|(other, _)| *other < indent);
        above.push((indent, name.to_ascii_uppercase()));
        let path: Vec<&str> = above.iter().map(|(_, name)| name.as_str()).collect();
        names.push(path.join("/"));
    }
    names
}

/// The letters, digits and underscores at the beginning.
fn word(text: &str) -> &str {
    let end = text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    &text[..end.unwrap_or(text.len())]
}

fn in_yaml(text: &str) -> Result<Samples, Problem> {
    let content = yaml::read(text).map_err(|reason| Problem::Yaml {
        setting: "the file".to_owned(),
        reason,
    })?;
    let mut found = Samples::new();
    add_yaml(&content, "", &mut found);
    for line in text.lines().filter(|line| line.trim_start().starts_with('#')) {
        let comment = line.trim_start_matches([' ', '#', ':']);
        let name = word(comment);
        let Some(value) = comment[name.len()..].strip_prefix(':').map(str::trim) else {
            continue;
        };
        // A value with blanks describes the key.
        let sample = (!value.contains(' ')).then(|| serde_saphyr::from_str::<Value>(value).ok());
        found.entry(name.to_owned()).or_insert_with(|| {
            sample
                .flatten()
                .filter(|value| !value.is_null())
                .into_iter()
                .collect()
        });
    }
    Ok(found)
}

fn add_yaml(content: &Value, above: &str, found: &mut Samples) {
    for (key, value) in content.as_object().into_iter().flatten() {
        // OpenNebula 7.0 has `fullViewMode::`.
        let name = format!("{above}{}", key.trim_matches(':'));
        if value.is_object() {
            add_yaml(value, &format!("{name}/"), found);
        } else {
            found.insert(name, vec![value.clone()]);
        }
    }
}

#[cfg(test)]
mod tests {
    use onepod_settings::Overrides;

    use super::*;

    const ONED: &str = include_str!("known/oned.conf");

    const SERVER: &str = include_str!("known/server.conf");

    /// The value that is written, the error, or the warning.
    fn outcome(section: &str, text: &str, entry: &str) -> String {
        let overrides = Overrides::parse(&format!("{section}:\n  {entry}\n")).unwrap();
        let section = overrides.section(section).unwrap();
        let keys = KnownKeys::read(section.file, text).unwrap();
        let one = &section.values[0];
        match (keys.typed(one), keys.warning(one, "7.4.0")) {
            (Err(error), _) => error.to_string(),
            (_, Some(warning)) => warning,
            (Ok(one), None) => one.value.to_string(),
        }
    }

    fn assert_outcomes(section: &str, text: &str, table: &str) {
        #[derive(serde::Deserialize)]
        struct Case {
            entry: String,
            outcome: String,
        }
        cases::check(table, |case: Case| {
            assert_eq!(outcome(section, text, &case.entry), case.outcome);
        });
    }

    #[test]
    fn values_must_have_the_type_of_the_vendors_value() {
        assert_outcomes("oned", ONED, include_str!("known/oned_values.yaml"));
        assert_outcomes("onegate", SERVER, include_str!("known/server_values.yaml"));
    }

    #[test]
    fn unknown_keys_are_warnings_with_the_nearest_name() {
        assert_outcomes("oned", ONED, include_str!("known/unknown_keys.yaml"));
        assert!(outcome("onegate", SERVER, "log/levle: 3").ends_with("did you mean log/level?"));
    }

    /// Reads the files of every release, without our own catalogue of keys to compare with: each value of the file fits itself.
    #[test]
    #[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
    fn the_vendors_own_values_have_their_type() {
        for (release, folder) in fixtures::require_releases() {
            for file in vendor::FILES {
                let Ok(text) = std::fs::read_to_string(folder.join(file.name())) else {
                    continue;
                };
                let keys = KnownKeys::read(file, &text).unwrap();
                assert!(keys.samples.len() > 5, "{} {release}", file.path);
                for (name, values) in &keys.samples {
                    let path: Vec<&str> = name.split('/').collect();
                    for value in values.iter().filter(|value| !value.is_null()) {
                        let one = Override::new(&path, value.clone());
                        let is_vector = path.len() == 1 && keys.is_group(name);
                        assert!(
                            is_vector || keys.typed(&one).is_ok(),
                            "{} {release}: {name} = {value}",
                            file.path
                        );
                    }
                    let shown = ["DB/PASSWD", "token_remote_support"].contains(&name.as_str());
                    assert_eq!(vendor::is_secret(name), shown, "{} {release}: {name}", file.path);
                }
            }
        }
    }

    /// Keys that no line of the file sets, as users write them.
    #[test]
    #[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
    fn keys_in_comments_of_the_vendors_files_are_known() {
        for (release, folder) in fixtures::require_releases() {
            for (section, names) in [
                (
                    "oned",
                    vec![
                        "MANAGER_TIMER",
                        "MAX_CONN",
                        "RPC_LOG",
                        "DB/CONNECTIONS",
                        "DB/ENCODING",
                        "DB/ERRORS_LIMIT",
                        "RAFT_LEADER_HOOK/COMMAND",
                        "IMAGE_ENCRYPTED_ATTR",
                        "QUOTA_VM_ATTRIBUTE",
                        "DEFAULT_AUTH",
                        "ONEGATE_ENDPOINT",
                    ],
                ),
                ("monitord", vec!["MONITORING_INTERVAL_HOST"]),
                ("rank", vec!["DEFAULT_SCHED/RANK"]),
                ("oneflow", vec!["vn_name_template", "vr_name_template"]),
                ("onegate", vec!["ssl_server", "permissions/vm/mine"]),
                ("fireedge", vec!["auth_redirect", "oneks_server"]),
                (
                    "sunstone",
                    vec![
                        "proxy",
                        "token_remote_support",
                        "use_extended_vmpool",
                        "currentTimeZone",
                        "langs/ja",
                    ],
                ),
            ] {
                let file = File::of_section(section).unwrap();
                let text = std::fs::read_to_string(folder.join(file.name())).unwrap();
                let keys = KnownKeys::read(file, &text).unwrap();
                for name in names {
                    let path: Vec<&str> = name.split('/').collect();
                    assert_eq!(
                        keys.warning(&Override::new(&path, "x"), &release),
                        None,
                        "{section}: {name}"
                    );
                }
            }
        }
    }
}
