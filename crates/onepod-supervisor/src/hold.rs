//! Lets a command delay the next start of a service.
//!
//! The command locks a file, and the service's new process waits for that lock before it executes the program. The
//! kernel releases the lock when the command ends, so a killed command leaves no service stopped.

use std::ffi::OsStr;
use std::fs::{File, TryLockError};
use std::path::PathBuf;
use std::process::Command;

use onepod_os::paths::Paths;

/// The file to lock. A process that runs already is not affected.
pub fn file(service: &str, paths: &Paths) -> PathBuf {
    paths.run_onepod().join(format!("hold-{service}.lock"))
}

pub(crate) fn is_held(service: &str, paths: &Paths) -> bool {
    File::open(file(service, paths))
        .is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

/// The command that starts a service's program. The program keeps the process id, and does not inherit the lock.
pub(crate) fn command(service: &str, program: impl AsRef<OsStr>, paths: &Paths) -> Command {
    let file = file(service, paths);
    if !file.exists() {
        return Command::new(program);
    }
    let mut command = Command::new("/bin/sh");
    command.args(["-c", r#"flock --shared "$0" true && exec "$@""#]);
    command.arg(file).arg(program);
    command
}
