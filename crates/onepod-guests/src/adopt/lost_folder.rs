//! Gives a guest on Ceph a new folder on the front-end, from which the driver deploys it again (7.4.0, `tm/ceph/mv`).

use std::fs;
use std::path::Path;

use one_objects::datastore;
use one_objects::xml::Node;
use onepod_os::error::{BoxError, Explain as _};
use onepod_os::files;

use crate::FrontEnd;
use crate::guest::{Guest, Whereabouts};
use crate::record::Record;
use crate::storage::folder::Folder;
use crate::storage::volumes;
use crate::vm::disk::pool_or_default;

pub(super) const NOTE: &str =
    "it is undeployed, and has lost its folder with any UEFI variables, TPM and saved memory";

/// The guest of the database as an undeployed one with an empty folder.
pub(super) async fn sighting(
    own: &Guest,
    record: &Record,
    front_end: FrontEnd<'_>,
) -> Result<Guest, BoxError> {
    let pools: Vec<&str> = record
        .volumes_of(own.id)
        .keys()
        .map(|name| volumes::pool(name))
        .collect();
    let has_pool = |datastore: Node<'_>| {
        let is_it = datastore.number("TYPE") == Some(datastore::Type::System)
            && datastore.string("TM_MAD") == "ceph"
            && pools.contains(&pool_or_default(datastore.string("TEMPLATE/POOL_NAME")));
        is_it.then_some(())
    };
    // The database has no datastore for a guest that was first deployed after the backup.
    let of_pool = front_end.read("datastore_pool", "TRUE", has_pool).await?;
    let datastore = own.datastore.or(of_pool.into_keys().next());
    Ok(Guest {
        place: Whereabouts::FrontEnd,
        datastore: Some(datastore.ok_or("no system datastore has the pool of its disks. Create one")?),
        is_running: false,
        folder: Some(Folder::default()),
        ..own.clone()
    })
}

/// An examination overlooks a folder without `vm.xml` and without disks.
pub(super) fn create(guest: &Guest, document: &str, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let datastore = guest.datastore.ok_or("it has no datastore")?;
    let folder = Path::new(&front_end.datastore_location()?).join(format!("{datastore}/{}", guest.id));
    fs::create_dir_all(&folder).explain(|error| format!("cannot create {}: {error}", folder.display()))?;
    Ok(files::write(&folder.join("vm.xml"), document.as_bytes(), 0o660)?)
}
