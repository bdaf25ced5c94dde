//! A driver works while the front-end has to stop.

use support::relay;

use crate::prelude::*;

/// Has the schema that the image needs.
pub(crate) const SCHEMA: &str = "usr/lib/one/ruby/onedb/database_schema.rb";

/// A number of `enum LcmState`: a driver copies disks.
pub(crate) const PROLOG: u32 = 1;
/// The number of a virtual machine on which no driver works.
pub(crate) const RUNNING: u32 = 3;

/// The state of every virtual machine, as oned writes it: ACTIVE, and this state of its life cycle.
pub(crate) fn set_state(bed: &TestBed, lcm_state: u32) -> Result<()> {
    let statement = format!(
        "UPDATE opennebula.vm_pool SET state = 3, lcm_state = {lcm_state}, \
         short_body = REGEXP_REPLACE(REGEXP_REPLACE(short_body, '<STATE>[0-9]+<', '<STATE>3<'), '<LCM_STATE>[0-9]+<', '<LCM_STATE>{lcm_state}<'), \
         body = REGEXP_REPLACE(REGEXP_REPLACE(body, '<STATE>[0-9]+<', '<STATE>3<'), '<LCM_STATE>[0-9]+<', '<LCM_STATE>{lcm_state}<')"
    );
    bed.query(&statement).map(drop)
}

/// A command waits only briefly for PID 1 to update the status, which a timer does otherwise.
const STATUS_TIMEOUT: Duration = Duration::from_secs(20);

/// Changes are refused. The command, the page and the metrics say so, with this cause and the way out.
pub(crate) fn expect_quiesced(bed: &TestBed, front_end: &Container, cause: &str) -> Result<()> {
    ensure!(bed.check_writable().is_err(), "changes are accepted");
    until("the cause in the status", STATUS_TIMEOUT, || {
        let shown = front_end.run(&["onepod", "status"])?;
        let words: Vec<_> = shown.split_whitespace().collect();
        for text in [
            words.join(" "),
            front_end.status()?["quiesced"]["message"].to_string(),
        ] {
            ensure!(text.contains(cause), "no {cause:?}: {text}");
            ensure!(text.contains("onepod resume"), "no `onepod resume`: {text}");
        }
        let metrics = front_end.get("/metrics")?.success()?;
        expect(&metrics, &["\nonepod_quiesced 1\n"])
    })
}

/// An upgrade does not replace the pod. Changes are accepted again: at once, after the time to hold, or with the hook of a rollback. That
/// hook does not end what an administrator has begun.
#[fault]
fn abandoned_upgrade_accepts_changes_again(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_with_data()?;
    let original = bed.image.read(SCHEMA)?;
    let hook = |line: &str, hold: &str| {
        bed.image.write(SCHEMA, &original.replace("'7.", line), 0o644)?;
        let command = ["onepod", "quiesce", "--before-upgrade"];
        front_end
            .exec(&[("ONEPOD_QUIESCE_HOLD", hold)], &command)?
            .success()
    };
    let upgrade = |hold| hook("'8.", hold);
    let rollback = || hook("'7.", "0");
    let expect_resumed = || {
        bed.check_writable()?;
        until("a status without the cause", STATUS_TIMEOUT, || {
            let quiesced = &front_end.status()?["quiesced"];
            ensure!(quiesced.is_null(), "{quiesced}");
            Ok(())
        })
    };
    upgrade("0")?;
    expect_resumed()?;

    upgrade("3600")?;
    expect_quiesced(bed, &front_end, "an upgrade")?;
    rollback()?;
    expect_resumed()?;

    upgrade("3600")?;
    upgrade("3")?;
    until("changes are accepted", Duration::from_secs(20), expect_resumed)?;

    front_end.run(&["onepod", "quiesce"])?;
    upgrade("0")?;
    rollback()?;
    expect_quiesced(bed, &front_end, "`onepod quiesce`")?;
    let polls = front_end.output().matches("one.zone.info invoked").count();
    ensure!(polls == 0, "the log has {polls} polls of the zone");
    Ok(())
}

/// As through a Service whose pod is briefly not ready.
#[fault]
fn upgrade_hook_retries_refused_connections(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_with_data()?;
    let newer = bed.image.read(SCHEMA)?.replace("'7.", "'8.");
    bed.image.write(SCHEMA, &newer, 0o644)?;
    let api = relay::refusing_every_other(([127, 0, 0, 1], 2633).into())?;
    let api = format!("--api=http://{api}/RPC2");
    let hook = ["onepod", "quiesce", "--before-upgrade", "--hold=3600", &api];
    expect(&front_end.run(&hook)?, &["refuses changes"])?;
    expect_quiesced(bed, &front_end, "an upgrade")
}

/// A virtual machine stays in PROLOG: the command names it, and OpenNebula accepts changes again. Once it runs, changes are refused
/// until the next start, or until somebody ends it.
#[fault]
fn operations_end_before_a_stop(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    set_state(bed, PROLOG)?;
    let output = front_end.exec(&[], &["onepod", "quiesce", "--timeout", "1"])?;
    output.expect_error(1, &["VM 0 (PROLOG)"])?;
    bed.check_writable()?;

    set_state(bed, RUNNING)?;
    let quiesce = ["onepod", "quiesce"];
    front_end.run(&quiesce)?;
    let refusal = bed.check_writable().err().context("changes are not refused")?;
    expect(&refusal.to_string(), &["zone disabled"])?;
    bed.call("one.hostpool.info", &[])?;
    front_end.run(&["onepod", "resume"])?;
    bed.check_writable()?;
    front_end.run(&quiesce)?;
    front_end.stop()?;
    bed.start_in_new_pod()?.stop()
}

/// Before an upgrade, the new image asks the running OpenNebula: it refuses to go back to an older schema, and does nothing if the schema
/// stays the same or if OpenNebula does not run.
#[fault]
fn older_image_is_refused_before_the_upgrade(bed: &mut TestBed) -> Result<()> {
    struct Case {
        line: &'static str,
        code: i32,
        expected: &'static str,
        is_quiesced: bool,
    }
    let mut front_end = bed.start_with_data()?;
    let original = bed.image.read(SCHEMA)?;
    let cases = [
        Case {
            line: "'7.",
            code: 0,
            expected: "no migration is needed",
            is_quiesced: false,
        },
        Case {
            line: "'6.",
            code: 1,
            expected: "cannot be downgraded",
            is_quiesced: false,
        },
        Case {
            line: "'8.",
            code: 0,
            expected: "refuses changes",
            is_quiesced: true,
        },
    ];
    for Case {
        line,
        code,
        expected,
        is_quiesced,
    } in cases
    {
        bed.image.write(SCHEMA, &original.replace("'7.", line), 0o644)?;
        let output = front_end.exec(&[], &["onepod", "quiesce", "--before-upgrade"])?;
        output.expect_exit(code, &[expected]).context(line)?;
        ensure!(bed.check_writable().is_err() == is_quiesced, "{line}");
    }
    bed.image.write(SCHEMA, &original, 0o644)?;
    front_end.stop()
}

/// After an upgrade, a hypervisor that cannot get the new drivers stays in the status, and is logged only once.
#[fault]
fn hosts_without_the_new_drivers_are_named(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    crate::drivers::wait_for_hosts(bed)?;
    for _ in 0..2 {
        front_end.run_timer("sync-hosts")?.success()?;
    }
    expect(
        &front_end.run(&["onepod", "status"])?,
        &["Host 0 fails the check ssh"],
    )?;
    front_end.stop()?;
    ensure!(front_end.output().matches("fails the check ssh").count() == 1);
    Ok(())
}
