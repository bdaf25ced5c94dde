//! The one answer to "which files of the cloud are on this front-end?", for the preflight, the status and the restore.

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};

use oned_conf::Document;
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_status::ObjectKind;

use crate::datastores::{self, is_local};
use crate::document::element;
use crate::query::{self, QueryError};

/// The key of oned.conf, and its default.
pub const LOCATION_KEY: &str = "DATASTORE_LOCATION";
pub const DEFAULT_LOCATION: &str = "/var/lib/one/datastores";

/// Bounds the memory for a large pool.
const PAGE_ROWS: usize = 500;

/// READY, USED, DISABLED, CLONE and `USED_PERS` of `enum ImageState`.
const COMPLETE_IMAGES: [&str; 5] = ["1", "2", "3", "6", "8"];

/// STOPPED and UNDEPLOYED; waiting for a host after one of the actions undeploy, undeploy-hard and stop; and the transfers
/// to and from the front-end, with their failures (7.0.2 to 7.4.0, `enum VmState`, `VMActions::Action` and `LcmState`).
const WITHOUT_HOST: &str = "(state IN (4, 9) OR state = 3 AND lcm_state IN (9, 10, 30, 31, 41, 42, 49, 50) OR state IN (1, 2) AND (\
    short_body LIKE '%<ACTION><![CDATA[5]]>%' OR short_body LIKE '%<ACTION><![CDATA[6]]>%' OR short_body LIKE '%<ACTION><![CDATA[9]]>%'))";

/// No transfer, or a failed one back to a host.
const AT_REST: [&str; 3] = ["0", "49", "50"];

/// These transfer drivers move a guest without a host to the front-end. The others leave its disks on their storage.
const MOVING_DRIVERS: [&str; 2] = ["local", "ssh"];

/// The file of an image, or a disk of a stopped or undeployed guest.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct LocalFile {
    pub object: ObjectKind,
    pub id: i32,
    pub name: String,
    pub path: PathBuf,
    /// Whether the file must exist now. Otherwise it is being made, moved or removed.
    pub is_settled: bool,
}

impl LocalFile {
    pub fn new(object: ObjectKind, id: i32, name: &str, path: impl AsRef<Path>) -> Self {
        Self {
            object,
            id,
            name: name.to_owned(),
            path: path.as_ref().components().collect(),
            is_settled: true,
        }
    }

    /// Blocks while a file server hangs. A guest's disk can be a link to storage that only the hosts mount.
    pub fn is_missing(&self, paths: &Paths) -> bool {
        let path = paths
            .root()
            .join(self.path.strip_prefix("/").unwrap_or(&self.path));
        self.is_settled && !(path.exists() || self.object == ObjectKind::Vm && path.is_symlink())
    }
}

impl fmt::Display for LocalFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} ({})", self.object.name(), self.id, self.name)
    }
}

/// `location` is the effective [`LOCATION_KEY`].
pub async fn list(location: &Path, settings: &Settings, paths: &Paths) -> Result<Vec<LocalFile>, QueryError> {
    let mut found = images(settings, paths).await?;
    let query = format!("SELECT short_body, CAST(oid AS CHAR) FROM vm_pool WHERE {WITHOUT_HOST}");
    each_row(&query, settings, paths, |id, vm| {
        found.extend(disks(id, vm, location));
    })
    .await?;
    Ok(found)
}

/// The location of the datastores for these settings, also before oned.conf is rendered.
pub fn location(settings: &Settings, paths: &Paths) -> Result<PathBuf, BoxError> {
    match settings.overrides().text("oned", LOCATION_KEY) {
        Some(location) => Ok(location.into()),
        None => location_in(&files::read(&paths.oned_conf())?.unwrap_or_default()),
    }
}

/// The location of the datastores in this oned.conf.
pub fn location_in(oned_conf: &[u8]) -> Result<PathBuf, BoxError> {
    let document = Document::parse(oned_conf)?;
    Ok(document
        .get(LOCATION_KEY)
        .as_deref()
        .unwrap_or(DEFAULT_LOCATION)
        .into())
}

pub(crate) async fn images(settings: &Settings, paths: &Paths) -> Result<Vec<LocalFile>, QueryError> {
    let all = datastores::list(settings, paths).await?.into_iter();
    let local = all
        .filter_map(|(body, id)| is_local(&body).then_some(id))
        .collect();
    let mut found = Vec::new();
    let query = "SELECT body, CAST(oid AS CHAR) FROM image_pool WHERE body LIKE '%<SOURCE><![CDATA[/%'";
    each_row(query, settings, paths, |id, body| {
        found.extend(image(id, body, &local));
    })
    .await?;
    Ok(found)
}

/// `query` selects a text and the id, and ends with a condition.
async fn each_row(
    query: &str,
    settings: &Settings,
    paths: &Paths,
    mut visit: impl FnMut(i32, &str),
) -> Result<(), QueryError> {
    let mut last = -1;
    loop {
        let page = format!("{query} AND oid > {last} ORDER BY oid LIMIT {PAGE_ROWS}");
        let rows = query::numbers(&page, settings, paths).await?;
        for (text, id) in &rows {
            visit(*id, text);
            last = *id;
        }
        if rows.len() < PAGE_ROWS {
            return Ok(());
        }
    }
}

fn image(id: i32, body: &str, local_datastores: &BTreeSet<i64>) -> Option<LocalFile> {
    let source = element(body, "SOURCE").filter(|source| source.starts_with('/'))?;
    let is_here = local_datastores.contains(&element(body, "DATASTORE_ID")?.parse().ok()?);
    let is_settled = COMPLETE_IMAGES.contains(&element(body, "STATE")?);
    is_here.then_some(LocalFile {
        is_settled,
        ..LocalFile::new(ObjectKind::Image, id, element(body, "NAME")?, source)
    })
}

/// A user's text comes before the history, and only numbers become a part of a path.
fn disks(id: i32, vm: &str, location: &Path) -> Vec<LocalFile> {
    let history = vm.rsplit_once("<HISTORY>").unwrap_or_default().1;
    let number = |xml, name| element(xml, name)?.parse::<u32>().ok();
    let file = |disk| {
        element(history, "TM_MAD").filter(|driver| MOVING_DRIVERS.contains(driver))?;
        element(disk, "TYPE")
            .filter(|kind| ["file", "fs", "swap"].contains(&kind.to_lowercase().as_str()))?;
        let path = format!(
            "{}/{id}/disk.{}",
            number(history, "DS_ID")?,
            number(disk, "DISK_ID")?
        );
        Some(LocalFile {
            is_settled: AT_REST.contains(&element(vm, "LCM_STATE")?),
            ..LocalFile::new(ObjectKind::Vm, id, element(vm, "NAME")?, location.join(path))
        })
    };
    let disks = element(vm, "TEMPLATE").unwrap_or_default().split("</DISK>");
    disks.filter_map(file).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_file_disks_of_a_moving_driver_come_to_the_front_end() {
        for (driver, kind, count) in [
            ("local", "FILE", 1),
            ("ssh", "fs", 1),
            ("local", "BLOCK", 0),
            ("shared", "FILE", 0),
            ("ceph", "RBD", 0),
        ] {
            let vm = format!(
                "<VM><NAME>web</NAME><LCM_STATE>0</LCM_STATE><TEMPLATE><DISK><DISK_ID>2</DISK_ID><TYPE><![CDATA[{kind}]]></TYPE></DISK></TEMPLATE>\
                 <HISTORY><DS_ID>100</DS_ID><TM_MAD><![CDATA[{driver}]]></TM_MAD></HISTORY></VM>"
            );
            let expected = LocalFile::new(ObjectKind::Vm, 7, "web", "/srv/100/7/disk.2");
            assert_eq!(disks(7, &vm, Path::new("/srv/")), vec![expected; count], "{vm}");
        }
    }

    #[test]
    fn an_image_has_its_file_from_the_end_of_its_copy_to_its_deletion() {
        for (state, datastore, has_file) in [
            (1, 1, true),
            (8, 1, true),
            (4, 1, false),
            (7, 1, false),
            (1, 100, false),
        ] {
            let body = format!(
                "<NAME>a</NAME><SOURCE>/a</SOURCE><STATE>{state}</STATE><DATASTORE_ID>{datastore}</DATASTORE_ID>"
            );
            assert_eq!(
                image(0, &body, &[1].into()).is_some_and(|file| file.is_settled),
                has_file,
                "{body}"
            );
        }
    }
}
