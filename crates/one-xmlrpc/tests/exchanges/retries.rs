//! Calls that cannot connect at first.

use std::time::{Duration, Instant};

use tokio::net::TcpSocket;

use super::server::{answer_all, client, fixture};

#[tokio::test]
async fn retries_end_with_the_last_reason() {
    // Bound but not listening: it refuses connections, and no other test gets the port.
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let endpoint = format!("http://{}/RPC2", socket.local_addr().unwrap());
    let period = Duration::from_millis(300);
    let client = client(&endpoint.parse().unwrap()).with_connect_retry(period);
    let begin = Instant::now();
    let error = client.system_version().await.unwrap_err();
    assert!(begin.elapsed() >= period);
    assert!(error.to_string().contains("refused"), "{error}");
}

#[tokio::test]
async fn a_request_that_was_sent_is_not_repeated() {
    let server = answer_all(vec![Vec::new(), fixture("version").into()]).await;
    let client = server.client().with_connect_retry(Duration::from_mins(1));
    assert!(client.system_version().await.unwrap_err().is_transport());
    assert_eq!(client.system_version().await.unwrap(), "7.0.0");
}
