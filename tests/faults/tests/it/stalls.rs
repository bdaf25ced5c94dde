//! The database stalls, is full or is strict. oned waits as it would without onepod, and is not restarted.

use support::opennebula::call_at;

use crate::prelude::*;
use crate::writes::{is_stored, update};

const TIMEOUT: Duration = Duration::from_secs(30);

fn wait_held(front_end: &Container, is_held: bool) -> Result<()> {
    let oned = front_end.pid_of(&front_end.service("oned")?)?;
    until("the state of oned", TIMEOUT, || {
        let status = fs::read_to_string(format!("/proc/{oned}/status"))?;
        ensure!(status.contains("State:\tT") == is_held, "{status}");
        Ok(())
    })
}

/// Sends a write, lets `end` end a fault, and expects that the write is acknowledged and stored.
fn write_until(bed: &mut TestBed, value: &str, end: impl FnOnce(&mut TestBed) -> Result<()>) -> Result<()> {
    let session = bed.session();
    let sent = value.to_owned();
    let writer = thread::spawn(move || update(&session, &sent));
    end(bed)?;
    writer.join().map_err(|_| anyhow!("the writer panicked"))??;
    ensure!(is_stored(bed, value)?, "an acknowledged write is lost");
    Ok(())
}

pub(crate) fn wait_for_statements(front_end: &Container) -> Result<()> {
    until("waiting statements", TIMEOUT, || {
        expect(&front_end.output(), &["statements wait"])
    })
}

#[fault]
fn oned_is_held_beyond_the_lease_and_continues(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_LEASE_DURATION", "7");
    let mut front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;

    bed.database.freeze()?;
    write_until(bed, "after-a-freeze", |bed| {
        wait_held(&front_end, true)?;
        front_end.wait_unready(&["oned"])?;
        bed.database.thaw()
    })?;
    bed.database.kill();
    write_until(bed, "after-a-restart", |bed| {
        wait_held(&front_end, true)?;
        bed.database.start()
    })?;
    bed.query("ALTER USER oneadmin WITH MAX_USER_CONNECTIONS -1; KILL USER oneadmin")?;
    write_until(bed, "after-a-refusal", |bed| {
        wait_held(&front_end, true)?;
        bed.query("ALTER USER oneadmin WITH MAX_USER_CONNECTIONS 0")
            .map(drop)
    })?;
    wait_held(&front_end, false)?;
    front_end.wait_ready()?;
    front_end.expect_not_restarted(&oned)?;
    bed.check_data()?;

    // A held oned must not continue on a database that has come back empty.
    bed.query("ALTER USER oneadmin ACCOUNT LOCK; KILL USER oneadmin")?;
    bed.database.clear()?;
    bed.query("ALTER USER oneadmin ACCOUNT UNLOCK")?;
    bed.expect_exit(&mut front_end, 1, &["was emptied or replaced"])
}

#[fault]
fn a_strict_server_loses_no_write(bed: &mut TestBed) -> Result<()> {
    bed.query("SET GLOBAL sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES', autocommit = 0")?;
    let front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    update(&bed.session(), "it's")?;
    ensure!(is_stored(bed, "it's")?, "it is not stored as it was sent");

    bed.query("SET GLOBAL lock_wait_timeout = 1; KILL USER oneadmin")?;
    let session = bed.session();
    thread::scope(|scope| {
        scope.spawn(|| {
            bed.query("SET lock_wait_timeout = 30; FLUSH TABLES WITH READ LOCK; SELECT SLEEP(100) AS backup")
        });
        let backup = until("the backup", TIMEOUT, || {
            let find = "SELECT id FROM information_schema.processlist WHERE info LIKE 'SELECT SLEEP%'";
            Ok(bed.query(find)?.parse::<u64>()?)
        })?;
        let writer = scope.spawn(|| update(&session, "after-a-backup"));
        let has_failed = wait_for_statements(&front_end);
        bed.query(&format!("KILL {backup}"))?;
        has_failed?;
        writer.join().map_err(|_| anyhow!("the writer panicked"))?
    })?;
    ensure!(is_stored(bed, "after-a-backup")?, "an acknowledged write is lost");
    front_end.expect_not_restarted(&oned)
}

#[fault]
fn limits_for_statements_leave_lists_whole(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_with_data()?;
    bed.query(
        "SET GLOBAL max_statement_time = 0.005, GLOBAL sql_select_limit = 1, GLOBAL max_join_size = 1, GLOBAL sql_safe_updates = 1; \
         KILL USER oneadmin",
    )?;
    expect(
        &bed.call("one.userpool.info", &[])?,
        &["<NAME>oneadmin<", "<NAME>serveradmin<"],
    )?;
    update(&bed.session(), "within-limits")?;
    let slow = r#"mysql --defaults-extra-file=<(printf "[client]\npassword='%s'" "$(<"$DB_PASSWORD_FILE")") --user=oneadmin --execute="SELECT 'whole' FROM DUAL WHERE SLEEP(0.1) = 0""#;
    expect(&front_end.run(&["bash", "-ec", slow])?, &["whole"])
}

/// The server accepts no new connection of oned's user, and has ended two of its sessions.
#[fault]
fn oned_continues_on_its_other_connections(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    // oned sends no statement on its first connection.
    let kills = bed.query(
        "SELECT CONCAT('KILL ', id, ';') FROM information_schema.processlist WHERE db = 'opennebula' ORDER BY id LIMIT 2",
    )?;
    bed.query(&format!(
        "ALTER USER oneadmin WITH MAX_USER_CONNECTIONS 1; {kills}"
    ))?;
    // oned uses its 25 sessions in turn.
    for number in 0..30 {
        update(&bed.session(), &format!("write-{number}"))?;
    }
    ensure!(is_stored(bed, "write-29")?, "an acknowledged write is lost");
    front_end.expect_not_restarted(&oned)
}

#[fault]
fn clients_read_while_the_server_is_read_only(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_LEASE_DURATION", "7");
    let mut front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    bed.query("SET GLOBAL read_only = ON; KILL USER oneadmin")?;
    // It keeps the lock of its object while it waits, so it must not change the user who reads.
    let session = bed.session();
    let writer = thread::spawn(move || allocate_vm(&session, "NAME = delayed"));
    front_end.wait_output("could not be renewed for 4 s")?;
    // The simulator does one thing at a time, so a waiting write blocks its reads.
    if bed.has_real_packages_for("reads beside a waiting write") {
        for _ in 0..30 {
            bed.call("one.user.info", &[Int(0)])?;
        }
    }
    ensure!(!writer.is_finished(), "a write has ended on a read-only server");
    bed.query("SET GLOBAL read_only = OFF")?;
    let vm = writer.join().map_err(|_| anyhow!("the writer panicked"))??;
    bed.call("one.vm.info", &[Int(vm)])?;
    ensure!(
        !front_end.output().contains("oned is held"),
        "oned could not read"
    );
    front_end.expect_not_restarted(&oned)
}

#[fault]
fn a_write_waits_for_space_on_the_database_disk(bed: &mut TestBed) -> Result<()> {
    bed.database.move_to_own_disk(128)?;
    bed.database.start()?;
    let front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;

    let session = bed.session();
    let value = "large".repeat(100_000);
    thread::scope(|scope| {
        let mut writer = None;
        bed.database.with_full_disk(|| {
            writer = Some(scope.spawn(|| update(&session, &value)));
            wait_for_statements(&front_end)?;
            // It fails more often than an unexplained error may.
            pause(Duration::from_secs(4));
            Ok(())
        })?;
        writer
            .and_then(|writer| writer.join().ok())
            .context("the writer panicked")?
    })?;
    ensure!(is_stored(bed, &value)?, "an acknowledged write is lost");
    front_end.expect_not_restarted(&oned)
}

/// A server in another container may share this directory, so onepod leaves it alone.
#[fault]
fn oned_works_without_the_proxy(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/run/mysqld")?;
    // Without the proxy, oned is killed if the freeze outlasts the lease.
    bed.pod.set("ONEPOD_LEASE_DURATION", "120");
    let mut front_end = bed.start_with_data()?;
    front_end.wait_output("without onepod's proxy")?;
    bed.database.freeze()?;
    write_until(bed, "after-a-freeze", |bed| {
        front_end.wait_unready(&["oned"])?;
        bed.database.thaw()
    })?;
    front_end.wait_ready()?;
    bed.check_data()
}

/// The network fails under a write, and another server answers afterwards. The first one may still execute the write, so it is not sent again.
#[fault]
fn a_write_in_doubt_is_not_repeated(bed: &mut TestBed) -> Result<()> {
    const DATABASE: &str = "10.9.0.1";
    const POD: &str = "10.9.0.6";
    bed.pod.join_network("pod", POD, DATABASE)?;
    bed.pod.set("ONEPOD_LISTEN", &format!("{POD}:8080"));
    bed.pod.write_hosts(POD, DATABASE)?;
    bed.database.move_to(DATABASE)?;
    let mut front_end = bed.start_services()?;
    bed.query(
            "CREATE TRIGGER opennebula.slow BEFORE UPDATE ON opennebula.user_pool FOR EACH ROW SET @slept = SLEEP(600)",
        )?;
    let session = bed.session();
    let api = format!("{POD}:2633").parse()?;
    let template = [Int(0), Text("IN_DOUBT=1"), Int(1)];
    let writer = thread::spawn(move || call_at(api, &session, "one.user.update", &template));
    until("the write at the server", TIMEOUT, || {
        expect(&bed.query("SHOW PROCESSLIST")?, &["User sleep"])
    })?;
    let link = |state: &str| process::run(Command::new("ip").args(["link", "set", "pod", state]));
    link("down")?;
    bed.database.kill();
    until("the timeout of the write", Duration::from_mins(1), || {
        expect(&front_end.output(), &["statements wait"])
    })?;
    bed.database.start()?;
    bed.query("DROP TRIGGER opennebula.slow")?;
    link("up")?;
    front_end.wait_output("the connection of a write has timed out")?;
    ensure!(
        writer.join().is_ok_and(|answer| answer.is_err()),
        "the write was acknowledged"
    );
    ensure!(!is_stored(bed, "IN_DOUBT")?, "the write was sent again");
    Ok(())
}
