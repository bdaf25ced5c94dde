//! The readiness that Helm sees while two front-ends are replaced.

use support::pod::Pod;

use crate::lease::{start_standby, wait_standby};
use crate::pods::add_second;
use crate::prelude::*;

const TIMEOUT: Duration = Duration::from_mins(2);

/// oned waits in a pod that has the file `/tmp/wait`, and fails in one that has `/tmp/fail`.
const ONED: &str = r#"#!/bin/bash
[[ -e /tmp/fail ]] && exit 1
while [[ -e /tmp/wait ]]; do sleep 0.1; done
exec -a oned "$0.image" "$@"
"#;

fn prepare(bed: &mut TestBed) -> Result<Pod> {
    bed.pod.set("STATEFULSET_REVISION", "first");
    bed.pod.set("STATEFULSET_UPDATED_FIRST", "second-0");
    let second = add_second(bed)?;
    bed.start_with_data()?.stop()?;
    bed.image.replace_program("usr/bin/oned", ONED)?;
    Ok(second)
}

fn wait_for_renewals(bed: &TestBed, count: u64) -> Result<()> {
    let read = || {
        Ok::<u64, anyhow::Error>(
            bed.query("SELECT beat % 1000 FROM opennebula.onepod_lease")?
                .parse()?,
        )
    };
    let wanted = read()? + count;
    until("renewals", TIMEOUT, || {
        ensure!(read()? >= wanted);
        Ok(())
    })
}

#[fault]
fn a_new_standby_waits_until_its_revision_has_served(bed: &mut TestBed) -> Result<()> {
    let mut second = prepare(bed)?;
    fs::write(bed.pod.path("tmp/wait"), "")?;
    let mut active = bed.start()?;
    active.wait_unready(&["oned"])?;
    ensure!(
        active.get("/readyz?standbyok")?.status == 503,
        "it is ready without oned"
    );

    second.set("STATEFULSET_REVISION", "repair");
    start_standby(bed, &mut second)?.stop()?;

    second.set("STATEFULSET_REVISION", "first");
    let mut standby = bed.start_other(&mut second)?;
    standby.wait_unready(&["is active"])?;
    wait_for_renewals(bed, 3)?;
    let answer = standby.get("/readyz?standbyok")?;
    ensure!(
        answer.status == 503 && answer.body.starts_with("standby\n"),
        "{answer:?}"
    );
    fs::remove_file(bed.pod.path("tmp/wait"))?;
    wait_standby(&mut standby)?;
    bed.check_data()
}

#[fault]
fn only_the_pod_that_is_updated_first_exits_after_a_failed_start(bed: &mut TestBed) -> Result<()> {
    const REPEATED: &str = "is repeated in this container";
    let mut second = prepare(bed)?;
    for pod in [&bed.pod, &second] {
        fs::write(pod.path("tmp/fail"), "")?;
    }
    let mut updated_first = bed.start_other(&mut second)?;
    ensure!(updated_first.wait()? == 1, "{}", updated_first.output());
    second.expect_message(&["oned"])?;

    let mut front_end = bed.start()?;
    front_end.wait_output(REPEATED)?;
    fs::remove_file(bed.pod.path("tmp/fail"))?;
    front_end.wait_started()?;
    bed.check_data()?;
    front_end.stop()
}
