//! The rules of the specification, as the tables in `tests/`. The namespace `home` has the policies and the pods `server` and
//! `client`; `foreigner` is a pod with the labels of `client` in another namespace, `outside` is 192.0.2.11.

use serde::Deserialize;
use serde_json::json;

use super::Protocol::{Tcp, Udp};
use super::*;

fn endpoint(name: &str) -> Endpoint {
    let (name, namespace) = match name {
        "outside" => return Endpoint::Address("192.0.2.11".parse().unwrap()),
        "node" => return Endpoint::OwnNode,
        "foreigner" => ("client", "abroad"),
        name => (name, "home"),
    };
    let port = |name: &str, protocol, number| DeclaredPort {
        name: name.to_owned(),
        protocol,
        number,
    };
    Endpoint::Pod(Pod {
        name: name.to_owned(),
        namespace: namespace.to_owned(),
        namespace_labels: Labels::from([("kubernetes.io/metadata.name".to_owned(), namespace.to_owned())]),
        labels: Labels::from([("app".to_owned(), name.to_owned())]),
        address: POD_ADDRESS,
        ports: vec![port("http", Tcp, 8080), port("dns", Udp, 53)],
    })
}

fn passes(specs: &[Value], from: &str, to: &str, protocol: Protocol, port: u16) -> bool {
    let policy = |spec: &Value| read(&json!({"metadata": {"namespace": "home"}, "spec": spec})).unwrap();
    let policies: Vec<_> = specs.iter().map(policy).collect();
    decide(&policies, &endpoint(from), &endpoint(to), protocol, port) == Verdict::Passes
}

#[test]
fn policies_decide_about_connections() {
    #[derive(Deserialize)]
    struct Case {
        policies: Vec<Value>,
        from: String,
        to: String,
        passes: bool,
    }
    cases::check(include_str!("tests/connections.yaml"), |case: Case| {
        assert_eq!(
            passes(&case.policies, &case.from, &case.to, Tcp, 8080),
            case.passes
        );
    });
}

#[test]
fn rules_select_peers() {
    #[derive(Deserialize)]
    struct Case {
        peers: Value,
        allowed: Vec<String>,
    }
    cases::check(include_str!("tests/peers.yaml"), |case: Case| {
        let policies = [json!({"ingress": [{"from": case.peers}]})];
        let mut allowed = vec!["client", "foreigner", "outside"];
        allowed.retain(|from| passes(&policies, from, "server", Tcp, 8080));
        assert_eq!(allowed, case.allowed);
    });
}

#[test]
fn rules_open_ports() {
    let samples = [
        (Tcp, 53),
        (Tcp, 54),
        (Tcp, 8079),
        (Tcp, 8080),
        (Tcp, 8081),
        (Udp, 53),
        (Udp, 8080),
    ];
    for (rule, expected) in [
        (json!({"port": 8080}), vec![(Tcp, 8080)]),
        (json!({"protocol": "UDP"}), vec![(Udp, 53), (Udp, 8080)]),
        (
            json!({"port": 54, "endPort": 8080}),
            vec![(Tcp, 54), (Tcp, 8079), (Tcp, 8080)],
        ),
        (json!({"port": "http"}), vec![(Tcp, 8080)]),
        (json!({"port": "http", "protocol": "UDP"}), vec![]),
        (json!({"port": "dns", "protocol": "UDP"}), vec![(Udp, 53)]),
        (json!({"port": "none"}), vec![]),
    ] {
        let policies = [json!({"ingress": [{"ports": [rule]}]})];
        let mut open = samples.to_vec();
        open.retain(|&(protocol, port)| passes(&policies, "outside", "server", protocol, port));
        assert_eq!(open, expected, "{rule}");
    }
}

#[test]
fn invalid_manifests_are_refused_with_the_name_of_the_policy() {
    #[derive(Deserialize)]
    struct Case {
        spec: Value,
        error: String,
    }
    cases::check(include_str!("tests/invalid.yaml"), |case: Case| {
        let error = read(&json!({"metadata": {"name": "my-policy"}, "spec": case.spec})).unwrap_err();
        let text = error.to_string();
        assert!(text.contains("my-policy"), "{text}");
        assert!(text.contains(&case.error), "{text}");
    });
}
