//! Values of an earlier version of a chart: the schema accepts them, so that a template can name their successors.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, bail};
use serde::Deserialize;
use serde_json::{Value, json};

/// A value that was renamed or removed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Renamed {
    pub(super) old: Vec<String>,
    /// Its description in the schema.
    pub(super) description: String,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Raw {
    old: String,
    new: Option<String>,
    why: Option<String>,
    /// For the template.
    #[serde(rename = "when")]
    _when: Option<String>,
}

pub(super) fn parse(file: &str, text: &str) -> Result<Vec<Renamed>> {
    let raw: Vec<Raw> = serde_saphyr::from_str(text).with_context(|| file.to_owned())?;
    let mut seen = BTreeSet::new();
    let mut all: Vec<Renamed> = Vec::new();
    for Raw { old, new, why, .. } in raw {
        if old.is_empty() || old.split('.').any(str::is_empty) {
            bail!("{file}: {old:?} is not a valid path of a value");
        }
        if !seen.insert(old.clone()) {
            bail!("{file}: {old} is listed twice");
        }
        let description = match (new, why) {
            (Some(new), None) => format!("Now {new}."),
            (None, Some(why)) => format!("Removed: {}.", why.trim_end_matches('.')),
            _ => bail!("{file}: {old} must have either `new` or `why`"),
        };
        let old = old.split('.').map(str::to_owned).collect();
        all.push(Renamed { old, description });
    }
    Ok(all)
}

/// Adds an old path to a chart's schema.
pub(super) fn accept(schema: &mut Value, renamed: &Renamed) -> Result<(), String> {
    let mut here = schema;
    let Some((last, above)) = renamed.old.split_last() else {
        return Ok(());
    };
    let old = renamed.old.join(".");
    for name in above {
        let Some(properties) = here["properties"].as_object_mut() else {
            return Err(format!("{old}: the value above {name} is not a group"));
        };
        here = properties.entry(name.clone()).or_insert_with(
            || json!({"type": "object", "additionalProperties": false, "deprecated": true, "properties": {}}),
        );
    }
    let Some(properties) = here["properties"].as_object_mut() else {
        return Err(format!("{old}: the value above {last} is not a group"));
    };
    if properties.contains_key(last) {
        return Err(format!("{old} is still declared in values.yaml"));
    }
    properties.insert(
        last.clone(),
        json!({"description": renamed.description, "deprecated": true}),
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn old(path: &str) -> Renamed {
        parse("renamed.yaml", &format!("- {{old: {path}, new: b.c}}"))
            .unwrap()
            .remove(0)
    }

    fn schema() -> Value {
        json!({"properties": {"a": {"type": "object", "additionalProperties": false, "properties": {"b": {"type": "string"}}}}})
    }

    #[test]
    fn accepts_old_paths_only() {
        let mut schema = schema();
        accept(&mut schema, &old("a.x.y")).unwrap();
        accept(&mut schema, &old("a.x.z")).unwrap();
        accept(&mut schema, &old("q")).unwrap();
        let x = &schema["properties"]["a"]["properties"]["x"];
        assert_eq!(x["additionalProperties"], false);
        assert_eq!(
            x["properties"]["y"],
            json!({"description": "Now b.c.", "deprecated": true})
        );
        assert!(x["properties"]["z"].is_object());
        assert!(schema["properties"]["q"].is_object());
    }

    #[test]
    fn rejects_declared_paths_and_paths_inside_a_value() {
        let mut schema = schema();
        for (path, words) in [
            ("a.b", "declared"),
            ("a.b.c", "not a group"),
            ("a.b.c.d", "not a group"),
        ] {
            let error = accept(&mut schema, &old(path)).unwrap_err();
            assert!(error.contains(words), "{path}: {error}");
        }
    }

    #[test]
    fn rejects_invalid_entries() {
        for (text, words) in [
            ("- {old: a}", "either `new` or `why`"),
            ("- {old: a, new: b, why: c}", "either `new` or `why`"),
            ("- {old: a, nwe: b}", "renamed.yaml"),
            ("- {old: a..b, new: c}", "not a valid path"),
            ("- {old: a, new: b}\n- {old: a, new: c}", "twice"),
        ] {
            let error = format!("{:#}", parse("renamed.yaml", text).unwrap_err());
            assert!(error.contains(words), "{text}: {error}");
        }
        let gone = parse("renamed.yaml", "- {old: a, why: the proxy is gone.}").unwrap();
        assert_eq!(gone[0].description, "Removed: the proxy is gone.");
    }
}
