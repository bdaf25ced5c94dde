//! Takes out of use what the differing guests have, and gives it back when they no longer differ.
//!
//! The changes are those of `onevnet hold` and `onevm lock`. They go directly into the database, because the first ones must precede
//! oned's start. oned rereads an object for each request, and may overwrite a later change, so every examination makes them again.

use std::collections::{BTreeMap, BTreeSet};

use onepod_database::ids::{NETWORKS, VMS};
use onepod_database::rows::LIVE_VMS;
use onepod_os::error::{BoxError, fail};
use serde::{Deserialize, Serialize};

use crate::FrontEnd;
use crate::compare::{Difference, Kind};
use crate::front_end::among;
use crate::guest::Guest;
use crate::record::Record;
use crate::xml::{self, Path as _};

pub(crate) mod leases;
mod locks;
mod vlans;

use leases::{Claims, Holds};
use locks::Locks;

/// A change is lost only if oned writes the same object in the same moment.
const MAX_PASSES: usize = 5;

/// What onepod has changed. An entry goes only after its change was seen undone.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Protections {
    vms: Locks,
    images: Locks,
    /// By the network's id.
    pub(crate) holds: BTreeMap<i32, Holds>,
    /// For a guest's id, the virtual machines to which the database has given one of its addresses.
    pub(crate) conflicts: BTreeMap<i32, BTreeSet<i32>>,
}

/// Makes the database protect exactly the record's differences, and stores the record.
pub(crate) async fn apply(record: &mut Record, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    for _ in 0..MAX_PASSES {
        let Record {
            differences,
            protections,
            ..
        } = record;
        let mut statements = lock(differences, protections, front_end).await?;
        statements.extend(hold(differences, protections, front_end).await?);
        let is_complete = statements.is_empty();
        if !is_complete || Record::load(front_end).await?.as_ref() != Some(record) {
            statements.push(record.statement()?);
            front_end.rows.commit(&statements).await?;
        }
        if is_complete {
            return Ok(());
        }
    }
    fail("the database does not keep the locks and the held addresses")
}

fn of_kinds<'a>(differences: &'a [Difference], kinds: &[Kind]) -> Vec<&'a Guest> {
    differences
        .iter()
        .filter(|difference| kinds.contains(&difference.kind))
        .map(|difference| &difference.guest)
        .collect()
}

fn existing(differences: &[Difference]) -> Vec<&Guest> {
    of_kinds(differences, &[Kind::Unknown, Kind::Moved, Kind::Changed])
}

async fn lock(
    differences: &[Difference],
    made: &mut Protections,
    front_end: FrontEnd<'_>,
) -> Result<Vec<String>, BoxError> {
    let vms: BTreeSet<i32> = of_kinds(differences, &[Kind::Moved, Kind::Changed, Kind::Missing])
        .iter()
        .map(|guest| guest.id)
        .collect();
    let images = images_in_use(&existing(differences), front_end).await?;
    let mut statements = Vec::new();
    for (pool, wanted, locks) in [
        (VMS, vms, &mut made.vms),
        ("image_pool", images, &mut made.images),
    ] {
        let bodies = front_end
            .rows
            .bodies(pool, &among(wanted.iter().chain(locks.keys())))
            .await?;
        locks.retain(|id, _| bodies.contains_key(id));
        for (id, body) in bodies {
            let changed = locks::update(id, &body, &wanted, locks)?;
            statements.extend(changed.map(|new| front_end.rows.compare_and_swap(pool, id, &body, &new)));
        }
    }
    Ok(statements)
}

/// The images to which these guests write.
async fn images_in_use(guests: &[&Guest], front_end: FrontEnd<'_>) -> Result<BTreeSet<i32>, BoxError> {
    let mut used: BTreeSet<i32> = guests
        .iter()
        .flat_map(|guest| guest.persistent_images.clone())
        .collect();
    if guests.is_empty() {
        return Ok(used);
    }
    for (id, body) in front_end
        .rows
        .bodies("image_pool", "body LIKE '%<PERSISTENT>1<%'")
        .await?
    {
        let Ok(image) = xml::parse(&body) else { continue };
        // The drivers for files spell the directory in several ways, and keep the top of a snapshot chain in NAME.snap.
        let name = image
            .root_element()
            .string("SOURCE")
            .rsplit('/')
            .next()
            .unwrap_or_default();
        let is_image = |disk: &String| disk.split('/').any(|part| part.trim_end_matches(".snap") == name);
        if !name.is_empty() && guests.iter().any(|guest| guest.disks.iter().any(is_image)) {
            used.insert(id);
        }
    }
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
        missing: of_kinds(differences, &[Kind::Missing])
            .iter()
            .map(|guest| guest.id)
            .collect(),
        live: front_end.ids(VMS, LIVE_VMS).await?,
    };
    for (id, body) in &networks {
        // oned cannot load a damaged network either, so it gives out none of its addresses.
        let Ok(network) = xml::parse(body) else { continue };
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
