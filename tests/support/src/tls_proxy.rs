//! What an Ingress is to a zone: a server that ends TLS in front of oned's API.

use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use crate::certificates::Issued;
use crate::pod::Pod;
use crate::process::Running;
use crate::wait::until;

/// Listens on port 443 of the API's address, in the pod's network, until the process is dropped.
pub fn start(pod: &Pod, api: SocketAddr, issued: &Issued) -> Result<Running> {
    fs::write(
        pod.path("proxy.pem"),
        format!("{}{}", issued.certificate, issued.key),
    )?;
    let mut command = Command::new("env");
    if let Some(network) = pod.network {
        command.args(["ip", "netns", "exec", network]);
    }
    let listen = format!(
        "OPENSSL-LISTEN:443,bind={},reuseaddr,fork,nodelay,verify=0,cert=proxy.pem",
        api.ip()
    );
    command
        .args(["socat", &listen, &format!("TCP:{api}")])
        .current_dir(pod.path(""));
    let proxy = Running::start_logged(&mut command, &pod.path("proxy.log"))?;
    until("the TLS proxy", Duration::from_secs(10), || {
        Ok(TcpStream::connect((api.ip(), 443))?)
    })?;
    Ok(proxy)
}

/// Gives a zone's pod this authority, as `extraCAs` of the chart does. A running container sees the change.
pub fn trust(pod: &mut Pod, authority: &str) -> Result<()> {
    if !pod.volumes.contains(&"/ca") {
        pod.add_volume("/ca")?;
        pod.add_volume("/etc/ssl/onepod")?;
        pod.set("ONEPOD_EXTRA_CAS", "/ca");
    }
    Ok(fs::write(pod.path("-ca/0.crt"), authority)?)
}
