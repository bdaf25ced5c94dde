//! The first host is cut off while its guests keep running. They start on other hosts only after its BMC has powered it off.

use std::fs;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Pod;

use super::guests::{RUNNING, booted, poll, wait_for};
use super::site::Site;
use crate::expect::expect_words;
use crate::release::Release;

const PAGE: &str = include_str!("../../../../../../docs/dead-hosts.md");
const GUESTS: [&str; 2] = ["ceph-guest", "shared-guest"];

pub(super) fn set_up(release: &Release, site: &Site<'_>) -> Result<()> {
    let first = &site.hosts.first.address;
    for guest in GUESTS {
        if booted(release, site, guest)?.host != *first {
            release.exec(&["onevm", "migrate", "--live", guest, first])?;
            wait_for(release, guest, RUNNING)?;
        }
    }
    let page = PAGE.replace(
        "192.0.2.22}",
        "192.0.2.22}\n    192.0.2.13: {FENCE_IP: 192.0.2.23}",
    );
    site.play(
        &page,
        "## Set up fencing",
        "BMC_USER=fence BMC_PASSWORD=bmc-password",
    )?;
    expect_words(
        &site.play(PAGE, "## Check the BMCs", "")?,
        &[".11: power is on", ".12: power is on", ".13: power is on"],
    )
}

pub(super) fn lose_first_host(release: &Release, site: &Site<'_>) -> Result<()> {
    let first = &site.hosts.first;
    let on_others = || {
        site.hosts
            .all()
            .skip(1)
            .map(|host| host.run("virsh list --name"))
            .collect::<Result<String>>()
    };
    let before = on_others()?;
    let expect_untouched = || {
        ensure!(!site.is_fenced(), "the host is fenced");
        ensure!(on_others()? == before, "a guest runs twice");
        Ok(())
    };

    // A failover to a front-end that cannot reach a healthy host.
    let active = release.active()?;
    release.cluster.delete::<Pod>(&active)?;
    first.run(&format!(
        "nft 'add table ip fault; add chain ip fault in {{ type filter hook input priority 0; }}
         add chain ip fault out {{ type filter hook output priority 0; }}
         add rule ip fault in ip saddr {gateway} drop; add rule ip fault out ip daddr != {gateway}/24 oifname br0 drop'",
        gateway = site.hosts.gateway()
    ))?;
    wait_for_status(site, "it is not silent for")?;
    ensure!(release.active()? != active, "the standby has not taken over");
    expect_untouched()?;

    fs::write(site.bmc().join("stuck"), "")?;
    first.run("nft add rule ip fault in tcp dport 22 tcp flags == syn drop")?;
    wait_for_status(site, "leaves the power on")?;
    expect_untouched()?;

    fs::remove_file(site.bmc().join("stuck"))?;
    wait_for_status(site, "Host 0 is fenced")?;
    ensure!(site.is_fenced(), "the host has power");
    GUESTS
        .iter()
        .try_for_each(|guest| booted(release, site, guest).map(drop))
}

fn wait_for_status(site: &Site<'_>, words: &str) -> Result<()> {
    poll("the status", || {
        expect_words(
            &site.play(PAGE, "## What happens when a host fails", "")?,
            &[words],
        )
    })
}
