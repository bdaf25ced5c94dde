//! The clock of the machine jumps.

use std::time::Instant;

use support::clock;

use crate::prelude::*;
use crate::services::add_units;

/// Timers that append a line each time: one with an interval, one with a time of day.
const TIMERS: &str = r#"
[timers.test-interval]
command = ["/usr/bin/perl", "-e", "open F, '>>', '/tmp/interval'; print F \"x\\n\""]
schedule = { every_seconds = 2 }

[timers.test-daily]
command = ["/usr/bin/perl", "-e", "open F, '>>', '/tmp/daily'; print F \"x\\n\""]
schedule = { cron = "DAILY" }
"#;
/// Only ends a hung wait. A unit test of the supervisor checks that a jump is noticed within a minute.
const JUMP_TIMEOUT: Duration = Duration::from_secs(75);
const DAY: i64 = 24 * 3600;
/// A service that is killed so that onepod writes a log line.
const KILLED: &str = "guacd";

/// The clock jumps a day forward, then two days back: the pod stays ready, no service is restarted, and timers neither run in a
/// burst nor stop.
#[fault]
fn clock_jumps_disturb_nothing(bed: &mut TestBed) -> Result<()> {
    let file = ("FAKETIME_TIMESTAMP_FILE", "/tmp/faketime");
    clock::replace(&bed.image, &mut bed.pod, file)?;
    bed.pod.set("FAKETIME_NO_CACHE", "1");
    let timers = TIMERS.replace("DAILY", &date(&["--utc", "--date=12 hours", "+%-M %-H * * *"])?);
    add_units(bed, &timers)?;
    set_clock(bed, 0)?;
    let mut front_end = bed.start_with_data()?;
    let before = front_end.services()?;
    expect_interval_timer(bed)?;

    set_clock(bed, DAY)?;
    expect_clock(&front_end, DAY)?;
    expect_interval_timer(bed).context("after a day forward")?;
    until("the daily timer after a day forward", JUMP_TIMEOUT, || {
        ensure!(lines(bed, "daily") > 0, "it has not run");
        Ok(())
    })?;
    front_end.wait_ready()?;
    bed.check_data()?;

    set_clock(bed, -DAY)?;
    expect_clock(&front_end, -DAY)?;
    expect_interval_timer(bed).context("after two days back")?;
    front_end.wait_ready()?;
    front_end.expect_alive()?;
    let runs = lines(bed, "daily");
    ensure!(runs == 1, "the daily timer ran {runs} times");
    for service in before.iter().filter(|service| service.name != KILLED) {
        ensure!(
            service.restarts == 0,
            "{} was restarted at the start",
            service.name
        );
        front_end.expect_not_restarted(service)?;
    }
    bed.check_data()?;
    front_end.stop()
}

/// Sets the difference between onepod's clock and the true time, in seconds.
fn set_clock(bed: &TestBed, seconds: i64) -> Result<()> {
    let folder = bed.pod.path("tmp");
    fs::write(folder.join("faketime.new"), format!("{seconds:+}\n"))?;
    fs::rename(folder.join("faketime.new"), folder.join("faketime"))?;
    Ok(())
}

/// Kills a service, and fails unless onepod's log line about it has the date of its changed clock.
fn expect_clock(front_end: &Container, seconds: i64) -> Result<()> {
    let service = front_end.service(KILLED)?;
    front_end.signal_service(&service, Signal::KILL)?;
    front_end.wait_restarted(&service)?;
    let now = date(&["+%s"])?.parse::<i64>()? + seconds;
    let expected = date(&["--utc", &format!("--date=@{now}"), "+%Y-%m-%d"])?;
    until("the log line", JUMP_TIMEOUT, || {
        let output = front_end.output();
        let line = output
            .lines()
            .rfind(|line| line.contains(&format!("{KILLED}: ready after")));
        let line = line.context("no log line about the restarted service")?;
        ensure!(
            line.starts_with(&expected),
            "onepod's clock is not at {expected}: {line}"
        );
        Ok(())
    })
}

/// The timer with an interval of 2 s runs, and not in a burst.
fn expect_interval_timer(bed: &TestBed) -> Result<()> {
    let began = Instant::now();
    let before = lines(bed, "interval");
    let runs = until("three runs of the timer", JUMP_TIMEOUT, || {
        let runs = lines(bed, "interval") - before;
        ensure!(runs >= 3, "it ran {runs} times");
        Ok(u64::try_from(runs)?)
    })?;
    let seconds = began.elapsed().as_secs();
    ensure!(runs <= seconds + 2, "the timer ran {runs} times in {seconds} s");
    Ok(())
}

fn lines(bed: &TestBed, file: &str) -> usize {
    fs::read_to_string(bed.pod.path("tmp").join(file)).map_or(0, |text| text.lines().count())
}

fn date(arguments: &[&str]) -> Result<String> {
    Ok(process::run(Command::new("date").args(arguments))?
        .trim()
        .to_owned())
}
