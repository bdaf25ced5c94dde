//! The metrics of hosts, datastores and networks. Names, labels and units are those of OpenNebula's exporter (`src/oneprometheus`, 7.4.0).

use std::collections::BTreeSet;

use one_objects::datastore::Type;
use one_xmlrpc::{Object, Pool, fields};

use super::text::{Gauge, KIB, MIB, Sample, Table, quoted};

/// What metrics need of the objects of a pool.
pub(crate) trait PoolMetrics: Send {
    /// The first of the wanted values is the object's number.
    const POOL: Pool;

    fn add(&mut self, object: &Object);
}

pub(crate) struct Hosts(Table);

impl Default for Hosts {
    fn default() -> Self {
        use Sample::{Count, Number};
        Self(Table::new(vec![
            (
                Gauge::new(
                    "opennebula_host_state",
                    "Host state 0:init 2:monitored 3:error 4:disabled 8:offline",
                ),
                Number(host::STATE, 1.0),
            ),
            (
                Gauge::new("opennebula_host_mem_total_bytes", "Total memory capacity"),
                Number(host::TOTAL_MEM, KIB),
            ),
            (
                Gauge::new(
                    "opennebula_host_mem_maximum_bytes",
                    "Total memory capacity considering overcommitment",
                ),
                Number(host::MAX_MEM, KIB),
            ),
            (
                Gauge::new(
                    "opennebula_host_mem_usage_bytes",
                    "Total memory capacity allocated to VMs",
                ),
                Number(host::MEM_USAGE, KIB),
            ),
            (
                Gauge::new("opennebula_host_cpu_total_ratio", "Total CPU capacity"),
                Number(host::TOTAL_CPU, 1.0),
            ),
            (
                Gauge::new(
                    "opennebula_host_cpu_maximum_ratio",
                    "Total CPU capacity considering overcommitment",
                ),
                Number(host::MAX_CPU, 1.0),
            ),
            (
                Gauge::new(
                    "opennebula_host_cpu_usage_ratio",
                    "Total CPU capacity allocated to VMs",
                ),
                Number(host::CPU_USAGE, 1.0),
            ),
            (
                Gauge::new("opennebula_host_vms", "Number of VMs allocated to the host"),
                Count(&[host::VM_ID]),
            ),
        ]))
    }
}

fields! {
    mod host {
        ID = "ID",
        STATE = "STATE",
        TOTAL_MEM = "HOST_SHARE/TOTAL_MEM",
        MAX_MEM = "HOST_SHARE/MAX_MEM",
        MEM_USAGE = "HOST_SHARE/MEM_USAGE",
        TOTAL_CPU = "HOST_SHARE/TOTAL_CPU",
        MAX_CPU = "HOST_SHARE/MAX_CPU",
        CPU_USAGE = "HOST_SHARE/CPU_USAGE",
        VM_ID = "VMS/ID",
    }
}

impl PoolMetrics for Hosts {
    const POOL: Pool = Pool::hosts(host::PATHS);

    fn add(&mut self, host: &Object) {
        let labels = format!("one_host_id=\"{}\"", host.get(host::ID).unwrap_or_default());
        self.0.add(&labels, host);
    }
}

impl Hosts {
    pub(super) fn end(self) -> Vec<Gauge> {
        self.0.end(
            "opennebula_host_total",
            "Total number of hosts defined in OpenNebula",
        )
    }
}

pub(crate) struct Datastores {
    table: Table,
    has_backups: bool,
}

impl Default for Datastores {
    fn default() -> Self {
        use Sample::{Count, Number};
        let table = Table::new(vec![
            (
                Gauge::new(
                    "opennebula_datastore_total_bytes",
                    "Total capacity of the datastore",
                ),
                Number(datastore::TOTAL_MB, MIB),
            ),
            (
                Gauge::new(
                    "opennebula_datastore_used_bytes",
                    "Capacity being used in the datastore",
                ),
                Number(datastore::USED_MB, MIB),
            ),
            (
                Gauge::new(
                    "opennebula_datastore_free_bytes",
                    "Available capacity in the datastore",
                ),
                Number(datastore::FREE_MB, MIB),
            ),
            (
                Gauge::new(
                    "opennebula_datastore_images",
                    "Number of images stored in the datastore",
                ),
                Count(&[datastore::IMAGE_ID]),
            ),
        ]);
        Self {
            table,
            has_backups: false,
        }
    }
}

fields! {
    mod datastore {
        ID = "ID",
        NAME = "NAME",
        TYPE = "TYPE",
        TOTAL_MB = "TOTAL_MB",
        USED_MB = "USED_MB",
        FREE_MB = "FREE_MB",
        IMAGE_ID = "IMAGES/ID",
    }
}

impl PoolMetrics for Datastores {
    const POOL: Pool = Pool::datastores(datastore::PATHS);

    fn add(&mut self, datastore: &Object) {
        let kind = datastore.parse(datastore::TYPE);
        self.has_backups |= kind == Some(Type::Backup);
        let labels = format!(
            "one_datastore_id=\"{}\",one_datastore_type=\"{}\",one_datastore_name=\"{}\"",
            datastore.get(datastore::ID).unwrap_or_default(),
            kind.and_then(Type::name).unwrap_or("UNKNOWN"),
            quoted(datastore.get(datastore::NAME).unwrap_or_default())
        );
        self.table.add(&labels, datastore);
    }
}

impl Datastores {
    /// Whether there is a datastore for backups.
    pub(super) fn has_backups(&self) -> bool {
        self.has_backups
    }

    pub(super) fn end(self) -> Vec<Gauge> {
        self.table.end(
            "opennebula_datastore_total",
            "Total number of datastores defined in OpenNebula",
        )
    }
}

pub(crate) struct Networks {
    free: Gauge,
    /// The ids of those with a range that has less than a tenth left. A range of a few addresses is meant to be full.
    pub(crate) nearly_full: BTreeSet<i32>,
}

impl Default for Networks {
    fn default() -> Self {
        Self {
            free: Gauge::new(
                "opennebula_vnet_free_lease_ratio",
                "Fraction of free leases in each VNet Address Range",
            ),
            nearly_full: BTreeSet::new(),
        }
    }
}

/// An address range while its values are read.
#[derive(Default)]
struct Range<'a> {
    id: &'a str,
    size: f64,
    used: Option<f64>,
    /// Pairs of an address and its user.
    allocated: usize,
}

fields! {
    mod network {
        ID = "ID",
        NAME = "NAME",
        AR = "AR_POOL/AR",
        AR_ID = "AR_POOL/AR/AR_ID",
        SIZE = "AR_POOL/AR/SIZE",
        USED_LEASES = "AR_POOL/AR/USED_LEASES",
        ALLOCATED = "AR_POOL/AR/ALLOCATED",
    }
}

impl PoolMetrics for Networks {
    const POOL: Pool = Pool::networks(network::PATHS);

    fn add(&mut self, network: &Object) {
        let mut ranges: Vec<Range<'_>> = Vec::new();
        for (wanted, value) in network.values() {
            match (wanted, ranges.last_mut()) {
                (network::AR, _) => ranges.push(Range::default()),
                (network::AR_ID, Some(range)) => range.id = value,
                (network::SIZE, Some(range)) => range.size = value.parse().unwrap_or_default(),
                (network::USED_LEASES, Some(range)) => range.used = value.parse().ok(),
                (network::ALLOCATED, Some(range)) => range.allocated = value.split_whitespace().count() / 2,
                _ => {}
            }
        }
        for range in ranges.iter().filter(|range| range.size > 0.0) {
            let allocated = u32::try_from(range.allocated).unwrap_or(u32::MAX);
            let used = range.used.unwrap_or_else(|| f64::from(allocated));
            let labels = format!(
                "vnet_id=\"{}\",vnet_name=\"{}\",ar_id=\"{}\"",
                network.get(network::ID).unwrap_or_default(),
                quoted(network.get(network::NAME).unwrap_or_default()),
                range.id
            );
            let free = ((range.size - used) / range.size).clamp(0.0, 1.0);
            self.free.add(labels, (free * 100.0).round() / 100.0);
            if free < 0.1 && range.size > 10.0 {
                self.nearly_full.extend(network.parse::<i32>(network::ID));
            }
        }
    }
}

impl Networks {
    pub(super) fn end(self) -> Vec<Gauge> {
        vec![self.free]
    }
}
