//! Hosts named `stand-in-…` that have only the folders and the domains of guests. Real OpenSSH reaches them through a pipe, so they need no network.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;

use anyhow::Result;

use crate::opennebula::Value::{Int, Text};
use crate::testbed::TestBed;

const SERVE: &str = r#"#!/bin/sh
touch /tmp/stand-in-was-asked
[ ! -e "/hosts/$1/off" ] || { echo "No route to host" >&2; exit 1; }
exec /usr/sbin/sshd -i -f /run/onepod/sshd_config -o "ForceCommand=/usr/local/bin/stand-in-shell $1"
"#;

/// sshd knows no address of a pipe, but a host asks the address from which it was last managed.
const SHELL: &str = r#"#!/bin/sh
export STAND_IN="/hosts/$1" HOME="/hosts/.homes/$1" SSH_CLIENT="127.0.0.1 0 22"
eval "$(printf %s "$SSH_ORIGINAL_COMMAND" | sed "s,/var/lib/one/*datastores,/hosts/$1,")"
"#;

/// Knows `list --name`, and a series of commands in one argument, of which it answers `dumpxml`.
const VIRSH: &str = r#"#!/bin/sh
cd "$STAND_IN/domains" 2>/dev/null || exit 0
case $* in *" list --name") exec ls ;; esac
for word in $*; do
  [ "$previous" != dumpxml ] || names="$names ${word%;}"
  previous=$word
done
exec cat $names </dev/null
"#;

/// Call this before the first start.
pub fn prepare(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/hosts")?;
    bed.image.write("usr/local/bin/stand-in", SERVE, 0o755)?;
    bed.image.write("usr/local/bin/stand-in-shell", SHELL, 0o755)?;
    bed.image.write("usr/local/bin/virsh", VIRSH, 0o755)?;
    let client = "Host stand-in-*\n ProxyCommand /usr/local/bin/stand-in %h\n UserKnownHostsFile /dev/null\n";
    bed.image
        .write("etc/ssh/ssh_config.d/00-stand-ins.conf", client, 0o644)
}

/// One such host.
#[derive(Debug)]
pub struct StandIn {
    id: i64,
    folder: PathBuf,
}

impl StandIn {
    /// Registers a host that nothing monitors.
    pub fn add(bed: &TestBed, number: u32) -> Result<Self> {
        let name = format!("stand-in-{number}");
        let id = bed.call(
            "one.host.allocate",
            &[Text(&name), Text("dummy"), Text("kvm"), Int(-1)],
        )?;
        let folder = bed.pod.path("-hosts").join(name);
        fs::create_dir(&folder)?;
        Ok(Self {
            id: id.parse()?,
            folder,
        })
    }

    /// Sets it offline in OpenNebula, so that the front-end no longer checks it.
    pub fn set_offline(&self, bed: &TestBed) -> Result<()> {
        const OFFLINE: i64 = 2;
        bed.call("one.host.status", &[Int(self.id), Int(OFFLINE)])
            .map(drop)
    }

    /// Gives it a guest's folder with a disk and this `vm.xml`.
    pub fn add_guest(&self, id: i64, document: &str) -> Result<()> {
        let folder = self.folder.join(format!("0/{id}"));
        fs::create_dir_all(&folder)?;
        fs::write(folder.join("disk.0"), "")?;
        Ok(fs::write(folder.join("vm.xml"), document)?)
    }

    /// Makes a guest run there, with this XML of libvirt.
    pub fn add_domain(&self, id: i64, document: &str) -> Result<()> {
        let folder = self.folder.join("domains");
        fs::create_dir_all(&folder)?;
        Ok(fs::write(folder.join(format!("one-{id}")), document)?)
    }

    /// Lets it see the front-end's directory of a datastore, as on a shared file system.
    pub fn share_datastore(&self, id: i64) -> Result<()> {
        Ok(symlink(
            format!("/var/lib/one/datastores/{id}"),
            self.folder.join(id.to_string()),
        )?)
    }

    /// Makes it unreachable.
    pub fn cut_off(&self) -> Result<()> {
        Ok(fs::write(self.folder.join("off"), "")?)
    }

    /// Undoes [`Self::cut_off`].
    pub fn reconnect(&self) -> Result<()> {
        Ok(fs::remove_file(self.folder.join("off"))?)
    }
}
