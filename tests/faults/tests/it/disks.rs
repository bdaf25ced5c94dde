//! Volumes that fill under a running front-end, and are freed again.

use support::namespaces;

use crate::prelude::*;
use crate::volume::{FILLER, fill};

mod churn;
pub(crate) mod imports;

const TIMEOUT: Duration = Duration::from_secs(30);

const DUMMY_DRIVERS: &str = "oned: {'VM_MAD[NAME=dummy]': {EXECUTABLE: one_vmm_dummy, TYPE: xml}}\n\
    monitord: {'IM_MAD[NAME=dummy]': {EXECUTABLE: one_im_sh, ARGUMENTS: -r 3 -t 15 -w 90 dummy, THREADS: 0}}";

/// Starts a front-end with the dummy host 0 and the system datastore 100.
fn start_with_host(bed: &mut TestBed) -> Result<Container> {
    bed.pod.set_config(DUMMY_DRIVERS)?;
    bed.pod.set("ONEPOD_DISABLE", "fireedge,oneflow,onegate");
    let front_end = bed.start_services()?;
    bed.call(
        "one.datastore.allocate",
        &[Text("NAME = dummy TYPE = SYSTEM_DS TM_MAD = dummy"), Int(-1)],
    )?;
    bed.call(
        "one.host.allocate",
        &[Text("localhost"), Text("dummy"), Text("dummy"), Int(-1)],
    )?;
    Ok(front_end)
}

fn run_vm(bed: &TestBed, template: &str) -> Result<i64> {
    let id = allocate_vm(&bed.session(), template)?;
    bed.call("one.vm.deploy", &[Int(id), Int(0), Bool(false), Int(100)])?;
    until("a running machine", TIMEOUT, || {
        expect(&bed.call("one.vm.info", &[Int(id)])?, &["<LCM_STATE>3<"])
    })?;
    Ok(id)
}

/// Waits until `onepod status` has exactly one warning about a volume for each of these texts, in its first paragraph.
fn wait_for_warnings(front_end: &Container, warnings: &[&str]) -> Result<String> {
    until("the warnings about volumes", TIMEOUT, || {
        let status = front_end.run(&["onepod", "status"])?;
        let top: Vec<_> = status
            .lines()
            .skip(1)
            .take_while(|line| !line.is_empty())
            .collect();
        ensure!(
            status.matches("The volume of ").count() == warnings.len(),
            "{status}"
        );
        expect(&top.join("\n"), warnings)?;
        Ok(status)
    })
}

#[fault]
fn each_full_volume_is_in_the_status(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/var/lib/one/datastores")?;
    let volumes = ["volume", "-var-lib-one-datastores", "log", "var-tmp"].map(|name| bed.pod.path(name));
    for (volume, size) in volumes.iter().zip([160, 16, 16, 16]) {
        namespaces::mount_memory(volume, &format!("size={size}m,nr_inodes=5000,mode=2777,gid=9869"))?;
    }
    let mut front_end = bed.start_with_data()?;
    expect(&wait_for_warnings(&front_end, &[])?, &["log lines dropped: 0"])?;

    let [_, datastores, _, uploads] = &volumes;
    fs::write(uploads.join(FILLER), vec![0; 15 << 20])?;
    let small_files = datastores.join("small-files");
    fs::create_dir(&small_files)?;
    ensure!((0..5000).any(|name| fs::write(small_files.join(name.to_string()), "").is_err()));
    let status = wait_for_warnings(&front_end, &["/var/tmp is nearly full", "and 0 of 5000 inodes"])?;
    expect(&status, &["/var/lib/one/datastores is full"])?;
    fs::remove_dir_all(small_files)?;

    volumes.iter().try_for_each(|volume| fill(volume))?;
    wait_for_warnings(
        &front_end,
        &[
            "/var/lib/one is full",
            "/var/lib/one/datastores is full",
            "/var/log/one is full: 0 B",
            "/var/tmp is full",
        ],
    )?;
    expect(
        &front_end.get("/metrics")?.success()?,
        &["onepod_volume_state{path=\"/var/log/one\",state=\"full\"} 1"],
    )?;
    bed.check_database()?;

    for volume in &volumes {
        fs::remove_file(volume.join(FILLER))?;
    }
    expect(
        &wait_for_warnings(&front_end, &[])?,
        &["log lines dropped: unknown"],
    )?;
    front_end.wait_output("volumes: /var/log/one has space")?;
    if bed.has_real_packages_for("oned's log after a full volume") {
        ensure!(bed.call("one.vm.info", &[Int(987_654)]).is_err());
        front_end.wait_output("[987654]")?;
    }
    bed.check_data()
}
