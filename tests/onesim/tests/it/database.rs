//! oned with a MariaDB server: unreachable, refusing, lost, and with the real tables.

use rustix::process::Signal;

use crate::front_end::{CREATE_HOST, FrontEnd, PASSWORD, assert_contains, until};
use crate::mariadb::{self, MariaDb, USER};

#[test]
fn an_unreachable_or_refusing_server_ends_the_start() {
    let server = MariaDb::new();
    let front = FrontEnd::new();
    let assert_refused = |vector: &str, reason: &str| {
        front.configure(vector);
        let text = front.fails("oned -f", &[reason]);
        assert!(!text.contains("wrong"), "the password is not printed: {text}");
    };
    let vector = server.vector(USER, mariadb::PASSWORD);
    assert_refused(
        &vector,
        "Could not open connect to database server: Can't connect to server on '127.0.0.1' (111)",
    );
    assert_refused(
        &vector.replace("127.0.0.1", "no-such-host.invalid"),
        "Unknown server host 'no-such-host.invalid'",
    );
    let _running = server.start(&front);
    assert_refused(&server.vector(USER, "wrong"), "Access denied for user 'oneadmin'");
}

#[test]
fn the_tables_in_mariadb_have_the_real_names_and_bodies() {
    let server = MariaDb::new();
    let front = FrontEnd::with_dummy_drivers();
    let _running = server.start(&front);
    front.configure(&server.vector(USER, mariadb::PASSWORD));
    let _oned = front.up();
    // 25 and 15 connections as configured, and one more for each daemon. The one that counts is not theirs.
    let count =
        "SELECT COUNT(*) FROM information_schema.processlist WHERE db IS NOT NULL OR id <> CONNECTION_ID()";
    until("all connections are open", || server.sql(count).trim() == "42");
    let tables = server.sql("SHOW TABLES FROM opennebula");
    for table in
        "user_pool host_pool vm_pool datastore_pool system_attributes db_versioning logdb acl pool_control"
            .split(' ')
    {
        assert!(tables.lines().any(|t| t == table), "{table} in {tables}");
    }
    let users = server.sql("SELECT oid, name FROM opennebula.user_pool ORDER BY oid");
    assert_eq!(users, "0\toneadmin\n1\tserveradmin\n");
    let body = server.sql("SELECT body FROM opennebula.user_pool WHERE oid = 0");
    assert!(
        body.starts_with("<USER><ID>0</ID><GID>0</GID><GROUPS><ID>0</ID></GROUPS><GNAME>oneadmin</GNAME>"),
        "{body}"
    );
    assert_eq!(front.ok(CREATE_HOST), "ID: 0\n");
    until("the host is monitored", || {
        server.sql("SELECT state FROM opennebula.host_pool") == "2\n"
    });
}

#[test]
fn a_lost_database_looks_like_a_wrong_password_until_it_is_back() {
    let server = MariaDb::new();
    let front = FrontEnd::new();
    let mut running = server.start(&front);
    front.configure(&server.vector(USER, mariadb::PASSWORD));
    let mut oned = front.up();
    running.signal(Signal::KILL);
    running.ended();
    let answer = front.call("one.system.version", &format!("oneadmin:{PASSWORD}"), &[]);
    let refusal = "[one.system.version] User couldn't be authenticated, aborting call.";
    assert_contains(&answer, &["<boolean>0</boolean>", refusal, "<i4>256</i4>"]);
    assert!(oned.child.try_wait().unwrap().is_none(), "oned keeps running");
    let _again = server.start(&front);
    until("oned answers again", || front.session_is_valid(PASSWORD));
}
