//! What a person at a terminal gets: one screen, with the cause in its first three lines, and an exit code on request.

use support::namespaces;

use super::TIMEOUT;
use crate::backup_steps::{back_up, configure};
use crate::prelude::*;
use crate::volume::{FILLER, fill};

const MAX_LINES: usize = 24;
const MAX_COLUMNS: usize = 100;
const EXIT_PROBLEMS: i32 = 2;

/// The terminal is wider than the status may be.
const ON_A_TERMINAL: &str = "stty cols 200 rows 50; onepod status --exit-code";

/// Waits until the first three lines have `words`, and checks the screen and the exit code.
fn expect_screen(front_end: &Container, words: &[&str], exit_code: i32) -> Result<String> {
    let screen = until("the cause in the first three lines", TIMEOUT, || {
        let command = [
            "script",
            "--quiet",
            "--return",
            "--command",
            ON_A_TERMINAL,
            "/dev/null",
        ];
        let output = front_end.exec(&[("NO_COLOR", "1"), ("SHELL", "/bin/sh")], &command)?;
        let screen = output.text().replace('\r', "");
        let top: Vec<_> = screen.lines().take(3).map(str::trim).collect();
        expect(&top.join(" "), words).with_context(|| screen.clone())?;
        output.expect_exit(exit_code, &[])?;
        Ok(screen)
    })?;
    let tables = front_end.run(&["onepod", "status"])?;
    println!("{screen}\n{tables}");
    expect(&tables, &["STAGE"])?;
    ensure!(
        !screen.contains("STAGE") && screen.lines().count() <= MAX_LINES,
        "{screen}"
    );
    ensure!(
        screen.lines().all(|line| line.chars().count() <= MAX_COLUMNS),
        "{screen}"
    );
    Ok(screen)
}

fn expect_healthy(front_end: &Container) -> Result<String> {
    expect_screen(front_end, &["No problems found."], 0)
}

#[fault]
fn a_full_volume_comes_and_goes(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let uploads = bed.pod.path("var-tmp");
    namespaces::mount_memory(&uploads, "size=64m,mode=2777,gid=9869")?;
    let mut front_end = bed.start_services()?;
    back_up(&front_end)?;
    let facts = [
        "Last backup: ",
        "Backups: next in",
        "Standby: none",
        "Database: MariaDB",
    ];
    expect(&expect_healthy(&front_end)?, &facts)?;

    fill(&uploads)?;
    expect_screen(&front_end, &["/var/tmp is full"], EXIT_PROBLEMS)?;
    fs::remove_file(uploads.join(FILLER))?;
    expect_healthy(&front_end)?;
    front_end.stop()
}

#[fault]
fn a_frozen_oned_is_named(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_services()?;
    front_end.signal_service(&front_end.service("oned")?, Signal::STOP)?;
    expect_screen(
        &front_end,
        &["not ready", "oned: unready", "no answer"],
        EXIT_PROBLEMS,
    )
    .map(drop)
}

#[fault]
fn a_stopped_database_is_the_cause_and_oned_the_effect(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_services()?;
    bed.database.shut_down()?;
    let words = ["not ready", "opennebula-mariadb:3306: connection refused"];
    expect_screen(&front_end, &words, EXIT_PROBLEMS).map(drop)
}

#[fault]
fn a_service_that_crashes_shows_its_last_line(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_services()?;
    let onegate = front_end.service("onegate")?;
    front_end.run(&["sh", "-c", "echo ': [' >> /etc/one/onegate-server.conf"])?;
    front_end.signal_service(&onegate, Signal::KILL)?;
    expect_screen(
        &front_end,
        &["onegate: backoff", "its last line: "],
        EXIT_PROBLEMS,
    )?;
    front_end.stop()
}

#[fault]
fn a_warning_of_a_stage_is_a_problem(bed: &mut TestBed) -> Result<()> {
    bed.pod.set_config("oned: {MAX_CONNN: 20}")?;
    let mut front_end = bed.start_services()?;
    expect_screen(&front_end, &["stage render", "MAX_CONNN"], EXIT_PROBLEMS)?;
    front_end.stop()
}
