//! Copies the remotes to the hypervisors after an upgrade, and after a change of their directory there or of the user's own files.
//!
//! A hypervisor that reports keeps its old copy, because oned only copies the remotes when it starts to monitor it (7.0.2 to 7.4.0,
//! `src/im_mad/im_exec/one_im_exec.rb`). One that is down therefore gets them when it is back; others are retried here.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use one_xmlrpc::Endpoint;
use onepod_os::error::BoxError;
use onepod_os::files::{self, FileError};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Tool, Tools};
use onepod_settings::Settings;
use onepod_settings::auth;
use onepod_settings::extra_files::Place;
use onepod_settings::onegate_proxy;
use onepod_status::StatusBoard;
use sha2::{Digest as _, Sha256};

use super::directories::Directories;
use super::{Host, HostName, HostState, as_input, with_variables};

const COPY_TIMEOUT: Duration = Duration::from_mins(5);

const SSH_OPTIONS: [&str; 2] = ["-oBatchMode=yes", "-oConnectTimeout=10"];

/// As in the vendor's `onehost sync` and monitoring driver.
pub(super) const CONCURRENT_HOSTS: usize = 15;

pub struct HostSync {
    settings: Settings,
    oned: Endpoint,
    paths: Paths,
    tools: Tools,
    board: StatusBoard,
    /// A front-end with another volume may have copied other remotes since this volume's record was written.
    is_record_stale: AtomicBool,
}

impl HostSync {
    pub fn new(settings: Settings, oned: Endpoint, paths: Paths, tools: Tools, board: StatusBoard) -> Self {
        Self {
            is_record_stale: (settings.has_standby() && settings.has_own_volume()).into(),
            settings,
            oned,
            paths,
            tools,
            board,
        }
    }

    pub async fn run(&self) -> Result<(), BoxError> {
        let directories = &Directories::read(&self.paths)?;
        let record = self.paths.synced_remotes();
        let revision = self.revision(directories)?;
        if !self.is_record_stale.load(Ordering::Relaxed)
            && files::read_text(&record)?.as_ref() == Some(&revision)
        {
            if let Some(names) = files::read_text(&self.paths.unsynced_hosts())? {
                let reports = |host: &Host| matches!(host.state, HostState::Monitored | HostState::Disabled);
                self.copy(directories, |host| {
                    reports(host) && names.lines().any(|name| name == host.name)
                })
                .await?;
            }
            return Ok(());
        }
        // oned is copying to a new host right now.
        let failed = self
            .copy(directories, |host| {
                !matches!(host.state, HostState::Init | HostState::Offline)
            })
            .await?;
        if !failed.is_empty() {
            let condition = match directories {
                Directories::Configured(_) => "can be reached again",
                Directories::Packaged => {
                    "can be reached and have the node package of this release: see `onepod host join-script --upgrade`"
                }
            };
            let problem = format!(
                "the drivers could not be copied to {}: these hosts get them when they {condition}",
                format::list(&failed)
            );
            tracing::warn!("hosts: {problem}");
            self.board.error("hosts", &problem);
        }
        files::write(&record, revision.as_bytes(), 0o600)?;
        self.is_record_stale.store(false, Ordering::Relaxed);
        Ok(())
    }

    /// The release, the directory on the hosts, and a line for each of the user's files.
    fn revision(&self, directories: &Directories) -> Result<String, FileError> {
        let release = files::read_text(&self.paths.release())?.unwrap_or_default();
        let mut lines = vec![release, format!("{}\n", directories.drivers())];
        for file in onegate_proxy::extra_files(&self.settings, &self.paths)? {
            if let Place::Remote(path) = &file.place {
                let digest = format::hexadecimal(&Sha256::digest(&file.content));
                lines.push(format!("{digest} {:o} {}\n", file.mode(), path.display()));
            }
        }
        Ok(lines.concat())
    }

    /// Copies to the selected hosts, and records and returns the names of those that failed.
    async fn copy(
        &self,
        directories: &Directories,
        is_selected: impl Fn(&Host) -> bool,
    ) -> Result<Vec<String>, BoxError> {
        let directory = directories.drivers();
        let client = auth::log_in(&self.oned, None, &self.paths).await?;
        let mut hosts = super::registered(&client.with_timeout(super::API_TIMEOUT)).await?;
        hosts.retain(|host| host.driver_name != "dummy" && is_selected(host));
        let copy =
            |host: Host| async move { self.update(&host, directory).await.is_err().then_some(host.name) };
        let results: Vec<_> = stream::iter(hosts)
            .map(copy)
            .buffer_unordered(CONCURRENT_HOSTS)
            .collect()
            .await;
        let failed: Vec<String> = results.into_iter().flatten().collect();
        if failed.is_empty() {
            files::remove(&self.paths.unsynced_hosts())?;
        } else {
            files::write(&self.paths.unsynced_hosts(), failed.join("\n").as_bytes(), 0o600)?;
        }
        Ok(failed)
    }

    async fn update(&self, host: &Host, directory: &str) -> Result<(), BoxError> {
        let name: HostName = host.name.parse()?;
        rsync(&name, directory, &self.paths, &self.tools).await?;
        let script = with_variables(
            include_str!("sync/stop-old-clients.sh"),
            &[("directory", directory), ("id", &host.id.to_string())],
        );
        let mut ssh = Tool::new("ssh", "/usr/bin/ssh", COPY_TIMEOUT);
        let arguments = SSH_OPTIONS.into_iter().chain([&name.0, "bash -s"]);
        ssh.arguments = arguments.map(Into::into).collect();
        ssh.stdin = Some(as_input(&script)?);
        Ok(tool::run(&self.tools, ssh).await?.success()?)
    }
}

/// Must precede [`super::register::restart_monitoring`] for a host that may have no remotes yet. Otherwise the driver's stop finds no
/// script there, and replaces the remotes while the start runs them. The host then stays in its first state for five minutes (seen with 7.4.0).
pub async fn copy_remotes(name: &HostName, paths: &Paths, tools: &Tools) -> Result<(), BoxError> {
    rsync(name, Directories::read(paths)?.drivers(), paths, tools).await
}

/// The same copy as that of `onehost sync --force` (`HostSyncManager.rb`), which refuses to run in group 0, as on `OpenShift`.
async fn rsync(name: &HostName, directory: &str, paths: &Paths, tools: &Tools) -> Result<(), BoxError> {
    let source = format!("{}/", paths.remotes().display());
    let target = format!("{name}:{directory}/");
    let mut rsync = Tool::new("rsync", "/usr/bin/rsync", COPY_TIMEOUT);
    let ssh = &format!("--rsh=ssh {}", SSH_OPTIONS.join(" "));
    let create = with_variables(
        "--rsync-path=# VARIABLES\nmkdir -p -- \"$directory\" && rsync",
        &[("directory", directory)],
    );
    rsync.arguments = [
        "--archive",
        "--copy-links",
        "--compress",
        "--delete",
        ssh,
        &create,
        &source,
        &target,
    ]
    .map(Into::into)
    .into();
    Ok(tool::run(tools, rsync).await?.success()?)
}
