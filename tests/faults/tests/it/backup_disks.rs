//! The images in backups, without `datastores` in `ONEPOD_BACKUP_INCLUDE`. `tenants::transfers` has an undeployed guest.

use support::namespaces;

use crate::backup_steps::{back_up, configure, list, try_backup};
use crate::prelude::*;

/// The repository's volume has 100 MiB, of which images can take 74.
fn start(bed: &mut TestBed) -> Result<Container> {
    configure(bed)?;
    bed.pod.environment.remove("ONEPOD_BACKUP_INCLUDE");
    namespaces::mount_memory(&bed.pod.path("-backup"), "size=100m,mode=2777,uid=0,gid=9869")?;
    let front_end = bed.start_services()?;
    for name in ["first", "second"] {
        let template = format!(
            "NAME = {name} TYPE = DATABLOCK SOURCE = {} FORMAT = raw SIZE = 1",
            path(name)
        );
        write(&front_end, name, 1)?;
        bed.call("one.image.allocate", &[Text(&template), Int(1), Bool(true)])?;
    }
    until("two ready images", Duration::from_secs(30), || {
        let pool = bed.call("one.imagepool.info", &[Int(-2), Int(-1), Int(-1)])?;
        ensure!(pool.matches("<STATE>1<").count() == 2, "{pool}");
        Ok(())
    })?;
    Ok(front_end)
}

fn path(name: &str) -> String {
    format!("/var/lib/one/datastores/1/{name}")
}

/// Returns the checksum of the new content.
fn write(front_end: &Container, name: &str, mebibytes: u32) -> Result<String> {
    let script = format!(
        "mkdir -p datastores/1; head -c {mebibytes}M /dev/urandom >{}",
        path(name)
    );
    front_end.run(&["sh", "-ec", &script])?;
    checksum(front_end, name)
}

fn checksum(front_end: &Container, name: &str) -> Result<String> {
    front_end.run(&["sha256sum", &path(name)])
}

#[fault]
fn a_restore_fetches_the_missing_images_and_replaces_none(bed: &mut TestBed) -> Result<()> {
    let mut front_end = start(bed)?;
    let deleted = checksum(&front_end, "first")?;
    back_up(&front_end)?;
    front_end.run(&["rm", &path("first")])?;
    let newer = write(&front_end, "second", 1)?;
    front_end.stop()?;

    bed.database.clear()?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    let front_end = bed.start_services()?;
    ensure!(
        checksum(&front_end, "first")? == deleted,
        "another image has come back"
    );
    ensure!(
        checksum(&front_end, "second")? == newer,
        "a newer image was replaced"
    );
    Ok(())
}

#[fault]
fn images_that_do_not_fit_stop_no_backup_of_the_database(bed: &mut TestBed) -> Result<()> {
    let front_end = start(bed)?;
    // The third state fits only without the first.
    for _ in 0..3 {
        write(&front_end, "first", 28)?;
        back_up(&front_end)?;
    }
    expect(&front_end.output(), &["older backups have lost their images"])?;

    write(&front_end, "first", 120)?;
    try_backup(&front_end)?.expect_error(
        1,
        &["the database is backed up, but not the images", "do not fit"],
    )?;
    let backups = list(&front_end)?;
    ensure!(backups.lines().count() == 5, "four backups in:\n{backups}");
    let used = front_end.run(&["du", "--summarize", "--block-size=1M", "/backup"])?;
    let used: u32 = used.split_whitespace().next().unwrap_or_default().parse()?;
    ensure!(
        (28..2 * 28).contains(&used),
        "only the last images that did fit stay, in {used} MiB"
    );
    Ok(())
}
