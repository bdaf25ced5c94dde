//! `onepod discover` against a local API server whose watches start at a version, end and expire.

use std::cell::RefCell;
use std::future::pending;
use std::os::unix::fs::PermissionsExt as _;

use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::timeout;

use super::*;
use crate::api_server::{ApiServer, config};

const NAME: &str = "opennebula-monitord";
const HEAD: &str = "waiting for the load balancer of Service opennebula-monitord in namespace cloud";
const NO_ADDRESS: &str = "no address yet (does the cluster have a load balancer controller?)";
const GET: &str = "GET /api/v1/namespaces/cloud/services/opennebula-monitord";
const WATCH: &str = "WATCH /api/v1/namespaces/cloud/services";

const TEST_TIMEOUT: Duration = Duration::from_secs(30);

fn search(url: &str) -> Search {
    let mut search = Search::new(config(url), None, NAME).unwrap();
    search.pause = Duration::from_millis(1);
    search
}

fn ingress(server: &ApiServer, ingress: &Value) {
    server.put_service(NAME, "LoadBalancer", ingress);
}

/// A server with a new Service, which has no address.
async fn server() -> ApiServer {
    let server = ApiServer::start().await;
    ingress(&server, &json!([]));
    server
}

/// The result of a search during which `events` happen, and the printed lines.
async fn found(
    server: &ApiServer,
    events: impl Future<Output = ()>,
) -> (Result<Found, DiscoveryError>, Vec<String>) {
    let lines = RefCell::new(Vec::new());
    let search = search(&server.url());
    let print = |line: &str| lines.borrow_mut().push(line.to_owned());
    let both = async { tokio::join!(search.run(pending(), &print), events).0 };
    let found = timeout(TEST_TIMEOUT, both).await.unwrap();
    (found, lines.into_inner())
}

fn address(text: &str) -> Found {
    Found::Address(text.to_owned())
}

fn waiting(reasons: &[&str]) -> Vec<String> {
    reasons.iter().map(|reason| format!("{HEAD}: {reason}")).collect()
}

async fn search_error(server: &ApiServer) -> String {
    let (found, _) = found(server, async {}).await;
    found.unwrap_err().to_string()
}

#[tokio::test]
async fn finds_an_existing_address_with_one_request() {
    for (ingress_is, expected) in [
        (json!([{"ip": "192.0.2.7"}]), "192.0.2.7"),
        (json!([{"ip": "2001:db8::7"}]), "2001:db8::7"),
        (json!([{"hostname": "lb-1.example.org"}]), "lb-1.example.org"),
        (
            json!([{"hostname": "lb-1.example.org", "ip": "192.0.2.7"}]),
            "192.0.2.7",
        ),
        (json!([{"ip": "192.0.2.8"}, {"ip": "192.0.2.7"}]), "192.0.2.8"),
        (json!([{"ip": ""}, {"ip": "192.0.2.7"}]), "192.0.2.7"),
    ] {
        let server = ApiServer::start().await;
        ingress(&server, &ingress_is);
        let (found, lines) = found(&server, async {}).await;
        assert_eq!(found.unwrap(), address(expected), "{ingress_is}");
        assert_eq!(lines, [""; 0], "{ingress_is}");
        assert_eq!(server.requests(), [GET], "{ingress_is}");
    }
}

#[tokio::test]
async fn watches_for_an_address() {
    let server = server().await;
    let (found, lines) = found(&server, async {
        server.watched(1).await;
        ingress(&server, &json!([{}]));
        ingress(&server, &json!([{"hostname": "lb-1.example.org"}]));
    })
    .await;
    assert_eq!(found.unwrap(), address("lb-1.example.org"));
    assert_eq!(lines, waiting(&[NO_ADDRESS]));
    assert_eq!(server.requests(), [GET, WATCH]);
}

#[tokio::test]
async fn reads_again_after_a_watch_ended_or_expired() {
    let server = server().await;
    server.fail("WATCH", 410, "the version is gone", 1);
    let (found, lines) = found(&server, async {
        server.watched(1).await;
        server.end_watches();
        server.watched(2).await;
        server.expire_watches();
        server.watched(3).await;
        ingress(&server, &json!([{"ip": "192.0.2.7"}]));
    })
    .await;
    assert_eq!(found.unwrap(), address("192.0.2.7"));
    assert_eq!(lines, waiting(&[NO_ADDRESS]));
    assert_eq!(server.requests(), [GET, WATCH].repeat(4));
}

#[tokio::test]
async fn waits_for_a_deleted_service() {
    const DELETED: &str = "the Service was deleted; waiting until it is created again";
    let server = server().await;
    let (found, lines) = found(&server, async {
        server.watched(1).await;
        server.delete_service(NAME);
        server.end_watches();
        server.watched(2).await;
        ingress(&server, &json!([]));
        ingress(&server, &json!([{"ip": "192.0.2.7"}]));
    })
    .await;
    assert_eq!(found.unwrap(), address("192.0.2.7"));
    assert_eq!(lines, waiting(&[NO_ADDRESS, DELETED, NO_ADDRESS]));
}

#[tokio::test]
async fn retries_an_overloaded_api() {
    let server = server().await;
    server.fail("GET", 503, "not yet", 2);
    server.fail("WATCH", 429, "slowly", 2);
    let (found, lines) = found(&server, async {
        server.watched(1).await;
        ingress(&server, &json!([{"ip": "192.0.2.7"}]));
    })
    .await;
    assert_eq!(found.unwrap(), address("192.0.2.7"));
    let slowly = "the Kubernetes API is not available: slowly (HTTP 429)";
    assert_eq!(
        lines,
        waiting(&[
            "the Kubernetes API is not available: not yet (HTTP 503)",
            NO_ADDRESS,
            slowly,
            NO_ADDRESS,
            slowly,
            NO_ADDRESS,
        ])
    );
}

#[tokio::test]
async fn waits_for_an_unreachable_api() {
    // A separate loopback address: no other test takes this port meanwhile.
    let nobody = TcpListener::bind("127.83.1.1:0").await.unwrap();
    let at = nobody.local_addr().unwrap();
    drop(nobody);
    let (refused, mut heard) = watch::channel(false);
    let lines = RefCell::new(Vec::new());
    let search = search(&format!("http://{at}"));
    let print = |line: &str| {
        lines.borrow_mut().push(line.to_owned());
        refused.send_replace(true);
    };
    let later = async {
        heard.wait_for(|heard| *heard).await.unwrap();
        // Everything runs in one thread, so the Service is stored before the server answers.
        let server = ApiServer::start_at(at).await;
        ingress(&server, &json!([{"ip": "192.0.2.7"}]));
        server
    };
    let both = async { tokio::join!(search.run(pending(), &print), later).0 };
    let found = timeout(TEST_TIMEOUT, both).await.unwrap();
    assert_eq!(found.unwrap(), address("192.0.2.7"));
    let lines = lines.into_inner();
    assert!(
        lines[0].starts_with(&format!("{HEAD}: no response from the Kubernetes API: ")),
        "{lines:?}"
    );
    assert!(lines[0].contains("refused"), "{lines:?}");
}

#[tokio::test]
async fn repeats_the_reason_until_the_deadline() {
    let server = server().await;
    let (said, mut heard) = watch::channel(0);
    let lines = RefCell::new(Vec::new());
    let mut search = search(&server.url());
    search.period = Duration::from_millis(20);
    let print = |line: &str| {
        lines.borrow_mut().push(line.to_owned());
        if line.contains(NO_ADDRESS) {
            said.send_modify(|times| *times += 1);
        }
    };
    let deadline = async {
        server.watched(1).await;
        heard.wait_for(|times| *times >= 3).await.unwrap();
    };
    assert_eq!(
        search.run(deadline, &print).await.unwrap(),
        Found::Nothing(NO_ADDRESS.to_owned())
    );
    assert_eq!(server.requests(), [GET, WATCH], "no request for a message");
}

#[tokio::test]
async fn refuses_a_service_that_never_gets_an_address() {
    let server = ApiServer::start().await;
    let absent = search_error(&server).await;
    assert!(
        absent.starts_with("Service opennebula-monitord in namespace cloud does not exist"),
        "{absent}"
    );
    for kind in ["NodePort", "ClusterIP"] {
        server.put_service(NAME, kind, &json!([]));
        let text = search_error(&server).await;
        assert!(text.contains(&format!("has the type {kind}, and only")), "{text}");
        assert!(text.contains("monitord.advertisedAddress"), "{text}");
    }
    ingress(&server, &json!([]));
    let (changed, _) = found(&server, async {
        server.watched(1).await;
        server.put_service(NAME, "ClusterIP", &json!([]));
    })
    .await;
    assert!(matches!(changed, Err(DiscoveryError::WrongService(_))));
}

#[tokio::test]
async fn names_the_missing_rbac_rule() {
    for (method, verb) in [("GET", "get"), ("WATCH", "watch")] {
        let server = server().await;
        let message = format!("services is forbidden: User \"u\" cannot {verb} resource \"services\"");
        server.fail(method, 403, &message, u32::MAX);
        let text = search_error(&server).await;
        for part in [
            format!("cannot {verb} Service opennebula-monitord in namespace cloud"),
            format!("resources: [services], resourceNames: [opennebula-monitord], verbs: [{verb}]"),
            "services is forbidden".to_owned(),
        ] {
            assert!(text.contains(&part), "{part}: {text}");
        }
        assert!(server.requests().len() <= 2, "no retry");
    }
}

#[tokio::test]
async fn writes_the_address_or_an_empty_file_with_a_warning() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("address");
    let waited = Duration::from_mins(2);
    let search = search("http://127.0.0.1:1");
    let (message, warning) = write(&search, &address("192.0.2.7"), &file, waited).unwrap();
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "192.0.2.7\n");
    let mode = file.metadata().unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o644);
    assert!(message.contains("wrote the load balancer address 192.0.2.7"));
    assert_eq!(warning, None);

    let (_, warning) = write(&search, &Found::Nothing(NO_ADDRESS.to_owned()), &file, waited).unwrap();
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "");
    let warning = warning.unwrap();
    for part in [
        "Service opennebula-monitord in namespace cloud has no address after 2m0s: no address yet",
        "(auto)",
        "set hypervisors.address or monitord.advertisedAddress, or restart the pod",
        "kubectl -n cloud get service opennebula-monitord",
    ] {
        assert!(warning.contains(part), "{part}: {warning}");
    }

    let file = dir.path().join("absent/address");
    let error = write(&search, &address("192.0.2.7"), &file, waited).unwrap_err();
    assert!(error.to_string().contains("absent/address"), "{error:?}");
}
