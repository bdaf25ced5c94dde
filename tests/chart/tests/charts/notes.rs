//! The notes that Helm prints after the installation. Only Helm 4 shows them without a cluster.

use std::path::Path;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::defaults::chart_with_fixed_versions;

fn notes(chart: &Path, values: &Value) -> String {
    let helm = crate::HELMS.iter().find(|helm| helm.version().starts_with("v4"));
    let helm = helm.expect("this test needs Helm 4: `make test` installs it");
    helm.notes(chart, crate::RELEASE, values).unwrap()
}

#[test]
fn the_default_notes() {
    let notes = notes(chart_with_fixed_versions().path(), &json!({}));
    insta::assert_snapshot!(notes);
}

#[test]
fn the_notes_follow_the_values() {
    #[derive(Deserialize)]
    struct Case {
        values: Value,
        contains: Vec<String>,
    }
    cases::check(include_str!("notes.yaml"), |Case { values, contains }| {
        let notes = notes(&crate::released_chart(), &values);
        for word in contains {
            assert!(
                notes.contains(&word),
                "with {values}, {word:?} is not in: {notes}"
            );
        }
        assert!(!notes.contains("in-clear"), "{notes}");
        let mut lines = notes.lines().map(str::trim);
        let command = |line: &&str| line.starts_with("kubectl ") || line.starts_with("helm ");
        assert!(
            lines.all(|line| !command(&line) || line.contains(" --namespace ")),
            "{notes}"
        );
    });
}
