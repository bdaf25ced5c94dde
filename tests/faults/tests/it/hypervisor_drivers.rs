//! The drivers for hypervisors: which ones start (`OPENNEBULA_HYPERVISOR_DRIVERS`), and where the hosts get them.

use std::os::unix::fs::chown;

use support::pod::ONEADMIN;

use crate::backup_steps::restart;
use crate::drivers::wait_for_hosts;
use crate::prelude::*;

const SETTING: &str = "OPENNEBULA_HYPERVISOR_DRIVERS";

fn loaded(bed: &TestBed) -> Result<Vec<&'static str>> {
    let log = fs::read_to_string(bed.pod.path("log/oned.log"))?;
    let is_loaded = |name: &&str| log.contains(&format!("Loading driver: {name}"));
    Ok(["kvm", "qemu", "lxc"].into_iter().filter(is_loaded).collect())
}

#[fault]
fn only_selected_start(bed: &mut TestBed) -> Result<()> {
    bed.pod.set(SETTING, "kvm,xen");
    bed.expect_refusal(64, &[SETTING, "xen", "kvm, qemu, lxc"])?;

    bed.pod.set(SETTING, "kvm");
    let mut front_end = bed.start_with_data()?;
    ensure!(loaded(bed)? == ["kvm"]);
    let monitord = fs::read_to_string(bed.pod.path("etc/monitord.conf"))?;
    // The arguments of each driver end with `-w 90` and its name.
    ensure!(monitord.contains("90 kvm"), "no `90 kvm`: {monitord}");
    ensure!(!monitord.contains("90 lxc"), "unexpected `90 lxc`: {monitord}");
    // Nothing monitors it.
    bed.call(
        "one.host.allocate",
        &[Text("box"), Text("dummy"), Text("lxc"), Int(-1)],
    )?;
    front_end.wait_output("box (lxc): add it to")?;
    let mut front_end = restart(bed, front_end)?;
    front_end.wait_output("box (lxc): add it to")?;

    bed.pod.environment.remove(SETTING);
    let _front_end = restart(bed, front_end)?;
    ensure!(loaded(bed)? == ["kvm", "qemu", "lxc"]);
    Ok(())
}

/// Release 7.6 has no `SCRIPTS_REMOTE_DIR`, and ignores one that is still set. The pod is its own hypervisor, through its ssh server.
#[fault]
fn remotes_move_in_7_6(bed: &mut TestBed) -> Result<()> {
    const PACKAGED: &str = "usr/share/onepod/etc/oned.conf";
    const DIRECTORY: &str = "/var/lib/one-remotes";
    bed.pod.add_volume(DIRECTORY)?;
    // A volume's folder is named after its path, with dashes.
    chown(bed.pod.path(&DIRECTORY.replace('/', "-")), Some(ONEADMIN), None)?;
    let front_end = bed.start_with_data()?;
    let shell = |script: &str| front_end.run(&["bash", "-ec", script]);
    let created = shell("onehost create \"$HOSTNAME\" --im kvm --vm kvm")?;
    let id = created.trim().trim_start_matches("ID: ");
    wait_for_hosts(bed)?;
    front_end.run_timer("sync-hosts")?.success()?;
    // A stand-in with the command line of a monitoring client; returns its pid.
    let client = |directory: &str, id: &str| {
        let program = format!("{directory}/im/kvm.d/monitord-client.rb");
        shell(&format!(
            "echo 'print fork {{ [$stdout, $stderr].each {{ _1.reopen(File::NULL) }}; sleep }}' | install -D /dev/stdin {program}
             ruby {program} kvm {id} name"
        ))
    };
    let old = client("/tmp/old", id)?;
    let current = client(DIRECTORY, id)?;
    let of_another_host = client("/tmp/old", "999")?;

    // As in a release without that key.
    let packaged = bed.image.read(PACKAGED)?;
    bed.image
        .write(PACKAGED, &packaged.replace("SCRIPTS_REMOTE_DIR", "#"), 0o644)?;
    front_end.run_timer("sync-hosts")?.success()?;
    shell(&format!("diff --recursive /var/lib/one/remotes {DIRECTORY}"))?;
    until("the end of the old client", bed.pod.timeouts.stop, || {
        shell(&format!("test ! -e /proc/{old}"))
    })?;
    shell(&format!("test -e /proc/{current} -a -e /proc/{of_another_host}")).map(drop)
}
