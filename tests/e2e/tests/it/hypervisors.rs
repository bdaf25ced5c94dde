//! Scenarios with hypervisors: two hosts with systemd, sshd and libvirt, which `scripts/hypervisors` runs beside the cluster's node.

mod console;
mod distributions;
mod drivers;
mod firewall;
mod guest;
mod inspect;
mod joining;
mod moves;
mod restart;
mod restores;
mod tutorial;

use std::fs;

use anyhow::{Context as _, Result};
use support::hypervisors::{Host, Hosts, address};

use crate::release::Release;

fn start_hosts(release: &Release, network: u8) -> Result<Hosts> {
    Hosts::start(node(release)?, network)
}

/// A process of the node.
fn node(release: &Release) -> Result<u32> {
    let node = fs::read_to_string(release.helm.kubeconfig.with_file_name("pid"))
        .context("TEST_CLUSTER must be the kubeconfig of a running cluster/cluster")?;
    Ok(node.split_whitespace().next().unwrap_or_default().parse()?)
}
