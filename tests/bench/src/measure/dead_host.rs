//! How long the guests of a dead host are away, with the loop and with the vendor's hook.

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use support::fencing::{self, SHARED, Site, expect_moved, start_guest};
use support::hypervisors::address;
use support::opennebula::Value::Text;
use support::wait::until_every;

use super::Bench;
use super::front_end::{Args, FrontEnd, Setup, figure};
use super::pair::{Turns, take_turns};
use crate::table::{Line, Table, print};

const SILENCE_SECONDS: u32 = 60;
const GUESTS: usize = 4;
const TASK: &str = "dead-host";

const VENDOR_HOOK: &str = "NAME=vendor TYPE=state RESOURCE=HOST STATE=ERROR COMMAND=ft/host_error.rb ARGUMENTS=\"$TEMPLATE -m\" ARGUMENTS_STDIN=yes";

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the dead host, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = take_turns(TASK, rootfs, bench, &[TASK], 1)?;
    let line = |(label, setup): (&str, Setup)| Line::of_sample(label, figures.get(&setup.figure_name(TASK)));
    Ok(vec![Table {
        title: "Beside the vendor's hook: a dead host's guests run elsewhere".to_owned(),
        method: format!(
            "Real OpenNebula in the image, three hosts with QEMU and a shared folder, and `ipmi_sim`; one run. From the cut of a host's cable \
             until its {GUESTS} guests are RUNNING on the others. Both sides have the guide's `MAX_ACTIONS_PER_HOST`, and rare probes of the hosts' load and the guests' states."
        ),
        unit: "s",
        goal: Some(format!("≤ {} s", SILENCE_SECONDS + 30)),
        lines: [
            ("`host_error.rb` with its defaults", Setup::Plain),
            ("onepod with a silence of 60 s", Setup::Onepod),
        ]
        .map(line)
        .into(),
    }])
}

/// Runs in the namespaces of one setup, and records its figure.
pub(crate) fn run(args: &Args) -> Result<()> {
    let turns = Turns::connect(args)?;
    let FrontEnd { mut bed } = FrontEnd::new(args)?;
    let has_hook = args.setup == Setup::Plain;
    if !has_hook {
        fencing::enable(&mut bed, SILENCE_SECONDS)?;
    }
    let (site, front_end) = Site::start(&mut bed, 32 + u8::from(has_hook))?;
    fs::write(site.bmc("dedicated"), "")?;
    if has_hook {
        let script = format!(
            "#!/bin/sh\nexec ipmitool -I lanplus -L OPERATOR -H {} -U fence -P bmc-password chassis power off\n",
            address(site.hosts.network, 21)
        );
        fs::write(bed.pod.volume().join("remotes/hooks/ft/fence_host.sh"), script)?;
        bed.call("one.hook.allocate", &[Text(VENDOR_HOOK)])?;
        front_end.run(&["onepod", "restart", "onehem"])?;
    }
    let guests = (0..GUESTS)
        .map(|_| start_guest(&bed, SHARED, ""))
        .collect::<Result<Vec<_>>>()?;
    turns.serve(|task| {
        let start = Instant::now();
        site.cut_off()?;
        until_every(
            Duration::from_millis(250),
            "the guests",
            Duration::from_mins(20),
            || expect_moved(&bed, &guests),
        )?;
        figure(&args.setup.figure_name(task), start.elapsed().as_secs_f64());
        ensure!(site.bmc("off").exists(), "the host has power");
        Ok(())
    })
}
