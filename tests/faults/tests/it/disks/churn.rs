//! After thousands of virtual machines have come and gone, the volume and PID 1 are about as large as before.

use super::*;
use crate::fault_within;
use crate::purge::{days_ago, purge};

const MACHINES: usize = 2000;

/// One of this many machines runs on the dummy host. The others end on hold, which starts no drivers but leaves a folder too.
const DEPLOY_ONE_IN: usize = 10;

fn with_25_minutes<T: Copy>(test: T, body: impl FnOnce(&mut TestBed) -> Result<()>) -> Result<()> {
    fault_within(Duration::from_mins(25), test, body)
}

/// KiB and inodes of the volume, and KiB of anonymous memory and open files of PID 1.
fn sizes(front_end: &Container) -> Result<Vec<u64>> {
    let script = "du -sk .; du -s --inodes .; grep RssAnon /proc/1/status; ls /proc/1/fd | wc -l";
    let output = front_end.run(&["sh", "-ec", script])?;
    let sizes: Vec<_> = output
        .split_whitespace()
        .filter_map(|word| word.parse().ok())
        .collect();
    ensure!(sizes.len() == 4, "{output}");
    Ok(sizes)
}

#[fault(with_25_minutes)]
fn purged_machines_leave_nothing(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the folders of virtual machines") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_PURGE_AFTER_DAYS", "1");
    bed.pod.set("ONEPOD_PURGE_SCHEDULE", support::schedule::distant());
    let front_end = start_with_host(bed)?;
    let template = "CONTEXT = [PURPOSE = churn]";
    let survivor = run_vm(bed, template)?;
    let first = sizes(&front_end)?;
    for number in 0..MACHINES {
        let id = if number % DEPLOY_ONE_IN == 0 {
            run_vm(bed, template)?
        } else {
            allocate_vm(&bed.session(), template)?
        };
        bed.call("one.vm.action", &[Text("terminate-hard"), Int(id)])?;
    }
    until("the end of all machines", TIMEOUT, || {
        ensure!(bed.query("SELECT COUNT(*) FROM opennebula.vm_pool WHERE state <> 6")? == "1");
        Ok(())
    })?;
    let peak = sizes(&front_end)?;
    let aged = ["body", "short_body"].map(|column| {
        format!(
            "{column} = REGEXP_REPLACE({column}, '<ETIME>[0-9]+<', CONCAT('<ETIME>', {}, '<'))",
            days_ago(2)
        )
    });
    bed.query(&format!(
        "UPDATE opennebula.vm_pool SET {} WHERE state = 6",
        aged.join(", ")
    ))?;
    purge(&front_end)?;
    let last = sizes(&front_end)?;
    println!(
        "volume KiB, inodes, PID 1 KiB, open files: first {first:?}, before the purge {peak:?}, last {last:?}"
    );
    for ((first, last), margin) in first.into_iter().zip(last).zip([256, 20, 4096, 20]) {
        ensure!(last <= first + margin, "{first} has grown to {last}");
    }
    ensure!(
        bed.pod
            .volume()
            .join(format!("vms/{survivor}/context.sh"))
            .exists()
    );
    Ok(())
}
