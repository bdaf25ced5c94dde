//! XML-RPC over HTTP/1, with one call for each connection, as oned serves it.

use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::server::conn::http1;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use one_xmlrpc::{Answer, Call, Value};
use onepod_os::connections::OpenConnections;
use onepod_os::error::BoxError;
use tokio::io;
use tokio::time::timeout;
use tower::ServiceBuilder;
use tower_http::compression::predicate::SizeAbove;
use tower_http::compression::{CompressionLayer, CompressionLevel};

use self::answer::AnswerBody;
use crate::budget::{BodyError, READ_TIMEOUT};
use crate::call::{Failure, Outcome, Parameters as _, Reply};
use crate::filter::{Filter, Forward};
use crate::oned::Oned;
use crate::port::{self, Client, Connection};
use crate::template::{self, Encoding};

mod answer;
mod multicall;

const MAX_CONNECTIONS: usize = 1024;

/// They take at most a quarter of the process's file descriptors.
const DESCRIPTOR_SHARE: u64 = 4;

/// In bytes. It also limits the head of a request, of which oned takes 4 KiB.
const MAX_BUFFER_SIZE: usize = 16 << 10;

/// In bytes. A smaller answer fits into the first packets of a connection, so compressing it saves no time.
const MIN_COMPRESSED_SIZE: u16 = 14_000;

/// A client that is still sending would lose the refusal to a reset if the connection were closed at once.
const LINGER_TIME: Duration = Duration::from_secs(5);

/// The `faultCode` of oned's library for a request that it cannot parse.
const PARSE_ERROR: i64 = -503;

pub(crate) async fn serve(filter: &Arc<Filter>) {
    let open = OpenConnections::within_descriptors(MAX_CONNECTIONS, DESCRIPTOR_SHARE);
    let serve = |connection| serve_connection(Arc::clone(filter), connection);
    port::mirror(&filter.config.xmlrpc, open, serve).await;
}

async fn serve_connection(filter: Arc<Filter>, connection: Connection) {
    let Connection {
        mut stream, client, ..
    } = connection;
    let compression = CompressionLayer::new()
        .quality(CompressionLevel::Fastest)
        .compress_when(SizeAbove::new(MIN_COMPRESSED_SIZE.into()));
    // On the heap, so that a connection without a request stays small.
    let service = ServiceBuilder::new()
        .layer(compression)
        .service_fn(move |request| Box::pin(respond(Arc::clone(&filter), client.clone(), request)));
    // A client that is slow, has left or does not speak HTTP gets no answer.
    let _ = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(READ_TIMEOUT)
        .max_buf_size(MAX_BUFFER_SIZE)
        .keep_alive(false)
        .half_close(true)
        .title_case_headers(true)
        .serve_connection(TokioIo::new(&mut stream), TowerToHyperService::new(service))
        .await
        .is_ok()
        && timeout(LINGER_TIME, io::copy(&mut stream, &mut io::sink()))
            .await
            .is_ok();
}

/// An error closes the connection without an answer, as the end of oned would.
async fn respond(
    filter: Arc<Filter>,
    client: Client,
    request: Request<Incoming>,
) -> Result<Response<AnswerBody>, BoxError> {
    if request.uri().path() != "/RPC2" {
        return Ok(refusal(
            StatusCode::NOT_FOUND,
            &"The path of OpenNebula's API is /RPC2.",
        ));
    }
    if request.method() != Method::POST {
        return Ok(refusal(
            StatusCode::METHOD_NOT_ALLOWED,
            &"XML-RPC needs the method POST.",
        ));
    }
    let (body, _charge) = match filter
        .budget
        .read(request.into_body(), filter.config.max_request_size)
        .await
    {
        Ok(read) => read,
        Err(error @ BodyError::TooLarge(_)) => {
            let reason =
                format!("{error} The operator can raise the limit with MESSAGE_SIZE in config.oned.");
            return Ok(refusal(StatusCode::PAYLOAD_TOO_LARGE, &reason));
        }
        Err(error @ BodyError::NoMemory) => return Ok(refusal(StatusCode::SERVICE_UNAVAILABLE, &error)),
        Err(error @ BodyError::Timeout) => return Ok(refusal(StatusCode::REQUEST_TIMEOUT, &error)),
        Err(error @ BodyError::Broken(_)) => return Err(error.into()),
    };
    let call = match read_call(&body) {
        Ok(call) => call,
        Err(error) => {
            return Ok(document(fault(
                PARSE_ERROR,
                format!("Call XML not a proper XML-RPC call: {error}"),
            )));
        }
    };
    drop(body);
    let in_flight = client.requests.begin();
    let turn = filter.xmlrpc_turns.next().await?;
    let answer = if call.method == multicall::METHOD {
        multicall::pass(&filter, call, client.address).await
    } else {
        pass(&filter, call, client.address).await
    };
    match answer {
        Ok(body) => Ok(document(body.holding(turn, in_flight))),
        Err(failure @ Failure::NotExecuted(_)) => Ok(refusal(StatusCode::SERVICE_UNAVAILABLE, &failure)),
        Err(failure) => Err(failure.into()),
    }
}

fn read_call(body: &[u8]) -> Result<Call, BoxError> {
    let text = match template::check_xml(body)? {
        Encoding::Utf8 => Cow::Borrowed(str::from_utf8(body)?),
        Encoding::Latin1 => body.iter().copied().map(char::from).collect(),
    };
    Ok(Call::read(&text)?)
}

/// The answer to one call. A refusal is an answer too.
async fn pass(filter: &Filter, call: Call, client: IpAddr) -> Result<AnswerBody, Failure> {
    let answer = match filter.pass(call, client, &filter.oned).await {
        Ok(Reply::OfOned(body)) => return Ok(body),
        Ok(Reply::Text(text)) => Answer::Done(Value::Text(text)),
        Err(Failure::Refused { code, message }) => Answer::Refused { message, code },
        Err(failure) => return Err(failure),
    };
    Ok(Bytes::from(answer.into_xml()).into())
}

impl Forward for &Oned {
    type Answer = AnswerBody;

    async fn forward(self, call: &Call) -> Result<(Outcome, AnswerBody), Failure> {
        let response = self.send(call).await?;
        if response.status() != StatusCode::OK {
            return Err(Failure::Unanswered(
                format!("HTTP status {}", response.status()).into(),
            ));
        }
        let begun = AnswerBody::begin(response.into_body(), call.is_change()).await;
        begun.map_err(Failure::unanswered)
    }
}

fn fault(code: i64, message: String) -> AnswerBody {
    Bytes::from(Answer::Fault { message, code }.into_xml()).into()
}

fn document(body: AnswerBody) -> Response<AnswerBody> {
    with_type(body, "text/xml; charset=utf-8")
}

fn refusal(status: StatusCode, reason: &impl ToString) -> Response<AnswerBody> {
    let mut response = with_type(Bytes::from(reason.to_string() + "\n").into(), "text/plain");
    *response.status_mut() = status;
    response
}

fn with_type(body: AnswerBody, content_type: &'static str) -> Response<AnswerBody> {
    let mut response = Response::new(body);
    response
        .headers_mut()
        .insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}
