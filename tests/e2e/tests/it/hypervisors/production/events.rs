//! What happens to the cloud, while a tenant's clients write through the API proxy.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use serde_json::{Value, json};
use support::random::word;

use super::guests::poll;
use super::site::{API, Site, TENANT_PASSWORD};
use super::{dead_hosts, guest_backups, upgrades};
use crate::calls::Clients;
use crate::expect::expect_words;
use crate::nodes::failure::Failure;
use crate::nodes::spread;
use crate::release::{CONTAINER, PASSWORD, Release};

const RESTORE: &str = include_str!("../../../../../../docs/restore.md");
const BACKUPS: &str = include_str!("../../../../../../docs/backups.md");

/// For all handovers of a bad upgrade together.
const MAX_AWAY_SECONDS: f64 = 60.0;

/// Begins a backup, and stops its dump. restic then waits with its lock.
const STALL_BACKUP: &str = "onepod backup now </dev/null >/dev/null 2>&1 &
until pkill -STOP -x 'mysqldump|mariadb-dump'; do sleep 0.02; done";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    GoodUpgrade,
    MissingDriver,
    LowMemory,
    UnreadySidecar,
    WaitingCalls,
    RestoreAfterGuestBackup,
    Drain,
    KillDuringBackup,
    Drill,
    Rotation,
    Restore,
    DeadHost,
}

impl Event {
    pub(super) const UPGRADES: [Self; 6] = [
        Self::GoodUpgrade,
        Self::MissingDriver,
        Self::LowMemory,
        Self::UnreadySidecar,
        Self::WaitingCalls,
        Self::RestoreAfterGuestBackup,
    ];

    pub(super) const OPERATIONS: [Self; 6] = [
        Self::Drain,
        Self::KillDuringBackup,
        Self::Drill,
        Self::Rotation,
        Self::Restore,
        Self::DeadHost,
    ];

    pub(super) fn is_bad_upgrade(self) -> bool {
        matches!(self, Self::MissingDriver | Self::LowMemory | Self::UnreadySidecar)
    }

    pub(super) fn happen_beside_calls(self, release: &Release, site: &Site<'_>) -> Result<()> {
        let clients = Clients {
            node_port: API,
            session: &format!("alice:{TENANT_PASSWORD}"),
            pause: Duration::from_secs(1),
        };
        let calls = clients.write_during(release, || self.happen(release, site))?;
        let is_restore = matches!(self, Self::Restore | Self::RestoreAfterGuestBackup);
        ensure!(calls.twice.is_empty(), "{calls:?}");
        ensure!(
            calls.failed.is_empty() || self == Self::KillDuringBackup,
            "{calls:?}"
        );
        ensure!(calls.lost.is_empty() || is_restore, "{calls:?}");
        ensure!(
            calls.away_seconds <= MAX_AWAY_SECONDS || !self.is_bad_upgrade(),
            "{calls:?}"
        );
        Ok(())
    }

    fn happen(self, release: &Release, site: &Site<'_>) -> Result<()> {
        match self {
            Self::GoodUpgrade => upgrades::good(release, site),
            Self::MissingDriver => upgrades::missing_driver(release, site),
            Self::LowMemory => upgrades::low_memory(release, site),
            Self::UnreadySidecar => upgrades::unready_sidecar(release, site),
            Self::WaitingCalls => upgrades::release_waiting_calls(release),
            Self::RestoreAfterGuestBackup => {
                undo_mistake(release, site, || guest_backups::back_up(release, site))?;
                poll("a repaired recovery", || {
                    site.shell.run("kubectl opennebula recover repair")
                })?;
                guest_backups::back_up(release, site)
            }
            Self::Drain => {
                let active = release.front_end()?;
                let drained = Failure::Drain.begin(release, &site.nodes, &active);
                drained.and(Failure::Drain.end(release, &site.nodes, &active))?;
                spread(release)
            }
            Self::KillDuringBackup => kill_during_backup(release, site),
            Self::Drill => {
                back_up(site)?;
                site.play(BACKUPS, "## Drills", "")?;
                back_up(site)
            }
            Self::Rotation => rotate(release),
            Self::Restore => undo_mistake(release, site, || Ok(())),
            Self::DeadHost => dead_hosts::lose_first_host(release, site),
        }
    }
}

fn back_up(site: &Site<'_>) -> Result<()> {
    site.shell.run("kubectl opennebula backup now").map(drop)
}

fn kill_during_backup(release: &Release, site: &Site<'_>) -> Result<()> {
    back_up(site)?;
    release.exec(&["sh", "-c", STALL_BACKUP])?;
    poll("restic's lock", || {
        let list = ["sh", "-c", "ls /data/one/locks/*"];
        site.backups.server.exec("backup", "sshd", &list)?.success()
    })?;
    let pod = release.front_end()?;
    let mut containers = pod
        .status
        .iter()
        .flat_map(|status| status.container_statuses.iter().flatten());
    let container = containers.find(|container| container.name == CONTAINER);
    let id = container
        .and_then(|container| container.container_id.as_ref()?.rsplit('/').next())
        .context("no container")?;
    site.nodes.on(
        &pod,
        &[
            "exec",
            "ctr",
            "--namespace=k8s.io",
            "tasks",
            "kill",
            "--signal=KILL",
            id,
        ],
    )?;
    release.wait_ready()?;
    back_up(site)
}

fn rotate(release: &Release) -> Result<()> {
    let old = release.cluster.secret(PASSWORD.0, PASSWORD.1)?;
    let keys = json!({PASSWORD.1: word(24), "serveradmin-secret": word(48)});
    release
        .cluster
        .patch::<Secret>(PASSWORD.0, &json!({"stringData": keys}))?;
    release.cluster.refresh_volumes(&release.active()?)?;
    poll("a login with the new password", || release.login())?;
    ensure!(
        release.pyone_with::<Value>(&old, &["login"]).is_err(),
        "the old password still works"
    );
    Ok(())
}

/// The newest backup has the mistake already, and what happens `meanwhile`.
fn undo_mistake(release: &Release, site: &Site<'_>, meanwhile: impl FnOnce() -> Result<()>) -> Result<()> {
    release.exec(&["onetemplate", "clone", "web", "precious"])?;
    back_up(site)?;
    let time = release.exec(&["date", "+%F %T"])?;
    release.exec(&["onetemplate", "delete", "precious"])?;
    meanwhile()?;
    back_up(site)?;
    site.write_values(&json!({}))?;
    let page = RESTORE
        .replace("2026-12-24 18:00", time.trim())
        .replace("```sh", "```");
    site.play(&page, "## Restore over a running installation", "")?;
    expect_words(&release.exec(&["onetemplate", "list"])?, &["precious"])
}
