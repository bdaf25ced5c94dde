//! docs/shared-storage.md in a cloud that has templates already.

use anyhow::{Context as _, Result, ensure};

use super::guests::{RUNNING, UNDEPLOYED, booted, id_of, play_lines, poll};
use super::site::{Site, TENANT_PASSWORD};
use crate::expect::expect_words;
use crate::hypervisors::guest::show;
use crate::hypervisors::shared_folder;
use crate::release::Release;
use crate::shell::blocks;
use crate::threads::each_at_once;

const PAGE: &str = include_str!("../../../../../../docs/shared-storage.md");

pub(super) fn steps(release: &mut Release, site: &Site<'_>) -> Result<()> {
    release.step("Ceph without COMPATIBLE_SYS_DS", |release| {
        mix_wrongly(release, site)
    })?;
    release.step("declare the storage", |release| declare(release, site))?;
    release.step("the tenants' old templates boot", |release| {
        start_local_guests(release, site)
    })?;
    release.step("guests on Ceph and on the shared file system", |release| {
        work_on_both(release, site)
    })?;
    release.step("a local template after a flag", |release| {
        site.shell.run(
            "for name in FIRST SECOND; do echo $name=local >more.tmpl; kubectl opennebula onevm update ceph-guest --append ./more.tmpl; done",
        )?;
        expect_words(&show(release, "vm", "ceph-guest")?.to_string(), &["FIRST", "SECOND"])
    })
}

pub(super) fn wait_for_size(release: &Release, datastore: &str) -> Result<()> {
    poll(datastore, || {
        ensure!(show(release, "datastore", datastore)?["TOTAL_MB"] != "0");
        Ok(())
    })
}

fn mix_wrongly(release: &Release, site: &Site<'_>) -> Result<()> {
    site.play(&PAGE.replace("{COMPATIBLE_SYS_DS: system}", "{}"), "## Ceph", "")?;
    wait_for_size(release, "ceph-system")?;
    expect_words(
        &site.shell.run("kubectl opennebula cloud plan 2>&1")?,
        &["default does not work with ceph-system"],
    )?;
    let choice = r#"SCHED_DS_REQUIREMENTS="NAME=\"ceph-system\"""#;
    release.exec(&[
        "onetemplate",
        "instantiate",
        "web",
        "--name",
        "wrong",
        "--raw",
        choice,
    ])?;
    poll("oned's reason", || {
        expect_words(
            &release.exec(&["onepod", "status"])?,
            &["does not support transfer mode: ceph"],
        )
    })?;
    ensure!(
        !release.health("/status")?.contains("transfer mode"),
        "a tenant's text needs no login"
    );
    release.exec(&["onevm", "terminate", "wrong"]).map(drop)
}

fn declare(release: &Release, site: &Site<'_>) -> Result<()> {
    site.play(PAGE, "## Ceph", "")?;
    site.play(PAGE, "## A shared file system", "")?;
    let id = |name| id_of(&show(release, "datastore", name)?);
    let (images, guests) = (id("shared")?, id("shared-system")?);
    shared_folder::mount(&site.hosts, &images, &guests)?;
    site.play(
        PAGE,
        "## Mount the file system",
        &format!("IMAGES={images} GUESTS={guests}"),
    )?;
    ["ceph", "shared", "shared-system"]
        .iter()
        .try_for_each(|name| wait_for_size(release, name))
}

/// They avoid the first host, which will fail with its disks.
fn start_local_guests(release: &Release, site: &Site<'_>) -> Result<()> {
    let first = &site.hosts.first.address;
    site.shell.run(&format!(
        "kubectl opennebula onehost disable {first}
         kubectl opennebula onetemplate instantiate web --name of-alice --user alice --password {TENANT_PASSWORD}
         kubectl opennebula onevm create --name of-bob --cpu 0.1 --memory 64 --disk 'oneadmin[ubuntu-24.04]' \\
           --nic 'oneadmin[reports]' --user bob --password {TENANT_PASSWORD}"
    ))?;
    for name in ["of-alice", "of-bob"] {
        expect_words(&booted(release, site, name)?.disk, &["/datastores/0/"])?;
    }
    release.exec(&["onehost", "enable", first]).map(drop)
}

fn work_on_both(release: &Release, site: &Site<'_>) -> Result<()> {
    for storage in ["ceph", "shared"] {
        site.play(PAGE, "## Start a guest there", &format!("STORAGE={storage}"))?;
    }
    each_at_once(["ceph", "shared"], |storage| work(release, site, storage)).map(drop)
}

fn work(release: &Release, site: &Site<'_>, storage: &str) -> Result<()> {
    let name = format!("{storage}-guest");
    let before = booted(release, site, &name)?;
    let other = site
        .hosts
        .all()
        .find(|host| host.address != before.host)
        .context("one host")?;
    let commands = &blocks(PAGE, "## Work with the guest")?[0].1;
    let variables = format!("STORAGE={storage} HOST={} SIZE=64M", other.address);
    let states = [RUNNING, RUNNING, RUNNING, UNDEPLOYED, RUNNING];
    play_lines(release, site, commands, &variables, &name, &states)?;
    let vm = show(release, "vm", &name)?;
    expect_words(&vm["HISTORY_RECORDS"].to_string(), &[&other.address])?;
    expect_words(&vm["SNAPSHOTS"].to_string(), &["first"])?;
    let after = booted(release, site, &name)?;
    expect_words(
        &other.run(&format!("qemu-img info -U {}", after.disk))?,
        &["64 MiB"],
    )?;
    ensure!(after.marker == before.marker, "the guest has another disk");
    Ok(())
}
