//! Valid upgrades and rollbacks in a strict namespace on a full node, while a client writes. The preflight must neither refuse them nor harm
//! a running pod.

mod fixtures;
pub(crate) mod limits;
mod provisioner;

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{Event, Pod};
use kube::ResourceExt as _;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::bad_upgrades::table::{end_refused_rollback, expect_refusal};
use crate::cases::{Cases, Notes};
use crate::expect::Trial;
use crate::pod::restarts;
use crate::release::{FRONT_END, Release, scenario};
use crate::{data, declared};
use fixtures::Fixture;
use limits::{FILLER, Room};

/// The port of the API's Service on every node.
const API: u16 = 30747;
const TABLE: &str = include_str!("valid_upgrades.yaml");

/// A case of `valid_upgrades.yaml`, whose header explains the fields.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Case {
    values: Value,
    rollback: bool,
    room: Room,
    fixture: Fixture,
    replaces: Option<String>,
    trial: Option<Trial>,
    refused: Option<String>,
}

/// What a rollback returns to.
struct Revision {
    number: u32,
    values: Value,
}

#[test]
#[cfg_attr(
    not(all(cluster, long)),
    ignore = "needs TEST_CLUSTER and TEST_LONG: `cargo xtask e2e valid_upgrades` prepares them"
)]
fn valid_upgrades() -> Result<()> {
    scenario(valid_upgrades, |release| {
        let cluster = release.cluster.clone();
        provisioner::beside(&cluster, &limits::node(&cluster)?, || {
            release.step("install", |release| {
                release.values = limits::impose(&cluster)?;
                declared::create_password(release)?;
                data::install(
                    release,
                    API,
                    &json!({"global": {"storageClass": provisioner::CLASS}}),
                )
            })?;
            let mut cases = Cases::default();
            let mut previous = None;
            for (name, case) in cases::load::<Case>(TABLE) {
                if case.fixture == Fixture::LateImage && std::env::var_os("TEST_WORKERS").is_none() {
                    println!("skipped: {}: {name}: TEST_WORKERS is not set", cluster.namespace);
                    continue;
                }
                cases.run(release, &name, |release, notes| {
                    case.run(release, notes, &mut previous)
                });
            }
            cases.finish()
        })
    })
}

impl Case {
    fn run(&self, release: &mut Release, notes: &mut Notes, previous: &mut Option<Revision>) -> Result<()> {
        limits::leave(&release.cluster, self.room)?;
        let pods = [FILLER, "opennebula-mariadb-0", FRONT_END].map(|name| release.cluster.get::<Pod>(name));
        let earlier = evictions(release)?;
        let result = match &self.refused {
            Some(words) => expect_refusal(release, notes, &self.values, &[words]),
            None => self.change(release, notes, previous),
        };
        let evicted = &evictions(release)? - &earlier;
        ensure!(evicted.is_empty(), "pods were evicted: {evicted:?}");
        result?;
        for before in pods {
            let before = before?;
            let name = before.name_any();
            let now = release.cluster.get::<Pod>(&name)?;
            if self.replaces.as_ref() == Some(&name) {
                ensure!(now.uid() != before.uid(), "{name} was not replaced");
            } else {
                ensure!(now.uid() == before.uid(), "{name} was replaced");
                ensure!(restarts(&now) == restarts(&before), "{name} was restarted");
            }
        }
        Ok(())
    }

    fn change(
        &self,
        release: &mut Release,
        notes: &mut Notes,
        previous: &mut Option<Revision>,
    ) -> Result<()> {
        let mut output = String::new();
        let writes = data::keep(release, notes, |release, notes| {
            let current = Revision {
                number: release.cluster.deployed_revision()?,
                values: release.values.clone(),
            };
            let target = previous.take();
            let (helm, values) = if self.rollback {
                let target = target.context("the upgrade before this rollback has not passed")?;
                (release.helm.try_rollback(target.number)?, target.values)
            } else {
                let mut values = release.values_with(&self.values);
                remove_nulls(&mut values);
                let upgrade = || release.helm.try_upgrade(&values, &[]);
                (self.fixture.provide(&release.cluster, upgrade)?, values)
            };
            notes.add_helm(&helm);
            if self.rollback && helm.code != 0 {
                end_refused_rollback(release)?;
            }
            output = helm.text();
            helm.success()?;
            release.values = values;
            *previous = Some(current);
            Ok(())
        })?;
        if self.replaces.is_none() {
            ensure!(writes.failed == 0, "{writes}");
            Trial::Unnecessary.expect_in(&output)?;
        }
        self.trial.map_or(Ok(()), |trial| trial.expect_in(&output))
    }
}

/// The names of the events about evicted pods, which begin with the pod's name.
fn evictions(release: &Release) -> Result<BTreeSet<String>> {
    let mut events = release.cluster.list::<Event>()?;
    events.retain(|event| {
        matches!(
            event.reason.as_deref(),
            Some("Preempted" | "Preempting" | "Evicted")
        )
    });
    Ok(events.iter().map(Event::name_any).collect())
}

/// Leaves values out, as a user does who deletes lines of a file.
fn remove_nulls(values: &mut Value) {
    if let Value::Object(values) = values {
        values.retain(|_, value| !value.is_null());
        values.values_mut().for_each(remove_nulls);
    }
}

#[test]
fn each_case_is_an_upgrade_or_a_rollback() {
    cases::check(TABLE, |case: Case| {
        assert_ne!(case.values.is_object(), case.rollback);
    });
}
