//! Connections between pods as Cilium judges them: an `ipBlock` matches no pod (its manual, "Selecting pods or nodes with CIDR / ipBlock").

use chart_tests::flows::cluster::endpoint;
use chart_tests::flows::policy::{self, Endpoint, Labels, Policy, decide};
use chart_tests::flows::{Place, Protocol, Variant, Verdict, variants};
use chart_tests::object::Object;
use serde_json::{Value, json};

use crate::{of_kind, render};

/// The port of a server's pods. No Service of these tests has it, and no other rule opens it.
const TARGET_PORT: u16 = 1234;

/// The policies without their blocks, and without the rules that have no other peer.
fn policies(objects: &[Object]) -> Vec<Policy> {
    let read = |object: &Object| {
        let mut manifest = object.value().clone();
        for (direction, field) in [("/spec/ingress", "from"), ("/spec/egress", "to")] {
            let Some(Value::Array(rules)) = manifest.pointer_mut(direction) else {
                continue;
            };
            rules.retain_mut(|rule| match rule.get_mut(field) {
                Some(Value::Array(peers)) if !peers.is_empty() => {
                    peers.retain(|peer| peer.get("ipBlock").is_none());
                    !peers.is_empty()
                }
                _ => true,
            });
        }
        policy::read(&manifest).unwrap()
    };
    of_kind(objects, "NetworkPolicy").map(read).collect()
}

/// Whether a pod of the release reaches the target port of a server in this namespace.
fn reaches(objects: &[Object], client: Place, namespace: &str) -> bool {
    let Endpoint::Pod(mut server) = endpoint(Place::Neighbour, objects).unwrap() else {
        panic!("the neighbour is not a pod")
    };
    namespace.clone_into(&mut server.namespace);
    server.namespace_labels =
        Labels::from([("kubernetes.io/metadata.name".to_owned(), namespace.to_owned())]);
    let client = endpoint(client, objects).unwrap();
    decide(
        &policies(objects),
        &client,
        &Endpoint::Pod(server),
        Protocol::Tcp,
        TARGET_PORT,
    ) == Verdict::Passes
}

fn with_repository(repository: &str) -> Vec<Object> {
    let keys = json!({"sshPrivateKey": if repository.starts_with("sftp:") { "ssh-key" } else { "" }});
    render(&json!({
        "backup": {"repository": repository, "existingSecret": "keys", "existingSecretKeys": keys},
        "restore": {"snapshot": "latest"},
        "apiProxy": {"enabled": true},
    }))
}

#[test]
fn no_connection_between_pods_needs_a_block() {
    for Variant { title, values, flows } in variants().unwrap() {
        let objects = render(&values);
        let policies = policies(&objects);
        for flow in flows.iter().filter(|flow| flow.verdict == Verdict::Passes) {
            let [from, to] = [flow.from, flow.to].map(|place| endpoint(place, &objects).unwrap());
            if matches!((&from, &to), (Endpoint::Pod(_), Endpoint::Pod(_))) {
                let verdict = decide(&policies, &from, &to, flow.protocol, flow.port);
                assert_eq!(verdict, Verdict::Passes, "{title}: {flow:?}");
            }
        }
    }
}

#[test]
fn a_repository_behind_a_service_needs_no_further_value() {
    for (repository, namespace) in [
        ("s3:http://minio:9000/one", "default"),
        ("s3:minio.storage:9000/one", "storage"),
        ("s3:https://minio.storage.svc/one", "storage"),
        ("rest:http://one@Rest.Storage.svc.cluster.local.:8000/", "storage"),
        ("sftp:one@backup.storage:/data/one", "storage"),
        (
            "sftp://one@backup-0.backup.storage.svc.example.org:2222//data",
            "storage",
        ),
    ] {
        let objects = with_repository(repository);
        for client in [Place::FrontEnd, Place::SecretsJob, Place::Drill] {
            assert!(reaches(&objects, client, namespace), "{repository}: {client:?}");
            assert!(!reaches(&objects, client, "other"), "{repository}: {client:?}");
        }
    }
}

#[test]
fn a_database_behind_a_service_needs_no_further_value() {
    for (host, namespace) in [
        ("mysql", "default"),
        ("mysql.databases", "databases"),
        ("mysql.databases.svc", "databases"),
        ("mysql.databases.svc.cluster.local", "databases"),
    ] {
        let objects = render(&json!({
            "mariadb": {"enabled": false},
            "externalDatabase": {"host": host, "existingSecret": "database"},
            "upgrade": {"rehearse": true},
        }));
        for client in [Place::FrontEnd, Place::Preflight, Place::Quiesce, Place::Drill] {
            assert!(reaches(&objects, client, namespace), "{host}: {client:?}");
            assert!(!reaches(&objects, client, "other"), "{host}: {client:?}");
        }
    }
}

#[test]
fn the_port_of_a_repository_is_opened_also_without_a_scheme() {
    let objects = with_repository("s3:s3.example.org:9000/one");
    let mut rules = of_kind(&objects, "NetworkPolicy").map(|policy| policy.at("/spec/egress").to_string());
    assert!(rules.any(|rules| rules.contains(r#""port":9000"#)));
}

#[test]
fn a_repository_outside_of_the_cluster_opens_no_namespace() {
    for repository in [
        "s3:https://s3.example.org/one",
        "rest:http://192.0.2.7:8000/",
        "sftp://one@[2001:db8::7]:22//data",
        "gs:bucket:/",
    ] {
        let objects = with_repository(repository);
        for policy in of_kind(&objects, "NetworkPolicy") {
            let rules = policy.at("/spec/egress").to_string();
            assert!(!rules.contains("namespaceSelector"), "{repository}: {rules}");
        }
    }
}

#[test]
fn a_repository_in_the_own_namespace_opens_neither_front_end_nor_database_to_a_drill() {
    let objects = with_repository("s3:http://minio:9000/one");
    let at = |place| endpoint(place, &objects).unwrap();
    let Endpoint::Pod(mut proxy) = at(Place::Neighbour) else {
        panic!("the neighbour is not a pod")
    };
    let deployment = of_kind(&objects, "Deployment").next().unwrap();
    proxy.labels = serde_json::from_value(deployment.at("/spec/template/metadata/labels").clone()).unwrap();
    for (server, port) in [
        (at(Place::FrontEnd), 2633),
        (Endpoint::Pod(proxy), 2633),
        (at(Place::Database), 3306),
    ] {
        let verdict = decide(
            &policies(&objects),
            &at(Place::Drill),
            &server,
            Protocol::Tcp,
            port,
        );
        assert_eq!(verdict, Verdict::Refused, "{server:?}");
    }
}
