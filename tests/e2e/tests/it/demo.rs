//! The cloud of `make up`, and the commands that it prints.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::cluster::until;
use crate::expect::expect_words;
use crate::release::{PASSWORD, Release};
use crate::shell::Shell;

const INSTRUCTIONS: &str = include_str!("../../../../crates/xtask/src/commands/up/instructions.txt");

pub(crate) fn values() -> Result<Value> {
    Ok(serde_saphyr::from_str(include_str!(
        "../../../../examples/demo.yaml"
    ))?)
}

/// The release must have [`values`], and no VM yet.
pub(crate) fn follow_instructions(release: &mut Release) -> Result<()> {
    release.exec(&["onepod", "cloud", "apply"])?; // as `make up` does before it prints them
    let shell = Shell::new(release)?;
    // The declared cloud warns about its new host until the front-end has seen that host's first report.
    let status = until("the host has reported", Duration::from_mins(2), || {
        let status = release.exec(&["onepod", "status"])?;
        ensure!(!status.contains("has never been monitored"), "{status}");
        Ok(status)
    })?;
    ensure!(
        !status.contains("WARNINGS") && !status.contains("stage render"),
        "{status}"
    );
    let run = |label: &str| {
        let line = INSTRUCTIONS.lines().find_map(|line| line.strip_prefix(label));
        let kubectl = "kubectl --namespace opennebula";
        shell.run(&line.context(label.to_owned())?.replace("KUBECTL", kubectl))
    };
    let password = release.cluster.secret(PASSWORD.0, PASSWORD.1)?;
    ensure!(run("password")?.trim() == password, "it prints another password");
    run("start a VM")?;
    for (label, expected) in [("status", "oned"), ("objects", "pod/opennebula-0")] {
        expect_words(&run(label)?, &[expected]).context(label)?;
    }
    until("the VM runs", Duration::from_mins(2), || {
        expect_words(&run("see it run")?, &[" runn ", "dummy-host"])
    })
}
