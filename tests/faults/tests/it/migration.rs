//! The database is older than the image, and the migration breaks. The damage is real: half of the data is deleted while the
//! vendor's tool runs.

use crate::pods::add_second;
use crate::prelude::*;
use crate::repository::kill_half_way;
use crate::volume;

/// Replaces `onedb`: `upgrade` creates a file when it begins, and fails when it is told to. All other verbs work.
const BROKEN_ONEDB: &str = r#"#!/bin/bash
if [ "$1" = upgrade ]; then
  touch /tmp/half-way
  until [ -e /tmp/continue ]; do sleep 0.02; done
  echo "undefined method 'xpath' for nil (migrator of the test)" >&2
  exit 255
fi
exec -a onedb /usr/bin/onedb.image "$@"
"#;
/// Replaces the programs of a migration: the one that `/tmp/stop-at` names does not end. A migration before it fails.
const STUCK: &str = r#"#!/bin/bash
name=${0##*/}
if [ "$name" = "$(</tmp/stop-at)" ]; then
  touch /tmp/half-way
  sleep 1000
fi
[ "$name $1" = "onedb upgrade" ] && exit 255
exec -a "$name" "$0.image" "$@"
"#;
/// The version before the first schema of the 7.0 line.
pub(crate) const OLDER: &str = "6.10.0";

/// The tool fails: the dump is restored and the pod exits with the reason, again at the next start. With a tool that works the same
/// data is migrated.
#[fault]
fn failed_migration_is_undone(bed: &mut TestBed) -> Result<()> {
    let version = create_older(bed)?;
    let runs = |bed: &TestBed| {
        let record = fs::read(bed.pod.volume().join(".onepod/installation.json"))?;
        anyhow::Ok(serde_json::from_slice::<serde_json::Value>(&record)?["runs"].take())
    };
    let known_to_hosts = runs(bed)?;
    for _ in 0..2 {
        let mut front_end = start_broken(bed)?;
        fs::write(bed.pod.path("tmp/continue"), "")?;
        bed.expect_exit(&mut front_end, 1, &[OLDER, &version, "restored"])?;
        bed.database.expect_schema(OLDER)?;
    }
    ensure!(
        runs(bed)? == known_to_hosts,
        "failed starts push out the run that the hosts know"
    );
    ensure!(dumps(bed)?.len() == 1, "the same data is in {:?}", dumps(bed)?);
    // The dump of the last attempt no longer has the same contents.
    bed.query("CREATE TABLE opennebula.changed_meanwhile (oid INTEGER)")?;
    expect_migrated(bed, &version)?;
    ensure!(dumps(bed)?.len() == 2, "only {:?} is left", dumps(bed)?);
    Ok(())
}

/// The container is killed in each step: while it dumps the database, while it migrates, and while it restores the dump after a
/// failure. Each time the next start migrates all data.
#[fault]
fn killed_migration_is_repeated(bed: &mut TestBed) -> Result<()> {
    let version = create_older(bed)?;
    for step in ["mysqldump", "onedb", "mysql"] {
        bed.database.set_schema(&version, OLDER)?;
        for program in ["usr/bin/mysqldump", "usr/bin/onedb", "usr/bin/mysql"] {
            bed.image.replace_program(program, STUCK)?;
        }
        bed.pod.replace_empty_dirs()?;
        fs::write(bed.pod.path("tmp/stop-at"), step)?;
        let mut front_end = bed.start()?;
        kill_half_way(&bed.pod, &front_end)?;
        let code = front_end.wait()?;
        ensure!(code == 137, "{step}: exit code {code}");
        if step == "mysqldump" {
            ensure!(dumps(bed)?.is_empty(), "{:?} is incomplete", dumps(bed)?);
        }
        for program in ["usr/bin/mysqldump", "usr/bin/mysql"] {
            bed.image.restore_program(program)?;
        }
        expect_migrated(bed, &version)?;
    }
    Ok(())
}

/// The front-end that migrates is killed. Another one without its volume changes nothing, names the pod that has the dump, and leaves the
/// lease to it. With the dump, as on a shared volume, it restores the dump and migrates.
#[fault]
fn another_front_end_finishes_a_migration(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second(bed)?;
    let version = create_older(bed)?;
    let mut first = start_broken(bed)?;
    first.kill()?;
    bed.image.restore_program("usr/bin/onedb")?;

    let mut standby = bed.start_other(&mut second)?;
    standby.wait_unready(&["half-migrated", &bed.pod.hostname, "backups/db/6.10.0-to-"])?;
    let tables = bed.query("SHOW TABLES IN opennebula")?;
    ensure!(tables.contains("half_migrated"), "it has changed the database");

    process::run_line("cp -a", &[&bed.pod.volume().join("backups"), &second.volume()])?;
    standby.wait_started()?;
    bed.check_database()?;
    expect_whole(bed, &version)
}

/// SIGTERM during the migration: the pod exits with 0, and the next start restores the dump and migrates.
#[fault]
fn stopped_migration_is_repeated(bed: &mut TestBed) -> Result<()> {
    let version = create_older(bed)?;
    let mut front_end = start_broken(bed)?;
    front_end.stop()?;
    expect_migrated(bed, &version)
}

/// The volume has no space for the dump: refused before anything is changed.
#[fault]
fn no_space_for_the_dump(bed: &mut TestBed) -> Result<()> {
    let volume = volume::mount_small(bed)?;
    let version = create_older(bed)?;
    volume::fill(&volume)?;
    bed.pod.replace_empty_dirs()?;
    bed.expect_refusal(1, &["/var/lib/one", OLDER, "free space"])?;
    bed.database.expect_schema(OLDER)?;
    fs::remove_file(volume.join(volume::FILLER))?;
    let _front_end = bed.start_in_new_pod()?;
    bed.database.expect_schema(&version)
}

fn dumps(bed: &TestBed) -> Result<Vec<PathBuf>> {
    let files = fs::read_dir(bed.pod.volume().join("backups/db"))?.flatten();
    let paths = files.map(|file| file.path());
    Ok(paths
        .filter(|path| path.extension().is_some_and(|end| end == "sql"))
        .collect())
}

/// A database with data that claims to be of an older release; returns the image's version.
pub(crate) fn create_older(bed: &mut TestBed) -> Result<String> {
    bed.create_stopped()?;
    let version = bed.database.schema()?;
    bed.database.set_schema(&version, OLDER)?;
    Ok(version)
}

/// Starts with the broken tool, waits until the migration has begun, and deletes half of the data.
pub(crate) fn start_broken(bed: &mut TestBed) -> Result<Container> {
    bed.image.replace_program("usr/bin/onedb", BROKEN_ONEDB)?;
    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start()?;
    until("the migration", Duration::from_secs(30), || {
        front_end.expect_running()?;
        ensure!(bed.pod.path("tmp/half-way").exists(), "{}", front_end.output());
        Ok(())
    })?;
    bed.query(
        "UPDATE opennebula.local_db_versioning SET version = '6.99.0';
         DELETE FROM opennebula.host_pool; DROP TABLE opennebula.vm_pool;
         CREATE TABLE opennebula.half_migrated (oid INTEGER)",
    )?;
    Ok(front_end)
}

/// With the real tool the next start migrates all data, and nothing of the broken attempt is left.
fn expect_migrated(bed: &mut TestBed, version: &str) -> Result<()> {
    bed.image.restore_program("usr/bin/onedb")?;
    let _front_end = bed.start_in_new_pod()?;
    expect_whole(bed, version)
}

fn expect_whole(bed: &TestBed, version: &str) -> Result<()> {
    bed.database.expect_schema(version)?;
    let tables = bed.query("SHOW TABLES IN opennebula")?;
    ensure!(
        !tables.contains("half_migrated"),
        "a table of the broken attempt is left"
    );
    Ok(())
}
