//! Hosts.

use crate::numbered::numbered;

numbered! {
    /// `STATE`: `enum HostState` in `include/Host.h`.
    State {
        Init = 0,
        Monitored = 2,
        Error = 3,
        Disabled = 4,
        Offline = 8,
        _ => Unknown,
    }
}

impl State {
    /// Whether an operator has taken the host out of service.
    #[must_use]
    pub fn is_out_of_service(self) -> bool {
        matches!(self, Self::Disabled | Self::Offline)
    }

    /// Whether the host's attributes follow its agent's reports. Any other host keeps its last report.
    #[must_use]
    pub fn gets_reports(self) -> bool {
        matches!(self, Self::Monitored | Self::Disabled)
    }
}

/// What an operator can set a host to: `enum Status` in `src/rm/api/HostAPI.h`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// Monitored, and gets new virtual machines.
    Enabled = 0,
    /// Only monitored.
    Disabled = 1,
    /// Not monitored.
    Offline = 2,
}
