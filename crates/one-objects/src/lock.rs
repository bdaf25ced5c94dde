//! The locks of `onevm lock` and its siblings.

use crate::numbered::numbered;

numbered! {
    /// `LOCK/LOCKED`: `enum LockStates` in `include/PoolObjectSQL.h`. A level also refuses everything that needs more rights.
    Level {
        None = 0,
        Use = 1,
        Manage = 2,
        Admin = 3,
        _ => Other,
    }
}
