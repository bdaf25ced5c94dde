//! What is done to a virtual machine.

use crate::numbered::numbered;

numbered! {
    /// `ACTION` of a history record, which has ended by it: `enum Action` in `include/VMActions.h`.
    Action {
        None = 0,
        Migrate = 1,
        LiveMigrate = 2,
        Undeploy = 5,
        UndeployHard = 6,
        Hold = 7,
        Release = 8,
        Stop = 9,
        Suspend = 10,
        Resume = 11,
        Delete = 13,
        DeleteRecreate = 14,
        Reboot = 15,
        RebootHard = 16,
        Resched = 17,
        Unresched = 18,
        Poweroff = 19,
        PoweroffHard = 20,
        DiskAttach = 21,
        DiskDetach = 22,
        NicAttach = 23,
        NicDetach = 24,
        DiskSnapshotCreate = 25,
        DiskSnapshotDelete = 26,
        Terminate = 27,
        TerminateHard = 28,
        DiskResize = 29,
        Deploy = 30,
        Chown = 31,
        Chmod = 32,
        Updateconf = 33,
        Rename = 34,
        Resize = 35,
        Update = 36,
        SnapshotCreate = 37,
        SnapshotDelete = 38,
        SnapshotRevert = 39,
        DiskSaveas = 40,
        DiskSnapshotRevert = 41,
        Recover = 42,
        Retry = 43,
        Monitor = 44,
        DiskSnapshotRename = 45,
        AliasAttach = 46,
        AliasDetach = 47,
        PoffMigrate = 48,
        PoffHardMigrate = 49,
        Backup = 50,
        NicUpdate = 51,
        BackupCancel = 52,
        SchedAdd = 53,
        SchedUpdate = 54,
        SchedDelete = 55,
        SgAttach = 56,
        SgDetach = 57,
        PciAttach = 58,
        PciDetach = 59,
        Restore = 60,
        Exec = 61,
        ExecRetry = 62,
        ExecCancel = 63,
        VmgroupAdd = 64,
        VmgroupDel = 65,
        _ => Other,
    }
}

impl Action {
    /// Whether the machine has left its host with its disks, so that the next deployment resumes it.
    #[must_use]
    pub fn parks(self) -> bool {
        matches!(self, Self::Undeploy | Self::UndeployHard | Self::Stop)
    }
}

numbered! {
    /// The operations of `one.vm.recover` (`src/rm/api/VirtualMachineAPI.cc`).
    Recovery {
        Failure = 0,
        Success = 1,
        Retry = 2,
        Delete = 3,
        Recreate = 4,
        /// It calls no driver.
        DeleteDb = 5,
        _ => Other,
    }
}
