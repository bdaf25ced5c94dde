//! `onepod drill`: proves that the last backup can be restored, or that an upgrade would work. The chart's `CronJob` and its hook before
//! an upgrade run it.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use onepod_backup::{Restic, configured};
use onepod_database::objects;
use onepod_os::files::{self, FileError};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_prepare::drill;
use onepod_status::StatusBoard;
use onepod_status::view::Status;

use super::status::tables;
use super::table::{Table, cell};
use super::terminal::View;
use super::tools::CommandTools;
use super::{CommandResult, print};

/// Arguments of `onepod drill`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Report how an upgrade to this image and these settings would go, and keep no result in the repository
    #[arg(long)]
    rehearsal: bool,
    /// Use a dump and the files of a front-end in this directory instead of the last backup
    #[arg(long, value_name = "DIRECTORY", requires = "rehearsal")]
    from: Option<PathBuf>,
}

pub(crate) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let command = CommandTools::new(paths)?;
    if args.rehearsal {
        return rehearse(&command, args.from.as_deref(), paths).await;
    }
    let result = drill::run(&command.settings, paths, &command.tools).await?;
    match result.problem {
        None => {
            print(&format!(
                "backup {} was restored, and oned works with it; the drill took {} s\n",
                result.backup, result.seconds
            ));
            Ok(ExitCode::SUCCESS)
        }
        Some(problem) => Err(format!("the drill has failed: {problem}").into()),
    }
}

async fn rehearse(command: &CommandTools, from: Option<&Path>, paths: &Paths) -> CommandResult {
    let board = StatusBoard::new();
    let (settings, tools) = (&command.settings, &command.tools);
    // The upgrade can name a new repository, and to list a bucket that does not exist would take 15 minutes. Other faults show when it is listed.
    let is_new = async || {
        let restic = Restic::new(configured(settings)?, paths, tools)?;
        restic.create_if_missing().await
    };
    let backup = if from.is_some() || is_new().await.unwrap_or(false) {
        None
    } else {
        drill::choose(settings, paths, tools).await?
    };
    let result = match from {
        Some(from) => Box::pin(drill::try_copy(from, settings, paths, tools, &board)).await,
        None => {
            Box::pin(drill::try_backup(
                backup.as_deref(),
                settings,
                paths,
                tools,
                &board,
            ))
            .await
        }
    };
    print(&report(&board.status()));
    if let Some(problem) = drill::problem(result) {
        return Err(format!("the upgrade would fail, and nothing was changed: {problem}").into());
    }
    if from.is_none() && backup.is_none() {
        print(
            "WARNING: the repository has no backup of this cloud yet, so your data was not tried. The image and the values work with an \
             empty database\n",
        );
        return Ok(ExitCode::SUCCESS);
    }
    let copy = objects::count(settings, paths).await?;
    print(&format!(
        "the upgrade works with {} of the database, which has {} objects. The dump before a migration needs {} on the volume\n",
        if from.is_some() {
            "a copy"
        } else {
            "the last backup"
        },
        copy.values().sum::<i64>(),
        format::bytes(size(&paths.dumps())?)
    ));
    Ok(ExitCode::SUCCESS)
}

/// Bytes of the files in a directory.
fn size(directory: &Path) -> Result<u64, FileError> {
    let names = files::names(directory)?.into_iter();
    Ok(names
        .filter_map(|name| Some(directory.join(name).metadata().ok()?.len()))
        .sum())
}

/// Duration and warnings of each step, and what happens to the user's drivers.
fn report(status: &Status) -> String {
    let mut table = Table::new(["STEP", "SECONDS", "NOTES"], &[]);
    for stage in &status.stages {
        table.push([
            cell(&stage.name),
            cell(format!("{:.1}", stage.seconds)),
            cell(stage.notes.join("; ")),
        ]);
    }
    let view = View::of_stdout();
    format!("{}\n{}", table.render(view), tables::remotes(status, view))
}
