//! The files with the alerts and the dashboards: they use metrics that exist, each alert is raised when it must be, and has a
//! runbook. `monitoring.rs` tests the objects that the chart creates from them.
//!
//! The metrics are those of docs/metrics.md, which tests of onepod compare with the endpoints.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use chart_tests::helm;
use chart_tests::object::items;
use chart_tests::promql::{self, Selector};
use chart_tests::promtool;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use support::plugin::expand_calls;

use crate::{text, yaml};

/// Metrics of other exporters and their labels: kube-state-metrics, Prometheus itself, kubelet, and `mysqld_exporter` with
/// `--collect.global_status` and `--collect.global_variables`.
const FOREIGN_METRICS: [(&str, &[&str]); 10] = [
    ("kube_pod_info", &["node"]),
    ("kube_node_status_condition", &["node", "condition", "status"]),
    ("up", &[]),
    ("kubelet_volume_stats_available_bytes", &["persistentvolumeclaim"]),
    ("kubelet_volume_stats_capacity_bytes", &["persistentvolumeclaim"]),
    ("kubelet_volume_stats_inodes", &["persistentvolumeclaim"]),
    ("kubelet_volume_stats_inodes_free", &["persistentvolumeclaim"]),
    ("mysql_up", &[]),
    ("mysql_global_status_threads_connected", &[]),
    ("mysql_global_variables_max_connections", &[]),
];

/// A metric of nodes, which are in no namespace.
const CLUSTER_METRIC: &str = "kube_node_status_condition";

/// Labels that Prometheus Operator gives to every target.
const TARGET_LABELS: [&str; 2] = ["namespace", "pod"];

/// The dashboards in the chart's folder `files`.
const DASHBOARDS: [&str; 2] = ["dashboard.json", "dashboard-cloud.json"];

/// Sections of a runbook, in this order.
const SECTIONS: [&str; 4] = ["Meaning", "Impact", "Diagnosis", "Mitigation"];

type Labels = BTreeSet<String>;

/// Every alert by name.
pub(crate) fn alerts() -> BTreeMap<String, Value> {
    let file = yaml("charts/opennebula/files/alerts.yaml");
    let rules: Vec<_> = items(&file["groups"])
        .iter()
        .flat_map(|group| items(&group["rules"]))
        .collect();
    let name = |rule: &Value| rule["alert"].as_str().unwrap().to_owned();
    let named: BTreeMap<_, _> = rules.iter().map(|rule| (name(rule), (*rule).clone())).collect();
    assert!(!named.is_empty(), "alerts.yaml has no alerts");
    assert!(named.len() == rules.len(), "two alerts have one name");
    named
}

/// Every expression of a dashboard with the title of its panel, and with values for Grafana's variables.
fn queries(file: &str) -> Vec<(String, String)> {
    let dashboard = yaml(format!("charts/opennebula/files/{file}"));
    let panels = items(&dashboard["panels"]).iter();
    let targets = panels.flat_map(|panel| {
        items(&panel["targets"])
            .iter()
            .map(|target| (&panel["title"], target))
    });
    let annotations = items(&dashboard["annotations"]["list"])
        .iter()
        .map(|item| (&item["name"], item));
    let query = |(title, item): (&Value, &Value)| {
        let expression = item["expr"]
            .as_str()
            .unwrap_or_else(|| panic!("{title}: no expression"));
        let expression = expression
            .replace("$__rate_interval", "5m")
            .replace("$__range", "6h");
        (title.to_string(), expression)
    };
    targets.chain(annotations).map(query).collect()
}

/// The labels of every known metric, by its name.
fn metrics() -> BTreeMap<String, Labels> {
    let foreign = FOREIGN_METRICS.map(|(name, labels)| {
        let labels: Labels = labels.iter().copied().map(str::to_owned).collect();
        (name.to_owned(), labels)
    });
    let mut found = BTreeMap::from(foreign);
    for line in text("docs/metrics.md").lines() {
        let Some((series, rest)) = line.strip_prefix("| `").and_then(|row| row.split_once("` | ")) else {
            continue;
        };
        let (name, labels) = series.split_once('{').unwrap_or((series, "}"));
        let labels = labels
            .trim_end_matches('}')
            .split(',')
            .filter(|label| !label.is_empty());
        let mut labels: Labels = labels.map(str::to_owned).collect();
        if rest.starts_with("histogram") {
            found.insert(format!("{name}_sum"), labels.clone());
            found.insert(format!("{name}_count"), labels.clone());
            labels.insert("le".to_owned());
            found.insert(format!("{name}_bucket"), labels);
        } else {
            found.insert(name.to_owned(), labels);
        }
    }
    assert!(
        found.contains_key("onepod_ready"),
        "docs/metrics.md has no table of metrics"
    );
    found
}

/// The stages of a start. Alerts infer the running one from the finished ones.
fn stages() -> BTreeSet<String> {
    let source = text("crates/onepod-prepare/src/lib.rs") + &text("crates/onepod-prepare/src/start.rs");
    let calls = source.split("board.stage(\"").skip(1);
    let names = calls.filter_map(|rest| rest.split('"').next());
    names
        .chain(["settings", "supervise"])
        .map(str::to_owned)
        .collect()
}

/// The values that a label of onepod's metrics can have; `None` if they are not a fixed set.
fn values_of(metric: &str, label: &str) -> Option<BTreeSet<String>> {
    let services: Value = toml::from_str(&text("image/services.toml")).unwrap();
    let keys = |table: &str| services[table].as_object().unwrap().keys().cloned();
    let row = match label {
        "state" if metric == "onepod_declared_state" => "| `onepod_declared_state{",
        "state" if metric == "onepod_zone_state" => "| `onepod_zone_state{",
        "state" if metric == "onepod_volume_state" => "| `onepod_volume_state{",
        "state" => "| `onepod_service_state{",
        "phase" => "| `onepod_phase{",
        "role" if metric == "onepod_other_front_ends" => "| `onepod_other_front_ends{",
        "role" => "| `onepod_role{",
        "stage" => return Some(stages()),
        "service" => return Some(keys("services").chain(keys("tasks")).collect()),
        "timer" => return Some(keys("timers").collect()),
        _ => return None,
    };
    // The words in backticks after the first two cells of the row.
    let page = text("docs/metrics.md");
    let line = page.lines().find(|line| line.starts_with(row)).unwrap();
    let description = line.splitn(4, '|').nth(3).unwrap();
    Some(
        description
            .split('`')
            .skip(1)
            .step_by(2)
            .map(str::to_owned)
            .collect(),
    )
}

/// Errors in one selector.
fn errors(selector: &Selector, metrics: &BTreeMap<String, Labels>) -> Vec<String> {
    let name = &selector.metric;
    let Some(labels) = metrics.get(name) else {
        return vec![format!(
            "{name} is neither in docs/metrics.md nor in FOREIGN_METRICS"
        )];
    };
    let mut errors = Vec::new();
    for (label, operator, value) in &selector.matchers {
        if TARGET_LABELS.contains(&label.as_str()) {
            continue;
        }
        if !labels.contains(label) {
            errors.push(format!("{name} has no label {label}"));
        }
        let Some(known) = values_of(name, label) else {
            continue;
        };
        let alternatives = if operator.ends_with('~') {
            value.split('|').collect()
        } else {
            vec![value.as_str()]
        };
        for value in alternatives.into_iter().filter(|value| !known.contains(*value)) {
            errors.push(format!("{label} is never {value:?}, it is one of {known:?}"));
        }
    }
    let mut matchers = selector.matchers.iter();
    if name != CLUSTER_METRIC && !matchers.any(|(label, operator, _)| label == "namespace" && operator == "=")
    {
        errors.push(format!("{name} is not limited to one namespace"));
    }
    errors
}

#[test]
fn expressions_use_metrics_and_labels_that_exist() {
    let metrics = metrics();
    let rules = alerts()
        .into_iter()
        .map(|(name, rule)| (name, rule["expr"].as_str().unwrap().to_owned()));
    let mut found = Vec::new();
    for (name, expression) in rules.chain(DASHBOARDS.into_iter().flat_map(queries)) {
        let query = promql::read(&expression).unwrap_or_else(|error| panic!("{name}: {error}: {expression}"));
        assert!(!query.selectors.is_empty(), "{name} has no selector");
        let errors = query
            .selectors
            .iter()
            .flat_map(|selector| errors(selector, &metrics));
        found.extend(errors.map(|error| format!("{name}: {error}")));
        let labels = query
            .selectors
            .iter()
            .filter_map(|selector| metrics.get(&selector.metric))
            .flatten();
        let mut labels: BTreeSet<&str> = labels.map(String::as_str).collect();
        labels.extend(TARGET_LABELS);
        let unknown = query
            .labels
            .iter()
            .filter(|label| !labels.contains(label.as_str()));
        found.extend(unknown.map(|label| format!("{name}: no metric in it has the label {label}")));
    }
    assert_eq!(found, Vec::<String>::new());
}

#[test]
fn the_page_of_metrics_names_every_stage_and_unit() {
    let page = text("docs/metrics.md");
    for (label, start, end) in [
        ("stage", "| `onepod_stage_seconds{", "\n"),
        ("service", "## Services and tasks", "\n|"),
        ("timer", "## Timers", "\n|"),
    ] {
        let (list, _) = page.split_once(start).unwrap().1.split_once(end).unwrap();
        for value in values_of("", label).unwrap() {
            assert!(list.contains(&format!("`{value}`")), "no {label} {value}");
        }
    }
}

#[test]
fn renamed_metrics_and_labels_are_errors() {
    let mut metrics = metrics();
    let selector = |text: &str| promql::read(text).unwrap().selectors.remove(0);
    let good = selector("onepod_stage_seconds{namespace=\"n\", stage=~\"database|migrate\"}");
    assert_eq!(errors(&good, &metrics), Vec::<String>::new());
    for (text, word) in [
        (
            r#"onepod_phase{namespace="n", phase="starting"}"#,
            "never \"starting\"",
        ),
        (
            r#"onepod_ready{namespace="n", service="oned"}"#,
            "no label service",
        ),
        (
            r#"onepod_service_state{namespace="n", service="nginx"}"#,
            "never \"nginx\"",
        ),
        (r#"onepod_ready{pod="p"}"#, "one namespace"),
    ] {
        let found = errors(&selector(text), &metrics);
        assert!(
            found.iter().any(|error| error.contains(word)),
            "{text}: {found:?}"
        );
    }
    metrics.remove("onepod_stage_seconds");
    assert_eq!(errors(&good, &metrics).len(), 1);
}

#[test]
fn every_alert_names_the_place_and_the_next_step() {
    for (name, rule) in alerts() {
        assert!(name.starts_with("OpenNebula"), "{name}");
        let severity = rule["labels"]["severity"].as_str().unwrap_or_default();
        assert!(
            ["critical", "warning"].contains(&severity),
            "{name}: {severity:?}"
        );
        let annotation = |name: &str| rule["annotations"][name].as_str().unwrap_or_default();
        let summary = annotation("summary");
        assert!(!summary.is_empty(), "{name}: {summary}");
        assert!(!summary.ends_with('.'), "{name}: {summary}");
        let text = [summary, annotation("description")].concat();
        for (part, words) in [
            ("the namespace", ["$labels.namespace", "NAMESPACE"]),
            ("the pod or the volume", ["pod", "volume"]),
            // A command, or a value of the database's chart.
            ("the next step", ["\"kubectl ", "mariadb."]),
        ] {
            assert!(
                words.iter().any(|word| text.contains(word)),
                "{name} does not name {part}: {text}"
            );
        }
        // Labels that the expression drops would be empty in the text.
        let kept = promql::read(rule["expr"].as_str().unwrap()).unwrap().labels;
        for label in text.split("$labels.").skip(1) {
            let label: String = label
                .chars()
                .take_while(|char| char.is_ascii_alphanumeric() || *char == '_')
                .collect();
            assert!(
                kept.contains(&label),
                "{name}: the expression does not keep {label}"
            );
        }
    }
}

#[test]
fn every_alert_has_a_runbook() {
    let alerts = alerts();
    let files = fs::read_dir(helm::repository().join("docs/runbooks")).unwrap();
    let pages: BTreeSet<_> = files
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    assert_eq!(pages, alerts.keys().map(|name| format!("{name}.md")).collect());
    let operations = expand_calls(&text("docs/operations.md"));
    for name in alerts.keys() {
        let page = text(format!("docs/runbooks/{name}.md"));
        assert_eq!(page.lines().next(), Some(format!("# {name}").as_str()));
        let sections: Vec<_> = page
            .split("\n## ")
            .skip(1)
            .filter_map(|section| section.split_once('\n'))
            .collect();
        assert!(sections.iter().map(|(title, _)| *title).eq(SECTIONS), "{name}");
        assert!(
            sections.iter().all(|(_, text)| !text.trim().is_empty()),
            "{name}: an empty section"
        );
        for rest in expand_calls(&page).split("-- onepod ").skip(1) {
            let verb: String = rest.chars().take_while(char::is_ascii_alphabetic).collect();
            let documented = operations.contains(&format!("onepod {verb}"));
            assert!(documented, "{name}: onepod {verb} is not in docs/operations.md");
        }
    }
}

#[test]
fn the_dashboards_are_valid() {
    for file in DASHBOARDS {
        let dashboard = yaml(format!("charts/opennebula/files/{file}"));
        let panels = items(&dashboard["panels"]);
        let ids: BTreeSet<_> = panels.iter().map(|panel| panel["id"].as_u64().unwrap()).collect();
        assert_eq!(ids.len(), panels.len(), "{file}: two panels have one id");
        for panel in panels {
            let title = &panel["title"];
            let position = &panel["gridPos"];
            let right = position["x"].as_u64().unwrap() + position["w"].as_u64().unwrap();
            assert!(right <= 24, "{file}: {title} is wider than the page");
            let source = panel["type"] == "row" || panel["datasource"]["uid"] == "${datasource}";
            assert!(source, "{file}: {title} has a data source of its own");
        }
        let variables = items(&dashboard["templating"]["list"])
            .iter()
            .map(|variable| &variable["name"]);
        assert_eq!(variables.collect::<Vec<_>>(), ["datasource", "namespace", "pod"]);
        // Grafana lists the dashboards with this tag, except the one that is shown.
        let links = items(&dashboard["links"]);
        let link = links.iter().find(|link| link["type"] == "dashboards").unwrap();
        assert_eq!(link["tags"], dashboard["tags"], "{file}");
    }
}

/// `make test` skips the tests with "promtool" in their names if it is not installed.
pub(crate) fn promtool_passes(arguments: &[&str]) {
    let program = promtool::installed().expect("this test needs promtool: apt-get install prometheus");
    promtool::run(&program, arguments).unwrap_or_else(|error| panic!("{error}"));
}

const ALERT_TESTS: [&str; 2] = [
    "tests/chart/promtool/alerts.yaml",
    "tests/chart/promtool/alerts-slow.yaml",
];

/// A file for `promtool test rules`.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct RuleTests {
    rule_files: Vec<String>,
    evaluation_interval: String,
    tests: Vec<Case>,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Case {
    name: String,
    interval: String,
    /// Texts, because `0x80` would be a hexadecimal number in a `Value`.
    input_series: Vec<BTreeMap<String, String>>,
    alert_rule_test: Vec<Value>,
}

impl Case {
    /// Whether the case names an alert, or has a series that its rule reads and could fail on.
    fn affects(&self, rule: &Value) -> bool {
        let selectors = promql::read(rule["expr"].as_str().unwrap()).unwrap().selectors;
        let mut metrics = self
            .input_series
            .iter()
            .filter_map(|series| series["series"].split('{').next());
        self.alert_rule_test
            .iter()
            .any(|test| test["alertname"] == rule["alert"])
            || metrics.any(|metric| selectors.iter().any(|selector| selector.metric == metric))
    }
}

/// promtool evaluates every rule at every step of every case, so each case gets a file with only the rules that it affects.
#[test]
fn promtool_raises_alerts_when_they_must_be_and_not_before() {
    let alerts = alerts();
    let folder = tempfile::tempdir().unwrap();
    let write = |name: String, content: Value| {
        let path = folder.path().join(name);
        fs::write(&path, content.to_string()).unwrap();
        path.display().to_string()
    };
    let mut files = Vec::new();
    for file in ALERT_TESTS {
        let all: RuleTests = serde_saphyr::from_str(&text(file)).unwrap();
        for case in all.tests {
            let rules: Vec<_> = alerts.values().filter(|rule| case.affects(rule)).collect();
            let rules = json!({"groups": [{"name": "alerts", "rules": rules}]});
            let one = RuleTests {
                rule_files: vec![write(format!("rules-{}.json", files.len()), rules)],
                evaluation_interval: all.evaluation_interval.clone(),
                tests: vec![case],
            };
            files.push(write(format!("case-{}.json", files.len()), json!(one)));
        }
    }
    let mut arguments = vec!["test", "rules"];
    arguments.extend(files.iter().map(String::as_str));
    promtool_passes(&arguments);
}

#[test]
fn every_alert_has_test_cases() {
    let cases = ALERT_TESTS.map(yaml);
    let tests = cases
        .iter()
        .flat_map(|cases| items(&cases["tests"]))
        .flat_map(|case| items(&case["alert_rule_test"]));
    let name = |test: &Value| test["alertname"].as_str().unwrap().to_owned();
    let tested: BTreeSet<_> = tests
        .map(|test| (name(test), !items(&test["exp_alerts"]).is_empty()))
        .collect();
    let both = alerts()
        .into_keys()
        .flat_map(|name| [(name.clone(), true), (name, false)]);
    assert_eq!(
        tested,
        both.collect(),
        "each alert needs a case that raises it, and one that does not"
    );
}
