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
fn the_readme_has_the_open_flaws() {
    let security = crate::text("SECURITY.md");
    let open_flaws: Vec<&str> = security.lines().filter(|row| row.contains("**open**")).collect();
    let readme = crate::text("README.md");
    let (_, limits) = readme.split_once("\n## Limits\n").unwrap();
    let subjects = ["Lodash and Brotli"];
    assert_eq!(open_flaws.len(), subjects.len(), "{open_flaws:#?}");
    for (row, subject) in open_flaws.iter().zip(subjects) {
        assert!(row.contains(subject), "{row}");
        assert!(limits.contains(subject), "the README's limits lack {subject}");
    }
}

#[test]
fn the_example_for_production_offers_the_api_only_over_tls() {
    let example = yaml("examples/production.yaml");
    assert!(example["networkPolicy"]["clients"][0].is_object());
    let objects = crate::render(&example);
    let ingress = crate::find(&objects, "Ingress", RELEASE);
    assert_eq!(
        ingress.text("/spec/tls/0/hosts/0"),
        ingress.text("/spec/rules/0/host")
    );
    let paths = ingress.list("/spec/rules/0/http/paths");
    assert!(paths.iter().any(|path| path["path"] == "/RPC2"), "{paths:?}");
}
