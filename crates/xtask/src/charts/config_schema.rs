//! The schema of the value `config`: onepod's schema of the file that the value becomes, with the names of the chart's values.
//!
//! `onepod schema` prints it, so that xtask does not depend on onepod.

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use crate::images;
use crate::repo::Repo;
use crate::sh::cmd;

/// onepod's settings, and the chart's values that set them.
const VALUES: [(&str, &str); 8] = [
    ("DB_BACKEND", "mariadb.enabled or externalDatabase.host"),
    (
        "DB_PASSWORD or DB_PASSWORD_FILE",
        "externalDatabase.existingSecret",
    ),
    ("DB_HOST", "externalDatabase.host"),
    ("DB_PORT", "externalDatabase.port"),
    ("DB_USER", "externalDatabase.username or mariadb.auth.username"),
    ("DB_NAME", "externalDatabase.database or mariadb.auth.database"),
    ("OPENNEBULA_HOSTNAME", "opennebula.hostname"),
    ("OPENNEBULA_MONITOR_ADDRESS", "monitord.advertisedAddress"),
];

pub(super) fn read(repo: &Repo) -> Result<Value> {
    let text = cmd(images::program(repo, "onepod")?).arg("schema").read()?;
    adapted(&serde_json::from_str(&text).context("`onepod schema` must print JSON")?)
}

fn adapted(onepod: &Value) -> Result<Value> {
    let mut sections = onepod["properties"]
        .as_object()
        .filter(|sections| !sections.is_empty())
        .context("`onepod schema` has no sections")?
        .clone();
    // The chart's value of this name is not below `config`.
    sections.remove("auth");
    Ok(json!({
        "type": "object",
        "additionalProperties": false,
        "properties": with_values(&json!(sections)),
    }))
}

/// Names the chart's value, where onepod's schema tells to use a setting.
fn with_values(schema: &Value) -> Value {
    match schema {
        Value::Object(fields) => fields
            .iter()
            .map(|(name, field)| (name.clone(), with_values(field)))
            .collect(),
        Value::Array(items) => items.iter().map(with_values).collect(),
        Value::String(text) => {
            let value = VALUES
                .iter()
                .find(|(setting, _)| text.ends_with(&format!(": use {setting})")));
            match value {
                Some((setting, value)) => text
                    .replace(&format!("use {setting}"), &format!("set {value} instead"))
                    .into(),
                None => schema.clone(),
            }
        }
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_name_the_value_of_the_chart() {
        let refused = |reason: &str| json!({"const": format!("(cannot be set here: {reason})")});
        let section = |host: Value| {
            json!({"oned": {"type": ["object", "null"], "properties": {
                "DB": {"properties": {"SERVER": host}},
                "PORT": refused("probes expect this port"),
            }}})
        };
        let onepod = json!({"$id": "x", "properties": section(refused("use DB_HOST"))});
        assert_eq!(
            adapted(&onepod).unwrap(),
            json!({
                "type": "object",
                "additionalProperties": false,
                "properties": section(refused("set externalDatabase.host instead")),
            })
        );
    }

    #[test]
    fn an_answer_without_sections_is_an_error() {
        assert!(adapted(&json!({"properties": {}})).is_err());
    }
}
