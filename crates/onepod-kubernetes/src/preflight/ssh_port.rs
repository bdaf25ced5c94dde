//! Keeps a new load balancer of k3s from taking port 22 of the nodes. The chart decides that itself if it sees the cluster, which it
//! does not under Argo CD.

use k8s_openapi::api::core::v1::Service;
use kube::ResourceExt as _;
use kube::api::ListParams;
use serde_json::Value;

use super::Finding;
use super::release::{Inventory, Release};
use super::upgrade::INSTANCE;
use crate::client::{self, REQUEST_TIMEOUT, RequestError};
use crate::namespace::Namespace;

pub(super) async fn check(release: &Release, namespace: &Namespace) -> Option<Finding> {
    if release.inventory.unconfirmed_balancers.is_empty() {
        return None;
    }
    match read(namespace).await {
        Ok((version, services)) => judge(&release.inventory, &version, &services),
        Err(error) => Some(Finding::Warning(format!(
            "the load balancer on port 22 was not checked: {error}"
        ))),
    }
}

/// The version of Kubernetes, whose suffix a renderer may have kept from the chart, and the Services.
async fn read(namespace: &Namespace) -> Result<(String, Vec<Service>), RequestError> {
    let services = namespace.list(&ListParams::default()).await?;
    let mut request = hyper::Request::new(Vec::new());
    *request.uri_mut() = hyper::Uri::from_static("/version");
    let answer: Value = client::send(&namespace.client, request, REQUEST_TIMEOUT).await?;
    let version = answer.get("gitVersion").and_then(Value::as_str);
    Ok((version.unwrap_or_default().to_owned(), services))
}

fn judge(inventory: &Inventory, version: &str, services: &[Service]) -> Option<Finding> {
    // Argo CD can replace the label by the name of its Application.
    let is_own = |service: &&Service| {
        inventory.unconfirmed_balancers.contains(&service.name_any())
            || service.labels().get(INSTANCE) == Some(&inventory.release)
    };
    let mut own = services
        .iter()
        .filter(is_own)
        .filter_map(|service| service.spec.as_ref());
    let exists = own.any(|spec| {
        spec.type_.as_deref() == Some("LoadBalancer")
            && spec.ports.iter().flatten().any(|port| port.port == 22)
    });
    (version.contains("k3s") && !exists).then(|| {
        Finding::Refusal(format!(
            "Service {} would be a new load balancer on k3s, which would take port 22 of every node and lock you out of them. Set \
             hypervisors.sshPort=2222. If your load balancer has an address of its own, confirm the port with hypervisors.sshPort=22.",
            inventory.unconfirmed_balancers.join(" and ")
        ))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn only_a_new_load_balancer_on_k3s_is_refused() {
        let inventory = from_value(json!({"release": "one", "unconfirmedBalancers": ["one-ssh"]})).unwrap();
        for (version, name, instance, kind, port, is_refused) in [
            ("v1.34.1+k3s1", "one-ssh", "app", "LoadBalancer", 22, false),
            ("v1.34.1+k3s1", "renamed", "one", "LoadBalancer", 22, false),
            ("v1.34.1+k3s1", "one-ssh", "one", "LoadBalancer", 2222, true),
            ("v1.34.1+k3s1", "one-ssh", "one", "ClusterIP", 22, true),
            ("v1.34.1+k3s1", "git", "git", "LoadBalancer", 22, true),
            ("v1.34.1", "one-ssh", "one", "ClusterIP", 22, false),
        ] {
            let service = json!({
                "metadata": {"name": name, "labels": {INSTANCE: instance}},
                "spec": {"type": kind, "ports": [{"port": port}]},
            });
            let finding = judge(&inventory, version, &[from_value(service.clone()).unwrap()]);
            assert_eq!(finding.is_some(), is_refused, "{version}: {service}");
        }
    }
}
