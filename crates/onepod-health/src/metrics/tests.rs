//! The values of a full status board, and the names and labels in the documentation.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::time::Duration;

use jiff::Timestamp;
use onepod_cloud::exporter::CloudMetrics;
use onepod_os::log::{Format, Log, Severity};
use onepod_os::process::reaper::Reaper;
use onepod_status::hosts::{FencingState, FencingView, HostProblem};
use onepod_status::{
    BackupView, DatabaseView, DrillView, InterruptedView, LeaseView, OperationView, RemoteDifference,
    RemoteKind, RemotesReport, ServiceView, StatusBoard, TakeoverReason, TakeoverView, TimerView,
};

use super::*;
use crate::liveness::EventLoop;
use crate::usage::{CpuCounters, UsageCache};

fn sources(board: &StatusBoard) -> Sources {
    let nowhere = File::options().write(true).open("/dev/null").unwrap();
    let log = Log::start(Format::Text, nowhere.into()).unwrap();
    log.line("oned", Severity::Info, b"a line");
    Sources {
        board: board.clone(),
        reaper: Reaper::default(),
        log,
        release: "/nowhere/release".into(),
        started_at: "2026-11-23T14:00:00.25Z".parse().unwrap(),
        cpu: CpuCounters::default(),
        usage: UsageCache::default(),
        event_loop: EventLoop::default(),
        cloud: CloudMetrics::default(),
    }
}

fn add_services(board: &StatusBoard) {
    let service = |name: &str, state, pid| ServiceView {
        name: name.to_owned(),
        state,
        pid,
        restarts: 3,
        ..ServiceView::default()
    };
    // The group of this test counts as the service.
    let own = u32::try_from(rustix::process::getpgrp().as_raw_nonzero().get()).unwrap();
    board.set_services(
        vec![
            service("oned", ServiceState::Starting, Some(own)),
            service("odd\"\\\nname", ServiceState::Backoff, None),
        ],
        false,
    );
    board.set_services(
        vec![
            service("oned", ServiceState::Ready, Some(own)),
            service("odd\"\\\nname", ServiceState::Off, None),
        ],
        true,
    );
    for (milliseconds, ready) in [(0, true), (3, true), (100, true), (3100, false)] {
        board.record_probe("oned", Duration::from_millis(milliseconds), ready);
    }
}

fn add_hosts(board: &StatusBoard) {
    let mut hosts = HostsView::default();
    hosts.problems.push(HostProblem::new(
        3,
        "ssh".to_owned(),
        String::new(),
        String::new(),
    ));
    hosts
        .fencing
        .push(FencingView::new(3, FencingState::Waiting, String::new()));
    board.set_hosts(hosts);
}

/// A board on which everything is written that a board can have.
fn full_board() -> StatusBoard {
    let board = StatusBoard::new();
    board.stage("settings").done();
    board.stage("layout").note("a \"note\"");
    board.set_phase(Phase::Running);
    board.set_volume(
        "/var/log/one",
        1,
        onepod_os::files::space::Space::new([0, 1 << 30], [0, 0]),
    );
    add_services(&board);
    add_hosts(&board);
    board.set_timers(vec![TimerView {
        name: "showback".to_owned(),
        state: ServiceState::Waiting,
        schedule: "0 0 * * *".to_owned(),
        next: None,
        last: Some(Timestamp::UNIX_EPOCH),
        last_result: None,
        runs: 2,
        failures: 1,
    }]);
    board.set_database(DatabaseView {
        backend: "mysql".to_owned(),
        lock: DatabaseLock::Held,
        dumps: 2,
        ..DatabaseView::default()
    });
    board.expect_others();
    board.stage("takeover").take_over(
        LeaseView {
            different_settings: Vec::new(),
            pod: "one-0".to_owned(),
            since: Some(Timestamp::UNIX_EPOCH),
            generation: 7,
            takeover: Some(TakeoverView {
                reason: TakeoverReason::Expired,
                former: "one-1".to_owned(),
                downtime_seconds: None,
            }),
        },
        Some(Duration::from_secs(41)),
    );
    board.set_phase(Phase::Running);
    board.set_backup(BackupView {
        last_success: Some(Timestamp::UNIX_EPOCH),
        due: Some(Timestamp::UNIX_EPOCH),
        added_bytes: 7,
        last_drill: Some(DrillView {
            inconsistencies: Some(3),
            ..DrillView::default()
        }),
        ..BackupView::default()
    });
    board.set_interrupted(InterruptedView {
        since: Timestamp::UNIX_EPOCH,
        operations: vec![OperationView::new(ObjectKind::Image, 4, "LOCKED")],
    });
    board.set_declared(Some(onepod_status::declared::DeclaredView {
        state: DeclaredState::Drifted,
        checked_at: Timestamp::UNIX_EPOCH,
        differing: 3,
        waiting: 0,
        objects: Vec::new(),
    }));
    board.set_growth(onepod_status::growth::GrowthView {
        bytes: [("vm_pool".to_owned(), 4096)].into(),
        finished_vms: 12,
    });
    board.set_raft_skipped_records(5);
    board.replace_zones(vec![lagging_zone()]);
    board.replace_quiesced(Some(onepod_cloud::quiesce::Until::NextStart.view()));
    board.set_remotes(RemotesReport {
        differences: vec![RemoteDifference {
            path: "etc/vmm/kvm/kvmrc".to_owned(),
            kind: RemoteKind::Changed,
            note: None,
        }],
        ..RemotesReport::default()
    });
    board
}

/// Series with their values.
fn samples(text: &str) -> BTreeMap<&str, f64> {
    let samples = text.lines().filter(|line| !line.starts_with('#'));
    let samples = samples.map(|line| line.rsplit_once(' ').unwrap());
    samples
        .map(|(series, value)| (series, value.parse().unwrap()))
        .collect()
}

#[test]
fn every_value_of_the_board_has_a_series() {
    #[derive(serde::Deserialize)]
    struct Case {
        series: String,
        value: f64,
    }
    let text = render(&sources(&full_board())).unwrap();
    let samples = samples(&text);
    let value = |series: &str| {
        *samples
            .get(series)
            .unwrap_or_else(|| panic!("no {series} in\n{text}"))
    };
    cases::check(include_str!("full_board.yaml"), |case: Case| {
        let found = value(&case.series);
        assert!((found - case.value).abs() < 1e-6, "{found}, not {}", case.value);
    });
    for series in [
        "onepod_service_memory_bytes{service=\"oned\"}",
        "onepod_service_processes{service=\"oned\"}",
        "process_resident_memory_bytes",
    ] {
        assert!(value(series) > 0.0, "{series}");
    }
    assert!(text.contains(&format!(
        "onepod_build_info{{version=\"{}\",release=\"unknown\"}} 1\n",
        env!("CARGO_PKG_VERSION")
    )));
}

#[test]
fn a_pod_that_has_only_begun_has_numbers_too() {
    let text = render(&sources(&StatusBoard::new())).unwrap();
    assert_eq!(
        samples(&text).get("onepod_phase{phase=\"preparing\"}"),
        Some(&1.0)
    );
}

/// A metric with its labels.
type Series<'a> = (&'a str, BTreeSet<&'a str>);

/// Metrics in docs/metrics.md: those of `/metrics`, and those of `/metrics/opennebula`.
fn documented() -> [BTreeSet<Series<'static>>; 2] {
    let page = include_str!("../../../../docs/metrics.md");
    let (pod, cloud) = page.split_once("\n## Hosts, virtual machines").unwrap();
    [pod, cloud].map(|part| {
        part.lines()
            .filter_map(|line| line.strip_prefix("| `")?.split('`').next())
            .map(|series| {
                let (name, labels) = series.split_once('{').unwrap_or((series, "}"));
                let labels = labels.trim_end_matches('}').split(',');
                (name, labels.filter(|label| !label.is_empty()).collect())
            })
            .collect()
    })
}

/// The metric of a sample.
fn series(sample: &str) -> Series<'_> {
    let (name, labels) = sample.split_once('{').unwrap_or((sample, ""));
    let labels = labels.split("\",").filter(|label| !label.is_empty());
    (name, labels.filter_map(|label| label.split('=').next()).collect())
}

/// Names and labels in docs/metrics.md are those that there are. The alerts and the dashboards of the chart are held against
/// that page.
#[test]
fn the_documentation_names_every_series_with_its_labels_and_no_other() {
    let text = render(&sources(&full_board())).unwrap();
    let told: BTreeSet<Series<'_>> = samples(&text)
        .into_keys()
        .filter(|series| !series.contains("odd"))
        .map(|sample| {
            let (name, mut labels) = series(sample);
            // Of a histogram the page has the name and the type.
            let bucket = labels
                .remove("le")
                .then(|| name.strip_suffix("_bucket"))
                .flatten();
            let histogram = ["_sum", "_count"]
                .into_iter()
                .find_map(|suffix| name.strip_suffix(suffix));
            (bucket.or(histogram).unwrap_or(name), labels)
        })
        .collect();
    let [mut documented, _] = documented();
    if usage::of_container().is_none() {
        println!("\nskipped: onepod_container_memory_bytes: no memory cgroup is mounted");
        documented.retain(|(name, _)| *name != "onepod_container_memory_bytes");
    }
    assert_eq!(told, documented);
}

#[test]
fn the_documentation_names_every_value_of_a_label_with_fixed_values() {
    macro_rules! names {
        ($type:ty) => {
            <$type>::ALL
                .iter()
                .map(|value| value.name())
                .collect::<Vec<_>>()
        };
    }
    let page = include_str!("../../../../docs/metrics.md");
    for (metric, values) in [
        ("onepod_declared_state", names!(DeclaredState)),
        ("onepod_host_fencing", names!(FencingState)),
        ("onepod_interrupted_operations", names!(ObjectKind)),
        ("onepod_phase", names!(Phase)),
        ("onepod_role", names!(Role)),
        ("onepod_service_state", names!(ServiceState)),
        ("onepod_takeover_timestamp_seconds", names!(TakeoverReason)),
        ("onepod_volume_state", names!(VolumeState)),
        ("onepod_zone_state", names!(ZoneState)),
    ] {
        let start = format!("| `{metric}{{");
        let row = page.lines().find(|line| line.starts_with(&start)).unwrap();
        for value in values {
            assert!(row.contains(&format!("`{value}`")), "{metric} lacks {value}");
        }
    }
}

/// Names and labels of `/metrics/opennebula`: the snapshots have the metrics of the pools, and the others are only looked for by their names.
#[test]
fn the_documentation_names_the_metrics_of_the_cloud() {
    let snapshots = concat!(
        include_str!(
            "../../../onepod-cloud/src/exporter/snapshots/onepod_cloud__exporter__tests__has_the_names_and_labels_of_the_vendors_exporter.snap"
        ),
        include_str!(
            "../../../onepod-cloud/src/exporter/snapshots/onepod_cloud__exporter__tests__machines_have_chosen_labels_and_their_last_backup.snap"
        )
    );
    let told: BTreeSet<_> = snapshots
        .lines()
        .filter(|line| line.starts_with("opennebula_"))
        .map(|line| series(line.rsplit_once(' ').unwrap().0))
        .collect();
    assert!(told.len() > 20, "{told:?}");
    let [_, documented] = documented();
    assert_eq!(
        told.difference(&documented).collect::<Vec<_>>(),
        Vec::<&Series<'_>>::new()
    );
    let sources = concat!(
        include_str!("../../../onepod-cloud/src/exporter.rs"),
        include_str!("../../../onepod-cloud/src/exporter/pools.rs"),
        include_str!("../../../onepod-cloud/src/exporter/raft.rs"),
        include_str!("../../../onepod-cloud/src/exporter/vms.rs")
    );
    for (name, _) in documented.difference(&told) {
        assert!(sources.contains(&format!("\"{name}\"")), "there is no {name}");
    }
}

fn lagging_zone() -> onepod_status::zones::ZoneView {
    onepod_status::zones::ZoneView {
        name: "edge".to_owned(),
        state: ZoneState::Behind,
        lag_records: Some(7),
        lag_seconds: Some(90),
        reason: String::new(),
    }
}
