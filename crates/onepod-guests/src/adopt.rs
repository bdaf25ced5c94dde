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
use onepod_os::error::{BoxError, Explain as _, fail};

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
mod networks;
mod persistent_copies;
mod rows;
mod snapshots;
mod values;

use definition::Definition;

/// No examination runs until this is dropped.
#[derive(Debug)]
pub struct Adoption<'a> {
    front_end: FrontEnd<'a>,
    record: Record,
    guests: BTreeMap<i32, (Guest, Definition)>,
    _lock: File,
}

impl<'a> Adoption<'a> {
    /// Examines the guests again, and fails unless all can be adopted. oned may run.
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
                record.difference(*id)?;
            } else if !record.unconfirmed.contains(id) {
                // oned itself corrects some states, so a guest can be confirmed between the list and this command.
                continue;
            }
            wanted.push(*id);
        }
        let mut guests = BTreeMap::new();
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
                    Err(_) => continue,
                };
                guests.insert(
                    id,
                    planned.explain(|error| format!("cannot adopt VM {id}: {error}. Nothing was adopted"))?,
                );
            }
        }
        Ok(Self {
            front_end,
            record,
            guests,
            _lock: lock,
        })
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
                persistent_copies::with_new_images(&definition.text, &definition.diverged, self.front_end)
                    .await?;
            let statements = rows::statements(guest, &text, self.front_end).await?;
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
    let (Step::Adopt, Some(mut guest)) = (&step, record.sightings_of(id).first().cloned()) else {
        return fail(format!("another step must come first. {}", step.describe(id)));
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
    {
        guest.place = vm.guest.place;
    }
    let latest = latest(&guest, [on_host.cloned(), own.clone(), replaced])?;
    let definition = definition::of(&guest, &latest, own.as_deref(), record, front_end).await?;
    images::expect_exclusive(&Vm::parse(&definition.text)?, &record.unconfirmed, front_end).await?;
    rows::statements(&guest, &definition.text, front_end).await?;
    Ok((guest, definition))
}

/// The document of the latest deployment, and of several such the last.
fn latest(guest: &Guest, documents: [Option<String>; 3]) -> Result<String, BoxError> {
    let dated = documents.into_iter().flatten().filter_map(|document| {
        let described = Vm::parse(&document).ok()?.guest;
        let is_same = guest.created.is_none() || guest.created == described.created;
        Some((described.deployed.filter(|_| is_same)?, document))
    });
    let (_, document) = dated
        .max_by_key(|(deployed, _)| *deployed)
        .ok_or("its vm.xml cannot be read. Stop the guest, and import its disks as images")?;
    Ok(document)
}
