//! `onepod stand-in`: takes the place of the front-end in a trial pod, so that a container which uses one of its ports fails there too.

use std::net::Ipv4Addr;
use std::process::ExitCode;

use onepod_os::process::signals::StopRequests;
use tokio::net::TcpSocket;

use crate::commands::CommandResult;

/// Occupies the ports until it is stopped. It does not listen, so clients are refused as they are before the front-end has started.
pub(crate) async fn run(ports: &[u16]) -> CommandResult {
    let mut stop = StopRequests::listen()?;
    let occupy = |port: &u16| {
        let socket = TcpSocket::new_v4().and_then(|socket| {
            socket
                .bind((Ipv4Addr::UNSPECIFIED, *port).into())
                .map(|()| socket)
        });
        socket.map_err(|error| {
            format!("another container of the pod uses the front-end's port {port}: {error}")
        })
    };
    let _sockets = ports.iter().map(occupy).collect::<Result<Vec<_>, _>>()?;
    stop.next().await;
    Ok(ExitCode::SUCCESS)
}
