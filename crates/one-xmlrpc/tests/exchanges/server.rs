//! A server for one exchange: reads a whole HTTP request, answers prepared bytes, closes.

use std::time::Duration;

use one_xmlrpc::{Client, Credentials, Endpoint, Error, TransportError};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

pub(crate) const PASSWORD: &str = "s3cret&<x>";

/// A server that waits for its one request, which `request` then returns.
pub(crate) struct Server {
    pub(crate) endpoint: Endpoint,
    pub(crate) request: JoinHandle<String>,
}

/// Answers `bytes` to the first request.
pub(crate) async fn answer(bytes: impl Into<Vec<u8>>) -> Server {
    answer_all(vec![bytes.into()]).await
}

/// Answers one request after the other; `request` returns the last one.
pub(crate) async fn answer_all(answers: Vec<Vec<u8>>) -> Server {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("http://{}/RPC2", listener.local_addr().unwrap())
        .parse()
        .unwrap();
    let request = tokio::spawn(async move {
        let mut received = Vec::new();
        for bytes in answers {
            received.clear();
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut buffer = [0; 4096];
            while !complete(&received) {
                let n = stream.read(&mut buffer).await.unwrap();
                assert!(n > 0, "the client closed before its request was complete");
                received.extend_from_slice(&buffer[..n]);
            }
            // The client may close as soon as it has seen enough.
            let _ = stream.write_all(&bytes).await;
            let _ = stream.shutdown().await;
        }
        String::from_utf8(received).unwrap()
    });
    Server { endpoint, request }
}

/// Whether the head and as many bytes as `Content-Length` says were received.
fn complete(received: &[u8]) -> bool {
    let text = String::from_utf8_lossy(received);
    let Some((head, body)) = text.split_once("\r\n\r\n") else {
        return false;
    };
    let length = head
        .lines()
        .filter_map(|line| line.split_once(':'))
        .find(|(name, _)| name.eq_ignore_ascii_case("content-length"))
        .map(|(_, value)| value.trim().parse::<usize>().unwrap());
    length.is_some_and(|length| body.len() >= length)
}

impl Server {
    pub(crate) fn client(&self) -> Client {
        client(&self.endpoint)
    }
}

pub(crate) fn client(endpoint: &Endpoint) -> Client {
    Client::new(endpoint.clone(), Credentials::new("oneadmin", PASSWORD).unwrap())
        .with_timeout(Duration::from_secs(10))
}

/// A whole HTTP answer around an XML body.
pub(crate) fn http(body: &str) -> String {
    format!(
        "HTTP/1.1 200 OK\r\nContent-type: text/xml\r\nContent-length: {}\r\n\r\n{body}",
        body.len()
    )
}

/// The fixture `name`, with its length filled in.
pub(crate) fn fixture(name: &str) -> String {
    let path = format!("{}/tests/fixtures/{name}.http", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).unwrap();
    let (_, body) = text.split_once("\r\n\r\n").unwrap();
    text.replace("%LENGTH%", &body.len().to_string())
}

/// A successful answer with a document.
pub(crate) fn document(xml: &str) -> String {
    response("1", xml, &["0"])
}

/// An answer of oned: 1 for a success or 0 for a refusal, a text, and numbers such as the error code.
pub(crate) fn response(success: &str, text: &str, numbers: &[&str]) -> String {
    let escaped = text
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;");
    let number = |number| format!("<value><i4>{number}</i4></value>\r\n");
    let numbers: String = numbers.iter().map(number).collect();
    http(&format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\r\n<methodResponse>\r\n<params>\r\n<param><value><array><data>\r\n\
         <value><boolean>{success}</boolean></value>\r\n<value><string>{escaped}</string></value>\r\n{numbers}\
         </data></array></value></param>\r\n</params>\r\n</methodResponse>\r\n"
    ))
}

/// The cause of a call that got no answer.
#[track_caller]
pub(crate) fn transport(error: &Error) -> &TransportError {
    match error {
        Error::Transport { source, .. } => source,
        other => panic!("not an error of the transport: {other:?}"),
    }
}
