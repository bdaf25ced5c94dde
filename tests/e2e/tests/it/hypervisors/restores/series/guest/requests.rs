//! The API's method and arguments for each call. The owner makes those that OpenNebula allows a tenant by default.

use std::time::Duration;

use anyhow::{Context as _, Result};
use support::opennebula::Value::{self, Bool, Int, Text};
use support::random::word;

use super::super::calls::{BackupKind, Call, DiskKind, Migration, Verb};
use super::super::site::{BACKUP_DATASTORE, NIC, SECOND_LOCAL_DATASTORE, Site};
use super::super::vm::newest;
use super::{Guest, ROOT_DISK, unix_time_in};
use crate::hypervisors::cloud::text;

/// The scheduler places a guest only where that is the drawn call. Elsewhere it would race with the next call.
pub(super) const NO_HOST: &str = "SCHED_REQUIREMENTS=\"ID=999\"";
const ANY_HOST: &str = "SCHED_REQUIREMENTS=\"ID<999\"";

const ADMIN_METHODS: [&str; 5] = ["backup", "deploy", "migrate", "recover", "restore"];
const APPEND: Value<'_> = Int(1);
const RECOVER_DELETE: Value<'_> = Int(3);
const RECOVER_RECREATE: Value<'_> = Int(4);

impl Guest {
    pub(super) fn allocate(&mut self, site: Site<'_>) -> Result<()> {
        let has_increments = self
            .plan
            .forgotten_steps()
            .any(|(call, _)| call.needs_increments());
        let mode = if has_increments { "INCREMENT" } else { "FULL" };
        let template = format!(
            "CPU=0.1\nMEMORY=32\nOS=[MACHINE=pc]\nDISK=[{}, DEV_PREFIX=vd]\n{NIC}\nGRAPHICS=[TYPE=VNC]\nCONTEXT=[NETWORK=YES]\n\
             BACKUP_CONFIG=[MODE={mode}]\n{NO_HOST}",
            self.plan.storage.image()
        );
        self.id = self
            .as_owner(site, "one.vm.allocate", &[Text(&template), Bool(true)])?
            .parse()?;
        self.vm = self.info(site)?;
        Ok(())
    }

    pub(super) fn allocate_persistent_image(&mut self, site: Site<'_>) -> Result<()> {
        let storage = self.plan.storage;
        let template = format!(
            "NAME={}\nTYPE=DATABLOCK\nPERSISTENT=YES\nSIZE=2\nFORMAT={}",
            word(8),
            storage.format()
        );
        let arguments = [Text(&template), Int(storage.image_datastore())];
        let id = self.as_owner(site, "one.image.allocate", &arguments)?.parse()?;
        self.persistent_image = Some(id);
        self.wait_for_image(site, id).map(drop)
    }

    pub(super) fn request(&self, site: Site<'_>, call: Call) -> Result<String> {
        let (vm, root) = (&self.vm, Int(ROOT_DISK));
        let send = |method, arguments: &[Value<'_>]| self.send(site, method, arguments);
        let act = |verb| self.as_owner(site, "one.vm.action", &[Text(verb), Int(self.id)]);
        let act_as_admin = |verb| site.release.call("one.vm.action", &[Text(verb), Int(self.id)]);
        let disk_snapshot = || newest(&vm.disk_snapshots()).map(Int);
        let system_snapshot = || newest(&vm.system_snapshots()).map(Int);
        let schedule = || newest(&vm.schedules()).map(Int);
        let distant_termination = termination(unix_time_in(Duration::from_hours(24))?);
        match call {
            Call::Action(verb, _) | Call::Reboot(verb) => act(verb),
            Call::Release => self.update(site, ANY_HOST).and_then(|()| act("release")),
            Call::Reschedule => self.update(site, ANY_HOST).and_then(|()| act_as_admin("resched")),
            Call::CancelReschedule => act_as_admin("resched").and_then(|_| act_as_admin("unresched")),
            Call::Deploy => {
                let host = vm
                    .history("HID")
                    .map_or(i64::from(self.number % 4 < 2), |last| 1 - last);
                let datastore = vm
                    .history("DS_ID")
                    .unwrap_or(self.plan.storage.system_datastore());
                send("deploy", &[Int(host), Bool(false), Int(datastore)])
            }
            Call::Migrate(migration) => self.migrate(site, migration),
            Call::Attach(kind) => send("attach", &[Text(&self.disk_template(kind)?)]),
            Call::Detach(kind) => send("detach", &[Int(self.attached(kind).context("no such disk")?)]),
            Call::AttachNic => send("attachnic", &[Text(NIC)]),
            Call::DetachNic => send("detachnic", &[Int(newest(&vm.nic_ids())?)]),
            Call::UpdateNic => send("updatenic", &[Int(0), Text("NIC=[METRIC=5]"), APPEND]),
            Call::GrowDisk(mebibytes) => {
                let size = text(vm.disk(ROOT_DISK)?, "SIZE").parse::<i64>()? + mebibytes;
                send("diskresize", &[root, Text(&size.to_string())])
            }
            Call::SaveDisk => send("disksaveas", &[root, Text(&word(8)), Text(""), Int(-1)]),
            Call::DiskSnapshot(Verb::Create) => send("disksnapshotcreate", &[root, Text(&word(8))]),
            Call::DiskSnapshot(Verb::Revert) => send("disksnapshotrevert", &[root, disk_snapshot()?]),
            Call::DiskSnapshot(Verb::Delete) => send("disksnapshotdelete", &[root, disk_snapshot()?]),
            Call::RenameDiskSnapshot => send("disksnapshotrename", &[root, disk_snapshot()?, Text(&word(8))]),
            Call::SystemSnapshot(Verb::Create) => send("snapshotcreate", &[Text(&word(8))]),
            Call::SystemSnapshot(Verb::Revert) => send("snapshotrevert", &[system_snapshot()?]),
            Call::SystemSnapshot(Verb::Delete) => send("snapshotdelete", &[system_snapshot()?]),
            Call::Resize => send("resize", &[Text("MEMORY=48")]),
            Call::UpdateConfiguration => {
                send("updateconf", &[Text("CONTEXT=[NETWORK=YES, REMARK=new]"), APPEND])
            }
            Call::Backup(kind) => send(
                "backup",
                &[Int(BACKUP_DATASTORE), Bool(kind == BackupKind::Reset)],
            ),
            Call::RestoreInPlace => send("restore", &[newest(&vm.backups())?, -1, -1].map(Int)),
            Call::AddSchedule => send("schedadd", &[Text(&distant_termination)]),
            Call::UpdateSchedule => send("schedupdate", &[schedule()?, Text(&distant_termination)]),
            Call::DeleteSchedule => send("scheddelete", &[schedule()?]),
            Call::Recreate => send("recover", &[RECOVER_RECREATE]),
            Call::Delete => send("recover", &[RECOVER_DELETE]),
        }
    }

    pub(super) fn update(&self, site: Site<'_>, attribute: &str) -> Result<()> {
        self.send(site, "update", &[Text(attribute), APPEND]).map(drop)
    }

    /// Calls `one.vm.METHOD` with the VM's id before the arguments.
    pub(super) fn send(&self, site: Site<'_>, method: &str, arguments: &[Value<'_>]) -> Result<String> {
        let (name, arguments) = (format!("one.vm.{method}"), [&[Int(self.id)], arguments].concat());
        if ADMIN_METHODS.contains(&method) {
            site.release.call(&name, &arguments)
        } else {
            self.as_owner(site, &name, &arguments)
        }
    }

    fn migrate(&self, site: Site<'_>, migration: Migration) -> Result<String> {
        let here = self.vm.history("HID")?;
        let (host, datastore, kind) = match migration {
            Migration::Live | Migration::Cold => (1 - here, -1, 0),
            Migration::PowerOff => (1 - here, -1, 1),
            Migration::PowerOffHard => (1 - here, -1, 2),
            Migration::Datastore => (here, SECOND_LOCAL_DATASTORE, 0),
        };
        let is_live = Bool(migration == Migration::Live);
        self.send(
            site,
            "migrate",
            &[Int(host), is_live, Bool(false), Int(datastore), Int(kind)],
        )
    }

    /// A SCSI disk can be detached without the help of an operating system.
    fn disk_template(&self, kind: DiskKind) -> Result<String> {
        let source = match kind {
            DiskKind::Volatile => format!("TYPE=fs, SIZE=2, FORMAT={}", self.plan.storage.format()),
            DiskKind::Cloned => self.plan.storage.image(),
            DiskKind::Persistent => format!("IMAGE_ID={}", self.persistent_image.context("no image")?),
        };
        Ok(format!("DISK=[{source}, DEV_PREFIX=sd]"))
    }
}

pub(super) fn termination(time: u64) -> String {
    format!("SCHED_ACTION=[ACTION=terminate-hard, TIME={time}]")
}
