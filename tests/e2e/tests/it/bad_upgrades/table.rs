//! Runs the cases of `bad_upgrades.yaml`.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::cases::{Cases, Notes, is_selected};
use crate::data;
use crate::expect::{expect_failure, expect_words};
use crate::release::Release;
use crate::shell::Shell;

/// A case of `bad_upgrades.yaml`, whose header explains the fields.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Case {
    given: Option<Value>,
    values: Value,
    words: Vec<String>,
    expect: Expect,
    sample: bool,
    long: bool,
    volume: bool,
}

#[derive(Default, Deserialize, PartialEq)]
#[serde(rename_all = "kebab-case")]
enum Expect {
    #[default]
    Refused,
    RefusedRollback,
    Event,
    Accepted,
}

#[derive(Clone, Copy)]
pub(super) enum Length {
    Sample,
    Short,
    Long,
}

/// Installs a release with backups, and runs the cases on it.
pub(super) fn run(release: &mut Release, port: u16, length: Length) -> Result<Cases> {
    release.step("install", |release| install(release, port))?;
    let mut table = read();
    table.retain(|(name, _)| is_selected(name));
    table.retain(|(_, case)| match length {
        Length::Sample => case.sample,
        Length::Short => !case.long,
        Length::Long => true,
    });
    table.retain(|(_, case)| data::has_volume(release) || !case.volume);
    let mut cases = Cases::default();
    for (name, case) in &table {
        let mut is_broken = false;
        cases.run(release, name, |release, notes| {
            case.run(release, notes)
                .inspect_err(|_| is_broken = data::check(release).is_err())
        });
        if is_broken {
            release.step("install again, because the cloud is broken", |release| {
                release.cluster.create_namespace()?;
                install(release, port)
            })?;
        }
    }
    Ok(cases)
}

fn read() -> Vec<(String, Case)> {
    let mut table = cases::load(include_str!("../bad_upgrades.yaml"));
    let huge = Case {
        values: json!({"cloud": {"users": {"many": {"SSH_PUBLIC_KEY": support::random::word(250_000)}}}}),
        words: vec!["Helm cannot store".to_owned()],
        sample: true,
        ..Case::default()
    };
    table.push(("huge declaration".to_owned(), huge));
    table
}

fn install(release: &mut Release, port: u16) -> Result<()> {
    for name in ["repo", "bigger"] {
        release
            .cluster
            .create::<PersistentVolumeClaim>(data::claim(name))?;
    }
    let values = json!({
        "backup": {"repository": "/backup", "volume": {"persistentVolumeClaim": {"claimName": "repo"}}},
        // Some of the bad sidecars ignore SIGTERM.
        "terminationGracePeriodSeconds": 60,
    });
    data::install(release, port, &values)?;
    let mine = json!({"ssh-privatekey": "no key", "password": "saved-on-windows\r\n", "root-password": "another-one"});
    let wrong = json!({"password": "of-another-server", "root-password": "another-one"});
    for (name, data) in [("mine", mine), ("wrong-db", wrong)] {
        release
            .cluster
            .create::<Secret>(json!({"metadata": {"name": name}, "stringData": data}))?;
    }
    Ok(())
}

impl Case {
    fn run(&self, release: &mut Release, notes: &mut Notes) -> Result<()> {
        if let Some(given) = &self.given {
            release.upgrade(given)?;
            release.wait_ready()?;
        }
        let words: Vec<&str> = self.words.iter().map(String::as_str).collect();
        match self.expect {
            Expect::Refused => expect_refusal(release, notes, &self.values, &words),
            Expect::RefusedRollback => {
                expect_refusal(release, notes, &self.values, &words)?;
                expect_refused_rollback(release, notes, &words)
            }
            Expect::Event => {
                expect_refusal(release, notes, &self.values, &["hooks failed"])?;
                let page = include_str!("../../../../../docs/upgrading.md");
                expect_words(&Shell::new(release)?.play(page, "## If Helm waits")?, &words)
            }
            Expect::Accepted => {
                let arguments = [release.helm.rollback_flag()?, "--timeout=3m"];
                data::keep(release, notes, |release, notes| {
                    let good = release.cluster.deployed_revision()?;
                    let helm = release
                        .helm
                        .try_upgrade(&release.values_with(&self.values), &arguments)?;
                    notes.add_helm(&helm);
                    if helm.code == 0 {
                        return release.helm.rollback_to(good);
                    }
                    ensure!(
                        !helm.stderr.contains("pre-upgrade"),
                        "it is refused, but marked as accepted"
                    );
                    expect_words(&helm.stderr, &["has been rolled back"])
                })
                .map(drop)
            }
        }
    }
}

/// An upgrade must be refused with these words, and neither a client nor the data may notice it. One that is accepted is rolled back.
pub(crate) fn expect_refusal(
    release: &mut Release,
    notes: &mut Notes,
    changes: &Value,
    words: &[&str],
) -> Result<()> {
    let before = release.running()?;
    let keys_before = keys(release)?;
    let mut refusal = None;
    let writes = data::keep(release, notes, |release, notes| {
        let good = release.cluster.deployed_revision()?;
        let last = release.cluster.last_revision()?;
        let helm = release.helm.try_upgrade(&release.values_with(changes), &[])?;
        notes.add_helm(&helm);
        // The chart's own checks refuse before Helm records a revision.
        if helm.code != 0 && (helm.stderr.contains("pre-upgrade") || release.cluster.last_revision()? == last)
        {
            refusal = Some(helm.text());
            return Ok(());
        }
        release.helm.rollback_to(good)
    })?;
    let refusal = refusal.context("it was accepted; a rollback has restored service and data")?;
    ensure!(writes.failed == 0, "{writes}");
    release.expect_same_oned(&before)?;
    ensure!(keys(release)? == keys_before, "a key was generated or removed");
    expect_words(&refusal, words)
}

/// The last revision must be one that was refused. A rollback to it is refused too.
fn expect_refused_rollback(release: &mut Release, notes: &mut Notes, words: &[&str]) -> Result<()> {
    let before = release.running()?;
    let writes = data::keep(release, notes, |release, _| {
        release.upgrade(&json!({}))?;
        let result = release.helm.rollback();
        if result.is_ok() {
            release.upgrade(&json!({}))?;
            release.wait_ready()?;
        } else {
            end_refused_rollback(release)?;
        }
        expect_failure(result, words).context("the rollback")
    })?;
    ensure!(writes.failed == 0, "{writes}");
    release.expect_same_oned(&before)
}

/// Ends Helm's state `pending-rollback` as the manual says.
pub(crate) fn end_refused_rollback(release: &Release) -> Result<()> {
    let page = include_str!("../../../../../docs/rollback.md");
    Shell::new(release)?
        .play(page, "## After a refused rollback")
        .map(drop)
}

/// All values of the Secrets that have an encryption key.
fn keys(release: &Release) -> Result<BTreeSet<Vec<u8>>> {
    let secrets = release
        .cluster
        .secrets()?
        .into_iter()
        .filter_map(|secret| secret.data);
    let secrets = secrets.filter(|data| data.contains_key("one-key"));
    Ok(secrets.flatten().map(|(_, value)| value.0).collect())
}

#[test]
fn each_case_has_a_name_of_its_own() {
    let mut names = BTreeSet::from([String::new()]);
    for (name, case) in read() {
        assert!(names.insert(name), "{}", case.values);
    }
}
