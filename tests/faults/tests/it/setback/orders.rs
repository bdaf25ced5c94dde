//! Orders from before the backup wait after a restore, with the real oned and OneFlow on dummy drivers.

use std::time::UNIX_EPOCH;

use serde_json::{Value, json};
use support::opennebula::text;

use super::{EXAMINATION_TIMEOUT, expect_guests, restore_after_loss};
use crate::backup_steps::{back_up, configure};
use crate::declared::{declare, wait_for};
use crate::prelude::*;
use crate::purge;

const RUNNING: [&str; 2] = ["3", "3"];
const TERMINATED: [&str; 2] = ["6", "0"];
const POWERED_OFF: [&str; 2] = ["8", "0"];

/// A time in 2033. [`make_overdue`] moves the actions with this time into the past.
const OVERDUE: u64 = 2_000_000_000;

fn start(bed: &mut TestBed) -> Result<Container> {
    configure(bed)?;
    bed.pod.set_config("oned: {'VM_MAD[NAME=dummy]': {EXECUTABLE: one_vmm_dummy, TYPE: xml}}\noneflow: {autoscaler_interval: 1}")?;
    let front_end = bed.start_services()?;
    bed.call(
        "one.host.allocate",
        &[Text("dummy"), Text("dummy"), Text("dummy"), Int(-1)],
    )?;
    bed.call(
        "one.datastore.allocate",
        &[Text("NAME=dummy\nTYPE=SYSTEM_DS\nTM_MAD=dummy"), Int(-1)],
    )?;
    Ok(front_end)
}

fn deploy(bed: &TestBed, vm: i64) -> Result<()> {
    until("the deployment", EXAMINATION_TIMEOUT, || {
        bed.call(
            "one.vm.deploy",
            &[Int(vm), Int(0), Bool(false), Int(100), Text("")],
        )
    })?;
    wait_for_state(bed, vm, RUNNING)
}

fn expect_state(bed: &TestBed, vm: i64, expected: [&str; 2]) -> Result<()> {
    let xml = bed.call("one.vm.info", &[Int(vm)])?;
    let found = ["STATE", "LCM_STATE"].map(|name| text(&xml, name));
    ensure!(found == expected, "VM {vm} has the states {found:?}");
    Ok(())
}

fn wait_for_state(bed: &TestBed, vm: i64, expected: [&str; 2]) -> Result<()> {
    until("the state", EXAMINATION_TIMEOUT, || {
        expect_state(bed, vm, expected)
    })
}

/// Starts with a database that is older than the volume, as after a return to a snapshot of the server. The statements give it a
/// state that a running front-end would leave at once.
fn set_back(bed: &mut TestBed, mut front_end: Container, statements: &str) -> Result<Container> {
    front_end.stop()?;
    bed.query(&format!("USE opennebula; {statements}"))?;
    fs::write(
        bed.pod.volume().join(".onepod/highest-ids.json"),
        r#"{"counters": {"template_pool": 9}}"#,
    )?;
    bed.start_services()
}

fn make_overdue(time: u64) -> String {
    format!(
        "UPDATE schedaction_pool SET time = {time}, body = REPLACE(body, '{OVERDUE}', '{time}') WHERE time = {OVERDUE}"
    )
}

fn recover(front_end: &Container, words: &str) -> Result<String> {
    front_end.run(&["sh", "-c", &format!("onepod recover {words}")])
}

#[fault]
fn scheduled_actions_and_retention_wait(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("scheduled actions") {
        return Ok(());
    }
    let front_end = start(bed)?;
    let now = UNIX_EPOCH.elapsed()?.as_secs();
    let tomorrow = now + 86_400;
    for (action, time) in [
        ("terminate-hard", OVERDUE),
        ("terminate-hard", OVERDUE),
        ("poweroff, REPEAT=3, DAYS=5, END_TYPE=0", OVERDUE),
        ("terminate", tomorrow),
        ("poweroff", tomorrow),
        ("snapshot-create, ARGS=harmless", OVERDUE),
    ] {
        deploy(
            bed,
            allocate_vm(
                &bed.session(),
                &format!("SCHED_ACTION=[ACTION={action}, TIME={time}]"),
            )?,
        )?;
    }
    bed.call(
        "one.vm.updateconf",
        &[Int(4), Text("BACKUP_CONFIG=[KEEP_LAST=2]"), Int(1)],
    )?;
    bed.call(
        "one.backupjob.allocate",
        &[Text("NAME=nightly\nKEEP_LAST=3\nBACKUP_VMS=5")],
    )?;
    let plan = "<PLAN><ID>0</ID><STATE>1</STATE><ACTION><VM_ID>4</VM_ID><STATE>0</STATE><OPERATION>poweroff</OPERATION><HOST_ID>0</HOST_ID><DS_ID>100</DS_ID></ACTION></PLAN>";
    let front_end = set_back(
        bed,
        front_end,
        &format!(
            "{}; REPLACE INTO plan_pool VALUES (0, 1, '{plan}')",
            make_overdue(now - 60)
        ),
    )?;
    until("the harmless action", EXAMINATION_TIMEOUT, || {
        expect(&bed.call("one.vm.info", &[Int(5)])?, &["<SNAPSHOT>"])
    })?;

    // They also wait in a backup that is made meanwhile.
    let backup = back_up(&front_end)?;
    restore_after_loss(bed, front_end, &backup)?.stop()?;
    // After a rollback, development build 6 stores the record without them.
    bed.query("UPDATE opennebula.system_attributes SET body = CONCAT('<RECOVERY>', TO_BASE64(JSON_OBJECT('since', UNIX_TIMESTAMP())), '</RECOVERY>') WHERE name = 'ONEPOD_RECOVERY'")?;
    let front_end = bed.start_services()?;
    expect_guests(
        &front_end,
        "waiting",
        &json!([
            "action-0",
            "action-1",
            "action-2",
            "action-3",
            "retention-vm-4",
            "retention-job-0"
        ]),
    )?;
    (0..5).try_for_each(|vm| expect_state(bed, vm, RUNNING))?;
    let listed = recover(&front_end, "")?;
    println!("{listed}");
    expect(
        &listed,
        &[
            "terminate-hard of VM 0",
            "overdue since",
            "repeated, next at",
            "beyond the last 3",
        ],
    )?;
    expect(
        &front_end.exec(&[], &["onepod", "status"])?.text(),
        &["6 orders from before the backup"],
    )?;
    let retention = || -> Result<[String; 2]> {
        let objects = [
            bed.call("one.vm.info", &[Int(4)])?,
            bed.call("one.backupjob.info", &[Int(0)])?,
        ];
        Ok(objects.map(|xml| text(&xml, "KEEP_LAST").to_owned()))
    };
    ensure!(retention()? == ["0", "0"]);

    front_end
        .exec(&[], &["onepod", "recover", "release", "action-1", "action-9"])?
        .expect_error(1, &["\"action-9\"", "nothing was changed"])?;
    bed.call(
        "one.vm.schedupdate",
        &[
            Int(3),
            Int(3),
            Text(&format!("SCHED_ACTION=[ACTION=poweroff, TIME={now}]")),
        ],
    )?;
    wait_for_state(bed, 3, POWERED_OFF)?;
    expect(
        &recover(&front_end, "discard action-1")?,
        &["action-1 is discarded"],
    )?;
    recover(&front_end, "release action-2")?;
    expect(&recover(&front_end, "release --all")?, &["action-0 is released"])?;
    wait_for_state(bed, 0, TERMINATED)?;
    expect_guests(&front_end, "waiting", &json!([]))?;
    ensure!(retention()? == ["2", "3"]);
    [1, 2, 4]
        .into_iter()
        .try_for_each(|vm| expect_state(bed, vm, RUNNING))
}

/// The service with the document's id `2 * number + 1`, and the VMs `2 * number` and the next.
fn add_service(bed: &TestBed, front_end: &Container, number: i64, policies: &Value) -> Result<()> {
    let role = json!({"name": "web", "type": "vm", "template_id": 0, "cardinality": 2, "min_vms": 1, "max_vms": 2, "scheduled_policies": policies});
    let service = json!({"name": format!("shop-{number}"), "roles": [role]});
    front_end.run(&["sh", "-c", &format!("echo '{service}' >/tmp/shop && oneflow-template create /tmp/shop && oneflow-template instantiate shop-{number}")])?;
    deploy(bed, 2 * number)?;
    deploy(bed, 2 * number + 1)?;
    until("a running service", EXAMINATION_TIMEOUT, || {
        let service = read_service(bed, 2 * number + 1)?;
        ensure!(service["state"] == 2, "{service}");
        Ok(())
    })
}

fn read_service(bed: &TestBed, id: i64) -> Result<Value> {
    let xml = bed.call("one.document.info", &[Int(id)])?;
    let json = xml
        .split_once("<BODY><![CDATA[")
        .and_then(|(_, rest)| rest.split_once("]]></BODY>"));
    Ok(serde_json::from_str(json.context("no BODY")?.0)?)
}

/// Runs `onepod recover` when the autoscaler has read the services, and has not yet written their policies back. In between, it reads
/// the monitoring data, whose table this locks.
fn during_a_pass_of_the_autoscaler(bed: &TestBed, front_end: &Container, words: &str) -> Result<()> {
    let mut client = bed.database.client("root");
    let _lock =
        process::Running::start(client.arg("--execute=LOCK TABLES vm_monitoring WRITE; DO SLEEP(600)"))?;
    until("the autoscaler's read", EXAMINATION_TIMEOUT, || {
        let waiting = "SELECT info FROM information_schema.processlist WHERE state LIKE '%metadata lock'";
        expect(&bed.query(waiting)?, &["MAX(last_poll)"])
    })?;
    thread::scope(|scope| {
        let command = scope.spawn(|| recover(front_end, &format!("{words} 2>/tmp/progress")));
        let waited = until("the command's end or its wait", EXAMINATION_TIMEOUT, || {
            if command.is_finished() {
                return Ok(());
            }
            expect(
                &front_end.run(&["cat", "/tmp/progress"])?,
                &["waiting for OneFlow"],
            )
        });
        let id = bed.query("SELECT id FROM information_schema.processlist WHERE state = 'User sleep'")?;
        bed.query(&format!("KILL {id}"))?;
        command
            .join()
            .map_err(|_| anyhow!("the command's thread panicked"))??;
        waited
    })
}

#[fault]
fn oneflow_terminates_nothing(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("services of OneFlow") {
        return Ok(());
    }
    let front_end = start(bed)?;
    bed.call(
        "one.template.allocate",
        &[Text("NAME=small\nCPU=1\nMEMORY=64\nSCHED_REQUIREMENTS=\"ID=9\"")],
    )?;
    let policy = json!([{"type": "CHANGE", "adjust": -1, "recurrence": "0 0 29 2 *"}]);
    for (number, policies) in [(0, json!([])), (1, json!([])), (2, policy)] {
        add_service(bed, &front_end, number, &policies)?;
    }
    let undeploying_scaling_and_due = r#"UPDATE document_pool SET body = REPLACE(body, '"state":2', '"state":3') WHERE oid = 1;
        UPDATE document_pool SET body = REPLACE(REPLACE(body, '"state":2', '"state":8'), '"cardinality":2', '"cardinality":1,"scale_way":1') WHERE oid = 3;
        UPDATE document_pool SET body = REPLACE(body, '0 0 29 2 *', '* * * * *') WHERE oid = 5"#;
    let front_end = set_back(bed, front_end, undeploying_scaling_and_due)?;
    let started = UNIX_EPOCH.elapsed()?.as_secs();
    until("OneFlow's look at the policy", EXAMINATION_TIMEOUT, || {
        let service = read_service(bed, 5)?;
        ensure!(
            service["roles"][0]["scheduled_policies"][0]["last_eval"].as_u64() > Some(started),
            "{service}"
        );
        Ok(())
    })?;
    expect_guests(
        &front_end,
        "waiting",
        &json!(["service-1", "service-3", "scaling-5"]),
    )?;
    (0..6).try_for_each(|vm| expect_state(bed, vm, RUNNING))?;
    front_end.run(&["oneflow", "show", "5"])?;

    recover(&front_end, "discard service-3")?;
    recover(&front_end, "release service-1")?;
    during_a_pass_of_the_autoscaler(bed, &front_end, "release --all")?;
    [0, 1, 4]
        .into_iter()
        .try_for_each(|vm| wait_for_state(bed, vm, TERMINATED))?;
    let kept = read_service(bed, 3)?;
    ensure!(
        kept["state"] == 2 && kept["roles"][0]["cardinality"] == 2,
        "{kept}"
    );
    [2, 3, 5]
        .into_iter()
        .try_for_each(|vm| expect_state(bed, vm, RUNNING))
}

#[fault]
fn the_purge_and_declared_deletions_wait(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_services()?;
    bed.call("one.template.allocate", &[Text("NAME=old")])?;
    purge::add_finished(bed, "sought", &purge::days_ago(9))?;
    declare(bed, "cloud: {templates: {old: {ensure: absent}}}")?;
    bed.pod.set("ONEPOD_PURGE_AFTER_DAYS", "1");
    bed.pod.set("ONEPOD_PURGE_SCHEDULE", "* * * * *");
    let front_end = set_back(bed, front_end, "DO 0")?;
    wait_for(&front_end, "drifted")?;
    until("the purge's time", EXAMINATION_TIMEOUT, || {
        expect(&front_end.output(), &["purge: skipped"])
    })?;
    ensure!(purge::finished(bed)? == "sought");
    expect(
        &recover(&front_end, "")?,
        &["  purge ", "  absent ", "cloud.templates.old"],
    )?;
    for name in ["purge", "absent"] {
        front_end
            .exec(&[], &["onepod", "recover", "discard", name])?
            .expect_error(1, &["nothing was discarded"])?;
    }

    recover(&front_end, "release --all")?;
    ensure!(
        bed.call("one.template.info", &[Int(0)]).is_err(),
        "the template stays"
    );
    until("the purge", EXAMINATION_TIMEOUT, || {
        ensure!(purge::finished(bed)?.is_empty());
        Ok(())
    })
}
