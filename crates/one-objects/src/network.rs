//! Virtual networks.

use crate::numbered::numbered;

numbered! {
    /// `STATE`: `enum VirtualNetworkState` in `include/VirtualNetwork.h`.
    State {
        Init = 0,
        Ready = 1,
        LockCreate = 2,
        LockDelete = 3,
        Done = 4,
        Error = 5,
        UpdateFailure = 6,
        _ => Other,
    }
}

impl State {
    /// Whether a driver is creating or deleting the network.
    #[must_use]
    pub fn is_operation(self) -> bool {
        matches!(
            self,
            Self::Init | Self::LockCreate | Self::LockDelete | Self::Done
        )
    }
}

numbered! {
    /// The operations of `one.vn.recover` (`src/rm/api/VirtualNetworkAPI.cc`).
    Recovery {
        Failure = 0,
        Success = 1,
        Delete = 2,
        Retry = 3,
        _ => Other,
    }
}
