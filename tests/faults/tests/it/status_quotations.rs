//! The status has no login, so its errors quote no rows of the database.

use support::http;

use crate::backup_steps::{back_up, configure, drill, restore_after_loss};
use crate::prelude::*;

const ROW: &str = "confidential";

/// Everything that shows the status.
fn views(front_end: &Container) -> Result<String> {
    let page = http::send(
        "127.0.0.1:8080".parse()?,
        "GET",
        "/status",
        &[("Accept", "text/html")],
        "",
    )?;
    let views = [
        page.success()?,
        front_end.get("/status")?.success()?,
        front_end.get("/metrics")?.success()?,
        front_end.exec(&[], &["onepod", "status"])?.text(),
        front_end.exec(&[], &["onepod", "status", "--json"])?.text(),
    ];
    Ok(views.join("\n"))
}

fn expect_error_without_rows(front_end: &Container, words: &[&str]) -> Result<()> {
    let views = views(front_end)?;
    let leak = views.lines().find(|line| line.contains(ROW));
    ensure!(leak.is_none(), "the status has a row: {leak:?}");
    expect(&views, words)
}

#[fault]
fn a_drill_whose_database_refuses_the_dump(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    bed.query(&format!(
        "USE opennebula; CREATE TABLE notes (id INT PRIMARY KEY, body TEXT); INSERT INTO notes SELECT seq, '{ROW}' FROM seq_1_to_20000"
    ))?;
    back_up(&front_end)?;
    front_end.stop()?;

    bed.query("SET GLOBAL max_allowed_packet = 65536")?;
    expect(&drill(bed, &["drill"], 1)?, &["the drill has failed", ROW])?;
    bed.query("SET GLOBAL max_allowed_packet = DEFAULT")?;

    let front_end = restore_after_loss(bed)?;
    back_up(&front_end)?;
    expect_error_without_rows(
        &front_end,
        &["mysql failed with exit code 1: ERROR ", ") at line "],
    )
}

/// Development build 7 has stored the output of `mysql` in the report.
#[fault]
fn a_report_of_an_earlier_release(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    bed.create_stopped()?;
    let stored =
        include_str!("../../../../crates/onepod/tests/data/stored/4469da95/backup/failed-drill.json");
    ensure!(stored.contains(ROW));
    fs::write(bed.pod.volume().join(".onepod/backup.json"), stored)?;
    expect_error_without_rows(
        &bed.start_services()?,
        &["mysql failed with exit code 1: ERROR ", ") at line "],
    )
}

#[fault]
fn a_write_of_oned_that_the_server_refuses(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    bed.query(&format!(
        "CREATE TRIGGER opennebula.reject BEFORE UPDATE ON opennebula.user_pool FOR EACH ROW \
         SIGNAL SQLSTATE '40001' SET MYSQL_ERRNO = 1213, MESSAGE_TEXT = 'Conflict with ''{ROW}'''"
    ))?;
    let session = bed.session();
    let writer = thread::spawn(move || crate::writes::update(&session, "delayed"));
    front_end.wait_output("(error 1213)")?;
    bed.query("DROP TRIGGER opennebula.reject")?;
    writer.join().map_err(|_| anyhow!("the writer panicked"))??;
    expect_error_without_rows(&front_end, &["Conflict with (omitted) (error 1213)"])
}
