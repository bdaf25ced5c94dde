//! Two front-ends on two worker nodes, with the database on a third. The active one fails while a client writes through the Service.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{Node, PersistentVolume, Pod};
use kube::api::PostParams;
use kube::{Api, ResourceExt as _};
use serde_json::json;
use support::wait::pause;

use crate::cluster::until;
use crate::expect::expect_words;
use crate::release::{Release, scenario};
use crate::shell::Shell;
use crate::writer::Writer;

mod api_proxy;
pub(crate) mod failure;

use failure::{Failure, Nodes};

const PAGE: &str = include_str!("../../../../docs/high-availability.md");

/// The port of the API's Service on every node.
const API: u16 = 30735;

/// In seconds: no pause is longer than the lease, oned's start and this margin, even without Kubernetes' own time to notice a failure.
const LEASE: f64 = 7.0;
const MARGIN: f64 = 10.0;

/// In seconds: how far the downtime in the status may be from the client's pause.
const REPORT_TOLERANCE: f64 = 5.0;

/// So many writes come before a failure, which could lose them, and after it, which the former front-end could overwrite.
const WRITES: u32 = 50;

/// A standby that has been ready for a shorter time does not replace a front-end on a lost node (docs/failover.md).
const STEADY_TIME: Duration = Duration::from_secs(20);

#[scenario]
fn three_nodes(release: &mut Release) -> Result<()> {
    let nodes = install(release)?;
    for failure in [Failure::Drain, Failure::KubeletStopped] {
        release.step(failure.title(), |release| {
            measure(release, &nodes, failure).map(drop)
        })?;
    }
    Ok(())
}

/// It runs alone, and so it also checks the times. `TEST_RUNS` is the number of runs of each failure, and `TEST_FAILURES` selects some
/// by the names of their variants, such as `Drain,Partition`.
#[scenario]
fn series_of_failures(release: &mut Release) -> Result<()> {
    let runs = std::env::var("TEST_RUNS").map_or(Ok(5), |runs| runs.parse())?;
    let nodes = install(release)?;
    release.step("a changed label is repaired", repair_label)?;
    let mut missed = Vec::new();
    let selected = std::env::var("TEST_FAILURES").ok();
    let is_selected = |failure: &Failure| {
        selected
            .as_ref()
            .is_none_or(|names| names.contains(&format!("{failure:?}")))
    };
    for failure in (0..runs).flat_map(|_: u32| Failure::ALL).filter(is_selected) {
        release.step(failure.title(), |release| {
            let Outage {
                pause,
                limit,
                reported,
            } = measure(release, &nodes, failure)?;
            if pause > limit || (pause - reported).abs() > REPORT_TOLERANCE {
                missed.push(format!(
                    "{}: {pause:.1} s, with a limit of {limit:.1} s; {reported} s reported",
                    failure.title()
                ));
            }
            Ok(())
        })?;
    }
    ensure!(missed.is_empty(), "{missed:#?}");
    Ok(())
}

/// Installs one front-end on the first node, and moves to two by the page.
fn install(release: &mut Release) -> Result<Nodes> {
    let nodes = Nodes::new()?;
    release.step("two workers", |_| nodes.start())?;
    release.step("install one front-end, a host and a VM", |release| {
        release.install_with_vm(&json!({"service": {"api": {"type": "NodePort", "nodePort": API}}}))?;
        release
            .exec(&["touch", "/var/lib/one/datastores/1/image"])
            .map(drop)
    })?;
    release.step("from one front-end to several", |release| {
        create_volume(release, &nodes, "nfs")?;
        let on_workers =
            "# two.yaml\nnodeSelector: {worker: 'yes'}\ntolerations: [{key: worker, operator: Exists}]\n";
        let shell = Shell::new(release)?;
        shell.play(
            &PAGE.replace("# two.yaml\n", on_workers),
            "## From one front-end to several",
        )?;
        release.values["replicas"] = json!(2);
        release.wait_ready()?;
        let said = shell.run(
            "kubectl --namespace opennebula exec service/opennebula-api -- ls /var/lib/one/datastores/1 2>&1",
        )?;
        ensure!(said.trim() == "image", "{said}");
        release.check_vm()
    })?;
    Ok(nodes)
}

/// A folder of the machine stands in for a volume of this class, which every node can mount. The cluster's provisioner removes it with its claim.
pub(crate) fn create_volume(release: &Release, nodes: &Nodes, class: &str) -> Result<PathBuf> {
    let name = format!(
        "{}-{}",
        release.cluster.namespace,
        support::random::hexadecimal(6)
    );
    let folder = nodes.state.join("volumes").join(&name);
    fs::create_dir_all(&folder)?;
    fs::set_permissions(&folder, fs::Permissions::from_mode(0o777))?;
    let any_node = json!({"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]});
    let volume = serde_json::from_value(json!({
        "metadata": {"name": name, "annotations": {"pv.kubernetes.io/provisioned-by": "cluster.local/hostpath"}},
        "spec": {
            "storageClassName": class, "accessModes": ["ReadWriteOnce", "ReadWriteMany"], "capacity": {"storage": "1Ti"},
            "persistentVolumeReclaimPolicy": "Delete", "local": {"path": folder},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [any_node]}},
        },
    }))?;
    let volumes: Api<PersistentVolume> = Api::all(release.cluster.client());
    release
        .cluster
        .wait(volumes.create(&PostParams::default(), &volume))?;
    Ok(folder)
}

/// In seconds.
struct Outage {
    /// The longest time without an accepted write.
    pause: f64,
    limit: f64,
    /// By `onepod status`.
    reported: f64,
}

/// Lets a failure happen, and repairs it. No write is lost.
fn measure(release: &Release, nodes: &Nodes, failure: Failure) -> Result<Outage> {
    if failure == Failure::ApiServerStopped {
        pause(STEADY_TIME);
    }
    let before = release.running()?;
    let old = before.pod.name_any();
    let writer = Writer::start(release, API)?;
    writer.wait_for(WRITES)?;
    failure.begin(release, nodes, &before.pod)?;
    let taken_over = (failure != Failure::ApiServerStopped).then(|| {
        until("another active front-end", Duration::from_mins(2), || {
            ensure!(release.active()? != old, "{old} is active");
            Ok(())
        })
    });
    let writes = taken_over
        .transpose()
        .and_then(|_| writer.wait_for(WRITES))
        .and_then(|()| writer.finish());
    // Also after an error, or the namespace could not be deleted.
    failure.end(release, nodes, &before.pod)?;
    let writes = writes?;
    spread(release)?;
    if failure == Failure::ApiServerStopped {
        release.expect_undisturbed(&before)?;
        println!("  {writes} (the longest: {:.1} s)", writes.longest_pause());
        // The client's own limit for one call.
        return Ok(Outage {
            pause: writes.longest_pause(),
            limit: 2.0,
            reported: 0.0,
        });
    }
    let metrics = release.health("/metrics")?;
    let sample = |name: &str| -> Result<f64> {
        let value = metrics.lines().find_map(|line| line.strip_prefix(name));
        Ok(value.with_context(|| name.to_owned())?.trim().parse()?)
    };
    let start = sample("onepod_service_start_seconds{service=\"oned\"}")?;
    let reported = sample("onepod_takeover_downtime_seconds ")?;
    println!("  {writes}; oned's start {start:.1} s; the status reports {reported} s");
    release.check_vm()?;
    Ok(Outage {
        pause: writes.longest_pause(),
        limit: LEASE + start + MARGIN,
        reported,
    })
}

/// Waits for a ready front-end on each worker. If both are on one, the status must say so, and the page's command moves the standby.
pub(crate) fn spread(release: &Release) -> Result<()> {
    // A node keeps the taint of a lost one for some seconds after its return, and can still lose its pod by that.
    until(
        "nodes without taints of Kubernetes",
        Duration::from_mins(2),
        || {
            let nodes = release.cluster.list_global::<Node>()?;
            let mut taints = nodes.into_iter().filter_map(|node| node.spec?.taints).flatten();
            ensure!(taints.all(|taint| taint.key == "worker"), "a node is tainted");
            Ok(())
        },
    )?;
    let nodes = || {
        until("two ready front-ends", Duration::from_mins(3), || {
            let pods = ["opennebula-0", "opennebula-1"].map(|name| release.cluster.get::<Pod>(name));
            let node = |pod: Result<Pod>| pod.ok().filter(crate::pod::is_ready)?.spec?.node_name;
            let [first, second] = pods.map(node);
            let nodes = first.zip(second).context("one is not ready")?;
            release.wait_ready().map(|()| nodes)
        })
    };
    let (first, second) = nodes()?;
    if first == second {
        until("the warning", Duration::from_secs(20), || {
            let status = release.exec(&["onepod", "status"])?;
            expect_words(&status, &[&format!("all front-ends are on node {first}")])
        })?;
        Shell::new(release)?.play(PAGE, "### Both front-ends on one node")?;
        let (first, second) = nodes()?;
        ensure!(first != second, "both are on {first} again");
    }
    Ok(())
}

fn repair_label(release: &mut Release) -> Result<()> {
    let active = release.active()?;
    release.cluster.patch::<Pod>(
        &active,
        &json!({"metadata": {"labels": {"opennebula-role": "standby"}}}),
    )?;
    until("the label", Duration::from_secs(4), || release.active()).map(drop)
}
