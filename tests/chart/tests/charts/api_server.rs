//! A stand-in for the API server of k3s, in which the chart can look objects up. It accepts no release.

use std::io::Write as _;
use std::net::TcpListener;
use std::thread;

use serde_json::{Value, json};
use support::http;

use crate::{HELMS, RELEASE};

pub(crate) const K3S: &str = "v1.34.3+k3s1";
pub(crate) const GATEWAY_API: &str = "gateway.networking.k8s.io/v1";

/// For each Helm, the chart's refusal of the values in a namespace with these objects.
pub(crate) fn refusals(installed: &[Value], values: &Value) -> Vec<Option<String>> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let server = format!("--kube-apiserver=http://{}", listener.local_addr().unwrap());
    let installed = installed.to_vec();
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let head = http::read_head(&client).concat();
            let path = head.split([' ', '?']).nth(1).unwrap_or_default();
            let (status, body) = answer(path, &installed).map_or(("404 Not Found", String::new()), |body| {
                ("200 OK", body.to_string())
            });
            let _ = write!(
                client,
                "HTTP/1.1 {status}\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n{body}"
            );
        }
    });
    let chart = crate::released_chart();
    let install = [
        "install",
        RELEASE,
        chart.to_str().unwrap(),
        "--dry-run=server",
        &server,
    ];
    HELMS
        .iter()
        .map(|helm| helm.with_values(&install, values).unwrap_err().to_string())
        // Helm builds the objects after the chart has rendered them.
        .map(|error| (!error.contains("unable to build kubernetes objects")).then_some(error))
        .collect()
}

fn answer(path: &str, installed: &[Value]) -> Option<Value> {
    let plural = |kind: &str| format!("{}s", kind.to_lowercase()).replace("sss", "sses");
    let resources = |version: &str, kinds: &[&str]| {
        let all = kinds
            .iter()
            .map(|kind| json!({"name": plural(kind), "kind": kind, "namespaced": true}));
        json!({"kind": "APIResourceList", "groupVersion": version, "resources": all.collect::<Vec<_>>()})
    };
    let all = |resource: &str| -> Vec<&Value> {
        installed
            .iter()
            .filter(|object| plural(object["kind"].as_str().unwrap()) == resource)
            .collect()
    };
    match path.split('/').skip(1).collect::<Vec<_>>()[..] {
        ["version"] => Some(json!({"gitVersion": K3S, "major": "1", "minor": "34"})),
        ["api"] => Some(json!({})),
        ["apis"] => {
            let version = json!({"groupVersion": GATEWAY_API, "version": "v1"});
            Some(json!({"groups": [{"name": "gateway.networking.k8s.io", "versions": [version]}]}))
        }
        ["apis", "gateway.networking.k8s.io", "v1"] => Some(resources(GATEWAY_API, &["HTTPRoute"])),
        ["apis", "networking.k8s.io", "v1"] => Some(resources("networking.k8s.io/v1", &["Ingress"])),
        ["api", "v1"] => Some(resources(
            "v1",
            &["ConfigMap", "PersistentVolumeClaim", "Secret", "Service"],
        )),
        ["apis", "apps", "v1"] => Some(resources("apps/v1", &["StatefulSet"])),
        [.., "namespaces", _, resource] => {
            Some(json!({"apiVersion": "v1", "kind": "List", "items": all(resource)}))
        }
        [.., "namespaces", _, resource, name] => all(resource)
            .into_iter()
            .find(|object| object["metadata"]["name"] == name)
            .cloned(),
        _ => None,
    }
}
