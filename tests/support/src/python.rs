//! Virtual environments with programs from `PyPI`.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::process::{run, with_timeout};

const INSTALL_TIMEOUT: Duration = Duration::from_mins(15);

/// The folder that `TEST_CACHE` names, which checkouts can share, or else `default`.
#[must_use]
pub fn cache(default: &str) -> PathBuf {
    std::env::var_os("TEST_CACHE").map_or_else(|| default.into(), PathBuf::from)
}

/// Creates a virtual environment in `folder` unless it has one with these requirements; returns the folder of its programs. Tests may
/// call it at the same time.
pub fn environment(folder: &Path, requirements: &Path) -> Result<PathBuf> {
    fs::create_dir_all(folder)?;
    let lock = File::create(folder.join("lock"))?;
    lock.lock()?;
    let environment = folder.join("venv");
    let complete = folder.join("requirements.txt");
    let programs = environment.join("bin");
    let wanted = fs::read_to_string(requirements)?;
    if fs::read_to_string(&complete).is_ok_and(|found| found == wanted) {
        return Ok(programs);
    }
    run(Command::new("python3").args(["-m", "venv"]).arg(&environment))
        .context("cannot create a virtual environment: apt-get install python3-venv")?;
    let pip = [
        "-m",
        "pip",
        "install",
        "--quiet",
        "--no-compile",
        "--disable-pip-version-check",
        "--requirement",
    ];
    let mut install = with_timeout(INSTALL_TIMEOUT, programs.join("python"));
    run(install.args(pip).arg(requirements)).context("cannot install packages from PyPI")?;
    fs::write(complete, wanted)?;
    Ok(programs)
}
