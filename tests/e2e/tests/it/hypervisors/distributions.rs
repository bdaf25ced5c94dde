//! The join script on hosts that differ from plain Debian. Each is a Debian host that has joined, and is then changed.

use anyhow::{Result, ensure};

use super::Host;
use super::inspect::{expect_unchanged, onepod_host, run_checks};
use crate::expect::{expect_failure, expect_words};
use crate::release::Release;

/// The node package was installed by hand. The script must bring back the same keys and ssh settings, and change nothing else.
pub(super) fn suse(host: &Host, script: &str) -> Result<()> {
    expect_unchanged(host, || {
        host.run(
            "rm -r /etc/ssh/ssh_config.d /etc/ssh/opennebula_known_hosts /var/lib/one/.ssh/authorized_keys && mv /etc/os-release /root
             printf '%s\\n' ID=opensuse-leap 'ID_LIKE=\"suse opensuse\"' VERSION_ID=16.0 >/etc/os-release",
        )?;
        expect_words(
            &host.run(script)?,
            &["keys and ssh are set up", "libvirt answers"],
        )?;
        host.run("mv /root/os-release /etc").map(drop)
    })
}

/// libvirt starts, but demands a password.
pub(super) fn silent_libvirt(host: &Host, script: &str) -> Result<()> {
    const FILE: &str = "/etc/libvirt/libvirtd.conf";
    host.run(&format!(
        "sed -i.good -e /^auth_unix_rw/d -e '1i auth_unix_rw = \"sasl\"' {FILE} && systemctl restart libvirtd"
    ))?;
    expect_failure(host.run(script), &["libvirt does not answer"])?;
    host.run(&format!("mv {FILE}.good {FILE} && systemctl restart libvirtd"))
        .map(drop)
}

/// `scripts/rhel-host` says which parts are real. The host stays like this.
pub(super) fn rhel(release: &Release, host: &Host, script: &str) -> Result<()> {
    host.run(include_str!("../../../scripts/rhel-host"))?;
    host.run(&onepod_host(release, "join-script --keep-firewall")?.success()?)?;
    let (code, mut rows) = run_checks(release, &host.address)?;
    rows.retain(|row| row["result"] == "failed");
    ensure!(code == 1, "wrong exit code: {rows:?}");
    ensure!(rows.len() == 1, "not exactly one failed check: {rows:?}");
    ensure!(
        rows[0]["check"] == "migration",
        "another check has failed: {rows:?}"
    );

    host.run(script)?;
    expect_unchanged(host, || host.run(script).map(drop))?;
    host.run(
        "set -ex
         systemctl is-active virtqemud
         systemctl is-enabled virtqemud
         uuid=$(grep ^host_uuid /etc/libvirt/virtqemud.conf | grep -oE '[-0-9a-f]{36}')
         virsh --connect qemu:///system capabilities | grep $uuid
         grep '^/var/lib/one/datastores.*:virt_image_t:' /etc/selinux/fcontext
         grep -x /var/lib/one/datastores /run/labelled
         grep '^virt_use_nfs' /etc/selinux/boolean
         firewall-cmd --permanent --zone=work --query-port=49152-49215/tcp",
    )
    .map(drop)
}
