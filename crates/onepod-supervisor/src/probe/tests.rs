//! Probes against real sockets, files and a server that answers as oned does.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use rustix::process::getpid;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio::sync::mpsc;

use super::*;

/// Answers of oned 7.0.2, as recorded: the login is right, and the database is lost.
const GOOD: &str = r#"<?xml version="1.0" encoding="UTF-8"?><methodResponse><params><param><value><array><data><value><boolean>1</boolean></value><value><string>&lt;USER&gt;&lt;ID&gt;0&lt;/ID&gt;&lt;GID&gt;0&lt;/GID&gt;&lt;GROUPS&gt;&lt;ID&gt;0&lt;/ID&gt;&lt;/GROUPS&gt;&lt;GNAME&gt;oneadmin&lt;/GNAME&gt;&lt;NAME&gt;oneadmin&lt;/NAME&gt;&lt;PASSWORD&gt;x&lt;/PASSWORD&gt;&lt;AUTH_DRIVER&gt;core&lt;/AUTH_DRIVER&gt;&lt;ENABLED&gt;1&lt;/ENABLED&gt;&lt;TEMPLATE&gt;&lt;/TEMPLATE&gt;&lt;/USER&gt;</string></value><value><i4>0</i4></value></data></array></value></param></params></methodResponse>"#;
const LOST: &str = r#"<?xml version="1.0" encoding="UTF-8"?><methodResponse><params><param><value><array><data><value><boolean>0</boolean></value><value><string>[one.user.info] User couldn't be authenticated, aborting call.</string></value><value><i4>256</i4></value></data></array></value></param></params></methodResponse>"#;

fn probe(readiness: Readiness) -> Probe {
    Probe::new(readiness, getpid(), None, "/nowhere/one_auth".into(), true)
}

/// A server that counts its requests. It answers with [`GOOD`] when the request has this text, otherwise with [`LOST`].
async fn server(expected: &'static str) -> (SocketAddr, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let count = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&count);
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            counter.fetch_add(1, Ordering::Relaxed);
            let mut request = String::new();
            while !request.ends_with("\r\n\r\n") && !request.contains("</methodCall>") {
                let mut buffer = [0; 4096];
                match stream.read(&mut buffer).await.unwrap() {
                    0 => break,
                    read => request += &String::from_utf8_lossy(&buffer[..read]),
                }
            }
            let body = if request.contains(expected) { GOOD } else { LOST };
            let head = "HTTP/1.1 200 OK\r\nContent-Type: text/xml\r\nConnection: close\r\nContent-Length: ";
            let answer = format!("{head}{}\r\n\r\n{body}", body.len());
            let _ = stream.write_all(answer.as_bytes()).await;
        }
    });
    (address, count)
}

#[tokio::test]
async fn http_and_tcp_need_an_answer() {
    let (address, _) = server("").await;
    let url = format!("http://{address}/");
    for readiness in [
        Readiness::Http(url.clone()),
        Readiness::Trace(url),
        Readiness::Tcp(address.to_string()),
    ] {
        probe(readiness).check().await.unwrap();
    }
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let closed = listener.local_addr().unwrap();
    drop(listener);
    for readiness in [
        Readiness::Http(format!("http://{closed}/")),
        Readiness::Tcp(closed.to_string()),
    ] {
        let error = probe(readiness).check().await.unwrap_err().to_string();
        assert!(error.contains("cannot connect to"), "{error}");
        assert!(error.contains("refused"), "{error}");
    }
}

// A rotation that was interrupted between the database and one_auth must not keep oned from becoming ready.
#[tokio::test]
async fn xmlrpc_needs_a_login_with_the_current_or_the_next_password() {
    let directory = tempfile::tempdir().unwrap();
    let auth_file = directory.path().join("one_auth");
    let (address, _) = server(":new<").await;
    let readiness = Readiness::XmlRpc(format!("http://{address}/RPC2").parse().unwrap());
    let probe = Probe::new(readiness, getpid(), None, auth_file.clone(), true);
    let error = probe.check().await.unwrap_err().to_string();
    assert!(error.contains("one_auth does not exist"), "{error}");

    fs::write(&auth_file, "oneadmin:old\n").unwrap();
    let error = probe.check().await.unwrap_err().to_string();
    for part in ["authenticated", "lost its database", "set ONEADMIN_PASSWORD"] {
        assert!(error.contains(part), "{part} is not in {error}");
    }
    assert!(!error.contains("old"), "{error}");

    let next = directory.path().join("one_auth.pending");
    fs::write(&next, "oneadmin:new\n").unwrap();
    probe.check().await.unwrap();
    fs::remove_file(next).unwrap();
    fs::write(&auth_file, "oneadmin:new\n").unwrap();
    probe.check().await.unwrap();
}

#[tokio::test]
async fn notify_needs_a_line_of_its_own() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("notify.sock");
    fs::write(&path, "left by an earlier run").unwrap();
    let socket = notify_socket(&path).unwrap();
    let probe = Probe::new(Readiness::Notify, getpid(), Some(socket), "/nowhere".into(), true);
    let (sender, mut results) = mpsc::unbounded_channel();
    let run = tokio::spawn(probe.run(move |result| sender.send(result).unwrap(), |_, _| {}));
    let service = std::os::unix::net::UnixDatagram::unbound().unwrap();
    service.send_to(b"STATUS=NOT READY=1", &path).unwrap();
    service.send_to(b"STATUS=loading\nREADY=1\n", &path).unwrap();
    assert_eq!(results.recv().await, Some(Ok(())));
    run.await.unwrap();
}

#[tokio::test]
async fn only_changes_are_reported() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("ready");
    let (sender, mut results) = mpsc::unbounded_channel();
    let probe = probe(Readiness::File(path.clone()));
    let run = tokio::spawn(probe.run(move |result| sender.send(result).unwrap(), |_, _| {}));
    let error = results.recv().await.unwrap().unwrap_err();
    assert!(error.contains("No such file"), "{error}");
    sleep(STARTUP_INTERVAL * 3).await;
    fs::write(&path, "").unwrap();
    assert_eq!(results.recv().await, Some(Ok(())), "nothing in between");
    run.abort();
}

#[tokio::test]
async fn ready_service_is_probed_once_per_interval() {
    let (address, count) = server("").await;
    let interval = Duration::from_millis(100);
    let started = Instant::now();
    let probe = Probe {
        interval,
        ..probe(Readiness::Http(format!("http://{address}/")))
    };
    let run = tokio::spawn(probe.run(|_| {}, |_, _| {}));
    while count.load(Ordering::Relaxed) < 6 {
        assert!(
            started.elapsed() < Duration::from_secs(20),
            "it is not probed again"
        );
        sleep(Duration::from_millis(1)).await;
    }
    run.abort();
    // The second probe is at the next common moment, which may be at once; the others are an interval apart.
    let elapsed = started.elapsed();
    assert!(elapsed >= interval * 4, "6 probes within {elapsed:?}");
}

#[test]
fn addresses_are_written_as_by_the_kernel() {
    assert_eq!(hexadecimal("127.0.0.1:2101".parse().unwrap()), "0100007F:0835");
    assert_eq!(
        hexadecimal("[::1]:80".parse().unwrap()),
        "00000000000000000000000001000000:0050"
    );
}

#[test]
fn sockets_count_for_the_process_that_holds_them() {
    let own = getpid();
    for address in ["127.0.0.1:0", "[::1]:0"] {
        let Ok(listener) = std::net::TcpListener::bind(address) else {
            continue; // a machine without IPv6
        };
        let address = listener.local_addr().unwrap();
        assert!(!is_connected(own, address).unwrap(), "{address:?}");
        let connection = std::net::TcpStream::connect(address).unwrap();
        assert!(is_connected(own, address).unwrap(), "{address:?}");
        assert!(!is_connected(Pid::INIT, address).unwrap_or(false), "{address:?}");
        assert!(listens(own, address.port()).unwrap(), "{address}");
        assert!(!listens(Pid::INIT, address.port()).unwrap_or(false), "{address}");

        // An accepted connection has the same port, and does not listen.
        let (accepted, _) = listener.accept().unwrap();
        drop(listener);
        assert!(!listens(own, address.port()).unwrap(), "{address}");
        drop((connection, accepted));
        assert!(!is_connected(own, address).unwrap(), "{address:?}");
    }
}
