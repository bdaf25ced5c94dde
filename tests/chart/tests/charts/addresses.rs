//! How the front-end is reached from outside: host names of services, routes of the Gateway API, and the address that hypervisors use
//! for monitoring. `fields/network.yaml` has the annotations of the Ingress and the details of Services.

use chart_tests::object::{Object, items};
use serde_json::{Value, json};

use crate::{environment, find, front_end, pod, render, settings, try_find};

#[test]
fn every_service_can_have_a_host_name() {
    let objects = render(&json!({"ingress": {
        "enabled": true, "className": "nginx", "hostname": "one.example.org", "annotations": {"login": "required"},
        "tls": {"enabled": true, "clusterIssuer": "letsencrypt"},
        "api": {"hostname": "api.example.org", "annotations": {"a": "b"}},
        "oneflow": {"hostname": "one.example.org"},
        "onegate": {"hostname": "gate.example.org", "secretName": "own"},
    }}));
    for (name, host, secret, issuer) in [
        (
            "api",
            "api.example.org",
            "opennebula-api-tls",
            json!("letsencrypt"),
        ),
        ("onegate", "gate.example.org", "own", Value::Null),
    ] {
        let ingress = find(&objects, "Ingress", &format!("opennebula-{name}"));
        assert_eq!(ingress.text("/spec/ingressClassName"), "nginx");
        assert_eq!(ingress.text("/spec/rules/0/host"), host);
        assert_eq!(
            ingress.at("/spec/tls"),
            &json!([{"hosts": [host], "secretName": secret}])
        );
        let annotations = ingress.at("/metadata/annotations");
        assert_eq!(annotations["cert-manager.io/cluster-issuer"], issuer, "{name}");
        // oned refuses requests without a length, and a login is for browsers.
        for absent in ["login", "nginx.ingress.kubernetes.io/proxy-request-buffering"] {
            assert!(annotations[absent].is_null(), "{name}: {absent}");
        }
        assert_eq!(
            backends(&objects, ingress),
            [("/".to_owned(), format!("opennebula-{name}"))]
        );
    }
    let api = find(&objects, "Ingress", "opennebula-api");
    assert_eq!(api.text("/metadata/annotations/a"), "b");
    let paths = [
        ("/service", "oneflow"),
        ("/service_pool", "oneflow"),
        ("/service_template", "oneflow"),
        ("/", "fireedge"),
    ];
    let shared = paths.map(|(path, name)| (path.to_owned(), format!("opennebula-{name}")));
    assert_eq!(
        backends(&objects, find(&objects, "Ingress", "opennebula")),
        shared
    );
    assert!(try_find(&objects, "Ingress", "opennebula-oneflow").is_none());
}

/// The paths of an Ingress and the Services that they lead to, which must have the port.
fn backends(objects: &[Object], ingress: &Object) -> Vec<(String, String)> {
    let paths = ingress.list("/spec/rules/0/http/paths").iter();
    let backend = |path: &Value| {
        let backend = &path["backend"]["service"];
        let name = backend["name"].as_str().unwrap();
        let service = find(objects, "Service", name);
        assert_eq!(
            service.at("/spec/ports/0/name"),
            &backend["port"]["name"],
            "{name}"
        );
        (path["path"].as_str().unwrap().to_owned(), name.to_owned())
    };
    paths.map(backend).collect()
}

#[test]
fn a_route_leads_to_its_service() {
    let gateway = json!([{"name": "gateway", "namespace": "{{ .Release.Namespace }}-gateways"}]);
    let objects = render(&json!({"route": {
        "fireedge": {"enabled": true, "parentRefs": gateway, "hostnames": ["one.example.org"], "annotations": {"a": "b"}},
        "api": {"enabled": true, "kind": "TCPRoute", "parentRefs": gateway},
        "grpc": {"enabled": true, "parentRefs": gateway, "hostnames": ["grpc.example.org"]},
        "oneflow": {"enabled": true, "parentRefs": gateway, "matches": [{"path": {"type": "PathPrefix", "value": "/service"}}], "timeouts": {"request": "1h"}},
        "onegate": {"enabled": true, "parentRefs": gateway, "filters": [{"type": "URLRewrite"}]},
    }}));
    let route = |kind: &str, name: &str| find(&objects, kind, &format!("opennebula-{name}"));
    for (name, kind, version) in [
        ("fireedge", "HTTPRoute", "v1"),
        ("api", "TCPRoute", "v1alpha2"),
        ("grpc", "GRPCRoute", "v1"),
        ("oneflow", "HTTPRoute", "v1"),
        ("onegate", "HTTPRoute", "v1"),
    ] {
        let route = route(kind, name);
        assert_eq!(
            route.text("/apiVersion"),
            format!("gateway.networking.k8s.io/{version}")
        );
        assert_eq!(route.text("/spec/parentRefs/0/namespace"), "default-gateways");
        let backend = route.at("/spec/rules/0/backendRefs/0");
        let service = find(&objects, "Service", backend["name"].as_str().unwrap());
        let mut ports = service.list("/spec/ports").iter();
        assert!(ports.any(|port| port["port"] == backend["port"]), "{name}");
    }
    for (name, path, value) in [
        ("fireedge", "/spec/hostnames/0", "one.example.org"),
        ("fireedge", "/metadata/annotations/a", "b"),
        ("fireedge", "/spec/rules/0/matches/0/path/value", "/"),
        ("oneflow", "/spec/rules/0/matches/0/path/value", "/service"),
        ("oneflow", "/spec/rules/0/timeouts/request", "1h"),
        ("onegate", "/spec/rules/0/filters/0/type", "URLRewrite"),
    ] {
        assert_eq!(route("HTTPRoute", name).text(path), value, "{name}: {path}");
    }
    assert!(route("TCPRoute", "api").at("/spec/rules/0/matches").is_null());
    let grpc = route("GRPCRoute", "grpc");
    assert!(grpc.at("/spec/rules/0/matches").is_null());
    assert_eq!(grpc.text("/spec/hostnames/0"), "grpc.example.org");
    assert!(
        !render(&json!({}))
            .iter()
            .any(|object| object.kind().ends_with("Route"))
    );
}

/// Where the front-end finds the address for hypervisors: a setting, a field of the pod, or a file.
fn monitor_address(objects: &[Object]) -> [Value; 3] {
    let container = front_end(objects);
    let mut variables = items(&container["env"]).iter();
    let variable = variables.find(|variable| variable["name"] == "OPENNEBULA_MONITOR_ADDRESS");
    let mut files = environment(container).into_iter();
    let file = files.find(|(name, _)| *name == "OPENNEBULA_MONITOR_ADDRESS_FILE");
    [
        settings(objects)["OPENNEBULA_MONITOR_ADDRESS"].clone(),
        variable.map_or(Value::Null, |variable| {
            variable["valueFrom"]["fieldRef"]["fieldPath"].clone()
        }),
        json!(file.map(|(_, path)| path)),
    ]
}

#[test]
fn hypervisors_get_an_address_that_they_can_reach() {
    let file = "/run/discovered/monitor-address";
    for (kind, port, discovered) in [
        // Inside the cluster it is the address of the connection.
        ("ClusterIP", 4124, [Value::Null, Value::Null, Value::Null]),
        (
            "NodePort",
            30124,
            [Value::Null, json!("status.hostIP"), Value::Null],
        ),
        ("LoadBalancer", 4124, [Value::Null, Value::Null, json!(file)]),
    ] {
        let mut values = json!({"monitord": {"port": port}, "service": {"monitord": {"type": kind}}});
        assert_eq!(monitor_address(&render(&values)), discovered, "{kind}");
        values["monitord"]["advertisedAddress"] = json!("192.0.2.1");
        let given = [json!("192.0.2.1"), Value::Null, Value::Null];
        assert_eq!(monitor_address(&render(&values)), given, "{kind}");
    }
}

/// Only the init container that waits for the address has a token, and it may read only that Service.
#[test]
fn the_address_of_a_load_balancer_is_discovered_with_minimal_rights() {
    let service = json!({"monitord": {"type": "LoadBalancer"}});
    let objects = render(&json!({"service": service, "monitord": {"discoveryTimeout": "30s"}}));
    let pod = pod(&objects, "opennebula");
    assert_eq!(pod["automountServiceAccountToken"], false);
    let discover = &pod["initContainers"][0];
    assert_eq!(discover["name"], "discover");
    let arguments = json!([
        "discover",
        "--namespace=default",
        "--service=opennebula-monitord",
        "--timeout=30s",
        "--output=/run/discovered/monitor-address"
    ]);
    assert_eq!(discover["args"], arguments);
    let token = |container: &Value| {
        let mut mounts = items(&container["volumeMounts"]).iter();
        mounts.any(|mount| mount["name"] == "token")
    };
    assert!(token(discover) && !token(&pod["containers"][0]));
    let rule = json!({
        "apiGroups": [""], "resources": ["services"], "resourceNames": ["opennebula-monitord"], "verbs": ["get", "watch"],
    });
    assert_eq!(
        find(&objects, "Role", "opennebula-discover").at("/rules"),
        &json!([rule])
    );
    let binding = find(&objects, "RoleBinding", "opennebula-discover");
    assert_eq!(binding.text("/subjects/0/name"), "opennebula");
    assert!(try_find(&render(&json!({})), "Role", "opennebula-discover").is_none());
}
