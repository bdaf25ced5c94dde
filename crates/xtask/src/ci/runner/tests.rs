use serde::Deserialize;

use super::*;
use crate::files;

struct NoActions;

impl Host for NoActions {
    fn start_job(&mut self, _: JobSetup) -> Result<Strings> {
        Ok(Strings::new())
    }

    fn action(&mut self, name: &str, _: &Strings) -> Result<Strings> {
        bail!("no stand-in for {name}")
    }
}

/// Runs the jobs of a workflow, which may call `./called.yml`.
fn run_with(jobs: &str, called: &str) -> Result<Report> {
    let dir = tempfile::tempdir()?;
    let jobs = jobs.trim_end().replace('\n', "\n  ");
    files::write(&dir.path().join("main.yml"), format!("jobs:\n  {jobs}\n"))?;
    files::write(&dir.path().join("called.yml"), called)?;
    let mut runner = Runner {
        commit: dir.path().to_owned(),
        workspace: dir.path().to_owned(),
        temp: dir.path().join("temp"),
        contexts: json!({"github": {}, "vars": {}}),
        secrets: json!({"publish": {"TOKEN": "secret"}}),
        host: &mut NoActions,
        report: Report::default(),
    };
    runner.run("main.yml")?;
    Ok(runner.report)
}

/// A case of `runs.yaml`.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Run {
    jobs: String,
    called: String,
    ended: Vec<String>,
    logged: String,
    not_logged: Option<String>,
}

#[test]
fn jobs_end_as_on_github() {
    cases::check(include_str!("runs.yaml"), |run: Run| {
        let Report { jobs, log } = run_with(&run.jobs, &run.called).unwrap();
        let ended = jobs.iter().map(|(id, conclusion)| format!("{id} {conclusion:?}"));
        assert_eq!(ended.collect::<Vec<_>>(), run.ended, "{log}");
        assert!(log.contains(&run.logged), "{log}");
        assert!(run.not_logged.is_none_or(|text| !log.contains(&text)), "{log}");
    });
}

#[test]
fn what_is_unknown_or_not_allowed_is_an_error() {
    for (job, expected) in [
        ("{steps: [{uses: a/b@1}]}", "no stand-in for a/b"),
        ("{continue-on-error: true}", "continue-on-error"),
        ("{if: env.X}", "the context env is not available"),
        ("{if: hashFiles('x')}", "not implemented"),
        ("{needs: other}", "unknown job"),
        ("{strategy: {matrix: {a: []}}}", "the matrix is empty"),
        ("{uses: ./called.yml}", "asks for issues: write"),
    ] {
        let called = "jobs: {a: {permissions: {issues: write}}}";
        let error = run_with(&format!("job: {job}"), called).unwrap_err();
        assert!(format!("{error:#}").contains(expected), "{job}: {error:#}");
    }
}
