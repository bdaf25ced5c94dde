//! What is generated from a chart's annotated values.yaml (`values.schema.json`, `files/defaults.json` and the tables of its
//! README), and the check that templates read only declared values, and all of them.
//!
//! Nothing here renders a template: `helm lint --strict` and the tests of the charts do that with Helm itself.

mod config_schema;
mod defaults;
mod keys;
mod readme;
mod renamed;
mod schema;
mod types;
mod usage;
mod values;

use std::collections::BTreeSet;
use std::fmt;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail};
use serde::Deserialize;
use serde_json::Value;

use crate::repo::Repo;
use renamed::Renamed;
use values::Values;

/// The chart that people install, and its dependency.
const CHARTS: [&str; 2] = ["charts/opennebula", "charts/opennebula/charts/mariadb"];

#[derive(Debug)]
pub(crate) struct Chart {
    folder: PathBuf,
    /// The folder relative to the repository, for messages.
    shown: String,
    name: String,
    /// The names (or aliases) under which values belong to a dependency.
    dependencies: BTreeSet<String>,
    values: Values,
    renamed: Vec<Renamed>,
}

/// An error in a file of a chart.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Finding {
    file: String,
    line: usize,
    text: String,
}

struct Generated {
    path: PathBuf,
    shown: String,
    text: String,
}

#[derive(Debug, Deserialize)]
struct Metadata {
    name: String,
    #[serde(default)]
    dependencies: Vec<Dependency>,
}

#[derive(Debug, Deserialize)]
struct Dependency {
    name: String,
    alias: Option<String>,
}

impl Finding {
    fn new(file: &str, line: usize, text: impl Into<String>) -> Self {
        Self {
            file: file.to_owned(),
            line,
            text: text.into(),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: {}", self.file, self.line, self.text)
    }
}

/// Writes the generated files that are out of date, and returns their names.
pub(crate) fn generate(repo: &Repo) -> Result<Vec<String>> {
    let charts = read(repo)?;
    let mut changed = Vec::new();
    for file in generated(&charts, &schemas(repo, &charts)?)? {
        if fs::read_to_string(&file.path).ok().as_ref() != Some(&file.text) {
            fs::write(&file.path, &file.text).with_context(|| file.shown.clone())?;
            changed.push(file.shown);
        }
    }
    Ok(changed)
}

/// Fails with everything that is wrong with the charts' values.
pub(crate) fn check(repo: &Repo) -> Result<()> {
    let charts = read(repo)?;
    let schemas = schemas(repo, &charts)?;
    let mut errors = Vec::new();
    for file in generated(&charts, &schemas)? {
        let found = fs::read_to_string(&file.path).unwrap_or_default();
        if found != file.text {
            let diff = similar::TextDiff::from_lines(&found, &file.text)
                .unified_diff()
                .context_radius(2)
                .header(&file.shown, "generated")
                .to_string();
            errors.push(format!(
                "{} is out of date: run `cargo xtask chart generate`\n{diff}",
                file.shown
            ));
        }
    }
    errors.extend(usage::findings(&charts, &schemas)?.iter().map(Finding::to_string));
    if errors.is_empty() {
        return Ok(());
    }
    bail!(
        "values of the charts: {} errors\n{}",
        errors.len(),
        errors.join("\n")
    )
}

fn read(repo: &Repo) -> Result<Vec<Chart>> {
    CHARTS
        .iter()
        .map(|shown| Chart::read(&repo.root.join(shown), shown))
        .collect()
}

fn schemas(repo: &Repo, charts: &[Chart]) -> Result<Vec<Value>> {
    let config = config_schema::read(repo)?;
    charts
        .iter()
        .map(|chart| schema::schema(chart, charts, &config).map_err(|findings| all(&findings)))
        .collect()
}

fn generated(charts: &[Chart], schemas: &[Value]) -> Result<Vec<Generated>> {
    let mut files = Vec::new();
    for (chart, schema) in charts.iter().zip(schemas) {
        let mut with_nulls = schema.clone();
        schema::allow_null(&mut with_nulls, &chart.values.defaults);
        let readme = readme::readme(&chart.file("README.md")?, chart, schema)
            .with_context(|| format!("{}/README.md", chart.shown))?;
        for (name, text) in [
            ("values.schema.json", json(&with_nulls) + "\n"),
            (
                "files/defaults.json",
                json(&defaults::defaults(&chart.values)) + "\n",
            ),
            ("README.md", readme),
        ] {
            files.push(Generated {
                path: chart.folder.join(name),
                shown: format!("{}/{name}", chart.shown),
                text,
            });
        }
    }
    Ok(files)
}

fn all(findings: &[Finding]) -> anyhow::Error {
    let lines: Vec<String> = findings.iter().map(Finding::to_string).collect();
    anyhow!("{}", lines.join("\n"))
}

impl Chart {
    fn read(folder: &Path, shown: &str) -> Result<Self> {
        let mut chart = Self {
            folder: folder.to_owned(),
            shown: shown.to_owned(),
            name: String::new(),
            dependencies: BTreeSet::new(),
            values: Values::default(),
            renamed: Vec::new(),
        };
        let metadata: Metadata = serde_saphyr::from_str(&chart.file("Chart.yaml")?)
            .with_context(|| format!("{shown}/Chart.yaml"))?;
        chart.name = metadata.name;
        chart.dependencies = metadata
            .dependencies
            .into_iter()
            .map(|dependency| dependency.alias.unwrap_or(dependency.name))
            .collect();
        chart.values = values::parse(&chart.values_file(), &chart.file("values.yaml")?)
            .map_err(|findings| all(&findings))?;
        if folder.join("renamed.yaml").exists() {
            chart.renamed = renamed::parse(&format!("{shown}/renamed.yaml"), &chart.file("renamed.yaml")?)?;
        }
        Ok(chart)
    }

    fn file(&self, name: &str) -> Result<String> {
        fs::read_to_string(self.folder.join(name)).with_context(|| format!("{}/{name}", self.shown))
    }

    fn values_file(&self) -> String {
        format!("{}/values.yaml", self.shown)
    }
}

/// Pretty-printed JSON that keeps a value on one line where it fits: a third of the lines that serde's printer needs.
fn json(value: &Value) -> String {
    fn write(value: &Value, indent: usize, out: &mut String) {
        const WIDTH: usize = 110;
        let compact = value.to_string();
        let (open, close, items): (_, _, Vec<(String, &Value)>) = match value {
            Value::Object(fields) if compact.len() + indent > WIDTH => {
                let named = |(name, value)| (format!("{}: ", Value::from(String::clone(name))), value);
                ("{", "}", fields.iter().map(named).collect())
            }
            Value::Array(items) if compact.len() + indent > WIDTH => {
                ("[", "]", items.iter().map(|item| (String::new(), item)).collect())
            }
            _ => return out.push_str(&compact),
        };
        out.push_str(open);
        for (index, (name, item)) in items.into_iter().enumerate() {
            out.push_str(if index == 0 { "\n" } else { ",\n" });
            out.push_str(&" ".repeat(indent + 2));
            out.push_str(&name);
            write(item, indent + 2, out);
        }
        out.push('\n');
        out.push_str(&" ".repeat(indent));
        out.push_str(close);
    }
    let mut out = String::new();
    write(value, 0, &mut out);
    out
}

/// The path of a name below a group.
fn below(path: &[String], name: &str) -> Vec<String> {
    path.iter().cloned().chain([name.to_owned()]).collect()
}

fn dotted(path: &[String]) -> String {
    path.join(".")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn json_is_equal_after_pretty_printing() {
        let long = "x".repeat(120);
        let value = json!({"a": {"b": [1, "\"", {"c": null}]}, "d": [long, {"e": long}], "f": {}});
        let text = json(&value);
        assert_eq!(serde_json::from_str::<Value>(&text).unwrap(), value);
        assert!(
            text.starts_with("{\n  \"a\": {\"b\":[1,\"\\\"\",{\"c\":null}]},\n"),
            "{text}"
        );
    }
}
