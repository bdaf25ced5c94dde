//! What operators do to one release, one after the other. An installation for each would take longer than the steps.

use anyhow::Result;
use serde_json::json;

use crate::release::{Release, scenario};
use crate::{database, declared, maintenance, rotation};

#[scenario]
fn day_two(release: &mut Release) -> Result<()> {
    release.step("install with a host and a VM", |release| {
        release.install_with_vm(&json!({}))
    })?;
    rotation::steps(release)?;
    database::steps(release)?;
    maintenance::steps(release)?;
    // Last, because the commands of its page give Helm values that `release` does not know.
    declared::steps(release)
}
