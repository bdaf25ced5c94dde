//! Reads a Secret, then creates it or adds the missing keys.
//!
//! Two writers never overwrite each other: `create` fails if the Secret exists, and `patch` names the version that was read.
//! After a conflict the Secret is read again.

use std::collections::BTreeMap;
use std::time::Duration;

use hyper::Request;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret as Object;
use kube::api::{GetParams, Patch, PatchParams, PostParams};
use kube::core::Resource as _;
use kube::{Config, ResourceExt as _};
use onepod_backup::restore::secrets::KeptSecrets;
use onepod_os::error::{BoxError, fail};
use onepod_os::files;
use onepod_settings::Secret;
use serde_json::json;

use super::in_use::Dependents;
use super::kind::{self, SecretKind, Source};
use crate::client::{self, REQUEST_TIMEOUT, RequestError, Target, is_outage, refusal};
use crate::namespace::Namespace;

const MAX_CONFLICTS: u32 = 10;

/// Retries while the API is unreachable or overloaded: about 20 s with pauses from 250 ms to 4 s, longer than a pod's network
/// takes to come up.
const MAX_OUTAGE_RETRIES: u32 = 8;

const MAX_PAUSE: Duration = Duration::from_secs(4);

/// With label tracking, Argo CD takes a Secret with the release's labels for a part of the application, and prunes it because no manifest
/// has it. Flux deletes only what it has applied.
const PROTECTION: [(&str, &str); 3] = [
    ("argocd.argoproj.io/sync-options", "Prune=false"),
    ("argocd.argoproj.io/sync-options", "Delete=false"),
    ("argocd.argoproj.io/compare-options", "IgnoreExtraneous"),
];

/// Completes the Secrets of one namespace.
pub(super) struct Reconciler {
    client: kube::Client,
    requests: kube::core::Request,
    namespace: String,
    labels: BTreeMap<String, String>,
    /// The backup that will be restored. A generated key could not read its database.
    pub(super) backup: Option<KeptSecrets>,
    /// The backup is of another cloud, and its keys take the place of those that exist.
    pub(super) replaces: bool,
    /// First pause after an outage.
    pub(super) pause: Duration,
    /// Limit for one request with its response.
    pub(super) timeout: Duration,
}

/// Why an attempt failed. No message contains a value.
enum AttemptError {
    NotFound,
    /// Another client was faster: read the Secret again.
    Conflict,
    /// Retry after a pause.
    Outage(String),
    /// A retry would not help.
    Final(String),
}

impl Reconciler {
    /// Without a `namespace`, uses that of the configuration: in a pod its own.
    pub(super) fn new(
        config: Config,
        namespace: Option<String>,
        labels: BTreeMap<String, String>,
    ) -> Result<Self, BoxError> {
        let namespace = namespace.unwrap_or_else(|| config.default_namespace.clone());
        Ok(Self {
            client: client::connect(config)?,
            requests: kube::core::Request::new(Object::url_path(&(), Some(&namespace))),
            namespace,
            labels,
            backup: None,
            replaces: false,
            pause: Duration::from_millis(250),
            timeout: REQUEST_TIMEOUT,
        })
    }

    /// Ensures that the Secret `name` has `keys`. Returns what was done, or why it could not be done with the next step.
    pub(super) async fn reconcile(
        &self,
        name: &str,
        keys: &BTreeMap<String, Source>,
    ) -> Result<String, BoxError> {
        self.retry(name, async |target| self.attempt(target, keys).await)
            .await
    }

    /// Names each Secret that is missing although a pod or a volume has used it. A restore takes those of OpenNebula from the backup.
    pub(super) async fn lost(
        &self,
        secrets: &BTreeMap<String, BTreeMap<String, Source>>,
        dependents: &Dependents,
        is_restore: bool,
    ) -> Result<Vec<String>, RequestError> {
        let namespace = Namespace {
            client: self.client.clone(),
            name: self.namespace.clone(),
        };
        let mut lost = Vec::new();
        for (name, keys) in secrets {
            let is_in_backup = is_restore && keys.values().any(|source| source.kept.is_some());
            if !is_in_backup
                && let Some(dependent) = dependents.find(name, &namespace).await?
                && namespace.get::<Object>(name).await?.is_none()
            {
                lost.push(format!("Secret {name} is gone, but {dependent} exists"));
            }
        }
        Ok(lost)
    }

    /// The value of a key, if it exists.
    pub(super) async fn read(&self, name: &str, key: &str) -> Result<Option<Secret>, BoxError> {
        self.retry(name, async |target| {
            let request = self.requests.get(name, &GetParams::default());
            let data = match self.send("get", target, request).await {
                Err(AttemptError::NotFound) => None,
                object => object?.data,
            };
            let value = data.and_then(|mut data| data.remove(key));
            Ok(value.map(|value| Secret::new(String::from_utf8_lossy(&value.0))))
        })
        .await
    }

    async fn retry<T>(
        &self,
        name: &str,
        attempt: impl AsyncFn(&Target) -> Result<T, AttemptError>,
    ) -> Result<T, BoxError> {
        let target = Target {
            kind: "Secret",
            resource: "secrets",
            name: name.to_owned(),
            namespace: self.namespace.clone(),
        };
        let mut races = 0;
        let mut outages = 0;
        let mut pause = self.pause;
        loop {
            match attempt(&target).await {
                Ok(change) => return Ok(change),
                Err(AttemptError::Final(error)) => return fail(error),
                // Not found means: deleted right after another client created it.
                Err(AttemptError::Conflict | AttemptError::NotFound) if races < MAX_CONFLICTS => races += 1,
                Err(AttemptError::Conflict | AttemptError::NotFound) => {
                    return fail(format!(
                        "{target} was changed by another client {} times in a row: run the command again",
                        MAX_CONFLICTS + 1
                    ));
                }
                Err(AttemptError::Outage(error)) if outages == MAX_OUTAGE_RETRIES => return fail(error),
                Err(AttemptError::Outage(_)) => {
                    outages += 1;
                    tokio::time::sleep(pause).await;
                    pause = (pause * 2).min(MAX_PAUSE);
                }
            }
        }
    }

    async fn attempt(
        &self,
        target: &Target,
        keys: &BTreeMap<String, Source>,
    ) -> Result<String, AttemptError> {
        let request = self.requests.get(&target.name, &GetParams::default());
        match self.send("get", target, request).await {
            Ok(object) => self.complete(target, keys, &object).await,
            Err(AttemptError::NotFound) => self.create(target, keys).await,
            Err(failure) => Err(failure),
        }
    }

    async fn create(&self, target: &Target, keys: &BTreeMap<String, Source>) -> Result<String, AttemptError> {
        // Helm does not own the Secret; the annotation tells people and tools to keep it on uninstall.
        let keep = BTreeMap::from([("helm.sh/resource-policy".to_owned(), "keep".to_owned())]);
        let object = json!({
            "type": "Opaque",
            "metadata": {
                "name": target.name,
                "labels": self.labels,
                "annotations": protected(&keep),
            },
            "data": self.values(target, keys, None).await?,
        });
        let body = object.to_string().into_bytes();
        let request = self.requests.create(&PostParams::default(), body);
        self.send("create", target, request).await?;
        Ok(format!("created with {}", names(keys.keys())))
    }

    async fn complete(
        &self,
        target: &Target,
        keys: &BTreeMap<String, Source>,
        object: &Object,
    ) -> Result<String, AttemptError> {
        let mut missing = keys.clone();
        let mut data = BTreeMap::new();
        for (key, value) in object.data.iter().flatten() {
            if self.replaces && keys.get(key).is_some_and(|source| source.kept.is_some()) {
                data.insert(format!("{key}.before-restore-{}", files::stamp()), value.clone());
            } else if missing.remove(key).is_some() && value.0.is_empty() {
                return Err(AttemptError::Final(format!(
                    "key {key} of {target} is empty. Existing keys are never changed: set a value, or delete the key to have one \
                     generated"
                )));
            }
        }
        if missing.is_empty() {
            if protected(object.annotations()) == *object.annotations() {
                return Ok("complete".to_owned());
            }
            self.patch(target, object, data).await?;
            return Ok("complete, and now protected from pruning".to_owned());
        }
        if missing.values().any(|source| source.kind == SecretKind::TlsKey) {
            // The certificate of a key that is gone.
            let certificates = keys
                .iter()
                .filter(|(_, source)| source.kind == SecretKind::TlsCertificate);
            missing.extend(certificates.map(|(key, source)| (key.clone(), *source)));
        }
        let names = names(missing.keys());
        let mut tls_keys = keys
            .iter()
            .filter(|(_, source)| source.kind == SecretKind::TlsKey);
        let tls_key = tls_keys.find_map(|(key, _)| object.data.as_ref()?.get(key));
        if object.immutable == Some(true) {
            return Err(AttemptError::Final(format!(
                "{target} is immutable and lacks {names}: replace it by a Secret that has every key"
            )));
        }
        let change = if data.is_empty() {
            format!("added {names}")
        } else {
            format!(
                "took {names} from the backup; the earlier values are in {}",
                self::names(data.keys())
            )
        };
        data.extend(self.values(target, &missing, tls_key).await?);
        self.patch(target, object, data).await?;
        Ok(change)
    }

    /// Adds keys, and the protection that Secrets of earlier releases lack.
    async fn patch(
        &self,
        target: &Target,
        object: &Object,
        data: BTreeMap<String, ByteString>,
    ) -> Result<Object, AttemptError> {
        // With `resourceVersion` the API server refuses the patch (409) if another client wrote in between.
        let patch = Patch::Merge(json!({
            "metadata": {"resourceVersion": object.metadata.resource_version, "annotations": protected(object.annotations())},
            "data": data,
        }));
        let request = self.requests.patch(&target.name, &PatchParams::default(), &patch);
        self.send("patch", target, request).await
    }

    /// The values of missing keys. `tls_key` is the Secret's key of the kind `tls-key`, if it has one.
    async fn values(
        &self,
        target: &Target,
        missing: &BTreeMap<String, Source>,
        tls_key: Option<&ByteString>,
    ) -> Result<BTreeMap<String, ByteString>, AttemptError> {
        let failed =
            |key: &str, reason| AttemptError::Final(format!("cannot make key {key} of {target}: {reason}"));
        let mut values = BTreeMap::new();
        let mut tls_key = tls_key.map(|key| String::from_utf8_lossy(&key.0).into_owned());
        let is_certificate = |source: &Source| source.kind == SecretKind::TlsCertificate;
        for (key, source) in missing.iter().filter(|(_, source)| !is_certificate(source)) {
            let value = match (&self.backup, source.kept) {
                (Some(backup), Some(kept)) => backup.read(kept).await.map_err(BoxError::from),
                _ => source.kind.generate(),
            };
            let value = value.map_err(|reason| failed(key, reason))?;
            if source.kind == SecretKind::TlsKey {
                tls_key = Some(value.expose().to_owned());
            }
            values.insert(key.clone(), ByteString(value.expose().into()));
        }
        for (key, _) in missing.iter().filter(|(_, source)| is_certificate(source)) {
            let value = kind::certificate(&target.name, tls_key.as_deref().unwrap_or_default());
            let value = value.map_err(|reason| failed(key, reason))?;
            values.insert(key.clone(), ByteString(value.expose().into()));
        }
        Ok(values)
    }

    async fn send(
        &self,
        verb: &str,
        target: &Target,
        request: Result<Request<Vec<u8>>, kube::core::request::Error>,
    ) -> Result<Object, AttemptError> {
        let unreachable =
            |reason| format!("cannot {verb} {target}: no usable response from the Kubernetes API: {reason}");
        let request = request.map_err(|error| AttemptError::Final(unreachable(error.to_string())))?;
        let error = match client::send(&self.client, request, self.timeout).await {
            Ok(object) => return Ok(object),
            Err(error) => error,
        };
        Err(match error {
            RequestError::Response(reason) => AttemptError::Final(unreachable(reason)),
            RequestError::Connection(reason) => AttemptError::Outage(unreachable(reason)),
            RequestError::Status(404, _) if verb == "get" => AttemptError::NotFound,
            // Deleted between reading and patching.
            RequestError::Status(404, _) if verb == "patch" => AttemptError::Conflict,
            // Two objects created at once: the quota's counter is updated a moment later.
            RequestError::Status(409, message) if !message.contains("resourcequotas") => {
                AttemptError::Conflict
            }
            RequestError::Status(code, message) => {
                let refusal = refusal(verb, target, code, &message);
                if code == 409 || is_outage(code) {
                    AttemptError::Outage(refusal)
                } else {
                    AttemptError::Final(refusal)
                }
            }
        })
    }
}

/// The annotations with [`PROTECTION`]. Argo CD's options are lists, whose other items stay.
fn protected(annotations: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let mut all = annotations.clone();
    for (name, option) in PROTECTION {
        let options = all.entry(name.to_owned()).or_default();
        if !options.split(',').any(|given| given.trim() == option) {
            options.extend([if options.is_empty() { "" } else { "," }, option]);
        }
    }
    all
}

fn names<'a>(keys: impl ExactSizeIterator<Item = &'a String>) -> String {
    let noun = if keys.len() == 1 { "key" } else { "keys" };
    let names: Vec<&str> = keys.map(String::as_str).collect();
    format!("{noun} {}", names.join(", "))
}
