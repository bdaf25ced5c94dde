//! The services of gRPC itself, with which a client checks oned's health or lists its methods. They have no login and no rules, and their
//! calls are streams that can last without end. Such a call therefore takes no turn from OpenNebula's calls, and has a connection to oned
//! of its own.

use std::net::SocketAddr;

use http_body_util::{BodyExt as _, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http2;
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use onepod_os::error::BoxError;
use tokio::net::TcpStream;
use tokio::sync::Semaphore;

use super::status::{Code, Status};
use super::{Body, WINDOW_SIZE};

const PREFIXES: [&str; 2] = ["/grpc.health.", "/grpc.reflection."];

/// In bytes, for all requests of a call. Each has only the name of a service or a file.
const MAX_REQUEST_SIZE: usize = 64 << 10;

static FREE_CALLS: Semaphore = Semaphore::const_new(16);

pub(super) async fn respond(oned: SocketAddr, request: Request<Incoming>) -> Result<Response<Body>, Status> {
    let path = request.uri().path();
    if !PREFIXES.iter().any(|prefix| path.starts_with(prefix)) {
        return Err(Code::Unimplemented.because(format!("{path}: Method not implemented")));
    }
    let busy =
        |_| Code::ResourceExhausted.because("Too many clients watch the health or the methods of the API.");
    let permit = FREE_CALLS.try_acquire().map_err(busy)?;
    let relay = async {
        let stream = TokioIo::new(TcpStream::connect(oned).await?);
        let mut builder = http2::Builder::new(TokioExecutor::new());
        let (mut sender, connection) = builder
            .initial_stream_window_size(WINDOW_SIZE)
            .handshake(stream)
            .await?;
        tokio::spawn(connection);
        let response = sender
            .send_request(request.map(|body| Limited::new(body, MAX_REQUEST_SIZE)))
            .await?;
        let holding_permit = move |error: hyper::Error| {
            let _held = &permit;
            BoxError::from(error)
        };
        Ok::<_, BoxError>(response.map(|body| body.map_err(holding_permit).boxed()))
    };
    relay.await.map_err(|error| Code::Unavailable.because(error))
}
