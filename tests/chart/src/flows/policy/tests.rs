//! The rules of the specification, as tables. The namespace `home` has the policies and the pods `server` and `client`;
//! `foreigner` is a pod with the labels of `client` in another namespace, `outside` is 192.0.2.11.

use serde_json::json;

use super::*;

/// Policies, a connection to port 8080, and the decision.
const CONNECTIONS: &str = "
[] | outside | server | Passes
# A policy restricts the pods that it selects in its own namespace.
[{podSelector: {matchLabels: {app: client}}}] | outside | client | Refused
[{podSelector: {matchLabels: {app: client}}}] | outside | server | Passes
[{podSelector: {matchLabels: {app: client}}}] | outside | foreigner | Passes
[{podSelector: {}}] | outside | server | Refused
# The default of policyTypes is Ingress, and Egress only with such rules.
[{}] | server | outside | Passes
[{egress: []}] | server | outside | Passes
[{egress: [{ports: [{port: 1}]}]}] | server | outside | Refused
[{policyTypes: [Egress]}] | server | outside | Refused
[{policyTypes: [Ingress], egress: [{ports: [{port: 1}]}]}] | server | outside | Passes
[{policyTypes: [Egress]}] | outside | server | Passes
# Both ends must allow a connection.
[{podSelector: {matchLabels: {app: client}}, egress: [{}]}, {podSelector: {matchLabels: {app: server}}}] | client | server | Refused
[{podSelector: {matchLabels: {app: client}}, policyTypes: [Egress]}, {ingress: [{}]}] | client | server | Refused
[{podSelector: {matchLabels: {app: client}}, egress: [{}]}, {ingress: [{}]}] | client | server | Passes
# Policies add up, in any order.
[{}, {ingress: [{ports: [{port: 8080}]}]}] | outside | server | Passes
[{ingress: [{ports: [{port: 8080}]}]}, {}] | outside | server | Passes
[{}, {ingress: [{ports: [{port: 8081}]}]}] | outside | server | Refused
# The name of a port is that of the server, in both directions.
[{policyTypes: [Egress], egress: [{ports: [{port: http}]}]}] | client | server | Passes
[{policyTypes: [Egress], egress: [{ports: [{port: http}]}]}] | client | outside | Refused
# A pod always reaches itself and its node, and the node reaches the pod.
[{policyTypes: [Ingress, Egress]}] | server | server | Passes
[{policyTypes: [Ingress, Egress]}] | node | server | Passes
[{policyTypes: [Ingress, Egress]}] | server | node | Passes
[{policyTypes: [Ingress, Egress]}] | client | server | Refused
";

/// Peers of an ingress rule of the server, and who may connect.
const PEERS: &str = "
# An empty list is everybody.
null | client foreigner outside
[] | client foreigner outside
# A podSelector without a namespaceSelector selects in the policy's own namespace.
[{podSelector: {}}] | client
[{podSelector: {matchLabels: {app: client}}}] | client
[{namespaceSelector: {}}] | client foreigner
# Two selectors of one peer must both match, of two peers one is enough.
[{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: abroad}}, podSelector: {matchLabels: {app: x}}}] |
[{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: abroad}}}, {podSelector: {matchLabels: {app: x}}}] | foreigner
# An ipBlock contains pods, but not its exceptions.
[{ipBlock: {cidr: 0.0.0.0/0, except: [192.0.2.0/28]}}] | client foreigner
[{ipBlock: {cidr: 0.0.0.0/0, except: [192.0.2.16/28]}}] | client foreigner outside
[{ipBlock: {cidr: '::/0'}}] |
[{podSelector: {matchExpressions: [{key: app, operator: In, values: [x, client]}]}}] | client
[{podSelector: {matchExpressions: [{key: app, operator: In, values: [x]}]}}] |
[{podSelector: {matchExpressions: [{key: none, operator: In, values: [x]}]}}] |
[{podSelector: {matchExpressions: [{key: app, operator: NotIn, values: [client]}]}}] |
[{podSelector: {matchExpressions: [{key: none, operator: NotIn, values: [x]}]}}] | client
[{podSelector: {matchExpressions: [{key: app, operator: Exists}]}}] | client
[{podSelector: {matchExpressions: [{key: none, operator: Exists}]}}] |
[{podSelector: {matchExpressions: [{key: none, operator: DoesNotExist}]}}] | client
[{podSelector: {matchExpressions: [{key: app, operator: DoesNotExist}]}}] |
";

/// A port of a rule, and which of `PORT_SAMPLES` it opens. The server calls TCP 8080 `http` and UDP 53 `dns`.
const PORTS: &str = "
{port: 8080} | Tcp 8080
{protocol: UDP} | Udp 53, Udp 8080
{port: 54, endPort: 8080} | Tcp 54, Tcp 8079, Tcp 8080
{port: http} | Tcp 8080
{port: http, protocol: UDP} |
{port: dns, protocol: UDP} | Udp 53
{port: none} |
";
const PORT_SAMPLES: [(Protocol, u16); 7] = [
    (Protocol::Tcp, 53),
    (Protocol::Tcp, 54),
    (Protocol::Tcp, 8079),
    (Protocol::Tcp, 8080),
    (Protocol::Tcp, 8081),
    (Protocol::Udp, 53),
    (Protocol::Udp, 8080),
];

/// Specifications that the API server refuses, and a part of the message.
const INVALID: &str = "
{podSelektor: {}} | podSelektor
{policyTypes: [ingress]} | ingress
{egress: [{from: []}]} | from
{ingress: [{from: [{}]}]} | neither a selector
{ingress: [{from: [{ipBlock: {cidr: 192.0.2.1}}]}]} | invalid IP address syntax
{ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8}, podSelector: {}}]}]} | and a selector
{ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8, except: [169.254.0.0/16]}}]}]} | except
{ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8, except: [10.0.0.0/8]}}]}]} | except
{ingress: [{from: [{podSelector: {matchExpressions: [{key: a, operator: In}]}}]}]} | matchExpressions
{podSelector: {matchExpressions: [{key: a, operator: Exists, values: [b]}]}} | matchExpressions
{ingress: [{ports: [{port: 0}]}]} | must not be 0
{ingress: [{ports: [{port: 65536}]}]} | 65535
{ingress: [{ports: [{port: 9, endPort: 8}]}]} | below
{ingress: [{ports: [{port: http, endPort: 8}]}]} | endPort
{ingress: [{ports: [{endPort: 8}]}]} | endPort
{ingress: [{ports: [{port: 9, protocol: tcp}]}]} | TCP
";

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
    for [policies, from, to, expected] in rows(CONNECTIONS) {
        let verdict = verdict(policies, from, to, (Protocol::Tcp, 8080));
        assert_eq!(format!("{verdict:?}"), expected, "{from} to {to} with {policies}");
    }
}

#[test]
fn rules_select_peers() {
    for [peers, expected] in rows(PEERS) {
        let policies = format!("[{{ingress: [{{from: {peers}}}]}}]");
        let mut allowed = vec!["client", "foreigner", "outside"];
        allowed.retain(|from| verdict(&policies, from, "server", (Protocol::Tcp, 8080)) == Verdict::Passes);
        assert_eq!(allowed.join(" "), expected, "{peers}");
    }
}

#[test]
fn rules_open_ports() {
    for [port, expected] in rows(PORTS) {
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
    for [spec, word] in rows(INVALID) {
        let spec: Value = serde_saphyr::from_str(spec).unwrap();
        let error = read(&json!({"metadata": {"name": "my-policy"}, "spec": spec})).unwrap_err();
        let text = error.to_string();
        assert!(text.contains("my-policy") && text.contains(word), "{text}");
    }
}
