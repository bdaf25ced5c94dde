//! The first ten lines of `onepod status`, with default settings.

use crate::prelude::*;

mod faults;
mod terminal;

const TIMEOUT: Duration = Duration::from_mins(1);

fn wait_for_summary(front_end: &Container, parts: &[&str]) -> Result<String> {
    until("the summary", TIMEOUT, || {
        let status = front_end.run(&["onepod", "status"])?;
        let top: Vec<_> = status.lines().take(10).collect();
        expect(&top.join("\n"), parts)?;
        Ok(status)
    })
}

#[fault]
fn status_summary_counts_on_request_and_not_while_oned_hangs(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_services()?;
    let vm = allocate_vm(&bed.session(), "NAME = private-name")?;
    let inventory = &front_end.status()?["inventory"];
    ensure!(inventory["is_reading"] == false, "{inventory}");
    ensure!(inventory["read_at"].is_null(), "{inventory}");
    let status = wait_for_summary(
        &front_end,
        &[
            "Hosts: none",
            "VMs: 1 off",
            "Last backup: none",
            "Free space: data",
        ],
    )?;
    println!("{status}");
    ensure!(!front_end.status()?.to_string().contains("private-name"));

    bed.call("one.vm.action", &[Text("terminate-hard"), Int(vm)])?;
    wait_for_summary(&front_end, &["VMs: none"])?;

    let oned = front_end.service("oned")?;
    front_end.signal_service(&oned, Signal::STOP)?;
    let status = wait_for_summary(&front_end, &["`onepod logs oned`", "VMs: unknown"])?;
    front_end.signal_service(&oned, Signal::CONT)?;
    println!("{status}");
    ensure!(!status.contains("No problems"), "{status}");
    wait_for_summary(&front_end, &["VMs: none"])?;
    front_end.stop()
}
