//! An older image replaces the one that has migrated the database. Only onepod takes the image for older: its oned would not start.

use std::net::TcpListener;

use crate::migration::{OLDER, create_older, start_broken};
use crate::prelude::*;
use crate::quiesce::{SCHEMA, expect_quiesced};

/// Stands for the Service of the API, which refuses connections while no pod is ready.
pub(crate) const SERVICE: &str = "127.0.0.1:2699";

/// Until the Service leads to the pod, changes are refused, also after a restart. A rollback that has begun keeps it so, and the older
/// image restores the dump. Once changes are accepted, the rollback is refused, although the API cannot be asked.
#[fault]
fn migration_is_undone_until_changes_are_accepted(bed: &mut TestBed) -> Result<()> {
    let version = create_older(bed)?;
    start_provisional(bed)?.kill()?;
    let mut front_end = start_provisional(bed)?;
    let dumps = fs::read_dir(bed.pod.volume().join("backups/db"))?.count();
    ensure!(dumps == 1, "the restart has migrated again: {dumps} dumps");

    expect_older_hook(bed, &front_end, &version, 0, "restores the dump")?;
    let _service = TcpListener::bind(SERVICE)?;
    front_end.wait_output("a rollback has begun")?;
    expect_quiesced(bed, &front_end, "rollback")?;
    front_end.kill()?;
    as_older_image(bed, &version, |bed| {
        let mut older = start(bed)?;
        older.wait_output("before it has accepted any change")?;
        older.wait_output("migrate: done")?;
        older.kill().map(drop)
    })?;
    bed.database.expect_schema(OLDER)?;

    let mut front_end = start(bed)?;
    front_end.wait_started()?;
    until("changes are accepted", Duration::from_secs(10), || {
        bed.check_data()
    })?;
    expect_older_hook(bed, &front_end, &version, 1, "cannot be downgraded")?;
    front_end.kill()?;
    expect_older_refused(bed, &version)
}

/// Clients can write after the zone is enabled by hand, so an older image must not restore the dump, even if the front-end has not seen the change.
#[fault]
fn enabled_zone_confirms_a_migration(bed: &mut TestBed) -> Result<()> {
    let version = create_older(bed)?;
    start_provisional(bed)?.kill()?;
    bed.query("UPDATE opennebula.zone_pool SET body = REPLACE(body, '<STATE>1<', '<STATE>0<')")?;
    expect_older_refused(bed, &version)?;

    bed.database.set_schema(&version, OLDER)?;
    let mut front_end = start_provisional(bed)?;
    front_end.run(&["onepod", "resume"])?;
    front_end.wait_output("the migration is confirmed")?;
    bed.check_data()?;
    front_end.kill()?;
    expect_older_refused(bed, &version)
}

/// A restore of the dump was killed after it had dropped the first table. The newer image does not take the rest for its database.
#[fault]
fn interrupted_rollback_is_completed(bed: &mut TestBed) -> Result<()> {
    create_older(bed)?;
    start_provisional(bed)?.kill()?;
    bed.query("DROP TABLE opennebula.acl")?;
    bed.pod.environment.remove("OPENNEBULA_SERVICE_URL");
    let _front_end = bed.start_in_new_pod()?;
    bed.query("SELECT 1 FROM opennebula.acl").map(drop)
}

/// The versions in a half-migrated database are newer, and the rollback continues nevertheless.
#[fault]
fn rollback_during_a_migration_continues(bed: &mut TestBed) -> Result<()> {
    let version = create_older(bed)?;
    let mut front_end = start_broken(bed)?;
    expect_older_hook(bed, &front_end, &version, 0, "restores the dump")?;
    front_end.stop()?;
    as_older_image(bed, &version, |bed| start(bed)?.wait_output("migrate: done"))?;
    bed.database.expect_schema(OLDER)?;
    let hosts = bed.query("SELECT COUNT(*) FROM opennebula.host_pool")?;
    ensure!(hosts == "1", "{hosts} hosts");
    Ok(())
}

fn start(bed: &mut TestBed) -> Result<Container> {
    bed.pod.replace_empty_dirs()?;
    bed.start()
}

fn start_provisional(bed: &mut TestBed) -> Result<Container> {
    bed.pod
        .set("OPENNEBULA_SERVICE_URL", &format!("http://{SERVICE}/RPC2"));
    let mut front_end = start(bed)?;
    front_end.wait_started()?;
    expect_quiesced(bed, &front_end, "rollback")?;
    Ok(front_end)
}

fn as_older_image(
    bed: &mut TestBed,
    version: &str,
    run: impl FnOnce(&mut TestBed) -> Result<()>,
) -> Result<()> {
    let original = bed.image.read(SCHEMA)?;
    bed.image
        .write(SCHEMA, &original.replace(version, OLDER), 0o644)?;
    run(bed)?;
    bed.image.write(SCHEMA, &original, 0o644)
}

/// The hook of the older revision, to which the API does not answer.
fn expect_older_hook(
    bed: &mut TestBed,
    front_end: &Container,
    version: &str,
    code: i32,
    words: &str,
) -> Result<()> {
    as_older_image(bed, version, |_| {
        let hook = [
            "onepod",
            "quiesce",
            "--before-upgrade",
            "--api=http://127.0.0.1:9/RPC2",
        ];
        front_end.exec(&[], &hook)?.expect_exit(code, &[words])
    })
}

fn expect_older_refused(bed: &mut TestBed, version: &str) -> Result<()> {
    as_older_image(bed, version, |bed| {
        bed.pod.replace_empty_dirs()?;
        bed.expect_refusal(1, &["cannot downgrade", "Back to an older release"])
            .map(drop)
    })?;
    bed.database.expect_schema(version)
}
