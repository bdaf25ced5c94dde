//! Zones.

use crate::numbered::numbered;

numbered! {
    /// `STATE`: `enum ZoneState` in `include/Zone.h`. A disabled zone refuses changes.
    State {
        Enabled = 0,
        Disabled = 1,
        _ => Other,
    }
}
