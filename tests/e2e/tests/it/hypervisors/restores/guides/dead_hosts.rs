//! The first host is cut off while its guests keep running. They start on the second host only after its BMC has powered it off.

use std::fs;
use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use serde_json::json;
use support::wait::until_every;

use super::{GUESTS, POLL_INTERVAL, RUNNING, Reader, host_of, wait_for};
use crate::expect::expect_words;
use crate::release::Release;

const PAGE: &str = include_str!("../../../../../../../docs/dead-hosts.md");
const TIMEOUT: Duration = Duration::from_mins(5);

pub(super) fn steps(release: &mut Release, reader: &Reader<'_>) -> Result<()> {
    let first = &reader.hosts.first;
    let bmc = reader.hosts.folder.path().join("bmc-1");
    let markers = || {
        GUESTS
            .iter()
            .map(|(_, disk)| reader.marker(disk))
            .collect::<Result<Vec<_>>>()
    };
    let before = markers()?;
    let expect_untouched = || {
        ensure!(!bmc.join("off").exists(), "the host is fenced");
        let guests = reader.hosts.second.run("virsh list --name")?;
        ensure!(guests.trim().is_empty(), "{guests} run twice");
        Ok(())
    };
    release.step("set up fencing", |release| set_up(release, reader))?;
    release.step("a failover to a front-end that cannot reach a healthy host", |release| {
        reader.shell.run("helm upgrade opennebula $CHART --namespace opennebula --reset-then-reuse-values --set replicas=2 --wait --timeout 10m")?;
        release.values["replicas"] = json!(2);
        release.wait_ready()?;
        let active = release.active()?;
        release.cluster.delete::<Pod>(&active)?;
        first.run(&format!(
            "nft 'add table ip fault; add chain ip fault in {{ type filter hook input priority 0; }}
             add chain ip fault out {{ type filter hook output priority 0; }}
             add rule ip fault in ip saddr {} drop; add rule ip fault out ip daddr != 10.215.0.0/16 oifname br0 drop'",
            reader.hosts.gateway()
        ))?;
        wait_for_status(reader, "it is not silent for")?;
        ensure!(release.active()? != active, "the standby has not taken over");
        expect_untouched()
    })?;
    release.step("a BMC that leaves the power on", |_| {
        fs::write(bmc.join("stuck"), "")?;
        first.run("nft add rule ip fault in tcp dport 22 tcp flags == syn drop")?;
        wait_for_status(reader, "leaves the power on")?;
        expect_untouched()
    })?;
    release.step("the guests start on the other host", |release| {
        fs::remove_file(bmc.join("stuck"))?;
        wait_for_status(reader, "Host 0 is fenced")?;
        for (storage, _) in GUESTS {
            ensure!(host_of(&wait_for(release, &format!("{storage}-guest"), RUNNING)?) == "1");
        }
        expect_words(
            &reader.hosts.second.run("virsh list --name")?,
            &["one-0", "one-1"],
        )?;
        ensure!(bmc.join("off").exists() && markers()? == before);
        Ok(())
    })
}

fn set_up(release: &Release, reader: &Reader<'_>) -> Result<()> {
    for (storage, _) in GUESTS {
        let guest = format!("{storage}-guest");
        if host_of(&wait_for(release, &guest, RUNNING)?) != "0" {
            release.exec(&["onevm", "migrate", "--live", &guest, "0"])?;
            wait_for(release, &guest, RUNNING)?;
        }
    }
    reader.play(
        PAGE,
        "## Set up fencing",
        "BMC_USER=fence BMC_PASSWORD=bmc-password",
    )?;
    expect_words(
        &reader.play(PAGE, "## Check the BMCs", "")?,
        &[".11: power is on", ".12: power is on"],
    )
}

fn wait_for_status(reader: &Reader<'_>, words: &str) -> Result<()> {
    until_every(POLL_INTERVAL, "the status", TIMEOUT, || {
        expect_words(
            &reader.play(PAGE, "## What happens when a host fails", "")?,
            &[words],
        )
    })
}
