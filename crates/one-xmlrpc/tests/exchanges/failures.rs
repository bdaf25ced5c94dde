//! Networks and servers that misbehave.

use std::time::{Duration, Instant};

use one_xmlrpc::{Endpoint, Error, TransportError};
use tokio::net::TcpListener;

use super::server::{answer, client, fixture, http, transport};

async fn failure(bytes: impl Into<Vec<u8>>) -> Error {
    answer(bytes).await.client().system_version().await.unwrap_err()
}

async fn listen(address: &str) -> (TcpListener, Endpoint) {
    let listener = TcpListener::bind((address, 0)).await.unwrap();
    let endpoint = format!("http://{}/RPC2", listener.local_addr().unwrap());
    (listener, endpoint.parse().unwrap())
}

async fn expect_refused(address: &str) {
    let (listener, endpoint) = listen(address).await;
    drop(listener);
    let error = client(&endpoint).system_version().await.unwrap_err();
    let TransportError::Connect(tried, source) = transport(&error) else {
        panic!("{error:?}")
    };
    assert_eq!(source.kind(), std::io::ErrorKind::ConnectionRefused);
    assert_eq!(tried.ip().to_string(), address);
    assert!(error.to_string().contains(&format!("http://{tried}")), "{error}");
}

#[tokio::test]
async fn a_refused_connection_is_reported_with_its_address() {
    expect_refused("127.0.0.1").await;
}

#[tokio::test]
async fn a_refused_connection_is_reported_with_its_ipv6_address() {
    expect_refused("::1").await;
}

#[tokio::test]
async fn an_unknown_name_is_reported() {
    let endpoint = "http://nowhere.invalid:2633/RPC2".parse().unwrap();
    let error = client(&endpoint).system_version().await.unwrap_err();
    assert!(
        error.to_string().contains("cannot resolve nowhere.invalid"),
        "{error}"
    );
}

#[tokio::test]
async fn a_silent_server_runs_into_the_time_limit() {
    let (_listener, endpoint) = listen("127.0.0.1").await;
    let limit = Duration::from_millis(200);
    let begin = Instant::now();
    let error = client(&endpoint)
        .with_timeout(limit)
        .system_version()
        .await
        .unwrap_err();
    let elapsed = begin.elapsed();
    assert!(elapsed >= limit, "{elapsed:?}");
    assert!(elapsed < Duration::from_secs(5), "{elapsed:?}");
    assert!(
        matches!(*transport(&error), TransportError::Timeout(t) if t == limit),
        "{error:?}"
    );
}

#[tokio::test]
async fn an_answer_over_the_size_limit_is_refused() {
    let whole = fixture("version");
    let body = whole.split_once("\r\n\r\n").unwrap().1.len();
    let client = answer(whole.clone()).await.client().with_response_limit(body - 1);
    let error = client.system_version().await.unwrap_err();
    assert!(
        matches!(*transport(&error), TransportError::TooLarge(n) if n == body - 1),
        "{error:?}"
    );
    let client = answer(whole).await.client().with_response_limit(body);
    assert_eq!(client.system_version().await.unwrap(), "7.0.0");
}

#[tokio::test]
async fn a_broken_exchange_or_another_service_is_recognised() {
    let whole = fixture("version");
    for bytes in [0, 10, 60, whole.len() - 5]
        .map(|cut| &whole[..cut])
        .iter()
        .chain(&["SSH-2.0-OpenSSH_9.6\r\n"])
    {
        let error = failure(*bytes).await;
        assert!(
            matches!(*transport(&error), TransportError::Http(_)),
            "{bytes}: {error:?}"
        );
    }
    let error = failure("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n").await;
    assert!(
        matches!(*transport(&error), TransportError::Status(404)),
        "{error:?}"
    );
    let error = failure(http("<html>welcome</html>")).await;
    assert!(matches!(error, Error::Malformed { .. }), "{error:?}");
}

#[tokio::test]
async fn bytes_that_are_not_utf8_are_malformed() {
    let mut bytes = http("<a>x</a>").into_bytes();
    let n = bytes.len();
    bytes[n - 5] = 0xff;
    assert_eq!(
        failure(bytes).await.to_string(),
        "one.system.version: the answer cannot be read: it is not UTF-8"
    );
}
