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
use super::{CommandResult, Failure, print};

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
        let source = match &args.from {
            Some(directory) => Source::Copy(directory),
            None => last_backup(&command, paths).await?,
        };
        return rehearse(source, &command, paths).await;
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

/// The data with which an upgrade is rehearsed.
enum Source<'a> {
    /// A directory with a dump and the files of a front-end.
    Copy(&'a Path),
    /// The id of the last backup.
    Backup(String),
    /// The repository has no backup of this cloud.
    EmptyDatabase,
}

async fn last_backup(
    CommandTools { settings, tools, .. }: &CommandTools,
    paths: &Paths,
) -> Result<Source<'static>, Failure> {
    // The upgrade can name a new repository, and listing a bucket that does not exist would take 15 minutes.
    // An error is ignored here, because the listing reports it.
    if let Ok(backup) = configured(settings)
        && let Ok(restic) = Restic::new(backup, paths, tools)
    {
        let is_new = restic.create_if_missing().await.unwrap_or(false);
        if is_new {
            return Ok(Source::EmptyDatabase);
        }
    }
    let backup = drill::choose(settings, paths, tools).await?;
    Ok(backup.map_or(Source::EmptyDatabase, Source::Backup))
}

async fn rehearse(
    source: Source<'_>,
    CommandTools { settings, tools, .. }: &CommandTools,
    paths: &Paths,
) -> CommandResult {
    let board = StatusBoard::new();
    let try_backup = |id| Box::pin(drill::try_backup(id, settings, paths, tools, &board));
    let result = match &source {
        Source::Copy(from) => Box::pin(drill::try_copy(from, settings, paths, tools, &board)).await,
        Source::Backup(id) => try_backup(Some(id.as_str())).await,
        Source::EmptyDatabase => try_backup(None).await,
    };
    print(&report(&board.status()));
    if let Some(problem) = drill::problem(result) {
        return Err(format!("the upgrade would fail, and nothing was changed: {problem}").into());
    }
    let tried = match source {
        Source::Copy(_) => "a copy",
        Source::Backup(_) => "the last backup",
        Source::EmptyDatabase => {
            print(
                "WARNING: the repository has no backup of this cloud yet, so your data was not tried. The image and the values work with an \
             empty database\n",
            );
            return Ok(ExitCode::SUCCESS);
        }
    };
    let copy = objects::count(settings, paths).await?;
    print(&format!(
        "the upgrade works with {tried} of the database, which has {} objects. The dump before a migration needs {} on the volume\n",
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
