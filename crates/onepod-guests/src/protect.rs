//! Takes out of use what the differing guests have, and gives it back when they no longer differ.
//!
//! The changes are those of `onevnet hold` and `onevm lock`. They go directly into the database, because the first ones must precede
//! oned's start. oned rereads an object for each request, and may overwrite a later change, so every examination makes them again.

use std::collections::{BTreeMap, BTreeSet};

use one_objects::lock::Level;
use one_objects::xml::Document;
use onepod_database::ids::{NETWORKS, VMS};
use onepod_database::rows::LIVE_VMS;
use onepod_os::error::{BoxError, fail};

use crate::FrontEnd;
use crate::difference::{Difference, DifferenceKind};
use crate::front_end::{MAX_PASSES, ROWS_PER_QUERY, among};
use crate::guest::Guest;
use crate::record::{Locks, Protections, Record};
use crate::storage::folder::image_name;

pub(crate) mod leases;
mod locks;
mod vlans;

use leases::Claims;

/// Makes the database protect exactly the record's differences and unverified virtual machines, and stores the record.
pub(crate) async fn apply(record: &mut Record, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let vms = record
        .differences
        .iter()
        .filter(|difference| difference.kind != DifferenceKind::Unknown)
        .map(|difference| difference.guest.id)
        .chain(record.unverified.clone())
        .map(|id| (id, Level::Use))
        .collect();
    let images = images_in_use(record, front_end).await?;
    for _ in 0..MAX_PASSES {
        let changed = [
            lock(VMS, &vms, |made| &mut made.vms, record, front_end).await?,
            lock("image_pool", &images, |made| &mut made.images, record, front_end).await?,
            hold_addresses(record, front_end).await?,
        ];
        if !changed.contains(&true) {
            if Record::load(front_end).await?.as_ref() != Some(record) {
                record.store(Vec::new(), front_end).await?;
            }
            return Ok(());
        }
    }
    fail("the database does not keep the locks and the held addresses")
}

/// The part of [`apply`] that a new network needs at once. Returns whether it has changed a network.
pub(crate) async fn hold_addresses(record: &mut Record, front_end: FrontEnd<'_>) -> Result<bool, BoxError> {
    let statements = hold(&record.differences, &mut record.protections, front_end).await?;
    commit(statements, record, front_end).await
}

async fn commit(statements: Vec<String>, record: &Record, front_end: FrontEnd<'_>) -> Result<bool, BoxError> {
    let has_changes = !statements.is_empty();
    if has_changes {
        record.store(statements, front_end).await?;
    }
    Ok(has_changes)
}

fn existing(differences: &[Difference]) -> Vec<&Guest> {
    let existing = differences.iter().filter(|difference| !difference.is_gone());
    existing.map(|difference| &difference.guest).collect()
}

/// Returns whether it has changed an object.
async fn lock(
    pool: &str,
    wanted: &BTreeMap<i32, Level>,
    locks_in: fn(&mut Protections) -> &mut Locks,
    record: &mut Record,
    front_end: FrontEnd<'_>,
) -> Result<bool, BoxError> {
    let ids: BTreeSet<i32> = wanted
        .keys()
        .chain(locks_in(&mut record.protections).keys())
        .copied()
        .collect();
    let mut has_changes = false;
    for part in Vec::from_iter(ids).chunks(ROWS_PER_QUERY) {
        let bodies = front_end.rows.bodies(pool, &among(part)).await?;
        let locks = locks_in(&mut record.protections);
        let mut statements = Vec::new();
        for id in part {
            let Some(body) = bodies.get(id) else {
                locks.remove(id);
                continue;
            };
            let (level, rows) = (wanted.get(id).copied(), front_end.rows);
            let statement = match locks::update(*id, body, level, locks) {
                Ok(changed) => changed.map(|new| locks::statement(pool, *id, body, &new, rows)),
                // `unreadable` names it.
                Err(_) => {
                    level.and_then(|level| locks::statement_for_damaged(pool, *id, body, level, locks, rows))
                }
            };
            statements.extend(statement);
        }
        has_changes |= commit(statements, record, front_end).await?;
    }
    Ok(has_changes)
}

/// The images to which the differing guests write, and those that they read although oned would let their owners delete them.
async fn images_in_use(record: &Record, front_end: FrontEnd<'_>) -> Result<BTreeMap<i32, Level>, BoxError> {
    let guests = existing(&record.differences);
    if guests.is_empty() {
        return Ok(BTreeMap::new());
    }
    let seen = guests
        .iter()
        .filter_map(|guest| record.sightings_of(guest.id).first());
    let names: BTreeSet<&str> = seen.flat_map(Guest::image_names).collect();
    let mut used = front_end
        .read("image_pool", "TRUE", |image| {
            let level = match ["PERSISTENT", "RUNNING_VMS"].map(|name| image.string(name)) {
                ["1", _] => Level::Use,
                [_, "0"] => Level::Manage,
                _ => return None,
            };
            names
                .contains(image_name(image.string("SOURCE")))
                .then_some(level)
        })
        .await?;
    used.extend(
        guests
            .iter()
            .flat_map(|guest| &guest.persistent_images)
            .map(|id| (*id, Level::Use)),
    );
    Ok(used)
}

async fn hold(
    differences: &[Difference],
    made: &mut Protections,
    front_end: FrontEnd<'_>,
) -> Result<Vec<String>, BoxError> {
    made.conflicts.clear();
    let guests = existing(differences);
    if guests.is_empty() && made.holds.is_empty() {
        return Ok(Vec::new());
    }
    let networks = front_end.rows.bodies(NETWORKS, "TRUE").await?;
    let nics = guests.iter().flat_map(|guest| &guest.nics);
    let of_lost_networks = nics.filter(|nic| nic.network.is_some_and(|id| !networks.contains_key(&id)));
    let vlans: Vec<usize> = of_lost_networks.filter_map(|nic| nic.vlan).collect();
    let mut statements = Vec::from_iter(vlans::reserve(&vlans, front_end).await?);
    let claims = Claims {
        guests,
        missing: differences
            .iter()
            .filter(|difference| difference.is_gone())
            .map(|difference| difference.guest.id)
            .collect(),
        live: front_end.ids(VMS, LIVE_VMS).await?,
    };
    for (id, body) in &networks {
        // oned cannot load a damaged network either, so it gives out none of its addresses.
        let Ok(network) = Document::parse(body) else {
            continue;
        };
        let changed = leases::update(
            &network,
            &claims,
            made.holds.entry(*id).or_default(),
            &mut made.conflicts,
        );
        statements.extend(changed.map(|new| front_end.rows.compare_and_swap(NETWORKS, *id, body, &new)));
    }
    made.holds
        .retain(|id, holds| networks.contains_key(id) && !holds.is_empty());
    Ok(statements)
}
