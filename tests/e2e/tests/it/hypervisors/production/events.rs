//! What happens to the cloud, while a tenant's clients write through the API proxy.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use serde_json::{Value, json};
use support::random::word;

use super::dead_hosts;
use super::guests::poll;
use super::site::{API, Site, TENANT_PASSWORD};
use crate::calls::Clients;
use crate::expect::{expect_failure, expect_words};
use crate::nodes::failure::Failure;
use crate::nodes::spread;
use crate::release::{CONTAINER, PASSWORD, Release, merge};

const UPGRADING: &str = include_str!("../../../../../../docs/upgrading.md");
const RESTORE: &str = include_str!("../../../../../../docs/restore.md");
const BACKUPS: &str = include_str!("../../../../../../docs/backups.md");

/// Begins a backup, and stops its dump. restic then waits with its lock.
const STALL_BACKUP: &str = "onepod backup now </dev/null >/dev/null 2>&1 &
until pkill -STOP -x 'mysqldump|mariadb-dump'; do sleep 0.02; done";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    GoodUpgrade,
    BadUpgrade,
    Drain,
    KillDuringBackup,
    Drill,
    Rotation,
    Restore,
    DeadHost,
}

impl Event {
    pub(super) const ALL: [Self; 8] = [
        Self::GoodUpgrade,
        Self::BadUpgrade,
        Self::Drain,
        Self::KillDuringBackup,
        Self::Drill,
        Self::Rotation,
        Self::Restore,
        Self::DeadHost,
    ];

    pub(super) fn happen_beside_calls(self, release: &Release, site: &Site<'_>) -> Result<()> {
        let clients = Clients {
            node_port: API,
            session: &format!("alice:{TENANT_PASSWORD}"),
            pause: Duration::from_secs(1),
        };
        let calls = clients.write_during(release, || self.happen(release, site))?;
        let may_fail = matches!(self, Self::BadUpgrade | Self::KillDuringBackup | Self::Restore);
        ensure!(calls.twice.is_empty(), "{calls:?}");
        ensure!(calls.failed.is_empty() || may_fail, "{calls:?}");
        ensure!(calls.lost.is_empty() || self == Self::Restore, "{calls:?}");
        Ok(())
    }

    fn happen(self, release: &Release, site: &Site<'_>) -> Result<()> {
        match self {
            Self::GoodUpgrade => {
                upgrade(site, UPGRADING, &json!({"MONITORING_INTERVAL_MARKET": 601}))?;
                ensure!(release.config("MONITORING_INTERVAL_MARKET")? == "601");
                Ok(())
            }
            Self::BadUpgrade => {
                let driver = json!({"EXECUTABLE": "/var/lib/one/addons/one_vmm_site", "TYPE": "xml"});
                // A bad upgrade uses up the whole timeout.
                let page = UPGRADING.replace("--timeout 15m", "--timeout 3m");
                let upgraded = upgrade(site, &page, &json!({"VM_MAD[NAME=site]": driver}));
                expect_failure(upgraded, &["has been rolled back", "StatefulSet"])?;
                ensure!(release.helm.status()? == "deployed");
                release.login()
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
            Self::Restore => undo_mistake(release, site),
            Self::DeadHost => dead_hosts::lose_first_host(release, site),
        }
    }
}

fn back_up(site: &Site<'_>) -> Result<()> {
    site.shell.run("kubectl opennebula backup now").map(drop)
}

/// Writes the installed values with these changes to `values.yaml`.
fn write_values(site: &Site<'_>, changes: &Value) -> Result<()> {
    let installed = site
        .shell
        .run("helm get values opennebula --namespace opennebula --output json")?;
    let mut values = serde_json::from_str(&installed)?;
    merge(&mut values, changes);
    site.shell.write("values.yaml", &values.to_string())
}

fn upgrade(site: &Site<'_>, page: &str, oned: &Value) -> Result<String> {
    write_values(site, &json!({"config": {"oned": oned}}))?;
    site.play(page, "## Upgrade a release", "")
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

/// The newest backup has the mistake already.
fn undo_mistake(release: &Release, site: &Site<'_>) -> Result<()> {
    release.exec(&["onetemplate", "clone", "web", "precious"])?;
    back_up(site)?;
    let time = release.exec(&["date", "+%F %T"])?;
    release.exec(&["onetemplate", "delete", "precious"])?;
    back_up(site)?;
    write_values(site, &json!({}))?;
    let page = RESTORE
        .replace("2026-12-24 18:00", time.trim())
        .replace("```sh", "```");
    site.play(&page, "## Restore over a running installation", "")?;
    expect_words(&release.exec(&["onetemplate", "list"])?, &["precious"])
}
