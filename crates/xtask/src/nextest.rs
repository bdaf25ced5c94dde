//! Runs a suite of tests with cargo-nextest. Each suite is a profile in `.config/nextest.toml`.

pub(crate) mod real;
mod report;

use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Result, bail};

use crate::machine::apt;
use crate::progress::{self, Counts};
use crate::repo::Repo;
use crate::sh::{Cmd, cmd};
use crate::tools::NEXTEST;
use crate::{files, sh};

/// Something that this machine does not have, and the tests that are skipped for it.
#[derive(Debug, Clone)]
pub(crate) struct Missing {
    /// What it is, and how to get it.
    pub(crate) what: String,
    /// A filterset of nextest.
    pub(crate) tests: &'static str,
}

impl Missing {
    /// Takes packages of the distribution with the tests that need them, and keeps those that are not installed.
    pub(crate) fn packages(needs: &[(&[&str], &'static str)]) -> Vec<Self> {
        let all_absent = apt::absent_for_tests();
        let missing = needs.iter().filter_map(|&(packages, tests)| {
            let absent: Vec<&str> = packages
                .iter()
                .copied()
                .filter(|package| all_absent.contains(package))
                .collect();
            let what = format!("packages: apt-get install {}", absent.join(" "));
            (!absent.is_empty()).then_some(Self { what, tests })
        });
        missing.collect()
    }
}

/// What to do with tests that have `#[ignore]`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Ignored {
    /// What they need is in the environment.
    #[default]
    Run,
    Only,
    Skip(&'static str),
}

#[derive(Debug, Default)]
pub(crate) struct Suite<'a> {
    pub(crate) profile: &'a str,
    /// The name of its files in `.state/log`.
    pub(crate) log: &'a str,
    pub(crate) environment: &'a [(&'a str, &'a OsStr)],
    /// A filterset for a part of the suite.
    pub(crate) only: Option<&'a str>,
    pub(crate) missing: &'a [Missing],
    pub(crate) ignored: Ignored,
    /// For a suite of many short tests: only some of those that pass are shown, as progress. The log has all.
    pub(crate) is_brief: bool,
    /// Arguments as for a test program: parts of names, `--exact`, `--skip`, `--list`, `--nocapture`, `--test-threads=N`.
    pub(crate) args: &'a [OsString],
}

/// Compiles the tests of the whole workspace: for a single package, cargo would compile most crates again, because it selects other
/// features. Returns the file that lists the test programs.
pub(crate) fn compile(repo: &Repo) -> Result<PathBuf> {
    NEXTEST.install(repo)?;
    let all = ["--locked", "--workspace"];
    repo.run("compile-tests", cmd("cargo").args(["test", "--no-run"]).args(all))?;
    let list = nextest(repo, "list")
        .args(["--list-type=binaries-only", "--message-format=json"])
        .args(all);
    let file = repo.state.join("test-programs.json");
    files::replace(&file, &list.read()?)?;
    Ok(file)
}

fn nextest(repo: &Repo, command: &str) -> Cmd {
    cmd(NEXTEST.path(repo)).args(["nextest", command]).dir(&repo.root)
}

/// The options of `nextest run`, and the arguments that select tests, which `nextest list` takes too.
fn split_arguments(args: &[OsString]) -> (Vec<&OsStr>, Vec<&OsStr>) {
    let mut of_run = Vec::new();
    let mut of_tests = Vec::new();
    let mut args = args.iter().map(OsString::as_os_str);
    while let Some(arg) = args.next() {
        match arg.to_string_lossy().as_ref() {
            "--list" => {}
            "--test-threads" => of_run.extend([arg].into_iter().chain(args.next())),
            "--nocapture" | "--no-capture" => of_run.push(arg),
            option if option.starts_with("--test-threads=") => of_run.push(arg),
            _ => of_tests.push(arg),
        }
    }
    (of_run, of_tests)
}

/// Thins out nextest's lines about passed tests, which count the finished ones.
struct Brief {
    shown: Instant,
}

impl Brief {
    fn shows(&mut self, line: &str, now: Instant) -> bool {
        if !line.trim_start().starts_with("PASS [") {
            return true;
        }
        let is_due = now >= self.shown + sh::REPORT_INTERVAL;
        if is_due {
            self.shown = now;
        }
        is_due
    }
}

impl Suite<'_> {
    pub(crate) fn run(&self, repo: &Repo) -> Result<Counts> {
        let programs = compile(repo)?;
        let (of_run, of_tests) = split_arguments(self.args);
        // With the list of programs, nextest does not call cargo, which would compile for another environment.
        let select = |command: &str, filter: &str, options: &[&OsStr]| {
            let part = self.only.unwrap_or("all()");
            nextest(repo, command)
                .args(["--profile", self.profile, "--binaries-metadata"])
                .arg(&programs)
                .arg(format!("--filterset=({part}) & ({filter})"))
                .args(options)
                .arg("--")
                .args(&of_tests)
        };
        let ignored = OsStr::new(match self.ignored {
            Ignored::Run => "--run-ignored=all",
            Ignored::Only => "--run-ignored=only",
            Ignored::Skip(_) => "--run-ignored=default",
        });
        let list = |filter: &str, ignored: &OsStr| {
            report::selected(&select("list", filter, &[ignored, "--message-format=json".as_ref()]).read()?)
        };
        let not_missing = self
            .missing
            .iter()
            .map(|missing| format!(" - ({})", missing.tests));
        let possible = format!("all(){}", not_missing.collect::<String>());
        if self.args.iter().any(|arg| arg == "--list") {
            progress::say(&Vec::from_iter(list(&possible, ignored)?).join("\n"));
            return Ok(Counts::default());
        }

        let mut groups = Vec::new();
        for Missing { what, tests } in self.missing {
            groups.push((what.as_str(), list(tests, ignored)?));
        }
        if let Ignored::Skip(what) = self.ignored {
            groups.push((what, list("all()", "--run-ignored=only".as_ref())?));
        }
        let mut counts = report::skipped(groups);

        let junit = repo
            .root
            .join("target/nextest")
            .join(self.profile)
            .join("junit.xml");
        let _ = fs::remove_file(&junit);
        let log = repo.log(self.log);
        // A selection whose tests are all skipped is not a mistake.
        let no_tests = if counts.skipped > 0 { "pass" } else { "fail" };
        let no_tests = OsString::from(format!("--no-tests={no_tests}"));
        let mut options = vec![ignored, &no_tests];
        options.extend(of_run);
        let run = select("run", &possible, &options);
        let mut brief = Brief {
            shown: Instant::now(),
        };
        let status = run
            .envs(self.environment.iter().copied())
            .env("TEST_CACHE", repo.cache.join("tests"))
            // Their errors say what happened; backtraces would hide them.
            .env("RUST_BACKTRACE", "0")
            // Many container images set it, and each call of pyone would compile its bindings again.
            .env("PYTHONDONTWRITEBYTECODE", "")
            .tee_some(&log, |line| !self.is_brief || brief.shows(line, Instant::now()))?;
        if junit.exists() {
            counts += report::results(&files::read(&junit)?)?;
        }
        if !status.success() && counts.failed == 0 {
            bail!(
                "nextest ended with {status}:\n{}",
                sh::tail(&files::read(&log)?, 5)
            );
        }
        if counts.failed == 0 && !counts.without_real_packages.is_empty() {
            real::require_listed(&counts.without_real_packages, &list(&real::all_tests(), ignored)?)?;
        }
        Ok(counts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_brief_suite_shows_every_failure_and_some_passes() {
        let start = Instant::now();
        let mut brief = Brief { shown: start };
        let due = start + sh::REPORT_INTERVAL;
        let passed = "        PASS [   0.012s] (  17/1137) xtask a_test";
        let failed = passed.replace("PASS", "FAIL");
        let lines = [
            (passed, start),
            (&failed, start),
            (passed, due),
            (passed, due),
            (&failed, due),
        ];
        assert_eq!(
            lines.map(|(line, now)| brief.shows(line, now)),
            [false, true, true, false, true]
        );
    }

    #[test]
    fn only_the_selection_follows_the_options_of_nextest() {
        let args = "--nocapture rollback --test-threads 1 --exact --list --test-threads=2 --skip helm3";
        let args: Vec<OsString> = args.split(' ').map(OsString::from).collect();
        let (of_run, of_tests) = split_arguments(&args);
        assert_eq!(of_run, ["--nocapture", "--test-threads", "1", "--test-threads=2"]);
        assert_eq!(of_tests, ["rollback", "--exact", "--skip", "helm3"]);
    }
}
