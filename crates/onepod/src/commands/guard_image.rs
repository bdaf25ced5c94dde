//! `onepod guard-image`: `image/drivers/guard_image.rb` puts this command in front of each script that writes a new image in the pod.

use std::path::PathBuf;
use std::process::ExitCode;

use onepod_cloud::image_files::guard;
use onepod_os::paths::Paths;

use super::CommandResult;

/// Arguments of `onepod guard-image`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The directory of the datastore
    directory: PathBuf,
    /// The script of the datastore driver
    script: PathBuf,
    /// The id of the image
    image: u32,
}

pub(crate) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let code = guard::run(&args.script, args.image, &args.directory, paths).await?;
    Ok(ExitCode::from(code))
}
