//! The old cloud is a Raft cluster of three servers, and has no hosts. It moves with Helm, goes back, and moves as with Argo CD.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::operator::{BACK, CHECK, FINISH, MOVE, Operator};
use crate::cluster::until;
use crate::hypervisors::{Host, Hosts, node};
use crate::release::scenario;

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs ONE_OLD_REPOSITORY: `cargo xtask e2e --repository ADDRESS`"
)]
fn three_old_servers_move_in() -> Result<()> {
    scenario(three_old_servers_move_in, |release| {
        let hosts = Hosts::start_old(node(release)?, 23)?;
        let mut operator = Operator::new(release, &hosts, json!({}))?;
        let servers: Vec<_> = hosts.all().collect();
        release.step("the old cloud", |_| {
            for (id, server) in servers.iter().enumerate() {
                operator.shell.run(&format!(
                    "ssh root@{} bash -s raft {id} <scripts/old-cloud",
                    server.address
                ))?;
            }
            let template = "echo NAME=guest CPU=1 MEMORY=1 >/tmp/guest; onetemplate create /tmp/guest";
            as_oneadmin(&servers[leader(&servers)?], template).map(drop)
        })?;
        release.step("a follower is refused", |_| {
            aim(&mut operator, &servers[(leader(&servers)? + 1) % servers.len()]);
            operator
                .play(CHECK, "")?
                .expect_error(1, &["is a follower", "the leader of the Raft cluster is kvm-"])
        })?;
        release.step("there and back", |release| {
            write_at_leader(&mut operator, &servers, "first")?;
            operator.start(MOVE)?.success()?;
            hosts.run("! pgrep -x oned")?;
            release.exec(&["onegroup", "show", "first"])?;
            operator.play(BACK, "")?.success().map(drop)
        })?;
        release.step("there for good, with values that somebody commits", |release| {
            write_at_leader(&mut operator, &servers, "second")?;
            operator.uses_gitops = true;
            for (step, request, phase) in [
                (MOVE, "move:\n  phase: trial", "trial"),
                (FINISH, "Remove the value move", ""),
            ] {
                let mut run = operator.start(step)?;
                run.wait_for(request)?;
                operator.shell.run(&format!(
                    "helm upgrade opennebula $CHART --namespace x -f values.yaml --set move.phase={phase}"
                ))?;
                run.success()?;
            }
            release.exec(&["onegroup", "show", "second"])?;
            release.exec(&["onegroup", "create", "in-the-cluster"])?;
            hosts.run("! pgrep -x oned")
        })
    })
}

/// Creates a group, and makes the leader the operator's old machine.
fn write_at_leader(operator: &mut Operator, servers: &[Host], group: &str) -> Result<()> {
    let leader = &servers[leader(servers)?];
    aim(operator, leader);
    as_oneadmin(leader, &format!("onegroup create {group}")).map(drop)
}

fn aim(operator: &mut Operator, server: &Host) {
    operator.shell.variables.retain(|(name, _)| *name != "OLD");
    operator.shell.variables.push(("OLD", server.address.clone()));
}

/// Waits until the others follow it.
fn leader(servers: &[Host]) -> Result<usize> {
    until("a leader", Duration::from_mins(2), || {
        let zone = as_oneadmin(&servers[0], "onezone show 0")?;
        ensure!(zone.matches("follower").count() == servers.len() - 1, "{zone}");
        let row = zone
            .lines()
            .find(|line| line.contains("leader"))
            .context(zone.clone())?;
        Ok(row.split_whitespace().next().unwrap_or_default().parse()?)
    })
}

fn as_oneadmin(server: &Host, commands: &str) -> Result<String> {
    server.run(&format!("runuser --login oneadmin <<'END'\n{commands}\nEND"))
}
