//! Upgrades and rollbacks with values that would keep a pod from starting, while a client writes. Then valid ones where there is no room.

use std::env;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::cluster::until;
use crate::release::{FRONT_END, Release, scenario};
use crate::shell::Shell;
use crate::writer::Writer;

/// The port of the API's Service on every node.
const API: u16 = 30735;
const LOGO: &str = "/usr/lib/one/fireedge/dist/client/assets/images/logos/mine.png";

/// A row of `bad_upgrades.yaml`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Case {
    values: Value,
    words: String,
    long: bool,
    event: bool,
}

#[scenario]
fn bad_upgrades(release: &mut Release) -> Result<()> {
    release.step("install", |release| {
        release.install_with_vm(&json!({"service": {"api": {"type": "NodePort", "nodePort": API}}}))
    })?;
    release.step("bad upgrades while a client writes", |release| {
        refuse_all(release, API, false)
    })?;
    release.step("the database stalls", stall)?;
    release.step("a good upgrade", addons)
}

/// All cases, with one front-end and with two, and with both Helms.
#[test]
#[cfg_attr(
    not(all(cluster, helm3, long)),
    ignore = "needs TEST_CLUSTER, TEST_HELM3 and TEST_LONG: `cargo xtask e2e series_of_upgrades` prepares them"
)]
fn series_of_upgrades() -> Result<()> {
    const PORT: u16 = 30745;
    for (replicas, helm) in [
        (1, "TEST_HELM"),
        (2, "TEST_HELM3"),
        (1, "TEST_HELM3"),
        (2, "TEST_HELM"),
    ] {
        scenario(series_of_upgrades, |release| {
            release.helm.program = env::var_os(helm).context(helm)?.into();
            let service = json!({"api": {"type": "NodePort", "nodePort": PORT}});
            release.install_with_vm(
                &json!({"replicas": replicas, "persistence": {"enabled": replicas == 1}, "service": service}),
            )?;
            release.step(&format!("{replicas} replicas, {helm}"), |release| {
                refuse_all(release, PORT, true)
            })?;
            release.step("a full node and a quota", |release| {
                without_room(release, replicas)
            })
        })?;
    }
    Ok(())
}

fn refuse_all(release: &mut Release, port: u16, is_long: bool) -> Result<()> {
    let mine = json!({"ssh-privatekey": "no key", "password": "saved-on-windows\r\n", "root-password": "another-one"});
    let wrong = json!({"password": "of-another-server", "root-password": "another-one"});
    for (name, data) in [("mine", mine), ("wrong-db", wrong)] {
        release
            .cluster
            .create::<Secret>(json!({"metadata": {"name": name}, "stringData": data}))?;
    }
    let mut cases: Vec<Case> = serde_saphyr::from_str(include_str!("bad_upgrades.yaml"))?;
    let key = json!({"cloud": {"users": {"many": {"SSH_PUBLIC_KEY": support::random::word(250_000)}}}});
    cases.push(Case {
        values: key,
        words: "Helm cannot store".to_owned(),
        ..Case::default()
    });
    cases.retain(|case| is_long || !case.long);
    let (shell, before, writer) = (
        Shell::new(release)?,
        release.running()?,
        Writer::start(release, port)?,
    );
    let mut errors = Vec::new();
    for case in &cases {
        // Helm prints the log of the Job.
        let words = if case.event { "hooks failed" } else { &case.words };
        if let Err(error) = release.refuses(&case.values, &[words]) {
            errors.push(format!("{}: {error:#}", case.values));
        }
        if case.event {
            let events = shell.play(include_str!("../../../../docs/upgrading.md"), "## If Helm waits")?;
            ensure!(events.contains(&case.words), "{events}");
        }
    }
    ensure!(errors.is_empty(), "{}", errors.join("\n"));
    for case in cases
        .iter()
        .filter(|case| case.words.contains("schedule") || is_long && case.words.contains("memory"))
    {
        release.refuses(&case.values, &[&case.words])?;
        release.upgrade(&json!({}))?;
        let Err(error) = release.helm.rollback() else {
            bail!("the rollback to {} is accepted", case.values);
        };
        ensure!(format!("{error:#}").contains(&case.words), "{error:#}");
        shell.play(
            include_str!("../../../../docs/rollback.md"),
            "## After a refused rollback",
        )?;
    }
    let writes = writer.finish()?;
    println!("{} bad upgrades: {writes}", cases.len());
    ensure!(writes.failed == 0, "{writes}");
    release.expect_undisturbed(&before)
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
    let (before, writer) = (release.running()?, Writer::start(release, API)?);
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
    let container = |name: &str, command: &str| {
        let restricted = json!({"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}});
        json!({"name": name, "image": "docker.io/library/mariadb:11.8", "command": ["sh", "-c", command], "securityContext": restricted})
    };
    let before: u32 = attributes(release)?.trim().parse()?;
    release.replace_pod(|release| {
        release.upgrade(&json!({
            "debug": true,
            "config": {"oned": {
                "LOG": {"DEBUG_LEVEL": 2}, "DEFAULT_UMASK": "077", "VM_RESTRICTED_ATTR+": ["VC_POLICY"], "TM_MAD/ARGUMENTS+": "-d mine", "VM_MAD-": ["lxc"],
            }},
            "files": {"/var/lib/one/remotes/tm/mine": {"configMapRef": {"name": "driver"}}, LOGO: {"binaryContent": "iVBORw0KGgo="}},
            "extraVolumes": [{"name": "empty", "configMap": {"name": "empty"}}],
            "extraInitContainers": [container("prepare", "true")],
            // The second one runs only in the real pod.
            "extraContainers": [container("side", "trap exit TERM; sleep infinity & wait"), container("own", "hostname | grep -v trial || exit; trap exit TERM; sleep infinity & wait")],
            "podAnnotations": {"opennebula-skip-trial": "own"},
            // As OpenShift assigns them.
            "podSecurityContext": {"runAsUser": 1_000_690_000, "runAsGroup": 0, "fsGroup": 1_000_690_000},
        }))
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
