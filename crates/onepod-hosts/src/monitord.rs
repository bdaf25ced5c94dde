//! Tells monitord that a host has failed, as the host's agent would. oned has no call for that, and moves a guest without its host only
//! after that host has failed (7.0.2 to 7.4.0, `MonitorDriverProtocol::_beacon_host`).

use std::io::Read as _;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use flate2::Compression;
use flate2::read::ZlibEncoder;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::vendor::keys;
use tokio::net::UdpSocket;

pub(crate) const DEFAULT_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 4124);

/// Where monitord listens, as the pod itself reaches it.
pub(crate) fn address(paths: &Paths) -> Result<SocketAddr, BoxError> {
    let file = crate::configuration(&paths.monitord_conf())?;
    let bound = file
        .get_in("NETWORK", "ADDRESS")
        .and_then(|text| text.parse::<IpAddr>().ok());
    let port = keys::MONITORD_PORT.read(&file).and_then(|port| port.parse().ok());
    Ok(SocketAddr::new(
        bound
            .filter(|address| !address.is_unspecified())
            .unwrap_or(DEFAULT_ADDRESS.ip()),
        port.unwrap_or(DEFAULT_ADDRESS.port()),
    ))
}

pub(crate) async fn report_failure(host: i32, reason: &str, paths: &Paths) -> Result<(), BoxError> {
    let mut payload = Vec::new();
    ZlibEncoder::new(reason.as_bytes(), Compression::fast()).read_to_end(&mut payload)?;
    let message = format!("BEACON_HOST FAILURE {host} 0 {}", BASE64_STANDARD.encode(payload));
    let address = address(paths)?;
    UdpSocket::bind((address.ip(), 0))
        .await?
        .send_to(message.as_bytes(), address)
        .await?;
    Ok(())
}
