//! Writes guests back into the database, under their ids and in their present places.
//!
//! oned has no call for that: a new virtual machine gets a new id, and a deployment or migration replaces the disks. So the adoption
//! writes the virtual machine's rows, and `onedb fsck` then derives the use of hosts, images and quotas. The virtual machine stays
//! locked until that has succeeded, so that an interrupted adoption can be repeated.

use std::collections::BTreeMap;
use std::fs::File;

use jiff::Timestamp;
use onepod_database::ids::VMS;
use onepod_database::rows::LIVE_VMS;
use onepod_os::error::{BoxError, fail};

use crate::compare::judge::{has_booted_since, is_in_place};
use crate::difference::{Difference, DifferenceKind};
use crate::examine::{self, Findings};
use crate::front_end::among;
use crate::guest::Guest;
use crate::record::Record;
use crate::step::Step;
use crate::vm::Vm;
use crate::{FrontEnd, traces};

mod attached_disks;
mod definition;
mod images;
mod interfaces;
mod lost_folder;
mod networks;
mod persistent_copies;
mod rows;
mod snapshots;
mod unknown_images;
mod values;

use definition::Definition;

/// No examination runs until this is dropped.
#[derive(Debug)]
pub struct Adoption<'a> {
    front_end: FrontEnd<'a>,
    record: Record,
    guests: BTreeMap<i32, (Guest, Definition)>,
    refusals: BTreeMap<i32, String>,
    _lock: File,
}

impl<'a> Adoption<'a> {
    /// Examines the guests again, and leaves out those that cannot be adopted. oned may run.
    pub async fn prepare(ids: &[i32], front_end: FrontEnd<'a>) -> Result<Self, BoxError> {
        let lock = Record::lock(front_end.paths).await?;
        let mut record = Record::load(front_end).await?.unwrap_or_default();
        let live = front_end
            .ids(VMS, &format!("{LIVE_VMS} AND {}", among(ids)))
            .await?;
        let mut wanted = Vec::new();
        for id in ids {
            if record.dismissed.remove(id) {
                record.unconfirmed.extend(live.get(id));
            } else if !live.contains(id) {
                if !record.removed.contains(id) {
                    record.difference(*id)?;
                }
            } else if !record.unconfirmed.contains(id) {
                // oned itself corrects some states, so a guest can be confirmed between the list and this command.
                continue;
            }
            wanted.push(*id);
        }
        let mut guests = BTreeMap::new();
        let mut refusals = BTreeMap::new();
        if !wanted.is_empty() {
            let findings = examine::repeat(&mut record, &wanted, front_end).await?;
            let mut replaced = traces::replaced_vms(front_end.paths);
            for id in wanted {
                let planned = match record.difference(id) {
                    Ok(difference) => {
                        plan(difference, replaced.remove(&id), &record, &findings, front_end).await
                    }
                    Err(_) if record.unconfirmed.contains(&id) => {
                        fail("its disks have not been compared. `onepod recover` says why")
                    }
                    Err(_) if !live.contains(&id) => fail("no host and no datastore has its folder"),
                    Err(_) => continue,
                };
                match planned {
                    Ok(planned) => _ = guests.insert(id, planned),
                    Err(error) => _ = refusals.insert(id, error.to_string()),
                }
            }
        }
        Ok(Self {
            front_end,
            record,
            guests,
            refusals,
            _lock: lock,
        })
    }

    /// The guests that are left out, each with the reason and its next step.
    pub fn refusals(&self) -> &BTreeMap<i32, String> {
        &self.refusals
    }

    /// The guests that still differ, each with what its owner must know about its new definition.
    pub fn notes(&self) -> BTreeMap<i32, Vec<String>> {
        self.guests
            .iter()
            .map(|(id, (_, definition))| (*id, definition.notes.clone()))
            .collect()
    }

    /// Writes the virtual machines, and locks them. oned must not run.
    pub async fn write(&mut self) -> Result<(), BoxError> {
        for (id, (guest, definition)) in &self.guests {
            let text =
                persistent_copies::with_new_images(&definition.text, &definition.new_images, self.front_end)
                    .await?;
            let statements = rows::statements(guest, &text, &definition.new_images, self.front_end).await?;
            if self.record.sightings_of(*id).is_empty() {
                lost_folder::create(guest, &text, self.front_end)?;
                self.record.add_sighting(guest.clone());
            }
            self.record.adopted.insert(*id, Timestamp::now().as_second());
            self.record.adopting.insert(*id);
            self.record.superseded.remove(id);
            self.record.unconfirmed.insert(*id);
            self.record.store(statements, self.front_end).await?;
        }
        examine::conclude(&mut self.record, self.front_end).await
    }

    /// Gives the virtual machines to their owners, after `onedb fsck`. Returns the ids that still differ.
    pub async fn finish(mut self) -> Result<Vec<i32>, BoxError> {
        self.record.adopting.clear();
        examine::conclude(&mut self.record, self.front_end).await?;
        Ok(self
            .record
            .differences
            .iter()
            .map(|difference| difference.guest.id)
            .collect())
    }
}

/// Fails with the next step unless the guest can be adopted. `replaced` is its XML in the replaced database.
async fn plan(
    difference: &Difference,
    replaced: Option<String>,
    record: &Record,
    findings: &Findings,
    front_end: FrontEnd<'_>,
) -> Result<(Guest, Definition), BoxError> {
    let id = difference.guest.id;
    let step = Step::of(difference, record);
    let mut guest = match (&step, record.sightings_of(id).first()) {
        (Step::Adopt | Step::AdoptIfOwn, Some(seen)) => seen.clone(),
        (Step::Adopt, None) if difference.has_lost_folder() => {
            lost_folder::sighting(&difference.guest, record, front_end).await?
        }
        _ => return fail(format!("another step must come first. {}", step.describe(id))),
    };
    let documents = findings
        .documents
        .get(&guest.place)
        .ok_or_else(|| format!("{} does not answer", guest.place))?;
    let on_host = guest
        .datastore
        .and_then(|datastore| documents.get(&(datastore, id)));
    let own = front_end
        .body(VMS, id)
        .await?
        .filter(|_| difference.kind != DifferenceKind::Unknown);
    // A shared folder does not show whether its guest is undeployed, or on which host it is powered off.
    if let Some(vm) = own.as_deref().map(Vm::parse).transpose()?
        && is_in_place(&guest, &vm)
        && !has_booted_since(&guest, &vm)
        && !difference.has_lost_folder()
    {
        guest.place = vm.guest.place;
    }
    let latest = latest(&guest, [on_host.cloned(), own.clone(), replaced])
        .or_else(|| own.clone().filter(|_| difference.has_lost_folder()))
        .ok_or("its vm.xml cannot be read. Stop the guest, and import its disks as images")?;
    let mut definition = definition::of(&guest, &latest, own.as_deref(), record, front_end).await?;
    if difference.has_lost_folder() {
        definition.notes.insert(0, lost_folder::NOTE.to_owned());
    }
    images::expect_exclusive(&Vm::parse(&definition.text)?, &record.unconfirmed, front_end).await?;
    rows::statements(&guest, &definition.text, &[], front_end).await?;
    Ok((guest, definition))
}

/// The document of the latest deployment, and of several such the last.
fn latest(guest: &Guest, documents: [Option<String>; 3]) -> Option<String> {
    let dated = documents.into_iter().flatten().filter_map(|document| {
        let described = Vm::parse(&document).ok()?.guest;
        let is_same = guest.created.is_none() || guest.created == described.created;
        Some((described.deployed.filter(|_| is_same)?, document))
    });
    let (_, document) = dated.max_by_key(|(deployed, _)| *deployed)?;
    Some(document)
}
