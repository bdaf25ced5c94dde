//! Connections to oned's XML-RPC port. oned serves one call on each, and first starts a thread and a server for it. One connection is
//! therefore opened ahead, so that the next call does not wait for this.

use std::io;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::net::TcpStream;

use crate::port::Lookout;

/// A spare connection is used in this part of oned's timeout, so that oned never closes one while a call is on its way.
const PART_OF_TIMEOUT: u32 = 3;

#[derive(Debug)]
pub(crate) struct Connector {
    address: SocketAddr,
    oned: Lookout,
    lifetime: Duration,
    spare: Mutex<Option<(Instant, TcpStream)>>,
    is_opening: tokio::sync::Mutex<()>,
}

impl Connector {
    /// oned closes a connection without a request after `idle_timeout`.
    pub(crate) fn new(address: SocketAddr, idle_timeout: Duration) -> Self {
        Self {
            address,
            oned: Lookout::new(address),
            lifetime: idle_timeout / PART_OF_TIMEOUT,
            spare: Mutex::default(),
            is_opening: tokio::sync::Mutex::default(),
        }
    }

    /// The spare connection comes first, so it never keeps a call from one of oned's `MAX_CONN`.
    pub(crate) async fn connect(&self) -> io::Result<TcpStream> {
        let spare = self.spare().take();
        let stream = match spare.filter(|(opened, stream)| self.is_usable(*opened, stream)) {
            Some((_, stream)) => stream,
            None => self.open().await?,
        };
        // It then ends with a reset. Otherwise oned's end would stay in TIME_WAIT for a minute, and each of those slows `has_listener` down.
        stream.set_zero_linger()?;
        Ok(stream)
    }

    /// After a failure, the next call connects by itself, and reports the cause.
    pub(crate) async fn open_spare(&self) {
        if let Ok(_opening) = self.is_opening.try_lock()
            && self.spare().is_none()
        {
            let opened = Instant::now();
            let stream = self.open().await;
            *self.spare() = stream.ok().map(|stream| (opened, stream));
        }
    }

    async fn open(&self) -> io::Result<TcpStream> {
        let stream = TcpStream::connect(self.address).await?;
        stream.set_nodelay(true)?;
        Ok(stream)
    }

    /// An oned that has closed its port is about to exit, and might take the call with it.
    fn is_usable(&self, opened: Instant, stream: &TcpStream) -> bool {
        let is_silent = |error: io::Error| error.kind() == io::ErrorKind::WouldBlock;
        opened.elapsed() < self.lifetime
            && stream.try_read(&mut [0]).is_err_and(is_silent)
            && self.oned.has_listener()
    }

    fn spare(&self) -> MutexGuard<'_, Option<(Instant, TcpStream)>> {
        self.spare.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    const NEVER: Duration = Duration::from_hours(1);

    /// oned's port, and its end of the spare connection.
    async fn with_spare(idle_timeout: Duration) -> (Connector, TcpListener, TcpStream) {
        let oned = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let connector = Connector::new(oned.local_addr().unwrap(), idle_timeout);
        connector.open_spare().await;
        let (accepted, _) = oned.accept().await.unwrap();
        (connector, oned, accepted)
    }

    #[tokio::test]
    async fn a_spare_connection_serves_one_call_unless_it_is_old() {
        for (idle_timeout, is_used) in [(NEVER, true), (Duration::ZERO, false)] {
            let (connector, _oned, accepted) = with_spare(idle_timeout).await;
            let (first, second) = (connector.connect().await, connector.connect().await);
            let spare = accepted.peer_addr().unwrap();
            assert_eq!(first.as_ref().unwrap().local_addr().unwrap() == spare, is_used);
            assert_ne!(second.unwrap().local_addr().unwrap(), spare);
        }
    }

    #[tokio::test]
    async fn no_call_gets_a_connection_that_oned_has_closed() {
        let (connector, _oned, accepted) = with_spare(NEVER).await;
        let spare = accepted.peer_addr().unwrap();
        drop(accepted);
        // Returns when the end of the connection has arrived.
        let (opened, stream) = connector.spare().take().unwrap();
        assert_eq!(stream.peek(&mut [0]).await.unwrap(), 0);
        *connector.spare() = Some((opened, stream));
        assert_ne!(connector.connect().await.unwrap().local_addr().unwrap(), spare);
    }

    #[tokio::test]
    async fn an_oned_that_has_closed_its_port_gets_no_further_call() {
        let (connector, oned, _accepted) = with_spare(NEVER).await;
        drop(oned);
        let error = connector.connect().await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);
    }
}
