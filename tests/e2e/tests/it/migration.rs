//! The ways into the chart: from the earlier chart with MariaDB or `SQLite`, and from a machine with the vendor's packages. The commands are those of
//! the pages, as they stand there.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use serde_json::{Value, json};
use support::process::run;

use crate::cluster::{READY_TIMEOUT, until};
use crate::pod::{describe, is_ready};
use crate::release::{FRONT_END, Release, dummy_drivers, expect_oneadmin, scenario};
use crate::shell::Shell;

const FROM_CHART_PAGE: &str = include_str!("../../../../docs/migrate-from-0.2.6.md");
const FROM_PACKAGES_PAGE: &str = include_str!("../../../../docs/migrate-from-packages.md");
const UPGRADING_PAGE: &str = include_str!("../../../../docs/upgrading.md");
const IMAGES: &str = include_str!("../../../../charts/opennebula/images.txt");

/// The password of oneadmin in the old release.
const PASSWORD: &str = "ThePasswordOfOldTimes4";

/// The database of the earlier chart.
#[derive(Clone, Copy)]
enum Earlier {
    /// Up to 0.2.6, with utf8mb3 as its default.
    MariaDb,
    Sqlite,
}

/// Virtual machines, the old password and the old keys survive both moves.
#[scenario]
fn ways_in(release: &mut Release) -> Result<()> {
    let shell = shell_with_values(release)?;
    release.step("the release 0.2.6", |release| {
        install_earlier(release, &shell, Earlier::MariaDb)
    })?;
    let key = release.exec(&["cat", "/var/lib/one/.one/one_key"])?;
    release.step("the steps from 0.2.6", |release| {
        for step in ["## 1.", "## 2.", "## 3a.", "## 4."] {
            shell.play(FROM_CHART_PAGE, step)?;
        }
        check(release, &key)
    })?;
    release.step("an archive, and nothing else is left", |release| {
        leave_archive(release, &shell)
    })?;
    release.step("the steps with the archive", |release| {
        shell.play(FROM_PACKAGES_PAGE, "## In the cluster")?;
        let config = fs::read_to_string(shell.directory.path().join("config.yaml"))?;
        ensure!(config.contains("VM_MAD[NAME=dummy]"), "config.yaml is {config}");
        check(release, &key)
    })?;
    release.step("a rehearsal alone", |release| {
        // As the page says.
        shell.run("cat before.yaml >> values.yaml")?;
        shell.play(UPGRADING_PAGE, "## Rehearse an upgrade")?;
        check(release, &key)
    })
}

/// The same survives the move from `SQLite`.
#[scenario]
fn way_in_from_sqlite(release: &mut Release) -> Result<()> {
    let shell = shell_with_values(release)?;
    release.step("the release with SQLite", |release| {
        install_earlier(release, &shell, Earlier::Sqlite)
    })?;
    let key = release.exec(&["cat", "/var/lib/one/.one/one_key"])?;
    release.step("the steps from SQLite", |release| {
        for step in ["## 2.", "## 3b.", "## 4."] {
            shell.play(FROM_CHART_PAGE, step)?;
        }
        check(release, &key)
    })
}

fn shell_with_values(release: &Release) -> Result<Shell> {
    let shell = Shell::new(release)?;
    let drivers = format!("config: {}\n", dummy_drivers()["config"]);
    fs::write(shell.directory.path().join("values.yaml"), drivers)?;
    Ok(shell)
}

/// Fails unless the front-end has the host of before, its password and its key.
fn check(release: &Release, key: &str) -> Result<()> {
    expect_oneadmin(&release.pyone_with(PASSWORD, &["login"])?)?;
    for (tool, name) in [("onehost", "old-host"), ("onevm", "old-vm")] {
        let list = release.exec(&[tool, "list"])?;
        ensure!(list.contains(name), "{tool} list: {list}");
    }
    ensure!(
        release.exec(&["cat", "/var/lib/one/.one/one_key"])? == key,
        "the key is another one"
    );
    Ok(())
}

/// Names, volumes and Secrets of a release of the earlier chart.
fn install_earlier(release: &mut Release, shell: &Shell, earlier: Earlier) -> Result<()> {
    release.cluster.create::<Secret>(json!({
        "metadata": {"name": "opennebula-credentials"},
        "stringData": {"oneadmin-password": PASSWORD, "database-password": PASSWORD},
    }))?;
    let chart = shell.directory.path().join("earlier");
    fs::create_dir_all(chart.join("templates"))?;
    fs::write(
        chart.join("Chart.yaml"),
        "apiVersion: v2\nname: opennebula\nversion: 0.2.6\n",
    )?;
    let this = fs::read_to_string(Path::new(&shell.chart).join("Chart.yaml"))?;
    let release_of_image = this.lines().find_map(|line| line.strip_prefix("appVersion: "));
    let image = format!(
        "docker.io/pablodelarco/opennebula:{}",
        release_of_image
            .context("Chart.yaml has no appVersion")?
            .trim_matches('"')
    );
    let database = IMAGES
        .lines()
        .find(|image| image.contains("/mariadb:"))
        .context("there is no image of MariaDB")?;
    let mut objects = vec![earlier_front_end(&image, earlier)];
    if let Earlier::MariaDb = earlier {
        objects.extend(earlier_database(database));
    }
    let text: Vec<String> = objects.iter().map(Value::to_string).collect();
    fs::write(chart.join("templates/objects.yaml"), text.join("\n---\n"))?;
    run(Command::new(&release.helm.program)
        .args(["install", "opennebula"])
        .arg(&chart)
        .arg("--kubeconfig")
        .arg(&release.helm.kubeconfig)
        .args(["--namespace", &shell.namespace]))?;
    until("the old front-end", READY_TIMEOUT, || {
        let pod = release.front_end()?;
        ensure!(is_ready(&pod), "{}", describe(&pod));
        Ok(())
    })?;
    release.exec(&["onehost", "create", "old-host", "-i", "dummy", "-v", "dummy"])?;
    release.exec(&[
        "onevm", "create", "--name", "old-vm", "--cpu", "1", "--memory", "128",
    ])?;
    Ok(())
}

fn security() -> Value {
    json!({"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}})
}

fn stateful_set(name: &str, user: u32, container: &Value, volumes: &[&str]) -> Value {
    let labels = json!({"app": name});
    let empty = |name: &&str| json!({"name": name, "emptyDir": {}});
    json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name},
        "spec": {
            "serviceName": name, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {
                "securityContext": {
                    "runAsNonRoot": true, "runAsUser": user, "runAsGroup": user, "fsGroup": user,
                    "seccompProfile": {"type": "RuntimeDefault"},
                },
                "enableServiceLinks": false,
                "containers": [container],
                "volumes": volumes.iter().map(empty).collect::<Vec<_>>(),
            }},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {
                "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}},
            }}],
        },
    })
}

fn password(name: &str, key: &str) -> Value {
    json!({"name": name, "valueFrom": {"secretKeyRef": {"name": "opennebula-credentials", "key": key}}})
}

fn earlier_database(image: &str) -> Vec<Value> {
    // Newer images of MariaDB have `mysqldump` under another name than Bitnami's.
    let command = "mkdir -p /tmp/bin && ln -s \"$(command -v mariadb-dump || command -v mysqldump)\" /tmp/bin/mysqldump && \
                   exec docker-entrypoint.sh mariadbd --character-set-server=utf8mb3 --collation-server=utf8mb3_general_ci";
    let container = json!({
        "name": "mariadb", "image": image, "command": ["sh", "-c", command], "securityContext": security(),
        "env": [
            {"name": "PATH", "value": "/tmp/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
            {"name": "MARIADB_DATABASE", "value": "opennebula"}, {"name": "MARIADB_USER", "value": "oneadmin"},
            {"name": "MARIADB_INITDB_SKIP_TZINFO", "value": "1"},
            password("MARIADB_ROOT_PASSWORD", "database-password"), password("MARIADB_PASSWORD", "database-password"),
        ],
        "volumeMounts": [
            {"name": "data", "mountPath": "/var/lib/mysql"}, {"name": "run", "mountPath": "/run/mysqld"},
            {"name": "tmp", "mountPath": "/tmp"},
        ],
    });
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": "opennebula-mariadb"},
        "spec": {"selector": {"app": "opennebula-mariadb"}, "ports": [{"port": 3306}]},
    });
    vec![
        service,
        stateful_set("opennebula-mariadb", 999, &container, &["run", "tmp"]),
    ]
}

fn earlier_front_end(image: &str, earlier: Earlier) -> Value {
    let places = [
        ("data", "/var/lib/one"),
        ("etc", "/etc/one"),
        ("run", "/run"),
        ("log", "/var/log/one"),
        ("tmp", "/tmp"),
        ("var-tmp", "/var/tmp"),
    ];
    let mounts = places.map(|(name, path)| json!({"name": name, "mountPath": path}));
    let mut environment = vec![password("ONEADMIN_PASSWORD", "oneadmin-password")];
    match earlier {
        Earlier::MariaDb => environment.extend([
            json!({"name": "DB_BACKEND", "value": "mysql"}),
            json!({"name": "DB_HOST", "value": "opennebula-mariadb"}),
            password("DB_PASSWORD", "database-password"),
        ]),
        Earlier::Sqlite => environment.push(json!({"name": "DB_BACKEND", "value": "sqlite"})),
    }
    let container = json!({
        "name": "opennebula", "image": image, "securityContext": security(),
        "env": environment,
        "readinessProbe": {"httpGet": {"path": "/readyz", "port": 8080}, "periodSeconds": 1},
        "volumeMounts": mounts,
    });
    stateful_set(
        "opennebula",
        9869,
        &container,
        &["etc", "run", "log", "tmp", "var-tmp"],
    )
}

/// Leaves `opennebula.tar.gz` in the directory of the commands, with the files that docs/migrate-from-packages.md puts into it.
fn leave_archive(release: &mut Release, shell: &Shell) -> Result<()> {
    release.exec(&["onepod", "dump", "/var/tmp/opennebula.sql"])?;
    let tar = "tar --create --gzip --file /var/tmp/opennebula.tar.gz --directory / var/tmp/opennebula.sql etc/one var/lib/one/.one \
               var/lib/one/.ssh var/lib/one/remotes";
    release.exec(&["sh", "-c", tar])?;
    shell.run(&format!(
        "kubectl --namespace x exec {FRONT_END} -- cat /var/tmp/opennebula.tar.gz > opennebula.tar.gz"
    ))?;
    release.helm.uninstall()?;
    release.cluster.delete::<Secret>("opennebula-before")?;
    for claim in release.cluster.names::<PersistentVolumeClaim>()? {
        release.cluster.delete::<PersistentVolumeClaim>(&claim)?;
    }
    until("no volume left", Duration::from_mins(2), || {
        let claims = release.cluster.names::<PersistentVolumeClaim>()?;
        ensure!(claims.is_empty(), "{claims:?}");
        Ok(())
    })
}
