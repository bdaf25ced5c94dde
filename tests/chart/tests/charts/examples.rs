//! The values in the documents: the chart accepts every example.

use std::fs;

use chart_tests::helm;
use serde_json::Value;

use crate::{HELMS, RELEASE, text, yaml};

/// The fenced YAML blocks of a page.
fn blocks(page: &str) -> Vec<String> {
    let blocks = page.split("```yaml\n").skip(1);
    blocks
        .map(|rest| rest.split("```").next().unwrap().to_owned())
        .collect()
}

#[test]
fn documented_values_render() {
    let defaults = yaml("charts/opennebula/values.yaml");
    let is_value = |name: &String| defaults.get(name).is_some();
    let chart = helm::opennebula().display().to_string();
    let folder = tempfile::tempdir().unwrap();
    let mut rendered = 0;
    for entry in fs::read_dir(helm::repository().join("docs")).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        if !name.contains(".md") {
            continue;
        }
        // Other blocks are files of OpenNebula or Prometheus.
        let examples = blocks(&text(format!("docs/{name}"))).into_iter().filter(|block| {
            let values: Value = serde_saphyr::from_str(block).unwrap();
            values.as_object().unwrap().keys().all(is_value)
        });
        // The examples of a page build on its first one.
        let mut first = None;
        for (number, example) in examples.enumerate() {
            let file = folder.path().join(format!("{name}-{number}.yaml"));
            fs::write(&file, &example).unwrap();
            let file = file.display().to_string();
            let first = first.get_or_insert_with(|| file.clone());
            let mut arguments = vec!["template", RELEASE, &chart, "--values", first, "--values", &file];
            arguments.extend(["--kube-version", helm::KUBERNETES]);
            let result = HELMS.last().unwrap().run(&arguments);
            assert!(result.is_ok(), "docs/{name}: {example}{}", result.unwrap_err());
            rendered += 1;
        }
    }
    assert!(rendered >= 14, "{rendered}");
}

#[test]
fn example_files_render() {
    let files: Vec<_> = fs::read_dir(helm::repository().join("examples"))
        .unwrap()
        .collect();
    assert!(files.len() >= 6);
    for file in files {
        let name = file.unwrap().file_name().into_string().unwrap();
        let objects = crate::render(&yaml(format!("examples/{name}")));
        assert!(
            crate::try_find(&objects, "StatefulSet", RELEASE).is_some(),
            "{name}"
        );
    }
}
