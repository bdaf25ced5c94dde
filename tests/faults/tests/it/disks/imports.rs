//! New images leave a reserve on the data volume, and failed ones leave no files.

use std::sync::atomic::{AtomicBool, Ordering};

use super::*;
use crate::volume::mount_small;

const REFUSAL: &str = "reserved for starting virtual machines";
const READY: &str = "<STATE>1<";

pub(crate) fn free_mebibytes(volume: &Path) -> Result<u64> {
    let system = rustix::fs::statvfs(volume)?;
    Ok((system.f_bavail * system.f_frsize) >> 20)
}

/// With hidden files.
fn datastore_files(front_end: &Container) -> Result<Vec<String>> {
    Ok(front_end
        .run(&["ls", "-A", "datastores/1"])?
        .lines()
        .map(str::to_owned)
        .collect())
}

/// Runs the timer as if the files had not changed for an hour, and returns the status.
fn check_an_hour_later(front_end: &Container) -> Result<String> {
    front_end.run(&["sh", "-c", "touch -d '1 hour ago' datastores/1/*"])?;
    front_end.run_timer("check-image-files")?;
    front_end.run(&["onepod", "status"])
}

fn import(bed: &TestBed, attributes: &str) -> Result<i64> {
    let template = format!("NAME = {}\n{attributes}", word(8));
    Ok(bed
        .call("one.image.allocate", &[Text(&template), Int(1)])?
        .parse()?)
}

fn outcome(bed: &TestBed, id: i64) -> Result<String> {
    until("the end of the import", TIMEOUT, || {
        let image = bed.call("one.image.info", &[Int(id)])?;
        ensure!(!image.contains("<STATE>4<"), "{image}");
        Ok(image)
    })
}

/// Makes the volume an ext4 file system of 1 GiB, whose reserve is 48 MiB.
pub(crate) fn mount_ext4(bed: &TestBed) -> Result<PathBuf> {
    let disk = bed.pod.path("disk");
    let volume = bed.pod.volume();
    fs::File::create(&disk)?.set_len(1 << 30)?;
    process::run_line("mkfs.ext4 -q -E root_owner=9869:9869", &[&disk])?;
    process::run_line("mount -o loop", &[&disk, &volume])?;
    Ok(volume)
}

#[fault]
fn images_leave_the_reserve(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the drivers of datastores") {
        return Ok(());
    }
    let volume = mount_ext4(bed)?;
    let front_end = start_with_host(bed)?;
    // oned's own check would refuse some of the images, depending on when it has last measured the datastore.
    bed.call(
        "one.datastore.update",
        &[Int(1), Text("DATASTORE_CAPACITY_CHECK = NO"), Int(1)],
    )?;
    let sources = "cd /var/tmp; yes | head -c 100M >disk; gzip -1 <disk >part; cat part part part >disk.gz";
    front_end.run(&["sh", "-ec", sources])?;
    let filler = format!("fallocate -l {}M", free_mebibytes(&volume)? - 180);
    process::run_line(&filler, &[&volume.join(FILLER)])?;

    let is_done = AtomicBool::new(false);
    let (ready, least) = thread::scope(|scope| {
        let least = scope.spawn(|| {
            let mut least = u64::MAX;
            while !is_done.load(Ordering::Relaxed) {
                least = least.min(free_mebibytes(&volume).unwrap_or(0));
                pause(Duration::from_millis(1));
            }
            least
        });
        let ready = import_too_much(bed);
        is_done.store(true, Ordering::Relaxed);
        (ready, least.join().unwrap_or(0))
    });
    let ready = ready?;
    println!("the volume always had {least} MiB free");
    ensure!(least > 0);
    let files = datastore_files(&front_end)?;
    ensure!(files.len() == 1, "{files:?}");
    front_end.run(&["cmp", "/var/tmp/disk", &format!("datastores/1/{}", files[0])])?;
    ensure!(!check_an_hour_later(&front_end)?.contains(&files[0]));

    let vm = run_vm(bed, "DISK = [TYPE = swap, SIZE = 1]")?;
    expect(
        &fs::read_to_string(volume.join(format!("vms/{vm}/transfer.0.prolog")))?,
        &["MKSWAP"],
    )?;
    // A sparse image may be larger than the volume.
    expect(
        &outcome(bed, import(bed, "TYPE = DATABLOCK SIZE = 9000 FORMAT = raw")?)?,
        &[READY],
    )?;
    fs::remove_file(volume.join(FILLER))?;
    expect(&outcome(bed, import(bed, "PATH = /var/tmp/disk.gz")?)?, &[READY])?;

    // A database from before the import does not know the image.
    bed.query(&format!("DELETE FROM opennebula.image_pool WHERE oid = {ready}"))?;
    expect(&check_an_hour_later(&front_end)?, &[&files[0], "1 file in all"])?;
    let register = format!(
        "oneimage create --datastore 1 --name found --size 100 --format raw --source /var/lib/one/datastores/1/{}",
        files[0]
    );
    front_end.run(&["sh", "-c", &register])?;
    ensure!(!check_an_hour_later(&front_end)?.contains(&files[0]));
    ensure!(datastore_files(&front_end)?.contains(&files[0]));
    Ok(())
}

/// The volume has space for one copy of the disk. Returns the id of that image.
fn import_too_much(bed: &TestBed) -> Result<i64> {
    expect(
        &outcome(bed, import(bed, "PATH = /var/tmp/disk.gz")?)?,
        &[REFUSAL],
    )?;
    expect(
        &outcome(bed, import(bed, "PATH = /var/tmp/disk\nMD5 = 0")?)?,
        &["<STATE>5<"],
    )?;
    let ids = thread::scope(|scope| {
        let session = bed.session();
        let imports = ["a", "b", "c", "d"].map(|name| {
            let session = session.clone();
            let template = format!("NAME = {name}\nPATH = /var/tmp/disk");
            scope.spawn(move || {
                support::opennebula::call(&session, "one.image.allocate", &[Text(&template), Int(1)])
            })
        });
        imports.map(|import| import.join().map_err(|_| anyhow!("the client panicked")))
    });
    let mut ready = Vec::new();
    for id in ids {
        let id = id??.parse()?;
        match outcome(bed, id)? {
            image if image.contains(READY) => ready.push(id),
            image => expect(&image, &[REFUSAL])?,
        }
    }
    ensure!(ready.len() == 1, "the images {ready:?} are ready");
    let clone = bed.call("one.image.clone", &[Int(ready[0]), Text("clone"), Int(-1)])?;
    expect(&outcome(bed, clone.parse()?)?, &[REFUSAL])?;
    Ok(ready[0])
}

/// The download stalls, because its server sends less than it announces.
#[fault]
fn a_killed_pod_leaves_no_partial_file(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the drivers of datastores") {
        return Ok(());
    }
    let server = std::net::TcpListener::bind("127.0.0.1:0")?;
    let path = format!("PATH = \"http://{}/disk\"", server.local_addr()?);
    thread::spawn(move || {
        let answer = format!(
            "HTTP/1.1 200 OK\r\nContent-Length: 9000000\r\n\r\n{}",
            "y\n".repeat(1 << 20)
        );
        let answered = server.incoming().flatten().inspect(|mut client| {
            let _ = std::io::Write::write_all(&mut client, answer.as_bytes());
        });
        answered.collect::<Vec<_>>()
    });
    bed.pod.set("ONEPOD_DISABLE", "fireedge,oneflow,onegate");
    let mut front_end = bed.start_services()?;
    bed.call(
        "one.datastore.update",
        &[Int(1), Text("DATASTORE_CAPACITY_CHECK = NO"), Int(1)],
    )?;
    import(bed, &path)?;
    until("the marker and the partial file", TIMEOUT, || {
        ensure!(datastore_files(&front_end)?.len() == 2);
        Ok(())
    })?;
    ensure!(!check_an_hour_later(&front_end)?.contains("WITHOUT AN IMAGE"));
    front_end.kill()?;
    let front_end = bed.start_services()?;
    support::wait::until_every(
        Duration::from_secs(5),
        "the removal",
        Duration::from_mins(3),
        || {
            front_end.run_timer("check-image-files")?;
            ensure!(datastore_files(&front_end)?.is_empty());
            Ok(())
        },
    )
}

/// The simulator has no drivers in Ruby, so a program of the same name runs a script here, as the driver of 7.4.0 does.
#[fault]
fn the_driver_runs_its_scripts_guarded(bed: &mut TestBed) -> Result<()> {
    const DRIVER: &str = include_str!("driver.rb");
    const SCRIPT: &str =
        "#!/bin/sh\nfile=datastores/1/$(echo $(date +%s):$1 | md5sum | cut -c-32)\neval \"$WRITE\"";
    let volume = mount_small(bed)?;
    for (folder, name, text) in [
        ("usr/lib/mads", "one_datastore.rb", DRIVER),
        ("usr/lib/fs", "cp", SCRIPT),
    ] {
        fs::create_dir(bed.image.root().join(folder))?;
        bed.image.write(&format!("{folder}/{name}"), text, 0o755)?;
    }
    bed.pod.set("ONEPOD_DISABLE", "fireedge,oneflow,onegate");
    let front_end = bed.start_services()?;
    let too_large = format!(
        "fallocate -l {}M $file; sleep infinity",
        free_mebibytes(&volume)? - 8
    );
    for (write, answer, files) in [
        (too_large.as_str(), REFUSAL, 0),
        ("echo >$file; mkdir $file.tmp; exit 1", "false", 0),
        ("echo >$file; kill $PPID; sleep infinity", "cancelled", 0),
        ("echo >$file", "true", 1),
    ] {
        let output = front_end.run(&[
            "env",
            &format!("WRITE={write}"),
            "ruby",
            "/usr/lib/mads/one_datastore.rb",
        ])?;
        expect(&output, &[answer])?;
        ensure!(datastore_files(&front_end)?.len() == files, "after {write}");
    }
    let status = check_an_hour_later(&front_end)?;
    expect(
        &status,
        &[
            "FILES WITHOUT AN IMAGE",
            datastore_files(&front_end)?
                .first()
                .context("the file was removed")?,
        ],
    )
}
