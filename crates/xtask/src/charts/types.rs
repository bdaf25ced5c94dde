//! The types that `# @schema NAME` in a values.yaml can name. `types.yaml` defines them.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use serde_json::Value;

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Type {
    /// The name in the tables of the README.
    pub(super) words: String,
    /// JSON Schema, draft 7.
    pub(super) schema: Value,
}

#[expect(clippy::expect_used, reason = "the file is compiled in, and a test reads it")]
static TYPES: LazyLock<BTreeMap<String, Type>> =
    LazyLock::new(|| serde_saphyr::from_str(include_str!("types.yaml")).expect("types.yaml must be valid"));

/// Looks up a type by its name; `config` is the schema of onepod's configuration.
pub(super) fn named(name: &str, config: &Value) -> Option<Type> {
    let mut named = TYPES.get(name)?.clone();
    if name == "config" {
        named.schema.clone_from(config);
    }
    Some(named)
}

#[cfg(test)]
mod tests {
    use boon::{Compiler, Schemas};

    use super::*;

    #[derive(Deserialize)]
    struct Samples {
        accepts: Vec<Value>,
        rejects: Vec<Value>,
    }

    #[test]
    fn accepts_valid_values_and_rejects_typing_errors() {
        let mut failures = Vec::new();
        for (name, Samples { accepts, rejects }) in cases::load(include_str!("types/samples.yaml")) {
            let schema = named(&name, &Value::Null).unwrap().schema;
            let mut schemas = Schemas::new();
            let mut compiler = Compiler::new();
            compiler.set_default_draft(boon::Draft::V7);
            compiler.add_resource("file:///definition.json", schema).unwrap();
            let index = compiler.compile("file:///definition.json", &mut schemas).unwrap();
            for value in accepts {
                if schemas.validate(&value, index).is_err() {
                    failures.push(format!("{name} rejects {value}"));
                }
            }
            for value in rejects {
                if schemas.validate(&value, index).is_ok() {
                    failures.push(format!("{name} accepts {value}"));
                }
            }
        }
        assert!(failures.is_empty(), "{}", failures.join("\n"));
    }
}
