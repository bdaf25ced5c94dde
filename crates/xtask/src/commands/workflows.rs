//! `workflows`: checks `.github` with `ci::workflows`, actionlint and zizmor.

use std::process::ExitCode;

use anyhow::{Result, ensure};

use crate::ci::workflows::problems;
use crate::files;
use crate::progress::{Counts, Progress};
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools::{ACTIONLINT, ZIZMOR};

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
    repo.run("actionlint", cmd(ACTIONLINT.path(repo)).arg("-no-color"))?;
    // Only the auditor persona looks for secrets outside of environments.
    let zizmor = cmd(ZIZMOR.path(repo)).args(["--offline", "--persona=auditor", "--no-progress"]);
    repo.run("zizmor", zizmor.args(["--color=never", ".github"]))?;
    Ok(Counts::passed(3))
}

fn check_files(repo: &Repo) -> Result<()> {
    let mut workflows = Vec::new();
    for path in repo.files(&[".github/workflows/*.yml"])? {
        let file = repo.root.join(&path);
        if file.exists() {
            workflows.push((path, files::read(&file)?));
        }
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
