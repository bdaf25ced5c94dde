//! The calls that the series draws from, with the states and the storage that each needs.

use super::site::Storage;
use super::vm::State::{self, Done, Hold, Pending, PoweredOff, Running, Stopped, Suspended, Undeployed};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Call {
    /// A verb of `one.vm.action`, and the state that it leads to.
    Action(&'static str, State),
    Reboot(&'static str),
    Release,
    Reschedule,
    CancelReschedule,
    Deploy,
    Migrate(Migration),
    Attach(DiskKind),
    Detach(DiskKind),
    AttachNic,
    DetachNic,
    UpdateNic,
    /// By so many MiB above the size that the API shows.
    GrowDisk(i64),
    SaveDisk,
    DiskSnapshot(Verb),
    RenameDiskSnapshot,
    SystemSnapshot(Verb),
    Resize,
    UpdateConfiguration,
    Backup(BackupKind),
    RestoreInPlace,
    AddSchedule,
    UpdateSchedule,
    DeleteSchedule,
    Recreate,
    Delete,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Migration {
    Live,
    Cold,
    PowerOff,
    PowerOffHard,
    Datastore,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DiskKind {
    Volatile,
    Cloned,
    Persistent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verb {
    Create,
    Revert,
    Delete,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BackupKind {
    Full,
    Increment,
    Reset,
}

const ON_OR_OFF: &[State] = &[Running, PoweredOff];

/// Each call, with the states in which the series may make it.
pub(super) const ALL: &[(Call, &[State])] = &[
    (Call::Action("terminate", Done), &[Running]),
    (Call::Action("terminate-hard", Done), ON_OR_OFF),
    (Call::Action("undeploy", Undeployed), &[Running]),
    (Call::Action("undeploy-hard", Undeployed), ON_OR_OFF),
    (Call::Action("poweroff", PoweredOff), &[Running]),
    (Call::Action("poweroff-hard", PoweredOff), &[Running]),
    (Call::Action("stop", Stopped), &[Running]),
    (Call::Action("suspend", Suspended), &[Running]),
    (Call::Action("resume", Running), &[PoweredOff, Suspended]),
    (Call::Action("hold", Hold), &[Pending]),
    (Call::Reboot("reboot"), &[Running]),
    (Call::Reboot("reboot-hard"), &[Running]),
    (Call::Release, &[Hold]),
    (Call::Reschedule, &[Running]),
    (Call::CancelReschedule, &[Running]),
    (Call::Deploy, &[Undeployed, Stopped]),
    (Call::Migrate(Migration::Live), &[Running]),
    (Call::Migrate(Migration::Cold), ON_OR_OFF),
    (Call::Migrate(Migration::PowerOff), &[Running]),
    (Call::Migrate(Migration::PowerOffHard), &[Running]),
    (Call::Migrate(Migration::Datastore), &[PoweredOff]),
    (Call::Attach(DiskKind::Volatile), ON_OR_OFF),
    (Call::Attach(DiskKind::Cloned), ON_OR_OFF),
    (Call::Attach(DiskKind::Persistent), ON_OR_OFF),
    (Call::Detach(DiskKind::Volatile), ON_OR_OFF),
    (Call::Detach(DiskKind::Cloned), ON_OR_OFF),
    (Call::Detach(DiskKind::Persistent), ON_OR_OFF),
    (Call::AttachNic, &[Running]),
    (Call::DetachNic, &[PoweredOff]),
    (Call::UpdateNic, ON_OR_OFF),
    (Call::GrowDisk(16), ON_OR_OFF),
    (Call::SaveDisk, ON_OR_OFF),
    (Call::DiskSnapshot(Verb::Create), ON_OR_OFF),
    (Call::DiskSnapshot(Verb::Revert), &[PoweredOff]),
    (Call::DiskSnapshot(Verb::Delete), ON_OR_OFF),
    (Call::RenameDiskSnapshot, &[Running]),
    (Call::SystemSnapshot(Verb::Create), &[Running]),
    (Call::SystemSnapshot(Verb::Revert), &[Running]),
    (Call::SystemSnapshot(Verb::Delete), &[Running]),
    (Call::Resize, &[PoweredOff]),
    (Call::UpdateConfiguration, ON_OR_OFF),
    (Call::Backup(BackupKind::Full), ON_OR_OFF),
    (Call::Backup(BackupKind::Increment), ON_OR_OFF),
    (Call::Backup(BackupKind::Reset), ON_OR_OFF),
    (Call::RestoreInPlace, &[PoweredOff]),
    (Call::AddSchedule, &[Running]),
    (Call::UpdateSchedule, &[Running]),
    (Call::DeleteSchedule, &[Running]),
    (Call::Recreate, &[Running]),
    (Call::Delete, &[Running]),
];

impl Call {
    pub(super) fn leads_to(self, from: State) -> State {
        match self {
            Self::Action(_, state) => state,
            Self::Deploy | Self::Release => Running,
            Self::Recreate => Pending,
            Self::Delete => Done,
            _ => from,
        }
    }

    /// Whether the VM shows a state of its own while a driver works, in which a backup can catch it.
    pub(super) fn can_be_caught(self) -> bool {
        !matches!(
            self,
            Self::Action(_, Hold)
                | Self::Reboot(_)
                | Self::Release
                | Self::Reschedule
                | Self::CancelReschedule
                | Self::UpdateNic
                | Self::DetachNic
                | Self::RenameDiskSnapshot
                | Self::Resize
                | Self::UpdateConfiguration
                | Self::AddSchedule
                | Self::UpdateSchedule
                | Self::DeleteSchedule
                | Self::Delete
        )
    }

    pub(super) fn needs_increments(self) -> bool {
        matches!(self, Self::Backup(BackupKind::Increment | BackupKind::Reset))
    }

    pub(super) fn works_on(self, storage: Storage) -> bool {
        match self {
            // libvirt keeps them inside qcow2 files.
            Self::SystemSnapshot(_) => storage.format() == "qcow2",
            // oned refuses to delete Ceph's active snapshot, and one with children.
            Self::DiskSnapshot(Verb::Delete) => storage != Storage::Ceph,
            // Only local disks have a second system datastore here.
            Self::Migrate(Migration::Datastore) => storage.is_local(),
            // Raw files have no bitmaps.
            _ if self.needs_increments() => storage != Storage::LocalRaw,
            _ => true,
        }
    }

    /// Whether one guest must not get both calls, in either order.
    pub(super) fn excludes(self, other: Self) -> bool {
        let is_disk_snapshot = matches!(other, Self::DiskSnapshot(_) | Self::RenameDiskSnapshot);
        let changes_devices = matches!(
            other,
            Self::Attach(_)
                | Self::Detach(_)
                | Self::AttachNic
                | Self::DetachNic
                | Self::GrowDisk(_)
                | Self::Resize
        );
        match self {
            // The end of the disks would hide what the other call has done.
            Self::Action(_, Done) | Self::Delete | Self::Recreate => true,
            // oned refuses to mix the two kinds of snapshots, and either kind with increments. A revert also brings back earlier devices,
            // of which oned knows nothing.
            Self::SystemSnapshot(_) => {
                is_disk_snapshot
                    || changes_devices
                    || other.needs_increments()
                    || other == Self::RestoreInPlace
            }
            _ if self.needs_increments() => is_disk_snapshot || other == Self::Backup(BackupKind::Full),
            // A restore deletes the snapshots, and expects the disks of its backup.
            Self::RestoreInPlace => is_disk_snapshot || changes_devices,
            // On a shared folder, the image's link stays, and the next disk with that id would be written through it.
            Self::Detach(DiskKind::Persistent) => matches!(other, Self::Attach(_) | Self::Detach(_)),
            _ => false,
        }
    }
}
