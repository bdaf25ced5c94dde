//! The metrics of virtual machines. Names, labels and units are those of OpenNebula's exporter (`src/oneprometheus`, 7.4.0), except
//! `onepod_vm_info`.

use std::fmt::Write as _;

use one_xmlrpc::{Object, Pool};
use onepod_settings::VmLabel;

use super::backups::Backups;
use super::pools::PoolMetrics;
use super::text::{Gauge, MIB, Sample, Table, number, quoted};

/// The number of a label's value among the wanted ones.
fn wanted(label: VmLabel) -> usize {
    match label {
        VmLabel::Name => 12,
        VmLabel::User => 13,
        VmLabel::Group => 14,
        VmLabel::Host => 15,
    }
}

pub(super) struct VirtualMachines<'a> {
    table: Table,
    disk_size: Gauge,
    info: Gauge,
    labels: &'a [VmLabel],
    /// `None` without a datastore for backups.
    backups: Option<Backups>,
}

impl<'a> VirtualMachines<'a> {
    pub(super) fn new(labels: &'a [VmLabel], backups: Option<Backups>) -> Self {
        use Sample::{Count, Decimal, Number, NumberOr};
        Self {
            table: Table::new(vec![
                (
                    Gauge::new("opennebula_vm_host_id", "Host ID where the VM is allocated"),
                    NumberOr(6, -1.0),
                ),
                (
                    Gauge::new(
                        "opennebula_vm_state",
                        "VM state 0:init 1:pending 2:hold 3:active 4:stopped 5:suspended 6:done 8:poweroff 9:undeployed 10:cloning",
                    ),
                    Number(1, 1.0),
                ),
                (
                    Gauge::new(
                        "opennebula_vm_lcm_state",
                        "VM LCM state, only relevant for state 3 (active)",
                    ),
                    Number(2, 1.0),
                ),
                (
                    Gauge::new("opennebula_vm_mem_total_bytes", "Total memory capacity"),
                    Number(3, MIB),
                ),
                (
                    Gauge::new(
                        "opennebula_vm_cpu_ratio",
                        "Total CPU capacity requested by the VM",
                    ),
                    Decimal(4),
                ),
                (
                    Gauge::new("opennebula_vm_cpu_vcpus", "Total number of virtual CPUs"),
                    NumberOr(5, 1.0),
                ),
                (
                    Gauge::new("opennebula_vm_disks", "Total number of disks"),
                    Count(&[7]),
                ),
                (
                    Gauge::new("opennebula_vm_nics", "Total number of network interfaces"),
                    Count(&[10, 11]),
                ),
            ]),
            disk_size: Gauge::new("opennebula_vm_disk_size_bytes", "Size of the VM disk"),
            info: Gauge::new("onepod_vm_info", "Always 1, with the chosen labels"),
            labels,
            backups,
        }
    }

    /// The metrics, and the machines whose backups are wanted.
    pub(super) fn end(self) -> (Vec<Gauge>, Option<Backups>) {
        let mut gauges = self
            .table
            .end("opennebula_vm_total", "Total number of VMs defined in OpenNebula");
        gauges.extend([self.disk_size, self.info]);
        (gauges, self.backups)
    }
}

impl PoolMetrics for VirtualMachines<'_> {
    const POOL: Pool = Pool {
        method: "one.vmpool.info",
        // Any but DONE.
        state: Some(-1),
        has_pages: true,
        element: "VM",
        wanted: &[
            "ID",
            "STATE",
            "LCM_STATE",
            "TEMPLATE/MEMORY",
            "TEMPLATE/CPU",
            "TEMPLATE/VCPU",
            "HISTORY_RECORDS/HISTORY/HID",
            "TEMPLATE/DISK",
            "TEMPLATE/DISK/DISK_ID",
            "TEMPLATE/DISK/SIZE",
            "TEMPLATE/NIC",
            "TEMPLATE/PCI/NIC_ID",
            "NAME",
            "UNAME",
            "GNAME",
            "HISTORY_RECORDS/HISTORY/HOSTNAME",
            "USER_TEMPLATE/ERROR",
        ],
    };

    fn add(&mut self, vm: &Object) {
        let id = vm.get(0).unwrap_or_default();
        let mut labels = format!("one_vm_id=\"{id}\"");
        self.table.add(&labels, vm);
        let mut disk = "";
        for (wanted, value) in vm.values() {
            match wanted {
                8 => disk = value,
                9 => {
                    if let Some(size) = number(Some(value), MIB) {
                        self.disk_size.add(format!("{labels},disk_id=\"{disk}\""), size);
                    }
                }
                _ => {}
            }
        }
        if let Some(backups) = &mut self.backups {
            backups.expect(id, vm.get(12).unwrap_or_default(), vm.get(16));
        }
        if !self.labels.is_empty() {
            for &label in self.labels {
                let value = quoted(vm.get(wanted(label)).unwrap_or_default());
                let _ = write!(labels, ",{}=\"{value}\"", label.name());
            }
            self.info.add(labels, 1.0);
        }
    }
}
