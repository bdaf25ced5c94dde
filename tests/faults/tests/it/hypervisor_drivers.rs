//! `OPENNEBULA_HYPERVISOR_DRIVERS`.

use std::fs;

use anyhow::{Result, ensure};
use support::opennebula::Value::{Int, Text};
use support::testbed::TestBed;

use crate::backup::restart;
use crate::fault;

const SETTING: &str = "OPENNEBULA_HYPERVISOR_DRIVERS";

fn loaded(bed: &TestBed) -> Result<Vec<&'static str>> {
    let log = fs::read_to_string(bed.pod.path("log/oned.log"))?;
    let is_loaded = |name: &&str| log.contains(&format!("Loading driver: {name}"));
    Ok(["kvm", "qemu", "lxc"].into_iter().filter(is_loaded).collect())
}

#[fault]
fn only_selected_start(bed: &mut TestBed) -> Result<()> {
    bed.pod.set(SETTING, "kvm,xen");
    bed.expect_refusal(64, &[SETTING, "xen", "kvm, qemu, lxc"])?;

    bed.pod.set(SETTING, "kvm");
    let mut front_end = bed.start_with_data()?;
    ensure!(loaded(bed)? == ["kvm"]);
    let monitord = fs::read_to_string(bed.pod.path("etc/monitord.conf"))?;
    ensure!(
        monitord.contains("90 kvm") && !monitord.contains("90 lxc"),
        "{monitord}"
    );
    // Nothing monitors it.
    bed.call(
        "one.host.allocate",
        &[Text("box"), Text("dummy"), Text("lxc"), Int(-1)],
    )?;
    front_end.wait_output("box (lxc): add it to")?;
    let mut front_end = restart(bed, front_end)?;
    front_end.wait_output("box (lxc): add it to")?;

    bed.pod.environment.remove(SETTING);
    let _front_end = restart(bed, front_end)?;
    ensure!(loaded(bed)? == ["kvm", "qemu", "lxc"]);
    Ok(())
}
