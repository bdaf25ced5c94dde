//! Volumes with another owner or without space, and mounts that are missing.

use std::fs::{File, Permissions};
use std::io::Write as _;
use std::os::unix::fs::{PermissionsExt as _, chown};

use support::leaks::files_below;
use support::namespaces;
use support::pod::ONEADMIN;

use crate::prelude::*;

/// The file that fills a volume.
pub(crate) const FILLER: &str = "filler";

/// The volume belongs to another user: refused with path, owner and `fsGroup`.
#[fault]
fn volume_of_another_user_is_refused(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let volume = bed.pod.volume();
    process::run_line("chown -R 1000:1000", &[&volume])?;
    fs::set_permissions(&volume, Permissions::from_mode(0o755))?;
    // The kubelet sets it in every container. Without it, the advice is that for Docker.
    bed.pod.set("KUBERNETES_SERVICE_HOST", "127.0.0.1");
    bed.expect_refusal(1, &["/var/lib/one", "1000", "fsGroup"])?;
    process::run_line("chown -R 9869:9869", &[&volume])?;
    chown(&volume, Some(0), Some(ONEADMIN))?;
    fs::set_permissions(&volume, Permissions::from_mode(0o2777))?;
    bed.start_again().map(drop)
}

/// The volume is full at the start: refused with the path and what to do.
#[fault]
fn full_volume_is_refused(bed: &mut TestBed) -> Result<()> {
    let volume = mount_small(bed)?;
    bed.create_stopped()?;
    // Only a start that has a file to write needs space.
    let missing = files_below(&volume.join("remotes"))
        .into_iter()
        .find(|file| fs::metadata(file).is_ok_and(|file| file.len() > 0))
        .context("the volume has no remotes")?;
    fs::remove_file(&missing)?;
    fill(&volume)?;
    bed.pod.replace_empty_dirs()?;
    bed.expect_refusal(1, &["/var/lib/one", "enlarge the volume"])?;
    fs::remove_file(volume.join(FILLER))?;
    let _front_end = bed.start_again()?;
    ensure!(missing.exists(), "{} was not restored", missing.display());
    Ok(())
}

/// The volume becomes full under a running front-end: the API works, oned can restart, and nothing is lost.
#[fault]
fn volume_becomes_full(bed: &mut TestBed) -> Result<()> {
    let volume = mount_small(bed)?;
    let mut front_end = bed.start_with_data()?;
    fill(&volume)?;
    bed.check_data()?;
    let oned = front_end.service("oned")?;
    front_end.signal_service(&oned, Signal::KILL)?;
    front_end.wait_restarted(&oned)?;
    front_end.wait_ready()?;
    bed.check_data()?;
    front_end.expect_alive()?;
    fs::remove_file(volume.join(FILLER))?;
    front_end.stop()?;
    bed.start_again().map(drop)
}

/// The root file system is read-only and nothing needs to write to it. A missing emptyDir is refused by its path.
#[fault]
fn missing_empty_dirs_are_named(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let touched = front_end.exec(&[], &["touch", "/usr/probe", "/etc/probe", "/var/lib/probe"])?;
    let refusals = touched.stderr.matches("Read-only file system").count();
    ensure!(
        touched.code != 0,
        "the command succeeded: the root is writable: {}",
        touched.stderr
    );
    ensure!(
        refusals == 3,
        "not three refusals: the root is writable: {}",
        touched.stderr
    );
    front_end.stop()?;
    for mount in ["/etc/one", "/run", "/var/log/one"] {
        bed.pod.replace_empty_dirs()?;
        bed.pod.without = vec![mount];
        let code = bed.start()?.wait()?;
        ensure!(code != 0, "it runs without {mount}");
        bed.pod.expect_message(&[mount])?;
    }
    bed.pod.without.clear();
    bed.start_in_new_pod().map(drop)
}

/// Replaces the volume by a small one; returns its path.
pub(crate) fn mount_small(bed: &TestBed) -> Result<PathBuf> {
    let volume = bed.pod.volume();
    namespaces::mount_memory(&volume, "size=160m,mode=2777,uid=0,gid=9869")?;
    Ok(volume)
}

/// Writes until there is no space left.
pub(crate) fn fill(volume: &Path) -> Result<()> {
    let mut file = File::create(volume.join(FILLER))?;
    for size in [1 << 20, 1 << 12, 1] {
        let block = vec![b'x'; size];
        while file.write_all(&block).is_ok() {}
    }
    Ok(())
}

/// oned would report success for changes that it could not store.
#[fault]
fn sqlite_takes_no_change_on_a_full_volume(bed: &mut TestBed) -> Result<()> {
    bed.pod.use_sqlite();
    let volume = mount_small(bed)?;
    let _front_end = bed.start_services()?;
    let update = || bed.call("one.user.update", &[Int(0), Text("MARK = new"), Int(1)]);
    fill(&volume)?;
    let refusal = update().err().context("the change was acknowledged")?;
    expect(
        &format!("{refusal:#}"),
        &["volume is full, so nothing was changed"],
    )?;
    fs::remove_file(volume.join(FILLER))?;
    update()?;
    expect(&bed.call("one.user.info", &[Int(0)])?, &["<MARK>"])
}
