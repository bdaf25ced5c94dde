//! After a backup, persistent images pass from one guest to another, and guests move to a new host. Then the database and the front-end's
//! volume are lost. The operator does only what `onepod recover` prints, and the owners start and terminate their guests in a drawn order.
//! No marker may be lost, and no disk may have two domains. `SERIES_SEED` selects the series.

use std::collections::BTreeSet;
use std::thread;

use anyhow::{Context as _, Result, anyhow, ensure};
use rand::prelude::*;
use support::opennebula::Value::Int;

use self::machine::{Machine, Place};
use self::story::Story;
use super::site::{self, Site};
use super::vm::State;
use super::{Incident, expect_consistent_database, operator, restore};
use crate::hypervisors::{seed, start_hosts};
use crate::release::{Release, scenario};

mod machine;
mod story;

const NETWORK: u8 = 13;

/// Prints the file or the volume of each disk of each domain.
const OPEN_DISKS: &str = "for domain in $(virsh list --name); do virsh --quiet domblklist $domain; done |
    while read -r _ source; do realpath -eq $source || echo $source; done";

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn every_disk_keeps_one_writer() -> Result<()> {
    scenario(every_disk_keeps_one_writer, |release| {
        let seed = seed()?;
        play(release, &mut StdRng::seed_from_u64(seed)).with_context(|| format!("seed {seed}"))
    })
}

fn play(release: &mut Release, random: &mut StdRng) -> Result<()> {
    let hosts = &start_hosts(release, NETWORK)?;
    let add_host = ["onepod", "host", "add", &hosts.first.address, "--driver", "qemu"];
    let mut stories = story::draw(random);
    release.step("install", |release| {
        site::install(release, hosts)?;
        release.call("one.host.delete", &[Int(0)]).map(drop)
    })?;
    release.step("work before the backup", |release| {
        each(&mut stories, |story| story.before_backup(Site { release, hosts }))?;
        release.exec(&["onepod", "backup", "now"]).map(drop)
    })?;
    release.step("work after the backup, also on a new host", |release| {
        release.exec(&add_host)?;
        each(&mut stories, |story| story.after_backup(Site { release, hosts }))
    })?;
    release.step("restore", |release| restore(release, Incident::BothVolumesLost))?;
    release.step("the printed steps", |release| {
        if operator::is_told_to_register_hosts(release)? {
            release.exec(&add_host)?;
        }
        operator::follow_advice(release)?;
        operator::expect_no_step(release)?;
        expect_consistent_database(release)
    })?;
    let mut machines: Vec<&mut Machine> = stories.iter_mut().flat_map(Story::machines).collect();
    let terminated: Vec<_> = machines
        .extract_if(.., |machine| machine.state == State::Done)
        .collect();
    machines.shuffle(random);
    release.step("the owners start their guests", |release| {
        let site = Site { release, hosts };
        for machine in &mut machines {
            machine.expect_recovered(site)?;
            machine.start(site, *[Place::Old, Place::New].choose(random).context("no host")?)?;
            expect_one_domain_for_each_disk(site)?;
        }
        machines
            .iter()
            .try_for_each(|machine| machine.expect_markers(site))
    })?;
    machines.shuffle(random);
    release.step("the owners terminate their guests", |release| {
        let site = Site { release, hosts };
        for machine in terminated {
            machine.terminate_if_back(site)?;
        }
        while let Some(machine) = machines.pop() {
            machine.bring(site, State::Done)?;
            machines.iter().try_for_each(|other| other.expect_markers(site))?;
        }
        Ok(())
    })?;
    release.step("the persistent images have their markers", |release| {
        let site = Site { release, hosts };
        stories.iter().try_for_each(|story| story.expect_image(site))
    })
}

/// Lets the stories happen at the same time.
fn each(stories: &mut [Story], work: impl Fn(&mut Story) -> Result<()> + Sync) -> Result<()> {
    thread::scope(|scope| {
        let (work, mut threads) = (&work, Vec::new());
        for story in stories {
            threads.push(scope.spawn(move || work(story).with_context(|| story.to_string())));
        }
        for thread in threads {
            thread.join().map_err(|_| anyhow!("a story has panicked"))??;
        }
        Ok(())
    })
}

fn expect_one_domain_for_each_disk(site: Site<'_>) -> Result<()> {
    let mut open = BTreeSet::new();
    for host in site.hosts.all() {
        for disk in host.run(OPEN_DISKS)?.lines() {
            ensure!(open.insert(disk.to_owned()), "two domains have {disk}");
        }
    }
    Ok(())
}
