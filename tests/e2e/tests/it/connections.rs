//! The table of network flows with real connections, between the release's own pods and pods that stand for others. What the policies
//! refuse must pass without them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use chart_tests::flows::{self, Flow, Place, Protocol, Verdict};
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::cluster::{Cluster, until};
use crate::pod::expect_ready;
use crate::release::{CONTAINER, FRONT_END, Release};
use crate::threads::each_at_once;

/// The ports on which the release's pods listen. A refusal of others would not prove a policy.
const LISTENING: [(Place, &[u16]); 2] = [
    (Place::FrontEnd, &[2222, 2474, 2616, 2633, 4124, 5030, 8080]),
    (Place::Database, &[3306]),
];
/// Places for which a pod is created.
const STAND_INS: [Place; 5] = [
    Place::Neighbour,
    Place::OtherFrontEnd,
    Place::OtherDatabase,
    Place::IngressController,
    Place::Prometheus,
];
/// For the policies of the default values, an address outside of the cluster is the same as a pod of another namespace.
const OUTSIDE: [Place; 4] = [Place::Client, Place::Hypervisor, Place::Vm, Place::Website];
const FIRST_UNPRIVILEGED_PORT: u16 = 1024;
/// Seconds until a connection counts as refused.
const CONNECT_TIMEOUT: &str = "4";
const POLICY_TIMEOUT: Duration = Duration::from_mins(1);

struct End {
    cluster: Cluster,
    pod: &'static str,
    container: &'static str,
}

impl End {
    /// The address of the pod that runs now: MariaDB's pod is replaced when its policy is switched.
    fn address(&self) -> Result<String> {
        let status = expect_ready(self.cluster.get(self.pod)?)?.status;
        status.and_then(|status| status.pod_ip).context("no address")
    }
}

/// Tries all flows of the default values that can be tried, with policies and without. The policies stay off.
pub(crate) fn match_the_table(release: &mut Release) -> Result<()> {
    let flows = testable_flows()?;
    let ends = create_ends(release, &flows)?;
    wait_for_flows(&ends, &flows, |flow| flow.verdict == Verdict::Passes)?;
    let off = json!({"enabled": false});
    release.upgrade(&json!({"networkPolicy": off, "mariadb": {"networkPolicy": off}}))?;
    wait_for_flows(&ends, &flows, |_| true).context("without policies")?;
    for end in STAND_INS.iter().filter_map(|place| ends.get(place)) {
        if end.cluster.namespace == release.cluster.namespace {
            end.cluster.delete::<Pod>(end.pod)?;
        } else {
            end.cluster.delete_namespace()?;
        }
    }
    Ok(())
}

/// TCP flows between places that have a pod, where the destination listens.
fn testable_flows() -> Result<Vec<Flow>> {
    let defaults = flows::variants()?
        .into_iter()
        .next()
        .context("the table is empty")?;
    let stand_in = |place: Place| {
        if OUTSIDE.contains(&place) {
            Place::IngressController
        } else {
            place
        }
    };
    let is_own = |place: Place| LISTENING.iter().any(|(own, _)| *own == place);
    let mut seen = BTreeSet::new();
    let flows = defaults.flows.into_iter().map(|flow| Flow {
        from: stand_in(flow.from),
        to: stand_in(flow.to),
        ..flow
    });
    let flows: Vec<_> = flows
        .filter(|flow| {
            let from = is_own(flow.from) || STAND_INS.contains(&flow.from);
            let to = STAND_INS.contains(&flow.to) && flow.port >= FIRST_UNPRIVILEGED_PORT
                || LISTENING
                    .iter()
                    .any(|(place, ports)| *place == flow.to && ports.contains(&flow.port));
            flow.protocol == Protocol::Tcp && from && to && seen.insert((flow.from, flow.to, flow.port))
        })
        .collect();
    let refused = flows
        .iter()
        .filter(|flow| flow.verdict == Verdict::Refused)
        .count();
    ensure!(
        refused >= 5,
        "too few refused flows: {} flows, {refused} of them refused",
        flows.len()
    );
    ensure!(
        flows.len() - refused >= 5,
        "too few allowed flows: {} flows, {refused} of them refused",
        flows.len()
    );
    Ok(flows)
}

/// Creates the pods that stand for others. They listen on the ports of the flows.
fn create_ends(release: &Release, flows: &[Flow]) -> Result<BTreeMap<Place, End>> {
    let image = release.image()?;
    let mut ends = vec![
        (Place::FrontEnd, release.cluster.clone(), FRONT_END, CONTAINER),
        (
            Place::Database,
            release.cluster.clone(),
            "opennebula-mariadb-0",
            "mariadb",
        ),
    ];
    let mut namespaces = BTreeSet::new();
    for place in STAND_INS {
        let Some(stranger) = place.stranger() else {
            continue;
        };
        let cluster = match stranger.namespace {
            Some(namespace) => release.cluster.with_namespace(namespace),
            None => release.cluster.clone(),
        };
        if stranger
            .namespace
            .is_some_and(|namespace| namespaces.insert(namespace))
        {
            cluster.create_namespace()?;
        }
        let ports = flows
            .iter()
            .filter(|flow| flow.to == place)
            .map(|flow| flow.port.to_string())
            .collect();
        let labels = stranger.labels.iter().copied().collect();
        cluster.create::<Pod>(stand_in(stranger.name, &labels, &image, ports))?;
        ends.push((place, cluster, stranger.name, "stand-in"));
    }
    let end = |(place, cluster, pod, container): (Place, Cluster, &'static str, &'static str)| {
        let end = End {
            cluster,
            pod,
            container,
        };
        until(&format!("pod {pod}"), Duration::from_mins(2), || end.address())?;
        anyhow::Ok((place, end))
    };
    ends.into_iter().map(end).collect()
}

/// A pod of the front-end's image that only listens.
fn stand_in(name: &str, labels: &BTreeMap<&str, &str>, image: &str, ports: Vec<String>) -> Value {
    let listen = "trap 'exit 0' TERM; \
                  ruby -rsocket -e 'ARGV.map { |port| TCPServer.new(%q(0.0.0.0), port.to_i) }; sleep' \"$@\" & wait";
    let command = [["/bin/sh", "-c", listen, "sh"].map(str::to_owned).to_vec(), ports].concat();
    json!({
        "metadata": {"name": name, "labels": labels},
        "spec": {
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "securityContext": {"runAsNonRoot": true, "runAsUser": 9869, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [{
                "name": "stand-in", "image": image, "imagePullPolicy": "IfNotPresent", "command": command,
                "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
            }],
        },
    })
}

/// Waits until every flow passes or is refused as expected.
fn wait_for_flows(ends: &BTreeMap<Place, End>, flows: &[Flow], passes: impl Fn(&Flow) -> bool) -> Result<()> {
    until("the connections", POLICY_TIMEOUT, || {
        let mut wrong = Vec::new();
        for (flow, passed) in flows.iter().zip(connect(ends, flows)?) {
            if passed != passes(flow) {
                let verdict = if passed { "passes" } else { "is refused" };
                wrong.push(format!(
                    "{:?} → {:?} TCP {} {verdict}",
                    flow.from, flow.to, flow.port
                ));
            }
        }
        ensure!(wrong.is_empty(), "{}", wrong.join("; "));
        Ok(())
    })
}

/// Tries all flows at the same time, because a refusal takes as long as the timeout.
fn connect(ends: &BTreeMap<Place, End>, flows: &[Flow]) -> Result<Vec<bool>> {
    let addresses: BTreeMap<Place, String> = ends
        .iter()
        .map(|(place, end)| Ok((*place, end.address()?)))
        .collect::<Result<_>>()?;
    each_at_once(flows, |flow| {
        let from = &ends[&flow.from];
        let script = format!("</dev/tcp/{}/{}", addresses[&flow.to], flow.port);
        let command = ["timeout", CONNECT_TIMEOUT, "bash", "-c", &script];
        Ok(from.cluster.exec(from.pod, from.container, &command)?.code == 0)
    })
}

#[test]
fn flows_of_both_verdicts_are_testable() {
    assert!(testable_flows().unwrap().len() >= 10);
}
