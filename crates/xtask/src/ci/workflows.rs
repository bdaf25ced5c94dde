//! Checks workflows beyond actionlint and zizmor: jobs have a time limit that is reported, and schedules are kept alive.
//! `release rehearse` runs them.

use std::collections::BTreeSet;

use serde_json::Value;

/// GitHub cancels a job at its time limit, and `failure()` is false after that.
const TIMED_OUT: &str = "contains(needs.*.result, 'cancelled')";

/// All problems of some workflows, given as path and text.
pub(crate) fn problems(files: &[(String, String)]) -> Vec<String> {
    let mut problems = Vec::new();
    let mut scheduled = BTreeSet::new();
    let mut kept_alive = BTreeSet::new();
    for (path, text) in files {
        let file: Value = match serde_saphyr::from_str(text) {
            Ok(file) => file,
            Err(error) => {
                problems.push(format!("{path}: is not valid YAML: {error}"));
                continue;
            }
        };
        if file["on"].get("schedule").is_some() {
            scheduled.extend(path.rsplit('/').next().map(str::to_owned));
        }
        let workflows = file["jobs"]["keep-alive"]["strategy"]["matrix"]["workflow"].as_array();
        let workflows = workflows.into_iter().flatten().filter_map(Value::as_str);
        kept_alive.extend(workflows.map(str::to_owned));
        for (name, job) in file["jobs"].as_object().into_iter().flatten() {
            if job.get("uses").is_none() && job.get("timeout-minutes").is_none() {
                problems.push(format!("{path}, job {name}: has no timeout-minutes"));
            }
            let condition = job["if"].as_str().unwrap_or_default();
            if condition.contains("failure()") && !condition.contains(TIMED_OUT) {
                problems.push(format!(
                    "{path}, job {name}: misses a job that timed out: add `|| {TIMED_OUT}`"
                ));
            }
            let mut steps = job["steps"].as_array().into_iter().flatten();
            if steps.any(|step| step["if"] == "failure()") {
                problems.push(format!(
                    "{path}, job {name}: a step is skipped after a timeout: add `|| cancelled()`"
                ));
            }
        }
    }
    // GitHub disables the schedules of a repository without commits for sixty days.
    if scheduled != kept_alive {
        problems.push(format!(
            "the job keep-alive must have the workflows {scheduled:?}, not {kept_alive:?}"
        ));
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = "\
on: {schedule: []}
jobs:
  keep-alive:
    timeout-minutes: 10
    strategy: {matrix: {workflow: [good.yml]}}
    if: failure() || contains(needs.*.result, 'cancelled')
    steps:
      - if: failure() || cancelled()
";

    fn problems_of(text: &str) -> Vec<String> {
        problems(&[(".github/workflows/good.yml".to_owned(), text.to_owned())])
    }

    #[test]
    fn finds_every_planted_problem() {
        assert_eq!(problems_of(GOOD), Vec::<String>::new());
        for (from, to, expected) in [
            ("timeout-minutes", "minutes", "has no timeout-minutes"),
            (
                "[good.yml]",
                "[]",
                "the job keep-alive must have the workflows {\"good.yml\"}, not {}",
            ),
            (TIMED_OUT, "false", "misses a job that timed out"),
            (" || cancelled()", "", "skipped after a timeout"),
            ("jobs:", "jobs: [", "is not valid YAML"),
        ] {
            let problems = problems_of(&GOOD.replace(from, to));
            assert!(problems[0].contains(expected), "{to}: {problems:#?}");
        }
    }
}
