//! The objects of a cloud, in the front-end's database or in a scratch copy of a dump.

use std::path::Path;

use one_xmlrpc::Element;
use onepod_database::rows::{LIVE_VMS, Rows};
use onepod_database::state::DatabaseState;
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::{Database, Settings};

use super::dump::Dump;
use crate::database;
use crate::migrate::precedes_7;

/// Bounds the memory for a large pool.
const PAGE_ROWS: usize = 200;

/// The settings and paths with which queries reach these tables.
pub(super) struct Tables {
    pub(super) settings: Settings,
    pub(super) paths: Paths,
}

impl Tables {
    pub(super) fn of_front_end(settings: &Settings, paths: &Paths) -> Self {
        Self {
            settings: settings.clone(),
            paths: paths.clone(),
        }
    }

    /// Gives the dump a volume of its own in `directory`, beside the files of this image.
    pub(super) async fn of_dump(
        dump: &Dump,
        directory: &Path,
        settings: &Settings,
        paths: &Paths,
        tools: &Tools,
    ) -> Result<Self, BoxError> {
        let scratch = Paths::new(directory.join("scratch"));
        files::directory(&scratch.data(), 0o700)?;
        for name in ["etc", "usr"] {
            files::link(&scratch.root().join(name), &paths.root().join(name))?;
        }
        tracing::info!("import: reading the objects of the dump");
        dump.write_sqlite(&scratch.sqlite(), tools).await?;
        Ok(Self {
            settings: settings.clone().with_database(Database::Sqlite),
            paths: scratch,
        })
    }

    pub(super) fn rows(&self) -> Rows<'_> {
        Rows::new(&self.settings, &self.paths)
    }

    /// Leaves out terminated virtual machines, and rows that oned could not read either.
    pub(super) async fn each(
        &self,
        pool: &str,
        mut visit: impl FnMut(i32, &Element),
    ) -> Result<(), BoxError> {
        let parse = |id, body: &str| match Element::parse(body) {
            Ok(object) => visit(id, &object),
            Err(error) => {
                tracing::warn!("import: the row {id} of {pool} cannot be read, and is not checked: {error}");
            }
        };
        self.each_body(pool, parse).await
    }

    pub(super) async fn each_body(
        &self,
        pool: &str,
        mut visit: impl FnMut(i32, &str),
    ) -> Result<(), BoxError> {
        let condition = if pool == "vm_pool" { LIVE_VMS } else { "TRUE" };
        let mut last = -1;
        loop {
            let page = self
                .rows()
                .bodies(
                    pool,
                    &format!("{condition} AND oid > {last} ORDER BY oid LIMIT {PAGE_ROWS}"),
                )
                .await?;
            for (id, body) in &page {
                visit(*id, body);
                last = *id;
            }
            if page.len() < PAGE_ROWS {
                return Ok(());
            }
        }
    }

    pub(super) async fn precede_7(&self) -> Result<bool, BoxError> {
        let state = database::current_state(&self.settings, &self.paths).await?;
        Ok(matches!(state, DatabaseState::Older { found, .. } if precedes_7(&found)))
    }

    /// The virtual machines from `onehost importvm`, which the migration to 7.0 terminates.
    pub(super) async fn wild_guests(&self) -> Result<Vec<i32>, BoxError> {
        if !self.precede_7().await? {
            return Ok(Vec::new());
        }
        let condition = format!("{LIVE_VMS} AND oid IN (SELECT vmid FROM vm_import)");
        Ok(self
            .rows()
            .select(["oid", "''"], "vm_pool", &condition)
            .await?
            .into_keys()
            .collect())
    }
}

/// Calls `visit` with the path and the text of each element that has no children.
pub(super) fn each_attribute(element: &Element, above: &str, visit: &mut impl FnMut(&str, &str)) {
    for child in &element.children {
        let path = format!("{above}{}", child.name);
        if child.children.is_empty() {
            visit(&path, child.text.trim());
        } else {
            each_attribute(child, &(path + "/"), visit);
        }
    }
}
