//! A declared security group decides which ports of a guest another machine reaches. It continues the tutorial's installation.

use anyhow::{Result, ensure};
use serde_json::json;

use super::guest::{GUEST_TIMEOUT, NETWORK, wait_for_guest};
use super::{Hosts, address};
use crate::cluster::until;
use crate::release::Release;
use crate::shell::Shell;

pub(super) fn check(release: &Release, hosts: &Hosts, shell: &Shell) -> Result<()> {
    let guest = address(NETWORK, 120);
    let open = |port: &str| {
        let rules = json!([{"RULE_TYPE": "inbound", "PROTOCOL": "TCP", "RANGE": port}, {"RULE_TYPE": "outbound", "PROTOCOL": "ALL"}]);
        let network = json!({
            "VN_MAD": "fw", "BRIDGE": "br0", "NETWORK_MASK": "255.255.255.0", "GATEWAY": hosts.gateway(), "SECURITY_GROUPS": ["web"],
            "AR": {"TYPE": "IP4", "IP": guest, "SIZE": 1},
        });
        let file =
            json!({"cloud": {"securityGroups": {"web": {"RULE": rules}}, "networks": {"filtered": network}}});
        shell.run(&format!(
            "echo '{file}' | kubectl --namespace opennebula exec -i opennebula-0 -- onepod cloud apply --file -"
        ))
    };
    // The rules filter what crosses the bridge of the guest's host, so the request comes from the other host.
    let request = || {
        hosts
            .first
            .run(&format!("curl -fsS --max-time 3 http://{guest}/boot-id"))
    };
    open("22")?;
    release.exec(&[
        "sh",
        "-c",
        "onetemplate instantiate guest --name filtered --nic filtered --hold",
    ])?;
    release.exec(&["onevm", "deploy", "filtered", &hosts.second.address])?;
    wait_for_guest(release, "filtered")?;
    let blocked = format!("{:?}", request());
    ensure!(blocked.contains("timed out"), "port 80 is not blocked: {blocked}");
    open("22,80")?;
    until("the open port", GUEST_TIMEOUT, request)?;
    release
        .exec(&["onevm", "terminate", "--hard", "filtered"])
        .map(drop)
}
