//! Oneadmin's password changes in the Secret of a running front-end.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use serde_json::{Value, json};

use crate::cluster::until;
use crate::install::expect_no_leaks;
use crate::release::{FRONT_END, PASSWORD, Release};

/// Also enough for a kubelet that updates a mounted Secret only by its own period, within about 90 s. onepod reads the files every 10 s.
const ROTATION_TIMEOUT: Duration = Duration::from_mins(5);

/// The new password works, the old one does not, and pod, container and oned are the same. The chart's own password returns in the
/// same way.
pub(crate) fn steps(release: &mut Release) -> Result<()> {
    let old = release.cluster.secret(PASSWORD.0, PASSWORD.1)?;
    let new = "AnotherPasswordOfOneadmin7";
    release.step("another password", |release| rotate(release, &old, new))?;
    release.step("the first one again", |release| rotate(release, new, &old))?;
    release.step("no readable secrets", expect_no_leaks)
}

fn rotate(release: &mut Release, old: &str, new: &str) -> Result<()> {
    let before = release.running()?;
    release
        .cluster
        .patch::<Secret>(PASSWORD.0, &json!({"stringData": {PASSWORD.1: new}}))?;
    release.learn_secrets();
    release.cluster.refresh_volumes(FRONT_END)?;
    until("a login with the new password", ROTATION_TIMEOUT, || {
        release.login()
    })?;
    ensure!(
        release.pyone_with::<Value>(old, &["login"]).is_err(),
        "the old password still works"
    );
    release.expect_undisturbed(&before)
}
