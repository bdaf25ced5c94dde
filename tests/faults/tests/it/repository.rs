//! The repository of the backups is full, refuses the login, has other owners too, or loses its user half-way.

use std::net::TcpListener;

use support::pod::{ONEADMIN, Pod};
use support::random::hexadecimal;
use support::{http, namespaces};

use crate::backup_steps::{
    back_up, configure, create_backed_up, list, lose_everything, set_secret, try_backup,
};
use crate::prelude::*;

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
    for (complete, step) in ["--stdin-filename", "--exclude-caches", "forget"]
        .iter()
        .enumerate()
    {
        fs::write(bed.pod.path("tmp/stop-at"), step)?;
        if *step == "forget" {
            leave_a_dump(bed, &front_end)?;
        }
        thread::scope(|scope| {
            let backup = scope.spawn(|| try_backup(&front_end));
            kill_half_way(&bed.pod, &front_end)?;
            let output = backup.join().ok().context("the backup's thread")??;
            ensure!(output.code != 0, "{}", output.text());
            Ok(())
        })?;
        front_end.wait()?;
        bed.pod.replace_empty_dirs()?;
        front_end = bed.start_again()?;
        let backups = list(&front_end)?;
        // The one that was killed while it removed old backups is complete.
        let expected = 1 + complete + usize::from(*step == "forget");
        ensure!(backups.lines().count() == 1 + expected, "{step}: {backups}");
        if *step != "forget" {
            back_up(&front_end)?;
        }
    }
    front_end.run(&["onepod", "backup", "verify"])?;
    front_end.stop()
}

/// Lets a backup fail after its dump, so that the next one has something to remove.
fn leave_a_dump(bed: &TestBed, front_end: &Container) -> Result<()> {
    let notes = bed.pod.volume().join(".onepod/backup");
    fs::remove_dir_all(&notes)?;
    fs::write(&notes, "")?;
    try_backup(front_end)?.expect_exit(1, &[])?;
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
    create_backed_up(bed)?;
    let first = bed.pod.secret().get("one-key").cloned();

    lose_everything(bed)?;
    bed.pod.set_secret("one-key", Some(&hexadecimal(64)))?;
    let mut front_end = bed.start_services()?;
    for _ in 0..2 {
        back_up(&front_end)?;
    }
    let list = list(&front_end)?;
    ensure!(
        list.lines().count() == 4,
        "the backups of both clouds in:\n{list}"
    );
    front_end.stop()?;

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
    process::run_line(&format!("chown -R {ONEADMIN}:{ONEADMIN}"), &[path])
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
    expect(&try_backup(&front_end)?.stderr, &["The repository is full"])?;
    bed.image.replace_program(RESTIC, HANGING_RESTIC)?;
    expect(&try_backup(&front_end)?.stderr, &["The repository is full"])?;
    bed.image.restore_program(RESTIC)?;
    bed.check_data()?;
    front_end.stop()?;

    let _requests = http::answer_all(TcpListener::bind(("127.0.0.1", 9000))?, "403 Forbidden", "");
    bed.pod.environment.remove("ONEPOD_BACKUP_REPOSITORY");
    bed.secrets.add("password of the address", "rest-password");
    for (port, advice) in [
        (9000, "Check the login and its rights"),
        (9009, "Check the address of the repository"),
    ] {
        let address = format!("rest:http://user:rest-password@127.0.0.1:{port}/");
        set_secret(bed, "ONEPOD_BACKUP_REPOSITORY", &address)?;
        let mut front_end = bed.start_again()?;
        expect(&try_backup(&front_end)?.stderr, &[advice])?;
        front_end.stop()?;
    }
    Ok(())
}
