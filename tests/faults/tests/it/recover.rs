//! What is lost when oned ends: the results of its drivers, and with OpenNebula's own Raft also confirmed changes.

use support::opennebula::new_host;

use crate::advice::PLUGIN;
use crate::prelude::*;
use crate::purge::add_history;
use crate::quiesce::{PROLOG, RUNNING, set_state};

fn wait_for_sample(front_end: &Container, sample: &str) -> Result<()> {
    until("the metric", Duration::from_secs(10), || {
        expect(&front_end.get("/metrics")?.success()?, &[sample])
    })
}

/// A front-end is killed while a driver copies the disks of a virtual machine. The next one names it and the command that continues it, but
/// no operation that began later.
#[fault]
fn interrupted_operations_are_named(bed: &mut TestBed) -> Result<()> {
    let mut killed = bed.start_with_data()?;
    // Without a history, which every deployed machine has, oned crashes at the retry.
    add_history(bed, 0)?;
    set_state(bed, PROLOG)?;
    killed.kill()?;

    let mut front_end = bed.start_again()?;
    wait_for_sample(&front_end, "onepod_interrupted_operations{object=\"VM\"} 1\n")?;
    front_end.wait_output("`onepod recover` shows how to continue")?;

    allocate_vm(&bed.session(), "NAME = \"later\"")?;
    set_state(bed, PROLOG)?;
    let list = || front_end.run(&["onepod", "recover"]);
    let output = list()?;
    ensure!(
        output.contains("onevm recover --retry 0"),
        "no `onevm recover --retry 0`: {output}"
    );
    ensure!(!output.contains("VM 1"), "unexpected `VM 1`: {output}");
    let through_plugin = |command| front_end.exec(&PLUGIN, command)?.success();
    expect(
        &through_plugin(&["onepod", "recover"])?,
        &["  kubectl opennebula --namespace=a onevm recover --retry 0  "],
    )?;
    expect(
        &through_plugin(&["onepod", "recover", "--json"])?,
        &[r#""command":"onevm recover --retry 0""#],
    )?;
    expect(
        &through_plugin(&["onepod", "logs", "onepod"])?,
        &["`onepod recover` shows how"],
    )?;
    front_end.run(&["onevm", "recover", "--retry", "0"])?;
    until("the end of the operation", Duration::from_secs(10), || {
        expect(&list()?, &["Nothing to recover"])
    })?;
    front_end.stop()
}

/// A number of `enum LcmState`.
const UNKNOWN: u32 = 16;

/// Lets the host of VM 0 fail in a cloud that has the vendor's hook for that. With real packages, returns while the hook waits.
fn fail_host(bed: &TestBed, front_end: &Container) -> Result<()> {
    let is_real = bed.has_real_packages_for("a run of the hook for failed hosts");
    if is_real {
        let hook = "NAME = move\nTYPE = state\nRESOURCE = HOST\nSTATE = ERROR\nCOMMAND = ft/host_error.rb\n\
                    ARGUMENTS = \"$TEMPLATE -m -p 9\"\nARGUMENTS_STDIN = yes";
        bed.call("one.hook.allocate", &[Text(hook)])?;
        // The hook manager loads all hooks before it is ready.
        front_end.run(&["onepod", "restart", "onehem"])?;
    } else {
        bed.query(
            "INSERT INTO opennebula.hook_pool (oid, body) VALUES (0, '<HOOK><ID>0</ID><TEMPLATE><COMMAND>ft/host_error.rb</COMMAND>\
             <RESOURCE>HOST</RESOURCE><STATE>ERROR</STATE></TEMPLATE></HOOK>')",
        )?;
    }
    // No ssh server listens there in the test's network.
    bed.call("one.host.allocate", &new_host("127.0.0.2"))?;
    if is_real {
        until("the hook", Duration::from_secs(30), || {
            front_end.run(&["grep", "Sleeping", "/var/log/one/host_error.log"])
        })?;
    }
    add_history(bed, 0)?;
    bed.query(
        "UPDATE opennebula.host_pool SET state = 3, body = REGEXP_REPLACE(REGEXP_REPLACE(body, '<STATE>[0-9]+<', '<STATE>3<'), \
         '<VMS></VMS>|<VMS/>', '<VMS><ID>0</ID></VMS>')",
    )?;
    set_state(bed, UNKNOWN)
}

#[fault]
fn guests_that_a_hook_has_not_moved_are_named(bed: &mut TestBed) -> Result<()> {
    let mut killed = bed.start_with_data()?;
    allocate_vm(&bed.session(), "NAME = \"on no failed host\"")?;
    fail_host(bed, &killed)?;
    killed.kill()?;

    let front_end = bed.start_again()?;
    wait_for_sample(&front_end, "onepod_interrupted_operations{object=\"VM\"} 1\n")?;
    let status = front_end.run(&["onepod", "status"])?;
    let top = status.split("\n\n").next().unwrap_or_default();
    expect(top, &["1 virtual machine was not moved", "VM 0 (UNKNOWN)"])?;
    expect(&front_end.run(&["onepod", "recover"])?, &["onevm resched 0"])?;
    set_state(bed, RUNNING)?;
    expect(&front_end.run(&["onepod", "recover"])?, &["Nothing to recover"])
}

/// An administrator has configured a server of OpenNebula's own Raft. Of its log, one change was not applied before the last one.
#[fault]
fn lost_changes_of_raft_are_counted(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let records = (1001..=1004).map(|index| format!("({index}, 1, '', 0, {index}, {})", index % 2));
    let records: Vec<String> = records.collect();
    bed.query(&format!(
        "INSERT INTO opennebula.logdb (log_index, term, sqlcmd, timestamp, fed_index, applied) VALUES {}",
        records.join(", ")
    ))?;
    bed.pod.set_config("oned: {FEDERATION/SERVER_ID: 0}\n")?;
    let mut front_end = bed.start()?;
    front_end.wait_output("OpenNebula's Raft can lose changes")?;
    wait_for_sample(&front_end, "onepod_raft_skipped_records 1\n")?;
    front_end.stop()
}
