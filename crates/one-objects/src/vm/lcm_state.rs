//! The states of an active virtual machine.

use crate::numbered::numbered;

numbered! {
    /// `LCM_STATE`: `enum LcmState` in `include/VirtualMachine.h`. It is `LcmInit` unless the machine is active.
    LcmState {
        LcmInit = 0,
        Prolog = 1,
        Boot = 2,
        Running = 3,
        Migrate = 4,
        SaveStop = 5,
        SaveSuspend = 6,
        SaveMigrate = 7,
        PrologMigrate = 8,
        PrologResume = 9,
        EpilogStop = 10,
        Epilog = 11,
        Shutdown = 12,
        CleanupResubmit = 15,
        Unknown = 16,
        Hotplug = 17,
        ShutdownPoweroff = 18,
        BootUnknown = 19,
        BootPoweroff = 20,
        BootSuspended = 21,
        BootStopped = 22,
        CleanupDelete = 23,
        HotplugSnapshot = 24,
        HotplugNic = 25,
        HotplugSaveas = 26,
        HotplugSaveasPoweroff = 27,
        HotplugSaveasSuspended = 28,
        ShutdownUndeploy = 29,
        EpilogUndeploy = 30,
        PrologUndeploy = 31,
        BootUndeploy = 32,
        HotplugPrologPoweroff = 33,
        HotplugEpilogPoweroff = 34,
        BootMigrate = 35,
        BootFailure = 36,
        BootMigrateFailure = 37,
        PrologMigrateFailure = 38,
        PrologFailure = 39,
        EpilogFailure = 40,
        EpilogStopFailure = 41,
        EpilogUndeployFailure = 42,
        PrologMigratePoweroff = 43,
        PrologMigratePoweroffFailure = 44,
        PrologMigrateSuspend = 45,
        PrologMigrateSuspendFailure = 46,
        BootUndeployFailure = 47,
        BootStoppedFailure = 48,
        PrologResumeFailure = 49,
        PrologUndeployFailure = 50,
        DiskSnapshotPoweroff = 51,
        DiskSnapshotRevertPoweroff = 52,
        DiskSnapshotDeletePoweroff = 53,
        DiskSnapshotSuspended = 54,
        DiskSnapshotDeleteSuspended = 56,
        DiskSnapshot = 57,
        DiskSnapshotDelete = 59,
        PrologMigrateUnknown = 60,
        PrologMigrateUnknownFailure = 61,
        DiskResize = 62,
        DiskResizePoweroff = 63,
        DiskResizeUndeployed = 64,
        HotplugNicPoweroff = 65,
        HotplugResize = 66,
        HotplugSaveasUndeployed = 67,
        HotplugSaveasStopped = 68,
        Backup = 69,
        BackupPoweroff = 70,
        Restore = 71,
        _ => Other,
    }
}

impl LcmState {
    /// Whether the guest ran when its host last reported on it, and no operation has begun since.
    #[must_use]
    pub fn may_be_running(self) -> bool {
        matches!(self, Self::Running | Self::Unknown)
    }

    /// Whether an operation has failed, and waits for an administrator.
    #[must_use]
    pub fn is_failure(self) -> bool {
        self.name().is_some_and(|name| name.ends_with("_FAILURE"))
    }

    /// Whether a driver works on the machine. A state of a later release counts as an operation.
    #[must_use]
    pub fn is_operation(self) -> bool {
        self != Self::LcmInit && !self.may_be_running() && !self.is_failure()
    }

    /// Whether the disks are on their way to a host, or have failed to get there.
    #[must_use]
    pub fn is_prolog(self) -> bool {
        self.is_of("PROLOG")
    }

    /// Whether the disks are leaving a host, or have failed to.
    #[must_use]
    pub fn is_epilog(self) -> bool {
        self.is_of("EPILOG")
    }

    /// Whether the guest is being started, or has failed to start.
    #[must_use]
    pub fn is_boot(self) -> bool {
        self.is_of("BOOT")
    }

    /// Whether the guest is being shut down.
    #[must_use]
    pub fn is_shutdown(self) -> bool {
        self.is_of("SHUTDOWN")
    }

    /// Whether the guest's memory is being written to a file.
    #[must_use]
    pub fn saves_memory(self) -> bool {
        self.is_of("SAVE")
    }

    /// Whether the guest's memory is being read from a file.
    #[must_use]
    pub fn loads_memory(self) -> bool {
        matches!(self, Self::BootSuspended | Self::BootStopped)
    }

    /// Whether the disks are on their way between a host and the front-end, or have failed there.
    #[must_use]
    pub fn moves_parked_disks(self) -> bool {
        matches!(
            self,
            Self::PrologResume
                | Self::PrologUndeploy
                | Self::EpilogStop
                | Self::EpilogUndeploy
                | Self::PrologResumeFailure
                | Self::PrologUndeployFailure
                | Self::EpilogStopFailure
                | Self::EpilogUndeployFailure
        )
    }

    /// The vendor begins the name of each state with its step.
    fn is_of(self, step: &str) -> bool {
        self.name().is_some_and(|name| name.starts_with(step))
    }
}
