//! What the guards add to the start of a tenant's guests on libvirt.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use support::container::Container;
use support::hypervisors::{GUEST, Hosts};
use support::opennebula::Value::{Bool, Int, Text};
use support::opennebula::{call, new_user, text};
use support::testbed::TestBed;
use support::wait::{GiveUp, until_every};

use super::Bench;
use super::front_end::{Args, FrontEnd, Setup, figure};
use super::pair::{Turns, take_turns};
use crate::table::{Table, print};

const ROUNDS: usize = 3;
/// The numbers of guests. A single one varies more, so each round repeats it.
const TASKS: [&str; 4] = ["1", "1", "1", "20"];
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const TIMEOUT: Duration = Duration::from_mins(10);
const TENANT: &str = "tenant:tenant";
const NETWORK: u8 = 30;
const AGENT: &str = "/tmp/agent";

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the start of guests, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = take_turns("boot", rootfs, bench, &TASKS, ROUNDS)?;
    let table = |task, guests, method| Table {
        title: format!("Beside plain oned: a tenant starts {guests} on libvirt"),
        method,
        unit: "s",
        goal: Some("≤ 1 ×".to_owned()),
        lines: Setup::lines(&figures, task),
    };
    let method = format!(
        "Real OpenNebula; median of {} runs in turn. From `one.vm.allocate` until RUNNING, with `one.vm.deploy` in place of the scheduler. \
         The guest has a small qcow2 disk and a context, on the driver `local`. Its host has QEMU without KVM, and shares the cores.",
        3 * ROUNDS
    );
    Ok(vec![
        table("1", "1 guest", method),
        table(
            "20",
            "20 guests",
            format!("The same until the last one runs; median of {ROUNDS} runs in turn."),
        ),
    ])
}

/// Runs in the namespaces of one setup, and records figures.
pub(crate) fn serve(args: &Args) -> Result<()> {
    let turns = Turns::connect(args)?;
    let FrontEnd { mut bed } = FrontEnd::new(args)?;
    let (_hosts, _container) = start_side(&mut bed, args.setup, NETWORK)?;
    bed.call("one.user.allocate", &new_user("tenant", "tenant"))?;
    turns.serve(|task| {
        let start = Instant::now();
        let ids = (0..task.parse::<u32>()?)
            .map(|_| deploy(&bed))
            .collect::<Result<Vec<_>>>()?;
        wait_for_all(&bed, &ids, "<LCM_STATE>3<")?;
        figure(&args.setup.figure_name(task), start.elapsed().as_secs_f64());
        for id in &ids {
            call(TENANT, "one.vm.action", &[Text("terminate-hard"), Int(*id)])?;
        }
        wait_for_all(&bed, &ids, "<STATE>6<")
    })
}

/// Starts a front-end with one host. Plain oned gets the network after `network`.
pub(super) fn start_side(bed: &mut TestBed, setup: Setup, network: u8) -> Result<(Hosts, Container)> {
    let is_plain = setup == Setup::Plain;
    let (hosts, mut container) = Hosts::with_front_end(bed, network + u8::from(is_plain))?;
    if is_plain {
        container.stop()?;
        bed.image.remove_preloads()?;
        bed.pod.set("SSH_AUTH_SOCK", AGENT);
        container = bed.start_plain_oned()?;
        container.run(&[
            "sh",
            "-ec",
            &format!("ssh-agent -a {AGENT}; ssh-add; /usr/sbin/sshd -f /run/onepod/sshd_config"),
        ])?;
    }
    Ok((hosts, container))
}

fn deploy(bed: &TestBed) -> Result<i64> {
    let template = format!("{GUEST} DISK = [IMAGE_ID = 0] CONTEXT = [NETWORK = YES]");
    let id = call(TENANT, "one.vm.allocate", &[Text(&template), Bool(true)])?.parse()?;
    bed.call("one.vm.deploy", &[Int(id), Int(0), Bool(false), Int(0)])?;
    Ok(id)
}

pub(super) fn wait_for_all(bed: &TestBed, ids: &[i64], state: &str) -> Result<()> {
    ids.iter().try_for_each(|id| {
        until_every(POLL_INTERVAL, state, TIMEOUT, || {
            let vm = bed.call("one.vm.info", &[Int(*id)])?;
            ensure!(!vm.contains("<ERROR>"), GiveUp(text(&vm, "ERROR").to_owned()));
            support::text::expect(&vm, &[state])
        })
    })
}
