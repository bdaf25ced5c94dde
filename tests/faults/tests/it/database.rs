//! The database is away, refuses, or has another schema.

use std::time::Instant;

use crate::prelude::*;

const SERVER: &str = "opennebula-mariadb:3306";

/// The server is killed under a running front-end and comes back: not ready with the reason, alive, and oned keeps running.
#[fault]
fn outage_restarts_nothing(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    bed.database.kill();
    front_end.wait_unready(&["oned", "database", SERVER])?;
    front_end.expect_alive()?;
    bed.database.start()?;
    front_end.wait_ready()?;
    front_end.expect_not_restarted(&oned)?;
    bed.check_data()
}

/// The tables are in utf8mb3, as in a dump of an older server: they are converted after a dump, with the same data.
#[fault]
fn older_character_set_is_converted(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let tables = "FROM information_schema.tables WHERE table_schema = 'opennebula'";
    let statements = bed.query(&format!(
        "SELECT CONCAT('ALTER TABLE opennebula.', table_name, ' CONVERT TO CHARACTER SET utf8mb3;') {tables}"
    ))?;
    bed.query(&statements)?;
    bed.query(
        "UPDATE opennebula.user_pool SET body = REPLACE(body, '</TEMPLATE>', '<A>Grüße</A></TEMPLATE>')",
    )?;
    let mut front_end = bed.start_again()?;
    let charsets = bed.query(&format!("SELECT DISTINCT LEFT(table_collation, 8) {tables}"))?;
    ensure!(charsets == "utf8mb4_", "{charsets}");
    expect(&bed.call("one.userpool.info", &[])?, &["Grüße"])?;
    let dumps = fs::read_dir(bed.pod.volume().join("backups/db"))?.count();
    ensure!(dumps == 1, "not one dump from before, but {dumps}");
    front_end.stop()
}

/// The server stops answering: not ready with the reason, alive, and ready again with the server. SIGTERM works meanwhile.
#[fault]
fn frozen_server(bed: &mut TestBed) -> Result<()> {
    bed.pod.timeouts.stop = Duration::from_secs(40);
    let mut front_end = bed.start_with_data()?;
    bed.database.freeze()?;
    front_end.wait_unready(&["oned", "database", SERVER])?;
    let start = Instant::now();
    front_end.expect_alive()?;
    ensure!(
        start.elapsed() < Duration::from_secs(1),
        "/livez took {:?}",
        start.elapsed()
    );
    bed.database.thaw()?;
    front_end.wait_ready()?;
    bed.check_data()?;
    bed.database.freeze()?;
    front_end.wait_unready(&["oned"])?;
    front_end.stop()?;
    bed.database.thaw()?;
    bed.start_again().map(drop)
}

/// The Secret has another password than the database: the reason names the setting and not the password, and the same container
/// becomes ready once the Secret is right.
#[fault]
fn wrong_password(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let right = word(24);
    let wrong = word(24);
    bed.secrets.add("right password", &right);
    bed.secrets.add("wrong password", &wrong);
    bed.database.grant(&right)?;
    bed.pod.set_database_password(&wrong)?;
    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start()?;
    front_end.wait_unready(&["DB_PASSWORD"])?;
    front_end.wait_output("DB_PASSWORD")?;
    front_end.expect_alive()?;
    bed.pod.set_database_password(&right)?;
    front_end.wait_started()?;
    bed.check_data()
}

/// The server is not there when the front-end starts: it waits, names the server without filling the log, and starts with it.
#[fault]
fn absent_at_start(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    bed.database.kill();
    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start()?;
    front_end.wait_unready(&[SERVER])?;
    pause(Duration::from_secs(20));
    front_end.wait_unready(&[SERVER])?;
    front_end.expect_alive()?;
    let lines = front_end.output().matches(SERVER).count();
    ensure!(lines <= 3, "{lines} log lines for one cause");
    bed.database.start()?;
    front_end.wait_started()?;
    bed.check_data()
}

/// The schema is newer than the image: refused with both versions and the next step, and nothing is written.
#[fault]
fn newer_schema_is_refused(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let version = bed.database.schema()?;
    bed.database.set_schema(&version, "99.0.0")?;
    let before = checksum(bed)?;
    let front_end = bed.expect_refusal(1, &["99.0.0", &version, "restore a dump"])?;
    ensure!(
        !front_end.output().contains("Checking database version"),
        "oned was started"
    );
    ensure!(checksum(bed)? == before, "the database was changed");
    bed.database.set_schema("99.0.0", &version)?;
    bed.start_again().map(drop)
}

/// Of every table but onepod's own.
fn checksum(bed: &TestBed) -> Result<String> {
    let tables = bed.query(
        "SELECT CONCAT('opennebula.`', table_name, '`') FROM information_schema.tables \
         WHERE table_schema = 'opennebula' AND table_name NOT LIKE 'onepod%' ORDER BY 1",
    )?;
    bed.query(&format!("CHECKSUM TABLE {}", tables.replace('\n', ", ")))
}

#[fault]
fn a_client_from_outside_of_the_pid_namespace_reaches_the_server(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_services()?;
    let mut client = Command::new("nsenter");
    client.args(["--pid", "--mount", "--target", &front_end.pid()?.to_string()]);
    client.args([
        "/usr/bin/mysql",
        "--socket=/run/mysqld/mysqld.sock",
        "--user=nobody",
    ]);
    process::output(&mut client)?.expect_error(1, &["Access denied"])?;
    front_end.expect_running()
}
