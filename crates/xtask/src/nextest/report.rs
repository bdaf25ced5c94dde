//! Reads nextest's list of tests and its `JUnit` report.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde_json::Value;

use super::real;
use crate::progress::Counts;

/// How a test reports a step that it skips.
const SKIPPED_STEP: &str = "skipped: ";
/// Before each line of a test that runs in its own namespaces.
const NESTED_OUTPUT: &str = "| ";
/// How a test that prints long logs marks its error.
const CAUSE: &str = "cause of the failure: ";
const MAX_CAUSE_CHARS: usize = 600;

/// The tests of `nextest list --message-format=json` that match its filters, as `PROGRAM NAME`.
pub(super) fn selected(json: &str) -> Result<BTreeSet<String>> {
    let list: Value = serde_json::from_str(json).context("cannot read nextest's list of tests")?;
    let programs = list["rust-suites"].as_object();
    let mut names = BTreeSet::new();
    for (program, suite) in programs.context("nextest's list has no test programs")? {
        let tests = suite["testcases"].as_object().into_iter().flatten();
        let matching = tests.filter(|(_, test)| test["filter-match"]["status"] == "matches");
        names.extend(matching.map(|(name, _)| format!("{program} {name}")));
    }
    Ok(names)
}

/// Counts the tests of each reason. A test with several reasons is skipped once.
pub(super) fn skipped(groups: Vec<(&str, BTreeSet<String>)>) -> Counts {
    let mut all = BTreeSet::new();
    let mut reasons = Vec::new();
    let mut without_real_packages = BTreeSet::new();
    for (what, tests) in groups.into_iter().filter(|(_, tests)| !tests.is_empty()) {
        reasons.push(format!("{} without {what}", tests.len()));
        if real::is_reason(what) {
            without_real_packages.extend(tests.clone());
        }
        all.extend(tests);
    }
    Counts {
        skipped: all.len() as u64,
        skip_reasons: reasons,
        without_real_packages,
        ..Counts::default()
    }
}

pub(super) fn results(junit: &str) -> Result<Counts> {
    let report = roxmltree::Document::parse(junit).context("cannot read nextest's report")?;
    let mut counts = Counts::default();
    for test in report.descendants().filter(|node| node.has_tag_name("testcase")) {
        let attribute = |name| test.attribute(name).unwrap_or_default();
        let child = |name: &str| test.children().find(|node| node.has_tag_name(name));
        let name = format!("{} {}", attribute("classname"), attribute("name"));
        // Newer releases of nextest can list the tests that did not run; those are counted from the list.
        if child("skipped").is_some() {
            continue;
        }
        if child("failure").or_else(|| child("error")).is_some() {
            counts.failed += 1;
            counts.failures.push(name.clone());
            let mut texts = test.children().filter_map(|node| node.text());
            if let Some((_, cause)) = texts.find_map(|text| text.rsplit_once(CAUSE)) {
                let cause: String = cause.chars().take(MAX_CAUSE_CHARS).collect();
                counts.causes.push(format!("{name}: {}", cause.trim_end()));
            }
        } else {
            counts.passed += 1;
        }
        let output = child("system-out")
            .and_then(|node| node.text())
            .unwrap_or_default();
        let lines = output.lines().map(|line| line.trim_start_matches(NESTED_OUTPUT));
        for step in lines.filter_map(|line| line.strip_prefix(SKIPPED_STEP)) {
            counts += Counts::skipped(step);
            if real::is_reason(step) {
                counts.without_real_packages.insert(name.clone());
            }
        }
        let seconds = attribute("time")
            .parse()
            .with_context(|| format!("the time of {name}"))?;
        counts.durations.push((Duration::from_secs_f64(seconds), name));
    }
    Ok(counts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_results_and_skipped_steps() {
        let counts = results(include_str!("junit.xml")).unwrap();
        assert_eq!((counts.passed, counts.failed, counts.skipped), (1, 2, 2));
        assert_eq!(counts.failures, ["e2e::it b", "e2e::it c"]);
        assert_eq!(counts.causes, ["e2e::it b: ready: not within 30 s"]);
        assert_eq!(
            counts.skip_reasons,
            ["grow: no such volume", "hooks: needs real packages"]
        );
        assert_eq!(
            counts.durations[0],
            (Duration::from_millis(1500), "e2e::it a".to_owned())
        );
    }

    #[test]
    fn a_test_with_two_reasons_is_skipped_once() {
        let list = r#"{"rust-suites": {"a": {"testcases": {
            "one": {"filter-match": {"status": "matches"}},
            "two": {"filter-match": {"status": "mismatch", "reason": "expression"}}}}, "b": {}}}"#;
        let tests = selected(list).unwrap();
        let counts = skipped(vec![
            ("root", tests.clone()),
            ("sshd", tests),
            ("Ruby", BTreeSet::new()),
        ]);
        assert_eq!((counts.passed, counts.skipped), (0, 1));
        assert_eq!(counts.skip_reasons, ["1 without root", "1 without sshd"]);
    }
}
