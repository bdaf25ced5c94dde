//! `onepod check`: validates the settings, services.toml and the declared cloud, and prints the plan of a start or the changes in OpenNebula's files.
//!
//! Writes nothing and connects to nothing. With `--image`, checks only what the image has, for the image's build.

use std::env;
use std::ffi::OsString;
use std::process::ExitCode;
use std::time::Duration;

use onepod_cloud::declared::Source;
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use onepod_planner::Declaration;
use onepod_render as render;
use onepod_settings::{self as settings, Settings, reference};
use onepod_supervisor::services::Config;

use super::{CommandResult, print, print_verbatim, usage};

mod plan;

use plan::{plan, units};

/// The search for the shortest diff of a file is quadratic in the changed lines. After this time, a longer diff is shown.
const DIFF_TIME: Duration = Duration::from_secs(2);

/// Arguments of `onepod check`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Print the reference of all settings as Markdown instead
    #[arg(long)]
    pub reference: bool,
    /// Print what would change in OpenNebula's configuration files; secrets are shown as ***
    #[arg(long, conflicts_with_all = ["reference", "image"])]
    pub diff: bool,
    /// Check only the image: services.toml, the programs that it names, and OpenNebula's configuration files
    #[arg(long)]
    pub image: bool,
}

pub(crate) fn run(args: &Args, paths: &Paths) -> CommandResult {
    let text = if args.reference {
        Ok(reference::page())
    } else if args.image {
        image(paths)
    } else {
        check(env::vars_os(), paths, if args.diff { diff } else { plan })
    };
    let text = text.map_err(usage)?;
    if args.reference || args.diff {
        print_verbatim(&text);
    } else {
        print(&text);
    }
    Ok(ExitCode::SUCCESS)
}

/// Makes the output from valid settings and services.
type Show = fn(&Settings, &Config, &Declaration, &Paths) -> Result<String, BoxError>;

fn check(
    environment: impl IntoIterator<Item = (OsString, OsString)>,
    paths: &Paths,
    show: Show,
) -> Result<String, BoxError> {
    match services(paths) {
        Ok(config) => {
            let settings = settings::load_with_services(environment, &config.names())?;
            let cloud = Source::from(settings.cloud_files()).load()?;
            let config = config.with_settings(&settings);
            show(&settings, &config, &cloud, paths)
        }
        Err(error) => match settings::load(environment) {
            Ok(_) => Err(error),
            Err(errors) => fail(format!("{error}\n{errors}")),
        },
    }
}

fn services(paths: &Paths) -> Result<Config, BoxError> {
    let builtins = crate::pod::tasks::builtin_names();
    Ok(Config::load(&paths.services(), paths.root(), &builtins)?)
}

/// Checks services.toml and whether the configuration files of this release have the expected keys and can be edited.
fn image(paths: &Paths) -> Result<String, BoxError> {
    let config = services(paths)?;
    render::check_keys(&render::release(paths), &paths.pristine_etc())?;
    let environment = [("OPENNEBULA_HOSTNAME".into(), "localhost".into())];
    let settings = settings::load(environment)?;
    render::preview(&settings, paths)?;
    Ok(units(&config))
}

/// The changes in OpenNebula's configuration files as a unified diff, without secrets.
fn diff(settings: &Settings, _: &Config, _: &Declaration, paths: &Paths) -> Result<String, BoxError> {
    let release = render::release(paths);
    let etc = paths.pristine_etc();
    let real = render::preview(settings, paths)?
        .ok_or_else(|| format!("{} is missing: this works only in the image", etc.display()))?;
    // Hidden secrets differ from those in a mounted file, which is not changed: only files that really change are shown.
    let masked = render::plan(&settings.masked(), &release, &etc, &etc)?;
    let mut text: String = real
        .warnings
        .iter()
        .map(|warning| format!("# {warning}\n"))
        .collect();
    let changes = masked.changes.iter();
    for change in changes.filter(|change| real.changes.iter().any(|real| real.file == change.file)) {
        let diff = similar::TextDiff::configure()
            .timeout(DIFF_TIME)
            .diff_lines(&change.old, &change.new);
        let from = etc.join(change.file.path);
        let to = paths.etc_one().join(change.file.path);
        let mut unified = diff.unified_diff();
        let diff = unified.header(&from.display().to_string(), &to.display().to_string());
        text.push_str(&diff.to_string());
    }
    Ok(text)
}

#[cfg(test)]
mod tests;
