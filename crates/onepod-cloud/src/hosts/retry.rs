//! Makes monitord try a declared host again as soon as that host has joined.
//!
//! monitord waits three minutes after a failed attempt, and five after one whose probes never report. Only taking a host offline and
//! enabling it ends that wait. So onepod first logs in itself, and leaves the state of a host alone until the login works.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use one_xmlrpc::{Client, Endpoint, HostStatus};
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Ended, Tool, Tools};
use onepod_settings::auth;
use tokio::time::Instant;

use super::sync::CONCURRENT_HOSTS;
use super::{API_TIMEOUT, Host, HostName, HostState, register, registered, sync};

/// Between two logins. OpenSSH blocks a client whose logins fail more often than every 5 s (`PerSourcePenalties`).
const INTERVAL: Duration = Duration::from_secs(6);

/// A host that has not joined after this time is asked only once a minute.
const EAGER_TIME: Duration = Duration::from_hours(1);

const MAX_INTERVAL: Duration = Duration::from_mins(1);

const LOGIN_TIMEOUT: Duration = Duration::from_secs(10);

/// An older note of a restart is ignored: another front-end may have been active meanwhile, and an operator may have taken the host offline.
const MAX_NOTE_AGE: Duration = Duration::from_mins(5);

/// The hosts that have never been monitored, by their ids.
pub(crate) struct Retry {
    hosts: BTreeMap<i32, Waiting>,
    /// Whether a restart of a host's monitoring may have been cut off.
    may_be_interrupted: bool,
}

struct Waiting {
    since: Instant,
    due: Instant,
    /// The logins that have worked. Each doubles the wait, because the host has another problem or is slow.
    logins: u32,
}

pub(crate) enum Progress {
    Unchanged,
    /// A host has become monitored, or was disabled or deleted.
    FewerWaiting,
}

impl Retry {
    pub(crate) fn new() -> Self {
        Self {
            hosts: BTreeMap::new(),
            may_be_interrupted: true,
        }
    }

    pub(crate) fn set_hosts(&mut self, ids: &[i32]) {
        let now = Instant::now();
        self.hosts.retain(|id, _| ids.contains(id));
        for id in ids {
            self.hosts.entry(*id).or_insert(Waiting {
                since: now,
                due: now + INTERVAL,
                logins: 0,
            });
        }
    }

    /// Tries the hosts that are due.
    pub(crate) async fn run(
        &mut self,
        oned: &Endpoint,
        paths: &Paths,
        tools: &Tools,
    ) -> Result<Progress, BoxError> {
        self.may_be_interrupted = self.may_be_interrupted && paths.restarted_host().exists();
        let now = Instant::now();
        let before = self.hosts.len();
        if !self.may_be_interrupted && self.hosts.values().all(|host| now < host.due) {
            return Ok(Progress::Unchanged);
        }
        let client = auth::log_in(oned, None, paths).await?.with_timeout(API_TIMEOUT);
        let mut hosts = registered(&client).await?;
        if self.may_be_interrupted {
            finish_restart(&client, &hosts, paths).await?;
        }
        self.hosts.retain(|id, _| {
            hosts
                .iter()
                .any(|host| host.id == *id && host.cpus == 0 && is_enabled(host))
        });
        hosts.retain(|host| self.hosts.get(&host.id).is_some_and(|waiting| waiting.due <= now));
        hosts.sort_by_key(|host| self.hosts.get(&host.id).map(|waiting| waiting.due));
        hosts.truncate(CONCURRENT_HOSTS);
        let joined = join_all(hosts.iter().map(|host| has_joined(host, tools))).await;
        for (host, has_joined) in hosts.iter().zip(joined) {
            let waiting = self.hosts.get_mut(&host.id);
            if waiting.is_some_and(|waiting| waiting.needs_restart(has_joined, host.state, now)) {
                self.may_be_interrupted = true;
                restart(&client, host, paths, tools).await?;
            }
        }
        Ok(if self.hosts.len() < before {
            Progress::FewerWaiting
        } else {
            Progress::Unchanged
        })
    }
}

impl Waiting {
    /// Notes the result of a login.
    fn needs_restart(&mut self, has_joined: bool, state: HostState, now: Instant) -> bool {
        self.logins += u32::from(has_joined);
        let wait = if now < self.since + EAGER_TIME {
            INTERVAL * (1 << self.logins.min(4))
        } else {
            MAX_INTERVAL
        };
        self.due = now + wait.min(MAX_INTERVAL);
        // In its first state, a host may be in the middle of an attempt that will succeed. That attempt gets half a minute.
        has_joined && (state == HostState::Error || self.logins > 2)
    }
}

/// Whether no operator has taken the host out of service.
fn is_enabled(host: &Host) -> bool {
    !matches!(host.state, HostState::Disabled | HostState::Offline)
}

/// The last step of the join script is the same call of libvirt.
async fn has_joined(host: &Host, tools: &Tools) -> bool {
    let Ok(name) = host.name.parse::<HostName>() else {
        return false;
    };
    let command = host.driver().map_or(
        "true",
        |_| "virsh --connect qemu:///system version >/dev/null 2>&1",
    );
    let mut ssh = Tool::new("ssh", "/usr/bin/ssh", LOGIN_TIMEOUT);
    ssh.arguments = ["-q", "-oBatchMode=yes", "-oConnectTimeout=3", &name.0, command]
        .map(Into::into)
        .into();
    host.driver_name != "dummy" && tool::run(tools, ssh).await.and_then(Ended::success).is_ok()
}

async fn restart(client: &Client, host: &Host, paths: &Paths, tools: &Tools) -> Result<(), BoxError> {
    // After a failed copy, monitord's own attempt fails too, and reports the cause.
    let _ = sync::copy_remotes(&host.name.parse()?, paths, tools).await;
    // An operator may have disabled the host meanwhile.
    let hosts = registered(client).await?;
    if hosts
        .iter()
        .any(|now| now.id == host.id && now.cpus == 0 && is_enabled(now))
    {
        tracing::info!(
            "hosts: {} has joined, so OpenNebula tries it again now",
            host.name
        );
        files::write(&paths.restarted_host(), host.id.to_string().as_bytes(), 0o600)?;
        register::restart_monitoring(client, host.id).await?;
        files::remove(&paths.restarted_host())?;
    }
    Ok(())
}

/// Enables a host that an interrupted [`restart`] has left offline, where it would look like the choice of an operator.
async fn finish_restart(client: &Client, hosts: &[Host], paths: &Paths) -> Result<(), BoxError> {
    let note = paths.restarted_host();
    let written = note.metadata().and_then(|note| note.modified());
    let is_recent = written.is_ok_and(|time| time.elapsed().is_ok_and(|age| age < MAX_NOTE_AGE));
    let id = files::read_text(&note)?.and_then(|text| text.parse().ok().filter(|_| is_recent));
    if let Some(host) = hosts
        .iter()
        .find(|host| Some(host.id) == id && host.state == HostState::Offline)
    {
        client.host_status(host.id, HostStatus::Enabled).await?;
    }
    files::remove(&paths.restarted_host())?;
    Ok(())
}
