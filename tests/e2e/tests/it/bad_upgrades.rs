//! Upgrades and rollbacks that would stop the cloud or lose its data, while a client writes. Then valid ones where there is no room.

pub(crate) mod table;

use std::env;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use serde_json::{Value, json};

use crate::cluster::until;
use crate::data;
use crate::expect::expect_words;
use crate::pod::{IDLE, shell_container};
use crate::release::{FRONT_END, Release, scenario};
use crate::shell::Shell;
use crate::writer::Writer;
use table::Length;

/// The port of the API's Service on every node.
const API: u16 = 30736;
const NO_BACKUPS: [&str; 2] = ["Warning:", "moves the backups to a volume in the same cluster"];
const LOGO: &str = "/usr/lib/one/fireedge/dist/client/assets/images/logos/mine.png";

/// One case of each kind.
#[scenario]
fn bad_upgrades(release: &mut Release) -> Result<()> {
    let mut cases = table::run(release, API, Length::Sample)?;
    cases.run(release, "the database stalls", |release, _| stall(release));
    cases.run(
        release,
        "a good upgrade with forgotten backup values",
        |release, _| addons(release),
    );
    cases.finish()
}

/// All cases, with one front-end and the default Helm.
#[test]
#[cfg_attr(
    not(all(cluster, long)),
    ignore = "needs TEST_CLUSTER and TEST_LONG: `cargo xtask e2e series_of_mistakes` prepares them"
)]
fn series_of_mistakes() -> Result<()> {
    const PORT: u16 = 30746;
    scenario(series_of_mistakes, |release| {
        let mut cases = table::run(release, PORT, Length::Long)?;
        cases.run(release, "forgotten backup values", |release, notes| {
            release.forget("backup");
            expect_words(&data::upgrade(release, notes, &json!({}))?, &NO_BACKUPS)
        });
        cases.run(release, "volume abandoned deliberately", |release, notes| {
            let changes =
                json!({"persistence": {"enabled": false}, "upgrade": {"abandon": ["claim/opennebula-data"]}});
            data::upgrade(release, notes, &changes).map(drop)
        });
        cases.finish()
    })
}

/// The other combinations of one or two front-ends with the two Helms.
#[test]
#[cfg_attr(
    not(all(cluster, helm3, long)),
    ignore = "needs TEST_CLUSTER, TEST_HELM3 and TEST_LONG: `cargo xtask e2e series_of_upgrades` prepares them"
)]
fn series_of_upgrades() -> Result<()> {
    const PORT: u16 = 30745;
    for (replicas, helm, length) in [
        (2, "TEST_HELM3", Length::Long),
        (1, "TEST_HELM3", Length::Short),
        (2, "TEST_HELM", Length::Short),
    ] {
        scenario(series_of_upgrades, |release| {
            println!("{replicas} replicas, {helm}");
            release.helm.program = env::var_os(helm).context(helm)?.into();
            release.values = json!({"replicas": replicas, "persistence": {"enabled": replicas == 1}});
            let mut cases = table::run(release, PORT, length)?;
            cases.run(release, "a full node and a quota", |release, _| {
                without_room(release, replicas)
            });
            cases.finish()
        })?;
    }
    Ok(())
}

/// An upgrade passes although no second front-end would fit beside the running one, unless it asks for more than there is. The node is
/// full of a resource of its own, which other scenarios do not need.
fn without_room(release: &mut Release, replicas: u32) -> Result<()> {
    let shell = Shell::new(release)?;
    let node = release
        .front_end()?
        .spec
        .and_then(|spec| spec.node_name)
        .context("no node")?;
    let capacity = json!({"status": {"capacity": {"example.org/seat": replicas}}});
    shell.run(&format!(
        "kubectl patch node {node} --subresource status --patch '{capacity}'"
    ))?;
    let resources = |seats: u32, memory: &str| json!({"resources": {"limits": {"example.org/seat": seats}, "requests": {"memory": memory}}});
    let upgrade = |release: &mut Release, values: &Value| {
        release.upgrade(values)?;
        shell.run("kubectl --namespace it rollout status statefulset/opennebula-mariadb statefulset/opennebula --timeout 5m")?;
        release.wait_ready()
    };
    upgrade(release, &resources(1, "768Mi"))?;
    release.refuses(&resources(2, "768Mi"), &["Insufficient example.org/seat"])?;
    // The front-ends, the database, and the pod of one Job.
    let memory = replicas * 768 + 256 + replicas * 32 + 32;
    shell.run(&format!(
        "kubectl --namespace it create quota tight --hard requests.memory={memory}Mi"
    ))?;
    release.refuses(&resources(1, "1Gi"), &["exceeded quota"])?;
    upgrade(
        release,
        &json!({"debug": true, "mariadb": {"options": {"max-connections": 201}}}),
    )?;
    release.check_vm()
}

/// The pod is not ready meanwhile, and clients must not wait much longer than the stall for its Service to return.
fn stall(release: &mut Release) -> Result<()> {
    let before = release.running()?;
    let writer = Writer::start(release, API)?;
    release.sql("FLUSH TABLES WITH READ LOCK; DO SLEEP(20)")?;
    println!("{}", writer.finish()?);
    release.expect_undisturbed(&before)
}

fn addons(release: &mut Release) -> Result<()> {
    let driver = json!({"metadata": {"name": "driver"}, "data": {"clone": "#!/bin/sh\r\necho cloned\r\n"}});
    release.cluster.create::<ConfigMap>(driver)?;
    release
        .cluster
        .create::<ConfigMap>(json!({"metadata": {"name": "empty"}}))?;
    let attributes =
        |release: &Release| release.exec(&["grep", "-c", "^VM_RESTRICTED_ATTR", "/etc/one/oned.conf"]);
    let before: u32 = attributes(release)?.trim().parse()?;
    release.forget("backup");
    release.replace_pod(|release| {
        let output = release.upgrade_output(&json!({
            "debug": true,
            "config": {"oned": {
                "LOG": {"DEBUG_LEVEL": 2}, "DEFAULT_UMASK": "077", "VM_RESTRICTED_ATTR+": ["VC_POLICY"], "TM_MAD/ARGUMENTS+": "-d mine", "VM_MAD-": ["lxc"],
            }},
            "files": {"/var/lib/one/remotes/tm/mine": {"configMapRef": {"name": "driver"}}, LOGO: {"binaryContent": "iVBORw0KGgo="}},
            "extraVolumes": [{"name": "empty", "configMap": {"name": "empty"}}],
            "extraInitContainers": [shell_container("prepare", "true")],
            // The second one runs only in the real pod.
            "extraContainers": [shell_container("side", IDLE), shell_container("own", &format!("hostname | grep -x {FRONT_END} || exit; {IDLE}"))],
            "podAnnotations": {"opennebula-skip-trial": "own"},
            // As OpenShift assigns them.
            "podSecurityContext": {"runAsUser": 1_000_690_000, "runAsGroup": 0, "fsGroup": 1_000_690_000},
        }))?;
        expect_words(&output, &NO_BACKUPS)
    })?;
    ensure!(
        attributes(release)?.trim().parse::<u32>()? == before + 1,
        "the release's entries are lost"
    );
    // pyone makes a list of it.
    ensure!(release.config("DEFAULT_UMASK")? == "['077']");
    ensure!(!release.hypervisors()?.contains(&"lxc".to_owned()));
    ensure!(release.exec(&["/var/lib/one/remotes/tm/mine/clone"])? == "cloned\n");
    ensure!(release.exec(&["base64", LOGO])? == "iVBORw0KGgo=\n");
    until("ssh with another uid", Duration::from_mins(1), || {
        release.exec(&["ssh", "-oBatchMode=yes", FRONT_END, "true"])
    })?;
    release.check_vm()
}
