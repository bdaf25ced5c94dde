//! The scheduler's plans.

use crate::numbered::numbered;

numbered! {
    /// `STATE`: `enum PlanState` in `include/Plan.h`.
    State {
        None = -1,
        Ready = 0,
        Applying = 1,
        Done = 2,
        Error = 3,
        Timeout = 4,
        _ => Other,
    }
}

impl State {
    /// Whether oned will carry the plan out, or go on with it.
    #[must_use]
    pub fn is_open(self) -> bool {
        matches!(self, Self::Ready | Self::Applying)
    }
}
