//! Follows the objects whose XML in the database is damaged. No tenant can cause that, because oned stores only well-formed XML.
//!
//! oned cannot load such an object, so nothing happens to it until an administrator repairs it. The rest of a recovery leaves it out.
//! This module makes sure that it is named, and that its orders wait after the repair.

use std::collections::{BTreeMap, BTreeSet};

use one_objects::xml::Node;
use onepod_database::ids::{NETWORKS, SECURITY_GROUPS, VMS};
use onepod_database::rows::LIVE_VMS;
use onepod_os::error::BoxError;

use crate::front_end::among;
use crate::{FrontEnd, orders};

const HOSTS: &str = "host_pool";

/// The pools that a recovery reads, each with the root element of its objects.
const POOLS: [(&str, &str); 9] = [
    (VMS, "VM"),
    (HOSTS, "HOST"),
    (NETWORKS, "VNET"),
    (SECURITY_GROUPS, "SECURITY_GROUP"),
    ("backupjob_pool", "BACKUPJOB"),
    ("datastore_pool", "DATASTORE"),
    ("document_pool", "DOCUMENT"),
    ("image_pool", "IMAGE"),
    ("schedaction_pool", "SCHED_ACTION"),
];

/// Their ids, by their pools.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct Unreadable(BTreeMap<String, BTreeSet<i32>>);

impl Unreadable {
    /// Reads all pools but that of the virtual machines, which the comparison reads anyway.
    pub(crate) async fn find(front_end: FrontEnd<'_>) -> Result<Self, BoxError> {
        let mut found = Self::default();
        for (pool, _) in POOLS.into_iter().filter(|(pool, _)| *pool != VMS) {
            found.set(pool, damaged(pool, "TRUE", front_end).await?);
        }
        Ok(found)
    }

    /// Reads the known ones again, and these virtual machines. Returns whether an object was repaired or deleted.
    pub(crate) async fn refresh(
        &mut self,
        suspect_vms: &BTreeSet<i32>,
        front_end: FrontEnd<'_>,
    ) -> Result<bool, BoxError> {
        let mut has_shrunk = false;
        for (pool, _) in POOLS {
            let known = self.of(pool);
            let ids = if pool == VMS {
                &known | suspect_vms
            } else {
                known.clone()
            };
            if ids.is_empty() {
                continue;
            }
            let still = damaged(pool, &among(&ids), front_end).await?;
            let repaired = &known - &still;
            if !repaired.is_empty() {
                orders::hold(pool, &among(&repaired), front_end).await?;
                has_shrunk = true;
            }
            self.set(pool, still);
        }
        Ok(has_shrunk)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn of(&self, pool: &str) -> BTreeSet<i32> {
        self.0.get(pool).cloned().unwrap_or_default()
    }

    /// Such as `VM 7`.
    pub(crate) fn names(&self) -> Vec<String> {
        let mut names = Vec::new();
        for (pool, root) in POOLS {
            names.extend(self.of(pool).iter().map(|id| format!("{root} {id}")));
        }
        names
    }

    /// A column has the name of a host too, so its guests can be examined.
    pub(crate) async fn host_names(&self, front_end: FrontEnd<'_>) -> Result<Vec<String>, BoxError> {
        let Some(ids) = self.0.get(HOSTS) else {
            return Ok(Vec::new());
        };
        let names = front_end.rows.select(["oid", "name"], HOSTS, &among(ids)).await?;
        Ok(names.into_values().collect())
    }

    fn set(&mut self, pool: &str, ids: BTreeSet<i32>) {
        if ids.is_empty() {
            self.0.remove(pool);
        } else {
            self.0.insert(pool.to_owned(), ids);
        }
    }
}

/// The root element of a pool's objects.
pub(crate) fn root_of(pool: &str) -> &'static str {
    let found = POOLS.iter().find(|(other, _)| *other == pool);
    found.map_or("", |(_, root)| root)
}

async fn damaged(pool: &str, condition: &str, front_end: FrontEnd<'_>) -> Result<BTreeSet<i32>, BoxError> {
    let live = if pool == VMS { LIVE_VMS } else { "TRUE" };
    let condition = format!("{live} AND {condition}");
    // oned goes on beside this, so an object counts only if it is there before and afterwards.
    let mut ids = front_end.ids(pool, &condition).await?;
    let has_id = |object: Node<'_>| object.number::<i32>("ID");
    let readable = front_end.read(pool, &condition, has_id).await?;
    ids.retain(|id| !readable.contains_key(id));
    Ok(&ids & &front_end.ids(pool, &condition).await?)
}
