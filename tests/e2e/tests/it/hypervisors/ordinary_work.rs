//! The status of a healthy cloud names no problem, during an hour of the tenants' work and after a planned restore.

use std::collections::BTreeMap;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, ensure};
use rand::prelude::*;
use support::wait::pause;

use super::cloud::{Cloud, State, Storage, TENANTS, TIMEOUT};
use super::restores::{Incident, restore};
use super::{setup, start_hosts};
use crate::cluster::{Cluster, until};
use crate::expect::expect_words;
use crate::release::{FRONT_END, Release, scenario};

const NETWORK: u8 = 7;
const HEALTHY: &str = "No problems found.";
const WORK_TIME: Duration = Duration::from_hours(1);
const ACTION_INTERVAL: Duration = Duration::from_mins(1);
const STATUS_INTERVAL: Duration = Duration::from_secs(10);

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages, long)),
    ignore = "needs real packages and TEST_LONG: `cargo xtask e2e --repository ADDRESS series_of_ordinary_work`"
)]
fn series_of_ordinary_work() -> Result<()> {
    scenario(series_of_ordinary_work, |release| {
        let hosts = start_hosts(release, NETWORK)?;
        let mut cloud = Cloud::new(&hosts, StdRng::seed_from_u64(1));
        release.step("install, back up and restore", |release| {
            setup::install(release, &hosts)?;
            cloud.add_network(release, "")?;
            cloud.add_guests(release)?;
            release.exec(&["onepod", "backup", "now"])?;
            restore(release, Incident::Mistake)?;
            until("all services", TIMEOUT, || {
                expect_words(&release.exec(&["onepod", "status"])?, &[HEALTHY])
            })
        })?;
        let (cluster, end) = (release.cluster.clone(), Instant::now() + WORK_TIME);
        let watcher = thread::spawn(move || count_first_findings(&cluster, end));
        while Instant::now() < end {
            act(release, &mut cloud)?;
            pause(ACTION_INTERVAL);
        }
        let mut findings = watcher
            .join()
            .map_err(|_| anyhow!("the watcher has panicked"))??;
        println!("{findings:?}");
        // On a busy machine, the command may not wait long enough for new counts, and says so.
        findings.retain(|line, _| !line.ends_with("Ask again."));
        ensure!(findings.keys().eq([HEALTHY]), "{findings:?}");
        Ok(())
    })
}

fn count_first_findings(cluster: &Cluster, end: Instant) -> Result<BTreeMap<String, u32>> {
    let mut counts = BTreeMap::new();
    while Instant::now() < end {
        let status = cluster
            .exec(FRONT_END, "opennebula", &["onepod", "status"])?
            .text();
        let finding = status.lines().nth(1).unwrap_or(&status).trim();
        *counts.entry(finding.to_owned()).or_insert_with(|| {
            println!("the status says: {finding}");
            0
        }) += 1;
        pause(STATUS_INTERVAL);
    }
    Ok(counts)
}

fn act(release: &Release, cloud: &mut Cloud<'_>) -> Result<()> {
    let [tenant, host, storage] = [(); 3].map(|()| cloud.random.random_range(0..2));
    let storage = [Storage::Local, Storage::Ceph][storage];
    let chosen = cloud.guests.keys().copied().choose(&mut cloud.random);
    let Some(id) = chosen.filter(|_| cloud.guests.len() >= 3) else {
        return cloud.create(release, TENANTS[tenant], storage, host, 0);
    };
    // A late report of its host can show a guest that was just powered off as running, until the next one.
    cloud.wait_for(release, id)?;
    match cloud.random.random_range(0..6) {
        _ if cloud.guests[&id].state != State::Running => cloud.bring(release, id, State::Running),
        0 => cloud.add_image(release, storage),
        1 => cloud.migrate(release, id),
        2 => cloud.bring(release, id, State::PoweredOff),
        3 => cloud.bring(release, id, State::Undeployed),
        4 => cloud.bring(release, id, State::Terminated),
        _ => release.exec(&["onepod", "backup", "now"]).map(drop),
    }
}
