//! What an examination needs from its front-end, and what it reads from the database.

use std::collections::{BTreeMap, BTreeSet};

use one_objects::vm::DUMMY_DRIVER;
use one_objects::xml::{self, Document, Edits, Node};
use onepod_database::local_files;
use onepod_database::rows::{LIVE_VMS, Rows};
use onepod_hosts::ownership::offline_to_stand_back;
use onepod_os::error::{BoxError, fail};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::Settings;

use crate::host::Host;
use crate::vm::Vm;

/// The XML of a large cloud would not fit into the pod's memory at once.
pub(crate) const ROWS_PER_QUERY: usize = 500;

/// A change is lost only if oned writes the same object in the same moment.
pub(crate) const MAX_PASSES: usize = 5;

#[derive(Debug, Clone, Copy)]
pub struct FrontEnd<'a> {
    pub(crate) settings: &'a Settings,
    pub(crate) paths: &'a Paths,
    pub(crate) tools: &'a Tools,
    pub(crate) rows: Rows<'a>,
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

    /// The hosts that are machines, by their names. Only a recovery's record knows which of them were offline in the backup.
    pub(crate) async fn hosts(self) -> Result<BTreeMap<String, Host>, BoxError> {
        let yielded = offline_to_stand_back(self.rows).await?;
        let read = |body: String| {
            let document = Document::parse(&body).ok()?;
            let host = Host::read(document.root(), |id| yielded.contains(&id))?;
            (host.driver != DUMMY_DRIVER).then(|| (document.root().string("NAME").to_owned(), host))
        };
        Ok(self
            .rows
            .bodies("host_pool", "TRUE")
            .await?
            .into_values()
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
        let condition = format!("{LIVE_VMS} AND {}", among(ids));
        self.read("vm_pool", &condition, |vm| Vm::read(vm).ok()).await
    }

    /// What `read` finds in the objects that meet an SQL condition. A damaged object is left out, and `unreadable` names it.
    pub(crate) async fn read<T>(
        self,
        pool: &str,
        condition: &str,
        read: impl Fn(Node<'_>) -> Option<T>,
    ) -> Result<BTreeMap<i32, T>, BoxError> {
        let mut found = BTreeMap::new();
        for part in Vec::from_iter(self.ids(pool, condition).await?).chunks(ROWS_PER_QUERY) {
            let bodies = self.rows.bodies(pool, &among(part)).await?;
            found.extend(
                bodies
                    .iter()
                    .filter_map(|(id, body)| Some((*id, read(Document::parse(body).ok()?.root())?))),
            );
        }
        Ok(found)
    }

    /// Changes the objects that meet an SQL condition, also beside a running oned. `change` must leave its own result as it is.
    pub(crate) async fn rewrite(
        self,
        pool: &str,
        condition: &str,
        change: impl Fn(Node<'_>, &mut Edits),
    ) -> Result<(), BoxError> {
        'parts: for part in Vec::from_iter(self.ids(pool, condition).await?).chunks(ROWS_PER_QUERY) {
            for _ in 0..MAX_PASSES {
                let mut statements = Vec::new();
                for (id, old) in self.rows.bodies(pool, &among(part)).await? {
                    let new = xml::edit(&old, &change).ok().filter(|new| *new != old);
                    statements.extend(new.map(|new| self.rows.compare_and_swap(pool, id, &old, &new)));
                }
                if statements.is_empty() {
                    continue 'parts;
                }
                self.rows.commit(&statements).await?;
            }
            return fail(format!("the database does not keep the changes of {pool}"));
        }
        Ok(())
    }

    /// The names that `INHERIT_…_ATTR` of `oned.conf` lists.
    pub(crate) fn inherited(self, kind: &str) -> Result<Vec<String>, BoxError> {
        let configuration =
            oned_conf::Document::parse(files::read(&self.paths.oned_conf())?.unwrap_or_default())?;
        Ok(configuration
            .get_all(&format!("INHERIT_{kind}_ATTR"))
            .map(|name| name.to_uppercase())
            .collect())
    }

    pub(crate) fn datastore_location(self) -> Result<String, BoxError> {
        let configuration = files::read(&self.paths.oned_conf())?.unwrap_or_default();
        Ok(local_files::location_in(&configuration)?.display().to_string())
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
