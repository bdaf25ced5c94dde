//! The part of GitHub's syntax for workflows and composite actions that the runner knows. Fields that begin with `_` are accepted and
//! have no effect.

use std::collections::BTreeMap;
use std::path::Path;
use std::slice;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Map, Value};

use super::Strings;
use crate::files;

/// Values that may contain `${{ }}`.
pub(super) type Templates = Map<String, Value>;

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Workflow {
    pub(crate) name: String,
    on: Value,
    pub(super) env: Templates,
    pub(super) jobs: BTreeMap<String, Job>,
    #[serde(rename = "permissions")]
    _permissions: IgnoredAny,
    #[serde(rename = "concurrency")]
    _concurrency: IgnoredAny,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Job {
    needs: Option<Needs>,
    #[serde(rename = "if")]
    pub(super) condition: Option<String>,
    pub(super) strategy: Strategy,
    pub(super) runs_on: String,
    pub(super) environment: Option<String>,
    pub(super) permissions: Strings,
    pub(super) outputs: Templates,
    pub(super) env: Templates,
    pub(super) steps: Vec<Step>,
    pub(super) uses: Option<String>,
    pub(super) with: Templates,
    pub(super) secrets: Option<String>,
    #[serde(rename = "name")]
    _name: IgnoredAny,
    #[serde(rename = "timeout-minutes")]
    _timeout: IgnoredAny,
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Needs {
    One(String),
    Several(Vec<String>),
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Strategy {
    pub(super) matrix: Value,
    pub(super) fail_fast: Option<bool>,
    #[serde(rename = "max-parallel")]
    _max_parallel: IgnoredAny,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Step {
    pub(super) id: Option<String>,
    pub(super) name: Option<String>,
    #[serde(rename = "if")]
    pub(super) condition: Option<String>,
    pub(super) env: Templates,
    pub(super) run: Option<String>,
    pub(super) shell: Option<String>,
    pub(super) uses: Option<String>,
    pub(super) with: Templates,
}

/// A composite action.
#[derive(Debug, Deserialize)]
pub(super) struct Action {
    #[serde(default)]
    pub(super) outputs: Templates,
    pub(super) runs: Runs,
}

#[derive(Debug, Deserialize)]
pub(super) struct Runs {
    pub(super) steps: Vec<Step>,
}

impl Workflow {
    pub(crate) fn read(path: &Path) -> Result<Self> {
        read(path)
    }

    pub(crate) fn is_scheduled(&self) -> bool {
        self.on.get("schedule").is_some()
    }

    /// Whether a push to main that changes these files starts it.
    pub(crate) fn starts_on_push(&self, changed: &[&str]) -> Result<bool> {
        let Some(push) = self.on.get("push") else {
            return Ok(false);
        };
        let Some(patterns) = push["paths"].as_array() else {
            return Ok(true);
        };
        let mut starts = false;
        for pattern in patterns.iter().filter_map(Value::as_str) {
            let folder = pattern.strip_suffix("**");
            ensure!(
                !folder.unwrap_or(pattern).contains(['*', '?', '+', '[', '!']),
                "only paths and FOLDER/** are implemented, not {pattern}"
            );
            starts |= changed
                .iter()
                .any(|file| folder.map_or(*file == pattern, |folder| file.starts_with(folder)));
        }
        Ok(starts)
    }

    pub(super) fn default_inputs(&self) -> impl Iterator<Item = (String, Value)> {
        let inputs = self.on["workflow_call"]["inputs"]
            .as_object()
            .into_iter()
            .flatten();
        inputs.map(|(name, input)| (name.clone(), input["default"].clone()))
    }
}

impl Job {
    pub(super) fn needs(&self) -> &[String] {
        match &self.needs {
            None => &[],
            Some(Needs::One(id)) => slice::from_ref(id),
            Some(Needs::Several(ids)) => ids,
        }
    }
}

pub(super) fn read<T: DeserializeOwned>(path: &Path) -> Result<T> {
    serde_saphyr::from_str(&files::read(path)?).with_context(|| format!("cannot run {}", path.display()))
}
