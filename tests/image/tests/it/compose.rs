//! The front-end of compose.yaml under runc, with the mounts that Docker makes of it. Its database is `SQLite`.

use std::process::Command;

use anyhow::{Context as _, Result};
use attributes::contract;
use serde_json::Value;
use support::process;
use support::wait::until;

use crate::standalone::{Standalone, contract};
use crate::unpacked::words;

/// runc 1.1.5 ignores the mode of a tmpfs, and uses that of the directory in the image.
#[contract]
fn starts_as_in_compose_yaml(standalone: &mut Standalone) -> Result<()> {
    let service = &compose()?["services"]["opennebula"];
    let pod = &mut standalone.pod;
    pod.tmpfs = words(&service["tmpfs"]);
    for group in words(&service["group_add"]) {
        pod.groups.push(group.parse()?);
    }
    let environment = service["environment"].as_object().context("no environment")?;
    for (name, value) in environment.iter().filter(|(name, _)| !name.starts_with("DB_")) {
        let value = value
            .as_str()
            .with_context(|| format!("{name} must be a string"))?;
        // `${NAME:-DEFAULT}`
        pod.set(
            name,
            value
                .split_once(":-")
                .map_or(value, |(_, default)| default.trim_end_matches('}')),
        );
    }
    standalone.image.scale_time("0.1")?;
    let mut container = standalone.start()?;
    container.wait_started()?;
    until("a login", standalone.pod.timeouts.ready, || {
        standalone.login(&container)
    })?;
    container.stop()
}

fn compose() -> Result<Value> {
    let json = process::feed(
        Command::new("ruby").args(["-ryaml", "-rjson", "-e", "puts YAML.safe_load($stdin).to_json"]),
        include_str!("../../../../compose.yaml"),
    )?;
    Ok(serde_json::from_str(&json)?)
}
