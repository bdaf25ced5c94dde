//! Writes guests back into the database, under their ids and in their present places.
//!
//! oned has no call for that: a new virtual machine gets a new id, and a deployment or migration replaces the disks. So the adoption
//! writes the virtual machine's rows, and `onedb fsck` then derives the use of hosts, images and quotas. The virtual machine stays
//! locked until that has succeeded, so that an interrupted adoption can be repeated.

use std::collections::BTreeMap;
use std::fs::File;

use onepod_database::ids::VMS;
use onepod_os::error::{BoxError, Explain as _, fail};

use crate::compare::{Difference, Kind, has_more_devices};
use crate::examine::{self, Findings};
use crate::guest::{Guest, Place, Vm};
use crate::record::Record;
use crate::{FrontEnd, traces};

mod images;
mod networks;
mod rows;

/// No examination runs until this is dropped.
#[derive(Debug)]
pub struct Adoption<'a> {
    front_end: FrontEnd<'a>,
    record: Record,
    /// Each guest with its latest XML.
    guests: BTreeMap<i32, (Guest, String)>,
    _lock: File,
}

impl<'a> Adoption<'a> {
    /// Examines the guests again, and fails unless all can be adopted. oned may run.
    pub async fn prepare(ids: &[i32], front_end: FrontEnd<'a>) -> Result<Self, BoxError> {
        let lock = Record::lock(front_end.paths).await?;
        let mut record = Record::load(front_end).await?.unwrap_or_default();
        for id in ids {
            record.difference(*id)?;
        }
        let findings = examine::repeat(&mut record, ids, front_end).await?;
        let mut replaced = traces::replaced_vms(front_end.paths);
        let mut guests = BTreeMap::new();
        // One that no longer differs needs nothing.
        for difference in record
            .differences
            .iter()
            .filter(|difference| ids.contains(&difference.guest.id))
        {
            let guest = &difference.guest;
            let checked = async {
                let on_host = locate(difference, &record, &findings)?;
                let own = front_end
                    .body(VMS, guest.id)
                    .await?
                    .filter(|_| difference.kind != Kind::Unknown);
                let document = latest(guest, [on_host, own, replaced.remove(&guest.id)])?;
                if difference.kind == Kind::Changed && has_more_devices(guest, &Vm::parse(&document)?) {
                    return fail(
                        "nothing describes the devices that were attached after its last boot. `onepod recover` has the steps by hand",
                    );
                }
                rows::statements(guest, &document, front_end).await?;
                Ok::<_, BoxError>(document)
            };
            let document = checked
                .await
                .explain(|error| format!("cannot adopt VM {}: {error}. Nothing was adopted", guest.id))?;
            guests.insert(guest.id, (guest.clone(), document));
        }
        Ok(Self {
            front_end,
            record,
            guests,
            _lock: lock,
        })
    }

    /// Writes the virtual machines, and locks them. oned must not run.
    pub async fn write(&mut self) -> Result<(), BoxError> {
        for (id, (guest, document)) in &self.guests {
            let mut statements = rows::statements(guest, document, self.front_end).await?;
            self.record.adopting.insert(*id);
            self.record.unconfirmed.insert(*id);
            statements.push(self.record.statement()?);
            self.front_end.rows.commit(&statements).await?;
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

/// Fails unless it is certain where the guest is. Returns its `vm.xml`, if that can be read.
fn locate(
    Difference { kind, guest, .. }: &Difference,
    record: &Record,
    findings: &Findings,
) -> Result<Option<String>, BoxError> {
    if *kind == Kind::Missing
        || matches!(guest.place, Place::Nowhere | Place::Aside(_))
        || record.protections.conflicts.contains_key(&guest.id)
    {
        return fail("`onepod recover` names a step that must come first");
    }
    if record
        .sightings
        .iter()
        .filter(|other| other.id == guest.id && other.is_running)
        .count()
        > 1
    {
        return fail("it runs on several hosts. Stop all but one of its domains with virsh");
    }
    if !guest.is_running && !record.silent.is_empty() {
        return fail("it may run on a host that has not been examined");
    }
    let documents = findings
        .documents
        .get(&guest.place)
        .ok_or_else(|| format!("{} does not answer", guest.place))?;
    Ok(guest
        .datastore
        .and_then(|datastore| documents.get(&(datastore, guest.id)))
        .cloned())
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
