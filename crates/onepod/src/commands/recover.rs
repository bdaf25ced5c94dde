//! `onepod recover`: lists operations that were interrupted when OpenNebula ended, and the commands that continue them. It changes
//! nothing: whether a command is right depends on what has happened on the hypervisor. `guests` adds what follows a restore.

use std::process::ExitCode;
use std::time::Duration;
use std::{env, io};

use hyper::Method;
use jiff::Timestamp;
use onepod_cloud::recover::advice::{self as choices, Advice};
use onepod_cloud::{hooks, operations};
use onepod_guests::report::Standing;
use onepod_os::error::Explain as _;
use onepod_os::format;
use onepod_os::http;
use onepod_os::paths::Paths;
use onepod_settings::federation;
use onepod_status::report::StatusReport;
use onepod_status::view::Status;
use onepod_status::{InterruptedView, OperationView, Phase};
use serde::Serialize;

use super::quiesce::Api;
use super::table::{Table, cell, wrap};
use super::terminal::{View, sanitize};
use super::tools::CommandTools;
use super::{CommandResult, Failure, advice, body, print, print_error, print_verbatim};

mod guests;
mod orders;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// The columns that the table needs beside a command. With the plugin's options, a command can fill a terminal alone.
const BESIDE_COMMAND: usize = 45;

/// Arguments of `onepod recover`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Print JSON, on one line
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    api: Api,
    #[command(subcommand)]
    command: Option<guests::Command>,
}

/// An interrupted operation with the ways to continue.
#[derive(Debug, Serialize)]
struct Interrupted {
    #[serde(flatten)]
    operation: OperationView,
    host: Option<String>,
    choices: Vec<Advice>,
}

pub(crate) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let answer = http::through(&paths.control(), Method::GET, "/status", REQUEST_TIMEOUT).await;
    let report: StatusReport = serde_json::from_str(&body(answer)?)
        .explain(|error| format!("cannot parse the pod's answer: {error}"))?;
    let InterruptedView { since, operations } =
        known(report.status, !report.guests.unreadable.is_empty(), paths)?;
    if let Some(command) = &args.command {
        return Box::pin(guests::run(command, &args.api, paths)).await;
    }
    let recovery = if report.guests.recovery_open {
        let tools = CommandTools::with_log(env::vars_os(), paths, io::stderr())?;
        Some(Box::pin(guests::report(&args.api, &tools, paths)).await?)
    } else {
        None
    };
    let guests = recovery
        .iter()
        .filter(|report| !args.json && !report.is_empty())
        .map(guests::text)
        .collect::<String>();
    print(&guests);
    let mut found = Vec::new();
    if !operations.is_empty() {
        let client = args.api.log_in(paths).await?;
        for operation in operations {
            let standing = recovery
                .as_ref()
                .map_or(Standing::Confirmed, |report| report.standing(&operation));
            if standing == Standing::Listed {
                continue;
            }
            if let Some(details) = operations::details(&client, &operation).await? {
                found.push(Interrupted {
                    choices: if standing == Standing::Dismissed {
                        vec![adoption(operation.id)]
                    } else {
                        choices::of(&operation, &details)
                    },
                    host: details.host,
                    operation,
                });
            }
        }
    }
    let hooks = hooks::cut_off(paths)?;
    if args.json {
        print_verbatim(&(serde_json::to_string(&found)? + "\n"));
    } else if hooks.is_empty() && guests.is_empty() || !found.is_empty() {
        print(&describe(&found, since, Timestamp::now(), View::of_stdout()));
    }
    if let Some(text) = hooks::describe_cut_off(&hooks) {
        let text = sanitize(&text);
        // The JSON stays a list of operations.
        if args.json {
            print_error(&text);
        } else {
            print(&(text + "\n"));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn adoption(vm: i32) -> Advice {
    Advice {
        command: format!("onepod recover adopt {vm}"),
        effect: "examines its dismissed guest again, and keeps the disks. A retry could replace them"
            .to_owned(),
    }
}

fn known(status: Status, has_damaged_objects: bool, paths: &Paths) -> Result<InterruptedView, Failure> {
    // One damaged object can keep oned from listing its pool, and the other guests must not wait for its repair.
    if status.interrupted.is_none() && status.ready && has_damaged_objects {
        print_error("Interrupted operations are not known until the damaged objects are repaired");
        return Ok(InterruptedView {
            since: Timestamp::now(),
            operations: Vec::new(),
        });
    }
    status.interrupted.ok_or_else(|| {
        match status.phase {
            Phase::Standby => "this front-end is a standby: ask the active one",
            Phase::Running if status.ready && federation::is_single(paths) => {
                "oned has not listed its virtual machines and images: see `onepod status`"
            }
            Phase::Running if status.ready => {
                "this front-end is one of several with OpenNebula's Raft, and cannot know what the drivers of the others do"
            }
            _ => "oned is not ready yet: see `onepod status`",
        }
        .into()
    })
}

fn describe(found: &[Interrupted], since: Timestamp, now: Timestamp, view: View) -> String {
    let ago = format::span(now.duration_since(since));
    if found.is_empty() {
        return format!(
            "Nothing to recover: no operation was interrupted by the last start of OpenNebula, {ago} ago\n"
        );
    }
    let mut table = Table::new(["OBJECT", "STATE", "COMMAND", "WHAT IT DOES"], &[]);
    let mut list = String::new();
    let mut is_too_wide = false;
    for interrupted in found {
        let operation = &interrupted.operation;
        for choice in &interrupted.choices {
            let object = format!("{} {}", operation.object.name(), operation.id);
            let command = advice::command(&sanitize(&choice.command));
            let width = view.width.unwrap_or(usize::MAX);
            is_too_wide |= command.len() + BESIDE_COMMAND > width;
            let heading = sanitize(&format!("{object}, {}: {}", operation.state, choice.effect));
            list.extend([&wrap(&heading, width).join("\n"), "\n  ", &command, "\n"]);
            table.push([
                cell(object),
                cell(&operation.state),
                cell(command),
                cell(&choice.effect),
            ]);
        }
    }
    format!(
        "{} interrupted before the last start of OpenNebula, {ago} ago. OpenNebula does not continue them as they were, and this command changes nothing.\n\n{}",
        format::count(found.len(), "operation was", "operations were"),
        if is_too_wide { list } else { table.render(view) }
    )
}

#[cfg(test)]
mod tests {
    use onepod_status::ObjectKind;

    use super::*;

    #[test]
    fn a_command_that_leaves_no_room_beside_it_gets_a_line_of_its_own() {
        let found = [Interrupted {
            operation: OperationView::new(ObjectKind::Vm, 7, "BOOT"),
            host: None,
            choices: vec![adoption(7)],
        }];
        let text = |width| {
            let view = View { width, colour: false };
            describe(&found, Timestamp::UNIX_EPOCH, Timestamp::UNIX_EPOCH, view)
        };
        assert!(text(Some(50)).ends_with("them\n  onepod recover adopt 7\n"));
        assert!(text(None).contains("BOOT   onepod recover adopt 7  examines"));
    }
}
