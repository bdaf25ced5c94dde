//! Compares the public Rust items of all libraries with those of the last release. docs/maintainers/rust-items.md has the promise, and what
//! cargo-semver-checks does not see.
//!
//! The tool gets finished rustdoc JSON. By itself it would skip unpublished crates, and compile the dependencies twice for each crate.

mod merge;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};

use crate::digest::Inputs;
use crate::files;
use crate::lock::Lock;
use crate::progress::Progress;
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools::SEMVER_CHECKS;

/// The commit of the last release.
const BASELINE: &str = "4469da95be492194fcb99f1514da8b5ba6da2c86";

/// The flags with which cargo-semver-checks runs rustdoc.
const RUSTDOC_FLAGS: &str = "-Zunstable-options --output-format=json --document-private-items --document-hidden-items --cap-lints=allow";

pub(crate) fn check(repo: &Repo, progress: &mut Progress) {
    progress.check("public Rust items", || compare(repo));
}

fn compare(repo: &Repo) -> Result<()> {
    let _lock = Lock::take_in_cache(repo, "semver")?;
    let baseline = repo.state.join("semver/baseline.json");
    let current = repo.state.join("semver/current.json");
    merge::write(&document_baseline(repo)?, &baseline)?;
    merge::write(&document(repo, &repo.root)?, &current)?;
    let status = cmd(SEMVER_CHECKS.install(repo)?)
        // A minor release may add items and must break none, whatever the version in Cargo.toml says.
        .args(["semver-checks", "--release-type=minor"])
        .arg("--baseline-rustdoc")
        .arg(baseline)
        .arg("--current-rustdoc")
        .arg(current)
        .tee(&repo.log("semver"))?;
    ensure!(
        status.success(),
        "the comparison with {BASELINE:.7} failed ({status}): see docs/maintainers/rust-items.md"
    );
    Ok(())
}

/// Documents the baseline once for each release of rustdoc, because both sides must have the same format.
fn document_baseline(repo: &Repo) -> Result<PathBuf> {
    let rustdoc = cmd("rustdoc").arg("--version").dir(&repo.root).read()?;
    let inputs = Inputs::default()
        .word(BASELINE)
        .word(&rustdoc)
        .word(RUSTDOC_FLAGS);
    let cached = repo.cache.join(format!("semver/baseline-{}", inputs.number()));
    if cached.exists() {
        return Ok(cached);
    }
    let sources = tempfile::tempdir()?;
    let archive = sources.path().join("sources.tar");
    cmd("git")
        .args(["archive", BASELINE, "--output"])
        .arg(&archive)
        .dir(&repo.root)
        .read()
        .context("cannot read the last release; in a shallow clone, run `git fetch --unshallow`")?;
    cmd("tar").arg("-xf").arg(archive).dir(sources.path()).read()?;
    fs::rename(document(repo, sources.path())?, &cached)
        .with_context(|| format!("cannot write {}", cached.display()))?;
    Ok(cached)
}

/// Returns a folder with a JSON file for each library of a workspace. The next call replaces the folder.
fn document(repo: &Repo, workspace: &Path) -> Result<PathBuf> {
    // Some build scripts watch RUSTC_BOOTSTRAP, so in the checkout's target directory it would make the tests compile again.
    let target = repo.cache.join("semver/target");
    let cargo = |command: &str| {
        cmd("cargo")
            .args([command, "--locked", "--workspace", "--manifest-path"])
            .arg(workspace.join("Cargo.toml"))
            .env("CARGO_TARGET_DIR", &target)
            // The JSON output is unstable.
            .env("RUSTC_BOOTSTRAP", "1")
            .env("RUSTDOCFLAGS", RUSTDOC_FLAGS)
    };
    // Only dependencies are reused. Cargo compares the times of files, and would take another checkout's crates for these.
    repo.run("semver-rustdoc", cargo("clean"))?;
    let output = target.join("doc");
    files::remove_folder(&output)?;
    repo.run("semver-rustdoc", cargo("doc").args(["--lib", "--no-deps"]))?;
    Ok(output)
}
