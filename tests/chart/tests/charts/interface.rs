//! What users have written against a release still exists. onepod's own tests have its commands and `/status`.

use serde_json::json;

use crate::defaults::everything;
use crate::{RELEASE, manifests, names, render, text, yaml};

#[test]
fn the_interfaces_of_the_releases_are_whole() {
    let schemas =
        ["charts/opennebula", "charts/mariadb"].map(|chart| yaml(format!("{chart}/values.schema.json")));
    // onepod's tests compare these two pages with its code.
    let settings = text("docs/configuration.md");
    let metrics = text("docs/metrics.md");
    let alerts = text("charts/opennebula/files/alerts.yaml");
    let variants = [
        json!({}),
        everything(),
        json!({"backup": {"repository": "/backup", "volume": {"emptyDir": {}}}, "upgrade": {"rehearse": true}}),
    ];
    let objects: Vec<String> = variants
        .iter()
        .flat_map(|values| names(&render(values)))
        .collect();
    let rendered: String = variants.iter().map(|values| manifests(RELEASE, values)).collect();
    let has_value = |schema: usize, path: &str| {
        let found = schemas[schema].pointer(&format!("/properties/{}", path.replace('.', "/properties/")));
        found.is_some_and(|value| value["deprecated"] != true)
    };
    let first_cell = |page: &str, name: &str| {
        let mut cells = page
            .lines()
            .filter_map(|line| line.strip_prefix("| ")?.split(" | ").next());
        let found =
            cells.find(|cell| cell.contains(&format!("`{name}`")) || cell.contains(&format!("`{name}{{")));
        found.map(str::to_owned)
    };
    let list = text("tests/chart/interface.txt");
    let is_gone = |line: &&str| match line.split(' ').collect::<Vec<_>>()[..] {
        ["value", path] => {
            !has_value(0, path)
                && !path
                    .strip_prefix("mariadb.")
                    .is_some_and(|path| has_value(1, path))
        }
        ["setting", name] => first_cell(&settings, name).is_none(),
        ["metric", name, ref labels @ ..] => first_cell(&metrics, name).is_none_or(|cell| {
            let words: Vec<&str> = cell.split(['{', ',', ' ', '}']).collect();
            labels.iter().any(|label| !words.contains(label))
        }),
        ["alert", name] => !alerts.contains(&format!("alert: {name}\n")),
        ["object", name] => !objects.iter().any(|object| object == name),
        ["secret", key] => !rendered.contains(&format!("--key={key}=")),
        ["#" | "command" | "status", ..] => false,
        _ => true,
    };
    assert_eq!(list.lines().filter(is_gone).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn the_page_on_compatibility_names_every_own_file_table_and_index() {
    let page = text("docs/maintainers/stored-formats.md");
    for (source, before, prefix) in [
        ("onepod-os/src/paths.rs", "\"var/lib/one/.onepod/", ""),
        ("onepod-database/src/tables.rs", "= \"onepod_", "onepod_"),
        ("onepod-database/src/queries/indexes.rs", "(\"onepod_", "onepod_"),
        ("onepod-database/src/queries/zone.rs", "= \"ONEPOD_", "ONEPOD_"),
    ] {
        let code = text(format!("crates/{source}"));
        assert!(code.contains(before), "{source} has no {before}");
        for rest in code.split(before).skip(1) {
            let name = format!("`{prefix}{}", rest.split('"').next().unwrap());
            let is_named = ['`', '/']
                .iter()
                .any(|end| page.contains(&format!("{name}{end}")));
            assert!(is_named, "stored-formats.md lacks {name}` of {source}");
        }
    }
}
