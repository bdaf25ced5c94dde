//! The restricted Pod Security Standard, evaluated on the specification of a pod.
//!
//! The rules are those of Kubernetes' page "Pod Security Standards" for v1.35, without the exceptions for Windows and
//! localhost profiles, which these charts do not use.

use serde_json::Value;

use crate::object::items;

/// Kinds of volumes that the standard allows.
const VOLUMES: [&str; 8] = [
    "configMap",
    "csi",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

/// The violations in a pod's specification, one sentence each.
#[must_use]
pub fn violations(pod: &Value) -> Vec<String> {
    let mut found = Vec::new();
    for field in ["hostNetwork", "hostPID", "hostIPC"] {
        if !pod[field].is_null() {
            found.push(format!("{field} is set"));
        }
    }
    for volume in items(&pod["volumes"]) {
        for kind in volume.as_object().into_iter().flat_map(|fields| fields.keys()) {
            if kind != "name" && !VOLUMES.contains(&kind.as_str()) {
                found.push(format!("volume {} is a {kind}", volume["name"]));
            }
        }
    }
    let context = &pod["securityContext"];
    let selinux = context["seLinuxOptions"].as_object();
    if selinux.is_some_and(|options| options.keys().any(|option| option != "level")) {
        found.push("the pod's seLinuxOptions is set beyond its level".to_owned());
    }
    for field in ["sysctls", "windowsOptions", "appArmorProfile"] {
        if !context[field].is_null() {
            found.push(format!("the pod's {field} is set"));
        }
    }
    for kind in ["containers", "initContainers", "ephemeralContainers"] {
        for container in items(&pod[kind]) {
            let violations = container_violations(container, context).into_iter();
            found.extend(violations.map(|sentence| format!("container {}: {sentence}", container["name"])));
        }
    }
    found
}

fn container_violations(container: &Value, pod: &Value) -> Vec<String> {
    let own = &container["securityContext"];
    let effective = |field: &str| {
        if own[field].is_null() {
            &pod[field]
        } else {
            &own[field]
        }
    };
    let mut wrong = Vec::new();
    if own["allowPrivilegeEscalation"] != false {
        wrong.push("allowPrivilegeEscalation is not false".to_owned());
    }
    if own["privileged"] == true {
        wrong.push("privileged".to_owned());
    }
    if effective("runAsNonRoot") != true {
        wrong.push("runAsNonRoot is not true".to_owned());
    }
    if effective("runAsUser") == 0 {
        wrong.push("runAsUser is 0".to_owned());
    }
    if effective("seccompProfile")["type"] != "RuntimeDefault" {
        wrong.push("the seccomp profile is not RuntimeDefault".to_owned());
    }
    if !items(&own["capabilities"]["drop"]).contains(&"ALL".into()) {
        wrong.push("not all capabilities are dropped".to_owned());
    }
    for capability in items(&own["capabilities"]["add"]) {
        if capability != "NET_BIND_SERVICE" {
            wrong.push(format!("capability {capability} is added"));
        }
    }
    for field in ["procMount", "seLinuxOptions", "windowsOptions", "appArmorProfile"] {
        if !own[field].is_null() {
            wrong.push(format!("{field} is set"));
        }
    }
    for port in items(&container["ports"]) {
        if !port["hostPort"].is_null() {
            wrong.push(format!("port {} is a port of the host", port["containerPort"]));
        }
    }
    for probe in ["startupProbe", "readinessProbe", "livenessProbe"] {
        for action in ["httpGet", "tcpSocket"] {
            if !container[probe][action]["host"].is_null() {
                wrong.push(format!("{probe} names a host"));
            }
        }
    }
    wrong
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn good() -> Value {
        json!({
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "volumes": [{"name": "data", "emptyDir": {}}],
            "containers": [{
                "name": "c",
                "ports": [{"containerPort": 80}],
                "startupProbe": {"httpGet": {"path": "/", "port": 80}},
                "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
            }],
        })
    }

    #[derive(serde::Deserialize)]
    struct Case {
        path: String,
        value: Value,
        violation: String,
    }

    #[test]
    fn every_rule_is_checked() {
        assert_eq!(violations(&good()), Vec::<String>::new());
        cases::check(include_str!("restricted/violations.yaml"), |case: Case| {
            let mut pod = good();
            let (parent, field) = case.path.rsplit_once('/').unwrap();
            match pod.pointer_mut(parent).unwrap() {
                Value::Array(list) => list[field.parse::<usize>().unwrap()] = case.value,
                parent => parent[field] = case.value,
            }
            let found = violations(&pod);
            assert!(
                found.iter().any(|sentence| sentence.contains(&case.violation)),
                "{found:?}"
            );
        });
    }
}
