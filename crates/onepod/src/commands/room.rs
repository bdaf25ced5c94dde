//! `onepod room`: `image/drivers/room.rb` runs this command before a disk is transferred to the front-end.

use std::path::Path;
use std::process::ExitCode;

use onepod_os::files::space;
use onepod_os::paths::Paths;

use super::{CommandResult, print_verbatim};

pub(crate) fn run(directory: &Path, paths: &Paths) -> CommandResult {
    print_verbatim(&format!("{}\n", space::room(directory, paths)?));
    Ok(ExitCode::SUCCESS)
}
