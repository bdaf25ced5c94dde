//! The chart's dashboards and alerts with a real Prometheus that scrapes a front-end with a cloud.

use serde_json::Value;
use support::prometheus::{NAMESPACE, POD, Prometheus};

use crate::backup_steps::{back_up, configure};
use crate::prelude::*;

/// A reading of the pools, a few scrapes, and a run of a timer.
const DATA_TIMEOUT: Duration = Duration::from_mins(1);

/// Panels without data, and why.
const EMPTY: [(&str, &str); 10] = [
    ("Warnings", "the start has none"),
    ("Failed probes", "a service that starts at once has none"),
    ("Failed runs", "no timer fails"),
    ("Downtime", "nothing ran before the first start"),
    ("Standbys", "there is one front-end"),
    ("In use", "there is no kubelet"),
    ("Free", "there is no kubelet"),
    ("Last drill", "a drill runs in a pod of its own"),
    ("Since the last drill", "a drill runs in a pod of its own"),
    ("In one operation for an hour", "the test takes a minute"),
];

/// The alerts that a cloud with failed hosts and virtual machines and a full datastore causes. The others need more time or another cause.
const RAISED: [&str; 4] = [
    "OpenNebulaDatastoreNearlyFull",
    "OpenNebulaHostDown",
    "OpenNebulaIdleHostDown",
    "OpenNebulaVmsFailed",
];

/// A file of the chart.
fn chart_file(name: &str) -> Result<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../charts/opennebula/files")
        .join(name);
    fs::read_to_string(&path).with_context(|| path.display().to_string())
}

/// Title and expression of each query of a dashboard, with values for the variables of Grafana and of the chart.
fn queries(dashboard: &str) -> Result<Vec<(String, String)>> {
    let dashboard: Value = serde_json::from_str(dashboard)?;
    let panels = dashboard["panels"].as_array().context("no panels")?;
    let mut found = Vec::new();
    for panel in panels {
        for target in panel["targets"].as_array().into_iter().flatten() {
            let title = panel["title"].as_str().unwrap_or_default();
            let mut expression = target["expr"].as_str().context(title.to_owned())?.to_owned();
            for (variable, value) in [
                ("$namespace", NAMESPACE),
                ("$pod", POD),
                ("FULLNAME", "opennebula"),
                ("$__rate_interval", "1m"),
                ("$__range", "5m"),
            ] {
                expression = expression.replace(variable, value);
            }
            found.push((title.to_owned(), expression));
        }
    }
    Ok(found)
}

/// Every query of the dashboards has data, Prometheus can evaluate every alert, and those are raised that the cloud deserves.
#[fault]
fn dashboards_show_data_and_alerts_see_the_cloud(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    bed.pod.set("ONEPOD_METRICS_INTERVAL", "10");
    bed.pod.set("ONEPOD_METRICS_VM_LABELS", "name");
    let mut front_end = bed.start_with_data()?;
    let populate = "/usr/lib/onesim/onesim populate --hosts 20 --vms 400 --datastores 10 --networks 5";
    let arguments: Vec<_> = populate.split(' ').collect();
    front_end.run(&arguments)?;
    back_up(&front_end)?;
    let prometheus = start_prometheus(bed)?;
    until("the first scrape", DATA_TIMEOUT, || {
        let ready = format!("onepod_service_restarts_total{{pod=\"{POD}\", service=\"oneflow\"}}");
        ensure!(!prometheus.query(&ready)?.is_empty(), "no sample");
        Ok(())
    })?;
    let service = front_end.service("oneflow")?;
    front_end.signal_service(&service, Signal::KILL)?;
    front_end.wait_restarted(&service)?;

    for file in ["dashboard.json", "dashboard-cloud.json"] {
        for (title, expression) in queries(&chart_file(file)?)? {
            if EMPTY.iter().any(|(panel, _)| *panel == title) {
                prometheus.query(&expression)?;
                continue;
            }
            until(&format!("data of {title}"), DATA_TIMEOUT, || {
                ensure!(!prometheus.query(&expression)?.is_empty(), "{expression}");
                Ok(())
            })?;
        }
    }
    until("the alerts", DATA_TIMEOUT, || expect_alerts(&prometheus))?;
    front_end.stop()
}

/// Fails unless Prometheus has evaluated all rules, and those about the cloud in [`RAISED`] are raised.
fn expect_alerts(prometheus: &Prometheus) -> Result<()> {
    let mut raised = Vec::new();
    for group in prometheus.rule_groups()? {
        for rule in group["rules"].as_array().into_iter().flatten() {
            ensure!(rule["health"] == "ok", "{rule}");
            if group["name"] == "opennebula-cloud" && rule["state"] != "inactive" {
                raised.extend(rule["name"].as_str().map(str::to_owned));
            }
        }
    }
    raised.sort();
    ensure!(raised == RAISED, "{raised:?}");
    Ok(())
}

fn start_prometheus(bed: &TestBed) -> Result<Prometheus> {
    let dir = bed.pod.path("prometheus");
    fs::create_dir_all(&dir)?;
    let rules = chart_file("alerts.yaml")?
        .replace("NAMESPACE", NAMESPACE)
        .replace("FULLNAME", "opennebula");
    let file = dir.join("alerts.yaml");
    fs::write(&file, rules)?;
    let address = ([127, 0, 0, 1], 8080).into();
    Prometheus::start(&dir, address, &["/metrics", "/metrics/opennebula"], &[file])
}
