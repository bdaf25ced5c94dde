//! Upgrades with values that would keep the front-end from starting, while a client writes. Then one with the values of addons.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use serde_json::{Value, json};

use crate::cluster::until;
use crate::release::{FRONT_END, Release, scenario};
use crate::writer::Writer;

/// The port of the API's Service on every node.
const API: u16 = 30735;
const LOGO: &str = "/usr/lib/one/fireedge/dist/client/assets/images/logos/mine.png";

#[scenario]
fn bad_upgrades(release: &mut Release) -> Result<()> {
    release.step("install", |release| {
        release.install_with_vm(&json!({"service": {"api": {"type": "NodePort", "nodePort": API}}}))
    })?;
    release.step("bad upgrades while a client writes", refuse_all)?;
    release.step("the database stalls", stall)?;
    release.step("a good upgrade", addons)
}

fn refuse_all(release: &mut Release) -> Result<()> {
    let data = json!({"ssh-privatekey": "no key", "password": "saved-on-windows\r\n", "root-password": "another-one"});
    release
        .cluster
        .create::<Secret>(json!({"metadata": {"name": "mine"}, "stringData": data}))?;
    let backup = |name: &str, value: Value| json!({"backup": {"repository": "/backup", "volume": {"emptyDir": {}}, name: value}});
    let key = json!({"secretKeyRef": {"name": "mine", "key": "ssh-privatekey"}});
    let (before, writer) = (release.running()?, Writer::start(release, API)?);
    for (values, words) in [
        (backup("schedule", json!("0 25 * * *")), "is not a valid schedule"),
        (backup("include", json!(["images"])), "cannot be included"),
        (
            json!({"config": {"oned": {"MONITORING_INTERVAL_DATASTORE": "long"}}}),
            "MONITORING_INTERVAL_DATASTORE must be a whole number",
        ),
        (
            json!({"config": {"oned": {"VM_MAD[NAME=kvm]/EXECUTABLE": "one_vmm_exe"}}}),
            "which is not in /usr/lib/one/mads",
        ),
        (
            json!({"serviceAccount": {"create": false, "name": "mien"}}),
            "there is no such ServiceAccount",
        ),
        (
            json!({"config": {"oned": {"AUTH_MAD/AUTHN-": "server_cipher"}}}),
            "must contain server_cipher",
        ),
        (
            json!({"ssh": {"knownHosts": "kvm-1"}}),
            "not a valid line of a known_hosts file",
        ),
        (
            json!({"ssh": {"existingSecret": "mine"}}),
            "not a whole private key",
        ),
        (
            json!({"ssh": {"existingSecret": "mien"}}),
            "the key ssh-privatekey of Secret mien",
        ),
        (json!({"extraCAs": [key]}), "must hold only certificates"),
        (
            json!({"files": {"/etc/one/auth/ldap_auth.conf": {"content": "a: ["}}}),
            "is not the expected YAML",
        ),
        (
            json!({"mariadb": {"auth": {"existingSecret": "mine"}}}),
            "has a carriage return",
        ),
    ] {
        // Helm prints the log of the Job.
        release.refuses(&values, &[words])?;
    }
    let writes = writer.finish()?;
    println!("{writes}");
    ensure!(writes.failed == 0, "{writes}");
    release.expect_undisturbed(&before)
}

/// The pod is not ready meanwhile, and clients must not wait much longer than the stall for its Service to return.
fn stall(release: &mut Release) -> Result<()> {
    let (before, writer) = (release.running()?, Writer::start(release, API)?);
    let sql = "mariadb --user=root --password=\"$(cat /run/secrets/mariadb/root-password)\" --execute='FLUSH TABLES WITH READ LOCK; DO SLEEP(20)'";
    release
        .cluster
        .exec("opennebula-mariadb-0", "mariadb", &["sh", "-c", sql])?
        .success()?;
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
    release.replace_pod(|release| {
        release.upgrade(&json!({
            "debug": true,
            "config": {"oned": {
                "LOG": {"DEBUG_LEVEL": 2}, "DEFAULT_UMASK": "077", "VM_RESTRICTED_ATTR+": ["VC_POLICY"], "TM_MAD/ARGUMENTS+": "-d mine", "VM_MAD-": ["lxc"],
            }},
            "files": {"/var/lib/one/remotes/tm/mine": {"configMapRef": {"name": "driver"}}, LOGO: {"binaryContent": "iVBORw0KGgo="}},
            "extraVolumes": [{"name": "empty", "configMap": {"name": "empty"}}],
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
