//! Passes a slave's gRPC calls on to the master's XML-RPC API.
//!
//! A slave's oned forwards a change of a shared object in the protocol of its client. For gRPC it needs a second
//! address of the master, and speaks no TLS there (7.4.0, `src/rm/grpc/RequestGRPC.cc`). Once oned has that address,
//! it also sends its own calls there, with oneadmin's password. oned therefore gets the address of this bridge on
//! loopback, and zones need only one address each, with one certificate and one rule in their firewalls.
//!
//! The bridge has no login of its own: each call carries the session of its caller.

use std::convert::Infallible;
use std::io;
use std::time::Duration;

use h2::RecvStream;
use h2::server::SendResponse;
use hyper::body::Bytes;
use hyper::header::CONTENT_TYPE;
use hyper::{Request, Response};
use one_xmlrpc::{Argument, Client, Credentials, Error};
use onepod_api::protobuf;
use onepod_api::status::{Code, Status};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::federation::{self, GRPC_BRIDGE};
use tokio::net::{TcpListener, TcpStream};

use self::message::{Field, FieldType};

mod message;
mod methods;

/// The default of `TIMEOUT` in oned.conf, which limits the XML-RPC calls that oned forwards.
const CALL_TIMEOUT: Duration = Duration::from_secs(15);

/// In bytes; the default of gRPC's own servers.
const MAX_REQUEST_SIZE: usize = 4 << 20;

/// The codes are those that the master's own gRPC server gives to the same refusals.
fn status_of(error: Error) -> Status {
    let code = match error {
        Error::Authentication(_) => Code::Unauthenticated,
        Error::Authorization(_) | Error::Locked(_) => Code::PermissionDenied,
        Error::NoExists(_) => Code::NotFound,
        Error::Api(_) => Code::InvalidArgument,
        Error::Allocate(_) => Code::AlreadyExists,
        Error::Transport { .. } => Code::Unavailable,
        _ => Code::Internal,
    };
    code.because(error)
}

/// Serves oned until it is dropped.
pub(crate) async fn serve(paths: &Paths) -> io::Result<Infallible> {
    let listener = TcpListener::bind(GRPC_BRIDGE).await?;
    loop {
        let (stream, _) = listener.accept().await?;
        // oned reports a call whose connection has failed.
        tokio::spawn(serve_connection(stream, paths.clone()));
    }
}

async fn serve_connection(stream: TcpStream, paths: Paths) -> Result<(), BoxError> {
    stream.set_nodelay(true)?;
    let mut connection = h2::server::handshake(stream).await?;
    while let Some((request, response)) = connection.accept().await.transpose()? {
        tokio::spawn(answer(request, response, paths.clone()));
    }
    Ok(())
}

async fn answer(
    request: Request<RecvStream>,
    mut response: SendResponse<Bytes>,
    paths: Paths,
) -> Result<(), BoxError> {
    let outcome = forward(request, &paths).await;
    let head = Response::builder()
        .header(CONTENT_TYPE, "application/grpc")
        .body(())?;
    let mut body = response.send_response(head, false)?;
    let status = match outcome {
        Ok(frame) => {
            body.send_data(frame.into(), false)?;
            Code::Ok.because("")
        }
        Err(status) => status,
    };
    Ok(body.send_trailers(status.headers())?)
}

/// Returns the frame with the master's answer.
async fn forward(request: Request<RecvStream>, paths: &Paths) -> Result<Vec<u8>, Status> {
    let (head, body) = request.into_parts();
    let path = head.uri.path();
    let unknown = || {
        Code::Unimplemented.because(format!(
            "this zone cannot pass {path} on to its master: call the master, or use XML-RPC"
        ))
    };
    let frame = receive(body).await?;
    let (method, parameters) = methods::find(path).ok_or_else(unknown)?;
    let fields = message::read(&frame, &[&[FieldType::Text], parameters].concat());
    let Some([Field::Text(session), fields @ ..]) = fields.as_deref() else {
        return Err(unknown());
    };
    let (user, password) = session.split_once(':').unwrap_or((session, ""));
    let credentials =
        Credentials::new(user, password).map_err(|error| Code::Unauthenticated.because(error))?;
    // oned.conf gets the address of a new link only after the link has proved to be of this federation.
    let master = federation::master_address(paths).map_err(|error| Code::Internal.because(error))?;
    let client = Client::new(master, credentials).with_timeout(CALL_TIMEOUT);
    let mut arguments: Vec<Argument<'_>> = fields.iter().map(Field::argument).collect();
    if method.ends_with(".allocatedb") {
        // 7.2.0 and 7.4.0 read the document one position later than the method's signature says (`MarketPlaceXRPC.cc`).
        arguments.extend_from_within(..);
    }
    Ok(if method == methods::LOGIN {
        protobuf::with_text(
            &client
                .call_for_text(method, &arguments)
                .await
                .map_err(status_of)?,
        )
    } else {
        protobuf::with_id(client.call_for_id(method, &arguments).await.map_err(status_of)?)
    })
}

async fn receive(mut body: RecvStream) -> Result<Vec<u8>, Status> {
    let broken = |error| Code::Internal.because(error);
    let mut frame = Vec::new();
    while let Some(chunk) = body.data().await.transpose().map_err(broken)? {
        frame.extend_from_slice(&chunk);
        if frame.len() > MAX_REQUEST_SIZE {
            return Err(Code::ResourceExhausted
                .because(format!("the request is longer than {MAX_REQUEST_SIZE} bytes")));
        }
        body.flow_control()
            .release_capacity(chunk.len())
            .map_err(broken)?;
    }
    Ok(frame)
}
