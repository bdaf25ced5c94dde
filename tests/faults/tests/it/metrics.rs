//! Metrics of OpenNebula's own objects (`ONEPOD_METRICS_INTERVAL`).

use support::http;

use crate::prelude::*;

/// Two intervals.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(40);

/// Hosts, virtual machines and services are there; a deleted machine is gone after the next reading.
#[fault]
fn objects_of_the_cloud_have_metrics(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_METRICS_INTERVAL", "10");
    let mut front_end = bed.start_with_data()?;
    let vm = allocate_vm(&bed.session(), "NAME = \"deleted\"")?;
    let state = format!("opennebula_vm_state{{one_vm_id=\"{vm}\"}} ");
    let read = || front_end.get("/metrics/opennebula")?.success();
    let text = until("metrics of the machine", REFRESH_TIMEOUT, || {
        let text = read()?;
        // Hosts are read before machines, and perhaps before the host was created.
        expect(&text, &[&state, "opennebula_host_total 1\n"])?;
        Ok(text)
    })?;
    for sample in [
        &format!("opennebula_vm_mem_total_bytes{{one_vm_id=\"{vm}\"}} 67108864\n"),
        "opennebula_datastore_total 3\n",
        "one_datastore_type=\"SYSTEM\"",
        "onepod_pool_success{pool=\"networks\"} 1\n",
    ] {
        ensure!(text.contains(sample), "{sample}: {text}");
    }
    let oned = text
        .lines()
        .find(|line| line.starts_with("opennebula_oned_state{"));
    ensure!(oned.context("no state of oned")?.ends_with(" 1"), "{text}");
    bed.call("one.vm.action", &[Text("terminate-hard"), Int(vm)])?;
    until("the end of its metrics", REFRESH_TIMEOUT, || {
        ensure!(!read()?.contains(&format!("one_vm_id=\"{vm}\"")));
        Ok(())
    })?;
    front_end.stop()
}

/// With a port of their own, the metrics are nowhere else. Many clients get the same text at once, also while oned does not answer.
#[fault]
fn clients_read_metrics_while_oned_hangs(bed: &mut TestBed) -> Result<()> {
    const OWN_PORT: ([u8; 4], u16) = ([127, 0, 0, 1], 8090);
    bed.pod.set("ONEPOD_METRICS_INTERVAL", "10");
    bed.pod.set("ONEPOD_METRICS_PORT", "8090");
    bed.pod.set("ONEPOD_METRICS_VM_LABELS", "name,user");
    let mut front_end = bed.start_with_data()?;
    allocate_vm(&bed.session(), r#"NAME = "é, [1]""#)?;
    let read = || http::get(OWN_PORT.into(), "/metrics/opennebula")?.success();
    let wait_for = |words: &[&str], absent: &str| {
        until("other metrics", REFRESH_TIMEOUT, || {
            let text = read()?;
            expect(&text, words)?;
            ensure!(!text.contains(absent), "{absent} is in {text}");
            Ok(text)
        })
    };
    wait_for(&[r#",name="é, [1]",user="oneadmin"} 1"#], "pool=\"vms\"} 0")?;
    ensure!(front_end.get("/metrics/opennebula")?.status == 404);

    let oned = front_end.service("oned")?;
    front_end.signal_service(&oned, Signal::STOP)?;
    let text = wait_for(
        &["pool=\"vms\"} 0", "opennebula_oned_state"],
        "opennebula_vm_total",
    )?;
    let clients: Vec<_> = (0..20).map(|_| thread::spawn(read)).collect();
    for client in clients {
        let other = client.join().map_err(|_| anyhow!("a client panicked"))??;
        ensure!(other == text, "{other}\ninstead of\n{text}");
    }
    front_end.signal_service(&oned, Signal::CONT)?;
    wait_for(&["pool=\"vms\"} 1", "opennebula_vm_total"], "pool=\"vms\"} 0")?;
    front_end.stop()
}
