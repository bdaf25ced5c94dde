//! `onepod inspect-image`: `image/drivers/guard_disks.sh` runs this command before a tenant's disk is opened or sent to a host.

use std::path::Path;
use std::process::ExitCode;

use onepod_cloud::image_files::references;

use super::CommandResult;

pub(crate) fn run(file: &Path) -> CommandResult {
    references::refuse(file)?;
    Ok(ExitCode::SUCCESS)
}
