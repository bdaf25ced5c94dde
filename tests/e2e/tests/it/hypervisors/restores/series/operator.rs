//! An operator who knows nothing but what `onepod recover` prints.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::cluster::until;
use crate::expect::expect_words;
use crate::hypervisors::cloud::TIMEOUT;
use crate::hypervisors::restores::{PAGE, ids};
use crate::release::Release;
use crate::shell::{Shell, blocks};

/// Runs each printed command once. Returns the ids of the listed guests.
pub(super) fn follow_advice(release: &Release) -> Result<BTreeSet<i64>> {
    wait_for_comparison(release)?;
    let report = release.exec(&["onepod", "recover"])?;
    println!("{report}");
    let id = |line: &str| line.strip_prefix("VM ")?.split_once(" \"")?.0.parse().ok();
    let listed = report.lines().filter_map(id).collect();
    let operations = operation_commands(release, &listed)?;
    // The report's commands are for the reader's machine, and those of the JSON for the pod.
    let shell = Shell::new(release)?;
    if let Some(command) = repair_command(&report) {
        println!("$ {command}\n{}", shell.run(command)?);
    }
    for command in operations {
        println!("$ {command}\n{}", release.exec(&["sh", "-c", &command])?);
    }
    wait_for_comparison(release)?;
    Ok(listed)
}

pub(super) fn is_told_to_register_hosts(release: &Release) -> Result<bool> {
    wait_for_comparison(release)?;
    let report = release.exec(&["onepod", "recover"])?;
    println!("{report}");
    Ok(report.contains("added after the backup"))
}

pub(super) fn expect_no_step(release: &Release) -> Result<()> {
    wait_for_comparison(release)?;
    expect_words(
        &release.exec(&["onepod", "recover", "guests"])?,
        &["No guest differs"],
    )?;
    let operations = interrupted_operations(release)?;
    ensure!(operations.is_empty(), "interrupted: {operations:?}");
    Ok(())
}

pub(super) fn waiting_orders(release: &Release) -> Result<Vec<String>> {
    let report: Value = serde_json::from_str(&release.exec(&["onepod", "recover", "guests", "--json"])?)?;
    let orders = report["waiting"].as_array().into_iter().flatten();
    Ok(orders
        .filter_map(|order| order["name"].as_str().map(str::to_owned))
        .collect())
}

/// Discards one waiting order and releases the others, with the commands of the page.
pub(super) fn decide_orders(release: &Release, withdrawn: &str) -> Result<()> {
    let orders = waiting_orders(release)?;
    for list in [
        format!("{orders:?}"),
        release.status()?["guests"]["waiting"].to_string(),
    ] {
        expect_words(&list, &[&format!("{withdrawn:?}")])?;
    }
    let shell = Shell::new(release)?;
    let commands = blocks(PAGE, "## 3. Release or discard orders")?;
    for (block, name, answer) in [(1, withdrawn, "is discarded"), (0, "--all", "is released")] {
        expect_words(
            &shell.run(&format!("NAME={name}\n{}", commands[block].1))?,
            &[answer],
        )?;
    }
    Ok(())
}

fn wait_for_comparison(release: &Release) -> Result<()> {
    until("the comparison of all guests", TIMEOUT, || {
        let status = release.status()?;
        let guests = &status["guests"];
        ensure!(
            !status["interrupted"].is_null(),
            "the interrupted operations are not known"
        );
        ensure!(
            guests["silent_hosts"].as_u64().unwrap_or_default() == 0,
            "{guests}"
        );
        ensure!(ids(&guests["unverified"]).is_empty(), "{guests}");
        Ok(())
    })
}

/// The one command for all guests, if any is listed.
fn repair_command(report: &str) -> Option<&str> {
    let line = report
        .lines()
        .find(|line| line.starts_with("To take the steps"))?;
    line.split('`').nth(1)
}

fn operation_commands(release: &Release, listed: &BTreeSet<i64>) -> Result<Vec<String>> {
    let command = |operation: &Value| {
        let choices = operation["choices"].as_array().context("no choices")?;
        if operation["object"] != "image" {
            let id = operation["id"].as_i64().context("no id")?;
            ensure!(
                !listed.contains(&id) && choices.len() == 1,
                "VM {id} has more than one next step: {operation}"
            );
        }
        // The last choice for an image applies to a disk that was being saved, which is the only cause here.
        let command = choices.last().and_then(|choice| choice["command"].as_str());
        Ok(command.context("no command")?.to_owned())
    };
    interrupted_operations(release)?.iter().map(command).collect()
}

fn interrupted_operations(release: &Release) -> Result<Vec<Value>> {
    Ok(serde_json::from_str(
        &release.exec(&["onepod", "recover", "--json"])?,
    )?)
}
