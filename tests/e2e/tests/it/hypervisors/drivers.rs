//! What OpenNebula's own programs need from the pod, and the simulator cannot show. It continues the tutorial's installation.

use std::time::Duration;

use anyhow::{Result, ensure};
use base64::Engine as _;
use serde_json::json;
use support::http::post_json;
use support::wait::until_every;

use super::Hosts;
use super::guest::{first_guest_url, show, wait_for_guest};
use crate::expect::expect_words;
use crate::release::{FRONT_END, PASSWORD, Release};
use crate::shell::Shell;

const EXEC: &str = "kubectl --namespace opennebula exec -i opennebula-0 --";
const ONEFLOW_PORT: u16 = 2474;
const POLL_INTERVAL: Duration = Duration::from_secs(2);
const POLL_TIMEOUT: Duration = Duration::from_mins(3);
/// The proxy's firewall rule matches the name of the bridge, which needs `CONFIG_NFT_BRIDGE_META`. On a kernel without it, the hosts'
/// nft leaves out that match: they have only one bridge.
const WITHOUT_BRIDGE_META: &str = r#"set -e
nft --check 'add table bridge t; add chain bridge t c; add rule bridge t c meta ibrname br0' && exit
mv /usr/sbin/nft /usr/sbin/nft.real
install /dev/stdin /usr/sbin/nft <<'END'
#!/bin/sh
[ "$1" = -f- ] || exec /usr/sbin/nft.real "$@"
sed 's/meta ibrname "br0"//' | /usr/sbin/nft.real "$@"
END
"#;

pub(super) fn check(release: &mut Release, hosts: &Hosts, shell: &Shell) -> Result<()> {
    release.step("onehost update, in an editor", |release| {
        shell.run(&format!(
            "{EXEC} env 'EDITOR=sed -i 1iRACK=7' onehost update $HOST1"
        ))?;
        let host = show(release, "host", &hosts.first.address)?;
        ensure!(host["TEMPLATE"]["RACK"] == "7", "{host}");
        Ok(())
    })?;
    release.step("a template that is not ASCII", |release| {
        shell.run(&format!(
            r#"echo 'NAME=utf8 DESCRIPTION="Málaga 東京"' | {EXEC} onetemplate create"#
        ))?;
        expect_words(&release.exec(&["onetemplate", "show", "utf8"])?, &["Málaga 東京"])
    })?;
    release.step("200 kB to OneFlow", |release| large_post(release))?;
    release.step("a chunked request to OneGate", |release| {
        chunked_put(release, hosts)
    })?;
    release.step("the status names a datastore with NFS_AUTO_ENABLE", |release| {
        let template = format!(
            "NAME=automount DS_MAD=fs TM_MAD=shared NFS_AUTO_ENABLE=YES NFS_AUTO_HOST={} NFS_AUTO_PATH=/srv",
            hosts.first.address
        );
        shell.run(&format!("echo {template} | {EXEC} onedatastore create"))?;
        until_every(POLL_INTERVAL, "the warning", POLL_TIMEOUT, || {
            let status = release.exec(&["onepod", "status"])?;
            expect_words(&status, &["automount", "NFS_AUTO_ENABLE"])
        })?;
        release.exec(&["onedatastore", "delete", "automount"]).map(drop)
    })?;
    release.step("a file below remotes/ reaches the hosts", |release| {
        let values = json!({
            "service": {"hypervisors": {"type": "NodePort"}},
            "hypervisors": {"onegateProxy": true},
            "files": {"/var/lib/one/remotes/etc/site.conf": {"content": "changed"}},
        });
        release.replace_pod(|release| release.upgrade(&values))?;
        until_every(POLL_INTERVAL, "the file", POLL_TIMEOUT, || {
            hosts.run("grep changed /var/tmp/one/etc/site.conf")
        })
    })?;
    release.step("a guest calls OneGate through its host's proxy", |release| {
        hosts.run(WITHOUT_BRIDGE_META)?;
        release.exec(&["onetemplate", "instantiate", "guest", "--name", "third"])?;
        let endpoint = &wait_for_guest(release, "third")?["TEMPLATE"]["CONTEXT"]["ONEGATE_ENDPOINT"];
        ensure!(
            endpoint == "http://169.254.16.9:5030",
            "ONEGATE_ENDPOINT is {endpoint}"
        );
        Ok(())
    })
}

/// The web server buffers large and chunked bodies in a temporary file.
fn large_post(release: &Release) -> Result<()> {
    let login = format!("oneadmin:{}", release.cluster.secret(PASSWORD.0, PASSWORD.1)?);
    let login = format!(
        "Basic {}",
        base64::engine::general_purpose::STANDARD.encode(login)
    );
    let service = json!({
        "name": "large",
        "description": "x".repeat(200_000),
        "roles": [{"name": "guest", "type": "vm", "template_id": 0}],
    });
    let forward = release.cluster.forward(FRONT_END, ONEFLOW_PORT)?;
    let headers = [("Authorization", login.as_str())];
    let answer = post_json(
        forward.address,
        "/service_template",
        &headers,
        &service.to_string(),
    )?;
    ensure!(
        answer.status == 201,
        "HTTP {}: {:.500}",
        answer.status,
        answer.body
    );
    Ok(())
}

fn chunked_put(release: &Release, hosts: &Hosts) -> Result<()> {
    hosts.first.run(&format!(
        r#"set -e
        guest={}
        eval "$(curl -fsS $guest/context.sh)"
        curl -fsS -X PUT -H 'Transfer-Encoding: chunked' -H "X-ONEGATE-VMID: $VMID" \
          -H "X-ONEGATE-TOKEN: $(curl -fsS $guest/token.txt)" -d CHUNKED=YES "$ONEGATE_ENDPOINT/vm""#,
        first_guest_url()
    ))?;
    let attributes = &show(release, "vm", "first")?["USER_TEMPLATE"];
    ensure!(attributes["CHUNKED"] == "YES", "{attributes}");
    Ok(())
}
