//! What it costs that a transfer deletes a disk only after its copy is complete.

use std::time::Instant;

use anyhow::Result;
use support::hypervisors::GUEST;
use support::opennebula::Value::{Bool, Int, Text};

use super::Bench;
use super::boot::{start_side, wait_for_all};
use super::front_end::{Args, FrontEnd, Setup, figure};
use super::pair::{Turns, take_turns};
use crate::table::{Table, print};

const TASK: &str = "undeploy";
const ROUNDS: usize = 5;
const DISK_MEBIBYTES: u32 = 2048;
const NETWORK: u8 = 34;

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the undeployment, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = take_turns(TASK, rootfs, bench, &[TASK], ROUNDS)?;
    Ok(vec![Table {
        title: "Beside plain oned: undeploy and resume 2 GiB".to_owned(),
        method: format!(
            "Real OpenNebula; median of {ROUNDS} runs in turn. From `undeploy-hard` until RUNNING, with `one.vm.deploy` in place of the \
             scheduler. The disk has random data, on the driver `local`. The host shares the cores, and the front-end's volume is in memory."
        ),
        unit: "s",
        goal: Some("≤ 1.05 ×".to_owned()),
        lines: Setup::lines(&figures, TASK),
    }])
}

/// Runs in the namespaces of one setup, and records figures.
pub(crate) fn serve(args: &Args) -> Result<()> {
    let turns = Turns::connect(args)?;
    let FrontEnd { mut bed } = FrontEnd::new(args)?;
    let (hosts, _container) = start_side(&mut bed, args.setup, NETWORK)?;
    let template =
        format!("{GUEST} DISK = [TYPE = fs, SIZE = {DISK_MEBIBYTES}, FORMAT = raw, DEV_PREFIX = vd]");
    bed.call("one.vm.allocate", &[Text(&template), Bool(true)])?;
    let deploy = || {
        bed.call("one.vm.deploy", &[Int(0), Int(0), Bool(false), Int(0)])?;
        wait_for_all(&bed, &[0], "<LCM_STATE>3<")
    };
    deploy()?;
    hosts.first.run(&format!(
        "dd if=/dev/urandom of=/var/lib/one/datastores/0/0/disk.0 bs=1M count={DISK_MEBIBYTES} iflag=fullblock conv=notrunc,fsync"
    ))?;
    turns.serve(|task| {
        let start = Instant::now();
        bed.call("one.vm.action", &[Text("undeploy-hard"), Int(0)])?;
        wait_for_all(&bed, &[0], "<STATE>9<")?;
        deploy()?;
        figure(&args.setup.figure_name(task), start.elapsed().as_secs_f64());
        Ok(())
    })
}
