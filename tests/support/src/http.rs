//! One request on one connection, without proxies and redirects, and without onepod's own client; and stand-ins for servers.

use std::fmt::{self, Write as _};
use std::io::{BufRead as _, BufReader, ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use ureq::http::Request;
use ureq::{Agent, Error, Timeout};

/// How long a request may take by default.
pub(crate) const TIMEOUT: Duration = Duration::from_mins(1);
/// The head of a request or of an answer must fit into it.
const BUFFER_SIZE: usize = 8 * 1024;

/// An answer. After a switch of protocols (status 101) it has no body.
#[derive(Debug)]
pub struct Answer {
    /// The HTTP status.
    pub status: u16,
    /// Status line and headers, whose names are in lower case.
    pub head: String,
    /// The body as text.
    pub body: String,
}

impl Answer {
    /// The values of a header.
    pub fn headers<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let headers = self.head.lines().filter_map(|line| line.split_once(':'));
        headers
            .filter(move |(key, _)| key.eq_ignore_ascii_case(name))
            .map(|(_, value)| value.trim())
    }

    /// The body, when the status is 200.
    pub fn success(self) -> Result<String> {
        ensure!(self.status == 200, "HTTP {}: {}", self.status, self.body.trim());
        Ok(self.body)
    }
}

/// The cause of an error after which the server has certainly not seen the request.
#[derive(Debug)]
pub struct NotConnected;

impl fmt::Display for NotConnected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("cannot connect")
    }
}

/// Sends a GET request.
pub fn get(address: SocketAddr, path: &str) -> Result<Answer> {
    send(address, "GET", path, &[], "")
}

/// Sends a POST request with a JSON body.
pub fn post_json(address: SocketAddr, path: &str, headers: &[(&str, &str)], body: &str) -> Result<Answer> {
    let headers = [&[("Content-Type", "application/json")][..], headers].concat();
    send(address, "POST", path, &headers, body)
}

/// Sends a request. `Host` and `Connection` have defaults.
pub fn send(
    address: SocketAddr,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> Result<Answer> {
    send_within(TIMEOUT, address, method, path, headers, body)
}

/// The same with a limit for the connection and for each part of the answer.
pub fn send_within(
    timeout: Duration,
    address: SocketAddr,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> Result<Answer> {
    let mut request = Request::builder()
        .method(method)
        .uri(format!("http://{address}{path}"));
    let defaults = [("Host", "localhost"), ("Connection", "close")];
    let missing = defaults
        .iter()
        .filter(|(name, _)| !headers.iter().any(|(other, _)| other == name));
    for (name, value) in headers.iter().chain(missing) {
        request = request.header(*name, *value);
    }
    exchange(timeout, request.body(body)?).with_context(|| format!("{method} {path} at {address}"))
}

fn exchange(timeout: Duration, request: Request<&str>) -> Result<Answer> {
    let config = Agent::config_builder()
        .proxy(None)
        .max_redirects(0)
        .http_status_as_error(false)
        // Without optimization, clearing the default 256 KiB takes longer than the request.
        .input_buffer_size(BUFFER_SIZE)
        .output_buffer_size(BUFFER_SIZE)
        .timeout_connect(Some(timeout))
        .timeout_per_read(Some(timeout));
    let response = config.build().new_agent().run(request).map_err(|error| {
        if is_of_connecting(&error) {
            anyhow!(error).context(NotConnected)
        } else {
            anyhow!(error)
        }
    })?;
    let mut head = format!("{:?} {}\r\n", response.version(), response.status());
    for (name, value) in response.headers() {
        write!(head, "{name}: {}\r\n", value.to_str()?)?;
    }
    let status = response.status().as_u16();
    let mut body = Vec::new();
    response.into_body().into_reader().read_to_end(&mut body)?;
    let body = String::from_utf8_lossy(&body).into_owned();
    Ok(Answer { status, head, body })
}

fn is_of_connecting(error: &Error) -> bool {
    use ErrorKind::{ConnectionRefused, HostUnreachable, NetworkUnreachable};
    match error {
        Error::Io(error) => matches!(
            error.kind(),
            ConnectionRefused | HostUnreachable | NetworkUnreachable
        ),
        Error::Timeout(timeout) => *timeout == Timeout::Connect,
        _ => false,
    }
}

/// The lines of the head of a client's request.
#[must_use]
pub fn read_head(client: &TcpStream) -> Vec<String> {
    let lines = BufReader::new(client).lines().map_while(Result::ok);
    lines.take_while(|line| !line.is_empty()).collect()
}

/// Gives every request the same answer until the test's process ends. Returns the heads of the requests.
#[must_use]
pub fn answer_all(listener: TcpListener, status: &str, body: &str) -> Receiver<String> {
    let length = body.len();
    let answer = format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}");
    let (sender, requests) = mpsc::channel();
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let _ = sender.send(read_head(&client).concat());
            let _ = client.write_all(answer.as_bytes());
        }
    });
    requests
}

#[test]
fn only_a_failed_connection_is_certain() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let error = || send_within(Duration::from_millis(500), address, "POST", "/", &[], "x").unwrap_err();
    assert!(!error().is::<NotConnected>());
    drop(listener);
    assert!(error().is::<NotConnected>());
}

#[test]
fn an_upgrade_ends_with_its_head() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let server = thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        assert!(stream.read(&mut [0; 1024]).unwrap() > 0);
        let head = b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n\x01";
        stream.write_all(head).unwrap();
        // A console keeps its connection open.
        stream
    });
    let answer = send_within(TIMEOUT, address, "GET", "/", &[], "").unwrap();
    assert_eq!((answer.status, answer.body.as_str()), (101, ""));
    drop(server.join().unwrap());
}
