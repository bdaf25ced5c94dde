//! The values in the documents: the chart accepts every example.

use std::fs;

use chart_tests::{examples, helm};

use crate::{HELMS, RELEASE, yaml};

/// `tests/e2e` gives the same values to the preflight.
#[test]
fn documented_values_render() {
    let chart = crate::released_chart().display().to_string();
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

#[test]
fn the_readme_has_the_open_flaws_and_the_example_for_production_has_their_remedy() {
    let security = crate::text("SECURITY.md");
    let open_flaws: Vec<&str> = security.lines().filter(|row| row.contains("**open**")).collect();
    let readme = crate::text("README.md");
    let (_, limits) = readme.split_once("\n## Limits\n").unwrap();
    let subjects = [
        "padding oracle",
        "guessable secrets",
        "support tickets",
        "Lodash and Brotli",
    ];
    assert_eq!(open_flaws.len(), subjects.len(), "{open_flaws:#?}");
    for (row, subject) in open_flaws.iter().zip(subjects) {
        assert!(row.contains(subject), "{row}");
        assert!(limits.contains(subject), "the README's limits lack {subject}");
    }

    for page in [security.as_str(), limits] {
        assert!(page.contains("`networkPolicy.clients`"));
    }
    let example = yaml("examples/production.yaml");
    assert!(example["networkPolicy"]["clients"][0].is_object());
    for group in ["ingress", "route"] {
        assert!(example[group]["api"].is_null(), "{group}.api publishes the API");
    }
}
