//! gRPC over HTTP/2 without TLS, as oned serves it since 7.2. All of OpenNebula's methods take one message and return one.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;

use bytes::Bytes;
use http_body_util::channel::{Channel, Sender};
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt as _, Empty};
use hyper::body::{Frame, Incoming};
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper::{HeaderMap, Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use one_xmlrpc::Call;
use onepod_os::connections::{InFlight, OpenConnections};
use onepod_os::error::BoxError;
use tokio::time::timeout;

use self::message::Message;
use self::status::{Code, Status};
use self::upstream::Upstream;
use crate::budget::BodyError;
use crate::call::{Failure, Outcome, Reply};
use crate::filter::{Filter, Forward, Turn};
use crate::port::{self, Client, Connection, WRITE_TIMEOUT};

mod message;
mod methods;
pub mod protobuf;
mod services;
pub mod status;
pub(crate) mod upstream;

const MAX_CONNECTIONS: usize = 256;

/// They take at most a sixteenth of the process's file descriptors.
const DESCRIPTOR_SHARE: u64 = 16;

/// A client queues its further calls itself.
const MAX_CALLS_OF_CONNECTION: u32 = 16;

/// In bytes: what oned's gRPC server takes.
const MAX_MESSAGE_SIZE: usize = 4 << 20;

/// In bytes: how much of one request or answer may wait in the filter.
const WINDOW_SIZE: u32 = 128 << 10;

/// In bytes: the default size of a frame of HTTP/2.
const PIECE_SIZE: usize = 16 << 10;

type Body = BoxBody<Bytes, BoxError>;

pub(crate) async fn serve(filter: &Arc<Filter>) {
    let Some(route) = &filter.config.grpc else {
        return;
    };
    let upstream = Upstream::new(route.oned);
    let open = OpenConnections::within_descriptors(MAX_CONNECTIONS, DESCRIPTOR_SHARE);
    let serve = |connection| serve_connection(Arc::clone(filter), upstream.clone(), connection);
    port::mirror(route, open, serve).await;
}

async fn serve_connection(filter: Arc<Filter>, upstream: Upstream, connection: Connection) {
    let Connection {
        stream,
        client,
        mut closing,
    } = connection;
    let service = service_fn(move |request| {
        let answer = respond(Arc::clone(&filter), upstream.clone(), client.clone(), request);
        async move { Ok::<_, Infallible>(Box::pin(answer).await.unwrap_or_else(refusal)) }
    });
    let mut connection = pin!(
        http2::Builder::new(TokioExecutor::new())
            .max_concurrent_streams(MAX_CALLS_OF_CONNECTION)
            .initial_connection_window_size(WINDOW_SIZE)
            .max_send_buf_size(WINDOW_SIZE as usize)
            .serve_connection(TokioIo::new(stream), service)
    );
    tokio::select! {
        _ = &mut connection => {}
        // Clients then connect again, and so reach the front-end that has taken over.
        _ = closing.changed() => {
            connection.as_mut().graceful_shutdown();
            let _ = connection.await;
        }
    }
}

async fn respond(
    filter: Arc<Filter>,
    upstream: Upstream,
    client: Client,
    request: Request<Incoming>,
) -> Result<Response<Body>, Status> {
    let path = request.uri().path().to_owned();
    let Some(method) = methods::name(&path) else {
        return services::respond(upstream.address, request).await;
    };
    let (frame, charge) = filter.budget.read(request.into_body(), MAX_MESSAGE_SIZE).await?;
    let (message, parameters) = Message::read(&frame)?;
    drop(frame);
    let in_flight = client.requests.begin();
    let turn = filter.grpc_turns.next().await?;
    let passing = async move {
        let _charge = charge;
        let protocol = Grpc {
            upstream,
            path,
            message,
        };
        Ok(
            match filter
                .pass(Call { method, parameters }, client.address, protocol)
                .await?
            {
                Reply::OfOned(answer) => answer.into_response((turn, in_flight)),
                Reply::Text(text) => success(protobuf::with_text(&text), (turn, in_flight)),
            },
        )
    };
    // In a task of its own, so that a call is concluded and logged also if its client cancels it.
    tokio::spawn(passing)
        .await
        .map_err(|error| Code::Internal.because(error))?
}

struct Grpc {
    upstream: Upstream,
    path: String,
    message: Message,
}

impl Forward for Grpc {
    type Answer = Answer;

    async fn forward(self, call: &Call) -> Result<(Outcome, Answer), Failure> {
        let answer = Answer::ask(
            &self.upstream,
            &self.path,
            self.message.write(&call.parameters).into(),
        )
        .await?;
        Ok((answer.outcome(), answer))
    }
}

/// An answer of oned, of which the head and the first frame have arrived.
struct Answer {
    response: Response<Incoming>,
    first: Option<Frame<Bytes>>,
}

impl Answer {
    async fn ask(upstream: &Upstream, path: &str, frame: Bytes) -> Result<Self, Failure> {
        let mut response = upstream.send(path, frame).await?;
        let first = response.body_mut().frame().await.transpose();
        let first = first.map_err(Failure::unanswered)?;
        Ok(Self { response, first })
    }

    fn outcome(&self) -> Outcome {
        match self
            .first
            .as_ref()
            .and_then(Frame::data_ref)
            .filter(|data| !data.is_empty())
        {
            Some(frame) => Outcome::Done(protobuf::id_in(frame)),
            None => status::refusal_in(self.trailers().unwrap_or(self.response.headers())),
        }
    }

    fn trailers(&self) -> Option<&HeaderMap> {
        self.first.as_ref()?.trailers_ref()
    }

    fn into_response(self, held: Held) -> Response<Body> {
        let (head, mut body) = self.response.into_parts();
        if head.headers.contains_key(status::HEADER) {
            return Response::from_parts(head, nothing());
        }
        let (mut sender, channel) = Channel::new(1);
        tokio::spawn(async move {
            let _held = held;
            let mut next = self.first.map(Ok);
            while let Some(frame) = next {
                if let Err(error) = send(&mut sender, frame).await {
                    return sender.abort(error);
                }
                next = body.frame().await;
            }
        });
        Response::from_parts(head, channel.boxed())
    }
}

/// What a call keeps until its client has taken the answer.
type Held = (Turn, InFlight);

/// Waits until the client has room for the frame.
async fn send(
    sender: &mut Sender<Bytes, BoxError>,
    frame: hyper::Result<Frame<Bytes>>,
) -> Result<(), BoxError> {
    Ok(timeout(WRITE_TIMEOUT, sender.send(frame?)).await??)
}

const GRPC: HeaderValue = HeaderValue::from_static("application/grpc");

/// An answer that a rule has written. It goes in small pieces, so that it waits here, where the time limit can end it.
fn success(message: Vec<u8>, held: Held) -> Response<Body> {
    let (mut sender, channel) = Channel::new(1);
    tokio::spawn(async move {
        let _held = held;
        let pieces = message
            .chunks(PIECE_SIZE)
            .map(|piece| Frame::data(Bytes::copy_from_slice(piece)));
        for frame in pieces.chain([Frame::trailers(Code::Ok.because("").headers())]) {
            if let Err(error) = send(&mut sender, Ok(frame)).await {
                return sender.abort(error);
            }
        }
    });
    with_type(channel.boxed())
}

/// A refusal has its status in the head, and no body.
#[expect(
    clippy::needless_pass_by_value,
    reason = "it is the argument of unwrap_or_else"
)]
fn refusal(status: Status) -> Response<Body> {
    let mut response = with_type(nothing());
    response.headers_mut().extend(status.headers());
    response
}

fn with_type(body: Body) -> Response<Body> {
    let mut response = Response::new(body);
    response.headers_mut().insert(CONTENT_TYPE, GRPC);
    response
}

fn nothing() -> Body {
    Empty::new().map_err(BoxError::from).boxed()
}

impl From<BodyError> for Status {
    fn from(error: BodyError) -> Self {
        match error {
            BodyError::TooLarge(_) | BodyError::NoMemory => Code::ResourceExhausted.because(error),
            BodyError::Timeout | BodyError::Broken(_) => Code::Unavailable.because(error),
        }
    }
}
