//! `flows.yaml` against the rendered NetworkPolicies, and the policies against that file: every rule and every port
//! has a row that needs it.

use std::collections::BTreeMap;

use chart_tests::flows::cluster::{self, declared_ports, endpoint, judge};
use chart_tests::flows::policy::{self, Endpoint, Policy, decide};
use chart_tests::flows::{Flow, Place, Protocol, Variant, Verdict};
use chart_tests::object::{Object, items};
use ipnet::IpNet;
use serde_json::{Value, json};

use crate::{find, of_kind, render, selects, try_find};

fn variants() -> Vec<Variant> {
    chart_tests::flows::variants().unwrap_or_else(|error| panic!("{error}"))
}

fn policies(objects: &[Object]) -> Vec<Policy> {
    cluster::policies(objects).unwrap_or_else(|error| panic!("{error}"))
}

/// The rows whose verdict differs.
fn wrong(flows: &[Flow], objects: &[Object], policies: &[Policy]) -> Vec<String> {
    let wrong = flows
        .iter()
        .filter(|flow| judge(flow, objects, policies).unwrap() != flow.verdict);
    wrong.map(|flow| format!("{flow:?}")).collect()
}

#[test]
fn policies_decide_as_the_table_says() {
    let mut failures = Vec::new();
    for Variant { title, values, flows } in variants() {
        let objects = render(&values);
        for flow in wrong(&flows, &objects, &policies(&objects)) {
            failures.push(format!("{title}: {flow}"));
        }
    }
    assert!(failures.is_empty(), "not true:\n{}", failures.join("\n"));
}

/// The policies without each policy, rule, port, peer and exception in turn, and with each policy, rule and list open to
/// everybody in turn, by a description of the change.
fn mutants(all: &[Value]) -> Vec<(String, Vec<Value>)> {
    let mut found = Vec::new();
    for (index, policy) in all.iter().enumerate() {
        let mut add = |change: &str, changed: Option<Value>| {
            let mut policies = all.to_vec();
            policies.splice(index..=index, changed);
            found.push((format!("{}: {change}", policy["metadata"]["name"]), policies));
        };
        let with = |path: &str, value: Value| {
            let mut policy = policy.clone();
            *policy.pointer_mut(path).unwrap() = value;
            Some(policy)
        };
        add("removed", None);
        for direction in ["ingress", "egress"] {
            let mut open = policy.clone();
            open["spec"][direction] = json!([{}]);
            add(&format!("{direction}: everything"), Some(open));
            let rules = items(&policy["spec"][direction]);
            for (at, rule) in rules.iter().enumerate() {
                let removed = with(&format!("/spec/{direction}"), without(rules, at));
                add(&format!("{direction}: without {rule}"), removed);
                for list in ["ports", "from", "to"] {
                    for (change, value) in list_mutants(items(&rule[list])) {
                        let changed = with(&format!("/spec/{direction}/{at}/{list}"), value);
                        add(&format!("{direction}: {list} {change} in {rule}"), changed);
                    }
                }
            }
        }
    }
    found
}

/// Changes of a list of ports or peers.
fn list_mutants(entries: &[Value]) -> Vec<(String, Value)> {
    let mut found = Vec::new();
    if !entries.is_empty() {
        found.push(("all".to_owned(), json!([])));
    }
    for (at, entry) in entries.iter().enumerate() {
        // Without its last entry a list is open to everybody, as above.
        if entries.len() > 1 {
            found.push((format!("without {entry}"), without(entries, at)));
        }
        let exceptions = items(&entry["ipBlock"]["except"]);
        for (which, exception) in exceptions.iter().enumerate() {
            let mut changed = entries.to_vec();
            changed[at]["ipBlock"]["except"] = without(exceptions, which);
            found.push((format!("except {exception}"), Value::Array(changed)));
        }
    }
    found
}

fn without(list: &[Value], index: usize) -> Value {
    let mut list = list.to_vec();
    list.remove(index);
    Value::Array(list)
}

#[test]
fn every_rule_port_peer_and_exception_is_needed_by_a_row() {
    // The same rule is in several variants: one of them must have such a row.
    let mut noticed = BTreeMap::new();
    for Variant { values, flows, .. } in variants() {
        let objects = render(&values);
        let all: Vec<_> = of_kind(&objects, "NetworkPolicy")
            .map(|object| object.value().clone())
            .collect();
        for (change, policies) in mutants(&all) {
            let noticed = noticed.entry(change).or_insert(false);
            if !*noticed {
                let policies: Vec<_> = policies
                    .iter()
                    .map(|manifest| policy::read(manifest).unwrap())
                    .collect();
                *noticed = !wrong(&flows, &objects, &policies).is_empty();
            }
        }
    }
    assert!(noticed.len() > 100, "only {} changes were tried", noticed.len());
    let redundant = link_local_dns().to_string();
    noticed.retain(|change, noticed| !*noticed && !change.contains(&redundant));
    let unnoticed: Vec<_> = noticed.into_keys().collect();
    assert!(unnoticed.is_empty(), "no row notices:\n{}", unnoticed.join("\n"));
}

/// A rule that changes nothing by the specification, and that Amazon's policy agent needs.
fn link_local_dns() -> Value {
    json!({"to": [{"ipBlock": {"cidr": "169.254.0.0/16"}}], "ports": [{"port": 53, "protocol": "UDP"}, {"port": 53, "protocol": "TCP"}]})
}

#[test]
fn a_policy_that_excepts_link_local_addresses_names_them_for_dns() {
    let objects = render(
        &json!({"backup": {"repository": "rest:https://backup.example.org"}, "upgrade": {"rehearse": true}}),
    );
    let excepting: Vec<_> = of_kind(&objects, "NetworkPolicy")
        .filter(|policy| policy.value().to_string().contains("\"except\""))
        .collect();
    assert!(
        excepting.len() >= 3,
        "only {} policies have exceptions",
        excepting.len()
    );
    for policy in excepting {
        assert!(
            policy.list("/spec/egress").contains(&link_local_dns()),
            "{}",
            policy.name()
        );
    }
}

/// The places whose pods the chart creates, and the object that creates each.
fn workloads(objects: &[Object]) -> Vec<(Place, &Object)> {
    let place = |object: &Object| match (
        object.kind(),
        object.text("/metadata/labels/app.kubernetes.io~1component"),
    ) {
        ("StatefulSet", "front-end") => Place::FrontEnd,
        ("StatefulSet", "database") => Place::Database,
        ("Job", "secrets") => Place::SecretsJob,
        ("Job", "preflight") => Place::Preflight,
        ("CronJob" | "Job", "drill") => Place::Drill,
        ("Pod" | "Job", "verify") => Place::Verify,
        other => panic!("{other:?} is not a place of the table"),
    };
    let workloads = objects.iter().filter(|object| object.pod().is_some());
    workloads.map(|object| (place(object), object)).collect()
}

fn pod_labels(place: Place, objects: &[Object]) -> Value {
    let Endpoint::Pod(pod) = endpoint(place, objects).unwrap() else {
        panic!("{place:?} is not a pod")
    };
    json!(pod.labels)
}

#[test]
fn every_pod_has_a_policy_of_its_own_for_both_directions() {
    let objects = render(&json!({}));
    for (place, _) in workloads(&objects) {
        let labels = pod_labels(place, &objects);
        let own = of_kind(&objects, "NetworkPolicy")
            .filter(|object| selects(object.at("/spec/podSelector/matchLabels"), &labels));
        let types: Vec<_> = own.map(|policy| policy.at("/spec/policyTypes")).collect();
        assert_eq!(types, [&json!(["Ingress", "Egress"])], "{place:?}");
    }
}

#[test]
fn every_port_of_a_pod_and_of_a_service_has_a_row() {
    let all = variants();
    for Variant { title, values, flows } in &all {
        let passes = |place, protocol, port| {
            let expected = (place, protocol, port, Verdict::Passes);
            let mut rows = all[0].flows.iter().chain(flows);
            rows.any(|row| (row.to, row.protocol, row.port, row.verdict) == expected)
        };
        let objects = render(values);
        let workloads = workloads(&objects);
        for (place, object) in &workloads {
            for port in declared_ports(object) {
                let row = passes(*place, port.protocol, port.number);
                assert!(
                    row,
                    "{title}: no row to port {} of {}",
                    port.number,
                    object.name()
                );
            }
        }
        for service in of_kind(&objects, "Service") {
            let selected = |place| selects(service.at("/spec/selector"), &pod_labels(place, &objects));
            let (place, object) = workloads.iter().find(|(place, _)| selected(*place)).unwrap();
            for port in service.list("/spec/ports") {
                let target = if port["targetPort"].is_null() {
                    &port["port"]
                } else {
                    &port["targetPort"]
                };
                let mut declared = declared_ports(object).into_iter();
                let number = match target.as_str() {
                    Some(name) => declared.find(|declared| declared.name == name).unwrap().number,
                    None => u16::try_from(target.as_u64().unwrap()).unwrap(),
                };
                let row = passes(*place, Protocol::read(&port["protocol"]).unwrap(), number);
                assert!(
                    row,
                    "{title}: no row to port {port} of Service {}",
                    service.name()
                );
            }
        }
    }
}

/// A policy of the administrator that allows nothing in the namespace.
fn default_deny() -> Policy {
    policy::read(&json!({
        "metadata": {"name": "default-deny", "namespace": "default"},
        "spec": {"podSelector": {}, "policyTypes": ["Ingress", "Egress"]},
    }))
    .unwrap()
}

#[test]
fn the_release_works_in_a_namespace_that_denies_everything_else() {
    for Variant {
        title,
        values,
        mut flows,
    } in variants()
    {
        let objects = render(&values);
        let mut policies = policies(&objects);
        if values["networkPolicy"]["enabled"] == false {
            continue;
        }
        // Pods without a policy of the chart need one of the administrator: other clients, and the operator's database.
        let client = endpoint(Place::Client, &objects).unwrap();
        let has_policy = |place| {
            let to = endpoint(place, &objects).unwrap();
            let in_namespace = matches!(&to, Endpoint::Pod(pod) if pod.namespace == "default");
            // Even an unusual port is open to a pod without a policy.
            !in_namespace || decide(&policies, &client, &to, Protocol::Sctp, 1) == Verdict::Refused
        };
        flows.retain(|flow| flow.from.stranger().is_none() && has_policy(flow.to));
        policies.push(default_deny());
        let wrong = wrong(&flows, &objects, &policies);
        assert!(wrong.is_empty(), "{title}, not true:\n{}", wrong.join("\n"));
    }
}

/// The proxy must neither admit a client that the table refuses at the front-end, nor refuse one that the table admits.
#[test]
fn the_api_proxy_has_the_clients_of_the_front_end() {
    const PORTS: [u16; 4] = [2633, 2634, 2474, 5030];
    for Variant {
        title,
        mut values,
        flows,
    } in variants()
    {
        values["apiProxy"] = json!({"enabled": true});
        let objects = render(&values);
        let policies = policies(&objects);
        if values["networkPolicy"]["enabled"] == false {
            continue;
        }
        let wrong = wrong(&flows, &objects, &policies);
        assert!(wrong.is_empty(), "{title}, not true:\n{}", wrong.join("\n"));

        let at = |place| endpoint(place, &objects).unwrap();
        let deployment = find(&objects, "Deployment", "opennebula-api-proxy");
        let Endpoint::Pod(mut pod) = at(Place::Neighbour) else {
            panic!("the neighbour is not a pod")
        };
        deployment.name().clone_into(&mut pod.name);
        pod.labels = serde_json::from_value(deployment.at("/spec/template/metadata/labels").clone()).unwrap();
        let proxy = Endpoint::Pod(pod);
        let tcp = |from: &Endpoint, to: &Endpoint, port| decide(&policies, from, to, Protocol::Tcp, port);
        for flow in &flows {
            let is_call =
                matches!(flow.to, Place::FrontEnd | Place::OwnService) && PORTS.contains(&flow.port);
            // `helm test` goes past the proxy.
            if is_call && flow.from != Place::Verify {
                assert_eq!(
                    tcp(&at(flow.from), &proxy, flow.port),
                    flow.verdict,
                    "{title}: {flow:?}"
                );
            }
        }
        for port in find(&objects, "Service", "opennebula-direct").list("/spec/ports") {
            let port = u16::try_from(port["port"].as_u64().unwrap()).unwrap();
            assert_eq!(
                tcp(&proxy, &at(Place::FrontEnd), port),
                Verdict::Passes,
                "{title}: {port}"
            );
        }
        for (place, port, verdict) in [
            (Place::NameServer, 53, Verdict::Passes),
            (Place::FrontEnd, 2222, Verdict::Refused),
            (Place::OtherFrontEnd, 2633, Verdict::Refused),
            (Place::Website, 443, Verdict::Refused),
        ] {
            assert_eq!(tcp(&proxy, &at(place), port), verdict, "{title}: {place:?}");
        }
    }
}

/// The Job runs as a hook: of the release only the other hooks exist then.
#[test]
fn the_policy_of_the_job_exists_when_the_job_runs() {
    let objects = render(&json!({}));
    let policy = find(&objects, "NetworkPolicy", "opennebula-secrets");
    let account = find(&objects, "ServiceAccount", "opennebula-secrets");
    assert_eq!(
        policy.at("/metadata/annotations"),
        account.at("/metadata/annotations")
    );
    let [job, api] = [Place::SecretsJob, Place::ApiServer].map(|place| endpoint(place, &objects).unwrap());
    let hooks = [policy::read(policy.value()).unwrap(), default_deny()];
    assert_eq!(decide(&hooks, &job, &api, Protocol::Tcp, 6443), Verdict::Passes);
    assert_eq!(
        decide(&hooks[1..], &job, &api, Protocol::Tcp, 6443),
        Verdict::Refused
    );

    let plain = render(&json!({"secretsJob": {"hook": false}}));
    let policy = find(&plain, "NetworkPolicy", "opennebula-secrets");
    assert_eq!(policy.at("/metadata/annotations"), &Value::Null);
    let no_job = render(&json!({
        "opennebula": {"existingSecret": "mine"},
        "mariadb": {"auth": {"existingSecret": "mine-too"}, "tls": {"existingSecret": "mine-too"}},
        "backup": {"existingSecret": "mine"},
    }));
    assert!(try_find(&no_job, "NetworkPolicy", "opennebula-secrets").is_none());
    assert!(try_find(&no_job, "NetworkPolicy", "opennebula").is_some());
}

#[test]
fn policies_work_with_other_names_and_labels() {
    let objects = render(&json!({
        "nameOverride": "cloud",
        "podLabels": {"team": "a"},
        "commonLabels": {"cost": "b"},
        "mariadb": {"podLabels": {"team": "a"}},
    }));
    let wrong = wrong(&variants()[0].flows, &objects, &policies(&objects));
    assert!(wrong.is_empty(), "not true:\n{}", wrong.join("\n"));
}

/// The API server refuses a policy with an exception that is not within its block.
#[test]
fn blocks_have_the_exceptions_that_are_within_them() {
    let exceptions =
        "169.254.0.0/16 168.63.129.16/32 100.100.100.200/32 fe80::/10 fd00:ec2::254/128 fd20:ce::254/128";
    let blocks = "0.0.0.0/0 0.0.0.0/1 128.0.0.0/1 160.0.0.0/4 96.0.0.0/3 169.0.0.0/8 169.254.0.0/15 169.252.0.0/15 \
                  169.254.0.0/16 169.254.169.254/32 168.63.0.0/16 168.63.129.16/31 168.63.129.16/32 100.64.0.0/10 \
                  100.100.100.201/32 10.0.0.0/8 192.0.2.0/24 ::/0 8000::/1 fc00::/7 fd00::/8 fd00:ec2::/32 fd20:ce::/32 \
                  fd20:cf::/32 fe00::/9 fe80::/9 fe80::/10 fe80::/64 2000::/3 2001:db8::/32 2001:db8:1:2:3:4:5:6/128 FD00::/8";
    let blocks: Vec<_> = blocks.split(' ').collect();
    let objects = render(&json!({"networkPolicy": {"web": blocks, "hypervisors": blocks}}));
    let front_end = find(&objects, "NetworkPolicy", "opennebula");
    policy::read(front_end.value()).unwrap_or_else(|error| panic!("{error}"));
    let rules = front_end.list("/spec/egress").iter();
    let rules: Vec<_> = rules
        .filter(|rule| items(&rule["to"]).len() == blocks.len())
        .collect();
    assert_eq!(rules.len(), 2);
    for rule in rules {
        for (peer, block) in items(&rule["to"]).iter().zip(&blocks) {
            let cidr: IpNet = block.parse().unwrap();
            let within = exceptions.split(' ').filter(|part| {
                let part: IpNet = part.parse().unwrap();
                part.prefix_len() > cidr.prefix_len() && cidr.contains(&part)
            });
            assert_eq!(peer["ipBlock"]["cidr"], *block);
            assert_eq!(
                items(&peer["ipBlock"]["except"]),
                within.collect::<Vec<_>>(),
                "{block}"
            );
        }
    }
}
