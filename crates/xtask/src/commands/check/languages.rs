//! Linters for Go, Python, Ruby and JavaScript. A linter is installed only when it has a file to check.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, ensure};

use super::sources::Source;
use crate::files;
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools::{ESLINT, GOLANGCI_LINT, MYPY, RUBOCOP, RUFF, Tool, UNOPTIMIZED, installers};

const EXEMPT: &str = include_str!("../../../../../.config/lint-exempt.txt");

/// The linter compiles what a package imports, which here is a large part of Kubernetes. Only `make test-all` takes that time.
const SLOW_GO_FILE: &str = "cluster/statefulset-controller/main.go";

/// `ESLint`'s recommended rules, from the packages that are installed beside it. It ignores a script without an extension unless `files` matches.
const ESLINT_CONFIG: &str = "const { node, browser } = require.main.require('globals');
module.exports = [require.main.require('@eslint/js').configs.recommended,
  { files: ['**/!(*.*)'] }, { languageOptions: { globals: { ...node, ...browser } } }];";

pub(super) struct Linter {
    pub(super) name: &'static str,
    pub(super) tool: Tool,
    pub(super) run: fn(&Repo, &[&str]) -> Result<()>,
    applies: fn(&Source) -> bool,
}

const LINTERS: [Linter; 5] = [
    Linter {
        name: "Go",
        tool: GOLANGCI_LINT,
        run: lint_go,
        applies: |source| is_written_in(source, &["go"], "go") && source.path != SLOW_GO_FILE,
    },
    Linter {
        name: "Python",
        tool: RUFF,
        run: |repo, files| lint(repo, &RUFF, &["check", "--no-cache"], files),
        applies: |source| is_written_in(source, &["py"], "python"),
    },
    Linter {
        name: "Python's types",
        tool: MYPY,
        run: |repo, files| {
            let options = ["--strict", "--scripts-are-modules", "--cache-dir=.state/mypy"];
            // One run refuses two scripts of the same name.
            files
                .iter()
                .try_for_each(|file| lint(repo, &MYPY, &options, &[file]))
        },
        applies: |source| {
            is_written_in(source, &["py"], "python") && !source.path.split('/').any(|part| part == "tests")
        },
    },
    Linter {
        name: "Ruby",
        tool: RUBOCOP,
        run: |repo, files| lint(repo, &RUBOCOP, &["--cache=false"], files),
        applies: |source| is_written_in(source, &["rb"], "ruby"),
    },
    Linter {
        name: "JavaScript",
        tool: ESLINT,
        run: |repo, files| {
            files::write(&repo.state.join("eslint.cjs"), ESLINT_CONFIG)?;
            lint(
                repo,
                &ESLINT,
                &["--config=.state/eslint.cjs", "--max-warnings=0"],
                files,
            )
        },
        applies: |source| is_written_in(source, &["js", "cjs", "mjs"], "node"),
    },
];

/// The linters that have files to check, with these.
pub(super) fn plan(sources: &[Source]) -> Vec<(Linter, Vec<&str>)> {
    let with_files = |linter: Linter| {
        let paths = sources.iter().filter(|source| (linter.applies)(source));
        let mut paths: Vec<&str> = paths.map(|source| source.path.as_str()).collect();
        paths.retain(|path| exempt().all(|file| file != *path));
        (!paths.is_empty()).then_some((linter, paths))
    };
    LINTERS.into_iter().filter_map(with_files).collect()
}

/// Lints the Go code that [`plan`] leaves out.
pub(crate) fn lint_slow_go(repo: &Repo) -> Result<()> {
    GOLANGCI_LINT.install(repo)?;
    lint_go(repo, &[SLOW_GO_FILE])
}

fn exempt() -> impl Iterator<Item = &'static str> {
    EXEMPT.lines().filter(|line| !line.starts_with('#'))
}

fn is_written_in(source: &Source, extensions: &[&str], interpreter: &str) -> bool {
    let extension = Path::new(&source.path).extension().unwrap_or_default();
    source.interpreter == interpreter || extensions.iter().any(|known| extension == *known)
}

fn lint(repo: &Repo, tool: &Tool, options: &[&str], files: &[&str]) -> Result<()> {
    repo.run(tool.name, cmd(tool.path(repo)).args(options).args(files))
}

/// The linter takes whole packages, so its findings in older files are dropped.
fn lint_go(repo: &Repo, files: &[&str]) -> Result<()> {
    let packages: BTreeSet<_> = files.iter().filter_map(|file| Path::new(file).parent()).collect();
    let path = installers::path_with(&[installers::go(repo)?])?;
    for package in packages {
        let output = cmd(GOLANGCI_LINT.path(repo))
            .args([
                "run",
                "--issues-exit-code=0",
                "--path-mode=abs",
                "--show-stats=false",
            ])
            .args(["--max-issues-per-linter=0", "--max-same-issues=0"])
            .args(["--output.text.print-issued-lines=false", "."])
            .env("PATH", &path)
            // The linter compiles Kubernetes' client. With the options of `cluster/cluster build`, that happens once for both, and Go
            // does not ask git, which refuses another user's checkout.
            .env(
                "GOFLAGS",
                format!("-trimpath -buildvcs=false '{}'", UNOPTIMIZED.join("=")),
            )
            .env("CGO_ENABLED", "0")
            .env("GOGC", "400")
            .dir(repo.root.join(package))
            .read()?;
        let is_exempt = |line: &str| exempt().any(|file| line.contains(&format!("/{file}:")));
        let findings: Vec<&str> = output.lines().filter(|line| !is_exempt(line)).collect();
        ensure!(findings.is_empty(), "{}", findings.join("\n"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_files_get_the_linters_of_their_language() {
        let sources = [
            ("tests/registry/main.go", ""),
            ("tests/registry/faults.go", ""),
            (SLOW_GO_FILE, ""),
            ("image/tool", "#!/usr/bin/env python3\n"),
            ("tests/e2e/scripts/two.py", ""),
            ("crates/hook", "#!/usr/bin/ruby -w\n"),
            ("image/install.sh", "#!/usr/bin/env bash\n"),
        ]
        .map(|(path, content)| Source::new(path, content.as_bytes()));
        let plan: Vec<_> = plan(&sources)
            .into_iter()
            .map(|(linter, files)| (linter.name, files))
            .collect();
        assert_eq!(
            plan,
            [
                ("Go", vec!["tests/registry/faults.go"]),
                ("Python", vec!["image/tool", "tests/e2e/scripts/two.py"]),
                ("Python's types", vec!["image/tool"]),
                ("Ruby", vec!["crates/hook"]),
            ]
        );
    }

    #[test]
    fn exempt_files_exist() {
        let root = Repo::find().unwrap().root;
        for file in exempt() {
            assert!(root.join(file).is_file(), "remove {file} from the list");
        }
    }
}
