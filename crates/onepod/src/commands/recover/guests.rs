//! The commands of `onepod recover` for guests that differ from a restored database.

use std::process::ExitCode;
use std::{env, io};

use one_xmlrpc::Argument::Int;
use onepod_backup::installation::store;
use onepod_federation::commands::FrontEnd as _;
use onepod_guests::FrontEnd;
use onepod_guests::adopt::Adoption;
use onepod_guests::orders::Decision;
use onepod_guests::report::Report;
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::paths::Paths;

use super::orders::{self, Selection};
use crate::commands::front_end::LocalFrontEnd;
use crate::commands::quiesce::Api;
use crate::commands::terminal::sanitize;
use crate::commands::tools::CommandTools;
use crate::commands::{CommandResult, advice, print, print_error, print_verbatim};

#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List only the guests that differ from a restored database, and the orders that wait
    Guests {
        /// Print JSON, on one line
        #[arg(long)]
        json: bool,
    },
    /// Take every listed step that is safe: remove what is gone, and adopt the other guests
    Repair,
    /// Give guests back to their owners, where they are now; restarts oned and no guest
    Adopt {
        /// Ids as in `onepod recover`
        #[arg(required = true, value_name = "ID")]
        ids: Vec<i32>,
    },
    /// Terminate virtual machines whose guests are gone, in the database alone
    Remove {
        /// Ids as in `onepod recover`
        #[arg(required = true, value_name = "ID")]
        ids: Vec<i32>,
    },
    /// Stop listing guests, unlock them, and free the addresses that were held for them
    Dismiss {
        /// Ids as in `onepod recover`
        #[arg(required = true, value_name = "ID")]
        ids: Vec<i32>,
    },
    /// Put orders from before the backup in force again; an overdue action that is not repeated runs at once
    Release(Selection),
    /// Withdraw orders from before the backup
    Discard(Selection),
}

pub(super) async fn run(command: &Command, api: &Api, paths: &Paths) -> CommandResult {
    if store::is_clone(paths)? {
        return Err("this is a clone, which leaves the guests to its original".into());
    }
    let tools = CommandTools::with_log(env::vars_os(), paths, io::stderr())?;
    let front_end = FrontEnd::new(&tools.settings, paths, &tools.tools);
    match command {
        Command::Guests { json: true } => {
            print_verbatim(&(serde_json::to_string(&report(api, &tools, paths).await?)? + "\n"));
        }
        Command::Guests { json: false } => print(&text(&report(api, &tools, paths).await?)),
        Command::Repair => return Box::pin(repair(api, &tools, paths)).await,
        Command::Adopt { ids } => return adopt(ids, api, &tools, paths).await,
        Command::Release(selection) => {
            return orders::decide(selection, Decision::Release, api, &tools, paths).await;
        }
        Command::Discard(selection) => {
            return orders::decide(selection, Decision::Discard, api, &tools, paths).await;
        }
        Command::Remove { ids } => {
            onepod_guests::remove(ids, &api.log_in(paths).await?, front_end).await?;
            for id in ids {
                print(&format!("VM {id} is removed\n"));
            }
        }
        Command::Dismiss { ids } => {
            onepod_guests::dismiss(ids, front_end).await?;
            for id in ids {
                print(&format!("VM {id} is no longer listed or protected\n"));
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn report(
    api: &Api,
    command @ CommandTools { settings, tools }: &CommandTools,
    paths: &Paths,
) -> Result<Report, BoxError> {
    let mut report = Report::read(FrontEnd::new(settings, paths, tools)).await?;
    if let Some(description) = orders::declared_deletions(api, command, paths).await {
        report.add_order(orders::DECLARED_DELETIONS.to_owned(), description);
    }
    Ok(report)
}

pub(super) fn text(report: &Report) -> String {
    report.lines().iter().map(|line| sanitize(line) + "\n").collect()
}

/// Fails if a guest or a host is still listed afterwards.
async fn repair(api: &Api, command: &CommandTools, paths: &Paths) -> CommandResult {
    let front_end = FrontEnd::new(&command.settings, paths, &command.tools);
    print("Looking for guests that are gone\n");
    for id in onepod_guests::remove_all_gone(&api.log_in(paths).await?, front_end).await? {
        print(&format!("VM {id} is removed\n"));
    }
    // An adoption can free the address that the next guest needs.
    let mut tried = Vec::new();
    loop {
        let mut ids = Report::read(front_end).await?.adoptable();
        ids.retain(|id| !tried.contains(id));
        if ids.is_empty() {
            break;
        }
        // The report below decides the exit code: it lists each guest that was refused.
        let _ = adopt(&ids, api, command, paths).await?;
        tried.extend(ids);
    }
    let rest = report(api, command, paths).await?;
    print(&text(&rest));
    Ok(exit_code(!rest.lists_guests()))
}

fn exit_code(is_complete: bool) -> ExitCode {
    if is_complete {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

/// A guest that cannot be adopted is named and fails the command, and the others are still adopted.
async fn adopt(
    ids: &[i32],
    api: &Api,
    command @ CommandTools { settings, tools }: &CommandTools,
    paths: &Paths,
) -> CommandResult {
    const REPEAT: &str = "Repeat the command in the active front-end";
    let client = api.log_in(paths).await?;
    let supervisor = LocalFrontEnd { settings, paths };
    supervisor.wait_until_idle(&client).await?;
    print("Examining the guests again\n");
    let mut adoption = Adoption::prepare(ids, FrontEnd::new(settings, paths, tools)).await?;
    let notes = adoption.notes();
    let refusals = adoption.refusals().clone();
    for (id, reason) in &refusals {
        print_error(&sanitize(&format!("cannot adopt VM {id}: {reason}")));
    }
    for id in ids
        .iter()
        .filter(|id| !notes.contains_key(id) && !refusals.contains_key(id))
    {
        print(&format!(
            "VM {id} does not differ from the database, and needs no adoption\n"
        ));
    }
    if notes.is_empty() {
        if !refusals.is_empty() {
            print_error("Nothing was adopted");
        }
        return Ok(exit_code(refusals.is_empty()));
    }
    // The comparison of large disks can take hours, in which tenants go on working.
    supervisor.wait_until_idle(&client).await?;
    let hold = supervisor.stop_oned().await?;
    // The hold does not reach the oned of a standby that has taken over.
    let expect_held = async || {
        if supervisor.is_oned_held().await? {
            Ok::<(), BoxError>(())
        } else {
            fail(format!("oned no longer waits for the adoption. {REPEAT}"))
        }
    };
    expect_held().await?;
    adoption.write().await?;
    if let Err(error) = count_again(command, paths).await {
        // The repeated command needs oned.
        if let Err(error) = supervisor.start_oned(hold).await {
            print_error(&format!("oned has not started yet: see `onepod status`. {error}"));
        }
        return Err(format!(
            "{error}\nThe guests keep running and stay locked. Remove the cause, and repeat the command"
        )
        .into());
    }
    expect_held().await?;
    let differing = adoption.finish().await?;
    let started = supervisor.start_oned(hold).await;
    onepod_hosts::sync::look_again(&[], paths);
    for (id, notes) in &notes {
        if differing.contains(id) {
            print(&format!(
                "VM {id} is in the database, but still differs and stays locked: run `onepod recover`\n"
            ));
            continue;
        }
        // A change of nothing lets oned write the columns for lists and searches. It fails if the owner has locked the guest.
        let unchanged: Vec<_> = [*id].into_iter().chain([-1; 9]).map(Int).collect();
        if started.is_ok()
            && let Err(error) = client.execute("one.vm.chmod", &unchanged).await
        {
            tracing::warn!("recover: a search finds VM {id} only after its next change: {error}");
        }
        print(&format!("VM {id} is adopted\n"));
        for note in notes {
            print(&format!("  Tell its owner that {note}.\n"));
        }
    }
    started.explain(|error| {
        format!("the adoption is complete, but oned has not started yet: see `onepod status`. {error}")
    })?;
    Ok(exit_code(refusals.is_empty()))
}

/// onedb reports each correction as an error, so its output goes to a file. A failure quotes the last lines.
async fn count_again(command: &CommandTools, paths: &Paths) -> Result<(), BoxError> {
    print("Counting the use of hosts, images and quotas again with onedb fsck\n");
    let file = paths.log().join("adoption.log");
    // oned is stopped, so a full volume of logs must not end the adoption: the terminal then gets the output.
    let quiet = command.with_output_in(&file, paths).ok();
    let CommandTools { settings, tools } = quiet.as_ref().unwrap_or(command);
    onepod_prepare::repair_inconsistencies(settings, paths, tools).await?;
    if quiet.is_some() {
        let show = advice::command(&format!("cat {}", file.display()));
        match unrepaired(&tools.log.reader(Some("onedb")).read().records) {
            0 => print(&format!("The use is counted: `{show}` lists the corrections\n")),
            number => print_error(&format!(
                "warning: onedb fsck has left {number} errors unrepaired: see `{show}`"
            )),
        }
    }
    Ok(())
}

/// The last total in the records of onedb (7.0.2 to 7.4.0, `log_total_errors` in `src/onedb/fsck.rb`).
fn unrepaired(records: &[String]) -> u32 {
    let total = |record: &String| {
        let (_, rest) = record.split_once("Total errors unrepaired: ")?;
        rest.split(|letter: char| !letter.is_ascii_digit())
            .next()?
            .parse()
            .ok()
    };
    records.iter().rev().find_map(total).unwrap_or_default()
}

#[test]
fn unrepaired_errors_are_found_in_both_formats_of_the_log() {
    for (record, expected) in [
        ("T INFO  onedb  Total errors repaired: 3", 0),
        ("T INFO  onedb  Total errors unrepaired: 12", 12),
        (r#"{"message":"Total errors unrepaired: 2"}"#, 2),
    ] {
        assert_eq!(unrepaired(&[record.to_owned()]), expected, "{record}");
    }
}
