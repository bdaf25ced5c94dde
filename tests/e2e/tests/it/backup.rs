//! The namespace is deleted with its volumes and Secrets, and a new installation restores the last backup from another machine.

use std::fs;
use std::process::Command;
use std::thread;

use anyhow::{Context as _, Result, anyhow, ensure};
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::{Pod, Secret};
use serde_json::{Value, json};
use support::opennebula::Value::{Bool, Int, Text};
use support::process;
use support::wait::GiveUp;

use crate::apply::apply;
use crate::cluster::{Cluster, READY_TIMEOUT, until};
use crate::data;
use crate::expect::expect_words;
use crate::pod::expect_ready;
use crate::release::{FRONT_END, PASSWORD, Release, scenario};
use crate::shell::Shell;

const PAGE: &str = include_str!("../../../../docs/restore.md");
const IMAGE: &str = "/var/lib/one/datastores/1/image-of-the-test";

/// The user's Secret with the keys of the repository.
const KEYS: &str = "opennebula-backup-keys";
const REPOSITORY_PASSWORD: &str = "ThePasswordOfTheRepository3";
const SERVER: &str = include_str!("backup_server.yaml");

/// After `helm install` with two files of values, the same host and VM are there, and oneadmin has the same password and ssh key.
#[scenario]
fn total_loss(release: &mut Release) -> Result<()> {
    with_server(release, lose_and_restore)
}

/// With the default values, the backups are on a volume of their own.
#[scenario]
fn loss_of_both_volumes(release: &mut Release) -> Result<()> {
    release.step("an image and a backup", |release| {
        release.install(&json!({}))?;
        release.exec(&[
            "sh",
            "-ec",
            &format!("mkdir -p datastores/1; echo marker >{IMAGE}"),
        ])?;
        let image = format!("NAME = kept TYPE = DATABLOCK SOURCE = {IMAGE} FORMAT = raw SIZE = 1");
        release.call("one.image.allocate", &[Text(&image), Int(1), Bool(true)])?;
        until("a ready image", READY_TIMEOUT, || {
            expect_words(&release.call("one.image.info", &[Int(0)])?, &["<STATE>1<"])
        })?;
        release.exec(&["onepod", "backup", "now"])?;
        expect_words(
            &release.exec(&["onepod", "status"])?,
            &["ago, to a volume in the same cluster"],
        )
    })?;
    release.step("lose the volumes, and restore", |release| {
        release.replace_pod(|release| {
            data::lose(release, "opennebula-data", FRONT_END)?;
            data::lose(release, "opennebula-mariadb-data", "opennebula-mariadb-0")?;
            release.upgrade(&json!({"restore": {"snapshot": "latest"}}))
        })?;
        expect_words(&release.call("one.image.info", &[Int(0)])?, &[IMAGE])?;
        expect_words(&release.exec(&["cat", IMAGE])?, &["marker"])
    })
}

/// The commands of docs/restore.md, with two front-ends and shared datastores: a clone beside the original, a reinstallation without a
/// restore, the restore after it, and the adoption of the backups.
#[test]
#[cfg_attr(
    not(all(cluster, long)),
    ignore = "needs TEST_CLUSTER and TEST_LONG: `cargo xtask e2e clone_and_reinstallation` prepares them"
)]
fn clone_and_reinstallation() -> Result<()> {
    scenario(clone_and_reinstallation, |release| {
        with_server(release, clone_and_reinstall)
    })
}

/// What a test knows of the server for backups.
pub(crate) struct Storage {
    pub(crate) server: Cluster,
    /// The user's Secret.
    pub(crate) keys: Value,
    pub(crate) values: Value,
    authorized: String,
}

pub(crate) fn with_server(
    release: &mut Release,
    test: impl FnOnce(&mut Release, &Storage) -> Result<()>,
) -> Result<()> {
    let server = release
        .cluster
        .with_namespace(&format!("{}-storage", release.cluster.namespace));
    let (private, authorized) = key()?;
    let repository = format!("sftp://oneadmin@backup.{}.svc:2222//data/one", server.namespace);
    let storage = Storage {
        keys: json!({"metadata": {"name": KEYS}, "stringData": {"password": REPOSITORY_PASSWORD, "ssh-key": private}}),
        values: json!({"backup": {
            "repository": repository,
            "existingSecret": KEYS,
            "existingSecretKeys": {"sshPrivateKey": "ssh-key"},
        }}),
        server,
        authorized,
    };
    let result = test(release, &storage);
    storage.server.delete_namespace()?;
    result
}

/// Installs with a host and a VM, and makes a backup.
fn install_and_back_up(release: &mut Release, storage: &Storage) -> Result<()> {
    release.step("install with a host and a VM", |release| {
        release.cluster.create::<Secret>(storage.keys.clone())?;
        install_with_server(release, storage, |release| {
            release.install_with_vm(&storage.values)
        })
    })?;
    release.step("a backup", |release| {
        release.exec(&["touch", IMAGE])?;
        expect_words(
            &release.exec(&["onepod", "backup", "now"])?,
            &["is complete after"],
        )
    })
}

fn clone_and_reinstall(release: &mut Release, storage: &Storage) -> Result<()> {
    release.values = json!({"backup": {"include": ["datastores"]}});
    install_and_back_up(release, storage)?;
    let before = secrets(release)?;
    let original = release.status()?["installation"]["id"].clone();
    let mut shell = Shell::new(release)?;
    shell.write("values.yaml", &release.values.to_string())?;
    release.step("a clone", |release| {
        let clone = release.cluster.with_namespace(&format!("{}-clone", release.cluster.namespace));
        clone.create_namespace()?;
        clone.create::<Secret>(storage.keys.clone())?;
        shell.namespace.clone_from(&clone.namespace);
        let output = shell.play(PAGE, "## Restore a clone").and_then(|_| {
            shell.run("kubectl --namespace clone exec opennebula-0 -- sh -c 'onepod backup now && onepod status && cat ~/.ssh/*.pub'")
        });
        shell.namespace.clone_from(&release.cluster.namespace);
        clone.delete_namespace()?;
        let output = output?;
        let key = before[2].split(' ').nth(1).context("no key")?;
        ensure!(output.contains("a clone from backup"), "no `a clone from backup`: {output}");
        ensure!(!output.contains(key), "the key is readable: {output}");
        Ok(())
    })?;
    release.step("a new installation of two front-ends waits", |release| {
        release.helm.uninstall()?;
        release.cluster.create_namespace()?;
        release.cluster.create::<Secret>(storage.keys.clone())?;
        // Both pods are on the node of the shared volume, so that the cluster needs none for several nodes.
        release.values["persistence"] =
            json!({"size": "1Gi", "shared": {"enabled": true, "existingClaim": "images"}});
        release.values["extraObjects"] = json!([{
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "images"},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
        }]);
        release.values["replicas"] = json!(2);
        shell.write("values.yaml", &release.values.to_string())?;
        release.helm.install(&release.values)?;
        until("the reason in both pods", READY_TIMEOUT, || {
            for pod in ["opennebula-0", "opennebula-1"] {
                let answer = release.cluster.request(pod, 8080, "/readyz?standbyok", &[])?;
                ensure!(answer.status == 503, "the status is not 503: {}", answer.body);
                ensure!(
                    answer.body.contains("and restore.overwrite=opennebula"),
                    "no `and restore.overwrite=opennebula`: {}",
                    answer.body
                );
            }
            Ok(())
        })
    })?;
    release.step("the restore after it", |release| {
        shell.play(
            &PAGE.replace("2026-12-24 18:00", "latest"),
            "## Restore over a running installation",
        )?;
        release.wait_ready()?;
        ensure!(secrets(release)? == before, "other passwords or keys");
        release.exec(&["test", "-e", IMAGE])?;
        release.login()?;
        release.check_vm()
    })?;
    release.step("adopt the backups", |_| {
        shell.variables = vec![("INSTALLATION", original.as_str().context("no id")?.to_owned())];
        shell.play(PAGE, "## Adopt the backups of the original").map(drop)
    })
}

fn lose_and_restore(release: &mut Release, storage: &Storage) -> Result<()> {
    install_and_back_up(release, storage)?;
    release.step("a mistyped id", |release| {
        let running = release.running()?;
        release.refuses(
            &json!({"restore": {"snapshot": "0badc0de", "overwrite": "opennebula"}}),
            &["no backup 0badc0de"],
        )?;
        release.refuses(
            &json!({"restore": {"snapshot": "latest"}}),
            &["set restore.overwrite=opennebula"],
        )?;
        release.expect_undisturbed(&running)
    })?;
    release.step("a drill", drill)?;
    release.step("an upgrade with a rehearsal", |release| {
        let changes =
            json!({"upgrade": {"rehearse": true}, "config": {"oned": {"MONITORING_INTERVAL_DATASTORE": 47}}});
        release.replace_pod(|release| release.upgrade(&changes))?;
        ensure!(
            release.config("MONITORING_INTERVAL_DATASTORE")? == "47",
            "the new value is missing"
        );
        Ok(())
    })?;
    let before = secrets(release)?;
    release.step("delete the namespace", |release| {
        release.helm.uninstall()?;
        release.cluster.create_namespace()
    })?;
    release.step("restore", |release| {
        release.cluster.create::<Secret>(storage.keys.clone())?;
        let shell = Shell::new(release)?;
        shell.write("values.yaml", &release.values.to_string())?;
        shell.play(PAGE, "## Restore into a new installation")?;
        release.wait_ready()
    })?;
    release.step("the same cloud", |release| {
        ensure!(secrets(release)? == before, "other passwords or keys");
        release.login()?;
        release.check_vm()
    })?;
    release.step(
        "an upgrade with the request left in, from a database without our record",
        |release| {
            // As the database of 53ab896.
            release.sql("DROP TABLE opennebula.onepod_installation")?;
            let changes = json!({"restore": {"snapshot": "latest"}, "debug": true});
            release.replace_pod(|release| release.upgrade(&changes))?;
            release.check_vm()
        },
    )
}

/// Runs the Job of the `CronJob` now.
fn drill(release: &mut Release) -> Result<()> {
    let scheduled = release.cluster.get::<CronJob>("opennebula-drill")?;
    let template = scheduled.spec.job_template;
    let job = json!({"metadata": {"name": "drill-now"}, "spec": template.spec});
    release.cluster.create::<Job>(job)?;
    until("the end of the drill", READY_TIMEOUT, || {
        let status = release
            .cluster
            .get::<Job>("drill-now")?
            .status
            .unwrap_or_default();
        if status.failed.unwrap_or(0) > 0 {
            return Err(GiveUp("the drill has failed".to_owned()).into());
        }
        ensure!(status.succeeded == Some(1), "it runs");
        Ok(())
    })
}

/// oneadmin's password, the key of the database's secrets, and the front-end's public ssh key.
fn secrets(release: &Release) -> Result<[String; 3]> {
    Ok([
        release.cluster.secret(PASSWORD.0, PASSWORD.1)?,
        release.cluster.secret(PASSWORD.0, "one-key")?,
        release.exec(&["onepod", "ssh-key"])?,
    ])
}

/// A private key and its public one.
fn key() -> Result<(String, String)> {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("key");
    process::run(
        Command::new("ssh-keygen")
            .args(["-q", "-t", "ed25519", "-N", "", "-f"])
            .arg(&path),
    )?;
    let public = fs::read_to_string(path.with_extension("pub"))?;
    Ok((fs::read_to_string(path)?, public))
}

/// Starts the server during an installation, whose first start waits for its repository.
pub(crate) fn install_with_server<T>(
    release: &mut Release,
    storage: &Storage,
    install: impl FnOnce(&mut Release) -> Result<T>,
) -> Result<T> {
    let cluster = release.cluster.clone();
    thread::scope(|scope| {
        let server = scope.spawn(|| start_server(storage, &cluster));
        let installed = install(release);
        server
            .join()
            .map_err(|_| anyhow!("the start of the server has panicked"))?
            .and(installed)
    })
}

/// The server has the image of the front-end in the namespace `of_release`.
pub(crate) fn start_server(storage: &Storage, of_release: &Cluster) -> Result<()> {
    let pod = until("a front-end", READY_TIMEOUT, || of_release.get::<Pod>(FRONT_END))?;
    let image = pod
        .spec
        .and_then(|spec| spec.containers.into_iter().next()?.image);
    let image = image.context("the pod has no image")?;
    let cluster = &storage.server;
    cluster.create_namespace()?;
    cluster.create::<Secret>(json!({
        "metadata": {"name": "keys"},
        "stringData": {"authorized": storage.authorized, "host": key()?.0},
    }))?;
    apply(cluster, &SERVER.replace("IMAGE", &image))?;
    let ready = || expect_ready(cluster.get("backup")?).map(drop);
    until("the server for backups", READY_TIMEOUT, ready)
}
