//! The folders and machines with which a move of this cloud has to do.

use std::net::IpAddr;
use std::path::PathBuf;

use one_objects::host;
use one_xmlrpc::Element;
use onepod_os::error::BoxError;
use serde::{Deserialize, Serialize};

use super::findings::{datastores, hosts};
use super::machine::Machine;
use super::tables::Tables;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Plan {
    /// The folders of the datastores that are copied.
    pub folders: Vec<PathBuf>,
    /// The hosts that OpenNebula reaches with ssh, without those that are offline.
    pub hosts: Vec<Hypervisor>,
    /// The other servers of a Raft cluster.
    pub servers: Vec<Peer>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Hypervisor {
    pub id: i32,
    pub is_disabled: bool,
    pub machine: Peer,
}

/// A machine as the old front-end knows it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Peer {
    pub name: String,
    /// From the old machine's `/etc/hosts`.
    pub address: Option<IpAddr>,
}

pub(super) async fn read(machine: &Machine, tables: &Tables) -> Result<Plan, BoxError> {
    let peer = |name: &str| Peer {
        name: name.to_owned(),
        address: machine.hosts.get(&name.to_lowercase()).copied(),
    };
    let mut plan = Plan {
        folders: datastores::to_copy(machine, tables).await?,
        ..Plan::default()
    };
    let add_host = |id, host: &Element| {
        let state = host.number("STATE");
        if hosts::is_reached_with_ssh(host) && state != Some(host::State::Offline) {
            plan.hosts.push(Hypervisor {
                id,
                is_disabled: state == Some(host::State::Disabled),
                machine: peer(host.text_at("NAME")),
            });
        }
    };
    tables.each("host_pool", add_host).await?;
    let Some(raft) = machine.raft else {
        return Ok(plan);
    };
    let add_servers = |id, zone: &Element| {
        let servers = zone.children_at("SERVER_POOL").iter();
        let others = servers.filter(|server| id == raft.zone && server.number("ID") != Some(raft.server));
        plan.servers
            .extend(others.map(|server| peer(host_in(server.text_at("ENDPOINT")))));
    };
    tables.each("zone_pool", add_servers).await?;
    Ok(plan)
}

fn host_in(url: &str) -> &str {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let host = match rest.strip_prefix('[') {
        Some(ipv6) => ipv6.split(']').next(),
        None => rest.split([':', '/']).next(),
    };
    host.unwrap_or_default()
}

#[test]
fn an_endpoint_names_its_host() {
    assert_eq!(host_in("http://one-2.example.org:2633/RPC2"), "one-2.example.org");
    assert_eq!(host_in("https://[2001:db8::2]/RPC2"), "2001:db8::2");
}
