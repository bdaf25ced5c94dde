//! The last backup of each virtual machine. OpenNebula's exporter (7.4.0) has these metrics from a file that a hook of the
//! administrator writes; here they come from what oned knows: images of backups, errors of virtual machines, and backup jobs.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use one_objects::image::Type;
use one_xmlrpc::{Object, Pool, fields};

use super::pools::PoolMetrics;
use super::text::{Gauge, float, quoted};

pub(crate) struct Backups {
    /// By their numbers.
    machines: BTreeMap<String, Machine>,
    /// That of oned's messages.
    time_zone: TimeZone,
}

/// Times are in seconds since 1970.
struct Machine {
    name: String,
    succeeded: Option<i64>,
    failed: Option<i64>,
}

impl Backups {
    pub(crate) fn new(time_zone: TimeZone) -> Self {
        Self {
            machines: BTreeMap::new(),
            time_zone,
        }
    }

    /// Adds a virtual machine. `error` is the last error of any operation, which stays when a later one succeeds.
    pub(crate) fn expect(&mut self, id: &str, name: &str, error: Option<&str>) {
        let machine = Machine {
            name: name.to_owned(),
            succeeded: None,
            failed: error.and_then(|error| self.failure(error)),
        };
        self.machines.insert(id.to_owned(), machine);
    }

    /// For each machine that had a backup: its id, the time of the last one, and whether that has succeeded.
    pub(crate) fn results(&self) -> impl Iterator<Item = (i32, i64, bool)> {
        self.machines.iter().filter_map(|(id, machine)| {
            let last = machine.succeeded.max(machine.failed)?;
            Some((id.parse().ok()?, last, machine.succeeded == Some(last)))
        })
    }

    pub(super) fn end(self) -> Vec<Gauge> {
        let mut status = Gauge::new(
            "opennebula_vm_backup_last_status",
            "Last backup result for VM (1=success, 0=failed)",
        );
        let mut time = Gauge::new(
            "opennebula_vm_backup_last_timestamp",
            "Unix timestamp of last backup event for VM",
        );
        for (id, machine) in self.machines {
            // Without a time, the machine never had a backup.
            if let Some(last) = machine.succeeded.max(machine.failed) {
                let labels: Arc<str> =
                    format!("one_vm_id=\"{id}\",one_vm_name=\"{}\"", quoted(&machine.name)).into();
                status.add(Arc::clone(&labels), f64::from(machine.succeeded == Some(last)));
                time.add(labels, float(last));
            }
        }
        vec![status, time]
    }

    /// The time in an error like `Wed Dec 23 04:05:06 2026: BACKUP: …` (`log_error` in `src/vmm/VirtualMachineManager.cc`, 7.4.0).
    fn failure(&self, error: &str) -> Option<i64> {
        let (time, _) = error.split_once(": BACKUP")?;
        let time = DateTime::strptime("%a %b %e %H:%M:%S %Y", time).ok()?;
        Some(self.time_zone.to_timestamp(time).ok()?.as_second())
    }
}

fields! {
    mod image {
        ID = "ID",
        TYPE = "TYPE",
        REGTIME = "REGTIME",
        VM_ID = "VMS/ID",
        INCREMENT_DATE = "BACKUP_INCREMENTS/INCREMENT/DATE",
    }
}

/// Images have the successful backups.
impl PoolMetrics for Backups {
    const POOL: Pool = Pool::images(image::PATHS);

    fn add(&mut self, image: &Object) {
        if image.parse(image::TYPE) == Some(Type::Backup)
            && let Some(machine) = image.get(image::VM_ID).and_then(|id| self.machines.get_mut(id))
        {
            let times = image
                .values()
                .filter(|(wanted, _)| [image::REGTIME, image::INCREMENT_DATE].contains(wanted));
            let last = times.filter_map(|(_, time)| time.parse().ok()).max();
            machine.succeeded = machine.succeeded.max(last);
        }
    }
}

/// Backup jobs list the machines whose last backup failed.
pub(crate) struct Jobs(pub(crate) Backups);

fields! {
    mod job {
        ID = "ID",
        LAST_BACKUP_TIME = "LAST_BACKUP_TIME",
        FAILED_VM_ID = "ERROR_VMS/ID",
    }
}

impl PoolMetrics for Jobs {
    const POOL: Pool = Pool::backup_jobs(job::PATHS);

    fn add(&mut self, job: &Object) {
        let time = job.parse(job::LAST_BACKUP_TIME);
        for (_, id) in job.values().filter(|(wanted, _)| *wanted == job::FAILED_VM_ID) {
            if let Some(machine) = self.0.machines.get_mut(id) {
                machine.failed = machine.failed.max(time);
            }
        }
    }
}
