//! A declared tenant works, and is limited, in every zone.

use support::process::Output;

use super::zone::Zone;
use super::{master_and_slave, with_zones};
use crate::declared::tenants::example;
use crate::declared::wait_for;
use crate::prelude::*;

/// A slave reads the ACLs again every 15 s.
const ACL_TIMEOUT: Duration = Duration::from_mins(1);

/// For zones with [`example`], which changes the driver of the system datastore. The scheduler ignores that datastore until oned has
/// monitored it again, by default after 300 s.
pub(super) const DATASTORE_INTERVAL: &str = "MONITORING_INTERVAL_DATASTORE: 30,";

const ALICE: &str = "alice:password-of-alice";
const BOB: &str = "bob:password-of-bob";

/// Replaces the file that the front-end applies. The first call must come before the zone's start.
pub(super) fn declare(zone: &mut Zone, yaml: &str) -> Result<()> {
    if !zone.pod.volumes.contains(&"/cloud") {
        zone.pod.add_volume("/cloud")?;
        zone.pod.set("ONEPOD_CLOUD", "/cloud/cloud.yaml");
        zone.pod.set("ONEPOD_CLOUD_SECRETS", "/cloud");
        let logins = zone.pod.path("-cloud/logins");
        fs::create_dir_all(&logins)?;
        for name in ["alice", "bob"] {
            fs::write(logins.join(name), format!("password-of-{name}"))?;
        }
    }
    let new = zone.pod.path("-cloud/new");
    fs::write(&new, yaml)?;
    Ok(fs::rename(new, zone.pod.path("-cloud/cloud.yaml"))?)
}

fn apply(zone: &Zone, cloud: &str) -> Result<Output> {
    let script = "printenv VALUES | onepod cloud apply --file -";
    zone.container()?
        .exec(&[("VALUES", &format!("cloud: {cloud}"))], &["sh", "-c", script])
}

fn create_vm(zone: &Zone, session: &str, network: &str) -> Result<String> {
    let template = format!("CPU = 0.1\nMEMORY = 64\nNIC = [NETWORK = {network}, NETWORK_UNAME = oneadmin]");
    zone.call(session, "one.vm.allocate", &[Text(&template), Bool(false)])
}

fn expect_refusal<T: std::fmt::Debug>(answer: &Result<T>, words: &str) -> Result<()> {
    expect(&format!("{answer:?}"), &["Err(", words])
}

#[fault(with_zones)]
fn same_cloud_twice(bed: &mut TestBed) -> Result<()> {
    let cloud = example().replace("VMS: 5", "VMS: 2");
    let mut main = Zone::new(bed, "main", 1)?;
    let mut edge = Zone::new(bed, "edge", 2)?;
    main.configure(DATASTORE_INTERVAL)?;
    edge.configure(DATASTORE_INTERVAL)?;
    declare(&mut main, &cloud)?;
    declare(&mut edge, "cloud: {}")?;
    main.make_master();
    main.start(bed)?;
    wait_for(main.container()?, "in-sync")?;
    edge.make_slave(&main.link(&edge)?)?;
    edge.start(bed)?;
    for zone in [&main, &edge] {
        let plan = zone.onepod(&["cloud", "plan"])?.success()?;
        expect(
            &plan,
            &["analysts is limited on the master, and unlimited in the zone edge"],
        )?;
    }

    declare(&mut edge, &cloud)?;
    for zone in [&edge, &main] {
        let output = zone.onepod(&["cloud", "apply"])?.success()?;
        ensure!(!output.contains("limited"), "unexpected `limited`: {output}");
        ensure!(!output.contains("lacks"), "unexpected `lacks`: {output}");
        zone.expect_running_vm(BOB)?;
        expect_refusal(&create_vm(zone, BOB, "services"), "Not authorized")?;
        create_vm(zone, BOB, "reports")?;
        expect_refusal(&create_vm(zone, BOB, "reports"), "quota")?;
        create_vm(zone, ALICE, "services")?;
    }
    edge.onepod(&["cloud", "plan"])?.success()?;

    // A sync can bring a group back with another id, and so without its quota.
    let unlimited = [Int(100), Text("VM = [VMS = -1]")];
    wait_for(edge.container()?, "in-sync")?;
    edge.call(&bed.session(), "one.group.quota", &unlimited)?;
    edge.onepod(&["zone", "sync"])?.success()?;
    until("the declared quota", ACL_TIMEOUT, || {
        edge.onepod(&["cloud", "plan"])?.success()
    })?;
    expect_refusal(&create_vm(&edge, BOB, "reports"), "quota")?;

    // A master that answers late is not cut off.
    let stall = "pkill -STOP -x oned; (sleep 10; pkill -CONT -x oned) </dev/null >/dev/null 2>&1 &";
    main.container()?.run(&["sh", "-c", stall])?;
    let plan = edge.onepod(&["cloud", "plan"])?.success()?;
    ensure!(!plan.contains("cannot compare"), "{plan}");

    edge.set_connected(false)?;
    let output = apply(&edge, "{groups: {analysts: {VM_QUOTA: {VMS: 3}}}}")?.success()?;
    expect(
        &output,
        &["cannot compare the quotas with those of the zone main"],
    )?;
    create_vm(&edge, BOB, "reports").map(drop)
}

#[fault(with_zones)]
fn earlier_group(bed: &mut TestBed) -> Result<()> {
    let (main, edge) = master_and_slave(bed)?;
    let resources = "VM+IMAGE+TEMPLATE+DOCUMENT+SECGROUP+VROUTER+VMGROUP+BACKUPJOB";
    let group = main.call(&bed.session(), "one.group.allocate", &[Text("team")])?;
    main.container()?
        .run(&["oneacl", "create", &format!("@{group} {resources}/* CREATE #0")])?;
    let carol = main.add_user(&bed.session(), "carol")?;
    main.call(
        &bed.session(),
        "one.user.chgrp",
        &[Int(carol), Int(group.parse()?)],
    )?;
    // Development build 3 has stored a declared quota like this.
    let imitation = [Int(carol), Text("VM_QUOTA = [VMS = 1]"), Int(1)];
    main.call("carol:carol", "one.user.update", &imitation)?;
    edge.expect_tables_of(&main, bed)?;
    expect_refusal(&edge.expect_running_vm("carol:carol"), "CREATE VM")?;
    apply(&main, "{groups: {team: {vdcs: [default]}}}")?.success()?;
    until("the repaired ACL", ACL_TIMEOUT, || {
        edge.expect_running_vm("carol:carol")
    })?;

    let typo = "{groups: {taem: {VM_QUOTA: {VMS: 9}}}, users: {carol: {VM_QUOTA: {VMS: 1}}}}";
    let refused = apply(&edge, typo)?;
    ensure!(refused.code == 1, "{}", refused.text());
    expect(
        &refused.text(),
        &["cloud.groups.taem", "this zone knows no group"],
    )?;
    apply(&edge, &typo.replace("taem", "team"))?.success()?;
    expect_refusal(&edge.expect_running_vm("carol:carol"), "quota")
}

/// The slave keeps its grants, although the objects have the same ids in both zones.
#[fault(with_zones)]
fn deletion_on_master(bed: &mut TestBed) -> Result<()> {
    let (main, edge) = master_and_slave(bed)?;
    let cloud = "{groups: {team: {vdcs: [v]}}, vdcs: {v: {clusters: [c], hosts: [kvm], datastores: [d], networks: [lan]}}, \
        clusters: {c: {}}, hosts: {kvm: {}}, datastores: {d: {}}, networks: {lan: {VN_MAD: dummy, BRIDGE: br0}}}";
    for zone in [&main, &edge] {
        wait_for(zone.container()?, "in-sync")?;
        apply(zone, cloud)?.success()?;
        edge.expect_tables_of(&main, bed)?;
    }
    let of_slave =
        "SELECT userset, resource, rights FROM of_main.acl WHERE zone = (1 << 32) + 100 ORDER BY 1, 2, 3";
    let before = bed.database.query(of_slave)?;
    let absent =
        "{clusters: {c: &a {ensure: absent}}, hosts: {kvm: *a}, datastores: {d: *a}, networks: {lan: *a}}";
    let output = apply(&main, absent)?.success()?;
    ensure!(output.matches(": deleted").count() == 4, "{output}");
    let after = bed.database.query(of_slave)?;
    ensure!(before == after, "{before}\nis now\n{after}");
    Ok(())
}
