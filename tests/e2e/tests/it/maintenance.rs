//! Operations on a release: an address for hypervisors from a load balancer, and maintenance without services.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Service;
use serde_json::json;

use crate::cluster::until;
use crate::pod::{describe, is_ready};
use crate::release::Release;
use crate::shell::Shell;

const MONITORD: &str = "opennebula-monitord";

pub(crate) fn steps(release: &mut Release) -> Result<()> {
    release.step("the address of a load balancer", load_balancer)?;
    release.step("maintenance", maintenance)
}

/// monitord's Service becomes a load balancer: the pod waits for its address, and hypervisors get it.
fn load_balancer(release: &mut Release) -> Result<()> {
    let address = "192.0.2.44"; // for documentation (RFC 5737)
    release.replace_pod(|release| {
        let old = release.front_end()?.metadata.uid;
        release.upgrade(&json!({"service": {"monitord": {"type": "LoadBalancer"}}}))?;
        until("a pod that waits for the address", Duration::from_mins(3), || {
            let pod = release.front_end()?;
            let logs = release.cluster.logs(&pod);
            let waits = logs
                .iter()
                .any(|(place, log)| place.contains("discover") && log.contains(MONITORD));
            ensure!(pod.metadata.uid != old && waits, "{}", describe(&pod));
            Ok(())
        })?;
        // The cluster has no controller for load balancers.
        let status = json!({"status": {"loadBalancer": {"ingress": [{"ip": address}]}}});
        release.cluster.patch_status::<Service>(MONITORD, &status)
    })?;
    let config = release.exec(&["grep", "MONITOR_ADDRESS", "/etc/one/monitord.conf"])?;
    let mut lines = config.lines().filter(|line| !line.trim_start().starts_with('#'));
    ensure!(
        lines.next().is_some_and(|line| line.contains(address)),
        "monitord.conf has {config}"
    );
    let pod = release.front_end()?;
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let mut mounts = containers.flat_map(|container| container.volume_mounts.iter().flatten());
    ensure!(
        !mounts.any(|mount| mount.name == "token"),
        "the front-end's container has the token"
    );
    Ok(())
}

/// In maintenance the pod has its volumes and configuration, and no services. The documented way back to an older release works.
fn maintenance(release: &mut Release) -> Result<()> {
    let old = release.front_end()?.metadata.uid;
    release.upgrade(&json!({
        "maintenance": {"enabled": true}, "service": {"monitord": {"type": "ClusterIP"}},
    }))?;
    let files = until("the pod in maintenance", Duration::from_mins(3), || {
        let pod = release.front_end()?;
        ensure!(pod.metadata.uid != old, "{}", describe(&pod));
        let files = release.exec(&["ls", "-A", "/var/lib/one", "/etc/one"])?;
        ensure!(files.contains("oned.conf"), "/etc/one is empty");
        Ok(files)
    })?;
    ensure!(!is_ready(&release.front_end()?), "the pod is ready");
    ensure!(files.contains(".one"), "the volume has {files}");
    restore_a_dump(release)?;
    release.replace_pod(|release| release.upgrade(&json!({"maintenance": {"enabled": false}})))?;
    release.check_vm()
}

/// Runs the commands of docs/rollback.md for the way back to an older release, with a new dump.
fn restore_a_dump(release: &Release) -> Result<()> {
    const DUMP: &str = "by-hand.sql";
    let page = include_str!("../../../../docs/rollback.md");
    let section = page
        .split_once("## Back to an older release")
        .context("docs/rollback.md has no way back")?
        .1;
    let section = section
        .split_once("\n## ")
        .map_or(section, |(section, _)| section);
    let commands: Vec<_> = section
        .lines()
        .filter(|line| line.starts_with("kubectl opennebula "))
        .collect();
    ensure!(commands.len() == 2, "docs/rollback.md has {commands:?}");
    let backup = format!("cd /var/lib/one/backups/db && rm -f {DUMP} && onepod dump {DUMP}");
    // NetworkPolicies take a second to include a new pod.
    until("a dump of the database", Duration::from_mins(1), || {
        release.exec(&["sh", "-c", &backup])
    })?;
    let shell = Shell::new(release)?;
    for command in commands {
        shell.run(&command.replace("NAME", DUMP))?;
    }
    Ok(())
}
