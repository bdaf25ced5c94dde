//! HTTP/1.1 with one request per connection: oned's XML-RPC server, and the client of the command line tools.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

/// `MESSAGE_SIZE` of the real daemon, in bytes.
const BODY_LIMIT: usize = 1 << 30;

pub(crate) struct Request {
    pub(crate) method: String,
    pub(crate) path: String,
    pub(crate) body: String,
}

pub(crate) fn read_request(stream: &TcpStream) -> io::Result<Request> {
    stream.set_read_timeout(Some(Duration::from_secs(15)))?;
    let (line, body) = read_message(stream)?;
    let mut words = line.split_whitespace().map(str::to_owned);
    let (Some(method), Some(path)) = (words.next(), words.next()) else {
        return Err(io::ErrorKind::InvalidData.into());
    };
    Ok(Request { method, path, body })
}

/// The first line and the body of a request or an answer.
fn read_message(mut stream: &TcpStream) -> io::Result<(String, String)> {
    let mut reader = BufReader::new(stream);
    let mut first = String::new();
    reader.read_line(&mut first)?;
    let mut length = 0;
    loop {
        let mut line = String::new();
        reader.read_line(&mut line)?;
        let Some((name, value)) = line.split_once(':') else {
            break;
        };
        match (name.to_ascii_lowercase().as_str(), value.trim()) {
            ("content-length", value) => length = value.parse().unwrap_or(0),
            ("expect", "100-continue") => stream.write_all(b"HTTP/1.1 100 Continue\r\n\r\n")?,
            _ => {}
        }
    }
    if length > BODY_LIMIT {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut body = vec![0; length];
    reader.read_exact(&mut body)?;
    Ok((first, String::from_utf8_lossy(&body).into_owned()))
}

/// Writes an answer with the head of the real server.
pub(crate) fn respond(mut stream: &TcpStream, status: &str, body: &str) -> io::Result<()> {
    let kind = if status.starts_with("200") {
        "text/xml; charset=utf-8"
    } else {
        "text/html"
    };
    write!(
        stream,
        "HTTP/1.1 {status}\r\nContent-type: {kind}\r\nContent-length: {}\r\nConnection: close\r\n\
         Date: {}\r\nServer: Xmlrpc-c_Abyss/1.33.14\r\n\r\n{body}",
        body.len(),
        jiff::Timestamp::now().strftime("%a, %d %b %Y %H:%M:%S UTC")
    )
}

/// Sends a body to `http://host:port/path` and returns the body of the answer.
pub(crate) fn post(url: &str, body: &str) -> Result<String, String> {
    let rest = url
        .strip_prefix("http://")
        .ok_or_else(|| format!("unsupported endpoint {url}"))?;
    let (authority, path) = rest.split_once('/').unwrap_or((rest, "RPC2"));
    let authority = if authority.contains(':') {
        authority.to_owned()
    } else {
        format!("{authority}:80")
    };
    let mut stream = TcpStream::connect(&authority)
        .map_err(|_| format!("Failed to open TCP connection to {authority}"))?;
    write!(
        stream,
        "POST /{path} HTTP/1.1\r\nHost: {authority}\r\nContent-Type: text/xml\r\nContent-Length: {}\r\n\
         Connection: close\r\n\r\n{body}",
        body.len()
    )
    .and_then(|()| read_message(&stream))
    .map(|(_, body)| body)
    .map_err(|e| format!("{authority}: {e}"))
}
