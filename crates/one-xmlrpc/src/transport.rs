//! One HTTP POST over one TCP connection, with a time limit. oned's server answers `Connection: close`.

use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper::header::{CONNECTION, CONTENT_TYPE, HOST, USER_AGENT};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::{self, Instant};

use crate::endpoint::Endpoint;
use crate::tls::{self, TlsError};

const CONNECT_RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// Why there is no HTTP answer.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TransportError {
    /// The host's name has no address, or the resolver does not answer.
    #[error("cannot resolve {0}: {1}")]
    Resolve(String, #[source] io::Error),
    /// No address accepted the connection; the last one's reason.
    #[error("{0}: {1}")]
    Connect(SocketAddr, #[source] io::Error),
    /// The endpoint's path or host is not valid in an HTTP request.
    #[error("the request cannot be written: {0}")]
    Request(#[source] hyper::http::Error),
    /// The connection broke, or the peer does not speak HTTP.
    #[error("the HTTP exchange failed: {}", root_cause(.0))]
    Http(#[source] hyper::Error),
    /// oned always answers 200: another service listens there.
    #[error("HTTP status {0}, but oned always answers 200")]
    Status(u16),
    /// The whole call took longer than allowed.
    #[error("no complete answer within {} s", .0.as_secs_f64())]
    Timeout(Duration),
    /// The answer is longer than allowed.
    #[error("the answer is longer than {0} bytes")]
    TooLarge(usize),
    /// The server of an `https` endpoint has not proved its identity, so nothing was sent.
    #[error(transparent)]
    Tls(#[from] TlsError),
}

/// A connection with or without TLS.
trait Connection: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Connection for T {}

/// hyper's own text says only which step failed; the reason is what it wraps.
fn root_cause(error: &hyper::Error) -> String {
    match std::error::Error::source(error) {
        Some(cause) => format!("{error}: {cause}"),
        None => error.to_string(),
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Limits {
    /// From the resolver to the last byte.
    pub(crate) call: Duration,
    /// From the resolver to the connection.
    pub(crate) connect: Duration,
    /// An attempt without a connection has sent nothing, so it is repeated for this long.
    pub(crate) retry_period: Duration,
}

/// Posts `body` to `endpoint`, and reads the answer's body with `read`.
pub(crate) async fn post<T>(
    endpoint: &Endpoint,
    body: String,
    limits: Limits,
    read: impl AsyncFnOnce(Incoming) -> Result<T, TransportError>,
) -> Result<T, TransportError> {
    let first_attempt = Instant::now();
    let (stream, remaining) = loop {
        let attempt = Instant::now();
        let connection = time::timeout(limits.connect, connect(endpoint)).await;
        match connection.unwrap_or(Err(TransportError::Timeout(limits.connect))) {
            Ok(stream) => break (stream, limits.call.saturating_sub(attempt.elapsed())),
            Err(error) if first_attempt.elapsed() >= limits.retry_period => return Err(error),
            Err(_) => time::sleep(CONNECT_RETRY_INTERVAL).await,
        }
    };
    time::timeout(remaining, exchange(stream, endpoint, body, read))
        .await
        .unwrap_or(Err(TransportError::Timeout(limits.call)))
}

/// A whole body of at most `limit` bytes.
pub(crate) async fn whole(body: Incoming, limit: usize) -> Result<Bytes, TransportError> {
    let body = Limited::new(body, limit).collect().await;
    let body = body.map_err(|error| match error.downcast::<hyper::Error>() {
        Ok(error) => TransportError::Http(*error),
        Err(_) => TransportError::TooLarge(limit),
    })?;
    Ok(body.to_bytes())
}

/// Tries the host's addresses in the resolver's order.
async fn connect(endpoint: &Endpoint) -> Result<TcpStream, TransportError> {
    let unresolved = |source| TransportError::Resolve(endpoint.host().to_owned(), source);
    let addresses = lookup_host((endpoint.host(), endpoint.port()))
        .await
        .map_err(unresolved)?;
    let mut last = unresolved(io::Error::new(io::ErrorKind::NotFound, "it has no address"));
    for address in addresses {
        match TcpStream::connect(address).await {
            Ok(stream) => return Ok(stream),
            Err(source) => last = TransportError::Connect(address, source),
        }
    }
    Err(last)
}

async fn exchange<T>(
    stream: TcpStream,
    endpoint: &Endpoint,
    body: String,
    read: impl AsyncFnOnce(Incoming) -> Result<T, TransportError>,
) -> Result<T, TransportError> {
    let request = Request::post(endpoint.path())
        .header(HOST, endpoint.authority())
        .header(CONTENT_TYPE, "text/xml; charset=utf-8")
        .header(CONNECTION, "close")
        .header(USER_AGENT, concat!("one-xmlrpc/", env!("CARGO_PKG_VERSION")))
        .body(Full::new(Bytes::from(body)))
        .map_err(TransportError::Request)?;
    let stream: Box<dyn Connection> = if endpoint.has_tls() {
        // The state of a handshake is large, and most calls have none.
        Box::new(Box::pin(tls::connect(stream, endpoint.host())).await?)
    } else {
        Box::new(stream)
    };
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream))
        .await
        .map_err(TransportError::Http)?;
    let mut connection = pin!(connection);
    let mut answer = pin!(async {
        let response = sender.send_request(request).await.map_err(TransportError::Http)?;
        if response.status() != StatusCode::OK {
            return Err(TransportError::Status(response.status().as_u16()));
        }
        read(response.into_body()).await
    });
    // Not a task of its own: when the caller drops this future, nothing keeps running.
    tokio::select! {
        result = &mut answer => result,
        end = &mut connection => match end {
            Ok(()) => answer.await,
            Err(error) => answer.await.or(Err(TransportError::Http(error))),
        },
    }
}
