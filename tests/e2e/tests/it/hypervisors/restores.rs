//! Two tenants work on two libvirt hosts, on local disks and on Ceph, between backups and restores. After each step, every guest's
//! marker is on its own disk and on no other, and no address is used twice. `SERIES_SEED` selects another series.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use rand::prelude::*;
use serde_json::{Value, json};
use support::random::word;

use super::cloud::{self, Cloud, State, Storage, TENANTS, TIMEOUT};
use super::{seed, setup, start_hosts};
use crate::cluster::until;
use crate::data;
use crate::expect::{expect_failure, expect_words};
use crate::release::{FRONT_END, Release, scenario};
use crate::shell::Shell;

mod series;

const PAGE: &str = include_str!("../../../../../docs/restored-guests.md");
const NETWORK: u8 = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Incident {
    DatabaseLost,
    DatabaseLostAndHostCutOff,
    Mistake,
    BothVolumesLost,
}

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn guests_outlive_restores() -> Result<()> {
    scenario(guests_outlive_restores, |release| {
        let hosts = start_hosts(release, NETWORK)?;
        let seed = seed()?;
        let mut cloud = Cloud::new(&hosts, StdRng::seed_from_u64(seed));
        release.step("install", |release| setup::install(release, &hosts))?;
        release.step("the first guests", |release| {
            cloud.add_network(release, "")?;
            cloud.add_guests(release)
        })?;
        for incident in [
            Incident::DatabaseLostAndHostCutOff,
            Incident::Mistake,
            Incident::BothVolumesLost,
        ] {
            round(release, &mut cloud, incident).with_context(|| format!("{incident:?} of seed {seed}"))?;
        }
        release.step(
            "a guest boots on a new VXLAN with a new security group",
            |release| {
                let group = cloud::add_security_group(release)?;
                cloud.add_network(
                    release,
                    &format!("VN_MAD=vxlan\nPHYDEV=br0\nAUTOMATIC_VLAN_ID=YES\nSECURITY_GROUPS={group}"),
                )?;
                cloud.create(release, TENANTS[0], Storage::Local, 0, cloud.networks.len() - 1)?;
                expect_words(
                    &hosts.first.run("ipset list -name; ip -details link")?,
                    &[&format!("-{group}-i-tcp-n-inet"), "vxlan id"],
                )
            },
        )
    })
}

fn round(release: &mut Release, cloud: &mut Cloud<'_>, incident: Incident) -> Result<()> {
    release.exec(&["onepod", "backup", "now"])?;
    let before = cloud.guests.clone();
    let networks = cloud.networks.len();
    let moved = *before.keys().choose(&mut cloud.random).context("no guest")?;
    release.step("work after the backup", |release| {
        work(release, cloud, moved, incident)
    })?;
    let first = &cloud.hosts.first;
    if incident == Incident::DatabaseLostAndHostCutOff {
        first.run(&format!(
            "nft 'add table ip fault; add chain ip fault block {{ type filter hook input priority 0; }}
             add rule ip fault block ip saddr {} drop'",
            cloud.hosts.gateway()
        ))?;
    }
    release.step(&format!("restore after {incident:?}"), |release| {
        restore(release, incident)
    })?;
    release.step("new guests harm no others", |release| {
        cloud.add_guests(release)?;
        expect_failure(cloud.act(release, moved, "resume"), &["Not authorized"])
    })?;
    if incident == Incident::DatabaseLostAndHostCutOff {
        ensure!(release.status()?["guests"]["silent_hosts"] == 1);
        first.run("nft delete table ip fault")?;
    }
    release.step("the owners get their guests back", |release| {
        let report = until("the examination of all hosts", TIMEOUT, || {
            let guests = release.status()?["guests"].take();
            ensure!(guests["silent_hosts"] == 0, "{guests}");
            Ok(guests)
        })?;
        println!("{}", Shell::new(release)?.play(PAGE, "## 1. See what differs")?);
        ensure!(ids(&report["moved"]).contains(&moved), "{report}");
        let terminated = before.keys().copied().filter(|id| !cloud.guests.contains_key(id));
        ensure!(ids(&report["missing"]) == terminated.collect(), "{report}");
        cloud.add_networks_again(release, networks)?;
        repair(release, cloud, &report)
    })
}

fn work(release: &Release, cloud: &mut Cloud<'_>, moved: i64, incident: Incident) -> Result<()> {
    cloud.add_network(release, "")?;
    cloud.add_image(release, Storage::Ceph)?;
    let mut networks = [0, 0, cloud.networks.len() - 1];
    networks.shuffle(&mut cloud.random);
    for (storage, network) in [Storage::Ceph, Storage::Local, Storage::Local]
        .into_iter()
        .zip(networks)
    {
        let [tenant, host] = [(); 2].map(|()| cloud.random.random_range(0..2));
        cloud.create(release, TENANTS[tenant], storage, host, network)?;
    }
    cloud.migrate(release, moved)?;
    let mut others: Vec<i64> = cloud.guests.keys().copied().filter(|id| *id != moved).collect();
    others.shuffle(&mut cloud.random);
    // The local disk of an undeployed guest would be lost with the front-end's volume.
    let third = if incident == Incident::BothVolumesLost {
        State::Terminated
    } else {
        State::Undeployed
    };
    others
        .into_iter()
        .zip([State::Terminated, State::PoweredOff, third])
        .try_for_each(|(id, state)| cloud.bring(release, id, state))
}

/// The values name no Secret with the repository's password.
pub(super) fn restore(release: &mut Release, incident: Incident) -> Result<()> {
    let volumes = [
        ("opennebula-mariadb-data", "opennebula-mariadb-0"),
        ("opennebula-data", FRONT_END),
    ];
    let (lost, overwrite) = match incident {
        Incident::Mistake => (&volumes[..0], "opennebula"),
        Incident::DatabaseLost | Incident::DatabaseLostAndHostCutOff => (&volumes[..1], ""),
        Incident::BothVolumesLost => (&volumes[..], ""),
    };
    release.replace_pod(|release| {
        for (claim, pod) in lost.iter().rev() {
            data::lose(release, claim, pod)?;
        }
        release.upgrade(&json!({"restore": {"snapshot": "latest", "overwrite": overwrite, "token": word(8)}}))
    })
}

/// Runs the commands of the page. Then the owners stop and start each adopted guest, which must keep its disk and its address.
fn repair(release: &Release, cloud: &mut Cloud<'_>, report: &Value) -> Result<()> {
    println!("{}", Shell::new(release)?.play(PAGE, "## 2. Repair")?);
    let adopted = &ids(&report["unknown"]) | &ids(&report["moved"]);
    expect_words(
        &release.exec(&["onepod", "recover", "guests"])?,
        &["No guest differs"],
    )?;
    expect_consistent_database(release)?;
    cloud.check(release)?;
    for (id, guest) in cloud.guests.clone() {
        cloud.wait_for(release, id)?;
        if guest.state == State::Running && adopted.contains(&id) {
            cloud.bring(release, id, State::PoweredOff)?;
        }
        cloud.bring(release, id, State::Running)?;
    }
    Ok(())
}

fn expect_consistent_database(release: &Release) -> Result<()> {
    expect_words(&database_errors(release)?, &["Total errors found: 0"])
}

fn database_errors(release: &Release) -> Result<String> {
    release.exec(&["sh", "-c", "onedb fsck --dry || true"])
}

fn ids(list: &Value) -> BTreeSet<i64> {
    list.as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_i64)
        .collect()
}
