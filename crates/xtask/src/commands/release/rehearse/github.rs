//! Stands in for a repository on GitHub: a git repository with variables and secrets, whose pushes and schedules start the release
//! workflows. Branches of bots are its pull requests.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::actions::{Machine, TOKEN, USERNAME, git};
use crate::ci::runner::{Conclusion, Report, Runner, Workflow};
use crate::registry::{LocalRegistry, Repository};
use crate::repo::Repo;
use crate::sh::{cmd, tail};
use crate::site::publish;
use crate::{files, progress};

/// The workflows that publish. ci.yml and nightly.yml run the tests, and this rehearsal among them.
const WORKFLOWS: [&str; 3] = ["chart", "image", "watch"];
const CHART_INDEX: &str = "entries: {}";
/// Lines of the log that an error shows.
const SHOWN_LINES: usize = 30;

pub(super) struct GitHub {
    /// `OWNER/NAME`.
    pub(super) name: String,
    /// The git repository, with main checked out.
    pub(super) origin: PathBuf,
    pub(super) machine: Machine,
    pub(super) images: Repository,
    pub(super) charts: Repository,
    variables: Value,
    secrets: Value,
    logs: PathBuf,
    runs: usize,
}

/// A finished run of a workflow.
pub(super) struct Run {
    pub(super) workflow: &'static str,
    pub(super) report: Report,
    log: PathBuf,
}

impl Run {
    /// Fails unless exactly these jobs failed.
    pub(super) fn expect_failures(&self, jobs: &[&str]) -> Result<()> {
        let failed = self.report.jobs_with(Conclusion::Failure);
        let until_failure = self.report.log.split_inclusive(": failed\n").next();
        ensure!(
            failed == jobs.iter().copied().collect(),
            "{}: the failed jobs must be {jobs:?}, not {failed:?}; from {}:\n{}",
            self.workflow,
            self.log.display(),
            tail(until_failure.unwrap_or_default(), SHOWN_LINES)
        );
        Ok(())
    }
}

impl GitHub {
    /// An empty repository whose variables publish below `path` in the registry. `credentials` begins the names of the variable
    /// and the secret for that registry.
    pub(super) fn create(
        repo: &Repo,
        name: &str,
        (registry, path): (&LocalRegistry, &str),
        credentials: &str,
        machine: Machine,
    ) -> Result<Self> {
        let origin = machine.origin();
        fs::create_dir_all(&origin)?;
        git(&origin, &["init", "--initial-branch", publish::BRANCH])?;
        files::write(&origin.join("index.yaml"), CHART_INDEX)?;
        git(&origin, &["add", "index.yaml"])?;
        git(&origin, &["commit", "--message=index"])?;
        git(&origin, &["switch", "--orphan", "main"])?;
        let [images, charts] =
            ["front-end", "charts"].map(|name| format!("{}/{path}/{name}", registry.address));
        let [username, token] = ["USERNAME", "TOKEN"].map(|name| format!("{credentials}_{name}"));
        let token = json!({token: TOKEN});
        let logs = repo.logs().join(format!("rehearsal-{path}"));
        files::empty_folder(&logs)?;
        Ok(Self {
            name: name.to_owned(),
            origin,
            machine,
            images: Repository::open(repo, &images)?,
            charts: Repository::open(repo, &format!("{charts}/opennebula"))?,
            variables: json!({"IMAGE_REPOSITORY": images, "CHART_REGISTRY": charts, username: USERNAME, "BUMP_APP_ID": "1"}),
            secrets: json!({"candidate": token, "publish": token, "bump": {"BUMP_APP_KEY": "key"}}),
            logs,
            runs: 0,
        })
    }

    /// Copies the files of a checkout, including those that are not committed yet.
    pub(super) fn copy_from(&self, checkout: &Path) -> Result<()> {
        let listed = git(
            checkout,
            &["ls-files", "--cached", "--others", "--exclude-standard"],
        )?;
        let existing = listed.lines().filter(|path| checkout.join(path).exists());
        let copy = cmd("cp").args(["--parents", "--no-dereference", "--target-directory"]);
        copy.arg(&self.origin)
            .args(existing)
            .dir(checkout)
            .read()
            .map(drop)
    }

    /// Commits the changes in `origin`, and runs the workflows that this push starts.
    pub(super) fn push(&mut self) -> Result<Vec<Run>> {
        git(&self.origin, &["add", "--all"])?;
        let changed = git(&self.origin, &["diff", "--cached", "--name-only"])?;
        git(&self.origin, &["commit", "--message=change"])?;
        let mut runs = Vec::new();
        for name in WORKFLOWS {
            if self
                .workflow(name)?
                .starts_on_push(&changed.lines().collect::<Vec<&str>>())?
            {
                runs.push(self.run(name, "push")?);
            }
        }
        Ok(runs)
    }

    pub(super) fn schedule(&mut self, name: &'static str) -> Result<Run> {
        ensure!(self.workflow(name)?.is_scheduled(), "{name} has no schedule");
        self.run(name, "schedule")
    }

    /// The branches of the open pull requests.
    pub(super) fn pull_requests(&self) -> Result<Vec<String>> {
        let branches = git(&self.origin, &["branch", "--format=%(refname:short)"])?;
        Ok(branches
            .lines()
            .filter(|branch| !["main", publish::BRANCH].contains(branch))
            .map(str::to_owned)
            .collect())
    }

    /// Fails unless the site is published beside an intact index, and links to this repository.
    pub(super) fn expect_site(&self) -> Result<()> {
        let read = |path: &str| git(&self.origin, &["show", &format!("{}:{path}", publish::BRANCH)]);
        ensure!(
            read("index.yaml")? == CHART_INDEX,
            "the site changed the chart's index"
        );
        let start_page = read(&format!("{}/index.html", publish::FOLDER))?;
        ensure!(
            start_page.contains(&self.name),
            "the site must link to {}",
            self.name
        );
        Ok(())
    }

    pub(super) fn merge(&mut self, branch: &str) -> Result<Vec<Run>> {
        git(&self.origin, &["merge", "--squash", branch])
            .with_context(|| format!("cannot merge the pull request {branch}"))?;
        git(&self.origin, &["branch", "--delete", "--force", branch])?;
        self.push()
    }

    fn workflow(&self, name: &str) -> Result<Workflow> {
        Workflow::read(&self.origin.join(path(name)))
    }

    fn run(&mut self, name: &'static str, event: &str) -> Result<Run> {
        self.runs += 1;
        let log = self.logs.join(format!("{:02}-{name}.log", self.runs));
        progress::aside(&format!("        {name}, on {event}"));
        let github = json!({
            "event_name": event,
            "ref": "refs/heads/main",
            "repository": self.name,
            "server_url": "https://github.com",
            "workflow": self.workflow(name)?.name,
            "workflow_ref": format!("{}/{}@refs/heads/main", self.name, path(name)),
            "run_id": self.runs,
            "actor": "maintainer",
            "token": "token of the workflow",
        });
        self.machine.start_run(&self.name)?;
        let mut runner = Runner {
            commit: self.origin.clone(),
            workspace: self.machine.workspace(),
            temp: self.machine.temp(),
            contexts: json!({"github": github, "vars": self.variables}),
            secrets: self.secrets.clone(),
            host: &mut self.machine,
            report: Report::default(),
        };
        let result = runner.run(&path(name));
        files::write(&log, &runner.report.log)?;
        result.with_context(|| log.display().to_string())?;
        Ok(Run {
            workflow: name,
            report: runner.report,
            log,
        })
    }
}

fn path(workflow: &str) -> String {
    format!(".github/workflows/{workflow}.yml")
}
