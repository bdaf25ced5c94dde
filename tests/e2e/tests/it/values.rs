//! Installs with the values of an older chart, and as a dependency of another chart.

use std::fs;
use std::os::unix::fs::symlink;

use anyhow::{Result, ensure};
use serde_json::json;
use support::container::Service;

use crate::release::{Release, expect_oneadmin, scenario};

/// With the values that the README of 0.2.6 had, oneadmin has the password that they name.
#[scenario]
fn values_of_0_2_6(release: &mut Release) -> Result<()> {
    release.step("install", |release| {
        let text = fs::read_to_string(release.helm.chart.join("ci/earlier-values.yaml"))?;
        release.helm.install_file("ci/earlier-values.yaml")?;
        release.cluster.wait_ready()?;
        let found = release.cluster.secret("opennebula-admin", "oneadmin-password")?;
        ensure!(
            text.contains(&format!("adminPassword: {found}")),
            "the Secret has another password than the values"
        );
        expect_oneadmin(&release.pyone_with(&found, &["login"])?)
    })
}

/// As a dependency the chart accepts global values of its parent.
#[scenario]
fn dependency_of_another_chart(release: &mut Release) -> Result<()> {
    let parent = tempfile::tempdir()?;
    fs::write(
        parent.path().join("Chart.yaml"),
        "apiVersion: v2\nname: parent\nversion: 1.0.0\n\
             dependencies: [{name: opennebula, version: 0.x, condition: opennebula.enabled}]\n",
    )?;
    fs::create_dir(parent.path().join("charts"))?;
    symlink(&release.helm.chart, parent.path().join("charts/opennebula"))?;
    parent.path().clone_into(&mut release.helm.chart);
    let values = json!({
        "global": {"of-the-parent": true, "storageClass": "standard"},
        "opennebula": {"enabled": true, "oneflow": {"enabled": false}, "log": {"format": "json"}},
    });
    release.step("install", |release| release.install(&values))?;
    release.step("helm test", |release| release.helm.test())?;
    let services = Service::list(&release.status()?)?;
    let running = services
        .iter()
        .any(|service| service.name == "oneflow" && service.state == "ready");
    ensure!(!running, "OneFlow is running, which the parent's values disable");
    Ok(())
}
