//! The one answer to "which files of the cloud are on this front-end?", for the preflight, the status, the backups and the restore.

use std::collections::BTreeMap;
use std::fmt;
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use one_objects::vm::{self, LcmState};
use one_objects::xml::{self, Node};
use one_objects::{datastore, image};
use oned_conf::Document;
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_status::ObjectKind;

use crate::connection::query::{self, QueryError};
use crate::queries::datastores::{self, is_local};
use crate::queries::document;

/// The key of oned.conf, and its default.
pub const LOCATION_KEY: &str = "DATASTORE_LOCATION";
pub const DEFAULT_LOCATION: &str = "/var/lib/one/datastores";

/// Bounds the memory for a large pool.
const PAGE_ROWS: usize = 500;

/// The unit of `st_blocks`.
const BLOCK_BYTES: u64 = 512;

/// With these transfer drivers, hosts mount the datastore too.
const SHARING_DRIVERS: [&str; 3] = ["shared", "qcow2", "fs_lvm"];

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
    /// Whether hosts use the file in its place, and may be writing to it.
    pub is_shared: bool,
}

impl LocalFile {
    pub fn new(object: ObjectKind, id: i32, name: &str, path: impl AsRef<Path>) -> Self {
        Self {
            object,
            id,
            name: name.to_owned(),
            path: path.as_ref().components().collect(),
            is_settled: true,
            is_shared: false,
        }
    }

    /// A guest's disk can be a link to storage that only the hosts mount. Like the functions below, it blocks while a file server hangs.
    pub fn is_missing(&self, paths: &Paths) -> bool {
        let path = self.below_root(paths);
        self.is_settled && !(path.exists() || self.object == ObjectKind::Vm && path.is_symlink())
    }

    /// The folder of its datastore, and the name of what it has there: the image's file, or the guest's folder.
    pub fn place(&self, paths: &Paths) -> Option<(PathBuf, String)> {
        let path = self.below_root(paths);
        let entry = if self.object == ObjectKind::Vm {
            path.parent()?
        } else {
            &path
        };
        Some((
            entry.parent()?.to_owned(),
            entry.file_name()?.to_str()?.to_owned(),
        ))
    }

    /// Whether only the front-end's own volumes have it. Storage that is mounted for one datastore is the operator's.
    pub fn is_only_on_own_volume(&self, paths: &Paths) -> bool {
        let device = |path: &Path| Some(path.ancestors().find_map(|path| path.metadata().ok())?.dev());
        let own = [paths.data(), paths.data().join("datastores")].map(|path| device(&path));
        let datastore = self.place(paths).map(|(datastore, _)| device(&datastore));
        !self.is_shared && datastore.is_some_and(|device| own.contains(&device))
    }

    /// The bytes of its data and of its snapshots. A thin disk has fewer blocks than bytes.
    pub fn bytes(&self, paths: &Paths) -> u64 {
        let files = self.parts(paths).filter(Metadata::is_file);
        files
            .map(|file| file.len().min(file.blocks() * BLOCK_BYTES))
            .sum()
    }

    /// The Unix time of its last change or arrival. The transfer of a guest keeps the time of its last write, but not that of the inode.
    pub fn changed(&self, paths: &Paths) -> Option<i64> {
        let entry = self
            .place(paths)
            .and_then(|(datastore, name)| datastore.join(name).symlink_metadata().ok());
        self.parts(paths).chain(entry).map(|part| part.ctime()).max()
    }

    fn parts(&self, paths: &Paths) -> impl Iterator<Item = Metadata> {
        let path = self.below_root(paths);
        let snapshots = fs::read_dir(path.with_added_extension("snap"))
            .into_iter()
            .flatten()
            .flatten();
        snapshots
            .flat_map(|entry| entry.metadata())
            .chain(fs::symlink_metadata(path))
    }

    fn below_root(&self, paths: &Paths) -> PathBuf {
        paths
            .root()
            .join(self.path.strip_prefix("/").unwrap_or(&self.path))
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
    let query = format!(
        "SELECT short_body, CAST(oid AS CHAR) FROM vm_pool WHERE {}",
        without_host()
    );
    each_row(&query, settings, paths, |id, vm| {
        found.extend(disks(id, vm, location));
    })
    .await?;
    Ok(found)
}

/// The ids of the system datastores on Ceph. The front-end has the folders of their guests without a host, but none of their disks.
pub async fn ceph_system_datastores(settings: &Settings, paths: &Paths) -> Result<Vec<i64>, QueryError> {
    let is_it = |body: &str| {
        xml::Document::parse(body).is_ok_and(|document| {
            let datastore = document.root();
            datastore.number("TYPE") == Some(datastore::Type::System) && datastore.string("TM_MAD") == "ceph"
        })
    };
    let all = datastores::list(settings, paths).await?.into_iter();
    Ok(all.filter_map(|(body, id)| is_it(&body).then_some(id)).collect())
}

/// The condition for the machines whose disks have left their host, or are on their way. A resumed one is pending first.
fn without_host() -> String {
    let mut actions = Vec::new();
    for action in vm::Action::ALL.iter().filter(|action| action.parks()) {
        actions.push(format!(
            "short_body LIKE '%<ACTION><![CDATA[{}]]>%'",
            action.number()
        ));
    }
    format!(
        "(state IN {} OR state = {} AND lcm_state IN {} OR state IN {} AND ({}))",
        vm::State::sql_list(vm::State::is_parked),
        vm::State::Active.number(),
        LcmState::sql_list(LcmState::moves_parked_disks),
        vm::State::sql_list(vm::State::awaits_deployment),
        actions.join(" OR ")
    )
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
    let is_shared = |body: &str| {
        xml::Document::parse(body)
            .is_ok_and(|datastore| SHARING_DRIVERS.contains(&datastore.root().string("TM_MAD")))
    };
    let local = all
        .filter_map(|(body, id)| is_local(&body).then(|| (id, is_shared(&body))))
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

/// `local_datastores` says of each whether it is shared.
fn image(id: i32, body: &str, local_datastores: &BTreeMap<i64, bool>) -> Option<LocalFile> {
    let document = document::read("image_pool", id, body)?;
    let image = document.root();
    let source = image.string("SOURCE");
    if !source.starts_with('/') {
        return None;
    }
    Some(LocalFile {
        is_shared: *local_datastores.get(&image.number("DATASTORE_ID")?)?,
        is_settled: image.number::<image::State>("STATE")?.is_complete(),
        ..LocalFile::new(ObjectKind::Image, id, image.string("NAME"), source)
    })
}

/// Only numbers become a part of a path.
fn disks(id: i32, body: &str, location: &Path) -> Vec<LocalFile> {
    let Some(document) = document::read("vm_pool", id, body) else {
        return Vec::new();
    };
    let vm = document.root();
    let file = |disk: Node<'_>| {
        let history = vm::last_history(vm)?;
        let is_file = ["file", "fs", "swap"].contains(&disk.string("TYPE").to_lowercase().as_str());
        if !is_file || !datastore::COPYING_DRIVERS.contains(&history.string("TM_MAD")) {
            return None;
        }
        let (datastore, disk): (u32, u32) = (history.number("DS_ID")?, disk.number("DISK_ID")?);
        let path = location.join(format!("{datastore}/{id}/disk.{disk}"));
        // A failed transfer to a host leaves the disks here.
        let state: LcmState = vm.number("LCM_STATE")?;
        Some(LocalFile {
            is_settled: state == LcmState::LcmInit || (state.is_prolog() && state.is_failure()),
            ..LocalFile::new(ObjectKind::Vm, id, vm.string("NAME"), path)
        })
    };
    vm.all("TEMPLATE/DISK").into_iter().filter_map(file).collect()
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
                 <HISTORY_RECORDS><HISTORY><DS_ID>100</DS_ID><TM_MAD><![CDATA[{driver}]]></TM_MAD></HISTORY></HISTORY_RECORDS></VM>"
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
                "<IMAGE><NAME>a</NAME><SOURCE>/a</SOURCE><STATE>{state}</STATE><DATASTORE_ID>{datastore}</DATASTORE_ID></IMAGE>"
            );
            assert_eq!(
                image(0, &body, &[(1, false)].into()).is_some_and(|file| file.is_settled),
                has_file,
                "{body}"
            );
        }
    }
}
