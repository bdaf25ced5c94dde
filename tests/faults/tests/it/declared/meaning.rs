//! "As declared" is true for the cloud, or the output says what is not.

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use super::*;

/// The texts between `<name>` and `</name>`, without CDATA.
fn texts<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let (start, end) = (format!("<{name}>"), format!("</{name}>"));
    let inner = xml
        .split(&start)
        .skip(1)
        .filter_map(|rest| rest.split(&end).next());
    inner
        .map(|text| text.trim_start_matches("<![CDATA[").trim_end_matches("]]>"))
        .collect()
}

/// One seeded edit of networks that share a bridge, or of a template's context.
fn edit(cloud: &mut Value, step: u32, random: &mut StdRng) -> Option<()> {
    let key = format!("KEY_{}", random.random_range(0..3));
    let networks = cloud["networks"].as_object_mut()?;
    let index = random.random_range(0..=networks.len());
    let name = networks
        .keys()
        .nth(index)
        .cloned()
        .unwrap_or(format!("net-{step}"));
    let new = json!({"VN_MAD": "dummy", "BRIDGE": "br0", "AR": []});
    let mut network = networks.remove(&name).unwrap_or(new);
    let mut new_name = Some(name.clone());
    let first = format!("192.0.2.{}", random.random_range(1..80));
    let ranges = network["AR"].as_array_mut()?;
    match random.random_range(0..12) {
        0..4 => ranges.push(json!({"TYPE": "IP4", "IP": first, "SIZE": 5})),
        4 => ranges.push(json!({"TYPE": "ETHER", "SIZE": step + 1})),
        5 => ranges.reverse(),
        6 => {
            network["held"] = ranges
                .iter()
                .filter_map(|range| range.get("IP"))
                .cloned()
                .collect()
        }
        7 => new_name = None,
        8 => new_name = Some(format!("forgotten-{step}")),
        9 => (network["renamedFrom"], new_name) = (json!(name), Some(format!("renamed-{step}"))),
        _ => network["DESCRIPTION"] = json!(step),
    }
    networks.extend(new_name.map(|name| (name, network)));
    let context = cloud["templates"]["t"]["CONTEXT"].as_object_mut()?;
    if context.remove(&key).is_none() {
        context.insert(key, json!(step));
    }
    Some(())
}

#[fault]
fn random_edits(bed: &mut TestBed) -> Result<()> {
    write(bed, "other.yaml", "")?;
    let (front_end, _) = start(bed)?;
    let mut random = StdRng::seed_from_u64(55);
    let mut applied = json!({"networks": {}, "templates": {"t": {"CONTEXT": {"NETWORK": "YES"}}}});
    let mut codes = BTreeSet::new();
    for step in 0..40 {
        let mut cloud = applied.clone();
        edit(&mut cloud, step, &mut random).context("the edit")?;
        write(bed, "other.yaml", &json!({"cloud": cloud}).to_string())?;
        let run = calls::cloud(&front_end, "apply --file /cloud/other.yaml", Kill::Never)?;
        codes.insert(run.code);
        if run.code != 0 {
            ensure!(run.code == 64 && run.writes().is_empty(), "{cloud}: {run:#?}");
            continue;
        }
        applied = cloud;
        let export = front_end.exec(&[], &["onepod", "cloud", "export"])?.success()?;
        by_hand(bed, &front_end, "plan", &export, 0)?;

        let pool = bed.call("one.vnpool.info", &[Int(-2), Int(-1), Int(-1)])?;
        let (mut addresses, mut sizes) = (BTreeSet::new(), BTreeMap::new());
        for network in texts(&pool, "VNET") {
            let (name, ranges) = (texts(network, "NAME").concat(), texts(network, "AR"));
            for first in ranges.iter().flat_map(|range| texts(range, "IP")) {
                let first = first.parse::<std::net::Ipv4Addr>()?.to_bits();
                ensure!(
                    (first..first + 5).all(|address| addresses.insert(address)),
                    "{pool}"
                );
            }
            sizes.insert(name, ranges.len());
        }
        for (name, network) in applied["networks"].as_object().into_iter().flatten() {
            ensure!(
                sizes.remove(name) == network["AR"].as_array().map(Vec::len),
                "{applied}: {pool}"
            );
            for address in network["held"].as_array().into_iter().flatten() {
                let lines = export.lines().filter(|line| line.contains("held:"));
                expect(
                    &lines.collect::<String>(),
                    &[address.as_str().context("an address")?],
                )?;
            }
        }
        let mut left: Vec<_> = sizes.into_keys().collect();
        let template = info(bed, "template", "t")?;
        for key in ["KEY_0", "KEY_1", "KEY_2"] {
            match applied["templates"]["t"]["CONTEXT"].get(key) {
                Some(value) => ensure!(texts(&template, key) == [value.to_string()], "{template}"),
                None => left.extend(template.contains(key).then(|| key.to_owned())),
            }
        }
        for name in left {
            expect(&run.output, &[&format!(".{name} is no longer declared")])?;
        }
    }
    ensure!(codes == [0, 64].into(), "no edit was refused");
    Ok(())
}

/// The example with drivers that need no hosts and no marketplace.
#[fault]
fn two_tenants(bed: &mut TestBed) -> Result<()> {
    let example = include_str!("../../../../../examples/production.yaml")
        .replace("opennebula-cloud", "logins")
        .replace(": kvm,", ": dummy,")
        .replace("TM_MAD: shared", "TM_MAD: dummy")
        .replace("802.1Q", "dummy\n      BRIDGE: br0")
        .replace("app: Ubuntu 24.04", "TYPE: DATABLOCK")
        .replace("marketplace: OpenNebula Public", "SIZE: 1")
        .replace("SIZE: 10240", "SIZE: 1");
    let bob = format!("bob:{}", rotate(bed, "bob")?);
    let (front_end, password) = start(bed)?;
    by_hand(bed, &front_end, "apply", &example, 0)?;
    let second = by_hand(bed, &front_end, "apply", &example, 0)?;
    ensure!(
        second.writes().is_empty() && !second.output.contains("group"),
        "{second:#?}"
    );
    let open = example.replace("vdcs: [analysts]", "vdcs: [analysts, default]");
    expect(
        &by_hand(bed, &front_end, "apply", &open, 0)?.output,
        &["services is open to the group analysts"],
    )?;
    by_hand(bed, &front_end, "apply", &example, 0)?;
    if !bed.has_real_packages_for("the rights of tenants") {
        return Ok(());
    }

    let (alice, template) = (format!("alice:{password}"), id(bed, "template", "web")?);
    let instantiate = |user: &str, extra| {
        call(
            user,
            "one.template.instantiate",
            &[Int(template), Text(""), Bool(true), Text(extra)],
        )
    };
    let refusal = |answer: Result<String>, why| expect(&format!("{answer:?}"), &["Err(", why]);
    let vm = instantiate(&alice, "")?.parse()?;
    refusal(instantiate(&alice, "MEMORY = 999999"), "quota")?;
    refusal(instantiate(&bob, ""), "Not authorized")?;
    refusal(call(&bob, "one.vm.info", &[Int(vm)]), "Not authorized")?;
    for (pool, name) in [
        ("vn", "services"),
        ("image", "web-data"),
        ("template", "web"),
        ("vm", "web-0"),
    ] {
        let list = |user| {
            call(
                user,
                &format!("one.{pool}pool.info"),
                &[Int(-2), Int(-1), Int(-1), Int(-1)],
            )
        };
        let name = format!("<NAME>{name}</NAME>");
        ensure!(
            list(&alice)?.contains(&name) && !list(&bob)?.contains(&name),
            "{name}"
        );
    }
    let with =
        |device: &str| allocate_vm(&bob, &format!("CPU = 1\nMEMORY = 64\n{device}")).map(|vm| vm.to_string());
    with("NIC = [NETWORK = reports, NETWORK_UNAME = oneadmin]")?;
    refusal(
        with("NIC = [NETWORK = services, NETWORK_UNAME = oneadmin]"),
        "Not authorized",
    )?;
    refusal(
        with("DISK = [IMAGE = web-data, IMAGE_UNAME = oneadmin]"),
        "Not authorized",
    )
}

#[fault]
fn corrections_arrive(bed: &mut TestBed) -> Result<()> {
    let driver = "oned:\n  VM_MAD[NAME=dummy]: {EXECUTABLE: one_vmm_dummy, TYPE: xml}";
    write(bed, "config.yaml", driver)?;
    bed.pod.set("ONEPOD_CONFIG", "/cloud/config.yaml");
    let (front_end, _) = start(bed)?;
    let network =
        |keys| format!("cloud: {{networks: {{n: {{{keys}, AR: {{TYPE: IP4, IP: 192.0.2.1, SIZE: 5}}}}}}}}");
    let typo = by_hand(
        bed,
        &front_end,
        "apply",
        &network("VN_MAD: Dummy, BRIDGE: br0"),
        1,
    )?;
    expect(&typo.output, &["its driver has failed"])?;
    by_hand(
        bed,
        &front_end,
        "apply",
        &network("VN_MAD: dummy, BRIDGE: br0, INBOUND_AVG_BW: 1000"),
        0,
    )?;
    if !bed.has_real_packages_for("a change of a running guest's network") {
        return Ok(());
    }
    let cloud = "cloud: {hosts: {kvm: {IM_MAD: dummy}}, datastores: {d: {TYPE: SYSTEM_DS, TM_MAD: dummy}}}";
    by_hand(bed, &front_end, "apply", cloud, 0)?;
    let vm = allocate_vm(&bed.session(), "CPU = 1\nMEMORY = 64\nNIC = [NETWORK = n]")?;
    bed.call("one.vm.deploy", &[Int(vm), Int(0), Bool(false), Int(100)])?;
    let wait = |name, wanted: &str| {
        until(name, APPLY_TIMEOUT, || {
            let vm = bed.call("one.vm.info", &[Int(vm)])?;
            ensure!(texts(&vm, name).first().unwrap_or(&"") == &wanted, "{vm}");
            Ok(())
        })
    };
    wait("LCM_STATE", "3")?;
    wait("INBOUND_AVG_BW", "1000")?;
    let unset = network("VN_MAD: dummy, INBOUND_AVG_BW: ''");
    front_end
        .exec(
            &[],
            &["sh", "-c", "echo \"$0\" | onepod cloud apply --file -", &unset],
        )?
        .success()?;
    wait("INBOUND_AVG_BW", "")
}
