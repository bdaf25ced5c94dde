//! `onepod backup`: makes a backup now, and lists, checks and removes backups.
//!
//! The running pod makes backups, as it does on schedule. The other commands use the repository themselves.

use std::collections::BTreeSet;
use std::env;
use std::io::{self, IsTerminal as _, Write as _};
use std::process::ExitCode;
use std::time::Duration;

use hyper::Method;
use jiff::Timestamp;
use onepod_backup::create::last_backup;
use onepod_backup::installation::store;
use onepod_backup::repository::list;
use onepod_backup::repository::select::{self, Requester};
use onepod_backup::restore::secrets::{KeptSecret, KeptSecrets};
use onepod_backup::{Restic, cloud_id, own_key};
use onepod_os::format::{bytes, span};
use onepod_os::http;
use onepod_os::paths::Paths;
use onepod_settings::{Restore, Selection, Settings};
use onepod_status::BackupView;

use super::progress::{self, POLL_INTERVAL, Progress};
use super::table::{Table, cell};
use super::terminal::View;
use super::tools::CommandTools;
use super::{CommandResult, Failure, body, pod_status, print, print_error, print_verbatim, usage};

/// Clears a line of a terminal.
const START_OF_LINE: &str = "\r\x1b[K";

/// As long as the timer may run.
const BACKUP_TIMEOUT: Duration = Duration::from_hours(12);

/// Commands of `onepod backup`.
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Make a backup now, and wait until it is complete
    Now,
    /// List the backups in the repository
    List {
        /// List more than 100 backups in full on a terminal too, instead of one for each hour
        #[arg(long)]
        all: bool,
    },
    /// Read all data of the repository and compare it with its checksums
    Verify,
    /// Remove a backup; the weekly check frees its space
    Forget {
        /// Id as in `onepod backup list`
        id: String,
    },
    /// Take over the backups of an installation that this one has replaced: they count for `latest`, and expire
    Adopt {
        /// Installation as in `onepod backup list`
        installation: String,
    },
    /// Print a secret of a backup, for a Secret of your own
    Secret {
        /// Id as in `onepod backup list`
        id: String,
        name: KeptSecret,
    },
    /// Create the repository again after it was deleted
    Init,
}

pub(crate) async fn run(command: Command, paths: &Paths) -> CommandResult {
    if matches!(command, Command::Now) {
        return now(paths).await;
    }
    let tools = CommandTools::with_log(env::vars_os(), paths, io::stderr())?;
    let backup = tools.settings.backup();
    let backup = backup.ok_or_else(|| usage("there are no backups: ONEPOD_BACKUP_REPOSITORY is not set"))?;
    let restic = Restic::new(backup, paths, &tools.tools)?;
    match command {
        Command::Now | Command::List { .. } => {
            let all = list::all(&restic).await?;
            let may_shorten = io::stdout().is_terminal() && matches!(command, Command::List { all: false });
            let shown = listed(&all, may_shorten);
            print(&table(&shown, Timestamp::now()));
            if shown.len() < all.len() {
                print_error(&format!(
                    "{} scheduled backups in between are left out: --all lists them",
                    all.len() - shown.len()
                ));
            }
        }
        Command::Verify => {
            restic.verify().await?;
            print("all data of the repository is intact\n");
        }
        Command::Forget { id } => {
            let backups = list::all(&restic).await?;
            let entry = select::select(&backups, &Selection::Id(id), Requester::default())?;
            restic.unlock().await?;
            list::forget(&restic, entry).await?;
            last_backup::note_change(paths);
            print(&format!("removed backup {} of {:.0}\n", entry.id, entry.time));
        }
        Command::Adopt { installation } => {
            adopt(&installation, &list::all(&restic).await?, &tools.settings, paths).await?;
        }
        Command::Secret { id, name } => {
            let request = Restore::new(&id, None).map_err(usage)?;
            let secrets = KeptSecrets::new(request, tools.settings.clone(), paths, tools.tools.clone());
            print_verbatim(&format!("{}\n", secrets.read(name).await?.expose().trim_end()));
        }
        Command::Init if restic.create_if_missing().await? => {
            last_backup::note_change(paths);
            print("created the repository\n");
        }
        Command::Init => print("the repository exists\n"),
    }
    Ok(ExitCode::SUCCESS)
}

async fn adopt(
    other: &str,
    backups: &[list::Entry],
    settings: &Settings,
    paths: &Paths,
) -> Result<(), Failure> {
    let mut own = store::current(settings, paths).await?;
    let cloud = own_key(settings, paths)?.map(|key| cloud_id(key.expose()));
    let of_cloud = || {
        backups
            .iter()
            .filter(|entry| Some(&entry.cloud) == cloud.as_ref() && entry.installation != own.id)
    };
    let Some(last) = of_cloud().rfind(|entry| entry.installation == other) else {
        let others = select::choices(of_cloud());
        return Err(usage(format!(
            "no other installation {other} has backups of this cloud. The last backups of others: {}",
            if others.is_empty() { "none" } else { &others }
        )));
    };
    if own.is_clone {
        return Err("this is a clone, which never removes the backups of its original".into());
    }
    own.adopt_until(last);
    store::save(&own, settings, paths).await?;
    print(&format!(
        "installation {} has adopted the backups up to {}. The repository shows it after the next backup\n",
        own.id,
        last.describe()
    ));
    Ok(())
}

async fn now(paths: &Paths) -> CommandResult {
    let socket = paths.control();
    let state = async || pod_status(&socket).await?.backup;
    let mut progress = Progress::begin("backup", paths).await;
    let mut request = std::pin::pin!(http::through(
        &socket,
        Method::POST,
        "/restart/backup",
        BACKUP_TIMEOUT
    ));
    let mut shown = None;
    let in_place = io::stdout().is_terminal();
    let show = |messages: Vec<String>| {
        if in_place {
            print_now(START_OF_LINE);
        }
        progress::show(&messages);
    };
    let answer = loop {
        tokio::select! {
            answer = &mut request => break answer,
            () = tokio::time::sleep(POLL_INTERVAL) => {}
        }
        let (messages, backup) = (progress.news().await, state().await);
        show(messages);
        let Some((step, read)) = backup.and_then(|backup| Some((backup.running?, backup.read_bytes))) else {
            continue;
        };
        if in_place {
            print_now(&format!("{step}, {}", bytes(read)));
        } else if shown.as_ref() != Some(&step) {
            print(&format!("{step}\n"));
        }
        shown = Some(step);
    };
    show(progress.last_news(&answer).await);
    body(answer)?;
    let backup = state().await.ok_or("the pod no longer answers")?;
    print(&summary(&backup));
    Ok(ExitCode::SUCCESS)
}

/// Standard output would keep a text without a line feed in its buffer.
fn print_now(text: &str) {
    print(text);
    let _ = io::stdout().flush();
}

fn summary(backup: &BackupView) -> String {
    format!(
        "backup {} is complete after {} s: {}, {} of it new\n",
        backup.snapshot.as_deref().unwrap_or_default(),
        backup.seconds,
        bytes(backup.total_bytes),
        bytes(backup.added_bytes)
    )
}

/// Of a long list: the newest backups, the manual ones, and each installation's last one in each hour.
fn listed(entries: &[list::Entry], may_shorten: bool) -> Vec<list::Entry> {
    const SHORT_LIST: usize = 100;
    const NEWEST: usize = 12;
    if !may_shorten || entries.len() <= SHORT_LIST {
        return entries.to_vec();
    }
    let mut hours = BTreeSet::new();
    let shown = entries.iter().rev().enumerate().filter(|(rank, entry)| {
        let is_last = hours.insert((&entry.installation, entry.time.as_second() / 3600));
        is_last || entry.is_manual || *rank < NEWEST
    });
    let mut shown: Vec<_> = shown.map(|(_, entry)| entry.clone()).collect();
    shown.reverse();
    shown
}

/// The newest backup first.
fn table(entries: &[list::Entry], now: Timestamp) -> String {
    let mut table = Table::new(
        [
            "BACKUP",
            "TIME",
            "AGE",
            "CLOUD",
            "OPENNEBULA",
            "INSTALLATION",
            "NAME",
            "KIND",
        ],
        &["CLOUD"],
    );
    for entry in entries.iter().rev() {
        table.push([
            cell(&entry.id),
            cell(format!("{:.0}", entry.time)),
            cell(span(now.duration_since(entry.time))),
            cell(&entry.cloud),
            cell(&entry.release),
            cell(&entry.installation),
            cell(entry.name.as_deref().unwrap_or("-")),
            cell(match (entry.is_clone, entry.is_manual) {
                (true, _) => "clone",
                (false, true) => "manual",
                (false, false) => "scheduled",
            }),
        ]);
    }
    if entries.is_empty() {
        return "there are no backups yet\n".to_owned();
    }
    table.render(View::of_stdout())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_list_of_frequent_backups_is_shortened() {
        for (minutes, count, expected) in [(5, 864, 72 + 11 + 1), (5, 100, 100), (60, 500, 500)] {
            let entry = |number: i64| {
                let mut entry = list::Entry::default();
                entry.time = Timestamp::from_second(number * minutes * 60).unwrap();
                entry.is_manual = number == 1;
                entry
            };
            let all: Vec<_> = (0..count).map(entry).collect();
            assert_eq!(listed(&all, true).len(), expected);
            assert_eq!(listed(&all, false).len(), all.len(), "a script gets every backup");
        }
    }
}
