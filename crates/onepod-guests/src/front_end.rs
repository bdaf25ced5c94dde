//! What an examination needs from its front-end, and what it reads from the database.

use std::collections::{BTreeMap, BTreeSet};

use onepod_database::rows::{LIVE_VMS, Rows};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::Settings;

use crate::guest::{DUMMY, Vm};
use crate::xml::{self, Path as _};

/// `enum HostState`.
const OFFLINE: i32 = 8;

#[derive(Debug, Clone, Copy)]
pub struct FrontEnd<'a> {
    pub(crate) settings: &'a Settings,
    pub(crate) paths: &'a Paths,
    pub(crate) tools: &'a Tools,
    pub(crate) rows: Rows<'a>,
}

#[derive(Debug)]
pub(crate) struct Host {
    pub(crate) id: i32,
    pub(crate) cluster: i32,
    pub(crate) driver: String,
    pub(crate) is_offline: bool,
}

impl<'a> FrontEnd<'a> {
    pub fn new(settings: &'a Settings, paths: &'a Paths, tools: &'a Tools) -> Self {
        Self {
            settings,
            paths,
            tools,
            rows: Rows::new(settings, paths),
        }
    }

    /// The hosts that are machines, by their names.
    pub(crate) async fn hosts(self) -> Result<BTreeMap<String, Host>, BoxError> {
        let read = |(id, body): (i32, String)| {
            let document = xml::parse(&body).ok()?;
            let root = document.root_element();
            let host = Host {
                id,
                cluster: root.number("CLUSTER_ID")?,
                driver: root.string("VM_MAD").to_owned(),
                is_offline: root.number("STATE") == Some(OFFLINE),
            };
            (host.driver != DUMMY).then(|| (root.string("NAME").to_owned(), host))
        };
        Ok(self
            .rows
            .bodies("host_pool", "TRUE")
            .await?
            .into_iter()
            .filter_map(read)
            .collect())
    }

    /// The ids of a pool's rows that meet an SQL condition.
    pub(crate) async fn ids(self, pool: &str, condition: &str) -> Result<BTreeSet<i32>, BoxError> {
        Ok(self
            .rows
            .select(["oid", "''"], pool, condition)
            .await?
            .into_keys()
            .collect())
    }

    /// Those of the virtual machines that are not terminated.
    pub(crate) async fn vms(self, ids: &BTreeSet<i32>) -> Result<BTreeMap<i32, Vm>, BoxError> {
        let mut vms = BTreeMap::new();
        // The XML of a large cloud would not fit into the pod's memory at once.
        for part in Vec::from_iter(ids).chunks(500) {
            let condition = format!("{LIVE_VMS} AND {}", among(part.iter().copied()));
            let bodies = self.rows.bodies("vm_pool", &condition).await?;
            vms.extend(
                bodies
                    .iter()
                    .filter_map(|(id, body)| Some((*id, Vm::parse(body).ok()?))),
            );
        }
        Ok(vms)
    }

    pub(crate) async fn body(self, pool: &str, id: i32) -> Result<Option<String>, BoxError> {
        Ok(self.rows.bodies(pool, &among([&id])).await?.remove(&id))
    }
}

/// The SQL condition for the objects with these ids.
pub(crate) fn among<'a>(ids: impl IntoIterator<Item = &'a i32>) -> String {
    format!(
        "oid IN (-1{})",
        ids.into_iter().map(|id| format!(", {id}")).collect::<String>()
    )
}
