//! Follows the guides for shared storage, backups of guests and dead hosts. A folder that the pod and both hosts mount stands in for NFS.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use support::wait::{GiveUp, until_every};

use super::cloud::TIMEOUT;
use super::disks::{self, NO_MARKER};
use super::{setup, shared_folder};
use crate::expect::expect_words;
use crate::hypervisors::guest::show;
use crate::hypervisors::{Hosts, address, start_hosts};
use crate::release::{Release, scenario};
use crate::shell::{Shell, blocks};

mod dead_hosts;

const NETWORK: u8 = 8;
const STORAGE: &str = include_str!("../../../../../../docs/shared-storage.md");
const BACKUPS: &str = include_str!("../../../../../../docs/guest-backups.md");
const BACKUP_PASSWORD: &str = "0123456789abcdef";

/// Each look starts one of OpenNebula's commands.
const POLL_INTERVAL: Duration = Duration::from_secs(4);

/// `STATE` and `LCM_STATE`.
const RUNNING: [&str; 2] = ["3", "3"];
const POWERED_OFF: [&str; 2] = ["8", "0"];
const UNDEPLOYED: [&str; 2] = ["9", "0"];

/// Each storage, with the disk of its guest.
const GUESTS: [(&str, &str); 2] = [
    ("ceph", "rbd:one/one-0-0-0"),
    ("shared", "/var/lib/one/datastores/103/1/disk.0"),
];

/// What the guide asks of the hosts. The test's Ceph checks no key.
const PREPARE_HOST: &str = r#"set -e
uuid=6f0b3c1e-5a7d-4e29-9c44-0d8a2b7e1f35
echo "<secret><uuid>$uuid</uuid><usage type='ceph'><name>libvirt</name></usage></secret>" >/tmp/secret
virsh secret-define /tmp/secret
virsh secret-set-value $uuid "$(ceph-authtool --gen-print-key)""#;

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn production_guides() -> Result<()> {
    scenario(production_guides, |release| {
        let hosts = start_hosts(release, NETWORK)?;
        let reader = Reader {
            shell: Shell::new(release)?,
            hosts: &hosts,
        };
        release.step("install", |release| reader.install(release))?;
        release.step("declare the storage", |release| {
            reader.play(STORAGE, "## Ceph", "")?;
            wait_for_size(release, "ceph")?;
            reader.play(STORAGE, "## A shared file system", "")?;
            wait_for_size(release, "shared")
        })?;
        for (storage, disk) in GUESTS {
            release.step(storage, |release| reader.work(release, storage, disk))?;
        }
        release.step("a local template after a flag", |release| {
            reader.shell.write("more.tmpl", "REMARK=local")?;
            let update = "kubectl opennebula onevm update ceph-guest --append ./more.tmpl";
            reader.shell.run(update)?;
            let attributes = &show(release, "vm", "ceph-guest")?["USER_TEMPLATE"];
            expect_words(&attributes.to_string(), &["REMARK", "SCHED_DS_REQUIREMENTS"])
        })?;
        release.step("backups", |release| reader.back_up(release))?;
        dead_hosts::steps(release, &reader)?;
        release.step("a failed backup", |release| reader.fail_backup(release))
    })
}

struct Reader<'a> {
    shell: Shell,
    hosts: &'a Hosts,
}

impl Reader<'_> {
    /// Runs a section with the test's addresses. `variables` are assignments of the shell.
    fn play(&self, page: &str, heading: &str, variables: &str) -> Result<String> {
        let page = page
            .replace("192.0.2.", address(NETWORK, 0).trim_end_matches('0'))
            .replace("\n\n```\n", &format!("\n\n```\n{variables}\n"));
        self.shell.play(&page, heading)
    }

    /// Runs a section's commands one at a time, and waits for a state of the guest after each.
    fn play_lines(
        &self,
        release: &Release,
        commands: &str,
        variables: &str,
        guest: &str,
        states: &[[&str; 2]],
    ) -> Result<()> {
        ensure!(commands.trim().lines().count() == states.len(), "{commands}");
        for (line, state) in commands.lines().zip(states) {
            self.shell.run(&format!("{variables}\n{line}"))?;
            wait_for(release, guest, *state).context(line.to_owned())?;
        }
        Ok(())
    }

    fn install(&self, release: &mut Release) -> Result<()> {
        release.values = json!({
            "extraObjects": shared_folder::objects(release, self.hosts),
            "persistence": {"accessModes": ["ReadWriteMany"]},
            "hypervisors": {"drivers": ["qemu"]},
            "config": {"oned": {"SCHED_MAX_WND_LENGTH": 1}, "monitord": {"MONITORING_INTERVAL_HOST": 45, "PROBES_PERIOD": {"BEACON_HOST": 15}}},
        });
        setup::install_with_hosts(release, self.hosts)?;
        self.hosts.run(PREPARE_HOST)?;
        shared_folder::mount(self.hosts)?;
        let raw = disks::write_image(release)?;
        release.exec(&["qemu-img", "convert", "-O", "qcow2", raw, "/tmp/guest"])?;
        self.shell
            .run("kubectl opennebula exec -- cat /tmp/guest >guest.qcow2")?;
        ensure!(fs::read(self.shell.directory.path().join("guest.qcow2"))?.starts_with(b"QFI"));
        Ok(())
    }

    fn marker(&self, disk: &str) -> Result<String> {
        let read = format!(
            "qemu-img dd -U bs=512 count=1 if={disk} of=/tmp/sector && od -An -j64 -N4 -tx4 /tmp/sector"
        );
        Ok(self.hosts.second.run(&read)?.trim().to_owned())
    }

    fn work(&self, release: &Release, storage: &str, disk: &str) -> Result<()> {
        let guest = format!("{storage}-guest");
        self.play(STORAGE, "## Start a guest there", &format!("STORAGE={storage}"))?;
        let vm = wait_for(release, &guest, RUNNING)?;
        let marker = until_every(POLL_INTERVAL, "the guest's marker", TIMEOUT, || {
            Some(self.marker(disk)?)
                .filter(|marker| marker != NO_MARKER)
                .context("it has none")
        })?;
        let other = u8::from(host_of(&vm) == "0").to_string();
        let commands = &blocks(STORAGE, "## Work with the guest")?[0].1;
        let states = [RUNNING, RUNNING, RUNNING, UNDEPLOYED, RUNNING];
        self.play_lines(
            release,
            commands,
            &format!("STORAGE={storage} HOST={other} SIZE=64M"),
            &guest,
            &states,
        )?;
        let vm = show(release, "vm", &guest)?;
        ensure!(
            vm["HISTORY_RECORDS"]
                .to_string()
                .contains(&format!(r#""HID":"{other}""#)),
            "{vm}"
        );
        expect_words(&vm["SNAPSHOTS"].to_string(), &["first"])?;
        expect_words(
            &self.hosts.second.run(&format!("qemu-img info -U {disk}"))?,
            &["64 MiB"],
        )?;
        ensure!(self.marker(disk)? == marker, "the guest has another disk");
        Ok(())
    }

    fn back_up(&self, release: &Release) -> Result<()> {
        let variables = &format!("PASSWORD={BACKUP_PASSWORD} VM=shared-guest BACKUP=2");
        let (guest, disk) = ("shared-guest", GUESTS[1].1);
        self.play(BACKUPS, "## Declare a backup datastore", variables)?;
        wait_for_size(release, "backups")?;
        self.play(BACKUPS, "## Back up a guest", variables)?;
        wait_for(release, guest, RUNNING)?;
        let marker = self.marker(disk)?;
        let commands = blocks(BACKUPS, "## Restore a disk")?;
        let (power_off, restore) = commands[0].1.split_once('\n').context("one command")?;
        self.play_lines(release, power_off, variables, guest, &[POWERED_OFF])?;
        self.hosts
            .second
            .run(&format!("qemu-io -c 'write 0 512' {disk}"))?;
        ensure!(self.marker(disk)? != marker, "the disk is not damaged");
        self.play_lines(release, restore, variables, guest, &[POWERED_OFF, RUNNING])?;
        ensure!(self.marker(disk)? == marker, "the disk is not restored");
        expect_words(
            &self.play(BACKUPS, "## Restore a copy", variables)?,
            &["Images: 3"],
        )?;
        until_every(POLL_INTERVAL, "the copy", TIMEOUT, || {
            let image = show(release, "image", "3")?;
            ensure!(image["STATE"] == "1", "{image}");
            Ok(())
        })
    }

    /// restic fails on the remaining host. The guest's owner can read the attribute `ERROR` and the log.
    fn fail_backup(&self, release: &Release) -> Result<()> {
        // The front-end would repair this fault.
        release.exec(&[
            "sh",
            "-c",
            "echo SKIP_CHECKS=remotes | onehost update 1 --append && onepod restart sync-hosts",
        ])?;
        self.hosts
            .second
            .run("chmod -x /var/tmp/one/datastore/restic/restic")?;
        self.play(BACKUPS, "## Back up a guest", "VM=shared-guest")?;
        let error = until_every(POLL_INTERVAL, "the error", TIMEOUT, || {
            let vm = show(release, "vm", "shared-guest")?;
            let error = vm["USER_TEMPLATE"]["ERROR"].as_str();
            Ok(error.context("it has none")?.to_owned())
        })?;
        let log = release.exec(&["cat", "/var/lib/one/vms/1/vm.log"])?;
        expect_words(&log, &["RESTIC_PASSWORD=(omitted)", "Permission denied"])?;
        let readable = error + &log;
        ensure!(!readable.contains(BACKUP_PASSWORD), "{readable}");
        Ok(())
    }
}

fn wait_for_size(release: &Release, datastore: &str) -> Result<()> {
    until_every(POLL_INTERVAL, datastore, TIMEOUT, || {
        ensure!(show(release, "datastore", datastore)?["TOTAL_MB"] != "0");
        Ok(())
    })
}

fn wait_for(release: &Release, guest: &str, [state, lcm_state]: [&str; 2]) -> Result<Value> {
    until_every(POLL_INTERVAL, guest, TIMEOUT, || {
        let vm = show(release, "vm", guest)?;
        let attributes = &vm["USER_TEMPLATE"];
        ensure!(attributes["ERROR"].is_null(), GiveUp(attributes.to_string()));
        ensure!(
            vm["STATE"] == state && vm["LCM_STATE"] == lcm_state,
            "{} {} {attributes}",
            vm["STATE"],
            vm["LCM_STATE"]
        );
        Ok(vm)
    })
}

/// The id of the guest's host.
fn host_of(vm: &Value) -> &Value {
    let history = &vm["HISTORY_RECORDS"]["HISTORY"];
    &history.as_array().and_then(|all| all.last()).unwrap_or(history)["HID"]
}
