//! oned reports success for an update that the database has rejected. Behind the proxy, no client gets such an answer.

use support::opennebula::call;

use crate::prelude::*;

pub(crate) fn update(session: &str, value: &str) -> Result<()> {
    let template = format!("VALUE = \"{value}\"");
    let arguments = [Int(0), Text(&template), Int(1)];
    call(session, "one.user.update", &arguments).map(drop)
}

pub(crate) fn is_stored(bed: &TestBed, value: &str) -> Result<bool> {
    let user = bed.query("SELECT body FROM opennebula.user_pool WHERE oid = 0")?;
    Ok(user.contains(value))
}

/// Lets every update of a user fail like a conflict in Galera, while the lease can be renewed.
fn reject_updates(bed: &TestBed) -> Result<()> {
    let trigger = "CREATE TRIGGER opennebula.reject BEFORE UPDATE ON opennebula.user_pool FOR EACH ROW SIGNAL SQLSTATE '40001' SET \
                   MYSQL_ERRNO = 1213, MESSAGE_TEXT = 'conflict'";
    bed.query(trigger).map(drop)
}

/// The behaviour of OpenNebula that the proxy exists for. If this fails with a new release, that release has fixed it.
#[fault]
fn oned_alone_acknowledges_a_failed_write(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let _oned = bed.start_plain_oned()?;
    reject_updates(bed)?;
    update(&bed.session(), "rejected")?;
    ensure!(!is_stored(bed, "rejected")?, "the write has not failed");
    Ok(())
}

#[fault]
fn a_write_waits_for_a_read_only_database(bed: &mut TestBed) -> Result<()> {
    bed.encrypt_database()?;
    let mut front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    let session = bed.session();
    bed.query("SET GLOBAL read_only = ON")?;
    let writer = thread::spawn(move || update(&session, "delayed"));
    front_end.wait_output("cannot renew the lease")?;
    bed.query("SET GLOBAL read_only = OFF")?;
    writer.join().map_err(|_| anyhow!("the writer panicked"))??;
    ensure!(is_stored(bed, "delayed")?, "an acknowledged write is lost");
    front_end.expect_not_restarted(&oned)
}

#[fault]
fn a_write_that_keeps_failing_restarts_oned(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    reject_updates(bed)?;
    ensure!(
        update(&bed.session(), "rejected").is_err(),
        "a failed write was acknowledged"
    );
    bed.query("DROP TRIGGER opennebula.reject")?;
    front_end.wait_output("conflict (error 1213)")?;
    front_end.wait_restarted(&oned)?;
    bed.check_data()
}

/// Plain oned answers each of these with an error.
const MISTAKES: [&str; 23] = [
    "UPDATE vm_pol SET uid = 0",
    "update user_pool set name = typo(name)",
    "UPDATE user_pool SET uid = MAX(uid)",
    "UPDATE user_pool SET uid = @@typo",
    "UPDATE user_pool SET typo.uid = 0",
    "UPDATE user_pool SET name = name COLLATE typo",
    "INSERT INTO user_pool (name) VALUES ('no id')",
    "INSERT INTO user_pool (oid, oid) VALUES (7, 7)",
    "INSERT INTO user_pool VALUES (7)",
    "DELETE FROM mysql.db",
    "DELETE typo FROM user_pool",
    "DELETE FROM user_pool WHERE name REGEXP '('",
    "SELECT user FROM mysql.user",
    "SELECT oid FROM user_pool WHERE MAX(oid) = 0",
    "SELECT oid FROM user_pool WHERE MATCH (name) AGAINST ('a')",
    "(SELECT 1 FROM typo)",
    "DELETE FROM vm_pool WHERE oid = (77,78)",
    "TRUNCATE typo",
    "CALL typo()",
    "FLUSH TABLES",
    "SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 1205",
    "KILL CONNECTION_ID()",
    " ",
];

#[fault]
fn a_mistake_in_oneadmins_sql_is_only_an_error(bed: &mut TestBed) -> Result<()> {
    let send_all = |bed: &TestBed| {
        for statement in MISTAKES {
            let arguments = [Text(statement), Bool(false)];
            for (method, arguments) in [
                ("one.system.sql", &arguments[..]),
                ("one.system.sqlquery", &arguments[..1]),
            ] {
                let answer = bed.call(method, arguments);
                ensure!(answer.is_err(), "{method} accepts {statement}");
            }
            bed.call("one.system.sql", &[Text("DO 0"), Bool(false)])
                .with_context(|| format!("after {statement}"))?;
        }
        Ok(())
    };
    let mut front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    send_all(bed)?;
    if bed.has_real_packages_for("statements in oned's own form") {
        bed.query("CREATE TRIGGER opennebula.refusal BEFORE DELETE ON opennebula.user_pool FOR EACH ROW SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 4242")?;
        let as_oned_writes = [Text("DELETE FROM user_pool WHERE oid = 1"), Bool(false)];
        ensure!(bed.call("one.system.sql", &as_oned_writes).is_err());
    }
    bed.check_data()?;
    front_end.expect_not_restarted(&oned)?;

    // The proxy would take oned's own writes to an unlisted table for oneadmin's, and let them fail unnoticed.
    let tables = bed.query("SHOW TABLES FROM opennebula")?;
    let tables: Vec<_> = tables
        .lines()
        .filter(|table| !table.starts_with("onepod_"))
        .collect();
    expect(
        include_str!("../../../../crates/onepod-database/src/proxy/author.rs"),
        &tables,
    )?;
    front_end.stop()?;
    if bed.has_real_packages_for("the answers of plain oned") {
        let _oned = bed.start_plain_oned()?;
        send_all(bed)?;
    }
    Ok(())
}

/// The server would end each session that sends more than `max_allowed_packet`.
#[fault]
fn a_user_cannot_restart_oned_with_a_large_write(bed: &mut TestBed) -> Result<()> {
    bed.database.options.push("--max-allowed-packet=64K".to_owned());
    bed.encrypt_database()?;
    let front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    for kibibytes in [100, 400, 900] {
        update(&bed.session(), &"huge".repeat(kibibytes * 256))?;
    }
    ensure!(!is_stored(bed, "hugehuge")?, "the write has not failed");
    bed.check_data()?;
    front_end.expect_not_restarted(&oned)
}

/// oned outlives a killed PID 1 only for a moment, so a test cannot call it then. Its new connection waits if it holds the
/// proxy's listening socket itself.
#[fault]
fn the_socket_of_the_proxy_lives_as_long_as_oned(bed: &mut TestBed) -> Result<()> {
    /// In the column Flags of `/proc/net/unix`.
    const LISTENING: &str = " 00010000 ";
    bed.encrypt_database()?;
    let front_end = bed.start_with_data()?;
    let oned = front_end.pid_of(&front_end.service("oned")?)?;
    let sockets = fs::read_to_string(format!("/proc/{oned}/net/unix"))?;
    let listener = sockets
        .lines()
        .find(|line| line.contains(LISTENING) && line.ends_with("/mysqld.sock"));
    let inode = listener
        .and_then(|line| line.split_whitespace().nth(6))
        .context("no listening socket")?;
    let files = fs::read_dir(format!("/proc/{oned}/fd"))?;
    let mut files = files.filter_map(|file| fs::read_link(file.ok()?.path()).ok());
    ensure!(
        files.any(|file| file.ends_with(format!("socket:[{inode}]"))),
        "oned does not hold it"
    );
    Ok(())
}
