//! Scenarios with hypervisors: two hosts with systemd, sshd and libvirt, which `scripts/hypervisors` runs beside the cluster's node.

mod cloud;
mod console;
mod disks;
mod distributions;
mod drivers;
mod firewall;
mod guest;
mod inspect;
mod joining;
mod moves;
mod ordinary_work;
mod ownership;
mod production;
mod restart;
mod restores;
mod setup;
mod shared_folder;
mod tenants;
mod tutorial;
mod upgrades;

use std::{env, fs};

use anyhow::{Context as _, Result};
use support::hypervisors::{Host, Hosts, address};

use crate::release::Release;

fn start_hosts(release: &Release, network: u8) -> Result<Hosts> {
    Hosts::start(node(release)?, network)
}

fn seed() -> Result<u64> {
    Ok(env::var("SERIES_SEED").map_or(Ok(1), |seed| seed.parse())?)
}

/// A process of the node.
fn node(release: &Release) -> Result<u32> {
    let node = fs::read_to_string(release.helm.kubeconfig.with_file_name("pid"))
        .context("TEST_CLUSTER must be the kubeconfig of a running cluster/cluster")?;
    Ok(node.split_whitespace().next().unwrap_or_default().parse()?)
}
