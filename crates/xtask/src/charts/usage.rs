//! Whether templates and values.yaml agree: templates read only declared values, and every declared value is read.
//!
//! Templates are searched as text, not evaluated. A path such as `.Values.image.tag` is looked up in the schema. A name that
//! is read through a variable or inside `with` counts as read when it occurs in any template of the chart; what that misses is
//! for the tests that render the charts. A comment that names a value (`.Values.a.b`) counts as a use too.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Result;
use serde_json::Value;

use super::values::Content;
use super::{Chart, Finding, dotted};
use crate::files;

/// What the templates of one chart contain.
#[derive(Debug, Default)]
struct Templates {
    /// Every path that follows `.Values.`, with its place.
    paths: Vec<(Finding, Vec<String>)>,
    /// Every word between `{{` and `}}`.
    words: BTreeSet<String>,
    /// Every named template, with the place of its definition.
    defines: Vec<Finding>,
    text: String,
}

pub(super) fn findings(charts: &[Chart], schemas: &[Value]) -> Result<Vec<Finding>> {
    let mut templates = Vec::new();
    for chart in charts {
        let mut found = Templates::default();
        found.read(
            &chart.folder.join("templates"),
            &format!("{}/templates", chart.shown),
        )?;
        templates.push(found);
    }
    Ok(compare(charts, schemas, &templates))
}

fn compare(charts: &[Chart], schemas: &[Value], templates: &[Templates]) -> Vec<Finding> {
    let mut findings = Vec::new();
    let of_dependency = |name: &str| charts.iter().position(|chart| chart.name == name);
    for ((chart, schema), own) in charts.iter().zip(schemas).zip(templates) {
        for (place, path) in &own.paths {
            let (schema, path) = match path.split_first() {
                Some((first, rest)) if chart.dependencies.contains(first) => {
                    match of_dependency(first).and_then(|index| schemas.get(index)) {
                        Some(schema) => (schema, rest),
                        None => continue,
                    }
                }
                _ => (schema, path.as_slice()),
            };
            if !declares(schema, path) {
                findings.push(place.clone());
            }
        }
        // A chart reads values of its dependency too, under the dependency's name.
        let read = |path: &[String]| {
            charts.iter().zip(templates).any(|(reader, templates)| {
                let prefix = (reader.name != chart.name).then_some(chart.name.as_str());
                templates.reads(prefix, path)
            })
        };
        for entry in chart.values.all() {
            let is_own = entry
                .path
                .first()
                .is_some_and(|first| !chart.dependencies.contains(first));
            if is_own && matches!(entry.content, Content::Single) && !read(&entry.path) {
                findings.push(Finding::new(
                    &chart.values_file(),
                    entry.line,
                    format!("{} is declared, but no template reads it", dotted(&entry.path)),
                ));
            }
        }
        for define in &own.defines {
            let quoted = format!("\"{}\"", define.text);
            let uses: usize = templates
                .iter()
                .map(|templates| templates.text.matches(&quoted).count())
                .sum();
            if uses < 2 {
                let text = format!("the template {} is defined, but never included", define.text);
                findings.push(Finding {
                    text,
                    ..define.clone()
                });
            }
        }
    }
    findings.sort();
    findings.dedup();
    findings
}

/// Whether a schema has a value at this path, or accepts any name there.
fn declares(schema: &Value, path: &[String]) -> bool {
    let Some((name, rest)) = path.split_first() else {
        return true;
    };
    match schema["properties"].get(name) {
        Some(inner) => declares(inner, rest),
        None => schema["type"] == "object" && schema["additionalProperties"] != false,
    }
}

impl Templates {
    fn read(&mut self, folder: &Path, shown: &str) -> Result<()> {
        for path in files::list(folder)? {
            let shown = format!("{shown}/{}", files::name(&path));
            if path.is_dir() {
                self.read(&path, &shown)?;
            } else {
                self.add(&shown, &files::read(&path)?);
            }
        }
        Ok(())
    }

    fn add(&mut self, file: &str, text: &str) {
        self.text.push_str(text);
        let mut line = 1;
        for (index, part) in text.split("{{").enumerate() {
            let action = part.split("}}").next().unwrap_or_default();
            if index > 0 {
                self.words.extend(
                    action
                        .split(|letter| !is_in_name(letter))
                        .filter(|word| !word.is_empty())
                        .map(str::to_owned),
                );
                for read in action.split(".Values.").skip(1) {
                    let end = read
                        .find(|letter| !is_in_name(letter) && letter != '.')
                        .unwrap_or(read.len());
                    let path = read[..end].trim_end_matches('.');
                    let place = Finding::new(
                        file,
                        line,
                        format!("{path} is read, but not declared in values.yaml"),
                    );
                    self.paths
                        .push((place, path.split('.').map(str::to_owned).collect()));
                }
                if let Some(name) = action
                    .trim_start_matches(['-', ' '])
                    .strip_prefix("define ")
                    .and_then(|rest| rest.split('"').nth(1))
                {
                    self.defines.push(Finding::new(file, line, name));
                }
            }
            line += part.matches('\n').count();
        }
    }

    /// Whether a value is read by its path, or by its name after a path above it. `prefix` is the name of its chart when that
    /// is a dependency of the chart of these templates.
    fn reads(&self, prefix: Option<&str>, value: &[String]) -> bool {
        let value: Vec<&str> = prefix
            .into_iter()
            .chain(value.iter().map(String::as_str))
            .collect();
        value.iter().all(|name| self.words.contains(*name))
            && self
                .paths
                .iter()
                .any(|(_, path)| path.iter().zip(&value).all(|(one, other)| one == other))
    }
}

fn is_in_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::charts::schema;

    fn chart(name: &str, dependencies: &[&str], values: &str) -> Chart {
        Chart {
            dependencies: dependencies.iter().map(|&name| name.to_owned()).collect(),
            ..schema::tests::chart(name, values)
        }
    }

    fn found(charts: Vec<(Chart, &str)>) -> Vec<String> {
        let (charts, templates): (Vec<Chart>, Vec<Templates>) = charts
            .into_iter()
            .map(|(chart, text)| {
                let mut templates = Templates::default();
                templates.add("t", text);
                (chart, templates)
            })
            .unzip();
        let schemas: Vec<Value> = charts
            .iter()
            .map(|chart| schema::schema(chart, &charts, &json!({})).unwrap())
            .collect();
        compare(&charts, &schemas, &templates)
            .iter()
            .map(Finding::to_string)
            .collect()
    }

    #[derive(serde::Deserialize)]
    struct Case {
        template: String,
        finding: Option<String>,
    }

    #[test]
    fn finds_undeclared_and_unread_values() {
        let values = "a: 1\nb:\n  c: 1\n  d: 2\n# @schema object\ne: {}\n";
        cases::check(include_str!("usage/templates.yaml"), |case: Case| {
            let found = found(vec![(chart("app", &[], values), &case.template)]);
            assert_eq!(found.first(), case.finding.as_ref());
        });
    }

    #[test]
    fn follows_values_into_a_dependency() {
        let app = || chart("app", &["db"], "db:\n  user: x\n");
        let db = || chart("db", &[], "user: x\nkey: y\n");
        let of_app = "{{ .Values.db.key }}{{ .Values.db.kex }}";
        assert_eq!(
            found(vec![(app(), of_app), (db(), "{{ .Values.user }}")]),
            ["t:1: db.kex is read, but not declared in values.yaml"]
        );
    }
}
