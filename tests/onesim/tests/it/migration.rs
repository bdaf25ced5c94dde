//! `onedb`: versions, upgrades, dumps.

use std::fs;

use crate::front_end::FrontEnd;
use crate::mariadb::{self, MariaDb, USER};

/// A front-end whose sqlite database was bootstrapped and is not in use.
fn bootstrapped() -> FrontEnd {
    let front = FrontEnd::new();
    front.up().stop();
    front
}

fn set_version(front: &FrontEnd, version: &str) {
    let database = rusqlite::Connection::open(front.path("var/one.db")).unwrap();
    for table in ["db_versioning", "local_db_versioning"] {
        database
            .execute(&format!("UPDATE {table} SET version = '{version}'"), [])
            .unwrap();
    }
}

#[test]
fn oned_refuses_another_schema_version_and_onedb_upgrades_it() {
    let front = bootstrapped();
    assert_eq!(front.run("onedb version").0, 0);
    set_version(&front, "6.10.0");
    let versions = "needs DB version '7.0.0', and existing DB version is '6.10.0'.";
    front.fails(
        "oned -f",
        &["Database version mismatch. Check oned.log.", versions],
    );
    assert_eq!(front.run("onedb version").0, 2);
    front.ok("onedb upgrade");
    assert_eq!(front.run("onedb version").0, 0);
    front.up().stop();
    set_version(&front, "7.2.0");
    front.fails("oned -f", &["Database version mismatch"]);
    assert_eq!(front.run("onedb version").0, 3);
}

#[test]
fn a_missing_migrator_is_an_error() {
    let front = bootstrapped();
    set_version(&front, "5.12.0");
    front.fails("onedb upgrade", &["missing migration descriptors"]);

    // The tool is installed without the package of the migrators.
    set_version(&front, "6.10.0");
    fs::create_dir_all(front.path("lib/ruby/onedb")).unwrap();
    let parts = [
        "Database already uses version 6.10.0",
        "missing migration descriptors",
    ];
    let text = front.fails("onedb upgrade --no-backup", &parts);
    assert!(!text.contains("No backup has been restored"), "{text}");
    assert_eq!(front.run("onedb version").0, 2);
}

#[test]
fn onedb_refuses_to_upgrade_while_oned_runs() {
    let front = FrontEnd::new();
    let mut oned = front.up();
    front.fails("onedb upgrade", &["First stop OpenNebula. Lock file found"]);
    oned.stop();
    front.ok("onedb upgrade");
}

#[test]
fn a_default_charset_other_than_that_of_the_tables_is_refused() {
    let server = MariaDb::new();
    let front = FrontEnd::new();
    let _running = server.start(&front);
    // The server's default is utf8mb4 since MariaDB 11.6.
    server.sql("CREATE DATABASE opennebula CHARACTER SET latin1");
    front.configure(&server.vector(USER, mariadb::PASSWORD));
    front.up().stop();
    assert_eq!(front.run("onedb version").0, 0);
    server.sql("ALTER DATABASE opennebula CHARACTER SET utf8mb4");
    front.fails(
        "onedb version",
        &["Table and database charset (utf8mb4, latin1) differs"],
    );
}

#[test]
fn onedb_cannot_log_in_with_a_blank_in_the_password() {
    let server = MariaDb::new();
    let front = FrontEnd::new();
    let _running = server.start(&front);
    server.sql("CREATE USER 'blank'@'%' IDENTIFIED BY 'two words'; GRANT ALL ON *.* TO 'blank'@'%'");
    front.configure(&server.vector("blank", "two words"));
    // oned can.
    front.up().stop();
    front.fails("onedb version", &["Access denied"]);
    let line = format!("onedb version -t mysql -S 127.0.0.1 -P {}", server.port);
    for (user, password, expected) in [("blank", "two words", 255), (USER, mariadb::PASSWORD, 0)] {
        let arguments: Vec<_> = line.split(' ').chain(["-u", user, "-p", password]).collect();
        assert_eq!(front.run_with(&arguments, &[]).0, expected, "{user}");
    }
}

/// Logs in by a preloaded file, with a password that the real tool's command lines cannot carry.
#[test]
fn onedb_migrates_without_a_secret_in_any_argument() {
    const SECRET: &str = "two words, a 'quote' and a \"#%+";
    let server = MariaDb::new();
    let mut front = FrontEnd::new();
    let _running = server.start(&front);
    let quoted = SECRET.replace('\'', "''");
    server.sql(&format!(
        "CREATE USER 'blank'@'%' IDENTIFIED BY '{quoted}'; GRANT ALL ON opennebula.* TO 'blank'@'%'"
    ));
    front.configure(&server.vector(USER, mariadb::PASSWORD));
    front.up().stop();
    let port = server.port;
    front.file("password", SECRET);
    let ruby = format!("-r{}", front.file("preload.rb", ""));
    front.release = "7.2.0";
    let run = |command: &str, environment: &[(&str, &str)]| {
        let line = format!("onedb {command} -t mysql -S 127.0.0.1 -P {port} -u blank -d opennebula -p none");
        let environment = [&[("RUBYOPT", ruby.as_str())], environment].concat();
        front.run_with(&line.split(' ').collect::<Vec<_>>(), &environment)
    };
    assert_eq!(run("version", &[]).0, 2);
    let dump = front.path("dump.sql").display().to_string();
    // Its dumps have the password in their arguments.
    let copy = |command: &str| {
        front.run(&format!(
            "onedb {command} -t mysql -S 127.0.0.1 -P {port} -u {USER} -d opennebula -p {}",
            mariadb::PASSWORD
        ))
    };
    let (code, text) = copy(&format!("backup {dump}"));
    assert_eq!(code, 0, "{text}");
    assert!(fs::read_to_string(&dump).unwrap().contains("-- Dump completed"));
    assert_eq!(copy(&format!("backup {dump}")).0, 255, "an existing file is kept");

    // The real tool migrates the shared tables first, so a failure can leave them new and the local ones old.
    let (code, text) = run("upgrade --no-backup", &[("ONESIM_FAIL_MIGRATION", "fail")]);
    assert_eq!(code, 255, "{text}");
    // The cause, then Ruby's backtrace, then the state of the database.
    let (_, calls) = text.split_once("this migrator fails").unwrap();
    let (calls, state) = calls.split_once("The database will be restored").unwrap();
    assert!(calls.lines().count() > 20, "{text}");
    assert!(calls.contains("local/7.0.0_to_7.2.0.rb:47:in `up'"), "{text}");
    assert!(state.contains("No backup has been restored"), "{text}");
    let versions = || server.sql("SELECT version FROM opennebula.db_versioning ORDER BY oid");
    assert_eq!(versions(), "7.0.0\n7.2.0\n");
    let (code, text) = copy(&format!("restore {dump} -f"));
    assert_eq!(code, 0, "{text}");
    assert_eq!(versions(), "7.0.0\n");

    let (code, text) = run("upgrade -v --no-backup", &[]);
    assert_eq!(code, 0, "{text}");
    assert_eq!((run("version", &[]).0, run("fsck --dry", &[]).0), (0, 0));
    assert_eq!(copy(&format!("restore {dump}")).0, 255, "needs -f");
    // Without the preloaded file the server refuses the placeholder for the password.
    let line = format!("onedb version -S 127.0.0.1 -P {port} -u blank -p none");
    assert_eq!(front.run(&line).0, 255);
}

#[test]
fn onedb_restores_an_sqlite_file() {
    let mut front = bootstrapped();
    front.release = "7.4.0";
    let dump = front.path("dump.sql").display().to_string();
    for (command, code) in [
        (format!("backup {dump}"), 0),
        ("upgrade --no-backup".to_owned(), 0),
        ("version".to_owned(), 0),
        (format!("restore {dump}"), 255),
        (format!("restore {dump} -f"), 0),
        ("version".to_owned(), 2),
    ] {
        assert_eq!(front.run(&format!("onedb {command}")).0, code, "{command}");
    }
}
