//! Finds datastores that cannot work in the pod, which has no root, no block devices and no client for Ceph. OpenNebula accepts them
//! without a warning.

use std::fs;

use one_xmlrpc::{Endpoint, Object, Pool, fields};
use onepod_os::files::mounts;
use onepod_os::paths::Paths;
use onepod_settings::auth;
use onepod_status::StatusBoard;
use onepod_status::view::UnusableDatastore;

/// Drivers that run their commands on the front-end unless `BRIDGE_LIST` names a host (7.4.0, `src/tm_mad` and `src/datastore_mad`).
const BRIDGED_DRIVERS: [&str; 4] = ["ceph", "fs_lvm", "fs_lvm_ssh", "lvm"];

fields! {
    mod datastore {
        ID = "ID",
        NAME = "NAME",
        BASE_PATH = "BASE_PATH",
        DS_MAD = "DS_MAD",
        TM_MAD = "TM_MAD",
        BRIDGE_LIST = "TEMPLATE/BRIDGE_LIST",
        NFS_AUTO_ENABLE = "TEMPLATE/NFS_AUTO_ENABLE",
    }
}

const DATASTORES: Pool = Pool::datastores(datastore::PATHS);

/// Updates the status, and logs new findings. Without an answer the last ones stay: oned's own probe reports that.
pub async fn check(oned: &Endpoint, paths: &Paths, board: &StatusBoard) {
    let mut found = Vec::new();
    let Ok(client) = auth::log_in(oned, None, paths).await else {
        return;
    };
    if client
        .objects(&DATASTORES, |datastore| found.extend(unusable(datastore)))
        .await
        .is_err()
    {
        return;
    }
    // A mount of NFS can hang.
    let unmounted = move || {
        let is_mounted =
            |path: &String| fs::canonicalize(path).is_ok_and(|path| mounts::is_mount_point(&path));
        let found = found
            .into_iter()
            .filter(|(_, mount)| !mount.as_ref().is_some_and(is_mounted));
        found.map(|(datastore, _)| datastore).collect::<Vec<_>>()
    };
    let Ok(found) = tokio::task::spawn_blocking(unmounted).await else {
        return;
    };
    let before = board.replace_unusable_datastores(found.clone());
    for datastore in found.iter().filter(|datastore| !before.contains(datastore)) {
        tracing::warn!(
            "datastore {} ({}): {}",
            datastore.id,
            datastore.name,
            datastore.problem
        );
    }
}

/// The problem of a datastore, and the directory at which a mount solves it.
fn unusable(datastore: &Object) -> Option<(UnusableDatastore, Option<String>)> {
    if datastore.get(datastore::BRIDGE_LIST).is_some() {
        return None;
    }
    let mut drivers = [datastore.get(datastore::DS_MAD), datastore.get(datastore::TM_MAD)]
        .into_iter()
        .flatten();
    let (problem, mount) = if let Some(driver) = drivers.find(|driver| BRIDGED_DRIVERS.contains(driver)) {
        let problem = format!(
            "the driver {driver} cannot run in the pod: set BRIDGE_LIST to hosts that reach the storage"
        );
        (problem, None)
    } else if datastore
        .get(datastore::NFS_AUTO_ENABLE)?
        .eq_ignore_ascii_case("yes")
    {
        let path = datastore.get(datastore::BASE_PATH)?.replace("//", "/");
        let problem = format!(
            "NFS_AUTO_ENABLE cannot mount in the pod, so files go to the front-end's own volume: mount the export at {path} \
             (extraVolumeMounts), or set BRIDGE_LIST"
        );
        (problem, Some(path))
    } else {
        return None;
    };
    let id = datastore.parse(datastore::ID)?;
    let name = datastore.get(datastore::NAME)?.to_owned();
    Some((UnusableDatastore { id, name, problem }, mount))
}
