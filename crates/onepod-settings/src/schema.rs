//! JSON Schema of the file that `ONEPOD_CONFIG` names: its sections, the form of names, and the keys that onepod decides.
//!
//! It accepts all that onepod accepts. Which keys a release has and what type they are is not in it: onepod reads that from the
//! files of the image that runs.

use serde_json::{Map, Value, json};

use super::vendor::{FILES, File, Grammar, decided};

/// The schema, draft 2020-12.
pub fn schema() -> Value {
    let mut sections: Map<String, Value> = FILES
        .iter()
        .map(|file| (file.section.to_owned(), section(file)))
        .collect();
    sections.insert(crate::overrides::AUTH_SECTION.to_owned(), auth());
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "$id": "https://github.com/pablodelarco/opennebula-kubernetes/onepod-config.schema.json",
        "title": "Values for OpenNebula's configuration files (ONEPOD_CONFIG)",
        "type": ["object", "null"],
        "additionalProperties": false,
        "properties": sections,
    })
}

/// Logins by LDAP and SAML.
fn auth() -> Value {
    let entries = json!({"type": "object", "minProperties": 1, "additionalProperties": {"type": "object"}});
    let choice = json!({"type": ["array", "null"]});
    let driver = |properties: Value| json!({"type": ["object", "null"], "additionalProperties": false, "properties": properties});
    driver(json!({
        "default": {"enum": ["", "ldap", "saml", "none"]},
        "ldap": driver(json!({"servers": entries, "order": choice, "match_user_regex": choice})),
        "saml": driver(json!({
            "sp_entity_id": {"type": "string"}, "acs_url": {"type": "string"}, "providers": entries,
        })),
    }))
}

fn section(file: &File) -> Value {
    let mut schema = names(file.grammar);
    let decided =
        decided().filter(|(section, key, _)| *section == file.section && file.ignored(key).is_none());
    for (_, key, reason) in decided {
        // No value equals the text, and validators show it; `not` would leave the reason out.
        let refused = json!({"const": format!("(cannot be set here: {reason})")});
        if let Some((group, name)) = key.split_once('/') {
            let group = &mut schema["patternProperties"][spellings(file.grammar, group)];
            if group.is_null() {
                *group = group_of(file.grammar);
            }
            group["patternProperties"][spellings(file.grammar, name)] = refused.clone();
        }
        schema["patternProperties"][spellings(file.grammar, key)] = refused;
    }
    schema["type"] = json!(["object", "null"]);
    schema
}

/// A pattern for a key in any case, or with the colons of symbols.
fn spellings(grammar: Grammar, key: &str) -> String {
    if grammar != Grammar::Attributes {
        return format!("^:?{}$", key.replace('/', "/:?"));
    }
    let letters = key
        .chars()
        .flat_map(|letter| ['[', letter, letter.to_ascii_lowercase(), ']']);
    format!(
        "^{}$",
        letters
            .collect::<String>()
            .replace("[//]", "/")
            .replace("[__]", "_")
    )
}

/// Letters, digits and underscores, and the selection of one of several vectors.
const NAME: &str = "[A-Za-z0-9_]+";
const SELECTION: &str = "\\[[A-Za-z0-9_]+=.*\\]";

/// Names at the top of a file.
fn names(grammar: Grammar) -> Value {
    if grammar != Grammar::Attributes {
        return json!({});
    }
    let single = json!({"type": ["string", "number", "boolean", "array"]});
    let mut any = group_of(grammar);
    any["type"] = json!(["string", "number", "boolean", "array", "object"]);
    json!({
        "additionalProperties": false,
        "patternProperties": {
            format!("^{NAME}$"): any,
            format!("^{NAME}({SELECTION})?/{NAME}[-+]?$"): single,
            format!("^{NAME}[-+]$"): single,
            format!("^{NAME}{SELECTION}$"): group_of(grammar),
        },
    })
}

/// A vector, or a map of YAML keys.
fn group_of(grammar: Grammar) -> Value {
    let mut schema = json!({"type": "object", "minProperties": 1});
    if grammar == Grammar::Attributes {
        schema["additionalProperties"] = json!(false);
        schema["patternProperties"] = json!({
            format!("^{NAME}[-+]?$"): {"type": ["string", "number", "boolean", "array"], "minItems": 1},
        });
    }
    schema
}

#[cfg(test)]
mod tests {
    use boon::{Compiler, Draft, Schemas};

    use super::*;
    use crate::overrides::Overrides;

    #[test]
    fn accepts_and_refuses_what_onepod_does() {
        #[derive(serde::Deserialize)]
        struct Case {
            config: String,
            is_valid: bool,
        }
        let mut schemas = Schemas::new();
        let mut compiler = Compiler::new();
        compiler.set_default_draft(Draft::V2020_12);
        compiler.add_resource("file:///config.json", schema()).unwrap();
        // Compiling validates the schema itself.
        let index = compiler.compile("file:///config.json", &mut schemas).unwrap();
        cases::check(include_str!("schema/configurations.yaml"), |case: Case| {
            let config: Value = case.config.parse().unwrap();
            let validated = schemas.validate(&config, index).is_ok();
            assert_eq!(validated, case.is_valid, "schema: {config}");
            let parsed = Overrides::parse(&config.to_string()).is_ok();
            assert_eq!(parsed, case.is_valid, "onepod: {config}");
        });
    }
}
