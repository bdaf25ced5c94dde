//! More log lines than anybody reads, and the few of an idle front-end.

use std::io::{BufRead as _, BufReader};

use support::container::Stdout;
use support::wait::{GiveUp, until_every};

use crate::TIMEOUT;
use crate::prelude::*;
use crate::services::add_units;

/// Several times what the pipes and onepod's buffer hold.
const UNREAD_LINES: u64 = 80_000;
/// A service that writes 10,000 lines a second, and their number into a file.
const NOISE: &str = r#"
[services.noise]
command = ["/usr/bin/perl", "/usr/local/bin/noise"]
readiness = { file = "/tmp/noise" }
"#;
const NOISE_PROGRAM: &str = r#"use Time::HiRes qw(time sleep);
$| = 0;
my ($n, $next) = (0, time);
while (1) {
    print "noise line ", $n++, "\n" for 1 .. 500;
    STDOUT->flush;
    open my $f, '>', '/tmp/noise.new' or die; print $f $n; close $f; rename '/tmp/noise.new', '/tmp/noise';
    $next += 0.05; my $left = $next - time; sleep $left if $left > 0;
}
"#;

/// Longer than two intervals between probes of a service that is not essential.
const IDLE: Duration = Duration::from_secs(40);
/// The path of onepod's probes of the Ruby servers.
const PROBE_PATH: &str = "/onepod-readiness";
/// oned's log lines about onepod's probe, until 7.0 and since 7.2.
const PROBE_CALLS: [&str; 2] = ["one.user.info invoked , -1\n", "one.user.info invoked -1\n"];
/// OneGate logs an error for a request without a token, and for an unknown path.
const ONEGATE_ERRORS: &str = "ERROR onegate";

/// What services log about onepod's own probes is in their files, and not in the container's output.
#[fault]
fn probes_are_not_in_the_output(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_services()?;
    let before = front_end.output().len();
    pause(IDLE);
    let output = front_end.output();
    let output = output.get(before..).unwrap_or_default();
    for word in [PROBE_PATH, ONEGATE_ERRORS].iter().chain(&PROBE_CALLS) {
        ensure!(
            !output.contains(word),
            "\"{}\" is in the output: {output}",
            word.trim()
        );
    }
    for (name, words) in [
        ("oneflow", &[PROBE_PATH][..]),
        ("onegate", &[PROBE_PATH]),
        ("oned", &PROBE_CALLS),
    ] {
        let file = bed.pod.path("log").join(format!("{name}.log"));
        let text = fs::read_to_string(&file).with_context(|| file.display().to_string())?;
        ensure!(
            words.iter().any(|word| text.contains(word)),
            "{name} logged no probe"
        );
    }
    front_end.stop()
}

/// Nobody reads the container's output while a service writes 10,000 lines a second: no service is blocked, the API answers,
/// and lost lines are counted.
#[fault]
fn stuck_reader_blocks_nothing(bed: &mut TestBed) -> Result<()> {
    bed.image.write("usr/local/bin/noise", NOISE_PROGRAM, 0o755)?;
    add_units(bed, NOISE)?;
    let mut front_end = Container::start(&bed.image, &mut bed.pod, Stdout::Pipe)?;
    let stdout = front_end.stdout().context("the output is not a pipe")?;
    front_end.wait_started()?;
    bed.create_data()?;
    let goal = lines_written(bed)? + UNREAD_LINES;
    until_every(
        Duration::from_millis(250),
        "the service's lines",
        TIMEOUT / 5,
        || {
            let works = bed.check_database().and_then(|()| front_end.expect_alive());
            works.map_err(|error| GiveUp(format!("{error:#}")))?;
            let written = lines_written(bed)?;
            ensure!(written >= goal, "{written} of {goal}");
            Ok(())
        },
    )?;
    let dropped = front_end.status()?["log_lines_dropped"]
        .as_u64()
        .unwrap_or_default();
    ensure!(dropped > 10_000, "only {dropped} lines were counted as lost");

    let reader = thread::spawn(move || {
        let mut noise = 0_u64;
        let mut losses = 0_u64;
        for line in BufReader::new(stdout).lines().map_while(Result::ok) {
            noise += u64::from(line.contains("noise line "));
            losses += u64::from(line.contains("lost") || line.contains("dropped"));
        }
        (noise, losses)
    });
    pause(Duration::from_secs(1));
    bed.check_data()?;
    front_end.stop()?;
    let (noise, losses) = reader.join().map_err(|_| anyhow!("the reader panicked"))?;
    ensure!(losses > 0, "no log line reports the loss");
    ensure!(
        noise < lines_written(bed)?,
        "nothing was lost, so the reader was not stuck"
    );
    Ok(())
}

fn lines_written(bed: &TestBed) -> Result<u64> {
    Ok(fs::read_to_string(bed.pod.path("tmp/noise"))?.trim().parse()?)
}
