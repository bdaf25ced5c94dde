//! `/metrics` in the OpenMetrics text format.
//!
//! Values are collected on each scrape; nothing is sampled in between. docs/metrics.md describes each metric.

use std::fmt;

use onepod_status::declared::DeclaredState;
use onepod_status::hosts::HostsView;
use onepod_status::ownership::OwnershipView;
use onepod_status::probes::{BOUNDS, ProbeStats};
use onepod_status::storage::{StorageView, VolumeState};
use onepod_status::view::{Phase, Role, Status};
use onepod_status::zones::ZoneState;
use onepod_status::{DatabaseLock, ObjectKind, ServiceState, StageState};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::text::encode;
use prometheus_client::encoding::{
    DescriptorEncoder, EncodeCounterValue, EncodeGaugeValue, MetricEncoder, NoLabelSet,
};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;

use super::Sources;
use super::usage::{self, Usage};

mod hosts;
mod ownership;

pub(super) const CONTENT_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

pub(super) fn render(sources: &Sources) -> Result<String, fmt::Error> {
    let mut registry = Registry::default();
    registry.register_collector(Box::new(Scrape {
        status: sources.status(),
        storage: sources.board.storage(),
        hosts: sources.board.hosts(),
        ownership: sources.board.ownership(),
        probes: sources.board.probes(),
        start_seconds: sources.board.start_seconds(),
        records: sources.log.totals(),
        own: usage::of_this_process(),
        container_bytes: usage::of_container(),
    }));
    let mut text = String::new();
    encode(&mut text, &registry)?;
    Ok(text)
}

#[derive(Debug)]
struct Scrape {
    status: Status,
    storage: StorageView,
    hosts: HostsView,
    ownership: OwnershipView,
    probes: Vec<ProbeStats>,
    start_seconds: Vec<(String, f64)>,
    records: Vec<(String, u64)>,
    own: Usage,
    container_bytes: Option<u64>,
}

type Labels<'a> = Vec<(&'static str, &'a str)>;

impl Collector for Scrape {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut out = Out(encoder);
        self.pod(&mut out)?;
        self.stages(&mut out)?;
        self.services(&mut out)?;
        self.probes(&mut out)?;
        self.timers(&mut out)?;
        self.database(&mut out)?;
        self.growth(&mut out)?;
        self.storage(&mut out)?;
        self.lease(&mut out)?;
        self.interrupted(&mut out)?;
        hosts::encode(&self.hosts, &mut out)?;
        ownership::encode(&self.ownership, &mut out)?;
        self.declared(&mut out)?;
        self.zones(&mut out)?;
        self.backup(&mut out)?;
        self.process(&mut out)
    }
}

impl Scrape {
    fn pod(&self, out: &mut Out<'_>) -> fmt::Result {
        let status = &self.status;
        out.info(
            "onepod_build",
            "Versions of onepod and of OpenNebula.",
            &[
                ("version", &status.onepod),
                ("release", status.release.as_deref().unwrap_or("unknown")),
            ],
        )?;
        let fraction_of_second =
            f64::from(i32::try_from(status.started_at.as_millisecond() % 1000).unwrap_or(0)) / 1000.0;
        out.gauge(
            "onepod_start_time_seconds",
            "Start time of onepod, in seconds since 1970.",
            [(
                vec![],
                seconds_since_1970(status.started_at.as_second()) + fraction_of_second,
            )],
        )?;
        out.gauge(
            "onepod_ready",
            "1 while all essential services are ready, unless Kubernetes is known to send no clients.",
            [(vec![], u64::from(status.ready))],
        )?;
        out.gauge(
            "onepod_phase",
            "1 for the current phase of the pod.",
            Phase::ALL
                .iter()
                .map(|phase| (vec![("phase", phase.name())], u64::from(*phase == status.phase))),
        )?;
        out.counter(
            "onepod_orphans_reaped",
            "Orphaned processes that onepod reaped.",
            [(vec![], status.orphans_reaped)],
        )?;
        out.counter(
            "onepod_log_lines_dropped",
            "Log lines dropped because standard output was not read.",
            [(vec![], status.log_lines_dropped)],
        )?;
        let differences = status.remotes.as_ref().map(|remotes| remotes.differences.len());
        out.gauge(
            "onepod_remotes_differences",
            "Files of the remotes that differ from those of the release.",
            differences.map(|count| (vec![], u64::try_from(count).unwrap_or(u64::MAX))),
        )
    }

    fn stages(&self, out: &mut Out<'_>) -> fmt::Result {
        let finished = || {
            self.status
                .stages
                .iter()
                .filter(|stage| matches!(stage.state, StageState::Done | StageState::Failed))
        };
        out.gauge(
            "onepod_stage_seconds",
            "Duration of a start stage in seconds.",
            finished().map(|stage| (vec![("stage", stage.name.as_str())], stage.seconds)),
        )?;
        out.gauge(
            "onepod_stage_notes",
            "Warnings of a start stage.",
            finished().map(|stage| {
                let notes = u64::try_from(stage.notes.len()).unwrap_or(u64::MAX);
                (vec![("stage", stage.name.as_str())], notes)
            }),
        )
    }

    fn services(&self, out: &mut Out<'_>) -> fmt::Result {
        let services = || self.status.services.iter();
        out.gauge(
            "onepod_service_state",
            "1 for the current state of a service.",
            services().flat_map(|service| {
                ServiceState::ALL.iter().copied().map(|state| {
                    (
                        vec![("service", service.name.as_str()), ("state", state.name())],
                        u64::from(service.state == state),
                    )
                })
            }),
        )?;
        out.gauge(
            "onepod_service_essential",
            "1 for a service that the pod's readiness requires.",
            services().map(|service| (service_label(&service.name), u64::from(service.essential))),
        )?;
        out.counter(
            "onepod_service_restarts",
            "Restarts of a service.",
            services().map(|service| (service_label(&service.name), u64::from(service.restarts))),
        )?;
        out.counter(
            "onepod_log_records",
            "Log records of a service; a stack trace of many lines is one record.",
            self.records
                .iter()
                .map(|(service, total)| (service_label(service), *total)),
        )?;
        out.gauge(
            "onepod_service_start_seconds",
            "Seconds from the last start of a service until it was ready.",
            self.start_seconds
                .iter()
                .map(|(service, seconds)| (service_label(service), *seconds)),
        )?;
        out.gauge(
            "onepod_service_memory_bytes",
            "Resident memory of all processes of a service.",
            services().filter_map(|service| Some((service_label(&service.name), service.memory_kib? * 1024))),
        )?;
        out.counter(
            "onepod_service_cpu_seconds",
            "Processor time of all processes of a service since the start of the pod.",
            services().filter_map(|service| Some((service_label(&service.name), service.cpu_seconds?))),
        )?;
        out.gauge(
            "onepod_service_processes",
            "Running processes of a service.",
            services()
                .filter_map(|service| Some((service_label(&service.name), u64::from(service.processes?)))),
        )
    }

    fn probes(&self, out: &mut Out<'_>) -> fmt::Result {
        if !self.probes.is_empty() {
            let mut metric = out.0.encode_descriptor(
                "onepod_probe_seconds",
                "Duration of the readiness probes of a service.",
                None,
                MetricType::Histogram,
            )?;
            for probe in &self.probes {
                let mut buckets: Vec<(f64, u64)> = BOUNDS.into_iter().zip(probe.buckets).collect();
                let beyond = probe.count - probe.buckets.iter().sum::<u64>();
                buckets.push((f64::INFINITY, beyond));
                let labels: Labels<'_> = service_label(&probe.name);
                metric.encode_family(&labels)?.encode_histogram::<NoLabelSet>(
                    probe.sum,
                    probe.count,
                    &buckets,
                    None,
                )?;
            }
        }
        out.counter(
            "onepod_probe_failures",
            "Failed readiness probes of a service.",
            self.probes
                .iter()
                .map(|probe| (service_label(&probe.name), probe.failures)),
        )
    }

    fn timers(&self, out: &mut Out<'_>) -> fmt::Result {
        let timers = || self.status.timers.iter();
        out.counter(
            "onepod_timer_runs",
            "Runs of a timer.",
            timers().map(|timer| (vec![("timer", timer.name.as_str())], u64::from(timer.runs))),
        )?;
        out.counter(
            "onepod_timer_failures",
            "Failed runs of a timer.",
            timers().map(|timer| (vec![("timer", timer.name.as_str())], u64::from(timer.failures))),
        )?;
        out.gauge(
            "onepod_timer_last_run_timestamp_seconds",
            "Start time of the last run of a timer, in seconds since 1970.",
            timers().filter_map(|timer| {
                let last = seconds_since_1970(timer.last?.as_second());
                Some((vec![("timer", timer.name.as_str())], last))
            }),
        )
    }

    fn database(&self, out: &mut Out<'_>) -> fmt::Result {
        let Some(database) = &self.status.database else {
            return Ok(());
        };
        out.info(
            "onepod_database",
            "The database, and its schema at the start.",
            &[
                ("backend", &database.backend),
                ("schema", database.schema.as_deref().unwrap_or_default()),
                ("class", &database.class),
            ],
        )?;
        let held = database.lock == DatabaseLock::Held;
        out.gauge(
            "onepod_database_lock_held",
            "1 while this front-end holds the lease on the database.",
            [(vec![], u64::from(held))],
        )?;
        out.gauge(
            "onepod_database_dumps",
            "Database dumps on the volume.",
            [(vec![], u64::from(database.dumps))],
        )?;
        out.gauge(
            "onepod_quiesced",
            "1 while OpenNebula refuses changes because of an upgrade or `onepod quiesce`. `onepod resume` ends it.",
            [(vec![], u64::from(self.status.quiesced.is_some()))],
        )?;
        out.gauge(
            "onepod_raft_skipped_records",
            "Changes of the zone that are missing in this server's database, with OpenNebula's own Raft.",
            self.status.raft_skipped_records.map(|count| (vec![], count)),
        )
    }

    fn storage(&self, out: &mut Out<'_>) -> fmt::Result {
        out.gauge(
            "onepod_volume_state",
            "1 for the current state of the volume at a mount path.",
            self.storage.volumes.iter().flat_map(|(path, volume)| {
                VolumeState::ALL.iter().map(|state| {
                    (
                        vec![("path", path.as_str()), ("state", state.name())],
                        u64::from(volume.state == *state),
                    )
                })
            }),
        )?;
        out.gauge(
            "onepod_log_lines_lost_timestamp_seconds",
            "When /var/log/one last had no space for log lines, in seconds since 1970.",
            self.storage
                .log_lines_lost_at
                .map(|time| (vec![], seconds_since_1970(time.as_second()))),
        )
    }

    fn zones(&self, out: &mut Out<'_>) -> fmt::Result {
        let zones = || self.status.zones.iter().map(|zone| (("zone", &*zone.name), zone));
        out.gauge(
            "onepod_zone_state",
            "1 for the current state of a slave's shared tables, in a federation.",
            zones().flat_map(|(label, zone)| {
                let sample = move |any: &ZoneState| {
                    (vec![label, ("state", any.name())], u64::from(zone.state == *any))
                };
                ZoneState::ALL.iter().map(sample)
            }),
        )?;
        out.gauge(
            "onepod_zone_lag_records",
            "Shared changes of the master that a slave has not applied.",
            zones().filter_map(|(label, zone)| Some((vec![label], zone.lag_records?))),
        )?;
        out.gauge(
            "onepod_zone_lag_seconds",
            "The age of the oldest shared change that a slave has not applied.",
            zones().filter_map(|(label, zone)| Some((vec![label], zone.lag_seconds?))),
        )
    }

    fn lease(&self, out: &mut Out<'_>) -> fmt::Result {
        let role = self.status.role;
        out.gauge(
            "onepod_role",
            "1 for the current role of one of several front-ends.",
            Role::ALL
                .iter()
                .filter(|_| role.is_some())
                .map(|any| (vec![("role", any.name())], u64::from(role == Some(*any)))),
        )?;
        let lease = self.status.lease.as_ref();
        out.gauge(
            "onepod_lease_generation",
            "How often a front-end has taken the lease on the database.",
            lease.map(|lease| (vec![], lease.generation)),
        )?;
        let takeover = lease.and_then(|lease| Some((lease, lease.takeover.as_ref()?)));
        out.gauge(
            "onepod_takeover_timestamp_seconds",
            "When this front-end took the lease, in seconds since 1970, and why.",
            takeover.and_then(|(lease, takeover)| {
                let time = seconds_since_1970(lease.since?.as_second());
                Some((vec![("reason", takeover.reason.name())], time))
            }),
        )?;
        out.gauge(
            "onepod_takeover_downtime_seconds",
            "How long no front-end was ready before this one was.",
            takeover.and_then(|(_, takeover)| Some((vec![], takeover.downtime_seconds?))),
        )
    }

    fn interrupted(&self, out: &mut Out<'_>) -> fmt::Result {
        let found = self.status.interrupted.as_ref();
        let number = |object: ObjectKind| {
            let operations = found?.operations.iter();
            let number = operations.filter(|operation| operation.object == object).count();
            Some(u64::try_from(number).unwrap_or(u64::MAX))
        };
        out.gauge(
            "onepod_interrupted_operations",
            "Operations of virtual machines or images that were interrupted when oned ended.",
            ObjectKind::ALL
                .iter()
                .filter_map(|object| Some((vec![("object", object.name())], number(*object)?))),
        )
    }

    fn growth(&self, out: &mut Out<'_>) -> fmt::Result {
        let Some(growth) = &self.status.growth else {
            return Ok(());
        };
        out.gauge(
            "onepod_database_size_bytes",
            "Size of the tables that grow with time, and of all others.",
            growth
                .bytes
                .iter()
                .map(|(table, bytes)| (vec![("table", table.as_str())], *bytes)),
        )?;
        out.gauge(
            "onepod_database_finished_vms",
            "Terminated virtual machines that are still in the database.",
            [(vec![], growth.finished_vms)],
        )
    }

    fn declared(&self, out: &mut Out<'_>) -> fmt::Result {
        let Some(declared) = &self.status.declared else {
            return Ok(());
        };
        out.gauge(
            "onepod_declared_state",
            "1 for the state of the declared cloud.",
            DeclaredState::ALL
                .iter()
                .map(|state| (vec![("state", state.name())], u64::from(*state == declared.state))),
        )?;
        out.gauge(
            "onepod_declared_differences",
            "Objects that are not as declared, or errors in the declaration.",
            [(vec![], u64::try_from(declared.differing).unwrap_or(u64::MAX))],
        )
    }

    fn backup(&self, out: &mut Out<'_>) -> fmt::Result {
        let Some(backup) = &self.status.backup else {
            return Ok(());
        };
        for (name, help, time) in [
            (
                "onepod_backup_last_success_timestamp_seconds",
                "Start time of the last successful backup, in seconds since 1970.",
                backup.last_success,
            ),
            (
                "onepod_backup_due_timestamp_seconds",
                "When the next backup should start, in seconds since 1970. It is in the past while backups fail.",
                backup.due,
            ),
            (
                "onepod_backup_last_check_timestamp_seconds",
                "Time of the last successful check of the repository, or since when there are backups, in seconds since 1970.",
                backup.last_check.or(Some(backup.configured)),
            ),
            (
                "onepod_backup_configured_timestamp_seconds",
                "Since when the front-end has this repository, in seconds since 1970.",
                Some(backup.configured),
            ),
        ] {
            let time = time.map(|time| (vec![], seconds_since_1970(time.as_second())));
            out.gauge(name, help, time)?;
        }
        let drill = backup.last_drill.as_ref();
        out.gauge(
            "onepod_backup_last_drill_timestamp_seconds",
            "Time of the last drill, in seconds since 1970.",
            drill.map(|drill| (vec![], seconds_since_1970(drill.time.as_second()))),
        )?;
        out.gauge(
            "onepod_backup_drill_passed",
            "1 if the last drill could use the backup.",
            drill.map(|drill| (vec![], u64::from(drill.problem.is_none()))),
        )?;
        out.gauge(
            "onepod_backup_drill_inconsistencies",
            "Errors that onedb fsck found in the database of the last drill.",
            drill.and_then(|drill| Some((vec![], u64::from(drill.inconsistencies?)))),
        )?;
        let has_one = backup.last_success.is_some();
        for (name, help, value) in [
            (
                "onepod_backup_duration_seconds",
                "Duration of the last successful backup in seconds.",
                backup.seconds,
            ),
            (
                "onepod_backup_added_bytes",
                "Bytes that the last successful backup added to the repository.",
                backup.added_bytes,
            ),
            (
                "onepod_backup_size_bytes",
                "Bytes that the last successful backup read: the dump of the database and the files.",
                backup.total_bytes,
            ),
        ] {
            out.gauge(name, help, has_one.then(|| (vec![], value)))?;
        }
        Ok(())
    }

    fn process(&self, out: &mut Out<'_>) -> fmt::Result {
        out.gauge(
            "process_resident_memory_bytes",
            "Resident memory of onepod itself.",
            [(vec![], self.own.memory_kib * 1024)],
        )?;
        out.gauge(
            "onepod_container_memory_bytes",
            "Memory of the whole container that the kernel cannot free.",
            self.container_bytes.map(|bytes| (vec![], bytes)),
        )?;
        out.counter(
            "process_cpu_seconds",
            "Processor time of onepod itself.",
            [(vec![], self.own.cpu_seconds)],
        )
    }
}

fn service_label(service: &str) -> Labels<'_> {
    vec![("service", service)]
}

#[expect(
    clippy::cast_precision_loss,
    reason = "seconds since 1970 fit a float's 52 bits for a while"
)]
fn seconds_since_1970(seconds: i64) -> f64 {
    seconds as f64
}

/// Writes metric families, and skips those without samples.
struct Out<'a>(DescriptorEncoder<'a>);

impl Out<'_> {
    fn gauge<'l, V: EncodeGaugeValue>(
        &mut self,
        name: &str,
        help: &str,
        samples: impl IntoIterator<Item = (Labels<'l>, V)>,
    ) -> fmt::Result {
        self.family(MetricType::Gauge, name, help, samples, |metric, value| {
            metric.encode_gauge(&value)
        })
    }

    fn counter<'l, V: EncodeCounterValue>(
        &mut self,
        name: &str,
        help: &str,
        samples: impl IntoIterator<Item = (Labels<'l>, V)>,
    ) -> fmt::Result {
        self.family(MetricType::Counter, name, help, samples, |metric, value| {
            metric.encode_counter::<NoLabelSet, _, u64>(&value, None)
        })
    }

    fn family<'l, V>(
        &mut self,
        kind: MetricType,
        name: &str,
        help: &str,
        samples: impl IntoIterator<Item = (Labels<'l>, V)>,
        write: fn(&mut MetricEncoder<'_>, V) -> fmt::Result,
    ) -> fmt::Result {
        let mut samples = samples.into_iter().peekable();
        if samples.peek().is_none() {
            return Ok(());
        }
        let mut metric = self.0.encode_descriptor(name, help, None, kind)?;
        for (labels, value) in samples {
            // `encode_family` writes empty braces when there are no labels.
            if labels.is_empty() {
                write(&mut metric, value)?;
            } else {
                write(&mut metric.encode_family(&labels)?, value)?;
            }
        }
        Ok(())
    }

    fn info(&mut self, name: &str, help: &str, labels: &[(&'static str, &str)]) -> fmt::Result {
        self.0
            .encode_descriptor(name, help, None, MetricType::Info)?
            .encode_info(&labels.to_vec())
    }
}

#[cfg(test)]
mod tests;
