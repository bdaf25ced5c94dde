//! Runs Prometheus' `promtool`, which validates the rules completely.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::helm::{self, Error, repository};

/// The promtool in `PROMTOOL`, or in `PATH` (Debian and Ubuntu: package prometheus).
#[must_use]
pub fn installed() -> Option<PathBuf> {
    if let Some(program) = std::env::var_os("PROMTOOL") {
        return Some(PathBuf::from(program));
    }
    let path = std::env::var_os("PATH")?;
    let mut programs = std::env::split_paths(&path).map(|folder| folder.join("promtool"));
    programs.find(|program| program.exists())
}

/// Runs it in the root of the repository.
pub fn run(program: &Path, arguments: &[&str]) -> Result<(), Error> {
    let mut command = Command::new(program);
    // Collecting garbage less often saves a third of the time.
    command.args(arguments).env("GOGC", "800");
    helm::output(command.current_dir(repository())).map(drop)
}
