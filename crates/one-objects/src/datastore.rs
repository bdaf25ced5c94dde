//! Datastores.

use crate::numbered::numbered;

numbered! {
    /// `STATE`: `enum DatastoreState` in `include/Datastore.h`.
    State {
        Ready = 0,
        Disabled = 1,
        _ => Other,
    }
}

numbered! {
    /// `TYPE`: `enum DatastoreType` in `include/Datastore.h`. In a template, the name has the suffix `_DS`.
    Type {
        Image = 0,
        System = 1,
        File = 2,
        Backup = 3,
        _ => Other,
    }
}

/// The transfer drivers that copy a disk to its guest's host, and to the front-end while the guest has no host. The others leave it on
/// their storage.
pub const COPYING_DRIVERS: [&str; 2] = ["local", "ssh"];
