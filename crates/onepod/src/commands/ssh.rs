//! The program under the name `ssh`: guards the command, and becomes OpenSSH's client.

use std::env;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, ExitCode};

use onepod_hosts::guard::{self, REAL_SSH};
use onepod_os::paths::Paths;

use super::print_error;

/// That of ssh when it cannot log in, which every driver expects.
const EXIT_NO_LOGIN: u8 = 255;

pub(crate) fn is_called() -> bool {
    let program = env::args_os().next().unwrap_or_default();
    Path::new(&program).file_name().is_some_and(|name| name == "ssh")
}

pub(crate) fn run() -> ExitCode {
    let error = match guard::guarded_arguments(env::args_os().skip(1).collect(), &Paths::new("/")) {
        Ok(arguments) => format!(
            "cannot run {REAL_SSH}: {}",
            Command::new(REAL_SSH).args(arguments).exec()
        ),
        Err(error) => error.to_string(),
    };
    print_error(&error);
    ExitCode::from(EXIT_NO_LOGIN)
}
