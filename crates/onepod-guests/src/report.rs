//! What `onepod recover` says about guests and orders. Names and paths come from hosts, so the caller must make them safe for a terminal.

use std::collections::{BTreeMap, BTreeSet};

use onepod_os::error::BoxError;
use onepod_os::format;
use onepod_status::{ObjectKind, OperationView};
use serde::Serialize;

use crate::difference::{Difference, DifferenceKind, Objection};
use crate::guest::Whereabouts;
use crate::host::Host;
use crate::record::Record;
use crate::step::{self, Step};
use crate::storage::volumes;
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
    /// The hosts that were registered or enabled after the last examination.
    #[serde(skip)]
    new_hosts: Vec<String>,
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
        let mut report = Self {
            new_hosts: new_hosts(front_end.hosts().await?, &record),
            ..Self::of(record)
        };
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
            new_hosts: Vec::new(),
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
            && self.new_hosts.is_empty()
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
        lines.extend(self.lines_of_repair());
        if !self.lists_guests() {
            lines.push("No guest differs from the database".to_owned());
        }
        if !self.new_hosts.is_empty() {
            lines.push(format!(
                "This list is from before the examination of {}: run `onepod recover` again in a minute.",
                format::list(&self.new_hosts)
            ));
        }
        lines.extend(self.lines_of_orders());
        lines.extend(
            self.remarks
                .iter()
                .map(|remark| format!("Noted at the last examination of {remark}")),
        );
        lines
    }

    /// The guests whose next step is an adoption.
    pub fn adoptable(&self) -> Vec<i32> {
        let entries = self.guests.iter().filter(|entry| entry.step == Step::Adopt);
        entries.map(|entry| entry.id).collect()
    }

    /// Whether a guest or a host needs a step.
    pub fn lists_guests(&self) -> bool {
        !self.guests.is_empty() || !self.unverified.is_empty() || !self.silent_hosts.is_empty()
    }

    fn lines_of_repair(&self) -> Vec<String> {
        let safe = self.guests.iter().filter(|entry| entry.step.is_safe());
        let ids: BTreeSet<i32> = safe.map(|entry| entry.id).collect();
        let mut lines = Vec::new();
        if self.guests.iter().any(|entry| entry.step == Step::Remove) {
            lines.push(
                "Before a removal, make sure that the hosts that were added after the backup are registered, and all datastores are mounted or copied."
                    .to_owned(),
            );
        }
        if !ids.is_empty() {
            lines.push(format!(
                "To take the steps of VM {} at once, run `onepod recover repair`.",
                step::list(&ids)
            ));
        }
        lines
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
        let disks: Vec<_> = self.disks.iter().map(|disk| disk_name(disk)).collect();
        let list = |items: &[String]| match items {
            [] => "none".to_owned(),
            _ => items.join(", "),
        };
        [
            format!(
                "VM {} {:?} of {:?} {}.",
                self.id, self.name, self.owner, self.finding
            ),
            format!("  disks:     {}", list(&disks)),
            format!("  addresses: {}", list(&self.addresses)),
            format!("  next step: {}.", self.next_step),
        ]
    }
}

fn new_hosts(mut hosts: BTreeMap<String, Host>, record: &Record) -> Vec<String> {
    let was_asked = |name: &String| record.examined.contains(name) || record.silent.contains_key(name);
    hosts.retain(|name, host| record.since > 0 && host.is_awaited() && !was_asked(name));
    hosts.into_keys().collect()
}

/// A file in a guest's folder is named from its datastore on, because each source spells the directory above that differently.
fn disk_name(source: &str) -> String {
    let parts: Vec<&str> = source.split('/').filter(|part| !part.is_empty()).collect();
    match parts.iter().position(|part| part.starts_with("disk.")) {
        Some(index) if let [.., datastore, vm, file] = parts[..=index] => {
            format!("{datastore}/{vm}/{}", file.trim_end_matches(".snap"))
        }
        _ => source.replace("//", "/"),
    }
}

fn entry(difference: &Difference, record: &Record) -> Entry {
    let (guest, step) = (&difference.guest, Step::of(difference, record));
    let mut disks = guest.disks.clone();
    if difference.has_lost_folder() {
        let names = record.volumes_of(guest.id).keys();
        disks.extend(
            names
                .filter(|name| volumes::own_disk(name, guest.id).is_some())
                .cloned(),
        );
    }
    Entry {
        id: guest.id,
        kind: difference.kind,
        name: guest.name.clone(),
        owner: guest.owner.clone(),
        finding: finding(difference, record),
        disks: disks.into_iter().collect(),
        addresses: guest.nics.iter().map(ToString::to_string).collect(),
        next_step: step.describe(guest.id),
        step,
    }
}

fn finding(difference: &Difference, record: &Record) -> String {
    let Difference {
        kind,
        guest,
        expected,
        reasons,
        objections,
    } = difference;
    let place = &guest.place;
    let found = match place.host() {
        Some(host) if !record.examined.contains(host) => format!("was last on {place}"),
        _ if objections.iter().any(Objection::is_unseen_writer) => "has no domain on a known host".to_owned(),
        _ if guest.is_running => format!("is running on {place}"),
        Some(_) => format!("is powered off on {place}"),
        None => format!("is undeployed, with its folder on {place}"),
    };
    let mut clauses = Vec::new();
    let summary = match kind {
        DifferenceKind::Missing if !record.silent.is_empty() => {
            "may run on a host that has not been examined".to_owned()
        }
        DifferenceKind::Missing if *expected == Whereabouts::Nowhere => {
            "has not been deployed, according to the database".to_owned()
        }
        DifferenceKind::Missing if objections.iter().all(Objection::is_successor) => {
            format!("was on {expected}, and neither its folder nor a volume of its own was found")
        }
        DifferenceKind::Missing => format!("was on {expected}, and its folder was not found"),
        DifferenceKind::Unknown if *place == Whereabouts::Nowhere => {
            "was deployed after the backup, and no examined host has it".to_owned()
        }
        DifferenceKind::Unknown => format!("{found}, and the database does not know it"),
        _ if !reasons.is_empty() => {
            clauses.clone_from(reasons);
            format!("{found}, and differs from the database")
        }
        DifferenceKind::Moved if record.adopting.contains(&guest.id) => {
            "has an adoption that was interrupted".to_owned()
        }
        _ if !objections.is_empty() && (place == expected || !guest.is_running) => found,
        DifferenceKind::Moved if place == expected => {
            format!("{found}, in another state or datastore than in the database")
        }
        DifferenceKind::Moved if *expected == Whereabouts::Nowhere => {
            format!("{found}, but the database has not deployed it")
        }
        DifferenceKind::Moved => format!("{found}, but the database has it on {expected}"),
        DifferenceKind::Changed => format!("{found} with other devices than in the database"),
    };
    clauses.extend(objections.iter().map(ToString::to_string));
    let details = if clauses.is_empty() {
        String::new()
    } else {
        format!(": {}", clauses.join(", "))
    };
    let lock = if *kind == DifferenceKind::Unknown {
        ""
    } else {
        ". It is locked"
    };
    format!("{summary}{details}{lock}")
}

#[test]
fn a_disk_has_one_name_whatever_reports_it() {
    for source in [
        "0/7/disk.1",
        "/var/lib/one//datastores/0/7/disk.1",
        "/srv/0/7/disk.1.snap/3",
    ] {
        assert_eq!(disk_name(source), "0/7/disk.1");
    }
    assert_eq!(disk_name("one/one-3-7-0"), "one/one-3-7-0");
}

#[test]
fn a_list_names_the_hosts_that_its_examination_has_not_asked() {
    use crate::host::Service::{Online, SwitchedOff};
    let report = |since| {
        let record = Record {
            since,
            examined: ["old".to_owned()].into(),
            ..Record::default()
        };
        let host = |name: &str, service| {
            let host = Host {
                service,
                ..Host::default()
            };
            (name.to_owned(), host)
        };
        let hosts = [
            host("old", Online),
            host("new", Online),
            host("offline", SwitchedOff),
        ];
        Report {
            new_hosts: new_hosts(hosts.into(), &record),
            ..Report::of(record)
        }
    };
    assert!(!report(1).is_empty() && report(0).is_empty());
    let last_line = |since| report(since).lines().pop().unwrap();
    assert!(last_line(1).contains("before the examination of new:"));
    assert_eq!(last_line(0), "No guest differs from the database");
}
