//! Upgrades of a cloud whose front-end has an image and the only disk of an undeployed guest.

use anyhow::Result;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use rand::prelude::*;
use serde_json::{Value, json};

use super::cloud::{Cloud, State, Storage, TENANTS, TIMEOUT};
use super::{setup, start_hosts};
use crate::cases::Cases;
use crate::cluster::until;
use crate::data;
use crate::expect::expect_words;
use crate::release::{Release, scenario};

const NETWORK: u8 = 6;

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn upgrades_keep_every_disk() -> Result<()> {
    scenario(upgrades_keep_every_disk, |release| {
        let hosts = start_hosts(release, NETWORK)?;
        let mut cloud = Cloud::new(&hosts, StdRng::seed_from_u64(1));
        release.step("an undeployed guest", |release| {
            setup::install(release, &hosts)?;
            release
                .cluster
                .create::<PersistentVolumeClaim>(data::claim("empty"))?;
            release.cluster.create::<Secret>(
                json!({"metadata": {"name": "other"}, "stringData": {"password": "of-another-repository"}}),
            )?;
            cloud.add_network(release, "")?;
            cloud.add_image(release, Storage::Local)?;
            cloud.create(release, TENANTS[0], Storage::Local, 0, 0)?;
            cloud.bring(release, 0, State::Undeployed)?;
            release.exec(&["onepod", "backup", "now"])?;
            wait_for_status(
                release,
                &["No problems found", "images and disks are in no backup"],
            )
        })?;
        let mut cases = Cases::default();
        for (words, values) in refusals() {
            cases.run(release, words, |release, _| release.refuses(&values, &[words]));
        }
        cases.run(release, "a driver on the volume", |release, _| {
            add_driver(release)
        });
        cases.run(release, "the guest resumes", |release, _| {
            cloud.bring(release, 0, State::Running)?;
            cloud.bring(release, 0, State::Undeployed)
        });
        cases.run(release, "a reinstallation on an empty volume", |release, _| {
            release.helm.uninstall()?;
            release.forget("config");
            release.forget("backup");
            release.install(&json!({"persistence": {"existingClaim": "empty"}}))?;
            wait_for_status(
                release,
                &[
                    "1 VM without a disk",
                    "1 image without a file",
                    "the volume is new",
                ],
            )
        });
        cases.finish()
    })
}

fn refusals() -> [(&'static str, Value); 5] {
    [
        (
            "with VM 0 (one-0)",
            json!({
                "extraVolumes": [{"name": "system", "persistentVolumeClaim": {"claimName": "empty"}}],
                "extraVolumeMounts": [{"name": "system", "mountPath": "/var/lib/one/datastores/0"}],
                "upgrade": {"trials": false},
            }),
        ),
        (
            "DATASTORE_LOCATION /srv/datastores",
            json!({"config": {"oned": {"DATASTORE_LOCATION": "/srv/datastores"}}}),
        ),
        (
            "does not open the repository",
            json!({"backup": {"existingSecret": "other"}}),
        ),
        (
            "cannot store the row of a VM",
            json!({"mariadb": {"options": {"max-allowed-packet": "1K"}}}),
        ),
        (
            "memory limit of 300Mi",
            json!({"resources": {"limits": {"memory": "300Mi"}}}),
        ),
    ]
}

fn add_driver(release: &mut Release) -> Result<()> {
    const DRIVER: &str = "/var/lib/one/one_vmm_site";
    let script = r#"printf '#!/bin/sh\nexec /usr/lib/one/mads/one_vmm_dummy\n' >"$0" && chmod +x "$0""#;
    release.exec(&["sh", "-c", script, DRIVER])?;
    release.replace_pod(|release| {
        let values =
            json!({"config": {"oned": {"VM_MAD[NAME=site]": {"EXECUTABLE": DRIVER, "TYPE": "xml"}}}});
        expect_words(
            &release.upgrade_output(&values)?,
            &[&format!("its trial lacks {DRIVER}")],
        )
    })
}

fn wait_for_status(release: &Release, words: &[&str]) -> Result<()> {
    until("the status", TIMEOUT, || {
        expect_words(&release.exec(&["onepod", "status"])?, words)
    })
}
