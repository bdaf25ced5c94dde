//! `onepod render`: writes directories and `/etc/one` as a start does, without starting a service. For maintenance: the vendor's
//! tools (`onedb fsck`, `onedb restore`) read oned.conf.

use std::env;
use std::process::ExitCode;

use onepod_os::error::Explain as _;
use onepod_os::paths::Paths;
use onepod_prepare::layout::create_temporary_directory;
use onepod_render as render;
use onepod_settings as settings;

use super::{CommandResult, layout, print, usage};

pub(crate) async fn run(paths: &Paths) -> CommandResult {
    let settings = settings::load(env::vars_os()).map_err(usage)?;
    render::preview(&settings, paths).map_err(usage)?;
    // The layout reports each failure as an error.
    let _ = layout::run(paths).await?;
    create_temporary_directory(paths)?;
    render::render(&settings, paths).explain(|error| format!("render: {error}"))?;
    let directory = paths.etc_one();
    print(&format!(
        "{} has the values of the settings; no service was started\n",
        directory.display()
    ));
    Ok(ExitCode::SUCCESS)
}
