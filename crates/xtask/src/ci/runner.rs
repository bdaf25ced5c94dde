//! Runs a workflow file on this machine, one job after the other, by GitHub's rules for `needs`, `if`, matrices and outputs.
//!
//! `run:` steps are executed. Actions of others are left to a [`Host`]. Syntax that is not implemented is an error, so that nothing
//! is ignored by accident. Not implemented: cancellation, time limits, concurrency groups and the masking of secrets.

mod definition;
mod expression;
mod output_file;
mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::PathBuf;

use anyhow::{Context as _, Result, bail, ensure};
use serde::Serialize;
use serde_json::{Map, Value, json};

use definition::Job;
use expression::Scope;

pub(crate) use definition::Workflow;

/// Inputs, outputs or environment variables.
pub(crate) type Strings = BTreeMap<String, String>;

/// The machine that jobs run on, and the services behind actions.
pub(crate) trait Host {
    /// Empties the workspace, and returns the environment variables of the job.
    fn start_job(&mut self, job: JobSetup) -> Result<Strings>;
    /// Stands in for `uses: NAME@…`, and returns its outputs. An error ends the run.
    fn action(&mut self, name: &str, inputs: &Strings) -> Result<Strings>;
}

#[derive(Debug, Default)]
pub(crate) struct JobSetup {
    /// The file of the job, such as `.github/workflows/image-line.yml`.
    pub(crate) workflow: String,
    pub(crate) runs_on: String,
    pub(crate) permissions: Strings,
}

/// In the order from the best to the worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Conclusion {
    Success,
    Skipped,
    Failure,
}

/// What happened in a run.
#[derive(Debug, Default)]
pub(crate) struct Report {
    /// Each job that ran steps or was skipped, by its id: `CALLER/JOB` in a called workflow.
    pub(crate) jobs: Vec<(String, Conclusion)>,
    pub(crate) log: String,
}

impl Report {
    pub(crate) fn jobs_with(&self, conclusion: Conclusion) -> BTreeSet<&str> {
        let jobs = self.jobs.iter().filter(|(_, of)| *of == conclusion);
        jobs.map(|(id, _)| id.as_str()).collect()
    }
}

pub(crate) struct Runner<'a> {
    /// The files of the commit, from which workflows are read.
    pub(crate) commit: PathBuf,
    pub(crate) workspace: PathBuf,
    /// `RUNNER_TEMP`, which is emptied for each job.
    pub(crate) temp: PathBuf,
    /// The contexts `github` and `vars`.
    pub(crate) contexts: Value,
    /// The secrets of each environment.
    pub(crate) secrets: Value,
    pub(crate) host: &'a mut dyn Host,
    pub(crate) report: Report,
}

/// A workflow with the arguments of its caller.
struct Invocation<'a> {
    path: &'a str,
    /// The ids of the calling jobs, each with a slash.
    prefix: String,
    inputs: Map<String, Value>,
    has_secrets: bool,
}

struct Finished {
    conclusion: Conclusion,
    outputs: Strings,
    /// The status of the jobs that need it.
    status: Conclusion,
}

impl Runner<'_> {
    /// Runs a workflow such as `.github/workflows/image.yml`. A failed job is not an error, but part of the report.
    pub(crate) fn run(&mut self, path: &str) -> Result<Conclusion> {
        self.workflow(Invocation {
            path,
            prefix: String::new(),
            inputs: Map::new(),
            has_secrets: true,
        })
    }

    fn workflow(&mut self, mut invocation: Invocation<'_>) -> Result<Conclusion> {
        let workflow = Workflow::read(&self.commit.join(invocation.path))?;
        for (name, default) in workflow.default_inputs() {
            invocation.inputs.entry(name).or_insert(default);
        }
        let mut finished: BTreeMap<&str, Finished> = BTreeMap::new();
        while finished.len() < workflow.jobs.len() {
            let is_done = |id: &String| finished.contains_key(id.as_str());
            let mut waiting = workflow.jobs.iter().filter(|(id, _)| !is_done(id));
            let (id, job) = waiting
                .find(|(_, job)| job.needs().iter().all(is_done))
                .with_context(|| format!("{}: needs has a cycle or an unknown job", invocation.path))?;
            let result = self.job(&invocation, &workflow, id, job, &finished);
            finished.insert(
                id,
                result.with_context(|| format!("{}, job {id}", invocation.path))?,
            );
        }
        Ok(combined(finished.values().map(|job| job.conclusion)))
    }

    fn job(
        &mut self,
        invocation: &Invocation<'_>,
        workflow: &Workflow,
        id: &str,
        job: &Job,
        finished: &BTreeMap<&str, Finished>,
    ) -> Result<Finished> {
        let mut scope = Scope::new(self.contexts.clone());
        scope.contexts["inputs"] = json!(invocation.inputs);
        scope.contexts["needs"] = json!({});
        // The status functions look at all ancestors, not only at `needs`: "a failure or skip applies to all jobs in the dependency
        // chain from the point of failure or skip onwards" (GitHub's workflow syntax, jobs.<job_id>.needs).
        for name in job.needs() {
            let need = &finished[name.as_str()];
            scope.contexts["needs"][name] = json!({"result": need.conclusion, "outputs": need.outputs});
            scope.status = scope.status.max(need.status);
        }
        let id = format!("{}{id}", invocation.prefix);
        let mut conclusions = Vec::new();
        let mut outputs = Strings::new();
        if scope.condition(job.condition.as_deref())? {
            for matrix in combinations(&scope.value(&job.strategy.matrix)?)? {
                let mut scope = Scope::new(scope.contexts.clone());
                scope.contexts["matrix"] = matrix;
                let conclusion = if let Some(called) = &job.uses {
                    self.call(invocation, &id, job, called, &scope)?
                } else {
                    writeln!(self.report.log, "# job {id} {}", scope.contexts["matrix"])?;
                    let conclusion = self.execute(invocation, workflow, job, &mut scope)?;
                    // The runner does not send empty outputs, so they do not replace those of other jobs of the matrix.
                    let set = scope.strings(&job.outputs)?.into_iter();
                    outputs.extend(set.filter(|(_, value)| !value.is_empty()));
                    self.report.jobs.push((id.clone(), conclusion));
                    conclusion
                };
                conclusions.push(conclusion);
                if conclusion == Conclusion::Failure && job.strategy.fail_fast.unwrap_or(true) {
                    break;
                }
            }
        } else {
            writeln!(self.report.log, "# job {id}: skipped")?;
            self.report.jobs.push((id, Conclusion::Skipped));
        }
        let conclusion = combined(conclusions);
        Ok(Finished {
            conclusion,
            outputs,
            status: scope.status.max(conclusion),
        })
    }

    fn call(
        &mut self,
        caller: &Invocation<'_>,
        id: &str,
        job: &Job,
        called: &str,
        scope: &Scope,
    ) -> Result<Conclusion> {
        let path = called
            .strip_prefix("./")
            .context("only workflows of this repository can be called")?;
        for (name, nested) in &Workflow::read(&self.commit.join(path))?.jobs {
            for (permission, level) in &nested.permissions {
                let granted = job.permissions.get(permission);
                ensure!(
                    granted.is_some_and(|granted| granted == level || granted == "write"),
                    "the job {name} of {path} asks for {permission}: {level}, which its caller does not have"
                );
            }
        }
        let inputs = job
            .with
            .iter()
            .map(|(name, value)| Ok((name.clone(), scope.value(value)?)));
        self.workflow(Invocation {
            path,
            prefix: format!("{id}/"),
            inputs: inputs.collect::<Result<_>>()?,
            has_secrets: caller.has_secrets && job.secrets.as_deref() == Some("inherit"),
        })
    }
}

/// The conclusion of a matrix or a workflow.
fn combined(conclusions: impl IntoIterator<Item = Conclusion>) -> Conclusion {
    let all: Vec<Conclusion> = conclusions.into_iter().collect();
    let first = [Conclusion::Failure, Conclusion::Success]
        .into_iter()
        .find(|conclusion| all.contains(conclusion));
    first.unwrap_or(Conclusion::Skipped)
}

/// The context `matrix` of each job.
fn combinations(matrix: &Value) -> Result<Vec<Value>> {
    if matrix.is_null() {
        return Ok(vec![json!({})]);
    }
    let dimensions: Vec<_> = matrix.as_object().into_iter().flatten().collect();
    match dimensions[..] {
        [(_, Value::Array(values))] if values.is_empty() => bail!("the matrix is empty"),
        [(name, Value::Array(values))] if name == "include" => Ok(values.clone()),
        [(name, Value::Array(values))] => Ok(values.iter().map(|value| json!({name: value})).collect()),
        _ => bail!("only a matrix with one list is implemented, not {matrix}"),
    }
}

#[cfg(test)]
mod tests;
