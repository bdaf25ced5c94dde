//! Virtual machines.

use crate::numbered::numbered;
use crate::xml::Node;

mod action;
mod lcm_state;

pub use action::{Action, Recovery};
pub use lcm_state::LcmState;

/// The driver of hosts that do not exist.
pub const DUMMY_DRIVER: &str = "dummy";

numbered! {
    /// `STATE`: `enum VmState` in `include/VirtualMachine.h`. An active machine also has an [`LcmState`].
    State {
        Init = 0,
        Pending = 1,
        Hold = 2,
        Active = 3,
        Stopped = 4,
        Suspended = 5,
        Done = 6,
        Poweroff = 8,
        Undeployed = 9,
        Cloning = 10,
        CloningFailure = 11,
        _ => Other,
    }
}

impl State {
    /// Whether the machine has its disks on the host of its last history record.
    #[must_use]
    pub fn is_on_host(self) -> bool {
        matches!(self, Self::Active | Self::Suspended | Self::Poweroff)
    }

    /// Whether the machine has left its host, and keeps its disks for the next one.
    #[must_use]
    pub fn is_parked(self) -> bool {
        matches!(self, Self::Stopped | Self::Undeployed)
    }

    /// Whether the machine has no host yet, or waits for the next one.
    #[must_use]
    pub fn awaits_deployment(self) -> bool {
        matches!(self, Self::Pending | Self::Hold | Self::Cloning)
    }

    /// Whether the machine stays off until somebody starts it.
    #[must_use]
    pub fn is_off(self) -> bool {
        matches!(
            self,
            Self::Hold | Self::Stopped | Self::Suspended | Self::Poweroff | Self::Undeployed
        )
    }
}

/// The record of the machine's present or last place. oned writes the records after the templates.
#[must_use]
pub fn last_history(vm: Node<'_>) -> Option<Node<'_>> {
    vm.all("HISTORY_RECORDS/HISTORY").pop()
}
