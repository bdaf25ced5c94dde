//! Two front-ends, and what people and failures do to the lease between them.

use support::pod::Pod;
use support::wait::within;

use crate::backup_steps;
use crate::pods::{add_second, add_second_with_backups};
use crate::prelude::*;

/// For a start, whose time nothing promises.
const TIMEOUT: Duration = Duration::from_secs(30);

/// docs/failover.md: the lease's 7 s, and the standby's look at it.
pub(crate) const AFTER_A_LOSS: Duration = Duration::from_secs(10);

/// docs/lease.md, for a row that somebody has changed.
const AFTER_A_CHANGE: Duration = Duration::from_secs(20);

/// Expects that this pod has the lease within the promised time.
pub(crate) fn expect_holder(bed: &TestBed, pod: &Pod, promised: Duration) -> Result<()> {
    within("the takeover", promised, || {
        let holder = bed.query("SELECT pod FROM opennebula.onepod_lease WHERE token <> ''")?;
        ensure!(holder == pod.hostname, "{holder} has the lease");
        Ok(())
    })
}

pub(crate) fn wait_standby(container: &mut Container) -> Result<()> {
    until("the standby", TIMEOUT, || {
        container.expect_running()?;
        let answer = container.get("/readyz?standbyok")?.success()?;
        ensure!(answer == "standby\n", "{answer}");
        Ok(())
    })
}

pub(crate) fn start_standby(bed: &TestBed, pod: &mut Pod) -> Result<Container> {
    let mut standby = bed.start_other(pod)?;
    wait_standby(&mut standby)?;
    Ok(standby)
}

fn expect_unready(standby: &Container, reason: &str) -> Result<()> {
    let answer = standby.get("/readyz?standbyok")?;
    ensure!(answer.status == 503, "{answer:?}");
    expect(&answer.body, &[reason])
}

/// The database is away for a while, somebody deletes the row of the lease, and somebody writes nonsense into it. There is always at most one
/// active front-end, and in the end there is one.
#[fault]
fn a_damaged_lease_leaves_one_front_end_active(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second(bed)?;
    let mut first = bed.start_with_data()?;
    let mut standby = start_standby(bed, &mut second)?;
    let status = standby.status()?;
    ensure!(
        status["role"] == "standby",
        "wrong role: {} {}",
        status["role"],
        status["lease"]
    );
    ensure!(
        status["lease"]["pod"] == bed.pod.hostname.as_str(),
        "wrong holder: {} {}",
        status["role"],
        status["lease"]
    );

    bed.database.kill();
    until("a standby that is not ready", TIMEOUT, || {
        expect_unready(&standby, "takeover")
    })?;
    bed.database.start()?;
    wait_standby(&mut standby)?;
    first.wait_started()?;
    // It may have stayed ready. A write passes only after it has renewed the lease.
    until("a write", TIMEOUT, || bed.check_writable())?;

    let oned = first.service("oned")?;
    bed.query("DELETE FROM opennebula.onepod_lease")?;
    within("a new row", AFTER_A_CHANGE, || {
        let token = bed.query("SELECT token FROM opennebula.onepod_lease WHERE token <> ''")?;
        ensure!(!token.is_empty(), "nobody has the lease");
        Ok(())
    })?;
    first.expect_not_restarted(&oned)?;
    bed.check_data()?;
    wait_standby(&mut standby)?;

    bed.query(
            "UPDATE opennebula.onepod_lease SET generation = 18446744073709551615, beat = 18446744073709551615, token = 'nö', \
             pod = '<b>', place = 'x', address = 'y', since = 'z', valid_until = '2999-12-31'",
        )?;
    expect_holder(bed, &second, AFTER_A_CHANGE)?;
    bed.expect_exit(&mut first, 1, &["has claimed", "this one stops"])?;
    standby.wait_started()?;
    bed.check_database()?;
    let status = standby.status()?;
    let takeover = status["lease"]["takeover"].as_object().context("no takeover")?;
    ensure!(
        takeover["reason"] == "expired",
        "wrong reason: {}",
        status["lease"]
    );
    ensure!(status["role"] == "active", "wrong role: {}", status["lease"]);
    Ok(())
}

/// A standby with another `one_key` never becomes active, also if the first value was encrypted only after its start.
#[fault]
fn a_standby_with_another_key_does_not_take_over(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second(bed)?;
    second.set_secret("one-key", Some(&"0".repeat(64)))?;
    let mut first = bed.start_services()?;
    let mut standby = start_standby(bed, &mut second)?;
    bed.create_data()?;

    first.kill()?;
    for _ in 0..2 {
        let code = standby.wait()?;
        ensure!(code == 1, "exit code {code}");
        second.expect_message(&["ONE_KEY", "decrypts only 0 of 1", "does not take over"])?;
        standby = bed.start_other(&mut second)?;
    }
    bed.start_again()?.stop()
}

/// Both front-ends are told to restore a backup over the database, and one does it while the other waits. That one does not do it again
/// when it takes over: what was written since then would be lost.
#[fault]
fn a_standby_does_not_repeat_a_restore(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second_with_backups(bed)?;
    let mut first = bed.start_with_data()?;
    backup_steps::back_up(&first)?;
    first.kill()?;
    for pod in [&mut bed.pod, &mut second] {
        pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
        pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    }
    first = bed.start()?;
    first.wait_output("restore: backup")?;
    let mut standby = bed.start_other(&mut second)?;
    first.wait_started()?;
    bed.check_data()?;
    wait_standby(&mut standby)?;
    bed.create_data()?;

    first.signal(Signal::KILL)?;
    expect_holder(bed, &second, AFTER_A_LOSS)?;
    first.wait()?;
    standby.wait_started()?;
    bed.check_database()?;
    let lease = standby.status()?["lease"].take();
    let downtime = lease["takeover"]["downtime_seconds"].as_u64();
    ensure!(
        downtime.is_some_and(|seconds| (8..60).contains(&seconds)),
        "{lease}"
    );
    Ok(())
}

/// A standby is ready only while it could take over, and leaves the lease to its holder after a stall that hit both.
#[fault]
fn a_ready_standby_can_take_over(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second(bed)?;
    let mut first = bed.start_with_data()?;
    let oned = first.service("oned")?;
    second.set_config("oned: {DB: {CONNECTIONS: 200}}\n")?;
    let mut standby = bed.start_other(&mut second)?;
    until("a standby that is not ready", TIMEOUT, || {
        expect_unready(&standby, "max_connections")
    })?;
    bed.query("SET GLOBAL max_connections = 300")?;
    wait_standby(&mut standby)?;

    bed.database.freeze()?;
    // docs/high-availability.md: 5 s without an answer, after its next look at the lease.
    within("a standby that is not ready", Duration::from_secs(7), || {
        expect_unready(&standby, "no answer")
    })?;
    // Until the lease has expired.
    pause(Duration::from_secs(3));
    bed.database.thaw()?;
    first.wait_ready()?;
    wait_standby(&mut standby)?;
    first.expect_not_restarted(&oned)?;
    bed.check_data()
}

/// It still takes over, as in a rolling update.
#[fault]
fn a_standby_names_the_settings_that_differ(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second(bed)?;
    second.set("ONEPOD_KEEP_DUMPS", "9");
    second.set_config("oned: {MAX_CONN: 99}\n")?;
    let mut first = bed.start_with_data()?;
    let mut standby = start_standby(bed, &mut second)?;
    standby.wait_output("differs from the active one in ONEPOD_CONFIG")?;
    let names = standby.status()?["lease"]["different_settings"].to_string();
    ensure!(
        names == r#"["ONEPOD_CONFIG","ONEPOD_KEEP_DUMPS","oned.conf MAX_CONN"]"#,
        "{names}"
    );
    let status = standby.exec(&[], &["onepod", "status"])?.text();
    ensure!(status.contains("ONEPOD_KEEP_DUMPS"), "{status}");

    first.stop()?;
    standby.wait_started()?;
    bed.check_database()
}

/// A successor on another server of a cluster cannot end the sessions of a frozen front-end. A statement that has waited in one of them is
/// not executed when that front-end continues.
#[fault]
fn an_old_session_cannot_write_after_a_freeze(bed: &mut TestBed) -> Result<()> {
    const LEASE_DURATION: Duration = Duration::from_secs(7);
    const CLIENT: &str = "mysql -u oneadmin opennebula <<END\nCREATE TABLE late (id INT);\nsystem touch /tmp/connected\nsystem cat \
                          /tmp/continue\nINSERT INTO late VALUES (1);\nEND";
    let password = bed.rotate_database_password()?;
    add_second(bed)?;
    let mut frozen = bed.start_with_data()?;
    let login = [("MYSQL_PWD", password.as_str())];
    let run = |script| {
        frozen
            .exec(&login, &["timeout", "60", "sh", "-c", script])?
            .success()
    };
    run("mkfifo /tmp/continue")?;
    let client = thread::scope(|scope| {
        let client = scope.spawn(|| run(CLIENT));
        until("the session", TIMEOUT, || run("ls /tmp/connected"))?;
        frozen.signal(Signal::STOP)?;
        run("echo > /tmp/continue")?;
        pause(LEASE_DURATION);
        bed.query("UPDATE opennebula.onepod_lease SET token = 'next', place = 'next', generation = 2")?;
        frozen.signal(Signal::CONT)?;
        client.join().map_err(|_| anyhow!("the client panicked"))
    })?;
    frozen.wait()?;
    let rows = bed.query("SELECT id FROM opennebula.late")?;
    ensure!(
        client.is_err(),
        "the client succeeded: the old session has written"
    );
    ensure!(rows.is_empty(), "the row exists: the old session has written");
    Ok(())
}

/// `ProxySQL` keeps its idle connections to the server active, and the front-end cannot tell them from those of another oned.
#[fault]
fn the_wait_for_a_pooling_proxy_names_the_way_out(bed: &mut TestBed) -> Result<()> {
    bed.query("GRANT PROCESS ON *.* TO oneadmin")?;
    let _pool = process::Running::start(bed.database.client("root").arg("--execute=DO SLEEP(600)"))?;
    let id: u64 = until("the pool", TIMEOUT, || {
        Ok(bed
            .query("SELECT id FROM information_schema.processlist WHERE state = 'User sleep'")?
            .parse()?)
    })?;
    let mut front_end = bed.start()?;
    front_end.wait_unready(&["ProxySQL", "set DB_HOST to the server itself"])?;
    bed.query(&format!("KILL {id}"))?;
    front_end.wait_ready()
}
