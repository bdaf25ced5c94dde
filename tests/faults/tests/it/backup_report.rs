//! The saved report of the last backup is lost or wrong, and the status takes the truth from the repository.

use serde_json::Value;

use crate::backup_steps::{back_up, configure, lose_everything, restart, try_backup};
use crate::prelude::*;
use crate::repository::RESTIC;

/// With the file `/backup/silent`, the repository does not answer; with `/backup/refusing`, it refuses.
const UNRELIABLE_RESTIC: &str = r#"#!/bin/bash
while [[ -e /backup/silent ]]; do sleep 0.1; done
[[ -e /backup/refusing ]] || exec "$0.image" "$@"
echo "Fatal: unable to open config file: connection refused" >&2
exit 1
"#;

const LAST_SUCCESS: &str = "\nonepod_backup_last_success_timestamp_seconds ";

/// Waits until the front-end has this knowledge of the repository, and returns the report.
pub(crate) fn wait_for_repository(front_end: &Container, state: &str) -> Result<Value> {
    until("the look at the repository", Duration::from_mins(2), || {
        let mut status = front_end.status()?;
        let found = &status["checks"]["backup_repository"];
        ensure!(found == state, "{found}: {}", status["backup"]);
        Ok(status["backup"].take())
    })
}

fn expect_backup(front_end: &Container, id: &str) -> Result<()> {
    until("the last backup", Duration::from_mins(2), || {
        let text = front_end.exec(&[], &["onepod", "status"])?.stdout;
        expect(&text, &[&format!("({id}")])
    })?;
    expect(&front_end.get("/metrics")?.success()?, &[LAST_SUCCESS])
}

fn expect_no_backup(front_end: &Container, summary: &str) -> Result<()> {
    let text = front_end.exec(&[], &["onepod", "status"])?.stdout;
    expect(&text, &[&format!("Last backup: {summary}")])?;
    let says_none = text.contains("no backup yet");
    ensure!(says_none == summary.starts_with("none"), "{text}");
    ensure!(!text.contains("overdue"), "{text}");
    let metrics = front_end.get("/metrics")?.success()?;
    ensure!(!metrics.contains(LAST_SUCCESS), "{text}");
    Ok(())
}

/// As on the other volume after an upgrade from a build that kept no report in the database.
fn lose_the_report(bed: &TestBed) -> Result<()> {
    bed.query("DELETE FROM opennebula.onepod_installation WHERE id = 2")?;
    Ok(fs::remove_file(bed.pod.volume().join(".onepod/backup.json"))?)
}

#[fault]
fn a_lost_report_comes_from_the_repository(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    bed.image.replace_program(RESTIC, UNRELIABLE_RESTIC)?;
    let mut front_end = bed.start_with_data()?;
    let first = back_up(&front_end)?;
    let second = back_up(&front_end)?;
    let before = front_end.status()?["backup"].take();
    front_end.stop()?;

    lose_the_report(bed)?;
    let [silent, refusing] = ["silent", "refusing"].map(|name| bed.pod.path("-backup").join(name));
    fs::write(&silent, "")?;
    let front_end = bed.start_in_new_pod()?;
    expect_no_backup(&front_end, "unknown")?;
    fs::rename(silent, &refusing)?;
    wait_for_repository(&front_end, "unreadable")?;
    expect_no_backup(&front_end, "unknown (the repository cannot be read)")?;
    fs::remove_file(refusing)?;
    let after = wait_for_repository(&front_end, "read")?;
    for field in ["snapshot", "total_bytes", "added_bytes", "due"] {
        ensure!(after[field] == before[field], "{after} instead of {before}");
    }
    expect_backup(&front_end, &second)?;

    front_end.run(&["onepod", "backup", "forget", &second])?;
    expect_backup(&front_end, &first)?;

    bed.pod.set("ONEPOD_BACKUP_REPOSITORY", "/backup/other");
    fs::create_dir(bed.pod.path("-backup/other"))?;
    let front_end = restart(bed, front_end)?;
    wait_for_repository(&front_end, "read")?;
    expect_no_backup(&front_end, "none yet")?;
    bed.pod.set("ONEPOD_BACKUP_REPOSITORY", "/backup");
    let mut front_end = restart(bed, front_end)?;
    expect_backup(&front_end, &first)?;
    front_end.stop()
}

#[fault]
fn the_report_names_no_backup_of_another_installation(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let front_end = bed.start_with_data()?;
    let original = back_up(&front_end)?;
    let restored = format!("none yet (restored from backup {original})");

    // A restore over the installation leaves its report on the volume and in the database.
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", &original);
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let mut front_end = restart(bed, front_end)?;
    let report = front_end.status()?["backup"].take();
    ensure!(report["snapshot"].is_null(), "{report}");
    wait_for_repository(&front_end, "read")?;
    expect_no_backup(&front_end, &restored)?;
    // Without a backup of its own, the front-end must still notice a deleted repository.
    let [config, aside] = ["config", "aside"].map(|name| bed.pod.path("-backup").join(name));
    fs::rename(&config, &aside)?;
    try_backup(&front_end)?.expect_exit(1, &["backup init"])?;
    fs::rename(aside, config)?;
    expect_backup(&front_end, &back_up(&front_end)?)?;
    front_end.stop()?;

    for is_clone in ["no", "yes"] {
        lose_everything(bed)?;
        bed.pod.set("ONEPOD_RESTORE_CLONE", is_clone);
        bed.pod.set("ONEPOD_RESTORE_TOKEN", &format!("clone-{is_clone}"));
        let mut front_end = bed.start_again()?;
        wait_for_repository(&front_end, "read")?;
        expect_no_backup(&front_end, &restored)?;
        front_end.stop()?;
    }

    // Another cloud shares the repository.
    lose_everything(bed)?;
    bed.pod
        .environment
        .retain(|name, _| !name.starts_with("ONEPOD_RESTORE_"));
    bed.pod.set_secret("one-key", Some(&"0".repeat(64)))?;
    bed.pod.set("OPENNEBULA_INSTALLATION_NAME", "other/opennebula");
    bed.pod.set("ONEPOD_START_EMPTY", "opennebula");
    let mut front_end = bed.start_services()?;
    wait_for_repository(&front_end, "read")?;
    expect_no_backup(&front_end, "none yet")?;
    front_end.stop()
}
