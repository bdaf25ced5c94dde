//! The places of this cloud in which data has the id of a VM in its name.

use std::collections::BTreeMap;

use one_objects::datastore;
use one_objects::vm::DUMMY_DRIVER;
use one_objects::xml::Node;
use onepod_os::error::BoxError;

use crate::FrontEnd;
use crate::host::{Host, Service};
use crate::vm::MOVING_DRIVERS;
use crate::vm::disk::pool_or_default;

#[derive(Debug, Default)]
pub(super) struct Inventory {
    /// Those in service, by their names. An offline host can be another cloud's.
    pub(super) hosts: BTreeMap<String, Host>,
    /// Whether each system datastore is on a file system that its hosts share.
    pub(super) system_datastores: BTreeMap<i32, bool>,
    /// The pool of each datastore on Ceph.
    pub(super) pools: BTreeMap<i32, String>,
}

impl Inventory {
    pub(super) async fn read(front_end: FrontEnd<'_>) -> Result<Self, BoxError> {
        let mut inventory = Self {
            hosts: front_end.hosts().await?,
            ..Self::default()
        };
        inventory.hosts.retain(|_, host| host.service == Service::Online);
        let read = |datastore: Node<'_>| {
            let driver = datastore.string("TM_MAD");
            let is_system =
                datastore.number("TYPE") == Some(datastore::Type::System) && driver != DUMMY_DRIVER;
            let pool = || pool_or_default(datastore.string("TEMPLATE/POOL_NAME")).to_owned();
            Some((
                is_system.then(|| !MOVING_DRIVERS.contains(&driver)),
                (driver == "ceph").then(pool),
            ))
        };
        for (id, (is_shared, pool)) in front_end.read("datastore_pool", "TRUE", read).await? {
            inventory
                .system_datastores
                .extend(is_shared.map(|is_shared| (id, is_shared)));
            inventory.pools.extend(pool.map(|pool| (id, pool)));
        }
        Ok(inventory)
    }
}
