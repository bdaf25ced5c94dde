//! A front-end ends while it uses the repository, and the next one continues its backups.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::backup_steps::{back_up, configure, configure_sftp, fail_on_an_unreadable_file, list, try_backup};
use crate::lease::start_standby;
use crate::pods::add_second_with_backups;
use crate::prelude::*;
use crate::repository::RESTIC;
use crate::s3;

/// With the file `/tmp/slow`, a check holds its exclusive lock for minutes. Each command with such a lock leaves `/tmp/exclusive`.
const SLOW_RESTIC: &str = r#"#!/bin/bash
[[ " $* " =~ \ (check|forget|prune)\  ]] && touch /tmp/exclusive
[[ -e /tmp/slow && " $* " == *" check "* ]] || exec "$0.image" "$@"
touch /tmp/half-way
exec "$0.image" "$@" --read-data-subset=100% --limit-download 1
"#;

/// It writes more than a pipe holds, so it gets half-way only when restic reads.
const STUCK_DUMP: &str = "#!/bin/sh\nhead -c 2M /dev/zero\ntouch /tmp/half-way\nexec sleep 1000\n";

/// Holds a shared lock under the front-end's host name, as a front-end of another cluster would.
const OTHER_BACKUP: &str = r#"exec </dev/null >/dev/null 2>&1
sleep 1000 | "$0" --no-cache --repo /backup --password-file "$ONEPOD_BACKUP_PASSWORD_FILE" backup --stdin &"#;

const OLD_CHECK: &str = "cd /var/lib/one && mkdir -p .onepod/timers && echo 2020-01-01T00:00:00Z run >.onepod/timers/backup-check";

enum Repository {
    Folder(PathBuf),
    S3,
}

impl Repository {
    fn locks(&self) -> Result<BTreeSet<String>> {
        let Self::Folder(folder) = self else {
            return s3::locks();
        };
        let files = fs::read_dir(folder.join("locks"))?.flatten();
        let names = files.map(|file| file.file_name().to_string_lossy().into_owned());
        Ok(names.filter(|name| !name.contains('-')).collect())
    }
}

fn wait_for_locks(repository: &Repository, count: usize) -> Result<BTreeSet<String>> {
    until("the locks", Duration::from_mins(2), || {
        let locks = repository.locks()?;
        ensure!(locks.len() == count, "{locks:?}");
        Ok(locks)
    })
}

fn wait_half_way(bed: &TestBed) -> Result<()> {
    until("the step", Duration::from_mins(2), || {
        Ok(fs::remove_file(bed.pod.path("tmp/half-way"))?)
    })
}

fn start_timer(front_end: &Container, name: &str) -> Result<()> {
    front_end
        .run(&["sh", "-c", "onepod restart $0 </dev/null >/dev/null 2>&1 &", name])
        .map(drop)
}

fn start_slow_check(bed: &TestBed, front_end: &Container, repository: &Repository) -> Result<()> {
    fs::write(bed.pod.path("tmp/slow"), "")?;
    start_timer(front_end, "backup-check")?;
    wait_half_way(bed)?;
    wait_for_locks(repository, 1).map(drop)
}

/// While the database refuses the record of a run, a kill must find no exclusive lock, and backups must go on.
fn refuse_the_record(bed: &TestBed, front_end: &Container, repository: &Repository) -> Result<()> {
    const TABLE: &str = "opennebula.onepod_installation";
    bed.query(&format!(
        "DELETE FROM {TABLE} WHERE id = 3; ALTER TABLE {TABLE} ADD CONSTRAINT refusal CHECK (id <> 3)"
    ))?;
    let started = bed.pod.path("tmp/exclusive");
    fs::remove_file(&started)?;
    front_end
        .run_timer("backup-check")?
        .expect_exit(1, &["cannot write the record of the repository's writer"])?;
    back_up(front_end)?;
    ensure!(!started.exists(), "restic has run without its record");
    let before = list(front_end)?;
    fail_on_an_unreadable_file(bed, front_end)?;
    let after = list(front_end)?;
    ensure!(
        after.lines().count() == before.lines().count(),
        "an incomplete backup counts: {after}"
    );
    wait_for_locks(repository, 0)?;
    bed.query(&format!("ALTER TABLE {TABLE} DROP CONSTRAINT refusal"))
        .map(drop)
}

fn stop_during_a_backup(bed: &TestBed, front_end: &mut Container, repository: &Repository) -> Result<()> {
    let others = repository.locks()?;
    bed.image.replace_program("usr/bin/mysqldump", STUCK_DUMP)?;
    start_timer(front_end, "backup")?;
    wait_half_way(bed)?;
    wait_for_locks(repository, others.len() + 1)?;
    front_end.stop()?;
    ensure!(repository.locks()? == others, "{}", front_end.output());
    Ok(())
}

fn report(front_end: &Container) -> Result<Value> {
    Ok(front_end.status()?["backup"].take())
}

fn last_check(front_end: &Container) -> Result<Value> {
    let status = front_end.status()?;
    let mut timers = status["timers"].as_array().into_iter().flatten();
    let check = timers.find(|timer| timer["name"] == "backup-check");
    Ok(check.context("no such timer")?["last"].clone())
}

#[fault]
fn a_standby_continues_the_report_and_removes_the_lock(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second_with_backups(bed)?;
    let repository = Repository::Folder(bed.pod.path("-backup"));
    bed.image.replace_program(RESTIC, SLOW_RESTIC)?;
    let mut first = bed.start_with_data()?;
    let mut standby = start_standby(bed, &mut second)?;
    // By its own volume, the standby has missed a check.
    standby.run(&["sh", "-c", OLD_CHECK])?;
    back_up(&first)?;
    first.run_timer("backup-check")?.success()?;
    refuse_the_record(bed, &first, &repository)?;
    let before = report(&first)?;
    start_slow_check(bed, &first, &repository)?;
    let check = last_check(&first)?;
    first.kill()?;

    standby.wait_ready()?;
    until("the report", Duration::from_secs(10), || {
        let after = report(&standby)?;
        ensure!(after == before, "{after} instead of {before}");
        Ok(())
    })?;
    ensure!(last_check(&standby)? == check, "the standby has its own schedule");
    standby.run(&["onepod", "logs", "restic"])?;
    // The standby has made no backup itself, and must still notice a deleted repository.
    let [config, aside] = ["config", "aside"].map(|name| bed.pod.path("-backup").join(name));
    fs::rename(&config, &aside)?;
    try_backup(&standby)?.expect_exit(1, &["backup init"])?;
    fs::rename(aside, config)?;
    back_up(&standby)?;
    wait_for_locks(&repository, 0)?;
    standby.stop()
}

/// A standby could take over, and would remove the lock of a restic that still deletes data.
#[fault]
fn a_check_ends_when_the_lease_is_not_renewed(bed: &mut TestBed) -> Result<()> {
    add_second_with_backups(bed)?;
    let repository = Repository::Folder(bed.pod.path("-backup"));
    bed.image.replace_program(RESTIC, SLOW_RESTIC)?;
    let mut front_end = bed.start_services()?;
    back_up(&front_end)?;
    start_slow_check(bed, &front_end, &repository)?;
    bed.database.freeze()?;
    let ended = front_end.wait_output("the lease of the database was not renewed in time");
    let unlocked = wait_for_locks(&repository, 0);
    bed.database.thaw()?;
    ended.and(unlocked)?;
    front_end.wait_ready()?;
    back_up(&front_end)?;
    front_end.stop()
}

#[fault]
fn neither_a_kill_nor_a_stop_leaves_a_lock_on_a_server(bed: &mut TestBed) -> Result<()> {
    configure_sftp(bed)?;
    // The front-end's own sshd would stop with it.
    bed.image.write(
        "usr/local/bin/ssh",
        "#!/bin/sh\nexec /usr/lib/openssh/sftp-server\n",
        0o755,
    )?;
    let repository = Repository::Folder(bed.pod.path("-backup/by-sftp"));
    kill_and_stop(bed, &repository)
}

#[fault]
fn neither_a_kill_nor_a_stop_leaves_a_lock_in_s3() -> Result<()> {
    let program = s3::install()?;
    fault(neither_a_kill_nor_a_stop_leaves_a_lock_in_s3, |bed| {
        let _server = s3::start(bed, &program, s3::SERVER)?;
        kill_and_stop(bed, &Repository::S3)
    })
}

/// A front-end is killed during a check, and the next one stops during a backup.
fn kill_and_stop(bed: &mut TestBed, repository: &Repository) -> Result<()> {
    bed.image.replace_program(RESTIC, SLOW_RESTIC)?;
    let mut front_end = bed.start_services()?;
    back_up(&front_end)?;
    start_slow_check(bed, &front_end, repository)?;
    front_end.kill()?;
    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start_services()?;
    back_up(&front_end)?;
    wait_for_locks(repository, 0)?;
    stop_during_a_backup(bed, &mut front_end, repository)
}

#[fault]
fn a_stop_leaves_only_the_locks_of_others(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let repository = Repository::Folder(bed.pod.path("-backup"));
    let mut front_end = bed.start_services()?;
    back_up(&front_end)?;
    front_end.run(&["sh", "-c", OTHER_BACKUP, &format!("/{RESTIC}")])?;
    wait_for_locks(&repository, 1)?;
    stop_during_a_backup(bed, &mut front_end, &repository)
}
