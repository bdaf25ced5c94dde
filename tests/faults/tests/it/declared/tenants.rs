//! The tenants of examples/production.yaml, with drivers that need no hosts and no marketplace.

use super::meaning::{apply, wait_for_vm, with_dummy_driver};
use super::*;

/// The passwords of alice and bob are keys of the Secret `logins`.
pub(crate) fn example() -> String {
    include_str!("../../../../../examples/production.yaml")
        .replace("opennebula-cloud", "logins")
        .replace(": kvm,", ": dummy,")
        .replace("[default, production]", "[production]\n      TM_MAD: dummy")
        .replace("802.1Q", "dummy\n      BRIDGE: br0")
        .replace("app: Ubuntu 24.04", "TYPE: DATABLOCK")
        .replace("marketplace: OpenNebula Public", "SIZE: 1")
        .replace("SIZE: 10240", "SIZE: 1")
}

#[fault]
fn two_tenants(bed: &mut TestBed) -> Result<()> {
    let example = example();
    with_dummy_driver(bed)?;
    let bob = format!("bob:{}", rotate(bed, "bob")?);
    let (front_end, password) = start(bed)?;
    apply(bed, &front_end, &example)?;
    let second = by_hand(bed, &front_end, "apply", &example, 0)?;
    ensure!(second.writes().is_empty(), "{second:#?}");
    let open = example.replace("vdcs: [analysts]", "vdcs: [analysts, default]");
    let warnings = apply(bed, &front_end, &open)?;
    expect(&warnings, &["services is open to the group analysts"])?;
    // Both VDCs grant all hosts, and oned has one ACL for that.
    let warnings = second.output + &apply(bed, &front_end, &example)?;
    ensure!(!warnings.contains("open to"));
    ensure!(!warnings.contains("ACL"));
    ensure!(!warnings.contains("security group"), "{warnings}");
    let export = front_end.run(&["onepod", "cloud", "export"])?;
    let again = by_hand(bed, &front_end, "plan", &export, 0)?.output;
    ensure!(!again.contains("no effect"), "{again}");
    if !bed.has_real_packages_for("the rights of tenants") {
        return Ok(());
    }

    let alice = format!("alice:{password}");
    let web = id(bed, "template", "web")?;
    let instantiate = |user: &str, extra| {
        let arguments = [Int(web), Text(""), Bool(false), Text(extra)];
        call(user, "one.template.instantiate", &arguments)
    };
    let refusal = |answer: Result<String>, why| expect(&format!("{answer:?}"), &["Err(", why]);
    let vm = instantiate(&alice, "")?.parse()?;
    wait_for_vm(bed, vm, "STATE", "3")?;
    refusal(instantiate(&alice, "MEMORY = 999999"), "quota")?;
    refusal(instantiate(&bob, ""), "Not authorized")?;
    refusal(call(&bob, "one.vm.info", &[Int(vm)]), "Not authorized")?;
    let names = ["services", "web-data", "web", "web-0"].map(|name| format!("<NAME>{name}</NAME>"));
    for (pool, name) in ["vn", "image", "template", "vm"].into_iter().zip(names) {
        let list = |user| call(user, &format!("one.{pool}pool.info"), &[-2, -1, -1, -1].map(Int));
        ensure!(list(&alice)?.contains(&name));
        ensure!(!list(&bob)?.contains(&name));
    }
    let with = |device, key, name| {
        let template = format!("CPU = 1\nMEMORY = 64\n{device} = [{key} = {name}, {key}_UNAME = oneadmin]");
        allocate_vm(&bob, &template).map(|vm| vm.to_string())
    };
    with("NIC", "NETWORK", "reports")?;
    refusal(
        with("NIC", "NETWORK", "reports, SECURITY_GROUPS = 0"),
        "USE SECGROUP",
    )?;
    refusal(with("NIC", "NETWORK", "services"), "Not authorized")?;
    refusal(with("DISK", "IMAGE", "web-data"), "Not authorized")
}
