//! `check`: the checks that need no cluster. Without a part it is for contributors: the fastest checks run first, and it needs no root,
//! installs no packages, and compiles only this repository and Helm.

use std::collections::BTreeSet;
use std::env;
use std::ffi::OsStr;
use std::fs;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, Result, bail};

use crate::devcluster::{apt, offline};
use crate::progress::{self, Counts, Progress};
use crate::repo::Repo;
use crate::sh::{Cmd, cmd, tail, which};
use crate::tools::{ACTIONLINT, CARGO_DENY, HADOLINT, HELM, HELM3, Tool, ZIZMOR};
use crate::verbs::workflows;
use crate::{charts, files};

/// The list of vulnerable crates that cargo-deny downloads.
const ADVISORIES: &str = "https://github.com/rustsec/advisory-db/info/refs?service=git-upload-pack";

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Part {
    /// Formatting and lints; installs their programs
    Lint,
    /// Unit and integration tests of the crates; some need root
    Tests,
    /// `helm lint` and the tests of the charts, with Helm 3 and 4
    Chart,
}

pub(crate) fn run(repo: &Repo, parts: &[Part]) -> Result<ExitCode> {
    let mut progress = Progress::start();
    if parts.is_empty() {
        progress.expect_steps(11);
        lint(repo, Missing::Skip, &mut progress);
        progress.test("unit tests", || {
            let all = ["--workspace", "--exclude", "chart-tests", "--lib", "--bins"];
            cargo_test(repo, &all, &[])
        });
        let helm = any_helm(repo)?;
        lint_charts(repo, std::slice::from_ref(&helm), &mut progress);
        test_charts(repo, helm.as_os_str(), &mut progress);
    }
    for part in parts {
        match part {
            Part::Lint => {
                install(repo, &LINTERS, &[apt::LINTERS], &mut progress)?;
                lint(repo, Missing::Fail, &mut progress);
            }
            Part::Tests => {
                install(repo, &[], &[apt::CLUSTER, apt::TESTS], &mut progress)?;
                let all = ["--workspace", "--exclude", "chart-tests"];
                progress.test("tests of the crates", || cargo_test(repo, &all, &[]));
            }
            Part::Chart => {
                install(repo, &HELMS, &[apt::CHART], &mut progress)?;
                let helms = HELMS.map(|helm| helm.path(repo));
                lint_charts(repo, &helms, &mut progress);
                let helms = env::join_paths(&helms).context("the paths of Helm")?;
                test_charts(repo, &helms, &mut progress);
            }
        }
    }
    Ok(progress.finish())
}

const LINTERS: [Tool; 4] = [HADOLINT, ACTIONLINT, ZIZMOR, CARGO_DENY];
const HELMS: [Tool; 2] = [HELM, HELM3];

fn install(
    repo: &Repo,
    tools: &[Tool],
    packages: &[&[apt::Requirement]],
    progress: &mut Progress,
) -> Result<()> {
    progress.step("packages of the system", || apt::install(repo, packages))?;
    for tool in tools {
        progress.step(&format!("{} {}", tool.name, tool.version), || tool.install(repo))?;
    }
    Ok(())
}

/// Installs what [`statics`] needs, except for cargo-deny: it compiles for minutes, and `check lint` runs it in every pull request.
pub(crate) fn set_up(repo: &Repo, progress: &mut Progress) -> Result<()> {
    install(
        repo,
        &[HADOLINT, ACTIONLINT, ZIZMOR],
        &[apt::CLUSTER, apt::TESTS],
        progress,
    )?;
    progress.step("programs of the cluster", || offline::build(repo))?;
    progress.step("Helm 3", || offline::build_helm3(repo))
}

/// Finds Helm: that of an earlier check, of the offline cluster or of the machine. Compiles it if there is none.
pub(super) fn any_helm(repo: &Repo) -> Result<PathBuf> {
    let own = HELM.path(repo);
    let of_cluster = offline::programs(repo).map(|programs| programs.join("helm"));
    let found = [Some(own.clone()), of_cluster.ok(), which("helm")];
    if let Some(helm) = found.into_iter().flatten().find(|helm| helm.is_file()) {
        return Ok(helm);
    }
    progress::say("        Helm is not installed: compiling it, once");
    HELM.install(repo)?;
    Ok(own)
}

/// Runs all lints, with both releases of Helm that the offline cluster has.
pub(crate) fn statics(repo: &Repo, progress: &mut Progress) {
    lint(repo, Missing::Skip, progress);
    match offline::programs(repo) {
        Ok(programs) => lint_charts(repo, &["helm", "helm3"].map(|helm| programs.join(helm)), progress),
        Err(error) => progress.not_tried("charts", &format!("{error:#}")),
    }
}

fn lint_charts(repo: &Repo, helms: &[PathBuf], progress: &mut Progress) {
    progress.test("helm lint", || {
        for (helm, number) in helms.iter().zip(1..) {
            cmd(helm)
                .args(["lint", "--strict", "charts/opennebula", "charts/mariadb"])
                .dir(&repo.root)
                .run(&repo.logs().join(format!("helm-{number}.log")))?;
        }
        Ok(Counts::PASSED)
    });
}

fn test_charts(repo: &Repo, helms: &OsStr, progress: &mut Progress) {
    progress.test("tests of the charts", || {
        cargo_test(repo, &["--package", "chart-tests"], &[("HELM", helms)])
    });
}

/// What to do with a lint whose program is not installed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Missing {
    Fail,
    Skip,
}

/// Runs the lints, those that take no time first.
fn lint(repo: &Repo, missing: Missing, progress: &mut Progress) {
    let mut run = |name: &str, programs: &[PathBuf], lint: &dyn Fn() -> Result<Counts>| {
        if missing == Missing::Skip && !programs.iter().all(|program| program.is_file()) {
            progress.skip(
                name,
                "its program is not installed: `cargo xtask check lint` installs it",
            );
        } else {
            progress.test(name, lint);
        }
    };
    let passes = |command: Cmd, log: &str| {
        command
            .dir(&repo.root)
            .run(&repo.logs().join(log))
            .map(|()| Counts::PASSED)
    };
    let cargo = |args: &[&str], log: &str| passes(cmd("cargo").args(args), log);
    run("format", &[], &|| cargo(&["fmt", "--all", "--check"], "fmt.log"));
    run(
        "shell scripts",
        &[which("shellcheck").unwrap_or_default()],
        &|| passes(cmd("shellcheck").args(shell_scripts(repo)?), "shellcheck.log"),
    );
    run("Dockerfiles", &[HADOLINT.path(repo)], &|| {
        let files = git_files(repo, &["*Dockerfile", "*Containerfile"])?;
        let hadolint = cmd(HADOLINT.path(repo)).args(["--no-color", "--failure-threshold", "style"]);
        passes(hadolint.args(files), "hadolint.log")
    });
    run("workflows", &[ACTIONLINT.path(repo), ZIZMOR.path(repo)], &|| {
        workflows::check(repo)
    });
    run("accepted vulnerabilities", &[], &|| {
        super::release::ignores::read(repo).map(|_| Counts::PASSED)
    });
    run("dependencies", &[CARGO_DENY.path(repo)], &|| {
        check_dependencies(repo)
    });
    run("clippy", &[], &|| {
        let all = ["clippy", "--locked", "--workspace", "--all-targets"];
        cargo(&[&all[..], &["--", "--deny", "warnings"]].concat(), "clippy.log")
    });
    run("values of the charts", &[], &|| {
        charts::check(repo).map(|()| Counts::PASSED)
    });
}

fn check_dependencies(repo: &Repo) -> Result<Counts> {
    let check = |what: &[&str]| {
        cmd(CARGO_DENY.path(repo))
            .args(["--workspace", "--all-features", "check"])
            .args(what)
            .dir(&repo.root)
            .run(&repo.logs().join("deny.log"))
    };
    check(&["bans", "licenses", "sources"])?;
    let answers = cmd("curl")
        .args(["--fail", "--silent", "--max-time", "5", ADVISORIES])
        .succeeds();
    if answers {
        check(&["advisories"])?;
    } else {
        progress::say("        skipped the known vulnerabilities of crates: cannot reach RustSec's list");
    }
    Ok(Counts::PASSED)
}

pub(crate) fn cargo_test(repo: &Repo, packages: &[&str], env: &[(&str, &OsStr)]) -> Result<Counts> {
    let log = repo.logs().join("cargo-test.log");
    // Each test that reads the vendor's files adds a line.
    let readers = repo.logs().join("fixtures-readers");
    files::write(&readers, "")?;
    let tests = cmd("cargo")
        .args(["test", "--locked", "--no-fail-fast"])
        .args(packages)
        .env("OPENNEBULA_FIXTURES_READERS", &readers)
        .dir(&repo.root);
    let status = env
        .iter()
        .fold(tests, |tests, (name, value)| tests.env(name, value))
        .logged(&log)?;
    let output = files::read(&log)?;
    let counts = libtest(&output);
    let readers = files::read(&readers)?;
    progress::say(&match readers.lines().collect::<BTreeSet<_>>().len() {
        0 => {
            "        no test read the vendor's files: set OPENNEBULA_FIXTURES, see CONTRIBUTING.md".to_owned()
        }
        count => format!("        {count} tests read the vendor's files in OPENNEBULA_FIXTURES"),
    });
    if !status.success() {
        progress::say(&format!(
            "{}\n(the complete output: {})",
            tail(&output, 60),
            log.display()
        ));
        if counts.failed == 0 {
            bail!("cargo test ended with {status}, but reports no failed test");
        }
    }
    Ok(counts)
}

/// The sum of the lines `test result: ok. 3 passed; 0 failed; …`, the names in `test NAME ... FAILED`, and the lines of steps that are
/// not possible on a cluster.
pub(crate) fn libtest(text: &str) -> Counts {
    let mut total = Counts::default();
    for line in text.lines() {
        total.not_possible += u64::from(line.starts_with("not possible here: "));
        if let Some(name) = line
            .strip_prefix("test ")
            .and_then(|line| line.strip_suffix(" ... FAILED"))
        {
            total.failures.push(name.to_owned());
        }
    }
    for line in text
        .lines()
        .filter_map(|line| line.trim().strip_prefix("test result: "))
    {
        for part in line.split([';', '.']) {
            match part.trim().split_once(' ') {
                Some((number, "passed")) => total.passed += number.parse().unwrap_or(0),
                Some((number, "failed")) => total.failed += number.parse().unwrap_or(0),
                _ => {}
            }
        }
    }
    total
}

fn git_files(repo: &Repo, patterns: &[&str]) -> Result<Vec<String>> {
    let files = cmd("git").arg("ls-files").args(patterns).dir(&repo.root).read()?;
    Ok(files.lines().map(str::to_owned).collect())
}

/// The files whose first line names a shell.
fn shell_scripts(repo: &Repo) -> Result<Vec<String>> {
    let mut files = git_files(repo, &[])?;
    files.retain(|file| {
        fs::read(repo.root.join(file)).is_ok_and(|bytes| {
            let first = bytes.split(|&byte| byte == b'\n').next().unwrap_or_default();
            first.starts_with(b"#!") && (first.ends_with(b"sh") || first.ends_with(b"bash"))
        })
    });
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sums_the_results_of_all_test_binaries() {
        let text = "running 3 tests\ntest result: ok. 3 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out; finished in 0.00s\n\
                    \ntest machine::restarts ... FAILED\nnot possible here: grow: no such volume\n\ntest result: FAILED. 10 passed; 2 failed; 0 ignored; 0 measured; 0 filtered out; finished in 1.50s\n";
        assert_eq!(
            libtest(text),
            Counts {
                passed: 13,
                failed: 2,
                not_possible: 1,
                failures: vec!["machine::restarts".to_owned()],
            }
        );
    }
}
