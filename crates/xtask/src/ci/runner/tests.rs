use super::Conclusion::{Failure, Skipped, Success};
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
    files::write(&dir.path().join("main.yml"), format!("jobs:{jobs}"))?;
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

fn run(jobs: &str) -> Report {
    run_with(jobs, "").unwrap()
}

#[test]
fn a_skipped_job_skips_all_descendants_without_a_status_function() {
    let report = run("
  optional: {if: 'vars.UNSET', steps: []}
  joined: {needs: optional, if: '${{ !cancelled() }}', steps: []}
  plain: {needs: joined, steps: []}
  conditional: {needs: joined, if: needs.joined.result == 'success', steps: []}
  report: {needs: joined, if: failure(), steps: []}");
    assert_eq!(report.jobs_with(Success), ["joined"].into());
    assert_eq!(report.jobs_with(Skipped).len(), 4);
}

#[test]
fn a_filter_lists_the_results_of_all_needed_jobs() {
    let report = run(r#"
  first: {steps: []}
  optional: {if: 'vars.UNSET', steps: []}
  found: {needs: [first, optional], if: "failure() || contains(needs.*.result, 'skipped')", steps: []}
  absent: {needs: [first, optional], if: "failure() || contains(needs.*.result, 'cancelled')", steps: []}"#);
    assert_eq!(report.jobs_with(Success), ["first", "found"].into());
}

#[test]
fn failure_is_true_after_any_failed_ancestor() {
    let report = run("
  first:
    steps:
      - {id: gate, run: exit 3}
      - run: echo next
      - {if: failure() && steps.gate.outcome == 'failure', run: echo explanation}
  second: {needs: first, steps: []}
  report: {needs: second, if: failure(), steps: []}");
    assert_eq!(
        [Failure, Skipped, Success].map(|of| report.jobs_with(of)),
        [["first"], ["second"], ["report"]].map(Into::into)
    );
    assert!(
        report.log.contains("explanation") && !report.log.contains("next"),
        "{}",
        report.log
    );
}

#[test]
fn outputs_of_a_matrix_are_combined() {
    let report = run(r#"
  build:
    strategy: {matrix: {name: "${{ fromJSON('[\"a\", \"b\"]') }}"}}
    outputs: {a: "${{ steps.set.outputs.a }}", b: "${{ steps.set.outputs.b }}"}
    steps:
      - id: set
        run: echo "${{ matrix.name }}=it's" >> "$GITHUB_OUTPUT"
  use:
    needs: build
    steps:
      - run: echo "got ${{ needs.build.outputs.a }} ${{ format('{0}!', needs.build.outputs['b']) }}""#);
    assert!(report.log.contains("got it's it's!\n"), "{}", report.log);
}

#[test]
fn a_stray_line_in_the_outputs_fails_the_step_and_only_bash_has_pipefail() {
    let report = run(r#"
  stray:
    steps:
      - run: echo "digest=$(echo compiling; echo sha256:00)" >> "$GITHUB_OUTPUT"
  default: {steps: [{run: false | cat}]}
  bash: {steps: [{run: false | cat, shell: bash}]}"#);
    assert_eq!(report.jobs_with(Failure), ["bash", "stray"].into());
}

#[test]
fn a_called_workflow_gets_typed_inputs_and_only_inherited_secrets() {
    let called = "
on: {workflow_call: {inputs: {enabled: {default: true}}}}
jobs:
  job: {if: inputs.enabled, environment: publish, steps: [{run: 'test -n \"${{ secrets.TOKEN }}\"'}]}";
    let jobs = "
  inherits: {uses: ./called.yml, secrets: inherit}
  without: {uses: ./called.yml}
  disabled: {uses: ./called.yml, with: {enabled: '${{ 1 == 2 }}'}}";
    let report = run_with(jobs, called).unwrap();
    let expected = [
        ("disabled/job", Skipped),
        ("inherits/job", Success),
        ("without/job", Failure),
    ];
    assert_eq!(
        report.jobs,
        expected.map(|(id, conclusion)| (id.to_owned(), conclusion))
    );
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
        let error = run_with(
            &format!("\n  job: {job}"),
            "jobs: {a: {permissions: {issues: write}}}",
        )
        .unwrap_err();
        assert!(format!("{error:#}").contains(expected), "{error:#}");
    }
}
