//! Executes the steps of a job or of a composite action.

use std::fmt::Write as _;

use anyhow::{Context as _, Result, bail};
use serde_json::json;

use super::definition::{self, Action, Job, Step};
use super::expression::Scope;
use super::{Conclusion, Invocation, JobSetup, Runner, Strings, Workflow, output_file};
use crate::files;
use crate::sh::cmd;

impl Runner<'_> {
    /// Leaves the context `steps` in `scope`, for the outputs of the job.
    pub(super) fn execute(
        &mut self,
        invocation: &Invocation<'_>,
        workflow: &Workflow,
        job: &Job,
        scope: &mut Scope,
    ) -> Result<Conclusion> {
        let environment = job.environment.as_ref().filter(|_| invocation.has_secrets);
        scope.contexts["secrets"] = environment.map_or(json!({}), |name| self.secrets[name].clone());
        scope.contexts["runner"] = json!({"temp": self.temp});
        files::empty_folder(&self.temp)?;
        let mut env = self.host.start_job(JobSetup {
            workflow: invocation.path.to_owned(),
            runs_on: scope.text(&job.runs_on)?,
            permissions: job.permissions.clone(),
        })?;
        env.extend(scope.strings(&workflow.env)?);
        env.extend(scope.strings(&job.env)?);
        self.steps(&job.steps, &env, scope)
    }

    fn steps(&mut self, steps: &[Step], env: &Strings, scope: &mut Scope) -> Result<Conclusion> {
        scope.contexts["steps"] = json!({});
        for step in steps {
            let title = step.name.as_deref().or(step.uses.as_deref()).unwrap_or("run");
            let mut conclusion = Conclusion::Skipped;
            let mut outputs = Strings::new();
            if scope.condition(step.condition.as_deref())? {
                writeln!(self.report.log, "## {title}")?;
                (conclusion, outputs) = self
                    .step(step, env, scope)
                    .with_context(|| format!("step {title}"))?;
            }
            if conclusion == Conclusion::Failure {
                writeln!(self.report.log, "## {title}: failed")?;
                scope.status = Conclusion::Failure;
            }
            if let Some(id) = &step.id {
                scope.contexts["steps"][id] =
                    json!({"outputs": outputs, "outcome": conclusion, "conclusion": conclusion});
            }
        }
        Ok(scope.status)
    }

    fn step(&mut self, step: &Step, env: &Strings, scope: &Scope) -> Result<(Conclusion, Strings)> {
        let mut env = env.clone();
        env.extend(scope.strings(&step.env)?);
        if let Some(script) = &step.run {
            return self.script(&scope.text(script)?, step.shell.as_deref(), &env);
        }
        let uses = step.uses.as_deref().context("has neither run nor uses")?;
        let inputs = scope.strings(&step.with)?;
        let Some(folder) = uses.strip_prefix("./") else {
            let name = uses.split('@').next().unwrap_or_default();
            return Ok((Conclusion::Success, self.host.action(name, &inputs)?));
        };
        let action: Action = definition::read(&self.workspace.join(folder).join("action.yml"))?;
        let mut inner = Scope::new(self.contexts.clone());
        inner.contexts["inputs"] = json!(inputs);
        let conclusion = self.steps(&action.runs.steps, &env, &mut inner)?;
        if conclusion == Conclusion::Failure {
            return Ok((conclusion, Strings::new()));
        }
        let values = action
            .outputs
            .into_iter()
            .map(|(name, output)| (name, output["value"].clone()));
        Ok((conclusion, inner.strings(&values.collect())?))
    }

    fn script(&mut self, script: &str, shell: Option<&str>, env: &Strings) -> Result<(Conclusion, Strings)> {
        // As in the runner's ScriptHandlerHelpers.cs: only `shell: bash` has pipefail.
        let options: &[&str] = match shell {
            None => &["-e"],
            Some("bash") => &["--noprofile", "--norc", "-e", "-o", "pipefail"],
            Some(other) => bail!("the shell {other} is not implemented"),
        };
        let [file, output, summary, log] =
            ["step.sh", "step.output", "step.md", "step.log"].map(|name| self.temp.join(name));
        files::write(&file, script)?;
        files::write(&output, "")?;
        let bash = cmd("bash").args(options).arg(&file).dir(&self.workspace);
        let status = bash
            .envs(env)
            .env("GITHUB_OUTPUT", &output)
            .env("GITHUB_STEP_SUMMARY", &summary)
            .env(
                "GITHUB_REPOSITORY",
                self.contexts["github"]["repository"].as_str().unwrap_or_default(),
            )
            .env("RUNNER_TEMP", &self.temp)
            // Not implemented, so a step that writes to them fails.
            .env("GITHUB_ENV", "")
            .env("GITHUB_PATH", "")
            .logged(&log)?;
        self.report.log += &files::read(&log)?;
        // A failed step has outputs, too.
        match output_file::parse(&files::read(&output)?) {
            Ok(outputs) if status.success() => Ok((Conclusion::Success, outputs)),
            Ok(outputs) => Ok((Conclusion::Failure, outputs)),
            Err(error) => {
                writeln!(self.report.log, "{error}")?;
                Ok((Conclusion::Failure, Strings::new()))
            }
        }
    }
}
