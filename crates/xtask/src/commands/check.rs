//! `check`: the checks that need no cluster. Without a part it is for contributors: the fastest checks run first, and it needs no root,
//! installs no packages, and leaves out the integration tests.

mod image_code;
mod languages;
mod lint;
mod needs;
mod sources;
mod vendor_files;

use std::env;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, Result};

use crate::machine::apt;
use crate::nextest::{self, Ignored, Suite};
use crate::progress::{Counts, Progress};
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools::{HELM, HELM3, NEXTEST, PROMTOOL, Tool, any_helm, helms};
pub(crate) use languages::lint_slow_go;
use lint::Install;
pub(crate) use lint::clippy;

/// Names the folder with the vendor's files, see CONTRIBUTING.md.
const FIXTURES: &str = "OPENNEBULA_FIXTURES";
const CHART_TESTS: &str = "package(chart-tests)";
/// Tests that repeat one check for thousands of processes, values or random cases.
const STRESS_TESTS: &str = "test(/^(orphans|every_value|tests::random_edits)::/) | test(no_journey_costs_data) | test(rules_hold_in_random_scenarios)";

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Part {
    /// Formatting and lints; installs their programs
    Lint,
    /// Only Clippy, the lint that `make test` leaves out
    Clippy,
    /// Unit and integration tests of the crates; some need root
    Tests,
    /// `helm lint` and the tests of the charts, with Helm 3 and 4
    Chart,
    /// The tests that read the vendor's files, with those of an image of real packages; needs root
    VendorFiles,
}

pub(crate) fn run(repo: &Repo, parts: &[Part]) -> Result<ExitCode> {
    let mut progress = Progress::start();
    if parts.is_empty() {
        lint::all(repo, Install::Nothing, &mut progress);
        progress.step("Helm", || any_helm(repo))?;
        lint_charts(repo, &mut progress);
        let only = format!("kind(lib) | kind(bin) | {CHART_TESTS}");
        image_code::test(repo, &mut progress);
        test(repo, &only, &mut progress);
    }
    for part in parts {
        match part {
            Part::Lint => {
                install(repo, &[apt::LINTERS], &[], &mut progress)?;
                lint::all(repo, Install::Everything, &mut progress);
            }
            Part::Clippy => clippy(repo, &mut progress),
            Part::Tests => {
                install(repo, &[apt::CRATES], &[HELM], &mut progress)?;
                test(repo, &format!("not {CHART_TESTS}"), &mut progress);
                test_documentation(repo, &mut progress);
                image_code::test(repo, &mut progress);
            }
            Part::Chart => {
                install(repo, &[], &[HELM, HELM3, PROMTOOL], &mut progress)?;
                lint_charts(repo, &mut progress);
                test(repo, CHART_TESTS, &mut progress);
            }
            Part::VendorFiles => vendor_files::test(repo, &mut progress)?,
        }
    }
    Ok(progress.finish())
}

/// `make test`: the tests that need no image, and then the lints. It leaves out [`stress`] and [`clippy`], which take minutes each.
pub(crate) fn quick(repo: &Repo, progress: &mut Progress) -> Result<()> {
    // Before the compiler starts, because apt may replace the C library.
    install(repo, &[apt::LINTERS, apt::CRATES], &[PROMTOOL, NEXTEST], progress)?;
    let (installed, is_compiled) = progress.both(
        |progress| install_tools(repo, "Helm 3 and 4", &[HELM, HELM3], progress),
        |progress| compile(repo, progress),
    );
    installed?;
    if is_compiled {
        run_tests(repo, "tests", &format!("not ({STRESS_TESTS})"), progress);
        test_documentation(repo, progress);
    }
    image_code::test(repo, progress);
    lint_charts(repo, progress);
    lint::without_clippy(repo, Install::Quick, progress);
    Ok(())
}

/// The tests that [`quick`] leaves to `make test-system`.
pub(crate) fn stress(repo: &Repo, progress: &mut Progress) -> Result<()> {
    install_tools(repo, "Helm 3 and 4", &[HELM, HELM3], progress)?;
    run_tests(repo, "stress tests", STRESS_TESTS, progress);
    Ok(())
}

/// Installs what this user can. The checks that need the rest are reported as skipped.
fn install(
    repo: &Repo,
    packages: &[&[apt::Requirement]],
    tools: &[Tool],
    progress: &mut Progress,
) -> Result<()> {
    if apt::can_install() {
        progress.step("packages of the system", || {
            apt::install_optional(repo, packages);
            Ok(())
        })?;
    }
    install_tools(repo, "tools", tools, progress)
}

fn install_tools(repo: &Repo, step: &str, tools: &[Tool], progress: &mut Progress) -> Result<()> {
    progress.step(step, || {
        let mut tools = tools.iter();
        tools.try_for_each(|tool| tool.install_if_possible(repo).map(drop))
    })
}

fn lint_charts(repo: &Repo, progress: &mut Progress) {
    for (name, helm) in [("Helm 4", HELM), ("Helm 3", HELM3)] {
        let step = format!("charts with {name}");
        let Some(helm) = helm.find(repo) else {
            progress.skip(&step, &format!("without {name}: install it, micromamba or Go"));
            continue;
        };
        let lint = cmd(helm).args(["lint", "--strict", "charts/opennebula", "charts/mariadb"]);
        progress.check(&step, || repo.run("helm-lint", lint));
    }
}

fn test(repo: &Repo, only: &str, progress: &mut Progress) {
    if compile(repo, progress) {
        run_tests(repo, "tests", only, progress);
    }
}

fn compile(repo: &Repo, progress: &mut Progress) -> bool {
    progress.test("compile the tests", || {
        nextest::compile(repo).map(|_| Counts::default())
    })
}

fn run_tests(repo: &Repo, step: &str, only: &str, progress: &mut Progress) {
    progress.test(step, || {
        let helms = env::join_paths(helms(repo)).context("the paths of Helm")?;
        let promtool = OsString::from(PROMTOOL.path(repo));
        let fixtures = env::var_os(FIXTURES).map(PathBuf::from);
        let suite = Suite {
            profile: "crates",
            log: &step.replace(' ', "-"),
            environment: &[("HELM", &helms), ("PROMTOOL", &promtool)],
            only: Some(only),
            missing: &needs::missing(repo, fixtures.as_deref()),
            ignored: match fixtures {
                Some(_) => Ignored::Run,
                None => Ignored::Skip("the vendor's files: set OPENNEBULA_FIXTURES, see CONTRIBUTING.md"),
            },
            is_brief: true,
            args: &[],
        };
        suite.run(repo)
    });
}

/// nextest does not run the examples in documentation comments.
fn test_documentation(repo: &Repo, progress: &mut Progress) {
    let test = cmd("cargo").args(["test", "--locked", "--workspace", "--doc"]);
    progress.check("examples in the documentation", || repo.run("doctests", test));
}
