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
