//! What `onepod recover` says about guests. Names and paths come from hosts, so the caller must make them safe for a terminal.

use std::collections::BTreeMap;

use onepod_os::error::BoxError;
use onepod_os::format;
use serde::Serialize;

use crate::FrontEnd;
use crate::compare::{Difference, Kind};
use crate::guest::Place;
use crate::record::Record;

#[derive(Debug, Serialize)]
pub struct Report {
    guests: Vec<Entry>,
    /// Each with its error.
    silent_hosts: BTreeMap<String, String>,
    remarks: Vec<String>,
}

#[derive(Debug, Serialize)]
struct Entry {
    id: i32,
    kind: Kind,
    name: String,
    owner: String,
    finding: String,
    disks: Vec<String>,
    addresses: Vec<String>,
    /// Its commands contain only numbers, so that they are safe to paste.
    next_step: String,
}

impl Report {
    /// The result of the last examination.
    pub async fn read(front_end: FrontEnd<'_>) -> Result<Self, BoxError> {
        let record = Record::load(front_end).await?.unwrap_or_default();
        let remarks = record
            .remarks
            .iter()
            .flat_map(|(place, all)| all.iter().map(move |remark| format!("{place}: {remark}")));
        Ok(Self {
            guests: record
                .differences
                .iter()
                .map(|difference| entry(difference, &record))
                .collect(),
            remarks: remarks.collect(),
            silent_hosts: record.silent,
        })
    }

    /// The guests and hosts that need a step, and then the remarks.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for Entry {
            id,
            name,
            owner,
            finding,
            disks,
            addresses,
            next_step,
            ..
        } in &self.guests
        {
            lines.extend([
                format!("VM {id} {name:?} of {owner:?} {finding}."),
                format!("  disks:     {}", disks.join(", ")),
                format!("  addresses: {}", addresses.join(", ")),
                format!("  next step: {next_step}."),
            ]);
        }
        for (host, error) in &self.silent_hosts {
            lines.extend([
                format!("Host {host} has not been examined: {error}"),
                "  next step: Repair it, and it is examined by itself. If it is switched off for good, set it offline.".to_owned(),
            ]);
        }
        if lines.is_empty() {
            lines.push("No guest differs from the database".to_owned());
        }
        lines.extend(
            self.remarks
                .iter()
                .map(|remark| format!("Noted at the last examination of {remark}")),
        );
        lines
    }
}

fn entry(difference: &Difference, record: &Record) -> Entry {
    let Difference {
        kind,
        guest,
        expected,
    } = difference;
    let place = &guest.place;
    let verb = match place.host() {
        Some(host) if !record.examined.contains(host) => "was last on",
        _ if guest.is_running => "runs on",
        _ => "is stopped on",
    };
    let finding = match kind {
        Kind::Unknown if *place == Place::Nowhere => {
            "was deployed after the backup, and no examined host has it".to_owned()
        }
        Kind::Unknown => format!("{verb} {place}, and the database does not know it"),
        Kind::Moved if record.adopting.contains(&guest.id) => {
            "is locked, because its adoption was interrupted".to_owned()
        }
        Kind::Moved if place == expected => {
            format!("{verb} {place}, in another state or datastore than in the database. It is locked")
        }
        Kind::Moved => format!("{verb} {place}, but the database has it on {expected}. It is locked"),
        Kind::Changed => {
            format!("{verb} {place} with an interface or a disk that the database lacks. It is locked")
        }
        Kind::Missing if record.silent.is_empty() => format!("is gone from {expected}. It is locked"),
        Kind::Missing => "may run on a host that has not been examined. It is locked".to_owned(),
    };
    Entry {
        id: guest.id,
        kind: *kind,
        name: guest.name.clone(),
        owner: guest.owner.clone(),
        finding,
        disks: guest.disks.iter().cloned().collect(),
        addresses: guest.nics.iter().map(ToString::to_string).collect(),
        next_step: next_step(difference, record),
    }
}

fn next_step(Difference { kind, guest, .. }: &Difference, record: &Record) -> String {
    let id = guest.id;
    let adopt = format!("`onepod recover adopt {id}`");
    if let Some(others) = record.protections.conflicts.get(&id) {
        let others = format::list(&others.iter().map(i32::to_string).collect::<Vec<_>>());
        return format!(
            "VM {others} has the same address: delete that VM or detach its interface, and run {adopt}"
        );
    }
    match (kind, &guest.place) {
        (Kind::Missing, _) if record.silent.is_empty() => format!(
            "Register any host that was added after the backup. If the guest was terminated, run `onepod recover remove {id}`"
        ),
        (Kind::Missing, _) => "Repair the hosts below".to_owned(),
        (_, Place::Nowhere) => format!(
            "Repair or register its host. If the guest no longer exists, run `onepod recover dismiss {id}`"
        ),
        (_, Place::Aside(_)) => {
            format!("Move its folder back into the front-end's datastores, and run {adopt}")
        }
        (Kind::Changed, _) => format!(
            "Run {adopt}. If that is refused, run `onepod recover dismiss {id}`, power it off, and copy the added disks: attaching them again \
             erases them. Then attach the devices, and copy the data back"
        ),
        (Kind::Unknown | Kind::Moved, _) => format!("Run {adopt}"),
    }
}
