//! What counts as a problem in the summary, how urgent it is, and its next step.

use jiff::{SignedDuration, Timestamp};
use onepod_os::format::{count, list, span};

use self::Severity::{Critical, Notice, Warning};
use crate::ObjectKind;
use crate::declared::DeclaredState;
use crate::guests::GuestsView;
use crate::inventory::Inventory;
use crate::report::StatusReport;
use crate::storage::{StorageView, VolumeState};
use crate::view::{Status, with_line};
use crate::zones::ZoneState;
use crate::{DatabaseLock, Phase, Role, ServiceState, ServiceView};

mod accounts;
mod hosts;
mod ownership;
mod results;
mod start;
mod strangers;

/// The limits of the alerts of the same subjects.
const MAX_ZONE_LAG_SECONDS: u64 = 60;
const MAX_FINISHED_VMS: u64 = 100_000;
const MAX_CHECK_AGE: SignedDuration = SignedDuration::from_hours(15 * 24);

/// A backup that is due begins within this time, also right after a start.
const BACKUP_DELAY: SignedDuration = SignedDuration::from_mins(2);

/// A longer reason is cut, so that its line has room for the next step.
const MAX_REASON_BYTES: usize = 120;

/// The subject of the reason that a front-end gives without its database.
const DATABASE: &str = "database";

/// The most urgent first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Severity {
    Critical,
    Warning,
    /// Something is unknown or in progress.
    Notice,
    Good,
}

#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Finding {
    pub severity: Severity,
    /// With the next step.
    pub text: String,
    /// Replaces a `text` that points to the tables below it.
    with_cause: Option<String>,
}

impl Finding {
    /// The text for a reader who gets no tables. It can quote the output of a service, if the report has that.
    pub fn standalone_text(&self) -> &str {
        self.with_cause.as_deref().unwrap_or(&self.text)
    }

    fn standalone(self, text: Option<String>) -> Self {
        Self {
            with_cause: text,
            ..self
        }
    }
}

impl Severity {
    pub(super) fn finding(self, text: impl Into<String>) -> Finding {
        Finding {
            severity: self,
            text: text.into(),
            with_cause: None,
        }
    }

    fn when(self, applies: bool, text: impl Into<String>) -> Option<Finding> {
        applies.then(|| self.finding(text))
    }

    /// A finding such as "2 images failed: ID 4, 7. Step.", unless there are no ids.
    fn listed(self, ids: &[i32], noun: &str, what: &str, step: &str) -> Option<Finding> {
        let ids: Vec<String> = ids.iter().map(i32::to_string).collect();
        self.counted(ids.len(), noun, &format!("{what}: ID {}. {step}.", list(&ids)))
    }

    /// A finding such as "2 hosts in error", unless the number is 0.
    fn counted(self, number: usize, noun: &str, rest: &str) -> Option<Finding> {
        (number > 0).then(|| self.finding(format!("{} {rest}", count(number, noun, &format!("{noun}s")))))
    }
}

/// Causes come before their likely effects: a full volume can be why oned is not ready.
pub(super) fn problems(report: &StatusReport, inventory: Option<&Inventory>, now: Timestamp) -> Vec<Finding> {
    let status = &report.status;
    let mut found = ownership::problems(&report.ownership);
    found.extend(start::failure(report, now));
    found.extend(volumes(&report.storage, now));
    found.extend(status.reasons.iter().map(|reason| unready(status, reason)));
    found.extend(
        status
            .quiesced
            .iter()
            .map(|quiesced| Critical.finding(&quiesced.message)),
    );
    found.extend(interrupted(report));
    found.extend(unreadable(report));
    found.extend(guests(&report.guests, report.checks.progress.zombies.clone()));
    found.extend(strangers::problems(&report.strangers));
    found.extend(replication(status));
    found.extend(database(status));
    found.extend(hosts::problems(&report.hosts));
    found.extend(results::problems(report, inventory, now));
    found.extend(
        inventory
            .into_iter()
            .flat_map(|inventory| objects(inventory, hosts::fenced(&report.hosts))),
    );
    found.extend(services(status));
    found.extend(Critical.when(
        report.checks.is_backup_password_wrong,
        "Backups fail: their password does not open the repository. Set the earlier password again.",
    ));
    found.extend(backups(status, now));
    found.extend(Warning.counted(
        status.unusable_datastores.len(),
        "datastore",
        "cannot work in the pod. The remedy is below.",
    ));
    found.extend(declared(status));
    found.extend(accounts::problems(&report.checks.accounts));
    found.extend(report.failed_timers.iter().map(|name| failed_timer(status, name)));
    found.extend(status.node_warning().map(|text| Warning.finding(text)));
    found.extend(start::warnings(report, now));
    found
}

fn volumes(storage: &StorageView, now: Timestamp) -> Vec<Finding> {
    let short = storage.warnings().into_iter().map(|(state, text)| match state {
        VolumeState::Full => Critical.finding(text),
        VolumeState::NearlyFull | VolumeState::Ok => Warning.finding(text),
    });
    let stale = storage.volumes.iter().filter(|(_, volume)| volume.is_stale(now));
    let stale = stale.map(|(path, _)| {
        Warning.finding(format!(
            "{path} cannot be measured. Check that its storage responds and is writable."
        ))
    });
    short.chain(stale).collect()
}

fn unready(status: &Status, reason: &str) -> Finding {
    let service = status
        .services
        .iter()
        .find(|service| is_about(reason, &service.name));
    let lacks_database = status.reasons.iter().any(|reason| is_about(reason, DATABASE));
    let short = shortened(reason);
    match (status.phase, service) {
        (Phase::Standby, _) if status.role == Some(Role::Standby) => Notice.finding(reason),
        (Phase::Running, _) if is_about(reason, DATABASE) => {
            let cause = reason
                .split("; ")
                .next()
                .unwrap_or_default()
                .replace("database: database ", "database ");
            Critical.finding(format!(
                "{cause}. Check its server; if its volume is lost, see docs/restore.md."
            ))
        }
        // A service's log would only show the effects of the missing database.
        (Phase::Running, Some(service)) if !lacks_database => Critical
            .finding(format!("{short}. Run `onepod logs {}`.", service.name))
            .standalone(service_with_cause(service)),
        // The tables of the stages and of the services have the whole text.
        (Phase::Preparing, _) | (_, Some(_)) if short != reason => Critical
            .finding(format!("{short}. The rest is below."))
            .standalone(Some(reason.to_owned())),
        // The other reasons are onepod's own messages, which say what the front-end waits for.
        _ => Critical.finding(reason),
    }
}

/// The cause comes last, because everything after "its last line" is the service's own output.
fn service_with_cause(service: &ServiceView) -> Option<String> {
    let ServiceView { name, state, .. } = service;
    let cause = service.cause_with_line()?;
    Some(format!(
        "{name}: {} (see `onepod logs {name}`): {cause}",
        state.name()
    ))
}

fn failed_timer(status: &Status, name: &str) -> Finding {
    let error = status.errors.iter().rfind(|error| error.source == name);
    let timer = status.timers.iter().find(|timer| timer.name == name);
    let cause = match error {
        Some(error) => Some(with_line(&error.text, error.last_line.as_deref())),
        None => timer.and_then(|timer| timer.last_result.clone()),
    };
    let failed = format!("The last run of the timer {name} has failed");
    let repeat = format!("`onepod restart {name}` repeats it");
    Warning
        .finding(format!("{failed}. Its error is below; {repeat}."))
        .standalone(cause.map(|cause| format!("{failed} ({repeat}): {cause}")))
}

/// The first clauses of a long reason.
fn shortened(reason: &str) -> &str {
    if reason.len() <= MAX_REASON_BYTES {
        return reason;
    }
    let head = reason
        .get(..reason.floor_char_boundary(MAX_REASON_BYTES))
        .unwrap_or(reason);
    let cut = [". ", "; ", ", ", " "]
        .into_iter()
        .find_map(|mark| head.rsplit_once(mark));
    cut.map_or(head, |(clauses, _)| clauses)
}

fn database(status: &Status) -> impl Iterator<Item = Finding> {
    let unprotected = status
        .database
        .as_ref()
        .filter(|database| status.ready && database.lock == DatabaseLock::Lost);
    let unprotected = unprotected.map(|database| {
        let runbook = "See docs/runbooks/OpenNebulaDatabaseUnprotected.md.";
        Warning
            .finding(format!("This front-end cannot renew its lease. {runbook}"))
            .standalone(database.cause.as_ref().map(|cause| format!("{cause}. {runbook}")))
    });
    let finished = status.growth.as_ref().map_or(0, |growth| growth.finished_vms);
    let found = [
        unprotected,
        Warning.when(finished > MAX_FINISHED_VMS, format!("The database keeps {finished} finished VMs. See docs/runbooks/OpenNebulaFinishedVmsPileUp.md.")),
    ];
    found.into_iter().flatten()
}

fn is_about(reason: &str, service: &str) -> bool {
    reason.split(':').next() == Some(service)
}

fn unreadable(report: &StatusReport) -> Option<Finding> {
    let mut objects = report.guests.unreadable.clone();
    if let Some(object) = &report.inventory.unreadable
        && !objects.contains(object)
    {
        objects.push(object.clone());
    }
    Critical.when(
        !objects.is_empty(),
        format!(
            "The database has damaged XML for {}. See docs/troubleshooting.md#an-object-cannot-be-read.",
            list(&objects)
        ),
    )
}

fn interrupted(report: &StatusReport) -> Vec<Finding> {
    let Some(mut view) = report.status.interrupted.clone() else {
        return Vec::new();
    };
    view.operations
        .retain(|operation| operation.object != ObjectKind::Vm || !report.guests.lists(operation.id));
    view.warnings()
        .into_iter()
        .map(|text| Critical.finding(text))
        .collect()
}

fn guests(view: &GuestsView, mut zombies: Vec<i32>) -> Vec<Finding> {
    let named = |severity: Severity, ids: &[i32], what: &str, step: &str| {
        severity.listed(ids, "VM", what, &format!("Run `{step}`"))
    };
    zombies.retain(|id| !view.lists(*id));
    let recover = "onepod recover";
    let found = [
        named(Critical, &view.unknown, "unknown to the database", recover),
        named(Critical, &view.moved, "in another location or state than in the database", recover),
        named(Warning, &view.changed, "with other disks or interfaces than in the database", recover),
        named(Warning, &view.missing, "not found on any host", recover),
        named(Warning, &view.unverified, "locked until the disks are compared with the restored database", recover),
        Warning.counted(view.waiting.len(), "order", &format!("from before the backup on hold: {}. Run `{recover}`.", list(&view.waiting))),
        Critical.counted(
            view.silent_hosts,
            "host",
            "not examined since the restore: addresses and persistent images of guests there may be given out again. Run `onepod recover`.",
        ),
        named(Warning, &zombies, "unexpected in a host's reports (zombies)", "onehost show HOST"),
        (!view.long_ids.is_empty()).then(|| {
            Warning.finding(format!(
                "New ids in {} are too long for VXLAN or ipset, so guests fail to boot. See docs/restored-guests.md#ids-that-are-too-long.",
                list(&view.long_ids)
            ))
        }),
    ];
    found.into_iter().flatten().collect()
}

fn replication(status: &Status) -> impl Iterator<Item = Finding> {
    // A slave that is only a moment behind has no reason.
    let zones = status.zones.iter().filter(|zone| {
        zone.state != ZoneState::InSync
            && (!zone.reason.is_empty() || zone.lag_seconds > Some(MAX_ZONE_LAG_SECONDS))
    });
    let zones = Critical.counted(
        zones.count(),
        "zone",
        "not in sync. The reason and the remedy are below.",
    );
    let skipped = status.raft_skipped_records.filter(|records| *records > 0);
    let raft = skipped.map(|_| {
        Critical
            .finding("This Raft server lacks confirmed changes. See docs/runbooks/OpenNebulaRaftDiverged.md.")
    });
    zones.into_iter().chain(raft)
}

/// Fenced hosts are in error too, and have a finding of their own.
fn objects(inventory: &Inventory, fenced_hosts: usize) -> Vec<Finding> {
    let Inventory {
        hosts,
        vms,
        datastores,
        ..
    } = inventory;
    let short = datastores.iter().filter(|bytes| bytes.is_nearly_full());
    let full = short.clone().filter(|bytes| bytes.is_full()).count();
    let are_all_disabled = hosts.disabled > 0 && hosts.on + hosts.error + hosts.init == 0;
    let found = [
        are_all_disabled.then(|| {
            Warning.finding("New VMs stay pending: every host is disabled or offline. Run `onehost list`.")
        }),
        Critical.counted(
            hosts.error.saturating_sub(fenced_hosts),
            "host",
            "in error. Run `onepod host check`.",
        ),
        Critical.counted(
            full,
            "datastore",
            "full. Run `onedatastore list`, and free or add space.",
        ),
        Critical.counted(
            vms.failed,
            "VM",
            "failed. Run `onevm list`, and `onevm show ID` for the error. Without one, see docs/logs.md#logs-of-virtual-machines.",
        ),
        Critical.counted(vms.unknown, "VM", "in an unknown state. Run `onepod host check`."),
        Warning.counted(
            short.count() - full,
            "datastore",
            "nearly full. Run `onedatastore list`, and free or add space.",
        ),
        Notice.counted(
            hosts.init,
            "host",
            "not monitored yet. If that lasts, run `onepod host check`.",
        ),
    ];
    found.into_iter().flatten().collect()
}

/// The services and tasks that are not among the reasons of an unready pod.
fn services(status: &Status) -> Vec<Finding> {
    let mut found = Vec::new();
    let mut starting = Vec::new();
    for service in &status.services {
        let name = &service.name;
        match service.state {
            _ if status.reasons.iter().any(|reason| is_about(reason, name)) => {}
            ServiceState::Unready | ServiceState::Backoff | ServiceState::Failed => {
                let text = format!("{name} is failing. Its error is below; also run `onepod logs {name}`.");
                found.push(Critical.finding(text).standalone(service_with_cause(service)));
            }
            ServiceState::Waiting
            | ServiceState::Starting
            | ServiceState::Running
            | ServiceState::Stopping => starting.push(name),
            ServiceState::Ready
            | ServiceState::Done
            | ServiceState::Stopped
            | ServiceState::Standby
            | ServiceState::Off
            | ServiceState::Absent => {}
        }
    }
    if status.ready && !starting.is_empty() {
        found.push(Notice.finding(format!(
            "Not ready yet: {}. If that lasts, run `onepod logs`.",
            list(&starting)
        )));
    }
    found
}

fn backups(status: &Status, now: Timestamp) -> Vec<Finding> {
    let mut found = Vec::new();
    let Some(backup) = &status.backup else {
        return found;
    };
    if let Some(due) = backup
        .due
        .filter(|due| now.duration_since(*due.max(&status.started_at)) > BACKUP_DELAY && !backup.is_working())
    {
        let delay = span(now.duration_since(due));
        found.push(Warning.finding(match &backup.running {
            Some(step) => format!(
                "The backup is overdue by {delay}, and {step}. See docs/runbooks/OpenNebulaBackupOverdue.md."
            ),
            None => format!("The backup is overdue by {delay}. Run `onepod backup now`."),
        }));
    }
    found.extend(
        Warning.when(
            backup
                .last_check
                .is_some_and(|time| now.duration_since(time) > MAX_CHECK_AGE),
            "The backups were not checked for two weeks. Run `onepod restart backup-check`.",
        ),
    );
    if backup
        .last_drill
        .as_ref()
        .is_some_and(|drill| drill.problem.is_some())
    {
        found.push(Warning.finding(
            "The last drill of a backup has failed. See docs/runbooks/OpenNebulaBackupDrillFailed.md.",
        ));
    }
    found
}

fn declared(status: &Status) -> Option<Finding> {
    let declared = status.declared.as_ref()?;
    let severity = match declared.state {
        DeclaredState::InSync => return None,
        DeclaredState::Invalid | DeclaredState::Failed | DeclaredState::Drifted => Warning,
        DeclaredState::Pending | DeclaredState::Blocked | DeclaredState::Paused => Notice,
    };
    let text = |cause: &str| {
        let state = declared.state.name();
        format!("The cloud is not as declared ({state}){cause}. Run `onepod cloud plan`.")
    };
    let of_worst = declared.objects.first().and_then(|worst| {
        let reason = worst.reason.as_ref()?;
        Some(text(&format!(": {}: {reason}", worst.path)))
    });
    Some(severity.finding(text("")).standalone(of_worst))
}
