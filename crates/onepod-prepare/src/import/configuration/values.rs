//! The values of a configuration file, and those that the operator has changed.

use std::collections::{BTreeMap, BTreeSet};

use oned_conf::{Content, Document};
use onepod_os::error::BoxError;
use onepod_render::read_yaml;
use onepod_settings::vendor::{self, File, Grammar};
use serde_json::{Map, Value, json};

/// The key that tells vectors of the same name apart, such as those of `VM_MAD`.
const SELECTOR: &str = "NAME";

/// Values by their name in the chart, such as `DB/TIMEOUT` and `VM_MAD[NAME=kvm]`.
pub(super) type Values = BTreeMap<String, Value>;

/// All values of a file. A vector that has a name is one value, a map.
pub(super) fn read(file: &File, text: &str) -> Result<Values, BoxError> {
    let mut values = Values::new();
    if file.grammar != Grammar::Attributes {
        let content = read_yaml(text)?;
        add_yaml(&content, "", &mut values);
        return Ok(values);
    }
    let document = Document::parse(text)?;
    for (name, content) in document.attributes() {
        let name = name.to_ascii_uppercase();
        match content {
            Content::Single(value) if vendor::is_repeated(&name) => {
                let all = values.entry(name).or_insert_with(|| json!([]));
                if let Some(all) = all.as_array_mut() {
                    all.push((*value).into());
                }
            }
            // The first one takes effect.
            Content::Single(value) => {
                values.entry(name).or_insert_with(|| (*value).into());
            }
            Content::Vector(keys) => {
                let keys: Map<String, Value> = keys
                    .iter()
                    .rev()
                    .map(|(key, value)| (key.to_ascii_uppercase(), (**value).into()))
                    .collect();
                match keys.get(SELECTOR).and_then(Value::as_str) {
                    Some(selected) => {
                        let name = format!("{name}[{SELECTOR}={selected}]");
                        values.entry(name).or_insert(Value::Object(keys));
                    }
                    None => {
                        for (key, value) in keys {
                            values.entry(format!("{name}/{key}")).or_insert(value);
                        }
                    }
                }
            }
        }
    }
    Ok(values)
}

fn add_yaml(content: &Value, above: &str, values: &mut Values) {
    for (key, value) in content.as_object().into_iter().flatten() {
        let name = format!("{above}{}", key.trim_matches(':'));
        if value.as_object().is_some_and(|map| !map.is_empty()) {
            add_yaml(value, &format!("{name}/"), values);
        } else {
            values.insert(name, value.clone());
        }
    }
}

/// Also finds a key of a named vector, such as `VM_MAD[NAME=kvm]/ARGUMENTS`. Null if there is none.
pub(super) fn get<'a>(values: &'a Values, name: &str) -> &'a Value {
    let in_vector = || {
        name.rsplit_once('/')
            .and_then(|(vector, key)| values.get(vector)?.get(key))
    };
    values.get(name).or_else(in_vector).unwrap_or(&Value::Null)
}

/// The names of the values that differ. A vector that both have is compared key by key.
pub(super) fn changed(own: &Values, default: &Values) -> BTreeSet<String> {
    let names =
        own.keys()
            .chain(default.keys())
            .flat_map(|name| match (get(own, name), get(default, name)) {
                (Value::Object(one), Value::Object(other)) => one
                    .keys()
                    .chain(other.keys())
                    .map(|key| format!("{name}/{key}"))
                    .collect(),
                _ => vec![name.clone()],
            });
    names
        .filter(|name| get(own, name) != get(default, name))
        .collect()
}

/// The attribute and the name of a named vector.
pub(super) fn vector(name: &str) -> Option<(&str, &str)> {
    name.strip_suffix(']')?.split_once("[NAME=")
}
