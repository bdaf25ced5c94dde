//! The values in the documents: the chart accepts every example.

use std::fs;

use chart_tests::{examples, helm};

use crate::{HELMS, RELEASE, yaml};

/// `tests/e2e` gives the same values to the preflight.
#[test]
fn documented_values_render() {
    let chart = helm::opennebula().display().to_string();
    let folder = tempfile::tempdir().unwrap();
    let [first, own] = ["first", "own"].map(|name| folder.path().join(name).display().to_string());
    let examples = examples::documented().unwrap();
    assert!(examples.len() >= 14, "{examples:?}");
    for (page, values) in examples {
        fs::write(&first, &values[0]).unwrap();
        fs::write(&own, &values[1]).unwrap();
        let arguments = [
            "template",
            RELEASE,
            &chart,
            "--values",
            &first,
            "--values",
            &own,
            "--kube-version",
            helm::KUBERNETES,
        ];
        let result = HELMS.last().unwrap().run(&arguments);
        assert!(result.is_ok(), "{page}: {}{}", values[1], result.unwrap_err());
    }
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
