//! A guest's part in each step of the scenario.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use support::opennebula::Value::{Int, Text};
use support::random::word;

use super::super::calls::{BackupKind, Call, DiskKind, Verb};
use super::super::markers;
use super::super::plan::Role;
use super::super::site::{Site, Storage};
use super::super::vm::State::{Done, PoweredOff, Running};
use super::super::vm::{Vm, newest};
use super::requests::termination;
use super::{Guest, unix_time_in};
use crate::cluster::until;
use crate::hypervisors::cloud::{TIMEOUT, text};

/// It leaves time for the backup and the cancellation.
const TERMINATION_DELAY: Duration = Duration::from_mins(2);
/// oned looks for due actions every 15 s.
const OVERDUE_SECONDS: u64 = 30;
const LCM_PROLOG: &str = "1";

impl Guest {
    /// Also creates what the later calls act on, so that the backup knows it.
    pub(crate) fn work_before_backup(&mut self, site: Site<'_>) -> Result<()> {
        let plan = self.plan.clone();
        match plan.role {
            Role::New => return Ok(()),
            Role::Deploying => return self.allocate(site),
            _ => self.allocate(site)?,
        }
        self.bring(site, Running)?;
        for step in &plan.before {
            self.take_step(site, *step)?;
        }
        for (call, _) in plan.forgotten_steps() {
            self.provide_for(site, call)?;
        }
        let first = plan.forgotten_steps().next();
        self.bring(site, first.map_or(Running, |(_, state)| state))
    }

    pub(crate) fn start_caught_call(&mut self, site: Site<'_>) -> Result<()> {
        let Some((call, _)) = self.plan.caught else {
            return Ok(());
        };
        self.start(site, call)?;
        // A driver that needs no host, as for some moves on shared storage, passes the gate.
        let has_begun = |vm: &Vm| vm.state().is_none() || self.has_ended(call, vm);
        self.wait_until(site, "the driver's start", has_begun).map(drop)
    }

    pub(crate) fn report_caught_state(&self, site: Site<'_>) -> Result<()> {
        if let Some((call, _)) = self.plan.caught {
            let vm = self.info(site)?;
            let state = vm.get("LCM_STATE");
            println!("{self}: the backup has {call:?} in LCM_STATE {state}");
            ensure!(
                self.plan.role != Role::Deploying || state == LCM_PROLOG,
                "the gate is open"
            );
        }
        Ok(())
    }

    pub(crate) fn schedule_termination(&mut self, site: Site<'_>) -> Result<()> {
        let time = unix_time_in(TERMINATION_DELAY)?;
        self.send(site, "schedadd", &[Text(&termination(time))])?;
        self.termination = Some((newest(&self.info(site)?.schedules())?, time));
        Ok(())
    }

    pub(crate) fn cancel_termination(&mut self, site: Site<'_>) -> Result<()> {
        self.make(site, Call::DeleteSchedule)
    }

    /// Returns the id of the action, which is overdue by then.
    pub(crate) fn outlive_termination(&self, site: Site<'_>) -> Result<i64> {
        let (action, time) = self.termination.context("nothing was scheduled")?;
        until("the time of the termination", TIMEOUT, || {
            ensure!(unix_time_in(Duration::ZERO)? > time + OVERDUE_SECONDS);
            Ok(())
        })?;
        self.expect_unchanged(site)?;
        Ok(action)
    }

    pub(crate) fn work_after_backup(&mut self, site: Site<'_>) -> Result<()> {
        if self.plan.role == Role::New {
            self.allocate(site)?;
        }
        if let Some((call, _)) = self.plan.caught {
            self.finish(site, call)?;
            if call == Call::Recreate {
                self.bring(site, Running)?;
            }
        }
        (self.plan.after.clone().into_iter()).try_for_each(|step| self.take_step(site, step))
    }

    /// `listed` has the guests for which `onepod recover` has printed a step.
    pub(crate) fn expect_recovered(&mut self, site: Site<'_>, listed: &BTreeSet<i64>) -> Result<()> {
        ensure!(
            self.plan.role != Role::CancelledTermination || !listed.contains(&self.id),
            "the guest is listed, although it has not changed"
        );
        let vm = self.wait_until(site, &format!("{:?} after the restore", self.state), |vm| {
            vm.state().is_some_and(|state| self.state.may_return_as(state))
        })?;
        self.expect_same_devices(&vm)?;
        self.state = vm.state().context("no state")?;
        self.vm = vm;
        self.expect_markers(site)
    }

    pub(crate) fn work_after_restore(&mut self, site: Site<'_>) -> Result<()> {
        if self.state == Done {
            return Ok(());
        }
        self.write_markers(site)?;
        // The backups come first, because a resize or a new disk would end a broken chain of increments.
        self.take_step(site, (Call::Backup(BackupKind::Full), Running))?;
        if self.vm.has_increments() {
            self.make(site, Call::Backup(BackupKind::Increment))?;
        }
        self.expect_markers_in_backup(site)
            .context("the guest's backup")?;
        self.make(site, Call::GrowDisk(1))?;
        if let Some(snapshot) = self.possible_snapshot() {
            self.make(site, snapshot)?;
        }
        let kind = self
            .detached
            .as_ref()
            .map_or(DiskKind::Volatile, |disk| disk.kind);
        self.make(site, Call::Attach(kind))?;
        [PoweredOff, Running, self.plan.last_state]
            .into_iter()
            .try_for_each(|state| self.bring(site, state))
    }

    /// The released orders would wait again after the next restore.
    pub(crate) fn delete_schedules(&mut self, site: Site<'_>) -> Result<()> {
        let schedules = self.info(site)?.schedules();
        if let Some((discarded, _)) = self.termination {
            ensure!(
                matches!(schedules[..], [released] if released != discarded),
                "the actions are {schedules:?}"
            );
        }
        schedules
            .iter()
            .try_for_each(|_| self.make(site, Call::DeleteSchedule))
    }

    pub(crate) fn expect_unchanged(&self, site: Site<'_>) -> Result<()> {
        let vm = self.wait_for_own_state(site)?;
        ensure!(vm.get("LOCK").is_empty(), "the VM is locked");
        self.expect_same_devices(&vm)?;
        self.expect_markers(site)
    }

    fn possible_snapshot(&self) -> Option<Call> {
        let mut steps = self.plan.forgotten_steps();
        if self.vm.has_increments() {
            None
        } else if steps.any(|(call, _)| matches!(call, Call::SystemSnapshot(_))) {
            Some(Call::SystemSnapshot(Verb::Create))
        } else {
            Some(Call::DiskSnapshot(Verb::Create))
        }
    }

    /// An interface that was detached after the backup may be back, which harms nobody.
    fn expect_same_devices(&self, restored: &Vm) -> Result<()> {
        if self.state == Done {
            return Ok(());
        }
        let (before, now) = (self.vm.layout(), restored.layout());
        ensure!(
            before == now,
            "the guest has {before:?}, but the API shows {now:?}"
        );
        let (before, now) = (self.vm.macs(), restored.macs());
        ensure!(
            before.iter().all(|mac| now.contains(mac)),
            "the guest has {before:?}, but the API shows {now:?}"
        );
        Ok(())
    }

    /// Restores the newest backup as images, in a datastore that the hosts can read.
    fn expect_markers_in_backup(&self, site: Site<'_>) -> Result<()> {
        let (storage, protocol) = match self.plan.storage {
            Storage::Ceph => (Storage::Ceph, "rbd:"),
            _ => (Storage::Shared, ""),
        };
        let backup = newest(&self.vm.backups())?;
        for (id, disk) in self
            .backed_up
            .iter()
            .filter(|(_, disk)| disk.kind != DiskKind::Volatile)
        {
            let options = format!("DISK_ID={id}\nNAME={}", word(8));
            let arguments = [Int(backup), Int(storage.image_datastore()), Text(&options)];
            let ids = self.as_owner(site, "one.image.restore", &arguments)?;
            let image = ids.split_whitespace().last().context("no image")?.parse()?;
            let path = format!("{protocol}{}", text(&self.wait_for_image(site, image)?, "SOURCE"));
            markers::expect(&site.hosts.first, &path, &disk.markers)?;
        }
        Ok(())
    }
}
