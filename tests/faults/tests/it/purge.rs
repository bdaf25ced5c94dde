//! The timer that deletes finished virtual machines and services.

use std::time::SystemTime;

use serde_json::json;

use crate::backup_steps::restart;
use crate::prelude::*;

/// Creates a virtual machine that was terminated at this time, an SQL expression, with a record of its history.
pub(crate) fn add_finished(bed: &TestBed, name: &str, time: &str) -> Result<()> {
    let id = allocate_vm(&bed.session(), &format!("NAME = {name}"))?;
    let ended = |column| {
        format!(
            "{column} = REGEXP_REPLACE(REPLACE({column}, '<ETIME>0<', CONCAT('<ETIME>', {time}, '<')), '<STATE>[0-9]+<', '<STATE>6<')"
        )
    };
    let body = ended("body");
    let short_body = ended("short_body");
    let statements = format!(
        "USE opennebula; UPDATE vm_pool SET state = 6, {body}, {short_body} WHERE oid = {id};
         INSERT INTO history VALUES ({id}, 0, '<HISTORY/>', 1, 2)"
    );
    bed.query(&statements).map(drop)
}

/// Gives a virtual machine four records of history from long ago.
pub(crate) fn add_history(bed: &TestBed, id: i64) -> Result<()> {
    let time = days_ago(40);
    let mut fields = "HID CID DS_ID HOSTNAME VM_MAD TM_MAD PSTIME PETIME RSTIME RETIME ESTIME EETIME ACTION UID GID REQUEST_ID"
        .split(' ')
        .map(|name| format!("'<{name}>0</{name}>'"))
        .collect::<Vec<_>>();
    fields.push(format!(
        "'<STIME>', {time}, '</STIME><ETIME>', {time}, '</ETIME>'"
    ));
    let record = |number| {
        format!(
            "CONCAT('<HISTORY><OID>{id}</OID><SEQ>{number}</SEQ>', {}, '</HISTORY>')",
            fields.join(", ")
        )
    };
    let rows = [0, 1, 2, 3].map(|number| format!("({id}, {number}, {}, {time}, {time})", record(number)));
    let [body, short_body] = ["body", "short_body"].map(|column| {
        format!(
            "{column} = REGEXP_REPLACE(REPLACE({column}, '<HISTORY_RECORDS/>', CONCAT('<HISTORY_RECORDS>', {}, '</HISTORY_RECORDS>')),
             '<STIME>[0-9]+<', CONCAT('<STIME>', {time}, '<'))",
            record(3)
        )
    });
    let statements = format!(
        "USE opennebula; INSERT INTO history VALUES {}; UPDATE vm_pool SET {body}, {short_body} WHERE oid = {id}",
        rows.join(", ")
    );
    bed.query(&statements).map(drop)
}

pub(crate) fn days_ago(days: u32) -> String {
    format!("UNIX_TIMESTAMP() - {days} * 86400")
}

pub(crate) fn finished(bed: &TestBed) -> Result<String> {
    let names = bed.query("SELECT name FROM opennebula.vm_pool WHERE state = 6 ORDER BY oid")?;
    Ok(names.replace('\n', " "))
}

const PURGE: [&str; 5] = ["onepod", "restart", "purge", "--timeout", "3600"];

pub(crate) fn purge(front_end: &Container) -> Result<String> {
    front_end.run(&PURGE)
}

/// Creates the document of a service in this state of OneFlow, whose last change was so many days ago.
fn add_service(bed: &TestBed, name: &str, state: u8, days: u64) -> Result<()> {
    let time = SystemTime::UNIX_EPOCH.elapsed()?.as_secs() - days * 86400;
    let body = json!({"state": state, "roles": [], "log": [{"timestamp": 1}, {"timestamp": time}]});
    let document = format!("<TEMPLATE><NAME>{name}</NAME><BODY><![CDATA[{body}]]></BODY></TEMPLATE>");
    bed.call("one.document.allocate", &[Text(&document), Int(100)])
        .map(drop)
}

#[fault]
fn only_old_finished_vms_go(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_with_data()?;
    add_finished(bed, "old", &days_ago(31))?;
    add_finished(bed, "recent", &days_ago(29))?;
    add_finished(bed, "undated", "0")?;
    add_history(bed, allocate_vm(&bed.session(), "NAME = migrated")?)?;
    for (name, state, days) in [("old", 5, 31), ("recent", 5, 29), ("failed", 7, 31)] {
        add_service(bed, name, state, days)?;
    }
    ensure!(purge(&front_end).is_err());
    ensure!(finished(bed)? == "old recent undated");

    bed.pod.set("ONEPOD_PURGE_AFTER_DAYS", "30");
    bed.pod.set("ONEPOD_PURGE_SCHEDULE", support::schedule::distant());
    bed.pod.set("ONEPOD_PURGE_HISTORY", "yes");
    let mut front_end = restart(bed, front_end)?;
    // The machine 1 is "old" and 2 is "recent". The machine 99 could be newer than a restored database.
    let folders = "cd vms; for id in 1 2 99; do mkdir -p $id; seq 900000 >$id/vm.log; done; touch -d 2001-01-01 99/* 99";
    front_end.run(&["sh", "-ec", folders])?;
    front_end.run(&["onepod", "quiesce"])?;
    let refusal = format!("{:?}", purge(&front_end));
    ensure!(refusal.contains("quiesced"), "no `quiesced`: {refusal}");
    ensure!(
        finished(bed)?.contains("old"),
        "the machine was purged: {refusal}"
    );
    front_end.run(&["onepod", "resume"])?;

    for deleted in ["deleted 1 virtual machine;", "deleted 0 virtual machines;"] {
        let output = front_end.exec(&[], &PURGE)?;
        let progress = output.stderr.clone();
        println!("{progress}");
        ensure!(output.success()?.trim_end() == "timer purge: succeeded");
        expect(&progress, &["looking at ", deleted, "finished service"])?;
        ensure!(progress.lines().count() < 8, "{progress}");
        ensure!(finished(bed)? == "recent undated", "{}", finished(bed)?);
    }
    let vms = bed.pod.volume().join("vms");
    ensure!(["1", "2", "99"].map(|id| vms.join(id).exists()) == [false, true, true]);
    front_end.run_timer("rotate-vm-logs")?;
    let log = fs::read_to_string(vms.join("2/vm.log"))?;
    ensure!(log.len() <= 1 << 20, "too long: vm.log has {} bytes", log.len());
    ensure!(
        log.ends_with("\n900000\n"),
        "wrong end: vm.log has {} bytes",
        log.len()
    );
    let services =
        bed.query("SELECT name FROM opennebula.document_pool WHERE body LIKE '%roles%' ORDER BY oid")?;
    ensure!(services.split_whitespace().eq(["recent", "failed"]), "{services}");
    front_end.wait_output("the history had 6 records, and has 4 now")?;
    front_end.wait_output("the history had 4 records, and has 4 now")?;
    let records = bed.query("SELECT COUNT(*) FROM opennebula.history")?;
    ensure!(records == "4", "{records} records of history");
    let metrics = front_end.get("/metrics")?.success()?;
    expect(&metrics, &["\nonepod_database_finished_vms 2\n"])?;
    expect(&metrics, &["\nonepod_database_size_bytes{table=\"vm_pool\"} "])?;
    bed.check_data()
}
