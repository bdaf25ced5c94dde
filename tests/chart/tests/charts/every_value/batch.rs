//! Renders hundreds of changes in one run of Helm, where a run for each would take a quarter of an hour. The chart's checks are left out,
//! because the first refusal would end the run.

use std::fs;

use chart_tests::object::{Object, items};
use chart_tests::released;
use serde_json::{Value, json};

use super::changes::{Change, merged};
use crate::{HELMS, RELEASE, objects, try_find};

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Key {
    pub(super) secret: String,
    pub(super) name: String,
}

pub(super) struct Rendered {
    /// The StatefulSets, claims, ConfigMaps and Secrets.
    pub(super) workload: Vec<Object>,
    /// The objects of the hook.
    pub(super) preflight: Vec<Object>,
    /// By Secret, the keys that the Secrets Job generates if they are missing.
    generated: Value,
}

impl Rendered {
    pub(super) fn has(&self, kind: &str, name: &str) -> bool {
        try_find(&self.workload, kind, name).is_some()
    }

    pub(super) fn generates(&self, key: &Key) -> bool {
        !self.generated[&key.secret][&key.name].is_null()
    }
}

/// The release with `values`, and that after each change. `None` stands for a change that leaves the workload exactly as it is.
pub(super) fn render(values: &Value, changes: &[Change]) -> (Rendered, Vec<Option<Rendered>>) {
    let chart = tempfile::tempdir().unwrap();
    released::copy_chart(chart.path()).unwrap();
    let mut cases = vec![values.clone()];
    cases.extend(changes.iter().map(|change| merged(values, &change.values)));
    fs::write(chart.path().join("cases.json"), json!(cases).to_string()).unwrap();
    fs::write(
        chart.path().join("templates/batch.yaml"),
        include_str!("batch.tpl"),
    )
    .unwrap();
    let output = HELMS
        .last()
        .unwrap()
        .template(chart.path(), RELEASE, &json!({}))
        .unwrap();
    let lines = output.lines().filter_map(|line| line.strip_prefix("# case: "));
    let mut rendered: Vec<_> = lines.map(parse).collect();
    assert_eq!(rendered.len(), cases.len());
    (rendered.remove(0).unwrap(), rendered)
}

fn parse(line: &str) -> Option<Rendered> {
    let (rendered, preflight) = serde_json::from_str::<Option<(Value, String)>>(line).unwrap()?;
    Some(Rendered {
        workload: items(&rendered["workload"])
            .iter()
            .cloned()
            .map(Object::from)
            .collect(),
        preflight: objects(&preflight),
        generated: rendered["generated"].clone(),
    })
}
