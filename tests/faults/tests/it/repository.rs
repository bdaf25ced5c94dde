//! The repository of the backups is full, refuses the login, has other owners too, or loses its user half-way.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::os::unix::fs::chown;
use std::path::Path;
use std::process::Command;
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use support::container::Container;
use support::namespaces;
use support::pod::{ONEADMIN, Pod};
use support::process;
use support::random::hexadecimal;
use support::testbed::TestBed;
use support::wait::until;

use crate::backup::{back_up, configure, lose_everything, set_secret};
use crate::fault;

/// The program that onepod calls.
pub(crate) const RESTIC: &str = "usr/share/onepod/data/remotes/datastore/restic/restic";

/// Always does what restic sometimes does on a full disk.
const HANGING_RESTIC: &str = r#"#!/bin/bash
[[ $1 == backup ]] || exec "$0.image" "$@"
echo "Save(<data/0a>) failed: no space left on device" >&2
exec sleep 1000
"#;

/// Stops restic when it has locked the repository, in a call that has the word in `/tmp/stop-at`.
pub(crate) const STOPPING_RESTIC: &str = r#"#!/bin/bash
if [[ -e /tmp/stop-at && "$*" == *"$(</tmp/stop-at)"* ]]; then
  "$0.image" "$@" <&0 &
  until [[ $(ls /backup/locks) ]] || ! kill -0 $!; do :; done
  kill -STOP $!
  touch /tmp/half-way
  sleep 1000
fi
exec "$0.image" "$@"
"#;

/// The pod is killed in each step of a backup. The next backup is complete, and the one before is still there.
#[fault]
fn killed_backup_harms_no_other(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    bed.image.replace_program(RESTIC, STOPPING_RESTIC)?;
    let mut front_end = bed.start_with_data()?;
    back_up(&front_end)?;
    let list = ["onepod", "backup", "list"];
    for (complete, step) in ["--stdin-filename", "--exclude-caches", "forget"]
        .iter()
        .enumerate()
    {
        fs::write(bed.pod.path("tmp/stop-at"), step)?;
        if *step == "forget" {
            leave_a_dump(bed, &front_end)?;
        }
        thread::scope(|scope| {
            let backup = scope.spawn(|| front_end.exec(&[], &["onepod", "backup", "now"]));
            kill_half_way(&bed.pod, &front_end)?;
            let output = backup.join().ok().context("the backup's thread")??;
            ensure!(output.code != 0, "{}", output.text());
            Ok(())
        })?;
        front_end.wait()?;
        drop(front_end);
        bed.pod.replace_empty_dirs()?;
        front_end = bed.start_again()?;
        let backups = front_end.exec(&[], &list)?.success()?;
        // The one that was killed while it removed old backups is complete.
        let expected = 1 + complete + usize::from(*step == "forget");
        ensure!(backups.lines().count() == 1 + expected, "{step}: {backups}");
        if *step != "forget" {
            back_up(&front_end)?;
        }
    }
    front_end.exec(&[], &["onepod", "backup", "verify"])?.success()?;
    front_end.stop()
}

/// Lets a backup fail after its dump, so that the next one has something to remove.
fn leave_a_dump(bed: &TestBed, front_end: &Container) -> Result<()> {
    let notes = bed.pod.volume().join(".onepod/backup");
    fs::remove_dir_all(&notes)?;
    fs::write(&notes, "")?;
    let failed = front_end.exec(&[], &["onepod", "backup", "now"])?;
    ensure!(failed.code == 1, "{}", failed.text());
    Ok(fs::remove_file(notes)?)
}

/// Kills a pod when the program that a script replaces has created `/tmp/half-way`.
pub(crate) fn kill_half_way(pod: &Pod, front_end: &Container) -> Result<()> {
    until("the step", Duration::from_secs(30), || {
        ensure!(pod.path("tmp/half-way").exists(), "{}", front_end.output());
        Ok(())
    })?;
    front_end.signal(Signal::KILL)
}

/// Two clouds with one repository, which an older restic has made: neither gets the backups of the other, and neither removes them.
#[fault]
fn two_clouds_share_a_repository(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    // The format of restic before 0.14.
    restic(bed, &["init", "--repository-version", "1"])?;
    bed.pod.set("ONEPOD_BACKUP_KEEP", "last=1");
    let mut front_end = bed.start_with_data()?;
    back_up(&front_end)?;
    front_end.stop()?;
    drop(front_end);
    let first = bed.pod.secret().get("one-key").cloned();

    lose_everything(bed)?;
    bed.pod.set_secret("one-key", Some(&hexadecimal(64)))?;
    let mut front_end = bed.start()?;
    front_end.wait_started()?;
    for _ in 0..2 {
        back_up(&front_end)?;
    }
    let list = front_end.exec(&[], &["onepod", "backup", "list"])?.success()?;
    ensure!(
        list.lines().count() == 4,
        "the backups of both clouds in:\n{list}"
    );
    front_end.stop()?;
    drop(front_end);

    lose_everything(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    let file = bed
        .pod
        .environment
        .remove("ONE_KEY_FILE")
        .context("no ONE_KEY_FILE")?;
    bed.expect_refusal(1, &["several clouds", "ONE_KEY"])?;
    bed.pod.set("ONE_KEY_FILE", &file);
    bed.pod.set_secret("one-key", first.as_deref())?;
    bed.start_again()?.stop()
}

/// Runs restic on the repository, from outside of the pod.
pub(crate) fn restic(bed: &TestBed, arguments: &[&str]) -> Result<()> {
    let folder = bed.pod.path("-backup");
    process::run(
        Command::new(bed.image.root().join(RESTIC))
            .args(["--no-cache", "--repo"])
            .arg(&folder)
            .args(arguments)
            .env(
                "RESTIC_PASSWORD_FILE",
                bed.pod.path("secret-opennebula/ONEPOD_BACKUP_PASSWORD"),
            ),
    )?;
    give(&folder)
}

/// Makes oneadmin the owner of a folder and its content.
pub(crate) fn give(path: &Path) -> Result<()> {
    chown(path, Some(ONEADMIN), Some(ONEADMIN))?;
    if path.is_dir() {
        for entry in fs::read_dir(path)? {
            give(&entry?.path())?;
        }
    }
    Ok(())
}

/// The error says what to do, and the front-end works on.
#[fault]
fn useless_repository_is_explained(bed: &mut TestBed) -> Result<()> {
    // restic tries a refused connection again and again.
    configure(bed)?;
    namespaces::mount_memory(&bed.pod.path("-backup"), "size=1m,mode=2777,uid=0,gid=9869")?;
    let mut front_end = bed.start_with_data()?;
    // Random data cannot be compressed.
    fs::write(bed.pod.volume().join("datastores/1/image"), hexadecimal(8 << 20))?;
    let failed = front_end.exec(&[], &["onepod", "backup", "now"])?;
    ensure!(
        failed.stderr.contains("The repository is full"),
        "{}",
        failed.text()
    );
    bed.image.replace_program(RESTIC, HANGING_RESTIC)?;
    let failed = front_end.exec(&[], &["onepod", "backup", "now"])?;
    ensure!(
        failed.stderr.contains("The repository is full"),
        "{}",
        failed.text()
    );
    bed.image.restore_program(RESTIC)?;
    bed.check_data()?;
    front_end.stop()?;
    drop(front_end);

    refuse_all_requests()?;
    bed.pod.environment.remove("ONEPOD_BACKUP_REPOSITORY");
    set_secret(
        bed,
        "ONEPOD_BACKUP_REPOSITORY",
        "rest:http://user:rest-password@127.0.0.1:9000/",
    )?;
    bed.secrets.add("password of the address", "rest-password");
    let mut front_end = bed.start_again()?;
    let failed = front_end.exec(&[], &["onepod", "backup", "now"])?;
    ensure!(
        failed.stderr.contains("Check the login and its rights"),
        "{}",
        failed.text()
    );
    front_end.stop()?;
    drop(front_end);

    set_secret(
        bed,
        "ONEPOD_BACKUP_REPOSITORY",
        "rest:http://user:rest-password@127.0.0.1:9009/",
    )?;
    let mut front_end = bed.start_again()?;
    let failed = front_end.exec(&[], &["onepod", "backup", "now"])?;
    ensure!(
        failed.stderr.contains("Check the address of the repository"),
        "{}",
        failed.text()
    );
    front_end.stop()
}

/// Starts an HTTP server that answers 403.
fn refuse_all_requests() -> Result<()> {
    let server = TcpListener::bind(("127.0.0.1", 9000))?;
    thread::spawn(move || {
        for mut client in server.incoming().flatten() {
            let mut request = BufReader::new(&client).lines();
            while request
                .next()
                .is_some_and(|line| line.is_ok_and(|line| !line.is_empty()))
            {}
            let _ =
                client.write_all(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
        }
    });
    Ok(())
}
