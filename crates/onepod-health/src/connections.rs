//! Connection limits of the health endpoint. Probes are answered as soon as they are read; pages have a separate, small limit.
//!
//! Every connection is accepted at once, answered once and closed. At the limit, the client address with the most connections
//! loses its oldest ones: a client that opens thousands of connections shuts out itself, not the kubelet.

use std::io;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::Router;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use onepod_os::connections::{ACCEPT_ERROR_PAUSE, OpenConnections};
use rustix::net::sockopt::set_socket_linger;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

use super::{ProbePath, STANDBY_OK, Sources};

/// The beginning of the kubelet's `User-Agent`.
const KUBELET: &[u8] = b": kube-probe/";

/// Open connections without a request yet, or with a probe request; each takes about 1 KiB.
const MAX_PROBE_CONNECTIONS: usize = 4096;

/// Open connections with a request for a page.
const MAX_PAGE_CONNECTIONS: usize = 32;

/// Longest life of a connection.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(5);

/// In bytes.
const MAX_REQUEST_SIZE: usize = 16 * 1024;

/// Probes take at most half of this process's file descriptors.
const DESCRIPTOR_SHARE: u64 = 2;

#[derive(Debug)]
pub(super) struct Connections {
    pages: TowerToHyperService<Router>,
    sources: Sources,
    open_pages: Mutex<OpenConnections>,
}

impl Connections {
    pub(super) fn new(pages: Router, sources: Sources) -> Self {
        Self {
            pages: TowerToHyperService::new(pages),
            sources,
            open_pages: Mutex::new(OpenConnections::new(MAX_PAGE_CONNECTIONS)),
        }
    }

    /// Serves until it is dropped.
    pub(super) async fn serve(self, listener: TcpListener) {
        let connections = Arc::new(self);
        let mut open = OpenConnections::within_descriptors(MAX_PROBE_CONNECTIONS, DESCRIPTOR_SHARE);
        loop {
            match listener.accept().await {
                Ok((stream, peer)) => {
                    let connections = Arc::clone(&connections);
                    let from = peer.ip();
                    let answer = async move {
                        // A client that is slow or does not speak HTTP gets no answer.
                        let _ = timeout(CONNECTION_TIMEOUT, connections.answer(stream, from)).await;
                    };
                    open.add(from, tokio::spawn(answer).abort_handle());
                }
                Err(error) if error.kind() == io::ErrorKind::ConnectionAborted => {}
                Err(_) => {
                    open.halve();
                    sleep(ACCEPT_ERROR_PAUSE).await;
                }
            }
        }
    }

    async fn answer(&self, stream: TcpStream, from: IpAddr) -> io::Result<()> {
        // Before its first byte a connection is closed by a reset, which leaves no TIME_WAIT in the kernel.
        set_socket_linger(&stream, Some(Duration::ZERO))?;
        let mut start = [0; 16];
        let length = stream.peek(&mut start).await?;
        if length == 0 {
            return Ok(());
        }
        set_socket_linger(&stream, None)?;
        if let Some(path) = probe_path(start.get(..length).unwrap_or_default()) {
            return self.answer_probe(stream, path).await;
        }
        let page = tokio::spawn(answer_page(stream, self.pages.clone()));
        self.open_pages
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .add(from, page.abort_handle());
        Ok(())
    }

    async fn answer_probe(&self, mut stream: TcpStream, path: ProbePath) -> io::Result<()> {
        // Read the whole request: closing earlier resets the connection and loses the answer.
        let mut request = Vec::with_capacity(512);
        while !request.windows(4).any(|end| end == b"\r\n\r\n") {
            if stream.read_buf(&mut request).await? == 0 || request.len() > MAX_REQUEST_SIZE {
                return Ok(());
            }
        }
        let line = request.split(|byte| *byte == b' ').nth(1).unwrap_or_default();
        let query = line.split(|byte| *byte == b'?').nth(1);
        let accepts_standby = query == Some(STANDBY_OK.as_bytes());
        if path == ProbePath::Ready && request.windows(KUBELET.len()).any(|window| window == KUBELET) {
            self.sources.board.record_kubelet_probe();
        }
        let (status, body) = path.answer(&self.sources, accepts_standby);
        let answer = format!(
            "HTTP/1.1 {status}\r\ncontent-type: text/plain; charset=utf-8\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}",
            body.len()
        );
        stream.write_all(answer.as_bytes()).await?;
        stream.shutdown().await
    }
}

async fn answer_page(stream: TcpStream, pages: TowerToHyperService<Router>) {
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(CONNECTION_TIMEOUT)
        .keep_alive(false)
        .max_buf_size(MAX_REQUEST_SIZE)
        .serve_connection(TokioIo::new(stream), pages);
    let _ = timeout(CONNECTION_TIMEOUT, connection).await;
}

/// The requested probe, by the first bytes. A client that sent fewer bytes is served like one that wants a page.
fn probe_path(start: &[u8]) -> Option<ProbePath> {
    let path = start.strip_prefix(b"GET /")?;
    [
        (&b"livez"[..], ProbePath::Live),
        (b"readyz", ProbePath::Ready),
        (b"startupz", ProbePath::Startup),
    ]
    .into_iter()
    .find_map(|(name, probe)| {
        let rest = path.strip_prefix(name)?;
        matches!(rest.first(), Some(b' ' | b'?')).then_some(probe)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognises_probes_by_the_first_bytes() {
        for (start, probe) in [
            (&b"GET /livez HTTP/"[..], Some(ProbePath::Live)),
            (b"GET /readyz?x=1 ", Some(ProbePath::Ready)),
            (b"GET /startupz HT", Some(ProbePath::Startup)),
            (b"GET /startupz", None),
            (b"GET /livezz HTTP", None),
            (b"GET /status HTTP", None),
            (b"HEAD /livez HTTP", None),
            (b"G", None),
        ] {
            assert_eq!(probe_path(start), probe, "{start:?}");
        }
    }
}
