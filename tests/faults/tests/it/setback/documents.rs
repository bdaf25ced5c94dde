//! No object's XML stops a restore: neither what oned accepts from a tenant, nor what is damaged in the database.

use serde_json::json;
use support::opennebula::{self, Value};
use support::stand_in_hosts::{self, StandIn};

use super::{EXAMINATION_TIMEOUT, add_image, expect_guests, restore_after_loss, start};
use crate::backup_steps::{back_up, configure};
use crate::declared::{declare, wait_for};
use crate::prelude::*;

/// Of the calls `update`.
const MERGE: Value<'_> = Int(1);

/// How `one.KIND.allocate` creates each kind of object that a tenant can edit, apart from images and machines.
const KINDS: [(&str, &[Value<'_>]); 8] = [
    ("template", &[Text("NAME=a")]),
    ("secgroup", &[Text("NAME=a")]),
    ("vmgroup", &[Text("NAME=a")]),
    ("vrouter", &[Text("NAME=a")]),
    ("vntemplate", &[Text("NAME=a VN_MAD=bridge")]),
    ("backupjob", &[Text("NAME=a KEEP_LAST=3")]),
    ("document", &[Text("NAME=a BODY=\"{}\""), Int(100)]),
    (
        "vn",
        &[
            Text("NAME=a VN_MAD=bridge AR=[TYPE=IP4, IP=192.0.2.1, SIZE=4]"),
            Int(-1),
        ],
    ),
];

/// Names that are no XML with namespaces.
const NAMES: &str =
    "<A:B>1</A:B><:C>2</:C><D:E:F>3</D:E:F><XMLNS:G>4</XMLNS:G><Ä.·->€&#13;</Ä.·-><V:W><X:Y>5</X:Y></V:W>";

/// A template with those names, and with values that leave their CDATA sections. The short form of a machine has `LABELS` and `ERROR`.
fn awkward_attributes(kind: &str) -> String {
    let leaving = |xml: &str| {
        format!("]]>{xml}<![CDATA[")
            .replace('<', "&lt;")
            .replace('>', "&gt;")
    };
    let deep = leaving(&format!(
        "{}{}<!-- a --><?b c?>",
        "<A>".repeat(240),
        "</A>".repeat(240)
    ));
    let own = if kind == "vm" { "USER_TEMPLATE" } else { "TEMPLATE" };
    let error = match kind {
        // oned parses the templates of these once more, and then refuses a second root.
        "vrouter" | "backupjob" => String::new(),
        _ => leaving(&format!(
            "</ERROR></{own}><ID>999</ID><STATE>6</STATE><{own}><ERROR>"
        )),
    };
    format!("<TEMPLATE>{NAMES}<LABELS>{deep}</LABELS><ERROR>{error}</ERROR></TEMPLATE>")
}

/// A guest with the image `data`, which only the host knows after the restore.
fn add_forgotten_guest(bed: &TestBed, host: &StandIn) -> Result<i64> {
    let id = allocate_vm(&bed.session(), "DISK=[IMAGE_ID=0]")?;
    let history = "<HISTORY_RECORDS><HISTORY><STIME>1</STIME></HISTORY></HISTORY_RECORDS>";
    let document = bed.call("one.vm.info", &[Int(id)])?;
    let document = document
        .replace("<HISTORY_RECORDS/>", history)
        .replace("<DISK>", "<A:B>1</A:B><DISK>");
    host.add_guest(id, &document).map(|()| id)
}

fn add_vm_with_retention(bed: &TestBed) -> Result<i64> {
    let vm = allocate_vm(&bed.session(), "NAME=kept")?;
    bed.call(
        "one.vm.updateconf",
        &[Int(vm), Text("BACKUP_CONFIG=[KEEP_LAST=2]"), MERGE],
    )?;
    Ok(vm)
}

fn wait_for_status(front_end: &Container, words: &[&str]) -> Result<String> {
    until(words[0], EXAMINATION_TIMEOUT, || {
        let status = front_end.exec(&[], &["onepod", "status"])?.text();
        expect(&status, words).map(|()| status)
    })
}

#[fault]
fn awkward_attributes_change_nothing(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("what libxml2 accepts") {
        return Ok(());
    }
    configure(bed)?;
    stand_in_hosts::prepare(bed)?;
    declare(bed, "cloud: {clusters: {declared: {}}}")?;
    bed.pod.set("ONEPOD_METRICS_INTERVAL", "10");
    let front_end = bed.start_services()?;
    let host = StandIn::add(bed, 1)?;
    wait_for(&front_end, "in-sync")?;
    let password = word(16);
    let user: i64 = bed
        .call("one.user.allocate", &opennebula::new_user("ben", &password))?
        .parse()?;
    add_image(bed, "NAME=data\nPERSISTENT=YES")?;
    let vm = add_vm_with_retention(bed)?;
    let mut owned = vec![("image", 0), ("vm", vm)];
    for (kind, arguments) in KINDS {
        owned.push((
            kind,
            bed.call(&format!("one.{kind}.allocate"), arguments)?.parse()?,
        ));
    }
    let edit = |login: &str, kind: &str, id: i64| {
        let attributes = awkward_attributes(kind);
        // The filter refuses them, but a database can have them from a time without it.
        opennebula::call_at(
            opennebula::ONED_BEHIND_FILTER.into(),
            login,
            &format!("one.{kind}.update"),
            &[Int(id), Text(&attributes), MERGE],
        )
        .with_context(|| format!("the attributes of {kind} {id}"))
    };
    let tenant = format!("ben:{password}");
    for (kind, id) in owned {
        bed.call(&format!("one.{kind}.chown"), &[Int(id), Int(user), Int(-1)])?;
        edit(&tenant, kind, id)?;
    }
    edit(&tenant, "user", user)?;
    for (kind, id) in [("host", 0), ("datastore", 2), ("group", 1), ("cluster", 0)] {
        edit(&bed.session(), kind, id)?;
    }
    let backup = back_up(&front_end)?;
    let forgotten = add_forgotten_guest(bed, &host)?;

    let front_end = restore_after_loss(bed, front_end, &backup)?;
    expect_guests(&front_end, "unknown", &json!([forgotten]))?;
    expect_guests(&front_end, "unreadable", &json!([]))?;
    expect_guests(
        &front_end,
        "waiting",
        &json!(["retention-vm-0", "retention-job-0"]),
    )?;
    expect(&bed.call("one.image.info", &[Int(0)])?, &["<LOCKED>1<", "<A:B>"])?;
    wait_for_status(&front_end, &["1 off"])?;
    wait_for(&front_end, "in-sync")?;
    front_end.run(&["onepod", "cloud", "plan"])?;
    front_end.run(&["onepod", "cloud", "export"])?;
    until("the metrics and the loop of hosts", EXAMINATION_TIMEOUT, || {
        let metrics = front_end.get("/metrics/opennebula")?.success()?;
        let failed = |line: &&str| line.starts_with("onepod_pool_success") && line.ends_with(" 0");
        ensure!(!metrics.lines().any(|line| failed(&line)), "{metrics}");
        expect(
            &metrics,
            &["opennebula_vm_state{one_vm_id=\"0\"} 2\n", "one_host_id=\"0\""],
        )?;
        let hosts = front_end.status()?["hosts"].take();
        ensure!(hosts["compared"] == 1, "{hosts}");
        Ok(())
    })
}

#[fault]
fn a_damaged_object_is_named_and_stays_protected(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("locks and onedb") {
        return Ok(());
    }
    let (front_end, host) = start(bed)?;
    add_image(bed, "NAME=data\nPERSISTENT=YES")?;
    let vm = add_vm_with_retention(bed)?;
    let backup_of = |table: &str, root: &str| {
        bed.query(&format!(
            "UPDATE opennebula.{table} SET body = REPLACE(body, '</{root}>', '')"
        ))?;
        back_up(&front_end)
    };
    let forgotten = add_forgotten_guest(bed, &host)?;
    bed.query(&format!("DELETE FROM opennebula.vm_pool WHERE oid = {forgotten}"))?;
    backup_of("image_pool", "IMAGE")?;
    wait_for_status(&front_end, &["damaged XML for IMAGE 0."])?;
    let backup = backup_of("vm_pool", "VM")?;

    let front_end = restore_after_loss(bed, front_end, &backup)?;
    wait_for_status(&front_end, &["damaged XML for VM 0, IMAGE 0."])?;
    expect_guests(&front_end, "unverified", &json!([vm]))?;
    for table in ["vm_pool", "image_pool"] {
        expect(
            &bed.query(&format!("SELECT body FROM opennebula.{table}"))?,
            &["<LOCKED>1<"],
        )?;
    }

    for kind in ["vm", "image"] {
        let repair = format!(
            "onedb show-body {kind} --id 0 >/tmp/0.xml && onedb update-body {kind} --id 0 --file /tmp/0.xml"
        );
        front_end.run(&["sh", "-c", &repair])?;
    }
    expect_guests(&front_end, "unreadable", &json!([]))?;
    expect_guests(&front_end, "waiting", &json!(["retention-vm-0"]))?;
    expect(&bed.call("one.image.info", &[Int(0)])?, &["<LOCKED>1<"])?;
    let confirmed = bed.call("one.vm.info", &[Int(vm)])?;
    ensure!(!confirmed.contains("<LOCK>"), "{confirmed}");
    Ok(())
}

#[fault]
fn the_page_repairs_a_vm_that_breaks_the_list(bed: &mut TestBed) -> Result<()> {
    const PAGE: &str = include_str!("../../../../../docs/troubleshooting.md");
    if !bed.has_real_packages_for("the short document and onedb") {
        return Ok(());
    }
    let front_end = bed.start_services()?;
    // The page's example is VM 7.
    for _ in 0..=7 {
        bed.call("one.vm.allocate", &[Text("CPU=1 MEMORY=1"), Bool(true)])?;
    }
    bed.query(
        "UPDATE opennebula.vm_pool SET body = REPLACE(body, '</NAME>', '</NAM>'), \
         short_body = REPLACE(short_body, '</NAME>', '</NAM>') WHERE oid = 7",
    )?;
    wait_for_status(&front_end, &["damaged XML for VM 7."])?;

    let section = PAGE
        .split("\n## ")
        .find(|section| section.starts_with("An object cannot be read"))
        .context("the page has no such section")?;
    for command in section
        .lines()
        .filter_map(|line| line.strip_prefix("kubectl opennebula exec -- "))
    {
        front_end.run(&["sh", "-c", command])?;
    }
    let status = wait_for_status(&front_end, &["VMs: 8 "])?;
    ensure!(!status.contains("damaged"), "{status}");
    Ok(())
}
