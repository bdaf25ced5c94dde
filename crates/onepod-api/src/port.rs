//! A port for clients that is open exactly while oned listens behind it.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use onepod_os::connections::{ACCEPT_ERROR_PAUSE, OpenConnections, Requests};
use rustix::net::sockopt;
use tokio::net::{TcpListener, TcpSocket, TcpStream, lookup_host};
use tokio::sync::watch;
use tokio::time::sleep;

use crate::config::Route;

/// Each look takes a few microseconds.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Clients and the API proxy return all at once after a handover. Beyond the backlog, the kernel resets some connections after their
/// request was sent, which a client cannot tell from a call that was executed.
const BACKLOG: u32 = 1024;

/// A client that takes nothing of its answer for this long loses the connection, and so frees the one to oned.
pub(crate) const WRITE_TIMEOUT: Duration = Duration::from_mins(1);

pub(crate) struct Connection {
    pub(crate) stream: TcpStream,
    pub(crate) client: Client,
    /// Changes when oned has stopped listening.
    pub(crate) closing: watch::Receiver<()>,
}

#[derive(Debug, Clone)]
pub(crate) struct Client {
    pub(crate) address: IpAddr,
    pub(crate) requests: Requests,
}

/// Runs `serve` for each connection, until it is dropped.
pub(crate) async fn mirror<F>(route: &Route, mut open: OpenConnections, serve: impl Fn(Connection) -> F)
where
    F: Future<Output = ()> + Send + 'static,
{
    let oned = Lookout::new(route.oned);
    let mut has_warned = false;
    loop {
        while !oned.has_listener() {
            sleep(POLL_INTERVAL).await;
        }
        let listener = match listen(route).await {
            Ok(listener) => listener,
            Err(error) => {
                if !std::mem::replace(&mut has_warned, true) {
                    let (host, port) = &route.public;
                    tracing::error!("api: cannot listen on port {port} of {host}: {error}");
                }
                sleep(POLL_INTERVAL).await;
                continue;
            }
        };
        has_warned = false;
        let (_is_open, closing) = watch::channel(());
        let oned_has_closed = async {
            while oned.has_listener() {
                sleep(POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            () = oned_has_closed => {}
            () = accept(&listener, &oned, &mut open, &closing, &serve) => {}
        }
    }
}

/// Returns if a client has found oned gone, so that its next attempt is refused instead of failing in the same way.
async fn accept<F>(
    listener: &TcpListener,
    oned: &Lookout,
    open: &mut OpenConnections,
    closing: &watch::Receiver<()>,
    serve: impl Fn(Connection) -> F,
) where
    F: Future<Output = ()> + Send + 'static,
{
    while oned.has_listener() {
        while !open.make_room() {
            sleep(ACCEPT_ERROR_PAUSE).await;
        }
        match listener.accept().await {
            Ok((stream, peer)) => {
                let (address, requests) = (peer.ip(), Requests::default());
                let task = tokio::spawn(serve(Connection {
                    stream,
                    client: Client {
                        address,
                        requests: requests.clone(),
                    },
                    closing: closing.clone(),
                }));
                open.add_with_requests(address, task.abort_handle(), requests);
                // In a burst, a connection must have been read before it can count as idle.
                tokio::task::yield_now().await;
            }
            Err(error) if error.kind() == io::ErrorKind::ConnectionAborted => {}
            Err(_) => {
                open.halve();
                sleep(ACCEPT_ERROR_PAUSE).await;
            }
        }
    }
}

async fn listen(route: &Route) -> io::Result<TcpListener> {
    let address = lookup_host(route.public.clone()).await?.next();
    let address = address.ok_or(io::ErrorKind::AddrNotAvailable)?;
    let socket = new_socket(address)?;
    socket.bind(address)?;
    // Accepted connections inherit both.
    sockopt::set_tcp_nodelay(&socket, true)?;
    sockopt::set_tcp_user_timeout(&socket, WRITE_TIMEOUT.as_millis().try_into().unwrap_or(u32::MAX))?;
    socket.listen(BACKLOG)
}

fn new_socket(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() {
        TcpSocket::new_v4()?
    } else {
        let socket = TcpSocket::new_v6()?;
        sockopt::set_ipv6_v6only(&socket, false)?;
        socket
    };
    socket.set_reuseaddr(true)?;
    Ok(socket)
}

/// Looks whether oned listens. Linux lets sockets with `SO_REUSEADDR` share an address until one of them listens (socket(7)). Unlike a
/// connection, this look costs oned nothing, and it cannot keep oned from binding.
#[derive(Debug)]
pub(crate) struct Lookout {
    address: SocketAddr,
    /// A socket stays usable after a failed bind. Making one for each look would take a quarter of the filter's time.
    unbound: Mutex<Option<TcpSocket>>,
}

impl Lookout {
    pub(crate) fn new(address: SocketAddr) -> Self {
        Self {
            address,
            unbound: Mutex::default(),
        }
    }

    pub(crate) fn has_listener(&self) -> bool {
        let mut unbound = self.unbound.lock().unwrap_or_else(PoisonError::into_inner);
        // A lack of descriptors must not close the port.
        let Ok(socket) = unbound.take().map_or_else(|| new_socket(self.address), Ok) else {
            return true;
        };
        *unbound = socket.bind(self.address).is_err().then_some(socket);
        unbound.is_some()
    }
}
