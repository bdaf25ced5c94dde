//! A small installed release for the tests of the decisions. `tests/chart` checks them with the chart's own manifests.

use serde_json::{Value, json};

use super::release::Release;

/// The namespace, and a new release that changes nothing until a test edits it.
pub(super) struct Fixture {
    pub(super) installed: Value,
    pub(super) objects: Vec<Value>,
    pub(super) release: Value,
}

impl Fixture {
    pub(super) fn new() -> Self {
        let main = json!({
            "name": "opennebula",
            "image": "one:7",
            "resources": {"requests": {"cpu": "500m", "memory": "1Gi"}},
            "envFrom": [{"configMapRef": {"name": "one"}}],
            "env": [{"name": "ONE_KEY_FILE", "value": "/run/secrets/opennebula/one-key"}],
            "volumeMounts": [{"name": "data", "mountPath": "/var/lib/one"}, {"name": "secrets", "mountPath": "/run/secrets/opennebula"}],
        });
        let volumes = json!([
            {"name": "data", "persistentVolumeClaim": {"claimName": "data"}},
            {"name": "secrets", "secret": {"secretName": "keys"}},
        ]);
        let set = json!({
            "kind": "StatefulSet",
            "metadata": {"name": "one"},
            "spec": {"selector": {}, "template": {"spec": {"containers": [main], "volumes": volumes}}},
            "status": {"replicas": 1, "readyReplicas": 1},
        });
        let settings = json!({
            "DB_BACKEND": "mysql", "DB_HOST": "db", "DB_PORT": "3306", "DB_NAME": "one",
            "ONEPOD_BACKUP_REPOSITORY": "s3:backups", "ONEPOD_ZONE_ROLE": "master", "TZ": "UTC",
        });
        let objects = vec![
            json!({"kind": "ConfigMap", "metadata": {"name": "one"}, "data": settings}),
            json!({"kind": "Secret", "metadata": {"name": "keys"}, "stringData": {"one-key": "ab"}}),
            json!({
                "kind": "PersistentVolumeClaim",
                "metadata": {"name": "data", "annotations": {"meta.helm.sh/release-name": "one"}},
                "status": {"phase": "Bound"},
            }),
            json!({"kind": "PersistentVolumeClaim", "metadata": {"name": "other"}}),
        ];
        let inventory = json!({"release": "one", "rendered": ["PersistentVolumeClaim/data"]});
        let release = json!({"frontEnd": set, "database": null, "created": [], "deadlineSeconds": 60, "inventory": inventory});
        Self {
            installed: set,
            objects,
            release,
        }
    }

    /// The new pod.
    pub(super) fn pod(&mut self) -> &mut Value {
        &mut self.release["frontEnd"]["spec"]["template"]["spec"]
    }

    /// Appends to a list of the new pod.
    pub(super) fn push(&mut self, list: &str, item: Value) {
        self.pod()
            .pointer_mut(list)
            .unwrap()
            .as_array_mut()
            .unwrap()
            .push(item);
    }

    /// Gives the new pod lasting storage at this path.
    pub(super) fn mount(&mut self, path: &str) {
        self.push(
            "/volumes",
            json!({"name": "nfs", "nfs": {"server": "nas", "path": "/one"}}),
        );
        self.push(
            "/containers/0/volumeMounts",
            json!({"name": "nfs", "mountPath": path}),
        );
    }

    /// Gives the new pod these overrides.
    pub(super) fn configure(&mut self, yaml: &str) {
        self.objects.push(
            json!({"kind": "ConfigMap", "metadata": {"name": "config"}, "data": {"config.yaml": yaml}}),
        );
        self.push(
            "/volumes",
            json!({"name": "config", "configMap": {"name": "config"}}),
        );
        self.push(
            "/containers/0/volumeMounts",
            json!({"name": "config", "mountPath": "/etc/onepod"}),
        );
        self.push(
            "/containers/0/env",
            json!({"name": "ONEPOD_CONFIG", "value": "/etc/onepod/config.yaml"}),
        );
    }

    /// Makes the new pod the installed one.
    pub(super) fn install(&mut self) {
        self.installed = self.release["frontEnd"].clone();
    }

    pub(super) fn with<T>(&self, decide: impl FnOnce(&super::Upgrade<'_>) -> T) -> T {
        let release: Release = serde_json::from_value(self.release.clone()).unwrap();
        let namespace: Vec<_> = self.objects.iter().chain([&self.installed]).cloned().collect();
        decide(&super::Upgrade::among(&release, &namespace).unwrap())
    }
}
