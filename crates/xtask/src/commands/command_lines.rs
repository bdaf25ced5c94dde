//! Tests that xtask accepts the command lines of ci.yml and nightly.yml, which the rehearsal does not run. The real bash and make expand
//! them, and a stand-in for cargo prints the arguments.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt as _, symlink};

use anyhow::{Result, ensure};
use clap::CommandFactory as _;
use serde_json::Value;

use crate::ci::matrix::{Kubernetes, matrix};
use crate::commands::Command;
use crate::repo::Repo;
use crate::sh::{cmd, which};
use crate::versions::Versions;

const CARGO: &str = r#"[ "$1" = xtask ] || while [ "$1" != -- ]; do shift; done
shift; printf '%s\t' "$@" >>calls; echo >>calls"#;
const SUDO: &str = r#"[ "$1" != --preserve-env ] || shift; exec "$@""#;

/// Runs a script, and fails unless it calls xtask, and only with valid arguments.
fn check(script: &str, environment: &[(&str, String)]) -> Result<()> {
    let dir = tempfile::tempdir()?;
    let file = |name| dir.path().join(name);
    fs::create_dir(file("cluster"))?;
    for (name, text) in [
        ("cargo", CARGO),
        ("sudo", SUDO),
        ("cluster/missing-privileges", "echo \"$MISSING\""),
        ("docker", "[ \"$DOCKER\" = runs ]"),
        ("uname", "echo \"${KERNEL:-Linux}\""),
    ] {
        fs::write(file(name), format!("#!/bin/sh\n{text}\n"))?;
        fs::set_permissions(file(name), Permissions::from_mode(0o755))?;
    }
    for name in ["bash", "cc", "env", "make"] {
        symlink(which(name).unwrap(), file(name))?;
    }
    fs::copy(Repo::find()?.root.join("Makefile"), file("Makefile"))?;
    let bash = cmd(file("bash")).args(["-eu", "-c", script]).dir(dir.path());
    let bash = bash.env("PATH", dir.path()).env("GITHUB_OUTPUT", "output");
    bash.envs(environment.iter().cloned()).read()?;
    for call in fs::read_to_string(file("calls"))?.lines() {
        let arguments: Vec<&str> = call.split_terminator('\t').collect();
        Command::check(&arguments)?;
        // Suites pass unknown options on to their tests, so the parser accepts a misspelt one.
        let matches = Command::command().try_get_matches_from([&["xtask"], &arguments[..]].concat())?;
        let passed_on = matches
            .subcommand()
            .and_then(|(_, command)| command.try_get_raw("args").ok()?);
        for word in passed_on.into_iter().flatten().map(|word| word.to_string_lossy()) {
            ensure!(!word.starts_with('-'), "{word} is not an option of xtask");
        }
    }
    Ok(())
}

#[test]
fn xtask_accepts_the_command_lines_of_the_test_workflows() {
    let repo = Repo::find().unwrap();
    let jobs = matrix(&Versions::read(&repo.versions()).unwrap(), Kubernetes::Newest);
    let expand = |value: &str| match value.trim_start_matches("${{ ").trim_end_matches(" }}") {
        "vars.PUBLISHED_CHART" => "oci://registry.example.org/opennebula".to_owned(),
        "matrix.scope" => "real".to_owned(),
        "matrix.part" => "production".to_owned(),
        other => match other.strip_prefix("matrix.") {
            Some(key) => jobs["include"][0][key].as_str().unwrap().to_owned(),
            None => value.to_owned(),
        },
    };
    for name in ["ci.yml", "nightly.yml"] {
        let text = fs::read_to_string(repo.root.join(".github/workflows").join(name)).unwrap();
        let workflow: Value = serde_saphyr::from_str(&text).unwrap();
        let jobs = workflow["jobs"].as_object().unwrap().values();
        let mut checked = 0;
        for step in jobs.filter_map(|job| job["steps"].as_array()).flatten() {
            let script = step["run"].as_str().unwrap_or_default();
            if !script.contains("xtask") && !script.contains("make ") {
                continue;
            }
            let environment: Vec<_> = (step["env"].as_object().into_iter().flatten())
                .map(|(name, value)| (name.as_str(), expand(value.as_str().unwrap())))
                .collect();
            if let Err(error) = check(script, &environment) {
                panic!("{name}, step {}: {error:#}", step["name"]);
            }
            checked += 1;
        }
        assert!(checked > 0, "{name}");
    }
}

#[test]
fn xtask_accepts_the_targets_of_the_makefile() {
    // Without `push`: the parser would read its REGISTRY from the environment of this test.
    check(
        "make up down check test test-system test-real test-all bench docs",
        &[],
    )
    .unwrap();
}

#[test]
fn make_refuses_an_unsuitable_machine_before_it_compiles() {
    for (script, named) in [
        ("MISSING=CAP_SYS_ADMIN make up", "  - CAP_SYS_ADMIN"),
        (
            "MISSING=CAP_SYS_ADMIN make test-system",
            "test-system: CAP_SYS_ADMIN",
        ),
        ("KERNEL=Darwin make test", "needs Linux"),
    ] {
        let error = check(&format!("{script} || [ -e calls ]"), &[]).unwrap_err();
        assert!(format!("{error:#}").contains(named), "{script}: {error:#}");
    }
    check("MISSING=Linux KERNEL=Darwin DOCKER=runs make up down", &[]).unwrap();
    check("MISSING=CAP_SYS_ADMIN make check test", &[]).unwrap();
}

#[test]
fn finds_planted_mistakes() {
    for (script, named) in [
        ("sudo --preserve-env env A=b cargo xtask check lints", "'lints'"),
        ("x=$(cargo xtask ci matrix --kubernetes every)", "'every'"),
        (
            "cargo xtask e2e --on kind ${FROM:+--form \"$FROM\"}",
            "--form is not",
        ),
        ("cargo xtask e2e --line \"$NOT_PASSED\"", "NOT_PASSED"),
        ("make test-everything", "test-everything'"),
    ] {
        let error = check(script, &[("FROM", "a".into()), ("LC_ALL", "C".into())]).unwrap_err();
        assert!(format!("{error:#}").contains(named), "{script}: {error:#}");
    }
}
