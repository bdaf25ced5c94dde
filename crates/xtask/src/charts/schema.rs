//! The JSON Schema of a chart's values: draft 7, which Helm 3, Helm 4 and editors support.
//!
//! Unknown names are errors except below `global`, which all charts of a release share, below the name of a dependency, which has
//! its own schema, and in maps whose type allows them.

use serde_json::{Map, Value, json};

use super::renamed::accept;
use super::values::{Content, Entry, Rule};
use super::{Chart, Finding, dotted, types};

#[derive(Clone, Copy)]
enum Names {
    /// Only the declared names are valid.
    Known,
    Open,
}

pub(super) fn schema(chart: &Chart, charts: &[Chart], config: &Value) -> Result<Value, Vec<Finding>> {
    let mut builder = Builder {
        file: chart.values_file(),
        config,
        findings: Vec::new(),
    };
    let mut properties = Map::new();
    for entry in chart.values.sections.iter().flat_map(|section| &section.entries) {
        let name = entry.path.concat();
        let names = if name == "global" || chart.dependencies.contains(&name) {
            Names::Open
        } else {
            Names::Known
        };
        properties.insert(name, builder.entry(entry, names));
    }
    properties
        .entry("global")
        .or_insert_with(|| json!({"type": "object"}));
    properties.entry("enabled").or_insert_with(|| {
        json!({"type": "boolean", "description": "For charts that have this one as a dependency: their condition."})
    });
    let mut schema = json!({
        "$schema": "http://json-schema.org/draft-07/schema#",
        "title": format!("Values of the {} chart", chart.name),
        "type": "object",
        "additionalProperties": false,
        "properties": properties,
    });
    for (file, renamed) in renamed(chart, charts) {
        if let Err(why) = accept(&mut schema, &renamed) {
            builder.findings.push(Finding::new(&file, 1, why));
        }
    }
    if builder.findings.is_empty() {
        Ok(schema)
    } else {
        Err(builder.findings)
    }
}

/// The chart's old names, including those that a parent chart lists: Helm validates the dependency first.
fn renamed(chart: &Chart, charts: &[Chart]) -> Vec<(String, super::Renamed)> {
    let mut all = Vec::new();
    for other in charts {
        let file = format!("{}/renamed.yaml", other.shown);
        for renamed in &other.renamed {
            if other.name == chart.name {
                all.push((file.clone(), renamed.clone()));
            } else if other.dependencies.contains(&chart.name)
                && renamed.old.len() > 1
                && renamed.old.first() == Some(&chart.name)
            {
                let mut renamed = renamed.clone();
                renamed.old.remove(0);
                all.push((file.clone(), renamed));
            }
        }
    }
    all
}

struct Builder<'a> {
    file: String,
    config: &'a Value,
    findings: Vec<Finding>,
}

impl Builder<'_> {
    fn entry(&mut self, entry: &Entry, names: Names) -> Value {
        let mut schema = match &entry.content {
            Content::Group(inner) => {
                let properties: Map<String, Value> = inner
                    .iter()
                    .filter_map(|entry| Some((entry.path.last()?.clone(), self.entry(entry, names))))
                    .collect();
                match names {
                    Names::Known => {
                        json!({"type": "object", "additionalProperties": false, "properties": properties})
                    }
                    Names::Open => json!({"type": "object", "properties": properties}),
                }
            }
            Content::Single => self.single(entry),
        };
        if !entry.notes.text.is_empty() {
            schema["description"] = json!(entry.notes.text);
        }
        schema
    }

    fn single(&mut self, entry: &Entry) -> Value {
        let mut schema = None;
        for (line, rule) in &entry.notes.rules {
            let Rule::Named(name) = rule else { continue };
            match (&schema, types::named(name, self.config)) {
                (_, None) => {
                    self.error(
                        *line,
                        format!(
                            "@schema {name}: there is no such type in crates/xtask/src/charts/types.yaml"
                        ),
                    );
                }
                (Some(_), Some(_)) => {
                    self.error(
                        *line,
                        format!("{} must have one type, not two", dotted(&entry.path)),
                    );
                }
                (None, Some(named)) => schema = Some(named.schema),
            }
        }
        let mut schema = schema.unwrap_or_else(|| self.inferred(entry));
        for (_, rule) in &entry.notes.rules {
            if let (Rule::Merged(more), Some(fields)) = (rule, schema.as_object_mut()) {
                fields.extend(more.clone());
            }
        }
        if entry.default.is_null() {
            allow_null(&mut schema, &entry.default);
        }
        schema
    }

    /// Infers the type from the default.
    fn inferred(&mut self, entry: &Entry) -> Value {
        match &entry.default {
            Value::Bool(_) => json!({"type": "boolean"}),
            Value::Number(number) if number.is_f64() => json!({"type": "number"}),
            Value::Number(_) => json!({"type": "integer"}),
            Value::String(_) => json!({"type": "string"}),
            Value::Array(items) => match items_type(items) {
                Some(items) => json!({"type": "array", "items": {"type": items}}),
                None => self.unknown(entry, json!({"type": "array"}), "an empty list or a list of maps"),
            },
            Value::Object(_) => self.unknown(entry, json!({"type": "object"}), "an empty map"),
            Value::Null => self.unknown(entry, json!({}), "null"),
        }
    }

    fn unknown(&mut self, entry: &Entry, schema: Value, default: &str) -> Value {
        if entry.notes.rules.is_empty() {
            self.error(
                entry.line,
                format!(
                    "{} is {default} by default, which does not tell its type: add `# @schema NAME` or `# @schema {{…}}` above it",
                    dotted(&entry.path)
                ),
            );
        }
        schema
    }

    fn error(&mut self, line: usize, text: impl Into<String>) {
        self.findings.push(Finding::new(&self.file, line, text));
    }
}

/// The type that all items of a list have.
fn items_type(items: &[Value]) -> Option<&'static str> {
    let kind = |item: &Value| match item {
        Value::Bool(_) => Some("boolean"),
        Value::String(_) => Some("string"),
        Value::Number(number) if !number.is_f64() => Some("integer"),
        _ => None,
    };
    let first = kind(items.first()?)?;
    items
        .iter()
        .all(|item| kind(item) == Some(first))
        .then_some(first)
}

/// Allows null for a value, and for whatever its default contains. Helm removes a null together with the default that it overrides, but
/// `--reuse-values` passes it on to the next upgrade, where no default is left.
pub(super) fn allow_null(schema: &mut Value, default: &Value) {
    if let Some(kind) = schema.get_mut("type").filter(|kind| kind.is_string()) {
        *kind = json!([kind]);
    }
    for (field, null) in [("type", json!("null")), ("enum", Value::Null)] {
        let list = schema.get_mut(field).and_then(Value::as_array_mut);
        if let Some(list) = list.filter(|list| !list.contains(&null)) {
            list.push(null);
        }
    }
    for (name, inner) in default.as_object().into_iter().flatten() {
        let is_named = schema
            .get("properties")
            .is_some_and(|properties| properties.get(name).is_some());
        let place = if is_named {
            schema["properties"].get_mut(name)
        } else {
            schema.get_mut("additionalProperties")
        };
        if let Some(place) = place.filter(|place| place.is_object()) {
            allow_null(place, inner);
        }
    }
}

#[cfg(test)]
pub(super) mod tests;
