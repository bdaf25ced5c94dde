//! Answers "is my cloud all right?" for `onepod status` and the status page, as a pure function of `/status` and the time.
//!
//! The page has no login, so the summary quotes no output of a service, and counts OpenNebula's objects instead of naming them.

use jiff::{SignedDuration, Timestamp};
use onepod_os::format::{bytes, span};

use crate::Phase;
use crate::checks::{FilesView, ProgressView};
use crate::inventory::{HostCounts, Inventory, MAX_MEASUREMENT_AGE, VmCounts};
use crate::report::StatusReport;
use crate::storage::StorageView;
use crate::view::{RepositoryState, Status};

mod findings;

pub use findings::{Finding, Severity};

/// With the headline and the four facts, the summary has ten lines.
const FINDING_LINES: usize = 5;

const UNKNOWN: &str = "unknown";

#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Summary {
    /// The most urgent first. Without a problem, one finding says so.
    pub findings: Vec<Finding>,
    /// The label and the text for hosts, virtual machines, the last backup and the disks.
    pub facts: [(&'static str, String); 4],
    is_fact_known: [bool; 4],
}

impl Summary {
    pub fn new(report: &StatusReport, now: Timestamp) -> Self {
        let current = current_inventory(report, now);
        let inventory = current.as_ref().ok().copied();
        let mut findings = findings::problems(report, inventory, now);
        findings.extend(current.err());
        findings.sort_by_key(|finding| finding.severity);
        if findings.iter().all(|finding| finding.severity == Severity::Good) {
            findings.insert(0, Severity::Good.finding("No problems found."));
        }
        let counted = |describe: &dyn Fn(&Inventory) -> String| match inventory.zip(report.inventory.read_at)
        {
            Some((inventory, time)) if now.duration_since(time).as_secs() > 0 => {
                format!("{} ({} ago)", describe(inventory), span(now.duration_since(time)))
            }
            Some((inventory, _)) => describe(inventory),
            None => UNKNOWN.to_owned(),
        };
        let backup = last_backup(&report.status, report.checks.backup_repository, now);
        let is_fact_known = [
            inventory.is_some(),
            inventory.is_some(),
            backup != UNKNOWN,
            inventory.is_some() || !report.storage.volumes.is_empty(),
        ];
        let facts = [
            ("Hosts", counted(&hosts)),
            (
                "VMs",
                counted(&|inventory| vms(inventory, &report.checks.progress)),
            ),
            ("Last backup", backup + &unsaved(&report.checks.files)),
            ("Free space", free_space(&report.storage, inventory, now)),
        ];
        Self {
            findings,
            facts,
            is_fact_known,
        }
    }

    /// The facts without those that only say "unknown", for which a finding gives the reason.
    pub fn known_facts(&self) -> impl Iterator<Item = &(&'static str, String)> {
        let facts = self.facts.iter().zip(self.is_fact_known);
        facts.filter(|(_, is_known)| *is_known).map(|(fact, _)| fact)
    }

    /// Whether something needs an operator. What is only unknown or in progress does not.
    pub fn has_problems(&self) -> bool {
        self.findings
            .iter()
            .any(|finding| finding.severity <= Severity::Warning)
    }

    /// Divides the findings into those above the facts, at least one, and those below. `height` gives the lines of a finding.
    /// If any finding is below, one line is left for saying so.
    pub fn split(&self, height: impl Fn(&Finding) -> usize) -> (&[Finding], &[Finding]) {
        if self.findings.iter().map(&height).sum::<usize>() <= FINDING_LINES {
            return (&self.findings, &[]);
        }
        let mut lines = 0;
        let fitting = self.findings.iter().take_while(|finding| {
            lines += height(finding);
            lines < FINDING_LINES
        });
        self.findings.split_at(fitting.count().max(1))
    }
}

/// The error says why the present counts are unknown.
fn current_inventory(report: &StatusReport, now: Timestamp) -> Result<&Inventory, Finding> {
    let StatusReport {
        status, inventory, ..
    } = report;
    let is_recent = inventory
        .read_at
        .is_some_and(|time| now.duration_since(time).abs() <= MAX_MEASUREMENT_AGE);
    let (severity, why) = match &inventory.counts {
        _ if status.phase == Phase::Standby => (Severity::Notice, "on a standby. Ask the active front-end"),
        _ if !status.is_oned_ready() => (Severity::Notice, "while oned is not ready"),
        Some(counts) if is_recent => return Ok(counts),
        None if is_recent => (
            Severity::Warning,
            "because a call to oned has failed. Run `onepod logs onepod`",
        ),
        _ => (Severity::Notice, "until oned has listed them. Ask again"),
    };
    Err(severity.finding(format!("Hosts, VMs and datastores are unknown {why}.")))
}

fn hosts(inventory: &Inventory) -> String {
    let HostCounts {
        on,
        error,
        init,
        disabled,
    } = inventory.hosts;
    by_state(&[
        (on, "on"),
        (error, "in error"),
        (init, "not monitored yet"),
        (disabled, "disabled or offline"),
    ])
}

fn vms(inventory: &Inventory, progress: &ProgressView) -> String {
    let with_age = |state: &str, seconds: u64| match seconds {
        0 => state.to_owned(),
        _ => format!(
            "{state} for up to {}",
            span(SignedDuration::from_secs(seconds.cast_signed()))
        ),
    };
    let VmCounts {
        running,
        failed,
        unknown,
        pending,
        off,
        busy,
    } = inventory.vms;
    by_state(&[
        (running, "running"),
        (failed, "failed"),
        (unknown, UNKNOWN),
        (pending, &with_age("pending", progress.longest_pending_seconds)),
        (busy, &with_age("busy", progress.longest_busy_seconds)),
        (off, "off"),
    ])
}

fn by_state(counts: &[(usize, &str)]) -> String {
    let present = counts.iter().filter(|(count, _)| *count > 0);
    let parts: Vec<_> = present.map(|(count, state)| format!("{count} {state}")).collect();
    if parts.is_empty() {
        "none".to_owned()
    } else {
        parts.join(", ")
    }
}

fn last_backup(status: &Status, repository: RepositoryState, now: Timestamp) -> String {
    let restored_from = status
        .installation
        .as_ref()
        .and_then(|own| own.restored_from.as_ref());
    match &status.backup {
        Some(backup) => {
            let age = match (backup.last_success, repository, restored_from) {
                (Some(time), ..) => format!("{} ago{}", span(now.duration_since(time)), repository.remark()),
                (None, RepositoryState::Read, Some(id)) => format!("none yet (restored from backup {id})"),
                (None, RepositoryState::Read, None) => "none yet".to_owned(),
                (None, ..) => format!("{UNKNOWN}{}", repository.remark()),
            };
            if backup.is_in_cluster() {
                age + ", to a volume in the same cluster"
            } else {
                age
            }
        }
        None if status.phase == Phase::Running => "none, because backups are not configured".to_owned(),
        // The state of the backups is published only after the stages.
        None => UNKNOWN.to_owned(),
    }
}

fn unsaved(files: &FilesView) -> String {
    match files.bytes_without_backup {
        0 => String::new(),
        size => format!("; {} of local images and disks are in no backup", bytes(size)),
    }
}

fn free_space(storage: &StorageView, inventory: Option<&Inventory>, now: Timestamp) -> String {
    let size = |free: Option<u64>| free.map_or_else(|| UNKNOWN.to_owned(), bytes);
    let volume = |directory| {
        let volume = storage
            .mount_of(directory)
            .and_then(|mount| storage.volumes.get(mount));
        let measured = volume.filter(|volume| !volume.is_stale(now) && volume.space.bytes.total > 0);
        size(measured.map(|volume| volume.space.bytes.free))
    };
    let datastores = inventory.iter().flat_map(|inventory| &inventory.datastores);
    let fullest =
        datastores.min_by_key(|bytes| (u128::from(bytes.free) * 1000).checked_div(bytes.total.into()));
    format!(
        "data {}, uploads {}, fullest datastore {}",
        volume("/var/lib/one"),
        volume("/var/tmp"),
        size(fullest.map(|datastore| datastore.free))
    )
}

#[cfg(test)]
mod tests;
