//! What OpenNebula's drivers and tools need from the pod, and what they leave in it.

use crate::files::give;
use crate::prelude::*;

const DRIVER_TIMEOUT: Duration = Duration::from_mins(1);

fn shell(front_end: &Container, script: &str) -> Result<String> {
    front_end.run(&["sh", "-ec", script])
}

/// Waits until oned has tried to monitor each host.
pub(crate) fn wait_for_hosts(bed: &TestBed) -> Result<()> {
    until("the state of the hosts", DRIVER_TIMEOUT, || {
        let new = bed.query("SELECT COUNT(*) FROM opennebula.host_pool WHERE state = 0")?;
        ensure!(new == "0", "{new} are new");
        Ok(())
    })
}

/// The emptyDirs have no sticky bit.
#[fault]
fn ruby_has_temporary_files_and_utf8(bed: &mut TestBed) -> Result<()> {
    const RUBY: &str = "Tempfile.create { }; print Encoding.default_external";
    let front_end = bed.start_with_data()?;
    let pid = front_end.pid_of(&front_end.service("oneflow")?)?;
    let service = fs::read_to_string(format!("/proc/{pid}/environ"))?.replace('\0', " ");
    for place in ["", "ssh \"$HOSTNAME\"", &format!("env -i {service}")] {
        let output = shell(
            &front_end,
            &format!("echo '{RUBY}' | {place} ruby -rtempfile 2>&1"),
        )?;
        ensure!(output.trim() == "UTF-8", "{place}: {output}");
    }
    Ok(())
}

#[fault]
fn only_finished_uploads_are_removed(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_with_data()?;
    let finished = "a".repeat(32);
    let running = "b".repeat(32);
    let own = "own.img";
    shell(
        &front_end,
        &format!("cd /var/tmp; truncate --size 1M {finished} {running} {own}"),
    )?;
    for name in [own, &finished] {
        let image = format!("NAME = \"{name}\"\nPATH = \"/var/tmp/{name}\"");
        bed.call("one.image.allocate", &[Text(&image), Int(1), Bool(true)])?;
    }
    until("the removal of the upload", DRIVER_TIMEOUT, || {
        shell(
            &front_end,
            &format!("onepod restart clean-uploads; test ! -e /var/tmp/{finished}"),
        )
    })?;
    shell(&front_end, &format!("cd /var/tmp; ls {running} {own}")).map(drop)
}

#[fault]
fn unusable_datastores_are_named(bed: &mut TestBed) -> Result<()> {
    const NFS: &str = "TM_MAD=shared NFS_AUTO_ENABLE=YES NFS_AUTO_HOST=127.0.0.1 NFS_AUTO_PATH=/srv";
    bed.pod.add_volume("/export")?;
    let front_end = bed.start_with_data()?;
    shell(&front_end, "ln -s /export /var/lib/one/datastores/100")?;
    for (name, attributes) in [
        ("mounted", NFS),
        ("nfs", NFS),
        ("bridged", "TM_MAD=fs_lvm_ssh BRIDGE_LIST=127.0.0.1"),
        ("lvm", "TM_MAD=fs_lvm_ssh"),
    ] {
        let template = format!("NAME={name} DS_MAD=fs {attributes}").replace(' ', "\n");
        bed.call("one.datastore.allocate", &[Text(&template), Int(-1)])?;
    }
    front_end.run_timer("check-datastores")?;
    let text = shell(&front_end, "onepod status")?;
    expect(&text, &["mount the export at /var/lib/one/datastores/101"])?;
    expect(&text, &["fs_lvm_ssh cannot run"])?;
    let status = front_end.status()?;
    let found = status["unusable_datastores"].as_array().into_iter().flatten();
    let mut names: Vec<_> = found.filter_map(|datastore| datastore["name"].as_str()).collect();
    names.sort_unstable();
    ensure!(names == ["lvm", "nfs"], "{names:?}");
    Ok(())
}

/// The pod is its own hypervisor, through its ssh server.
#[fault]
fn changed_remotes_reach_the_hosts(bed: &mut TestBed) -> Result<()> {
    const FILE: &str = "var/lib/one/remotes/hooks/own";
    let sync = |front_end: &Container| {
        front_end.run_timer("sync-hosts")?;
        shell(front_end, "cat /var/tmp/one/hooks/own || echo removed")
    };
    bed.pod.add_volume("/given")?;
    bed.pod.set("ONEPOD_FILES", "/given");
    give(bed, &[(FILE, "first")])?;
    let mut front_end = bed.start_with_data()?;
    shell(&front_end, "onehost create \"$HOSTNAME\" --im kvm --vm kvm")?;
    wait_for_hosts(bed)?;
    ensure!(sync(&front_end)?.trim() == "first");
    for (files, expected) in [(&[(FILE, "second")][..], "second"), (&[], "removed")] {
        front_end.stop()?;
        give(bed, files)?;
        front_end = bed.start_again()?;
        let found = sync(&front_end)?;
        ensure!(found.trim() == expected, "{found}");
    }
    Ok(())
}
