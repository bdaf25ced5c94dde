//! The problems that users meet although every process runs: logins, monitoring, operations and files.

use jiff::{SignedDuration, Timestamp};
use onepod_os::format::list;

use super::Finding;
use super::Severity::{Critical, Notice, Warning};
use crate::ObjectKind;
use crate::checks::{ProgressView, TrendsView};
use crate::inventory::{Inventory, ServiceLogin};
use crate::report::StatusReport;

/// The limit of the alerts for the hosts' capacity and the database's connections.
const NEARLY_ALL_PERCENT: u64 = 90;

const FILE_CHECK_TIME: SignedDuration = SignedDuration::from_mins(2);

pub(super) fn problems(report: &StatusReport, inventory: Option<&Inventory>, now: Timestamp) -> Vec<Finding> {
    let checks = &report.checks;
    let mut found = Vec::from(trends(&checks.trends));
    if report.status.is_oned_ready() {
        found.extend(files(report, now));
        found.extend(progress(report));
    }
    if let Some(inventory) = inventory {
        let disabled = inventory
            .disabled_zone
            .filter(|_| report.status.quiesced.is_none());
        found.insert(
            0,
            disabled.map(|id| {
                Critical.finding(format!(
                    "The zone is disabled, so every change fails. Run `onezone enable {id}`."
                ))
            }),
        );
        found.push(login(inventory.service_login));
        found.extend(pending(&checks.progress, inventory));
        found.extend(objects(&checks.progress, inventory));
    }
    found.push(Warning.when(
        checks.is_serveradmin_secret_weak,
        "serveradmin's secret looks like one that oned has generated, which can be guessed. Run `onepod rotate serveradmin`.",
    ));
    found.push(Warning.when(
        checks.is_text_encoded_twice,
        "The database has text that is encoded twice, so names may look garbled, and their users may be locked out. See \
         docs/databases.md#text-that-is-encoded-twice.",
    ));
    found.into_iter().flatten().collect()
}

fn login(login: Option<ServiceLogin>) -> Option<Finding> {
    let cause = match login? {
        ServiceLogin::Works => return None,
        ServiceLogin::Rejected => "oned rejects serveradmin's secret. Run `onepod restart credentials`",
        ServiceLogin::Disabled => "serveradmin is disabled. Run `oneuser enable 1`",
        ServiceLogin::Unanswered => "the authentication driver does not answer. Run `onepod restart oned`",
    };
    Some(Critical.finding(format!("Logins to Sunstone, OneFlow and OneGate fail: {cause}.")))
}

fn files(report: &StatusReport, now: Timestamp) -> [Option<Finding>; 4] {
    let files = &report.checks.files;
    let missing = |object: ObjectKind, what| {
        let of_kind = files.missing.iter().filter(|file| file.object == object);
        let mut ids: Vec<i32> = of_kind.map(|file| file.id).collect();
        ids.dedup();
        ids.retain(|id| object != ObjectKind::Vm || !report.guests.lists(*id));
        Critical.listed(
            &ids,
            object.name(),
            what,
            "Perhaps the volume is new, or a mount hides files: see docs/volumes.md#missing-files",
        )
    };
    let is_unchecked = files
        .unchecked_since
        .is_some_and(|since| now.duration_since(since) > FILE_CHECK_TIME);
    [
        missing(ObjectKind::Vm, "without a disk on this front-end"),
        missing(ObjectKind::Image, "without a file on this front-end"),
        Critical.when(!files.read_only.is_empty(), format!("New images fail: cannot write to {}. Check its mount and permissions.", list(&files.read_only))),
        Warning.when(is_unchecked, "The files of images and VMs cannot be checked. Check that their storage responds, and run `onepod logs onepod`."),
    ]
}

fn progress(report: &StatusReport) -> [Option<Finding>; 5] {
    let progress = &report.checks.progress;
    // An interrupted operation has a finding of its own, and another restart would not help it.
    let uninterrupted = |ids: &[i32]| {
        let interrupted = report.status.interrupted.iter().flat_map(|view| &view.operations);
        let is_interrupted = |id: &i32| {
            interrupted
                .clone()
                .any(|it| it.object == ObjectKind::Vm && it.id == *id)
        };
        ids.iter()
            .copied()
            .filter(|id| !is_interrupted(id) && !report.guests.lists(*id))
            .collect::<Vec<_>>()
    };
    [
        Critical.listed(&progress.stale_hosts, "host", "without new monitoring data", "Run `onepod host check`; if that passes, `onepod restart oned`"),
        Critical.listed(&uninterrupted(&progress.stalled), "VM", "waiting for a driver that does nothing", "Run `onepod restart oned`, then `onepod recover`"),
        Warning.listed(&uninterrupted(&progress.overdue), "VM", "in an operation that does not end", "See docs/runbooks/OpenNebulaVmsStuck.md"),
        Warning.when(progress.connections_percent > NEARLY_ALL_PERCENT, "The database is near its connection limit. See docs/runbooks/OpenNebulaDatabaseConnectionsNearLimit.md."),
        Warning.when(progress.has_failed, "Monitoring and operations cannot be checked in the database. Run `onepod logs onepod`."),
    ]
}

/// A working scheduler gives each machine a host or a reason.
fn pending(progress: &ProgressView, inventory: &Inventory) -> [Option<Finding>; 3] {
    let refused: Vec<i32> = inventory.refused.iter().copied().collect();
    let reason = inventory
        .refusal
        .as_ref()
        .map_or_default(|reason| format!(" ({reason:?})"));
    let unplaced = progress
        .unplaced
        .iter()
        .filter(|id| !inventory.refused.contains(id));
    let is_ignored = |id: &i32| inventory.hosts.on > 0 && inventory.pending_without_reason.contains(id);
    let (ignored, unfit): (Vec<i32>, Vec<i32>) = unplaced.partition(|id| is_ignored(id));
    let mut long = progress.long_pending.clone();
    long.retain(|id| ignored.binary_search(id).is_err() && !inventory.refused.contains(id));
    [
        Warning.listed(
            &refused,
            "VM",
            &format!("pending because oned refuses the scheduler's choice{reason}"),
            "See docs/runbooks/OpenNebulaVmsPending.md",
        ),
        Critical.listed(
            &ignored,
            "VM",
            "pending without an answer of the scheduler",
            "Run `onepod logs oned`, then `onepod restart oned`",
        ),
        Warning
            .listed(
                &long,
                "VM",
                "pending for over 15 minutes",
                "See docs/runbooks/OpenNebulaVmsPending.md",
            )
            .or_else(|| {
                Notice.listed(
                    &unfit,
                    "VM",
                    "pending without a suitable host",
                    "`onevm show ID` says why",
                )
            }),
    ]
}

fn objects(progress: &ProgressView, inventory: &Inventory) -> [Option<Finding>; 7] {
    // The transfer driver fills an image that is saved from a busy machine.
    let is_stalled = progress.is_datastore_driver_idle && inventory.vms.busy == 0;
    [
        Critical
            .listed(
                &inventory.locked_images,
                "image",
                "waiting for a driver that does nothing",
                "Run `onepod recover`; if it lists none, `onepod restart oned`",
            )
            .filter(|_| is_stalled),
        Warning.listed(
            &inventory.failed_images,
            "image",
            "failed",
            "`oneimage show ID` has the error",
        ),
        Warning.listed(
            &inventory.failed_services,
            "OneFlow service",
            "failed",
            "`oneflow show ID` has the error",
        ),
        Warning.listed(
            &inventory.failed_vm_backups,
            "VM",
            "whose last backup has failed",
            "`onevm show ID` has the error",
        ),
        Warning.listed(
            &inventory.overdue_vm_backups,
            "VM",
            "without a backup for over 8 days",
            "Run `onebackupjob list`",
        ),
        Warning.listed(
            &inventory.nearly_full_networks,
            "network",
            "with a nearly full address range",
            "Run `onevnet show ID`, and add addresses",
        ),
        Warning.when(
            inventory.allocated_percent > NEARLY_ALL_PERCENT,
            format!(
                "{} % of the hosts' memory or CPU is allocated. Run `onehost list`, and add a host.",
                inventory.allocated_percent
            ),
        ),
    ]
}

fn trends(trends: &TrendsView) -> [Option<Finding>; 4] {
    [
        Warning.when(
            trends.lacks_standby,
            "No standby can take over. Check the other pod with `kubectl get pods`.",
        ),
        Warning.when(
            !trends.restarting_services.is_empty(),
            format!(
                "Restarting again and again: {}. Run `onepod logs`, and check the memory limit.",
                list(&trends.restarting_services)
            ),
        ),
        Warning.when(
            trends.is_api_slow,
            "The API answers slowly. See docs/runbooks/OpenNebulaApiSlow.md.",
        ),
        Warning.when(
            trends.drops_log_lines,
            "Log lines are being dropped. See docs/runbooks/OpenNebulaLogLinesDropped.md.",
        ),
    ]
}
