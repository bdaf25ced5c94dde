//! "As declared" is true for the cloud, or the output says what is not.

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;

use super::*;

#[path = "../../../../../crates/onepod-planner/src/tests/edits.rs"]
mod edits;

/// The texts between `<name>` and `</name>`, without CDATA.
pub(super) fn texts<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let start = format!("<{name}>");
    let end = format!("</{name}>");
    let inner = xml
        .split(&start)
        .skip(1)
        .filter_map(|rest| rest.split(&end).next());
    inner
        .map(|text| text.trim_start_matches("<![CDATA[").trim_end_matches("]]>"))
        .collect()
}

#[fault]
fn random_edits(bed: &mut TestBed) -> Result<()> {
    write(bed, "other.yaml", "")?;
    let (front_end, _) = start(bed)?;
    let mut random = StdRng::seed_from_u64(55);
    let mut applied = edits::first();
    let mut codes = BTreeSet::new();
    for step in 0..40 {
        let mut cloud = applied.clone();
        edits::edit(&mut cloud, step, random.random()).context("the edit")?;
        write(bed, "other.yaml", &json!({"cloud": cloud}).to_string())?;
        let run = calls::cloud(&front_end, "apply --file /cloud/other.yaml", Kill::Never)?;
        codes.insert(run.code);
        if run.code != 0 {
            ensure!(run.code == 64, "wrong exit code: {cloud}: {run:#?}");
            ensure!(run.writes().is_empty(), "unexpected writes: {cloud}: {run:#?}");
            continue;
        }
        applied = cloud;
        let export = front_end.run(&["onepod", "cloud", "export"])?;
        by_hand(bed, &front_end, "plan", &export, 0)?;

        let pool = bed.call("one.vnpool.info", &[Int(-2), Int(-1), Int(-1)])?;
        let mut addresses = BTreeSet::new();
        let mut sizes = BTreeMap::new();
        for network in texts(&pool, "VNET") {
            let name = texts(network, "NAME").concat();
            let ranges = texts(network, "AR");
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
                let address = address.as_str().context("an address")?;
                let has = |line: &str| line.contains("held:") && line.contains(address);
                ensure!(export.lines().any(has), "{export}");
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

pub(super) fn with_dummy_driver(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_CONFIG", "/cloud/config.yaml");
    let driver = "oned: {'VM_MAD[NAME=dummy]': {EXECUTABLE: one_vmm_dummy, TYPE: xml}, SCHED_RETRY_TIME: 10, \
        MONITORING_INTERVAL_DATASTORE: 30}\n\
        monitord: {'IM_MAD[NAME=dummy]': {EXECUTABLE: one_im_sh, ARGUMENTS: -r 3 -t 15 -w 90 dummy, THREADS: 0}}";
    write(bed, "config.yaml", driver)
}

pub(super) fn wait_for_vm(bed: &TestBed, vm: i64, name: &str, wanted: &str) -> Result<()> {
    until(name, APPLY_TIMEOUT, || {
        let vm = bed.call("one.vm.info", &[Int(vm)])?;
        ensure!(texts(&vm, name).first().unwrap_or(&"") == &wanted, "{vm}");
        Ok(())
    })
}

/// Applies a file that must succeed, and returns the output.
pub(super) fn apply(bed: &mut TestBed, front_end: &Container, yaml: &str) -> Result<String> {
    Ok(by_hand(bed, front_end, "apply", yaml, 0)?.output)
}

#[fault]
fn corrections_arrive(bed: &mut TestBed) -> Result<()> {
    with_dummy_driver(bed)?;
    let (front_end, _) = start(bed)?;
    let typo = "cloud: {networks: {n: {VN_MAD: Dummy, BRIDGE: br0, INBOUND_AVG_BW: 1000, AR: {TYPE: ETHER, SIZE: 5}}}}";
    let failed = by_hand(bed, &front_end, "apply", typo, 1)?;
    expect(&failed.output, &["its driver has failed"])?;
    let network = typo.replace("Dummy", "dummy");
    apply(bed, &front_end, &network)?;
    if !bed.has_real_packages_for("a change of a running guest's network") {
        return Ok(());
    }
    let cloud = "cloud: {hosts: {kvm: {IM_MAD: dummy}}, datastores: {d: {TYPE: SYSTEM_DS, TM_MAD: dummy}}}";
    apply(bed, &front_end, cloud)?;
    let vm = allocate_vm(&bed.session(), "CPU = 1\nMEMORY = 64\nNIC = [NETWORK = n]")?;
    bed.call("one.vm.deploy", &[Int(vm), Int(0), Bool(false), Int(100)])?;
    wait_for_vm(bed, vm, "LCM_STATE", "3")?;
    wait_for_vm(bed, vm, "INBOUND_AVG_BW", "1000")?;
    apply(bed, &front_end, &network.replace("1000", "''"))?;
    wait_for_vm(bed, vm, "INBOUND_AVG_BW", "")
}
