//! Gives the running guests of a host without power to the scheduler.

use std::time::Duration;

use one_objects::host;
use one_objects::vm::{LcmState, Recovery};
use one_xmlrpc::{Argument, Client};
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use tokio::time::{Instant, sleep};

use super::guests::{Guest, Guests};
use crate::pool::{self, Member};
use crate::shell::Shell;
use crate::{HostState, monitord};

const TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

const DEFAULT_WINDOW_LENGTH: usize = 7;
const MAX_WINDOW_LENGTH: usize = 50;

/// A guest that fails does not keep the others.
pub(super) async fn run(
    member: &Member,
    guests: &Guests,
    client: &Client,
    paths: &Paths,
) -> Result<(), BoxError> {
    let host = member.host.id;
    let waiting: Vec<&Guest> = guests
        .resident
        .iter()
        .filter(|guest| guest.must_be_rescheduled())
        .collect();
    // oned marks the guests as unknown only when the state of their host changes.
    if waiting.iter().any(|guest| guest.state() == LcmState::Running)
        && pool::state(client, host).await? == HostState::Error
    {
        client.host_status(host, host::Status::Enabled).await?;
    }
    monitord::report_failure(host, "it was silent, and fencing has powered it off", paths).await?;
    let deadline = Instant::now() + TIMEOUT;
    let (mut results, mut unknown) = (Vec::new(), Vec::new());
    for guest in waiting {
        let found = becomes_unknown(guest, deadline, client).await;
        if matches!(found, Ok(true)) {
            unknown.push(guest.id);
        }
        results.push((guest.id, found.map(drop)));
    }
    for id in &unknown {
        results.push((*id, reschedule(*id, client).await));
    }
    close_window(&unknown, client, paths).await?;
    results
        .into_iter()
        .try_for_each(|(id, result)| result.explain(|error| format!("VM {id}: {error}")))
}

/// `false` if somebody else has acted on it meanwhile. The migration of a running guest would need its host.
async fn becomes_unknown(guest: &Guest, deadline: Instant, client: &Client) -> Result<bool, BoxError> {
    loop {
        let now = Guest::read(guest.id, client)
            .await?
            .filter(|now| now.history(0, "HID") == guest.history(0, "HID"));
        match now.as_ref().map(Guest::state) {
            Some(LcmState::Running) if Instant::now() < deadline => sleep(POLL_INTERVAL).await,
            Some(LcmState::Running) => return fail("oned still takes it for running"),
            state => return Ok(state == Some(LcmState::Unknown)),
        }
    }
}

async fn reschedule(id: i32, client: &Client) -> Result<(), BoxError> {
    Ok(client
        .execute("one.vm.action", &[Argument::Text("resched"), Argument::Int(id)])
        .await?)
}

/// oned waits up to 15 s for `SCHED_MAX_WND_LENGTH` requests before it asks the scheduler, and counts repeated ones too.
async fn close_window(ids: &[i32], client: &Client, paths: &Paths) -> Result<(), BoxError> {
    let length = crate::number(
        &crate::configuration(&paths.oned_conf())?,
        "SCHED_MAX_WND_LENGTH",
        DEFAULT_WINDOW_LENGTH,
    );
    let missing = ids.len().next_multiple_of(length.clamp(1, MAX_WINDOW_LENGTH)) - ids.len();
    for id in ids.last().into_iter().cycle().take(missing) {
        // oned refuses the request as soon as the guest is on its way.
        if reschedule(*id, client).await.is_err() {
            break;
        }
    }
    Ok(())
}

/// Continues an interrupted move. Neither of its two steps changes a disk, and libvirt starts no second domain with the same name.
pub(super) async fn resume(guest: &Guest, client: &Client, tools: &Tools) -> Result<(), BoxError> {
    let has_booted =
        has_domain(guest.history(0, "HOSTNAME"), guest.id, tools).await? && guest.state() == LcmState::Boot;
    tracing::info!("fencing: continuing the interrupted move of VM {}", guest.id);
    let recovery = if has_booted {
        Recovery::Success
    } else {
        Recovery::Retry
    };
    Ok(client.vm_recover(guest.id, recovery).await?)
}

pub(super) async fn has_domain(host: &str, id: i32, tools: &Tools) -> Result<bool, BoxError> {
    let list = [
        "virsh",
        "--readonly",
        "--connect",
        "qemu:///system",
        "list",
        "--name",
    ];
    let domains = Shell::new(tools, TIMEOUT).output(Some(host), &list, "").await?;
    Ok(domains.lines().any(|name| name == format!("one-{id}")))
}
