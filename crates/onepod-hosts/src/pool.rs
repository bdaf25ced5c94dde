//! Reads the hosts from oned.

use std::collections::BTreeMap;

use one_objects::host;
use one_objects::vm::DUMMY_DRIVER;
use one_xmlrpc::{Client, Object, Pool, fields};

use crate::check::names::Check;
use crate::{Host, HostState};

/// By their ids.
pub(crate) type Members = BTreeMap<i32, Member>;

/// A host, with what only the loop and the checks need.
#[derive(Debug, Clone)]
pub(crate) struct Member {
    pub(crate) host: Host,
    /// `IM_MAD`.
    pub(crate) monitoring_driver: String,
    /// `FENCE_IP`.
    pub(crate) bmc: Option<String>,
    /// `SKIP_CHECKS`.
    pub(crate) skipped: Vec<Check>,
    pub(crate) vms: Vec<i32>,
    /// In hundredths of a processor.
    pub(crate) free_cpu: f64,
    pub(crate) free_memory_kib: f64,
}

fields! {
    mod field {
        ID = "ID",
        NAME = "NAME",
        STATE = "STATE",
        CLUSTER_ID = "CLUSTER_ID",
        IM_MAD = "IM_MAD",
        VM_MAD = "VM_MAD",
        TOTAL_CPU = "HOST_SHARE/TOTAL_CPU",
        TOTAL_MEM = "HOST_SHARE/TOTAL_MEM",
        MAX_CPU = "HOST_SHARE/MAX_CPU",
        MAX_MEM = "HOST_SHARE/MAX_MEM",
        CPU_USAGE = "HOST_SHARE/CPU_USAGE",
        MEM_USAGE = "HOST_SHARE/MEM_USAGE",
        VM_ID = "VMS/ID",
        FENCE_IP = "TEMPLATE/FENCE_IP",
        SKIP_CHECKS = "TEMPLATE/SKIP_CHECKS",
    }
}

const HOSTS: Pool = Pool::hosts(field::PATHS);

pub async fn registered(client: &Client) -> Result<Vec<Host>, one_xmlrpc::Error> {
    let mut hosts = Vec::new();
    client
        .objects(&HOSTS, |object| hosts.extend(host(object)))
        .await?;
    Ok(hosts)
}

pub(crate) async fn members(client: &Client) -> Result<Members, one_xmlrpc::Error> {
    let mut members = Members::new();
    client
        .objects(&HOSTS, |object| {
            members.extend(Member::read(object).map(|member| (member.host.id, member)));
        })
        .await?;
    Ok(members)
}

/// Only the state of one host, which costs oned far less than its pool. A monitored host may have no data yet.
pub(crate) async fn state(client: &Client, id: i32) -> Result<HostState, one_xmlrpc::Error> {
    let state = client.host_document(id).await?.number("STATE");
    Ok(state.unwrap_or(host::State::Init).into())
}

impl Member {
    /// Whether it is a machine that no operator has set offline.
    pub(crate) fn is_managed(&self) -> bool {
        self.is_machine() && self.host.state != HostState::Offline
    }

    /// The dummy driver only pretends one.
    pub(crate) fn is_machine(&self) -> bool {
        self.host.driver_name != DUMMY_DRIVER
    }

    /// A restart of its agent resets its capacity.
    pub(crate) fn was_ever_monitored(&self) -> bool {
        self.host.cpus > 0 || !self.vms.is_empty()
    }

    fn read(object: &Object) -> Option<Self> {
        let number = |field| object.parse::<f64>(field).unwrap_or_default();
        let skipped = object.get(field::SKIP_CHECKS).unwrap_or_default().split(',');
        Some(Self {
            host: host(object)?,
            monitoring_driver: object.get(field::IM_MAD).unwrap_or_default().to_owned(),
            bmc: object.get(field::FENCE_IP).map(str::to_owned),
            skipped: skipped
                .filter_map(|name| clap::ValueEnum::from_str(name.trim(), true).ok())
                .collect(),
            vms: object
                .values()
                .filter(|(wanted, _)| *wanted == field::VM_ID)
                .filter_map(|(_, id)| id.parse().ok())
                .collect(),
            free_cpu: number(field::MAX_CPU) - number(field::CPU_USAGE),
            free_memory_kib: number(field::MAX_MEM) - number(field::MEM_USAGE),
        })
    }
}

fn host(object: &Object) -> Option<Host> {
    let cpus = object.parse::<u64>(field::TOTAL_CPU).unwrap_or(0) / 100;
    Some(Host {
        id: object.parse(field::ID)?,
        name: object.get(field::NAME)?.to_owned(),
        // The state can change before the first data arrive.
        state: match object.parse::<host::State>(field::STATE)?.into() {
            HostState::Monitored if cpus == 0 => HostState::Init,
            state => state,
        },
        cluster: object.parse(field::CLUSTER_ID)?,
        driver_name: object.get(field::VM_MAD)?.to_owned(),
        cpus,
        memory_kib: object.parse(field::TOTAL_MEM).unwrap_or(0),
    })
}

#[cfg(test)]
impl Member {
    /// A monitored host `kvm-ID` with one free processor and GiB.
    pub(crate) fn example(id: i32) -> Self {
        Self {
            host: Host {
                id,
                name: format!("kvm-{id}"),
                state: HostState::Monitored,
                cluster: 0,
                driver_name: "kvm".to_owned(),
                cpus: 1,
                memory_kib: 1 << 20,
            },
            monitoring_driver: "kvm".to_owned(),
            bmc: None,
            skipped: Vec::new(),
            vms: Vec::new(),
            free_cpu: 100.0,
            free_memory_kib: 1_048_576.0,
        }
    }
}
