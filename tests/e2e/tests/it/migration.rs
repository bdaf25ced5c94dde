//! The ways into the chart: from the earlier chart with MariaDB or `SQLite`, by the commands of its page, and from an archive.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use serde_json::json;

use crate::cluster::{READY_TIMEOUT, until};
use crate::helm::Helm;
use crate::pod::expect_ready;
use crate::release::{FRONT_END, Release, dummy_drivers, expect_oneadmin, scenario};
use crate::shell::Shell;

const FROM_CHART_PAGE: &str = include_str!("../../../../docs/migrate-from-0.2.6.md");
const UPGRADING_PAGE: &str = include_str!("../../../../docs/upgrading.md");
const IMAGES: &str = include_str!("../../../../charts/opennebula/images.txt");

/// With an archive that was made by hand. `hypervisors::moves` follows docs/migrate-from-packages.md.
const IMPORT_ARCHIVE: &str = "
    helm install opennebula $CHART --namespace opennebula -f values.yaml -f before.yaml --set maintenance.enabled=true
    until kubectl opennebula exec -- sh -c 'grep -q sh /proc/1/comm && test -f /etc/one/oned.conf'; do sleep 2; done
    kubectl opennebula import - < opennebula.tar.gz > config.yaml
    helm upgrade opennebula $CHART --namespace opennebula -f values.yaml -f before.yaml -f config.yaml --wait --timeout 10m";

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
        install_earlier(release, Earlier::MariaDb)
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
        shell.run("sed -i '/^persistence:/,+1d' before.yaml")?;
        shell.run(IMPORT_ARCHIVE)?;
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
        install_earlier(release, Earlier::Sqlite)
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
    shell.write("values.yaml", &drivers)?;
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
fn install_earlier(release: &mut Release, earlier: Earlier) -> Result<()> {
    release.cluster.create::<Secret>(json!({
        "metadata": {"name": "opennebula-credentials"},
        "stringData": {"oneadmin-password": PASSWORD, "database-password": PASSWORD},
    }))?;
    let this = fs::read_to_string(release.helm.chart.join("Chart.yaml"))?;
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
    let values = match earlier {
        Earlier::MariaDb => json!({"image": image, "databaseImage": database}),
        Earlier::Sqlite => json!({"image": image}),
    };
    let helm = Helm {
        chart: Path::new(env!("CARGO_MANIFEST_DIR")).join("earlier-chart"),
        ..release.helm.clone()
    };
    helm.install(&values)?;
    until("the old front-end", READY_TIMEOUT, || {
        expect_ready(release.front_end()?)
    })?;
    release.exec(&["onehost", "create", "old-host", "-i", "dummy", "-v", "dummy"])?;
    release.exec(&[
        "onevm", "create", "--name", "old-vm", "--cpu", "1", "--memory", "128",
    ])?;
    Ok(())
}

/// Leaves `opennebula.tar.gz` in the directory of the commands, and of the release only the Secret with the password.
fn leave_archive(release: &mut Release, shell: &Shell) -> Result<()> {
    release.exec(&["onepod", "dump", "/var/tmp/opennebula.sql"])?;
    let tar = "tar --create --gzip --file /var/tmp/opennebula.tar.gz --directory / var/tmp/opennebula.sql etc/one var/lib/one/.one \
               var/lib/one/.ssh var/lib/one/remotes";
    release.exec(&["sh", "-c", tar])?;
    let size = release.exec(&["stat", "--format=%s", "/var/tmp/opennebula.tar.gz"])?;
    // On a busy node, `kubectl exec` can lose the last output of a command that has exited. This one runs until all of it has arrived.
    shell.run(&format!(
        "mkfifo arrived
         kubectl --namespace x exec --stdin {FRONT_END} -- sh -c 'cat /var/tmp/opennebula.tar.gz -' < arrived |
           head --bytes={} 3> arrived > opennebula.tar.gz
         gzip --test opennebula.tar.gz",
        size.trim()
    ))?;
    release.helm.uninstall()?;
    for claim in release.cluster.names::<PersistentVolumeClaim>()? {
        release.cluster.delete::<PersistentVolumeClaim>(&claim)?;
    }
    until("no volume left", Duration::from_mins(2), || {
        let claims = release.cluster.names::<PersistentVolumeClaim>()?;
        ensure!(claims.is_empty(), "{claims:?}");
        Ok(())
    })
}
