//! Edits of YAML files: what changes, what stays, and which forms are refused.

use onepod_settings::overrides::Override;
use onepod_settings::vendor::FILES;
use proptest::prelude::*;
use serde_json::json;

use super::*;

fn path(name: &str) -> Vec<String> {
    name.split('/').map(str::to_owned).collect()
}

fn edit_of(path: &[String], value: &Value) -> Edit {
    Edit {
        setting: path.join("/"),
        value: Override::new(
            &path.iter().map(String::as_str).collect::<Vec<_>>(),
            value.clone(),
        ),
    }
}

fn set(text: &str, grammar: Grammar, path: &[String], value: &Value) -> Result<String, YamlError> {
    match edit(text, grammar, &[edit_of(path, value)]) {
        Ok(edited) => Ok(edited.text),
        Err(Problem::Yaml { reason, .. }) => Err(reason),
        Err(other) => panic!("{other}"),
    }
}

fn set_in(text: &str, grammar: Grammar, name: &str, value: &Value) -> Result<String, YamlError> {
    set(text, grammar, &path(name), value)
}

/// The lines that differ, old and new.
fn difference(old: &str, new: &str) -> String {
    let old: Vec<_> = old.lines().collect();
    let new: Vec<_> = new.lines().collect();
    let start = old.iter().zip(&new).take_while(|(a, b)| a == b).count();
    let left = old.len().min(new.len()) - start;
    let end = old
        .iter()
        .rev()
        .zip(new.iter().rev())
        .take(left)
        .take_while(|(a, b)| a == b);
    let end = end.count();
    let mark = |mark: &str, lines: &[&str]| -> String {
        lines.iter().map(|line| format!("{mark}{line}\n")).collect()
    };
    mark("-", &old[start..old.len() - end]) + &mark("+", &new[start..new.len() - end])
}

const SERVER: &str = include_str!("tests/server.conf");

fn change(name: &str, value: &Value) -> String {
    difference(SERVER, &set_in(SERVER, Grammar::Symbols, name, value).unwrap())
}

#[test]
fn a_new_value_keeps_the_quotes() {
    for (name, value, expected) in [
        (
            "host",
            json!("0.0.0.0"),
            "-:host: 127.0.0.1   # here\n+:host: 0.0.0.0   # here\n",
        ),
        ("port", json!(5031), "-:port: 5030\n+:port: 5031\n"),
        (
            "quoted",
            json!("it's"),
            "-:quoted: 'a ''b'' c'\n+:quoted: 'it''s'\n",
        ),
        ("double", json!("y z"), "-:double: \"x\"\n+:double: \"y z\"\n"),
        (
            "double",
            json!(r#"y\"z"#),
            "-:double: \"x\"\n+:double: 'y\\\"z'\n",
        ),
        ("log/level", json!(3), "-  :level: 2\n+  :level: 3\n"),
        (
            "permissions/vm/show",
            json!(false),
            "-    :show: true\n+    :show: false\n",
        ),
        (
            "flow",
            json!(["a", "c,d"]),
            "-:flow: [a, b]\n+:flow: [a, 'c,d']\n",
        ),
        ("size", json!(5), "-:size: 120_000\n+:size: 5\n"),
    ] {
        assert_eq!(change(name, &value), expected, "{name}");
    }
}

#[test]
fn quotes_text_that_yaml_reads_as_something_else() {
    for text in [
        "",
        "yes",
        "No",
        "null",
        "~",
        "12",
        "1.5",
        "0x1f",
        "12:30:00",
        "2020-01-01",
        ":symbol",
        "- x",
        "a: b",
        "a #b",
        "[x",
        "{x",
        "*x",
        "&x",
        "!x",
        "%x",
        "@x",
        "`x",
        "a:",
        " a",
        "a ",
        "é",
        "'",
        "120_000",
        ".5",
        "1e3",
        "=",
        "<<",
        "y",
    ] {
        let new = set_in(":a: b\n", Grammar::Symbols, "a", &json!(text)).unwrap();
        assert!(new.starts_with(":a: '"), "{text:?}: {new}");
    }
    for text in [
        "file",
        "/var/tmp",
        "http://x.example:80/y?",
        "one.example",
        "192.0.2.1",
        "tcp://localhost:2101",
        "x@y",
    ] {
        let new = set_in(":a: b\n", Grammar::Symbols, "a", &json!(text)).unwrap();
        assert_eq!(new.starts_with(":a: '"), text.contains('?'), "{text:?}: {new}");
    }
}

#[test]
fn a_new_key_is_below_its_sample_or_after_the_others() {
    for (name, value, expected) in [
        ("name_template", json!("x"), "+:name_template: x\n"),
        ("proxy", json!("http://p:1"), "+:proxy: http://p:1\n"),
        ("log/file", json!("x"), "+  :file: x\n"),
        ("permissions/service/scale", json!(true), "+    :scale: true\n"),
        ("permissions/vm/update", json!(true), "+    :update: true\n"),
        (
            "permissions/vnet/show",
            json!(true),
            "+  :vnet:\n+    :show: true\n",
        ),
        (
            "new/key/list",
            json!(["a", 1]),
            "+:new:\n+  :key:\n+    :list:\n+      - a\n+      - 1\n",
        ),
        ("none", json!([]), "+:none: []\n"),
    ] {
        let new = set_in(SERVER, Grammar::Symbols, name, &value).unwrap();
        assert_eq!(difference(SERVER, &new), expected, "{name}");
        let at = |line: &str| new.lines().position(|other| other == line).unwrap();
        match name {
            "name_template" => assert_eq!(at(":name_template: x"), at("#:name_template: '$ROLE'") + 1),
            "proxy" => assert_eq!(at(":proxy: http://p:1"), at("#:proxy: http://proxy") + 1),
            "permissions/service/scale" => assert_eq!(at("    :scale: true"), at("    #:scale: true") + 1),
            "log/file" => assert_eq!(at("  :file: x"), at("  :system: 'file'") + 1),
            _ => {}
        }
    }
}

#[test]
fn remaining_list_items_keep_their_lines() {
    for (wanted, expected) in [
        (json!(["FIRST", "SECOND", "THIRD", "FOURTH"]), "+  - FOURTH\n"),
        (json!(["ZERO", "FIRST", "SECOND", "THIRD"]), "+  - ZERO\n"),
        (json!(["FIRST", "THIRD"]), "-  - SECOND   # kept\n"),
        (
            json!(["SECOND"]),
            "-  - FIRST\n   # about the second\n   - SECOND   # kept\n-  - THIRD\n",
        ),
    ] {
        let new = set_in(SERVER, Grammar::Symbols, "attrs", &wanted).unwrap();
        if wanted == json!(["SECOND"]) {
            assert!(
                new.contains(":attrs:\n  # about the second\n  - SECOND   # kept\n:actions:"),
                "{new}"
            );
        } else {
            assert_eq!(difference(SERVER, &new), expected, "{wanted:?}");
        }
    }
    let new = set_in(SERVER, Grammar::Symbols, "attrs", &json!([])).unwrap();
    assert!(
        new.contains(":attrs: []\n  # about the second\n:actions:"),
        "{new}"
    );
    let new = set_in(SERVER, Grammar::Symbols, "actions", &json!(["resize", "yes"])).unwrap();
    assert!(
        new.contains(":actions:\n  - resize\n  - 'yes'\n  #- deploy\n"),
        "{new}"
    );
    let new = set_in("a:\n- p\n- q\nb: 1\n", Grammar::Yaml, "a", &json!(["q", "r"])).unwrap();
    assert_eq!(new, "a:\n- q\n- r\nb: 1\n");
}

#[test]
fn an_equal_value_changes_nothing() {
    for (name, value) in [
        ("host", json!("127.0.0.1")),
        ("quoted", json!("a 'b' c")),
        ("attrs", json!(["FIRST", "SECOND", "THIRD"])),
    ] {
        assert_eq!(
            set_in(SERVER, Grammar::Symbols, name, &value).as_deref(),
            Ok(SERVER),
            "{name}"
        );
    }
}

#[test]
fn edits_files_without_a_last_newline_or_without_keys() {
    struct Case<'a> {
        text: &'a str,
        name: &'a str,
        value: Value,
        expected: &'a str,
    }
    let cases = [
        Case {
            text: "a: 1",
            name: "b",
            value: json!(2),
            expected: "a: 1\nb: 2\n",
        },
        Case {
            text: "a: 1",
            name: "a",
            value: json!(2),
            expected: "a: 2",
        },
        Case {
            text: "a:\n  - 1",
            name: "a",
            value: json!([1, 2]),
            expected: "a:\n  - 1\n  - 2\n",
        },
        Case {
            text: "# b: 1\n# c\n",
            name: "b",
            value: json!(2),
            expected: "# b: 1\nb: 2\n# c\n",
        },
    ];
    for Case {
        text,
        name,
        value,
        expected,
    } in cases
    {
        assert_eq!(
            set_in(text, Grammar::Yaml, name, &value).unwrap(),
            expected,
            "{name} in {text:?}"
        );
    }
    let new = set_in("", Grammar::Symbols, "a/b", &json!(2)).unwrap();
    assert_eq!(new, ":a:\n  :b: 2\n");
}

#[test]
fn refuses_other_forms_with_their_line() {
    for (text, message) in [
        ("a: &x 1\nb: *x\n", "line 1: the value of `a`"),
        ("b: 1\na: >\n  text\n", "line 2: the value of `a`"),
        ("a: one\n  and more\n", "line 1: the value of `a`"),
        ("a: \"x\\ty\"\n", "line 1: the value of `a`"),
        ("a: {b: 1}\n", "line 1: the value of `a`"),
        ("a:\n  b: 1\n", "line 1: the value of `a`"),
        ("\"a\": 1\n", "`a` has a form"),
        ("{a: 1}\n", "`a` has a form"),
        ("- a\n", "the file is not the expected YAML: it must be a map"),
        ("a: [\n", "the file is not the expected YAML"),
    ] {
        let error = set_in(text, Grammar::Yaml, "a", &json!("x"))
            .expect_err(text)
            .to_string();
        assert!(error.starts_with(message), "{text:?}: {error}");
    }
    for (text, name) in [
        ("a: 1\n", "a/b"),
        ("a: [1]\n", "a/b"),
        ("a: {b: 1}\n", "a/c"),
        ("a:\n  - 1\n", "a/b"),
    ] {
        assert!(
            set_in(text, Grammar::Yaml, name, &json!("x")).is_err(),
            "{text:?}"
        );
    }
}

/// Every value with the path of its key.
#[test]
fn a_key_at_its_sample_does_not_take_the_keys_of_another() {
    let text = "log:\n  level: 1\n# port: 1\n\n  # system: file\n";
    let edits = ["log/system", "port"].map(|name| edit_of(&path(name), &json!(2)));
    let new = edit(text, Grammar::Yaml, &edits).unwrap().text;
    assert_eq!(
        read(&new),
        Ok(json!({"log": {"level": 1, "system": 2}, "port": 2}))
    );
}

#[test]
fn an_error_of_the_result_names_the_edit_that_causes_it() {
    let edits = ["a", "b", "shared", "c", "d"].map(|name| edit_of(&path(name), &json!([2])));
    let error = edit("shared:\n  - &first x\nother: *first\n", Grammar::Yaml, &edits).unwrap_err();
    assert!(
        matches!(&error, Problem::Yaml { setting, .. } if setting == "shared"),
        "{error}"
    );
}

fn leaves(content: &Value, above: &[String], found: &mut Vec<(Vec<String>, Value)>) {
    for (key, value) in content.as_object().into_iter().flatten() {
        let path = [above, std::slice::from_ref(key)].concat();
        match value {
            Value::Object(_) => leaves(value, &path, found),
            _ => found.push((path, value.clone())),
        }
    }
}

#[test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
fn every_value_of_the_vendors_files_can_be_changed_and_restored() {
    for (release, folder) in fixtures::require_releases() {
        for file in FILES.iter().filter(|file| file.grammar != Grammar::Attributes) {
            let Ok(text) = std::fs::read_to_string(folder.join(file.name())) else {
                continue;
            };
            let mut found = Vec::new();
            leaves(&read(&text).unwrap(), &[], &mut found);
            assert!(found.len() > 5, "{} {release}", file.path);
            for (mut path, old) in found {
                let place = format!("{} {release}: {}", file.path, path.join("/"));
                if file.grammar == Grammar::Symbols {
                    for key in &mut path {
                        key.remove(0);
                    }
                }
                let new = match &old {
                    Value::Array(items) => items.iter().cloned().chain([json!("more")]).collect(),
                    Value::Bool(switch) => json!(!switch),
                    Value::Number(_) => json!(77),
                    _ => json!("other"),
                };
                let changed =
                    set(&text, file.grammar, &path, &new).unwrap_or_else(|error| panic!("{place}: {error}"));
                assert!(difference(&text, &changed).lines().count() <= 2, "{place}");
                if !old.is_null() {
                    let restored = set(&changed, file.grammar, &path, &old).unwrap();
                    let number = |text: &str| text.replace("120_000", "120000");
                    assert_eq!(number(&restored), number(&text), "{place}");
                }
            }
        }
    }
}

#[test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
fn a_new_key_is_below_its_sample_in_the_vendors_files() {
    for (release, folder) in fixtures::require_releases() {
        for (file, grammar, name) in [
            ("oneflow-server.conf", Grammar::Symbols, "vn_name_template"),
            ("onegate-server.conf", Grammar::Symbols, "ssl_server"),
            ("fireedge-server.conf", Grammar::Yaml, "auth_redirect"),
            ("sunstone-server.conf", Grammar::Yaml, "proxy"),
            ("sunstone-server.conf", Grammar::Yaml, "langs/ja"),
        ] {
            let text = std::fs::read_to_string(folder.join(file)).unwrap();
            let new = set_in(&text, grammar, name, &json!("mine")).unwrap();
            let added = difference(&text, &new);
            assert_eq!(added.lines().count(), 1, "{release} {name}: {added}");
            assert!(added.starts_with('+'), "{release} {name}: {added}");
            let at = new.lines().position(|line| line.ends_with(": mine")).unwrap();
            let sample = new
                .lines()
                .nth(at - 1)
                .unwrap()
                .trim_start_matches(['#', ' ', ':']);
            assert!(
                name.ends_with(sample.split(':').next().unwrap()),
                "{release} {name}: {sample}"
            );
        }
    }
}

/// A file in block style, as text.
fn any_file() -> impl Strategy<Value = String> {
    let value = prop::sample::select(vec![
        "1",
        "'a b'",
        "\"x\"",
        "true  # why",
        "http://x:1/y",
        "[a, b]",
        "",
    ]);
    let leaf = value.prop_map(|value| vec![format!(" {value}").trim_end().to_owned()]);
    let list = proptest::collection::vec("[a-c]", 1..4).prop_map(|items| {
        [
            vec![String::new()],
            items.iter().map(|item| format!("  - {item}")).collect(),
        ]
        .concat()
    });
    let block = prop_oneof![leaf, list].prop_recursive(3, 16, 4, |inner| {
        proptest::collection::btree_map("[a-d]", inner, 1..4).prop_map(|map| {
            let mut lines = vec![String::new()];
            for (key, block) in map {
                lines.push(format!("  # {key}"));
                lines.push(format!("  :{key}:{}", block[0]));
                lines.extend(block[1..].iter().map(|line| format!("  {line}")));
                lines.push(String::new());
            }
            lines
        })
    });
    proptest::collection::btree_map("[a-e]", block, 1..5).prop_map(|map| {
        let mut text = String::new();
        for (key, block) in map {
            text.extend(["# about ", &key, "\n:", &key, ":", &block[0], "\n"]);
            for line in &block[1..] {
                text.extend([line, "\n"]);
            }
        }
        text
    })
}

fn any_value() -> impl Strategy<Value = (Vec<String>, Value)> {
    let scalar = prop_oneof![
        any::<i32>().prop_map(|number| json!(number)),
        any::<bool>().prop_map(|switch| json!(switch)),
        "[ -~]{0,12}".prop_map(|text| json!(text)),
    ];
    let list = proptest::collection::vec("[a-d]{1,2}", 0..4).prop_map(|items| json!(items));
    (
        proptest::collection::vec("[a-f]", 1..4),
        prop_oneof![3 => scalar, 1 => list],
    )
}

proptest! {
    #[test]
    fn an_edit_leads_to_the_wanted_content_and_keeps_other_lines(
        text in any_file(), (path, value) in any_value()
    ) {
        let before = read(&text).unwrap();
        match set(&text, Grammar::Symbols, &path, &value) {
            Ok(new) => {
                let mut wanted = before.clone();
                let symbols: Vec<String> = path.iter().map(|key| format!(":{key}")).collect();
                prop_assert!(put(&mut wanted, &symbols, &value));
                prop_assert_eq!(read(&new).unwrap(), wanted);
                let lost = similar::TextDiff::from_lines(&text, &new)
                    .iter_all_changes()
                    .filter(|change| change.tag() == similar::ChangeTag::Delete)
                    .count();
                let replaced = match get(&before, &symbols) {
                    Some(Value::Array(items)) => items.len().max(1) + 1,
                    Some(_) => 1,
                    None => 0,
                };
                prop_assert!(lost <= replaced, "{} lines are gone:\n{}", lost, difference(&text, &new));
                let again = set(&new, Grammar::Symbols, &path, &value);
                prop_assert_eq!(again.as_deref(), Ok(new.as_str()));
            }
            // Only where a value is in the way of a key, or keys of a value.
            Err(error) => {
                let symbols: Vec<String> = path.iter().map(|key| format!(":{key}")).collect();
                let in_the_way = (1..symbols.len())
                    .any(|depth| matches!(get(&before, &symbols[..depth]), Some(found) if !found.is_object() && !found.is_null()));
                let found = get(&before, &symbols);
                let other = found.is_some_and(|found| found.is_object() || (found.is_array() && !value.is_array()));
                prop_assert!(in_the_way || other, "{}:\n{}", error, text);
            }
        }
    }

    #[test]
    fn a_series_leads_to_the_content_of_its_single_edits(
        text in any_file(), has_samples: bool, values in proptest::collection::vec(any_value(), 1..12)
    ) {
        let text = if has_samples { text.replace("about e", ":f: 1").replace("# d", "# :e: 1") } else { text };
        let mut single = text.clone();
        let mut edits: Vec<Edit> = Vec::new();
        for (path, value) in values {
            // The settings refuse a place that overlaps another one.
            let overlaps = |edit: &Edit| path.starts_with(&edit.value.place.path) || edit.value.place.path.starts_with(&path);
            if !edits.iter().any(overlaps) && let Ok(next) = set(&single, Grammar::Symbols, &path, &value) {
                single = next;
                edits.push(edit_of(&path, &value));
            }
        }
        let series = edit(&text, Grammar::Symbols, &edits).unwrap().text;
        prop_assert_eq!(read(&series), read(&single));
    }

    #[test]
    fn no_text_leads_to_a_panic(text in "[ -:#\\[\\]'\"a-c\n]{0,60}", (path, value) in any_value()) {
        if let Ok(new) = set(&text, Grammar::Yaml, &path, &value) {
            let content = read(&new).unwrap();
            prop_assert_eq!(get(&content, &path), Some(&value));
        }
    }
}
