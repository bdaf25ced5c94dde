//! The lints of `check`.

use anyhow::Result;

use super::languages;
use super::sources::sources;
use crate::commands::{release, workflows};
use crate::progress::{Counts, Progress};
use crate::release::destination::UPSTREAM;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd};
use crate::tools::{ACTIONLINT, Availability, CARGO_DENY, HADOLINT, SHELLCHECK, Tool, ZIZMOR};
use crate::{charts, site};

/// The list of vulnerable crates that cargo-deny downloads.
const ADVISORIES: &str = "https://github.com/rustsec/advisory-db/info/refs?service=git-upload-pack";

/// Which missing programs are installed. A lint without its program is skipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Install {
    Nothing,
    /// What this user can install, but cargo-deny only if it need not be compiled, which takes minutes.
    Quick,
    /// A program that cannot be installed fails its lint.
    Everything,
}

impl Install {
    fn provide(self, repo: &Repo, tool: &Tool) -> Result<Availability> {
        let is_there = match self {
            Self::Everything => return tool.install(repo).map(|_| Availability::Installed),
            Self::Quick if tool.name != CARGO_DENY.name => return tool.install_if_possible(repo),
            Self::Quick => tool.install_prebuilt(repo)?,
            Self::Nothing => tool.find(repo).is_some(),
        };
        Ok(if is_there {
            Availability::Installed
        } else {
            Availability::Missing(format!("{}: `cargo xtask check lint` installs it", tool.name))
        })
    }
}

/// Runs the lints, those that take no time first.
pub(super) fn all(repo: &Repo, install: Install, progress: &mut Progress) {
    without_clippy(repo, install, progress);
    clippy(repo, progress);
}

pub(super) fn without_clippy(repo: &Repo, install: Install, progress: &mut Progress) {
    let mut run = |name: &str, tools: &[Tool], lint: &dyn Fn() -> Result<Counts>| {
        progress.test(name, || {
            for tool in tools {
                if let Availability::Missing(missing) = install.provide(repo, tool)? {
                    return Ok(Counts::skipped(&format!("without {missing}")));
                }
            }
            lint()
        });
    };
    let passes = |log: &str, command: Cmd| repo.run(log, command).map(|()| Counts::PASSED);
    run("format", &[], &|| {
        passes("fmt", cmd("cargo").args(["fmt", "--all", "--check"]))
    });
    run("shell scripts", &[SHELLCHECK], &|| {
        let mut scripts = sources(repo)?;
        scripts.retain(|source| ["sh", "bash"].contains(&source.interpreter.as_str()));
        let paths = scripts.iter().map(|script| &script.path);
        passes("shellcheck", cmd(SHELLCHECK.path(repo)).args(paths))
    });
    run("Dockerfiles", &[HADOLINT], &|| {
        let files = repo.files(&["*Dockerfile", "*Containerfile"])?;
        let hadolint = cmd(HADOLINT.path(repo)).args(["--no-color", "--failure-threshold", "style"]);
        passes("hadolint", hadolint.args(files))
    });
    run("workflows", &[ACTIONLINT, ZIZMOR], &|| workflows::check(repo));
    run("accepted vulnerabilities", &[], &|| {
        release::ignores::read(repo).map(|_| Counts::PASSED)
    });
    run("values of the charts", &[], &|| {
        charts::check(repo).map(|()| Counts::PASSED)
    });
    run("site and links", &site::TOOLS, &|| {
        site::build(repo, UPSTREAM).map(|()| Counts::PASSED)
    });
    run("dependencies", &[CARGO_DENY], &|| check_dependencies(repo));
    match sources(repo) {
        Ok(sources) => {
            for (linter, files) in languages::plan(&sources) {
                run(linter.name, &[linter.tool], &|| {
                    (linter.run)(repo, &files).map(|()| Counts::PASSED)
                });
            }
        }
        Err(error) => run("other languages", &[], &|| anyhow::bail!("{error:#}")),
    }
}

/// Clippy cannot use what was compiled for the tests, so its first run checks every dependency again.
pub(crate) fn clippy(repo: &Repo, progress: &mut Progress) {
    let clippy = cmd("cargo")
        .args(["clippy", "--locked", "--workspace", "--all-targets"])
        .args(["--", "--deny", "warnings"]);
    progress.check("clippy", || repo.run("clippy", clippy));
}

fn check_dependencies(repo: &Repo) -> Result<Counts> {
    let check = |what: &[&str]| {
        let deny = cmd(CARGO_DENY.path(repo)).args(["--workspace", "--all-features", "check"]);
        repo.run("deny", deny.args(what)).map(|()| Counts::PASSED)
    };
    let mut counts = check(&["bans", "licenses", "sources"])?;
    let answers = cmd("curl")
        .args(["--fail", "--silent", "--max-time", "5", ADVISORIES])
        .succeeds();
    counts += if answers {
        check(&["advisories"])?
    } else {
        Counts::skipped("the known vulnerabilities of crates: cannot reach RustSec's list on github.com")
    };
    Ok(counts)
}
