//! What `onepod recover` says about guests and orders. Names and paths come from hosts, so the caller must make them safe for a terminal.

use std::collections::{BTreeMap, BTreeSet};

use onepod_os::error::BoxError;
use onepod_os::format;
use onepod_status::{ObjectKind, OperationView};
use serde::Serialize;

use crate::difference::{Difference, DifferenceKind};
use crate::guest::Whereabouts;
use crate::record::Record;
use crate::step::{self, Step};
use crate::{FrontEnd, orders};

#[derive(Debug, Serialize)]
pub struct Report {
    /// In the order of their steps.
    guests: Vec<Entry>,
    unverified: BTreeSet<i32>,
    /// Each with its error.
    silent_hosts: BTreeMap<String, String>,
    /// The objects with damaged XML.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unreadable: Vec<String>,
    waiting: Vec<Waiting>,
    remarks: Vec<String>,
    #[serde(skip)]
    dismissed: BTreeSet<i32>,
    /// The images that the listed guests use.
    #[serde(skip)]
    images: BTreeSet<i32>,
}

#[derive(Debug, Serialize)]
struct Entry {
    id: i32,
    kind: DifferenceKind,
    name: String,
    owner: String,
    finding: String,
    disks: Vec<String>,
    addresses: Vec<String>,
    /// Its commands contain only numbers, so that they are safe to paste.
    next_step: String,
    #[serde(skip)]
    step: Step,
}

#[derive(Debug, Serialize)]
struct Waiting {
    name: String,
    description: String,
}

/// What a recovery knows about the object of an interrupted operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Standing {
    /// A next step in the report also ends the operation.
    Listed,
    /// The database is known to be wrong about it, so the retry of an operation can replace its disks.
    Dismissed,
    Confirmed,
}

impl Report {
    /// The result of the last examination.
    pub async fn read(front_end: FrontEnd<'_>) -> Result<Self, BoxError> {
        let record = Record::load(front_end).await?.unwrap_or_default();
        let orders = orders::waiting(&record, front_end).await?;
        let mut report = Self::of(record);
        for order in orders {
            report.add_order(order.name, order.description);
        }
        Ok(report)
    }

    pub(crate) fn of(record: Record) -> Self {
        let remarks = record
            .remarks
            .iter()
            .flat_map(|(place, all)| all.iter().map(move |remark| format!("{place}: {remark}")));
        let mut guests: Vec<_> = record
            .differences
            .iter()
            .map(|difference| entry(difference, &record))
            .collect();
        guests.sort_by(|left, right| left.step.cmp(&right.step));
        Self {
            guests,
            remarks: remarks.collect(),
            unreadable: record.unreadable.names(),
            waiting: Vec::new(),
            unverified: record.unverified,
            silent_hosts: record.silent,
            dismissed: record.dismissed,
            images: record.protections.images.into_keys().collect(),
        }
    }

    /// Lists an order that waits.
    pub fn add_order(&mut self, name: String, description: String) {
        self.waiting.push(Waiting { name, description });
    }

    pub fn is_empty(&self) -> bool {
        !self.lists_guests()
            && self.unreadable.is_empty()
            && self.waiting.is_empty()
            && self.remarks.is_empty()
    }

    pub fn standing(&self, OperationView { object, id, .. }: &OperationView) -> Standing {
        match object {
            ObjectKind::Vm
                if self.unverified.contains(id) || self.guests.iter().any(|entry| entry.id == *id) =>
            {
                Standing::Listed
            }
            ObjectKind::Vm if self.dismissed.contains(id) => Standing::Dismissed,
            ObjectKind::Image if self.images.contains(id) => Standing::Listed,
            _ => Standing::Confirmed,
        }
    }

    /// The guests and hosts that need a step, the orders that wait, and then the remarks.
    pub fn lines(&self) -> Vec<String> {
        let mut lines: Vec<String> = self.guests.iter().flat_map(Entry::lines).collect();
        lines.extend(self.common_adoption());
        if !self.unverified.is_empty() {
            lines.extend([
                format!(
                    "Locked until their disks are compared: VM {}.",
                    step::list(&self.unverified)
                ),
                "  next step: Wait, or repair the host or the storage that is named below.".to_owned(),
            ]);
        }
        for (host, error) in &self.silent_hosts {
            lines.extend([
                format!("Host {host} has not been examined: {error}"),
                "  next step: Repair it, and it is examined by itself. If it is switched off for good, set it offline.".to_owned(),
            ]);
        }
        if !self.unreadable.is_empty() {
            lines.extend([
                format!("The database has damaged XML for {}.", self.unreadable.join(", ")),
                format!("  next step: Repair it as {} says.", step::REPAIR_PAGE),
            ]);
        }
        if !self.lists_guests() {
            lines.push("No guest differs from the database".to_owned());
        }
        lines.extend(self.lines_of_orders());
        lines.extend(
            self.remarks
                .iter()
                .map(|remark| format!("Noted at the last examination of {remark}")),
        );
        lines
    }

    fn lists_guests(&self) -> bool {
        !self.guests.is_empty() || !self.unverified.is_empty() || !self.silent_hosts.is_empty()
    }

    fn common_adoption(&self) -> Option<String> {
        let ids: Vec<String> = self
            .guests
            .iter()
            .filter(|entry| entry.step == Step::Adopt)
            .map(|entry| entry.id.to_string())
            .collect();
        let needs_an_order = self
            .guests
            .iter()
            .any(|entry| matches!(entry.step, Step::AdoptAfter(_)));
        (ids.len() > 1 && !needs_an_order).then(|| {
            format!(
                "To adopt all with one restart of oned, run `onepod recover adopt {}`.",
                ids.join(" ")
            )
        })
    }

    fn lines_of_orders(&self) -> Vec<String> {
        let Some(width) = self.waiting.iter().map(|order| order.name.len()).max() else {
            return Vec::new();
        };
        let count = format::count(self.waiting.len(), "order", "orders");
        let mut lines = vec![format!(
            "{count} from before the backup on hold. Each may have been carried out or withdrawn since:"
        )];
        lines.extend(
            self.waiting
                .iter()
                .map(|Waiting { name, description }| format!("  {name:width$}  {description}")),
        );
        lines.push("Ask the owners. Then run `onepod recover release NAME` or `onepod recover discard NAME`; --all stands for all names.".to_owned());
        lines
    }
}

impl Entry {
    fn lines(&self) -> [String; 4] {
        [
            format!(
                "VM {} {:?} of {:?} {}.",
                self.id, self.name, self.owner, self.finding
            ),
            format!("  disks:     {}", self.disks.join(", ")),
            format!("  addresses: {}", self.addresses.join(", ")),
            format!("  next step: {}.", self.next_step),
        ]
    }
}

fn entry(difference: &Difference, record: &Record) -> Entry {
    let (guest, step) = (&difference.guest, Step::of(difference, record));
    Entry {
        id: guest.id,
        kind: difference.kind,
        name: guest.name.clone(),
        owner: guest.owner.clone(),
        finding: finding(difference, record),
        disks: guest.disks.iter().cloned().collect(),
        addresses: guest.nics.iter().map(ToString::to_string).collect(),
        next_step: step.describe(guest.id),
        step,
    }
}

fn finding(
    Difference {
        kind,
        guest,
        expected,
        reasons,
    }: &Difference,
    record: &Record,
) -> String {
    let place = &guest.place;
    let verb = match place.host() {
        Some(host) if !record.examined.contains(host) => "was last on",
        _ if guest.is_running => "runs on",
        _ => "is stopped on",
    };
    match kind {
        _ if !reasons.is_empty() => format!(
            "{verb} {place}, and differs from the database: {}. It is locked",
            reasons.join(", ")
        ),
        DifferenceKind::Unknown if *place == Whereabouts::Nowhere => {
            "was deployed after the backup, and no examined host has it".to_owned()
        }
        DifferenceKind::Unknown => format!("{verb} {place}, and the database does not know it"),
        DifferenceKind::Moved if record.adopting.contains(&guest.id) => {
            "is locked, because its adoption was interrupted".to_owned()
        }
        DifferenceKind::Moved if place == expected => {
            format!("{verb} {place}, in another state or datastore than in the database. It is locked")
        }
        DifferenceKind::Moved => {
            format!("{verb} {place}, but the database has it on {expected}. It is locked")
        }
        DifferenceKind::Changed => {
            format!("{verb} {place} with other devices than in the database. It is locked")
        }
        DifferenceKind::Missing if record.silent.is_empty() => {
            format!("is gone from {expected}. It is locked")
        }
        DifferenceKind::Missing => "may run on a host that has not been examined. It is locked".to_owned(),
    }
}
