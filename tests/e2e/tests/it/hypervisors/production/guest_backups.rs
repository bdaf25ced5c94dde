//! docs/guest-backups.md.

use anyhow::{Context as _, Result, ensure};

use super::guests::{POWERED_OFF, RUNNING, booted, id_of, play_lines, poll};
use super::site::Site;
use super::storage::wait_for_size;
use crate::expect::expect_words;
use crate::hypervisors::guest::show;
use crate::release::Release;
use crate::shell::blocks;

const PAGE: &str = include_str!("../../../../../../docs/guest-backups.md");
const PASSWORD: &str = "0123456789abcdef";
const GUEST: &str = "shared-guest";

pub(super) fn back_up_and_restore(release: &Release, site: &Site<'_>) -> Result<()> {
    site.play(
        PAGE,
        "## Declare a backup datastore",
        &format!("PASSWORD={PASSWORD}"),
    )?;
    wait_for_size(release, "backups")?;
    site.play(PAGE, "## Back up a guest", &format!("VM={GUEST}"))?;
    let before = booted(release, site, GUEST)?;
    let backup = id_of(&show(release, "vm", GUEST)?["BACKUPS"]["BACKUP_IDS"])?;
    let variables = &format!("VM={GUEST} BACKUP={backup}");
    let commands = blocks(PAGE, "## Restore a disk")?;
    let (power_off, restore) = commands[0].1.split_once('\n').context("one command")?;
    play_lines(release, site, power_off, variables, GUEST, &[POWERED_OFF])?;
    site.hosts
        .second
        .run(&format!("qemu-io -c 'write 0 512' {}", before.disk))?;
    play_lines(release, site, restore, variables, GUEST, &[POWERED_OFF, RUNNING])?;
    ensure!(
        booted(release, site, GUEST)?.marker == before.marker,
        "the disk is not restored"
    );
    let output = site.play(PAGE, "## Restore a copy", variables)?;
    let (_, copy) = output.split_once("Images: ").context("no image")?;
    poll("the copy", || {
        let image = show(release, "image", copy.trim())?;
        ensure!(image["STATE"] == "1", "{image}");
        Ok(())
    })
}

/// Makes one more backup of the guest.
pub(super) fn back_up(release: &Release, site: &Site<'_>) -> Result<()> {
    let ids = || anyhow::Ok(show(release, "vm", GUEST)?["BACKUPS"]["BACKUP_IDS"].take());
    let before = ids()?;
    site.play(PAGE, "## Back up a guest", &format!("VM={GUEST}"))?;
    booted(release, site, GUEST)?;
    ensure!(ids()? != before, "the guest has no new backup");
    Ok(())
}

/// restic fails on the guest's host. The guest's owner can read the attribute `ERROR` and the log.
pub(super) fn fail(release: &Release, site: &Site<'_>) -> Result<()> {
    let address = booted(release, site, GUEST)?.host;
    // The front-end would repair this fault.
    let skip = "echo SKIP_CHECKS=remotes | onehost update $0 --append && onepod restart sync-hosts";
    release.exec(&["sh", "-c", skip, &address])?;
    let host = site
        .hosts
        .all()
        .find(|host| host.address == address)
        .context("no host")?;
    host.run("chmod -x /var/tmp/one/datastore/restic/restic")?;
    site.play(PAGE, "## Back up a guest", &format!("VM={GUEST}"))?;
    let (id, error) = poll("the error", || {
        let vm = show(release, "vm", GUEST)?;
        let error = vm["USER_TEMPLATE"]["ERROR"].as_str();
        Ok((id_of(&vm)?, error.context("it has none")?.to_owned()))
    })?;
    let log = release.exec(&["cat", &format!("/var/lib/one/vms/{id}/vm.log")])?;
    expect_words(&log, &["RESTIC_PASSWORD=(omitted)", "Permission denied"])?;
    let readable = error + &log;
    ensure!(!readable.contains(PASSWORD), "{readable}");
    Ok(())
}
