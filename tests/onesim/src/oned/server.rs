//! The XML-RPC endpoint: one request per connection.

use std::io;
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

use super::{Oned, calls};
use crate::{http, rpc};

pub(crate) fn bind(address: &str, port: &str) -> io::Result<TcpListener> {
    let port: u16 = port.trim().parse().map_err(|_| io::ErrorKind::InvalidInput)?;
    TcpListener::bind((address, port))
}

/// Serves in the background until [`close`].
pub(crate) fn serve(oned: &Arc<Oned>, listener: &Arc<TcpListener>) {
    let oned = Arc::clone(oned);
    let listener = Arc::clone(listener);
    let is_open = |accepted: &io::Result<TcpStream>| !matches!(accepted, Err(error) if error.kind() == io::ErrorKind::InvalidInput);
    std::thread::spawn(move || {
        for stream in listener.incoming().take_while(is_open).flatten() {
            let oned = Arc::clone(&oned);
            // A client that closed its connection is not a failure of the server.
            std::thread::spawn(move || answer(&oned, &stream).ok());
        }
    });
}

/// Refuses new connections, as oned does at the beginning of its stop (7.4.0, `RequestManagerXRPC::finalize`).
pub(crate) fn close(listener: &TcpListener) {
    let _ = rustix::net::shutdown(listener, rustix::net::Shutdown::Both);
}

fn answer(oned: &Oned, stream: &TcpStream) -> io::Result<()> {
    let client = stream.peer_addr()?.ip();
    let request = http::read_request(stream)?;
    let refusal = match (request.path.split('?').next(), request.method.as_str()) {
        (Some("/RPC2"), "POST") => None,
        (Some("/RPC2"), _) => Some("405 Method Not Allowed"),
        _ => Some("404 Not Found"),
    };
    if let Some(status) = refusal {
        return http::respond(stream, status, &format!("<html><body>{status}</body></html>"));
    }
    let body = match rpc::Call::read(&request.body) {
        None => rpc::fault(-503, "Call is not valid XML"),
        Some(call) => match calls::dispatch(oned, &call, client) {
            Some(value) => rpc::response(&value),
            None => rpc::fault(-506, &format!("Method '{}' not defined", call.method)),
        },
    };
    http::respond(stream, "200 OK", &body)
}
