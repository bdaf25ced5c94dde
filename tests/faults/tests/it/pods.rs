//! Two pods with one database, or with one volume.

use std::os::unix::fs::symlink;

use support::opennebula::call_at;
use support::pod::Pod;

use crate::backup_steps;
use crate::prelude::*;

/// The second pod waits and names the first. It takes over when the first is killed.
#[fault]
fn second_pod_waits_for_the_database(bed: &mut TestBed) -> Result<()> {
    let first = bed.start_with_data()?;
    let mut second = bed.pod.sibling("second")?;
    let _second = take_over(bed, first, &mut second)?;
    bed.check_database()
}

/// The same with `SQLite` on a volume that both pods mount.
#[fault]
fn second_pod_waits_for_the_volume(bed: &mut TestBed) -> Result<()> {
    bed.pod.use_sqlite();
    let first = bed.start_with_data()?;
    let mut second = bed.pod.sibling("second")?;
    second.share_volume(&bed.pod)?;
    let _second = take_over(bed, first, &mut second)?;
    bed.check_data()
}

/// Starts the second pod, kills the first, and returns the container that took over.
fn take_over(bed: &TestBed, mut first: Container, second: &mut Pod) -> Result<Container> {
    let oned = first.service("oned")?;
    ensure!(oned.restarts == 0, "oned was restarted at the start");
    let mut waiting = bed.start_other(second)?;
    waiting.wait_unready(&[&bed.pod.hostname])?;
    // The second pod shows since when the holder has the lock, a text on which no decision depends. Each new
    // text in its status proves that the second pod has tried the lock once more, and still waits.
    for since in (0..6).map(|attempt| format!("attempt-{attempt}")) {
        if bed.pod.volume().join("one.db").exists() {
            let holder = format!("{} {since}\n", bed.pod.hostname);
            fs::write(bed.pod.volume().join(".onepod/volume.lock"), holder)?;
        } else {
            let update = format!("UPDATE opennebula.onepod_lease SET since = '{since}'");
            bed.query(&update)?;
        }
        waiting.wait_unready(&[&bed.pod.hostname, &since])?;
    }
    let services = waiting.services().unwrap_or_default();
    ensure!(
        services.iter().all(|service| service.pid.is_none()),
        "the second pod runs services"
    );
    first.expect_not_restarted(&oned)?;
    bed.check_data()?;
    first.kill()?;
    waiting.wait_started()?;
    bed.check_database()?;
    bed.secrets.expect_absent(second.written())?;
    Ok(waiting)
}

/// Makes the pod one of two front-ends, and returns the other one, which has a volume of its own.
pub(crate) fn add_second(bed: &mut TestBed) -> Result<Pod> {
    bed.pod.set("ONEPOD_STANDBY", "yes");
    let mut second = bed.pod.sibling("second")?;
    for (pod, uid) in [(&mut bed.pod, 1), (&mut second, 2)] {
        pod.set(
            "ONEPOD_POD_UID",
            &format!("00000000-0000-0000-0000-00000000000{uid}"),
        );
    }
    Ok(second)
}

/// The same with a repository for backups that both share.
pub(crate) fn add_second_with_backups(bed: &mut TestBed) -> Result<Pod> {
    backup_steps::configure(bed)?;
    let mut second = add_second(bed)?;
    second.add_volume("/backup")?;
    fs::remove_dir(second.path("-backup"))?;
    symlink(bed.pod.path("-backup"), second.path("-backup"))?;
    Ok(second)
}

/// With `ONEPOD_STANDBY`, the second pod is a standby: good for Kubernetes, not for clients. It takes over when the first is killed.
#[fault]
fn a_standby_takes_over(bed: &mut TestBed) -> Result<()> {
    bed.encrypt_database()?;
    let mut second = add_second(bed)?;
    for pod in [&mut bed.pod, &mut second] {
        pod.set("ONEPOD_OWN_VOLUME", "yes");
    }
    // The folder stands for one that the front-ends share, with a file of an earlier release.
    second.add_volume("/var/lib/one/oneks")?;
    let shared = second.path("-var-lib-one-oneks");
    fs::write(shared.join("spec.erb"), "earlier")?;
    fs::create_dir_all(bed.image.root().join("usr/share/onepod/data/oneks"))?;
    bed.image
        .write("usr/share/onepod/data/oneks/spec.erb", "packaged", 0o644)?;
    // The first lease must outlast a restart of the container.
    bed.pod.set("ONEPOD_LEASE_DURATION", "300");
    let mut first = bed.start_with_data()?;
    let mut standby = bed.start_other(&mut second)?;
    let reason = standby.wait_unready(&["takeover", &bed.pod.hostname, "is active"])?;
    for (path, status) in [
        ("/readyz?standbyok", 200),
        ("/startupz?standbyok", 200),
        ("/readyz", 503),
        ("/startupz", 503),
    ] {
        ensure!(standby.get(path)?.status == status, "{path}: {reason}");
    }
    bed.check_data()?;

    // The same pod again: it need not wait for the end of its own lease, and the standby does not get it.
    first.kill()?;
    bed.pod.environment.remove("ONEPOD_LEASE_DURATION");
    let mut first = bed.start_again()?;
    ensure!(standby.get("/readyz?standbyok")?.status == 200, "it took over");
    ensure!(
        fs::read(shared.join("spec.erb"))? == b"earlier",
        "the standby changed a shared file"
    );

    first.kill()?;
    standby.wait_started()?;
    bed.check_database()?;
    ensure!(standby.get("/readyz")?.status == 200, "it is not active");
    ensure!(
        fs::read(shared.join("spec.erb"))? == b"packaged",
        "wrong content: the shared file was not updated and kept"
    );
    ensure!(
        shared.join(".onepod.replaced").is_dir(),
        "no copy: the shared file was not updated and kept"
    );
    Ok(())
}

/// The active front-end stands still, with calls on their way, and continues when the next one has begun: it writes nothing more.
#[fault]
fn a_frozen_front_end_writes_nothing_later(bed: &mut TestBed) -> Result<()> {
    const DATABASE: &str = "10.9.0.1";
    const SECOND: ([u8; 4], u16) = ([10, 9, 0, 6], 2633);
    const FIRST: ([u8; 4], u16) = ([127, 0, 0, 1], 2633);
    bed.encrypt_database()?;
    bed.pod.set("ONEPOD_STANDBY", "yes");
    let mut second = bed.pod.sibling("second")?;
    second.join_network("second", "10.9.0.6", DATABASE)?;
    second.set("ONEPOD_LISTEN", "10.9.0.6:8080");
    second.write_hosts("10.9.0.6", DATABASE)?;
    bed.database.move_to(DATABASE)?;
    bed.pod.write_hosts("127.0.0.2", DATABASE)?;
    let mut first = bed.start_with_data()?;
    let mut standby = bed.start_other(&mut second)?;
    standby.wait_unready(&["is active"])?;

    let session = bed.session();
    let write = move |at: ([u8; 4], u16), name: &str| {
        let template = format!("NAME = \"{name}\"\nCPU = 1\nMEMORY = 64\n");
        let arguments = [Text(&template), Bool(true)];
        call_at(at.into(), &session, "one.vm.allocate", &arguments)
    };
    first.freeze(true)?;
    let writers: Vec<_> = (0..8)
        .map(|number| {
            let write = write.clone();
            thread::spawn(move || write(FIRST, &format!("late-{number}")))
        })
        .collect();
    standby.wait_started()?;
    write(SECOND, "new")?;
    first.freeze(false)?;
    for writer in writers {
        let answer = writer.join().map_err(|_| anyhow!("a writer panicked"))?;
        ensure!(answer.is_err(), "the old front-end has accepted {answer:?}");
    }
    first.wait()?;
    let names = bed.query("SELECT name FROM opennebula.vm_pool")?;
    ensure!(names.contains("new"), "no `new`: {names}");
    ensure!(!names.contains("late"), "unexpected `late`: {names}");
    standby.stop()
}

/// The database gets a newer schema, as by a migration of a newer image. The standby, whose image is older now, does not keep the lease, and
/// is not ready, so that an update stops there. When its image fits again, it is a standby again.
#[fault]
fn an_older_image_leaves_the_database_to_the_others(bed: &mut TestBed) -> Result<()> {
    const NEWER: &str = "99.0.0";
    let mut second = add_second(bed)?;
    let mut first = bed.start_with_data()?;
    let version = bed.database.schema()?;
    let mut older = bed.start_other(&mut second)?;
    older.wait_unready(&["is active"])?;
    bed.database.set_schema(&version, NEWER)?;
    first.kill()?;
    let claims = |bed: &TestBed| bed.query("SELECT generation, token FROM opennebula.onepod_lease");
    for is_new in [false, true] {
        if is_new {
            older.stop()?;
            older = bed.start_other(&mut second)?;
        }
        let before = claims(bed)?;
        older.wait_unready(&["takeover", NEWER, "Use an image of a release with schema"])?;
        ensure!(
            older.get("/readyz?standbyok")?.status == 503,
            "it counts as a standby"
        );
        ensure!(!is_new || claims(bed)? == before, "it has claimed the lease");
    }
    bed.database.expect_schema(NEWER)?;

    // Otherwise it could take over before the other one has started.
    older.signal(Signal::STOP)?;
    bed.database.set_schema(NEWER, &version)?;
    let _first = bed.start_again()?;
    older.signal(Signal::CONT)?;
    older.wait_unready(&["is active"])?;
    ensure!(older.get("/readyz?standbyok")?.status == 200, "it is no standby");
    Ok(())
}
