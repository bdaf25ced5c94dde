//! Ceph on the second host, without authentication.

use anyhow::Result;

use super::Hosts;

pub(super) fn start(hosts: &Hosts) -> Result<()> {
    let (server, script) = (&hosts.second, include_str!("../../../scripts/ceph"));
    server.run(&format!("set -- {}\n{{\n{script}\n}} </dev/null", server.address))?;
    let configuration = server.run("cat /etc/ceph/ceph.conf")?;
    hosts.run(&format!("echo '{configuration}' >/etc/ceph/ceph.conf"))
}
