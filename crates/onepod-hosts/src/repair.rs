//! What oneadmin can put right on a host. Each repair can be repeated, and cut off at any point.

use std::time::Duration;

use one_objects::host;
use one_xmlrpc::Client;
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;

use crate::check::FrontEnd;
use crate::pool::Member;
use crate::shell::{SSH_OPTIONS, Shell, quoted, whole_error};
use crate::{Host, HostName, HostState, NO_ADDRESS, pool, with_variables};

const COPY_TIMEOUT: Duration = Duration::from_mins(5);
const SCRIPT_TIMEOUT: Duration = Duration::from_secs(30);

/// An older note of a restart is ignored: another front-end may have been active meanwhile, and an operator may have taken the host offline.
const MAX_NOTE_AGE: Duration = Duration::from_mins(5);

/// Follows the id in the note of a host that was disabled.
const DISABLED: &str = " disabled";

/// The same copy as that of `onehost sync --force` (`HostSyncManager.rb`), which refuses to run in group 0, as on `OpenShift`.
pub(crate) async fn copy_drivers(
    name: &HostName,
    directory: &str,
    paths: &Paths,
    tools: &Tools,
) -> Result<(), BoxError> {
    let words = [
        "rsync",
        "--archive",
        "--checksum",
        "--copy-links",
        "--compress",
        "--delete",
        // Without this record, a running agent would not report a guest that has just ended.
        "--exclude=/im/status_*.db*",
        &format!("--rsh=ssh -oConnectTimeout=10 {}", SSH_OPTIONS.join(" ")),
        &format!("--rsync-path=mkdir -p -- {} && rsync", quoted(directory)),
        &format!("{}/", paths.remotes().display()),
        &format!("{name}:{directory}/"),
    ];
    // rsync names the cause before its last line.
    let copied = Shell::new(tools, COPY_TIMEOUT).output(None, &words, "").await;
    copied
        .map(drop)
        .map_err(|error| onepod_os::error::explained(whole_error(&error).replace('\n', " "), error))
}

pub(crate) async fn stop_old_agents(host: &Host, directory: &str, tools: &Tools) -> Result<(), BoxError> {
    let script = with_variables(
        include_str!("repair/stop-old-clients.sh"),
        &[("directory", directory), ("id", &host.id.to_string())],
    );
    Shell::new(tools, SCRIPT_TIMEOUT)
        .guarded()
        .output(Some(&host.name), &["bash", "-s"], &script)
        .await
        .map(drop)
}

pub(crate) async fn set_route(
    host: &Host,
    front_end: &FrontEnd,
    paths: &Paths,
    tools: &Tools,
) -> Result<(), BoxError> {
    let (address, port) = front_end.ssh.as_ref().ok_or(NO_ADDRESS)?;
    let host_key = files::read_text(&paths.ssh_host_key().with_added_extension("pub"))?
        .ok_or("the front-end has no host key")?;
    let script = with_variables(
        include_str!("repair/route.sh"),
        &[
            ("front_end", &front_end.hostname),
            ("address", address),
            ("port", &port.to_string()),
            ("host_key", host_key.trim()),
            ("ssh_options", &SSH_OPTIONS.join(" ")),
        ],
    );
    Shell::new(tools, SCRIPT_TIMEOUT)
        .guarded()
        .with_agent(paths)
        .output(Some(&host.name), &["bash", "-s"], &script)
        .await
        .map(drop)
}

/// Without its record of what it has reported, an agent reports the states of all guests with its next probe (`probe_db.rb`).
pub(crate) async fn forget_states(host: &Host, directory: &str, tools: &Tools) -> Result<(), BoxError> {
    let remove = r#"rm -f -- "$0"/im/status_*_"$1".db*"#;
    Shell::new(tools, SCRIPT_TIMEOUT)
        .guarded()
        .output(
            Some(&host.name),
            &["sh", "-c", remove, directory, &host.id.to_string()],
            "",
        )
        .await
        .map(drop)
}

/// The agent's own next report can be two minutes away.
pub(crate) async fn request_data(
    member: &Member,
    front_end: &FrontEnd,
    tools: &Tools,
) -> Result<(), BoxError> {
    let Host { id, name, .. } = &member.host;
    let script = with_variables(
        include_str!("repair/report.sh"),
        &[
            ("directory", front_end.directories.drivers()),
            ("agent_config", &front_end.directories.agent_config()),
            ("driver", &member.monitoring_driver),
            ("id", &id.to_string()),
            ("name", name),
            ("address", &front_end.monitor_address),
            ("port", &front_end.monitor_port.to_string()),
        ],
    );
    Shell::new(tools, SCRIPT_TIMEOUT)
        .output(Some(name), &["bash", "-s"], &script)
        .await
        .map(drop)
}

/// What has become of a repair that has not failed.
pub(crate) enum Repaired {
    Done,
    /// The host's state has changed since the look that asked for the repair.
    Obsolete,
}

/// Makes monitord start the agent now, which it does only for a host that was offline. The note has room for one host at a time.
pub(crate) async fn restart_agent(host: &Host, client: &Client, paths: &Paths) -> Result<Repaired, BoxError> {
    let id = host.id;
    finish_restart(client, paths).await?;
    let note = match pool::state(client, id).await? {
        HostState::Offline => return Ok(Repaired::Obsolete),
        // monitord has started an agent since the look, and a restart would end that agent.
        state @ (HostState::Init | HostState::Monitored) if state != host.state => {
            return Ok(Repaired::Obsolete);
        }
        HostState::Disabled => format!("{id}{DISABLED}"),
        _ => id.to_string(),
    };
    files::write(&paths.restarted_host(), note.as_bytes(), 0o600)?;
    client.host_status(id, host::Status::Offline).await?;
    client.host_status(id, parse_note(&note).1).await?;
    files::remove(&paths.restarted_host())?;
    Ok(Repaired::Done)
}

/// Returns a host to service that an interrupted restart has left offline, where it would look like the choice of an operator.
pub(crate) async fn finish_restart(client: &Client, paths: &Paths) -> Result<(), BoxError> {
    let file = paths.restarted_host();
    let Some(note) = files::read_text(&file)? else {
        return Ok(());
    };
    let is_recent = file.metadata()?.modified()?.elapsed().unwrap_or_default() < MAX_NOTE_AGE;
    if let (Some(id), status) = parse_note(&note)
        && is_recent
        && pool::members(client)
            .await?
            .get(&id)
            .is_some_and(|member| member.host.state == HostState::Offline)
    {
        client.host_status(id, status).await?;
    }
    Ok(files::remove(&file)?)
}

fn parse_note(note: &str) -> (Option<i32>, host::Status) {
    match note.strip_suffix(DISABLED) {
        Some(id) => (id.parse().ok(), host::Status::Disabled),
        None => (note.parse().ok(), host::Status::Enabled),
    }
}
