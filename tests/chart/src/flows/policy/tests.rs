//! The rules of the specification, as the tables in `tests/`. The namespace `home` has the policies and the pods `server` and
//! `client`; `foreigner` is a pod with the labels of `client` in another namespace, `outside` is 192.0.2.11.

use serde_json::json;

use super::*;

/// The ports that `tests/ports.txt` tries with each rule.
const PORT_SAMPLES: [(Protocol, u16); 7] = [
    (Protocol::Tcp, 53),
    (Protocol::Tcp, 54),
    (Protocol::Tcp, 8079),
    (Protocol::Tcp, 8080),
    (Protocol::Tcp, 8081),
    (Protocol::Udp, 53),
    (Protocol::Udp, 8080),
];

/// The cells of a table, without comments.
fn rows<const N: usize>(table: &str) -> impl Iterator<Item = [&str; N]> {
    let rows = table
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#'));
    rows.map(|row| {
        row.split('|')
            .map(str::trim)
            .collect::<Vec<_>>()
            .try_into()
            .unwrap()
    })
}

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
        ports: vec![port("http", Protocol::Tcp, 8080), port("dns", Protocol::Udp, 53)],
    })
}

fn verdict(specs: &str, from: &str, to: &str, (protocol, port): (Protocol, u16)) -> Verdict {
    let specs: Vec<Value> = serde_saphyr::from_str(specs).unwrap();
    let policy = |spec: &Value| read(&json!({"metadata": {"namespace": "home"}, "spec": spec})).unwrap();
    let policies: Vec<_> = specs.iter().map(policy).collect();
    decide(&policies, &endpoint(from), &endpoint(to), protocol, port)
}

#[test]
fn policies_decide_about_connections() {
    for [policies, from, to, expected] in rows(include_str!("tests/connections.txt")) {
        let verdict = verdict(policies, from, to, (Protocol::Tcp, 8080));
        assert_eq!(format!("{verdict:?}"), expected, "{from} to {to} with {policies}");
    }
}

#[test]
fn rules_select_peers() {
    for [peers, expected] in rows(include_str!("tests/peers.txt")) {
        let policies = format!("[{{ingress: [{{from: {peers}}}]}}]");
        let mut allowed = vec!["client", "foreigner", "outside"];
        allowed.retain(|from| verdict(&policies, from, "server", (Protocol::Tcp, 8080)) == Verdict::Passes);
        assert_eq!(allowed.join(" "), expected, "{peers}");
    }
}

#[test]
fn rules_open_ports() {
    for [port, expected] in rows(include_str!("tests/ports.txt")) {
        let policies = format!("[{{ingress: [{{ports: [{port}]}}]}}]");
        let passes = |port: &&_| verdict(&policies, "outside", "server", **port) == Verdict::Passes;
        let open = PORT_SAMPLES.iter().filter(passes);
        let open: Vec<_> = open
            .map(|(protocol, port)| format!("{protocol:?} {port}"))
            .collect();
        assert_eq!(open.join(", "), expected, "{port}");
    }
}

#[test]
fn invalid_manifests_are_refused_with_the_name_of_the_policy() {
    for [spec, word] in rows(include_str!("tests/invalid.txt")) {
        let spec: Value = serde_saphyr::from_str(spec).unwrap();
        let error = read(&json!({"metadata": {"name": "my-policy"}, "spec": spec})).unwrap_err();
        let text = error.to_string();
        assert!(text.contains("my-policy") && text.contains(word), "{text}");
    }
}
