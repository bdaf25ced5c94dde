//! The pools that are read value by value. `wanted` is [`Pool::wanted`].

use one_objects::{service, vm};

use crate::Pool;

type Paths = &'static [&'static str];

/// The filter of virtual machines for all states but `DONE`.
const NOT_DONE: i32 = -1;

impl Pool {
    /// The hosts.
    #[must_use]
    pub const fn hosts(wanted: Paths) -> Self {
        Self::whole("one.hostpool.info", "HOST", wanted)
    }

    /// The clusters.
    #[must_use]
    pub const fn clusters(wanted: Paths) -> Self {
        Self::whole("one.clusterpool.info", "CLUSTER", wanted)
    }

    /// The datastores.
    #[must_use]
    pub const fn datastores(wanted: Paths) -> Self {
        Self::whole("one.datastorepool.info", "DATASTORE", wanted)
    }

    /// The zones.
    #[must_use]
    pub const fn zones(wanted: Paths) -> Self {
        Self::whole("one.zonepool.info", "ZONE", wanted)
    }

    /// The images.
    #[must_use]
    pub const fn images(wanted: Paths) -> Self {
        Self::paged("one.imagepool.info", "IMAGE", wanted)
    }

    /// The virtual networks.
    #[must_use]
    pub const fn networks(wanted: Paths) -> Self {
        Self::paged("one.vnpool.info", "VNET", wanted)
    }

    /// The hooks.
    #[must_use]
    pub const fn hooks(wanted: Paths) -> Self {
        Self::paged("one.hookpool.info", "HOOK", wanted)
    }

    /// The backup jobs.
    #[must_use]
    pub const fn backup_jobs(wanted: Paths) -> Self {
        Self::paged("one.backupjobpool.info", "BACKUPJOB", wanted)
    }

    /// The documents of OneFlow's services.
    #[must_use]
    pub const fn services(wanted: Paths) -> Self {
        Self {
            state: Some(service::DOCUMENT_TYPE),
            ..Self::paged("one.documentpool.info", "DOCUMENT", wanted)
        }
    }

    /// The virtual machines that are not terminated, in their short form.
    #[must_use]
    pub const fn vms(wanted: Paths) -> Self {
        Self {
            state: Some(NOT_DONE),
            ..Self::paged("one.vmpool.info", "VM", wanted)
        }
    }

    /// The same with their whole documents.
    #[must_use]
    pub const fn whole_vms(wanted: Paths) -> Self {
        Self {
            method: "one.vmpool.infoextended",
            ..Self::vms(wanted)
        }
    }

    /// The virtual machines in one state, in their short form.
    #[must_use]
    pub const fn vms_in(state: vm::State, wanted: Paths) -> Self {
        Self {
            state: Some(state.number()),
            ..Self::vms(wanted)
        }
    }

    const fn whole(method: &'static str, element: &'static str, wanted: Paths) -> Self {
        Self {
            method,
            state: None,
            has_pages: false,
            element,
            wanted,
        }
    }

    const fn paged(method: &'static str, element: &'static str, wanted: Paths) -> Self {
        Self {
            has_pages: true,
            ..Self::whole(method, element, wanted)
        }
    }
}
