//! A small HTTP/1.1 client with one connection for each request, over TCP or a Unix socket: for probes, and for the commands that
//! talk to a running pod or to its services.
//!
//! Out of scope: TLS (traffic inside the cluster is plain), redirects, connection reuse.

use std::io;
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Incoming;
use hyper::header::{self, HeaderName};
use hyper::{Method, Uri};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};

/// The largest response body that is read, in bytes.
const MAX_BODY: usize = 4 * 1024 * 1024;

/// A request without its URL. It has no `Debug`, because the header and the body may contain a password.
pub struct Ask {
    method: Method,
    header: Option<(HeaderName, String)>,
    body: Bytes,
}

impl Ask {
    pub fn new(method: Method) -> Self {
        Self {
            method,
            header: None,
            body: Bytes::new(),
        }
    }

    pub fn get() -> Self {
        Self::new(Method::GET)
    }

    /// GET with an `Authorization` header.
    pub fn get_as(authorization: String) -> Self {
        Self {
            header: Some((header::AUTHORIZATION, authorization)),
            ..Self::get()
        }
    }

    pub fn post_json(body: &serde_json::Value) -> Self {
        Self {
            header: Some((header::CONTENT_TYPE, "application/json".to_owned())),
            body: Bytes::from(body.to_string()),
            ..Self::new(Method::POST)
        }
    }
}

#[derive(Debug)]
pub struct Answer {
    pub status: u16,
    /// Bytes that are not UTF-8 are replaced.
    pub body: String,
    /// The names of the cookies that it sets, without values: a value may be a session.
    pub cookies: Vec<String>,
}

/// Why there is no response. `peer` is `host:port` or the path of the socket.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    #[error("{0:?} is not an http:// URL with a host")]
    Url(String),
    #[error("cannot connect to {peer}: {source}")]
    Connect { peer: String, source: io::Error },
    #[error("the HTTP exchange with {peer} failed: {source}")]
    Protocol { peer: String, source: hyper::Error },
    #[error("cannot read the response of {peer}: {reason}")]
    Body { peer: String, reason: String },
    #[error("no response from {peer} within {} s", timeout.as_secs_f64())]
    Timeout { peer: String, timeout: Duration },
}

/// Gets a URL. `timeout` covers everything, from the DNS lookup to the end of the body.
pub async fn get(url: &str, timeout: Duration) -> Result<Answer, HttpError> {
    send(url, Ask::get(), timeout).await
}

/// Sends a request to a URL and reads the response.
pub async fn send(url: &str, request: Ask, timeout: Duration) -> Result<Answer, HttpError> {
    let (peer, path) = split(url)?;
    within(&peer, timeout, async {
        read(over_tcp(&peer, &path, request).await?, &peer).await
    })
    .await
}

/// Sends a request to a URL and returns the status code without waiting for the body.
pub async fn status(url: &str, request: Ask, timeout: Duration) -> Result<u16, HttpError> {
    let (peer, path) = split(url)?;
    within(&peer, timeout, async {
        Ok(over_tcp(&peer, &path, request).await?.status().as_u16())
    })
    .await
}

/// Sends a request to a Unix socket and reads the response.
pub async fn through(
    socket: &Path,
    method: Method,
    path: &str,
    timeout: Duration,
) -> Result<Answer, HttpError> {
    let peer = socket.display().to_string();
    within(&peer, timeout, async {
        read(over_socket(socket, method, path).await?, &peer).await
    })
    .await
}

/// Gets a path from a Unix socket and passes the body to `on_data` as it arrives, until the server closes the connection.
/// Returns the response instead if its status is not 200.
pub async fn follow(
    socket: &Path,
    path: &str,
    mut on_data: impl FnMut(&[u8]),
) -> Result<Option<Answer>, HttpError> {
    let peer = socket.display().to_string();
    let mut response = over_socket(socket, Method::GET, path).await?;
    if response.status().as_u16() != 200 {
        return read(response, &peer).await.map(Some);
    }
    while let Some(frame) = response.frame().await {
        let frame = frame.map_err(|source| HttpError::Protocol {
            peer: peer.clone(),
            source,
        })?;
        if let Some(data) = frame.data_ref() {
            on_data(data);
        }
    }
    Ok(None)
}

/// The `host:port` and the path of a URL.
fn split(url: &str) -> Result<(String, String), HttpError> {
    let error = || HttpError::Url(url.to_owned());
    let uri: Uri = url.parse().map_err(|_| error())?;
    let host = uri.host().filter(|_| uri.scheme_str() == Some("http"));
    let port = uri.port_u16().unwrap_or(80);
    let path = uri.path_and_query().map_or("/", |path| path.as_str());
    Ok((format!("{}:{port}", host.ok_or_else(error)?), path.to_owned()))
}

async fn within<T>(
    peer: &str,
    timeout: Duration,
    exchange: impl Future<Output = Result<T, HttpError>>,
) -> Result<T, HttpError> {
    tokio::time::timeout(timeout, exchange).await.unwrap_or_else(|_| {
        Err(HttpError::Timeout {
            peer: peer.to_owned(),
            timeout,
        })
    })
}

async fn read(response: hyper::Response<Incoming>, peer: &str) -> Result<Answer, HttpError> {
    let status = response.status().as_u16();
    let cookies = response.headers().get_all(header::SET_COOKIE).iter();
    let cookies = cookies
        .filter_map(|cookie| Some(cookie.to_str().ok()?.split_once('=')?.0.to_owned()))
        .collect();
    let body = Limited::new(response.into_body(), MAX_BODY)
        .collect()
        .await
        .map_err(|error| HttpError::Body {
            peer: peer.to_owned(),
            reason: error.to_string(),
        })?;
    Ok(Answer {
        status,
        body: String::from_utf8_lossy(&body.to_bytes()).into_owned(),
        cookies,
    })
}

async fn over_tcp(authority: &str, path: &str, request: Ask) -> Result<hyper::Response<Incoming>, HttpError> {
    let stream = TcpStream::connect(authority).await;
    exchange(stream, authority, authority, path, request).await
}

async fn over_socket(
    socket: &Path,
    method: Method,
    path: &str,
) -> Result<hyper::Response<Incoming>, HttpError> {
    let stream = UnixStream::connect(socket).await;
    let peer = socket.display().to_string();
    exchange(stream, &peer, "localhost", path, Ask::new(method)).await
}

async fn exchange(
    stream: io::Result<impl AsyncRead + AsyncWrite + Unpin + Send + 'static>,
    peer: &str,
    host: &str,
    path: &str,
    request: Ask,
) -> Result<hyper::Response<Incoming>, HttpError> {
    let peer = || peer.to_owned();
    let stream = stream.map_err(|source| HttpError::Connect { peer: peer(), source })?;
    let mut builder = hyper::Request::builder()
        .method(request.method)
        .uri(path)
        .header(header::HOST, host)
        .header(header::CONNECTION, "close");
    if let Some((name, value)) = request.header {
        builder = builder.header(name, value);
    }
    let request = builder
        .body(Full::new(request.body))
        .map_err(|_| HttpError::Url(path.to_owned()))?;
    let protocol_error = |source| HttpError::Protocol { peer: peer(), source };
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream))
        .await
        .map_err(protocol_error)?;
    // The connection ends with the sender and the body, so the task does not outlive the caller for long.
    tokio::spawn(connection);
    sender.send_request(request).await.map_err(protocol_error)
}
