//! The guests and images that have changed since an import. The old front-end would overwrite their disks, or give their addresses out.

use std::collections::{BTreeMap, BTreeSet};

use one_objects::vm::{LcmState, State};
use one_xmlrpc::Element;
use onepod_os::error::BoxError;

use super::tables::{Tables, each_attribute};

/// Each migration, resumption and change of a device adds a history record. A guest's own shutdown changes none of these.
const OF_GUESTS: [&str; 10] = [
    "HISTORY_RECORDS/HISTORY/SEQ",
    "HISTORY_RECORDS/HISTORY/HID",
    "SNAPSHOTS/SNAPSHOT/ID",
    "SNAPSHOTS/CURRENT_BASE",
    "TEMPLATE/DISK/DISK_ID",
    "TEMPLATE/DISK/SIZE",
    "TEMPLATE/NIC/MAC",
    "TEMPLATE/NIC_ALIAS/MAC",
    "TEMPLATE/SNAPSHOT/SNAPSHOT_ID",
    "BACKUPS/BACKUP_IDS/ID",
];
/// A persistent image that a guest has written back has a later `MODTIME`, which the migration to 7.0 sets to `REGTIME`.
const OF_IMAGES: [&str; 4] = [
    "SOURCE",
    "PERSISTENT",
    "SNAPSHOTS/SNAPSHOT/ID",
    "BACKUP_INCREMENTS/INCREMENT/ID",
];

/// A line for each object.
pub(super) async fn differences(old: &Tables, new: &Tables) -> Result<Vec<String>, BoxError> {
    let wild = old.wild_guests().await?;
    let mut lines = Vec::new();
    for (pool, kind, ignored) in [("vm_pool", "VM", &wild[..]), ("image_pool", "image", &[])] {
        let (before, after) = (fingerprints(old, pool).await?, fingerprints(new, pool).await?);
        let ids: BTreeSet<_> = before
            .keys()
            .chain(after.keys())
            .filter(|id| !ignored.contains(id))
            .collect();
        lines.extend(
            ids.into_iter()
                .filter_map(|id| match (before.get(id), after.get(id)) {
                    (None, _) => Some(format!("{kind} {id} is new")),
                    (_, None) => Some(format!("{kind} {id} is gone")),
                    (before, after) => (before != after).then(|| format!("{kind} {id} has changed")),
                }),
        );
    }
    Ok(lines)
}

async fn fingerprints(tables: &Tables, pool: &str) -> Result<BTreeMap<i32, BTreeSet<String>>, BoxError> {
    let mut all = BTreeMap::new();
    tables
        .each(pool, |id, object| drop(all.insert(id, fingerprint(object))))
        .await?;
    Ok(all)
}

fn fingerprint(object: &Element) -> BTreeSet<String> {
    let mut facts = BTreeSet::new();
    let wanted: &[&str] = if object.name == "VM" {
        // A guest can power itself off, which changes no disk on the front-end.
        let is_on_its_host = object.number("STATE") == Some(State::Poweroff)
            || object.number("LCM_STATE").is_some_and(LcmState::may_be_running);
        if !is_on_its_host {
            facts.insert(["STATE", "LCM_STATE"].map(|name| object.text_at(name)).join(" "));
        }
        &OF_GUESTS
    } else {
        facts.extend(
            ["REGTIME", "MODTIME"]
                .iter()
                .filter_map(|name| Some(object.find(name)?.text.clone())),
        );
        &OF_IMAGES
    };
    each_attribute(object, "", &mut |path, text| {
        if wanted.contains(&path) {
            facts.insert(format!("{path}={text}"));
        }
    });
    facts
}
