//! `onepod import`: takes over an OpenNebula that ran without this image, in a pod whose front-end does not run.

use std::env;
use std::io::{self, Write as _};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use onepod_os::paths::Paths;
use onepod_prepare::import::{self, Options, Request};
use onepod_status::StatusBoard;

use super::terminal::sanitize;
use super::tools::CommandTools;
use super::{CommandResult, advice, print, print_verbatim};

/// Arguments of `onepod import`.
#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "flags of a command line")]
pub(crate) struct Args {
    /// Archive (tar), directory or dump; - is standard input
    #[arg(required_unless_present = "archive_script")]
    source: Option<PathBuf>,
    /// Replace this database although it is not empty (sqlite: one.db)
    #[arg(long, value_name = "DATABASE")]
    overwrite: Option<String>,
    /// Change nothing, and end with what must be settled before the move
    #[arg(long)]
    dry_run: bool,
    /// Correct text that is encoded twice, in the imported copy
    #[arg(long, conflicts_with_all = ["compare", "archive_script"])]
    repair_text: bool,
    /// Change nothing, and fail if a guest or an image is no longer as in the source
    #[arg(long, conflicts_with_all = ["dry_run", "overwrite"])]
    compare: bool,
    /// Print the script that makes the archive; run it as root on the old front-end
    #[arg(long, conflicts_with_all = ["source", "overwrite", "dry_run", "compare"])]
    archive_script: bool,
}

pub(crate) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let Some(source) = &args.source else {
        print_verbatim(import::ARCHIVE_SCRIPT);
        return Ok(ExitCode::SUCCESS);
    };
    if !args.dry_run && UnixStream::connect(paths.control()).is_ok() {
        return Err("a front-end runs in this container: nothing was changed. Use maintenance mode".into());
    }
    // Standard output is for the values.
    let command = CommandTools::with_log(env::vars_os(), paths, io::stderr())?;
    let mut options = Options::default();
    options.repairs_text = args.repair_text;
    if args.dry_run {
        return dry_run(source, &options, command, paths).await;
    }
    if args.compare {
        return compare(source, command, paths).await;
    }
    let request = Request {
        from: source,
        overwrite: args.overwrite.as_deref(),
        is_own: false,
    };
    let board = StatusBoard::new();
    let import = import::run_with(
        &request,
        &options,
        &command.settings,
        paths,
        &board,
        &command.tools,
    );
    let imported = Box::pin(import).await?;
    tracing::info!("import: {}", imported.summary);
    print_verbatim(&imported.values);
    Ok(ExitCode::SUCCESS)
}

async fn dry_run(source: &Path, options: &Options, command: CommandTools, paths: &Paths) -> CommandResult {
    let found = Box::pin(import::dry_run_with(
        source,
        options,
        &command.settings,
        paths,
        &command.tools,
    ))
    .await?;
    // The log must end before the report begins.
    drop(command);
    print_verbatim(&found.values);
    let mut report = io::stderr().lock();
    writeln!(report, "Nothing was changed. The source has {}.", found.summary)?;
    writeln!(
        report,
        "{}",
        if found.findings.is_empty() {
            "Nothing is left to settle."
        } else {
            "To settle:"
        }
    )?;
    for finding in &found.findings {
        writeln!(report, "- {}", advice::for_reader(&sanitize(finding)))?;
    }
    Ok(ExitCode::SUCCESS)
}

async fn compare(source: &Path, command: CommandTools, paths: &Paths) -> CommandResult {
    let differences = Box::pin(import::compare(source, &command.settings, paths, &command.tools)).await?;
    drop(command);
    if differences.is_empty() {
        print("No guest and no image has changed since the archive\n");
        return Ok(ExitCode::SUCCESS);
    }
    print(&(differences.join("\n") + "\n"));
    Err("the old front-end does not know these changes, and would overwrite disks or give addresses out twice: do not start it".into())
}
