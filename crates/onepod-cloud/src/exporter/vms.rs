//! The metrics of virtual machines. Names, labels and units are those of OpenNebula's exporter (`src/oneprometheus`, 7.4.0), except
//! `onepod_vm_info`.

use std::fmt::Write as _;

use one_xmlrpc::{Object, Pool, fields};
use onepod_settings::VmLabel;

use super::backups::Backups;
use super::pools::PoolMetrics;
use super::text::{Gauge, MIB, Sample, Table, number, quoted};

/// The number of a label's value among the wanted ones.
fn wanted(label: VmLabel) -> usize {
    match label {
        VmLabel::Name => vm::NAME,
        VmLabel::User => vm::UNAME,
        VmLabel::Group => vm::GNAME,
        VmLabel::Host => vm::HOSTNAME,
    }
}

pub(crate) struct VirtualMachines<'a> {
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
                    NumberOr(vm::HID, -1.0),
                ),
                (
                    Gauge::new(
                        "opennebula_vm_state",
                        "VM state 0:init 1:pending 2:hold 3:active 4:stopped 5:suspended 6:done 8:poweroff 9:undeployed 10:cloning",
                    ),
                    Number(vm::STATE, 1.0),
                ),
                (
                    Gauge::new(
                        "opennebula_vm_lcm_state",
                        "VM LCM state, only relevant for state 3 (active)",
                    ),
                    Number(vm::LCM_STATE, 1.0),
                ),
                (
                    Gauge::new("opennebula_vm_mem_total_bytes", "Total memory capacity"),
                    Number(vm::MEMORY, MIB),
                ),
                (
                    Gauge::new(
                        "opennebula_vm_cpu_ratio",
                        "Total CPU capacity requested by the VM",
                    ),
                    Decimal(vm::CPU),
                ),
                (
                    Gauge::new("opennebula_vm_cpu_vcpus", "Total number of virtual CPUs"),
                    NumberOr(vm::VCPU, 1.0),
                ),
                (
                    Gauge::new("opennebula_vm_disks", "Total number of disks"),
                    Count(&[vm::DISK]),
                ),
                (
                    Gauge::new("opennebula_vm_nics", "Total number of network interfaces"),
                    Count(&[vm::NIC, vm::PCI_NIC_ID]),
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

fields! {
    mod vm {
        ID = "ID",
        STATE = "STATE",
        LCM_STATE = "LCM_STATE",
        MEMORY = "TEMPLATE/MEMORY",
        CPU = "TEMPLATE/CPU",
        VCPU = "TEMPLATE/VCPU",
        HID = "HISTORY_RECORDS/HISTORY/HID",
        DISK = "TEMPLATE/DISK",
        DISK_ID = "TEMPLATE/DISK/DISK_ID",
        DISK_SIZE = "TEMPLATE/DISK/SIZE",
        NIC = "TEMPLATE/NIC",
        PCI_NIC_ID = "TEMPLATE/PCI/NIC_ID",
        NAME = "NAME",
        UNAME = "UNAME",
        GNAME = "GNAME",
        HOSTNAME = "HISTORY_RECORDS/HISTORY/HOSTNAME",
        ERROR = "USER_TEMPLATE/ERROR",
    }
}

impl PoolMetrics for VirtualMachines<'_> {
    const POOL: Pool = Pool::vms(vm::PATHS);

    fn add(&mut self, vm: &Object) {
        let id = vm.get(vm::ID).unwrap_or_default();
        let mut labels = format!("one_vm_id=\"{id}\"");
        self.table.add(&labels, vm);
        let mut disk = "";
        for (wanted, value) in vm.values() {
            match wanted {
                vm::DISK_ID => disk = value,
                vm::DISK_SIZE => {
                    if let Some(size) = number(Some(value), MIB) {
                        self.disk_size.add(format!("{labels},disk_id=\"{disk}\""), size);
                    }
                }
                _ => {}
            }
        }
        if let Some(backups) = &mut self.backups {
            backups.expect(id, vm.get(vm::NAME).unwrap_or_default(), vm.get(vm::ERROR));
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
