//! `workflows`: checks `.github` with `ci::workflows`, actionlint and zizmor.

use std::fs;
use std::process::ExitCode;

use anyhow::{Context as _, Result, ensure};

use crate::ci::workflows::problems;
use crate::progress::{Counts, Progress};
use crate::repo::Repo;
use crate::sh::{Cmd, cmd};
use crate::tools::{ACTIONLINT, ZIZMOR};

pub(crate) fn run(repo: &Repo) -> Result<ExitCode> {
    let mut progress = Progress::start();
    for tool in [ACTIONLINT, ZIZMOR] {
        progress.step(tool.name, || tool.install(repo))?;
    }
    let passed = progress.test("workflows", || check(repo));
    progress.report();
    Ok(ExitCode::from(u8::from(!passed)))
}

pub(crate) fn check(repo: &Repo) -> Result<Counts> {
    check_files(repo)?;
    let run = |program: Cmd, log| program.dir(&repo.root).run(&repo.logs().join(log));
    run(cmd(ACTIONLINT.path(repo)).arg("-no-color"), "actionlint.log")?;
    // Only the auditor persona looks for secrets outside of environments.
    let zizmor = cmd(ZIZMOR.path(repo)).args(["--offline", "--persona=auditor", "--no-progress"]);
    run(zizmor.args(["--color=never", ".github"]), "zizmor.log")?;
    Ok(Counts::passed(3))
}

fn check_files(repo: &Repo) -> Result<()> {
    let read = |path: &str| fs::read_to_string(repo.root.join(path)).with_context(|| path.to_owned());
    let patterns = [".github/workflows/*.yml"];
    let list = cmd("git").args(["ls-files", "--cached", "--others", "--exclude-standard", "--"]);
    let listed = list.args(patterns).dir(&repo.root).read()?;
    let existing = listed.lines().filter(|path| repo.root.join(path).exists());
    let files: Result<Vec<_>> = existing.map(|path| Ok((path.to_owned(), read(path)?))).collect();
    let problems = problems(&files?);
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
