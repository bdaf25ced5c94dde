//! `onepod secrets` against a local API server with resource versions, conflicts and merge patches.

use std::time::Duration;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

use super::*;
use crate::api_server::{ApiServer, config};
use crate::client::REQUEST_TIMEOUT;

const ONE_KEY: &[&str] = &["opennebula/one-key=hex64"];
const TWO_KEYS: &[&str] = &[
    "opennebula/one-key=hex64",
    "opennebula/fireedge-key=alphanumeric32",
];
const ALL_KEYS: &[&str] = &[
    "opennebula/oneadmin-password=password",
    "opennebula/one-key=hex64",
    "opennebula/fireedge-key=alphanumeric32",
    "opennebula/ssh-private-key=ed25519",
    "opennebula-mariadb/password=password",
];

/// Requests keys, and returns a line for each Secret.
async fn lines(server: &ApiServer, keys: &[&str]) -> Vec<String> {
    lines_from(&server.url(), keys, REQUEST_TIMEOUT).await
}

async fn lines_from(url: &str, keys: &[&str], timeout: Duration) -> Vec<String> {
    let keys = keys.iter().map(|text| request::key(text).unwrap()).collect();
    let plan = Plan::new(keys, vec![("part-of".into(), "opennebula".into())]).unwrap();
    let mut reconciler = Reconciler::new(config(url), None, plan.labels).unwrap();
    reconciler.pause = Duration::from_millis(1);
    reconciler.timeout = timeout;
    let mut lines = Vec::new();
    for (name, keys) in &plan.secrets {
        let change = reconciler.reconcile(name, keys).await;
        lines.push(change.map_or_else(|error| error.to_string(), |change| format!("{name}: {change}")));
    }
    lines
}

#[tokio::test]
async fn creates_missing_secrets_once() {
    let server = ApiServer::start().await;
    assert_eq!(
        lines(&server, ALL_KEYS).await,
        [
            "opennebula: created with keys fireedge-key, one-key, oneadmin-password, ssh-private-key",
            "opennebula-mariadb: created with key password",
        ]
    );
    let made = server.secret("opennebula");
    assert_eq!(made["type"], "Opaque");
    assert_eq!(made["metadata"]["labels"], json!({"part-of": "opennebula"}));
    let annotations = json!({
        "helm.sh/resource-policy": "keep",
        "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
        "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
    });
    assert_eq!(made["metadata"]["annotations"], annotations);
    assert_eq!(server.value("opennebula", "oneadmin-password").len(), 32);
    assert_eq!(server.value("opennebula", "one-key").len(), 64);
    let ssh_key = server.value("opennebula", "ssh-private-key");
    assert!(ssh_key.starts_with("-----BEGIN OPENSSH PRIVATE KEY"));

    server.requests();
    let complete = ["opennebula: complete", "opennebula-mariadb: complete"];
    assert_eq!(lines(&server, ALL_KEYS).await, complete);
    assert_eq!(server.secret("opennebula"), made);
    assert_eq!(
        server.requests(),
        [
            "GET /api/v1/namespaces/cloud/secrets/opennebula",
            "GET /api/v1/namespaces/cloud/secrets/opennebula-mariadb"
        ]
    );
}

#[tokio::test]
async fn protects_the_secret_of_an_earlier_release() {
    const OPTIONS: &str = "argocd.argoproj.io/sync-options";
    let server = ApiServer::start().await;
    let secret =
        json!({"metadata": {"annotations": {OPTIONS: "Replace=true"}}, "data": {"one-key": "a2VwdA=="}});
    server.write("secrets", "opennebula", secret);
    assert_eq!(
        lines(&server, ONE_KEY).await,
        ["opennebula: complete, and now protected from pruning"]
    );
    assert_eq!(
        server.secret("opennebula")["metadata"]["annotations"][OPTIONS],
        "Replace=true,Prune=false,Delete=false"
    );
    assert_eq!(server.value("opennebula", "one-key"), "kept");
}

#[tokio::test]
async fn a_secret_is_lost_only_if_something_has_used_it() {
    struct Case<'a> {
        spec: serde_json::Value,
        phase: &'a str,
        dependent_age: u64,
        is_restore: bool,
        is_lost: bool,
    }
    let server = ApiServer::start().await;
    let reconciler = Reconciler::new(config(&server.url()), None, [].into()).unwrap();
    let plan = Plan::new(vec![request::key("one/key=hex64:one-key").unwrap()], Vec::new()).unwrap();
    let pod = |secret: &str| json!({"volumes": [{"projected": {"sources": [{"secret": {"name": secret}}]}}]});
    // With an age, the objects were created together with the Job.
    let cases = [
        Case {
            spec: json!({}),
            phase: "Bound",
            dependent_age: 0,
            is_restore: false,
            is_lost: true,
        },
        Case {
            spec: json!({}),
            phase: "Bound",
            dependent_age: 0,
            is_restore: true,
            is_lost: false,
        },
        Case {
            spec: json!({}),
            phase: "Bound",
            dependent_age: 600,
            is_restore: false,
            is_lost: false,
        },
        Case {
            spec: json!({}),
            phase: "Pending",
            dependent_age: 0,
            is_restore: false,
            is_lost: false,
        },
        Case {
            spec: pod("one"),
            phase: "Pending",
            dependent_age: 0,
            is_restore: false,
            is_lost: false,
        },
        Case {
            spec: pod("one"),
            phase: "Pending",
            dependent_age: 600,
            is_restore: false,
            is_lost: false,
        },
        Case {
            spec: pod("one"),
            phase: "Running",
            dependent_age: 600,
            is_restore: false,
            is_lost: true,
        },
        Case {
            spec: pod("other"),
            phase: "Running",
            dependent_age: 0,
            is_restore: false,
            is_lost: false,
        },
    ];
    for Case {
        spec,
        phase,
        dependent_age,
        is_restore,
        is_lost,
    } in cases
    {
        let mut object = json!({"metadata": {"creationTimestamp": jiff::Timestamp::now()}, "spec": spec, "status": {"phase": phase}});
        let resource = if spec == json!({}) {
            object["metadata"]["annotations"] = json!({"meta.helm.sh/release-name": "one"});
            "persistentvolumeclaims"
        } else {
            "pods"
        };
        server.write(resource, "it", object.clone());
        let objects = vec![("one".to_owned(), format!("{resource}/it"))];
        let lost = reconciler
            .lost(
                &plan.secrets,
                &Dependents::new(objects, Duration::from_secs(dependent_age)),
                is_restore,
            )
            .await
            .unwrap();
        assert_eq!(
            lost == [format!("Secret one is gone, but {resource}/it exists")],
            is_lost,
            "{object}, age {dependent_age}, restore: {is_restore}"
        );
    }
}

#[tokio::test]
async fn adds_missing_keys_only() {
    let server = ApiServer::start().await;
    let kept = [("one-key", "kept"), ("notes", "mine")];
    server.put_secret("opennebula", &kept, false);
    let labels = server.secret("opennebula")["metadata"]["labels"].clone();
    assert_eq!(
        lines(&server, TWO_KEYS).await,
        ["opennebula: added key fireedge-key"]
    );
    for (key, value) in kept {
        assert_eq!(server.value("opennebula", key), value);
    }
    assert_eq!(server.value("opennebula", "fireedge-key").len(), 32);
    // Labels of an existing Secret are its owner's.
    assert_eq!(server.secret("opennebula")["metadata"]["labels"], labels);

    server.put_secret("opennebula", &[], false);
    assert_eq!(lines(&server, ONE_KEY).await, ["opennebula: added key one-key"]);
}

/// A certificate is replaced only together with its key.
#[tokio::test]
async fn a_certificate_belongs_to_its_key() {
    const KEYS: &[&str] = &["db/tls.crt=tls-certificate", "db/tls.key=tls-key"];
    let server = ApiServer::start().await;
    let pair = || ["tls.crt", "tls.key"].map(|key| server.value("db", key));
    let fits = || {
        let [certificate, key] = pair();
        let key = rcgen::KeyPair::from_pem(&key).unwrap();
        let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap();
        let public = key.public_key_raw();
        certificate.windows(public.len()).any(|part| part == public)
    };
    server.put_secret("db", &[("password", "kept")], false);
    assert_eq!(lines(&server, KEYS).await, ["db: added keys tls.crt, tls.key"]);
    assert!(fits());
    let [_, key] = pair();
    server.put_secret("db", &[("tls.key", &key)], false);
    assert_eq!(lines(&server, KEYS).await, ["db: added key tls.crt"]);
    assert!(fits());
    assert_eq!(pair()[1], key);
    let [certificate, _] = pair();
    server.put_secret("db", &[("tls.crt", &certificate)], false);
    assert_eq!(lines(&server, KEYS).await, ["db: added keys tls.crt, tls.key"]);
    assert!(fits());
    assert_ne!(pair()[0], certificate);
}

#[tokio::test]
async fn keeps_what_another_client_writes_meanwhile() {
    let server = ApiServer::start().await;
    server.after_get(|server| server.put_secret("opennebula", &[("one-key", "theirs")], false));
    assert_eq!(
        lines(&server, TWO_KEYS).await,
        ["opennebula: added key fireedge-key"]
    );
    assert_eq!(server.value("opennebula", "one-key"), "theirs");

    server.put_secret("opennebula", &[("one-key", "kept")], false);
    server.requests();
    let theirs = [("one-key", "kept"), ("fireedge-key", "theirs")];
    server.after_get(move |server| server.put_secret("opennebula", &theirs, false));
    assert_eq!(
        lines(&server, TWO_KEYS).await,
        ["opennebula: complete, and now protected from pruning"]
    );
    assert_eq!(server.value("opennebula", "fireedge-key"), "theirs");
    let requests = server.requests();
    let methods = requests.iter().filter_map(|request| request.split(' ').next());
    assert!(methods.eq(["GET", "PATCH", "GET", "PATCH"]), "{requests:?}");
}

#[tokio::test]
async fn gives_up_after_repeated_conflicts() {
    let server = ApiServer::start().await;
    server.put_secret("opennebula", &[], false);
    server.fail("PATCH", 409, "the object has been modified", u32::MAX);
    assert_eq!(
        lines(&server, ONE_KEY).await,
        [
            "Secret opennebula in namespace cloud was changed by another client 11 times in a row: run the command again"
        ]
    );
}

#[tokio::test]
async fn refuses_secrets_that_it_must_not_change() {
    let server = ApiServer::start().await;
    server.put_secret("opennebula", &[("oneadmin-password", "")], false);
    let refused = lines(&server, ALL_KEYS).await;
    let problem = "key oneadmin-password of Secret opennebula in namespace cloud is empty.";
    assert!(refused[0].starts_with(problem), "{refused:?}");
    // Other Secrets are still completed.
    assert_eq!(refused[1], "opennebula-mariadb: created with key password");
    let data = &server.secret("opennebula")["data"];
    assert_eq!(data, &json!({"oneadmin-password": ""}), "no key is added");

    server.put_secret("opennebula", &[("one-key", "kept")], true);
    let refused = lines(&server, TWO_KEYS).await;
    let problem = "is immutable and lacks key fireedge-key";
    assert!(refused[0].contains(problem), "{refused:?}");
}

/// Messages of the API server (Kubernetes 1.35) for each cause, and the next step that we name.
#[tokio::test]
async fn a_refusal_names_the_next_step() {
    #[derive(serde::Deserialize)]
    struct Case {
        method: String,
        status: u16,
        message: String,
        step: String,
    }
    cases::check_async(include_str!("refusals.yaml"), async |case: Case| {
        let Case {
            method,
            status,
            message,
            step,
        } = case;
        let server = ApiServer::start().await;
        if method == "PATCH" {
            server.put_secret("opennebula", &[], false);
        }
        server.fail(method.leak(), status, &message, u32::MAX);
        let lines = lines(&server, ONE_KEY).await;
        assert!(lines[0].contains(&step), "{step:?} is not in {lines:?}");
        assert!(lines[0].contains(&message), "{lines:?}");
        assert!(server.requests().len() <= 2, "no retry");
    })
    .await;
}

#[tokio::test]
async fn limits_size_and_duration_of_a_response() {
    let limit = Duration::from_millis(200);
    for (pause, timeout, words) in [
        (Duration::ZERO, REQUEST_TIMEOUT, "longer than 4 MiB"),
        (limit / 5, limit, "no complete response within 0.2 s"),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let serving = tokio::spawn(async move {
            loop {
                let (mut stream, _) = listener.accept().await.unwrap();
                tokio::spawn(async move {
                    let _ = stream.read(&mut [0; 4096]).await;
                    let head = "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\n\r\n";
                    let mut sent = stream.write_all(head.as_bytes()).await;
                    let part = vec![b' '; if pause.is_zero() { 65536 } else { 1 }];
                    while sent.is_ok() {
                        tokio::time::sleep(pause).await;
                        sent = stream.write_all(&part).await;
                    }
                });
            }
        });
        let lines = lines_from(&url, ONE_KEY, timeout).await;
        serving.abort();
        assert!(lines[0].contains(words), "{words:?} is not in {lines:?}");
    }
}

#[tokio::test]
async fn retries_an_overloaded_api() {
    let server = ApiServer::start().await;
    server.fail("GET", 503, "not yet", 3);
    server.fail("POST", 429, "slowly", 2);
    // The counter of a quota is updated a moment after each new object.
    let quota = "Operation cannot be fulfilled on resourcequotas \"small\": the object has been modified";
    server.fail("POST", 409, quota, 3);
    let created = ["opennebula: created with key one-key"];
    assert_eq!(lines(&server, ONE_KEY).await, created);
}

#[tokio::test]
async fn reports_an_unreachable_api() {
    let lines = lines_from("http://127.0.0.1:1", ONE_KEY, REQUEST_TIMEOUT).await;
    let problem = "cannot get Secret opennebula in namespace cloud: no usable response";
    assert!(lines[0].starts_with(problem), "{lines:?}");
    assert!(lines[0].contains("refused"), "{lines:?}");
}

#[tokio::test]
async fn never_prints_a_value() {
    let server = ApiServer::start().await;
    server.put_secret("opennebula", &[("oneadmin-password", "hunter2hunter2")], false);
    let mut lines_of_both = lines(&server, ALL_KEYS).await;
    server.fail("PATCH", 422, "refused", u32::MAX);
    lines_of_both.extend(lines(&server, &["opennebula/other=password"]).await);
    let text = lines_of_both.join("\n");
    for key in ALL_KEYS {
        let (name, key) = key.split_once('/').unwrap();
        let value = server.value(name, key.split_once('=').unwrap().0);
        assert!(!text.contains(value.trim()), "{key} of {name} is in {text}");
    }
}
