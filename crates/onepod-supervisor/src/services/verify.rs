//! Checks that the image has the programs and functions that services.toml names. It starts none of them.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use onepod_os::error::{BoxError, Explain as _, explained, fail};
use onepod_os::process::PATH;

use super::{Exec, Presence, Unit};

/// How much of a script the kernel reads for its `#!` line, in bytes, see `execve(2)`.
const FIRST_LINE_LIMIT: u64 = 256;

/// Why an installed unit cannot be started, one text for each reason. A unit that is not installed becomes absent, unless a
/// setting disables it anyway.
pub(super) fn verify(unit: &mut Unit, root: &Path, builtins: &[&str]) -> Vec<String> {
    let is_missing = |path: &PathBuf| !below(root, path).exists();
    if unit.installed.as_ref().is_some_and(is_missing) {
        unit.presence = Presence::Absent;
        return Vec::new();
    }
    let (path, arguments) = match &unit.exec {
        Exec::Program { path, arguments } => (path, arguments),
        Exec::Builtin(name) if builtins.contains(&name.as_str()) => return Vec::new(),
        Exec::Builtin(name) => {
            let names = builtins.join(", ");
            return vec![format!(
                "{}s.{}.builtin: {name:?} must be one of {names}",
                unit.kind, unit.name
            )];
        }
    };
    let search_path = unit.environment.get("PATH").map_or(PATH, String::as_str);
    // Arguments below /usr are files of the packages: the script of an interpreter, above all.
    let missing_files = arguments
        .iter()
        .map(PathBuf::from)
        .filter(|argument| argument.starts_with("/usr") && is_missing(argument))
        .map(|argument| format!("{} does not exist", argument.display()).into());
    check_program(root, path, search_path)
        .err()
        .into_iter()
        .chain(missing_files)
        .map(|error| format!("{}: {error}", unit.name))
        .collect()
}

fn check_program(root: &Path, path: &Path, search_path: &str) -> Result<(), BoxError> {
    check_executable(root, path)?;
    let line = first_line(&below(root, path)).explain(|error| format!("{}: {error}", path.display()))?;
    let Some(line) = line.strip_prefix("#!") else {
        return Ok(());
    };
    let mut words = line.split_ascii_whitespace();
    let interpreter = PathBuf::from(words.next().unwrap_or_default());
    let of_script = |error: &BoxError| format!("the interpreter of {}: {error}", path.display());
    check_executable(root, &interpreter).explain(of_script)?;
    if interpreter.file_name().is_some_and(|name| name == "env") {
        let name = words.find(|word| !word.starts_with('-')).unwrap_or_default();
        let is_found = search_path
            .split(':')
            .any(|directory| check_executable(root, &Path::new(directory).join(name)).is_ok());
        if !is_found {
            return fail(format!("{name} is not in {search_path}")).explain(of_script);
        }
    }
    Ok(())
}

fn check_executable(root: &Path, path: &Path) -> Result<(), BoxError> {
    match fs::metadata(below(root, path)) {
        Ok(metadata) if metadata.is_file() && metadata.permissions().mode() & 0o111 != 0 => Ok(()),
        Ok(_) => fail(format!("{} is not executable", path.display())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            fail(format!("{} does not exist", path.display()))
        }
        Err(error) => Err(explained(format!("{}: {error}", path.display()), error)),
    }
}

/// Empty for a file that is not text or can be executed but not read.
fn first_line(path: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    match File::open(path) {
        Ok(file) => file.take(FIRST_LINE_LIMIT).read_to_end(&mut bytes)?,
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => return Ok(String::new()),
        Err(error) => return Err(error),
    };
    let line = bytes.split(|byte| *byte == b'\n').next().unwrap_or_default();
    Ok(String::from_utf8_lossy(line).into_owned())
}

/// A path of the image, in the directory where the image is.
fn below(root: &Path, path: &Path) -> PathBuf {
    root.join(path.strip_prefix("/").unwrap_or(path))
}

#[cfg(test)]
mod tests;
