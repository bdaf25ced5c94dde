//! The connection to oned's gRPC port, which all calls share.

use std::net::SocketAddr;

use bytes::Bytes;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, TE};
use hyper::{Request, Response};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use onepod_os::error::{explained, with_causes};

use super::{GRPC, WINDOW_SIZE};
use crate::call::Failure;

/// The largest window of HTTP/2, so that no slow client holds up the other calls.
const MAX_WINDOW_SIZE: u32 = u32::MAX / 2;

#[derive(Debug, Clone)]
pub(crate) struct Upstream {
    client: Client<HttpConnector, Full<Bytes>>,
    pub(super) address: SocketAddr,
}

impl Upstream {
    pub(crate) fn new(address: SocketAddr) -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        let client = Client::builder(TokioExecutor::new())
            .http2_only(true)
            .http2_initial_stream_window_size(WINDOW_SIZE)
            .http2_initial_connection_window_size(MAX_WINDOW_SIZE)
            .build(connector);
        Self { client, address }
    }

    /// Returns when the head of the answer has arrived.
    pub(crate) async fn send(&self, path: &str, frame: Bytes) -> Result<Response<Incoming>, Failure> {
        let request = Request::post(format!("http://{}{path}", self.address))
            .header(CONTENT_TYPE, GRPC)
            .header(TE, "trailers")
            .body(Full::new(frame));
        let request = request.map_err(|error| Failure::NotExecuted(error.into()))?;
        self.client.request(request).await.map_err(|error| {
            if error.is_connect() {
                Failure::NotExecuted(explained(with_causes(&error), error))
            } else {
                Failure::unanswered(error)
            }
        })
    }
}
