//! One call from its preconditions to its end, with its effect on what the tenant expects. The markers are checked after each call.

use anyhow::{Context as _, Result, bail, ensure};
use support::wait::until_every;

use super::super::calls::{BackupKind, Call, DiskKind, Verb};
use super::super::plan::Step;
use super::super::site::Site;
use super::super::vm::State::{
    self, Done, Hold, Pending, PoweredOff, Running, Stopped, Suspended, Undeployed,
};
use super::super::vm::{Vm, newest};
use super::requests::NO_HOST;
use super::{Disk, Guest, POLL_INTERVAL, ROOT_DISK};
use crate::hypervisors::cloud::TIMEOUT;
use crate::hypervisors::guest::end_of_log;

impl Guest {
    /// Makes the call in the guest's present state.
    pub(super) fn make(&mut self, site: Site<'_>, call: Call) -> Result<()> {
        self.start(site, call)?;
        self.finish(site, call)
    }

    pub(super) fn take_step(&mut self, site: Site<'_>, (call, state): Step) -> Result<()> {
        self.provide_for(site, call)?;
        self.bring(site, state)?;
        self.make(site, call)
    }

    /// Creates what the call acts on, unless the guest has it.
    pub(super) fn provide_for(&mut self, site: Site<'_>, call: Call) -> Result<()> {
        let vm = &self.vm;
        let earlier = match call {
            Call::Attach(DiskKind::Persistent) if self.persistent_image.is_none() => {
                return self.allocate_persistent_image(site);
            }
            Call::Detach(kind) if self.attached(kind).is_none() => Call::Attach(kind),
            Call::DetachNic if vm.nic_ids().len() < 2 => Call::AttachNic,
            Call::DiskSnapshot(Verb::Revert | Verb::Delete) | Call::RenameDiskSnapshot
                if vm.disk_snapshots().is_empty() =>
            {
                Call::DiskSnapshot(Verb::Create)
            }
            Call::SystemSnapshot(Verb::Revert | Verb::Delete) if vm.system_snapshots().is_empty() => {
                Call::SystemSnapshot(Verb::Create)
            }
            Call::Backup(BackupKind::Increment | BackupKind::Reset) | Call::RestoreInPlace
                if vm.backups().is_empty() =>
            {
                Call::Backup(BackupKind::Full)
            }
            Call::UpdateSchedule | Call::DeleteSchedule if vm.schedules().is_empty() => Call::AddSchedule,
            _ => return Ok(()),
        };
        self.take_step(site, (earlier, Running))
    }

    pub(super) fn bring(&mut self, site: Site<'_>, state: State) -> Result<()> {
        while self.state != state {
            let call = match (self.state, state) {
                (Done, _) | (_, Done) => bail!("only a drawn call terminates a guest"),
                (Undeployed | Stopped, Pending | Hold) => Call::Action("resume", Pending),
                (Pending, Hold) => Call::Action("hold", Hold),
                (Pending | Hold | Undeployed | Stopped, _) => Call::Deploy,
                (PoweredOff | Suspended, _) => Call::Action("resume", Running),
                (Running, PoweredOff) => Call::Action("poweroff-hard", PoweredOff),
                (Running, Suspended) => Call::Action("suspend", Suspended),
                (Running, Stopped) => Call::Action("stop", Stopped),
                (Running, _) => Call::Action("undeploy-hard", Undeployed),
            };
            self.make(site, call)?;
        }
        Ok(())
    }

    pub(super) fn start(&mut self, site: Site<'_>, call: Call) -> Result<()> {
        self.vm = self.wait_for_own_state(site)?;
        println!("{self}, {:?}: {call:?}", self.state);
        self.request(site, call).map(drop)
    }

    pub(super) fn finish(&mut self, site: Site<'_>, call: Call) -> Result<()> {
        self.vm = self.wait_until(site, &format!("{call:?}"), |vm| self.has_ended(call, vm))?;
        self.state = call.leads_to(self.state);
        match call {
            Call::Reboot(verb) => self.wait_for_reboot(site, verb)?,
            Call::Release | Call::Reschedule => self.update(site, NO_HOST)?,
            Call::Backup(_) => _ = self.wait_for_image(site, newest(&self.vm.backups())?)?,
            _ => {}
        }
        self.note_effect(call)
            .and_then(|()| self.write_markers(site))
            .and_then(|()| self.expect_markers(site))
            .with_context(|| format!("after {call:?}"))
    }

    pub(super) fn has_ended(&self, call: Call, vm: &Vm) -> bool {
        let place = |vm: &Vm| ["HID", "DS_ID"].map(|name| vm.history(name).ok());
        // oned adds the history record before the state changes, and gives it a time with that change.
        let has_moved = place(vm) != place(&self.vm) && vm.history("STIME").is_ok_and(|time| time > 0);
        let must_move = matches!(call, Call::Migrate(_) | Call::Reschedule);
        vm.state() == Some(call.leads_to(self.state)) && (has_moved || !must_move)
    }

    /// The state does not change during a reboot.
    fn wait_for_reboot(&self, site: Site<'_>, verb: &str) -> Result<()> {
        let message = format!(
            "Successfully execute virtualization driver operation: {}.",
            verb.replace("reboot-hard", "reset")
        );
        until_every(POLL_INTERVAL, &message, TIMEOUT, || {
            ensure!(end_of_log(site.release, self.id)?.contains(&message));
            Ok(())
        })
    }

    fn note_effect(&mut self, call: Call) -> Result<()> {
        let snapshot = newest(&[self.vm.disk_snapshots(), self.vm.system_snapshots()].concat());
        let root = &mut self.disks.get_mut(&ROOT_DISK).context("no disk")?.markers;
        match call {
            Call::DiskSnapshot(Verb::Create) | Call::SystemSnapshot(Verb::Create) => {
                self.snapshots.insert(snapshot?, root.clone());
            }
            Call::DiskSnapshot(Verb::Revert) | Call::SystemSnapshot(Verb::Revert) => {
                root.clone_from(self.snapshots.get(&snapshot?).context("an unknown snapshot")?);
            }
            Call::Recreate => root.clear(),
            Call::Attach(kind) => {
                let id = newest(&self.vm.disk_ids())?;
                let known = self.detached.take_if(|disk| disk.kind == kind);
                let replaced = self.disks.insert(id, known.unwrap_or(Disk::new(kind)));
                ensure!(
                    replaced.is_none(),
                    "the new disk has taken the place of disk {id}"
                );
            }
            Call::Detach(kind) => {
                let disk = self.attached(kind).and_then(|id| self.disks.remove(&id));
                self.detached = disk.filter(|_| kind == DiskKind::Persistent);
            }
            Call::Backup(_) => self.backed_up.clone_from(&self.disks),
            Call::RestoreInPlace => self.disks.clone_from(&self.backed_up),
            _ => {}
        }
        Ok(())
    }
}
