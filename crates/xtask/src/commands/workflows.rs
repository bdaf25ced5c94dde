//! `workflows`: checks `.github` with `ci::workflows`, actionlint and zizmor.

use std::process::ExitCode;

use anyhow::{Result, ensure};

use crate::ci::workflows::problems;
use crate::files;
use crate::progress::{Counts, Progress};
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools::{ACTIONLINT, ZIZMOR};

const WORKFLOWS: &str = ".github/workflows/*.yml";

pub(crate) fn run(repo: &Repo) -> Result<ExitCode> {
    let mut progress = Progress::start();
    for tool in [ACTIONLINT, ZIZMOR] {
        progress.step(tool.name, || tool.install(repo))?;
    }
    progress.test("workflows", || check(repo));
    Ok(progress.finish())
}

pub(crate) fn check(repo: &Repo) -> Result<Counts> {
    check_files(repo)?;
    // Without the names, actionlint looks for a git repository.
    let actionlint = cmd(ACTIONLINT.path(repo)).arg("-no-color");
    repo.run("actionlint", actionlint.args(repo.files(&[WORKFLOWS])?))?;
    // Only the auditor persona looks for secrets outside of environments.
    let zizmor = cmd(ZIZMOR.path(repo)).args(["--offline", "--persona=auditor", "--no-progress"]);
    repo.run("zizmor", zizmor.args(["--color=never", ".github"]))?;
    Ok(Counts::passed(3))
}

fn check_files(repo: &Repo) -> Result<()> {
    let mut workflows = Vec::new();
    for path in repo.files(&[WORKFLOWS])? {
        let text = files::read(&repo.root.join(&path))?;
        workflows.push((path, text));
    }
    let problems = problems(&workflows);
    ensure!(
        problems.is_empty(),
        "{} problems:\n  {}",
        problems.len(),
        problems.join("\n  ")
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_workflows_of_this_repository_pass() {
        check_files(&Repo::find().unwrap()).unwrap();
    }
}
