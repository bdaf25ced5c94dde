//! Scheduled actions.

use crate::numbered::numbered;

numbered! {
    /// `REPEAT`: `enum Repeat` in `include/ScheduledAction.h`.
    Repeat {
        None = -1,
        Weekly = 0,
        Monthly = 1,
        Yearly = 2,
        Hourly = 3,
        _ => Other,
    }
}

numbered! {
    /// `END_TYPE`: `enum EndOn` in `include/ScheduledAction.h`.
    End {
        None = -1,
        Never = 0,
        Times = 1,
        Date = 2,
        _ => Other,
    }
}
