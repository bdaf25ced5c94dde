//! Sorts the findings of a check for the operator, and makes values from them that can be pasted.

use clap::ValueEnum as _;
use onepod_os::error::{BoxError, Explain as _};
use onepod_prepare::import::{Assessment, Finding, Topic, Weight};
use onepod_settings::overrides::is_yaml_keyword;
use serde_json::Value;

#[derive(Debug)]
pub(crate) struct Report {
    pub(crate) text: String,
    /// YAML with whole top-level keys, because Helm takes only the last of two keys with one name.
    pub(crate) values: String,
    pub(crate) is_blocked: bool,
}

impl Report {
    /// `given` are the operator's values.
    pub(crate) fn new(assessment: &Assessment, ignored: &[Topic], given: &Value) -> Result<Self, BoxError> {
        let [mut blocking, mut accepted, mut automatic, mut later] = [const { Vec::new() }; 4];
        let mut values = Value::Null;
        for finding in &assessment.findings {
            let text = finding.text.clone();
            match finding.weight {
                Weight::Automatic => automatic.push(text),
                Weight::Later => later.push(text),
                Weight::Blocking(topic) if ignored.contains(&topic) => accepted.push(text),
                Weight::Blocking(topic) => {
                    let name = topic.to_possible_value().map(|value| value.get_name().to_owned());
                    let has_values = add_values(&mut values, &finding.values, given);
                    let pointer = if has_values {
                        " The values below settle this."
                    } else {
                        ""
                    };
                    blocking.push(format!("[{}] {text}{pointer}", name.unwrap_or_default()));
                }
                _ => blocking.push(text),
            }
        }
        let mut lines = vec![format!("\nThe old cloud has {}.", assessment.summary)];
        for (heading, texts) in [
            ("The move settles this itself:", &automatic),
            ("To know, or to do after the move:", &later),
            ("Accepted with --ignore:", &accepted),
            ("This blocks the move:", &blocking),
        ] {
            if !texts.is_empty() {
                lines.push(format!("\n{heading}"));
                lines.extend(texts.iter().map(|text| format!("- {}", text.replace('\n', " "))));
            }
        }
        lines.push(if blocking.is_empty() {
            "\nNothing blocks the move.".to_owned()
        } else {
            "\nSettle that, and run the command again. To accept a finding instead, give its name to --ignore.".to_owned()
        });
        if !values.is_null() {
            lines.push("Put these keys into your values. Each includes what your values have under that key, and replaces it:\n".to_owned());
        }
        Ok(Self {
            text: lines.join("\n"),
            values: if values.is_null() {
                String::new()
            } else {
                to_yaml(&values)?
            },
            is_blocked: !blocking.is_empty(),
        })
    }
}

/// What the step `finish` reminds the operator of.
pub(crate) fn later(findings: &[Finding]) -> Vec<String> {
    let later = findings.iter().filter(|finding| finding.weight == Weight::Later);
    later.map(|finding| finding.text.clone()).collect()
}

/// The plugin sends Helm's JSON, or the operator's files as documents of YAML.
pub(crate) fn read_values(text: &str) -> Result<Value, BoxError> {
    let text = text.replace('\u{feff}', "");
    // The parser's error quotes the lines around it, which may have a password.
    let documents: Vec<Value> = serde_saphyr::from_multiple(&text).explain(|error| {
        let line = error.location().map_or(0, |location| location.line());
        format!("your values cannot be read as YAML, near line {line} of all files together")
    })?;
    let mut values = Value::Null;
    for document in &documents {
        merge(&mut values, document);
    }
    Ok(values)
}

/// Returns whether it has added any.
fn add_values(values: &mut Value, more: &Value, given: &Value) -> bool {
    let entries = more.as_object().into_iter().flatten();
    // The chart also takes some lists as the text of a template, to which nothing can be added here.
    if entries.clone().any(|(key, _)| given[key].is_string()) {
        return false;
    }
    for (key, value) in entries {
        if values[key].is_null() {
            values[key] = given[key].clone();
        }
        merge(&mut values[key], value);
    }
    !more.is_null()
}

fn merge(into: &mut Value, more: &Value) {
    match (into, more) {
        (_, Value::Null) => {}
        (Value::Object(into), Value::Object(more)) => {
            for (key, value) in more {
                merge(into.entry(key).or_insert(Value::Null), value);
            }
        }
        (Value::Array(into), Value::Array(more)) => {
            let new: Vec<_> = more.iter().filter(|item| !into.contains(item)).cloned().collect();
            into.extend(new);
        }
        (into, more) => *into = more.clone(),
    }
}

/// Every text has the quotes of JSON, because Helm reads YAML 1.1, in which `NO` and `02:42` are no texts.
fn to_yaml(values: &Value) -> Result<String, BoxError> {
    fn write(value: &Value, indent: &str, yaml: &mut String) -> Result<(), BoxError> {
        let deeper = format!("{indent}  ");
        match value {
            Value::Object(map) if !map.is_empty() => {
                for (key, value) in map {
                    let key = if is_plain(key) {
                        key.clone()
                    } else {
                        serde_json::to_string(key)?
                    };
                    yaml.extend(["\n", indent, &key, ":"]);
                    write(value, &deeper, yaml)?;
                }
            }
            Value::Array(items) if items.iter().any(Value::is_object) => {
                for item in items {
                    yaml.extend(["\n", indent, "- ", &item.to_string()]);
                }
            }
            value => yaml.extend([" ", &value.to_string()]),
        }
        Ok(())
    }
    let mut yaml = String::new();
    write(values, "", &mut yaml)?;
    Ok(yaml.trim_start().to_owned() + "\n")
}

fn is_plain(key: &str) -> bool {
    key.starts_with(|first: char| first.is_ascii_alphabetic())
        && key
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || "_/+".contains(letter))
        && !is_yaml_keyword(key)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn report(ignored: &[Topic]) -> Report {
        let mut assessment = Assessment::default();
        assessment.findings = vec![
            Finding::later("Later."),
            Finding::blocking(Topic::Settings, "Lacks.")
                .with_values(json!({"config": {"oned": {"MAC_PREFIX": "02:42", "A+": ["NO"]}}})),
            Finding::blocking(Topic::Hosts, "Unknown.").with_values(json!({"hostAliases": [{"ip": "b"}]})),
        ];
        let given = read_values(
            "\u{feff}replicas: 2\r\nhostAliases: [{ip: a}]\r\n---\nconfig: {oned: {PORT: 1, A+: [x]}}\n",
        )
        .unwrap();
        Report::new(&assessment, ignored, &given).unwrap()
    }

    #[test]
    fn the_values_replace_the_operators_keys_without_a_loss() {
        let report = report(&[]);
        assert!(report.is_blocked && report.text.contains("This blocks the move:\n- [settings] Lacks."));
        let expected = json!({
            "config": {"oned": {"PORT": 1, "MAC_PREFIX": "02:42", "A+": ["x", "NO"]}},
            "hostAliases": [{"ip": "a"}, {"ip": "b"}],
        });
        assert_eq!(
            read_values(&report.values).unwrap(),
            expected,
            "{}",
            report.values
        );
    }

    #[test]
    fn what_is_ignored_is_listed_and_does_not_block() {
        assert!(report(&[Topic::Hosts]).is_blocked);
        let report = report(&[Topic::Hosts, Topic::Settings]);
        assert!(!report.is_blocked && report.values.is_empty());
        assert!(
            report
                .text
                .ends_with("- Lacks.\n- Unknown.\n\nNothing blocks the move."),
            "{}",
            report.text
        );
    }
}
