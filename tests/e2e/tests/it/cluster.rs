//! A namespace of the cluster, by blocking calls: its objects, and its pods' logs, ports and programs.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, Result, bail, ensure};
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::core::v1::{Namespace, Node, PersistentVolume, Pod, Secret};
use kube::api::{DeleteParams, ListParams, LogParams, Patch, PatchParams, PostParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Api, Client, Config, ResourceExt as _};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use support::http::{self, Answer};
use support::process::Output;
use support::wait;
use tokio::runtime::Runtime;

use crate::exec;
use crate::forward::Forward;
use crate::pod::describe;

/// A namespace without this label was not created by the scenarios, and is never deleted.
const OWNER_LABEL: (&str, &str) = ("app.kubernetes.io/managed-by", "opennebula-e2e");
/// No call of the API takes longer, except one that runs a program.
const CALL_TIMEOUT: Duration = Duration::from_mins(1);
const EXEC_TIMEOUT: Duration = Duration::from_mins(5);
/// For all pods of an install: MariaDB's first start, oned's 5 s, a slow disk, and another scenario beside it.
pub(crate) const READY_TIMEOUT: Duration = Duration::from_mins(7);

/// A kind of objects in a namespace.
pub(crate) trait Object:
    kube::Resource<Scope = NamespaceResourceScope, DynamicType = ()>
    + Clone
    + Debug
    + DeserializeOwned
    + Serialize
{
}
impl<K> Object for K where
    K: kube::Resource<Scope = NamespaceResourceScope, DynamicType = ()>
        + Clone
        + Debug
        + DeserializeOwned
        + Serialize
{
}

/// Repeats `attempt` until it succeeds, see [`wait::until`], and seldom enough for the API server.
pub(crate) fn until<T>(what: &str, timeout: Duration, attempt: impl FnMut() -> Result<T>) -> Result<T> {
    wait::until_every(Duration::from_millis(500), what, timeout, attempt)
}

#[derive(Clone)]
pub(crate) struct Cluster {
    runtime: Arc<Runtime>,
    client: Client,
    pub(crate) namespace: String,
}

impl Cluster {
    /// Uses the current context of the kubeconfig.
    pub(crate) fn connect(kubeconfig: &Path, namespace: &str) -> Result<Self> {
        let runtime = Runtime::new()?;
        let client = runtime.block_on(async {
            let file = Kubeconfig::read_from(kubeconfig)?;
            let config = Config::from_custom_kubeconfig(file, &KubeConfigOptions::default()).await?;
            anyhow::Ok(Client::try_from(config)?)
        });
        Ok(Self {
            client: client.with_context(|| format!("kubeconfig {}", kubeconfig.display()))?,
            runtime: Arc::new(runtime),
            namespace: namespace.to_owned(),
        })
    }

    pub(crate) fn with_namespace(&self, namespace: &str) -> Self {
        Self {
            namespace: namespace.to_owned(),
            ..self.clone()
        }
    }

    pub(crate) fn client(&self) -> Client {
        self.client.clone()
    }

    /// Waits for a call of the API.
    pub(crate) fn wait<T>(&self, call: impl Future<Output = kube::Result<T>>) -> Result<T> {
        let call = async { tokio::time::timeout(CALL_TIMEOUT, call).await };
        Ok(self
            .runtime
            .block_on(call)
            .context("the API server does not answer")??)
    }

    fn api<K: Object>(&self) -> Api<K> {
        Api::namespaced(self.client(), &self.namespace)
    }

    pub(crate) fn find<K: Object>(&self, name: &str) -> Result<Option<K>> {
        self.wait(self.api().get_opt(name))
            .with_context(|| format!("{} {name}", K::kind(&())))
    }

    pub(crate) fn get<K: Object>(&self, name: &str) -> Result<K> {
        self.find(name)?
            .with_context(|| format!("{} {name} does not exist", K::kind(&())))
    }

    pub(crate) fn list<K: Object>(&self) -> Result<Vec<K>> {
        Ok(self.wait(self.api().list(&ListParams::default()))?.items)
    }

    /// The objects of a kind that is in no namespace.
    pub(crate) fn list_global<K>(&self) -> Result<Vec<K>>
    where
        K: kube::Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned,
    {
        Ok(self
            .wait(Api::<K>::all(self.client()).list(&ListParams::default()))?
            .items)
    }

    pub(crate) fn names<K: Object>(&self) -> Result<Vec<String>> {
        let mut names: Vec<_> = self
            .list::<K>()?
            .iter()
            .map(kube::ResourceExt::name_any)
            .collect();
        names.sort();
        Ok(names)
    }

    pub(crate) fn create<K: Object>(&self, object: Value) -> Result<()> {
        let object: K = serde_json::from_value(object)?;
        self.wait(self.api().create(&PostParams::default(), &object))
            .with_context(|| format!("create {} {}", K::kind(&()), object.name_any()))
            .map(drop)
    }

    /// Creates or updates an object that is in no namespace. Kubernetes deletes it after the scenario's namespace.
    pub(crate) fn apply_global<K>(&self, object: Value) -> Result<()>
    where
        K: kube::Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Serialize,
    {
        let namespace = self.wait(Api::<Namespace>::all(self.client()).get(&self.namespace))?;
        let mut object: K = serde_json::from_value(object)?;
        object
            .owner_references_mut()
            .extend(kube::Resource::owner_ref(&namespace, &()));
        let name = object.name_any();
        self.wait(Api::<K>::all(self.client()).patch(
            &name,
            &PatchParams::apply("e2e"),
            &Patch::Apply(object),
        ))
        .with_context(|| format!("apply {} {name}", K::kind(&())))
        .map(drop)
    }

    /// Merges a patch into an object.
    pub(crate) fn patch<K: Object>(&self, name: &str, patch: &Value) -> Result<()> {
        let patch = Patch::Merge(patch);
        let call = self.wait(self.api::<K>().patch(name, &PatchParams::default(), &patch));
        call.with_context(|| format!("change {} {name}", K::kind(&())))
            .map(drop)
    }

    /// Merges a patch into an object's status, as its controller does.
    pub(crate) fn patch_status<K: Object>(&self, name: &str, patch: &Value) -> Result<()> {
        let patch = Patch::Merge(patch);
        let call = self.wait(
            self.api::<K>()
                .patch_status(name, &PatchParams::default(), &patch),
        );
        call.with_context(|| format!("change the status of {} {name}", K::kind(&())))
            .map(drop)
    }

    /// Gives a pod its changed Secrets now, and not within 90 s: the kubelet updates the volumes of a pod that has changed.
    pub(crate) fn refresh_volumes(&self, pod: &str) -> Result<()> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis();
        let annotations = json!({"e2e/secret-changed": now.to_string()});
        self.patch::<Pod>(pod, &json!({"metadata": {"annotations": annotations}}))
    }

    pub(crate) fn delete<K: Object>(&self, name: &str) -> Result<()> {
        self.wait(self.api::<K>().delete(name, &DeleteParams::default()))
            .map(drop)
    }

    /// Creates the namespace, which enforces the restricted Pod Security Standard. One of an earlier run is deleted.
    pub(crate) fn create_namespace(&self) -> Result<()> {
        self.delete_namespace()?;
        let labels = [OWNER_LABEL, ("pod-security.kubernetes.io/enforce", "restricted")];
        let labels: BTreeMap<_, _> = labels.into();
        let namespace =
            serde_json::from_value(json!({"metadata": {"name": self.namespace, "labels": labels}}))?;
        let namespaces: Api<Namespace> = Api::all(self.client());
        self.wait(namespaces.create(&PostParams::default(), &namespace))
            .map(drop)
    }

    /// Deletes the namespace, and waits until it and its volumes are gone.
    pub(crate) fn delete_namespace(&self) -> Result<()> {
        let namespaces: Api<Namespace> = Api::all(self.client());
        let Some(found) = self.wait(namespaces.get_opt(&self.namespace))? else {
            return Ok(());
        };
        if found.labels().get(OWNER_LABEL.0).map(String::as_str) != Some(OWNER_LABEL.1) {
            bail!(
                "the namespace {} was not created by the scenarios: delete it",
                self.namespace
            );
        }
        self.wait(namespaces.delete(&self.namespace, &DeleteParams::default()))?;
        until(
            &format!("the end of namespace {}", self.namespace),
            Duration::from_mins(5),
            || {
                if self.wait(namespaces.get_opt(&self.namespace))?.is_none() {
                    return Ok(());
                }
                // Unless the namespace changes, its controller returns only after half of the pods' grace period.
                let pods = self.list::<Pod>()?.len();
                let patch = Patch::Merge(json!({"metadata": {"annotations": {"pods": pods.to_string()}}}));
                self.wait(namespaces.patch(&self.namespace, &PatchParams::default(), &patch))?;
                bail!("it still exists, with {pods} pods")
            },
        )?;
        until("the end of the volumes", Duration::from_mins(3), || {
            let volumes = self.list_global::<PersistentVolume>()?;
            let own = |volume: &&PersistentVolume| {
                let claim = volume.spec.as_ref().and_then(|spec| spec.claim_ref.as_ref());
                claim.and_then(|claim| claim.namespace.as_ref()) == Some(&self.namespace)
            };
            let own: Vec<_> = volumes
                .iter()
                .filter(own)
                .map(kube::ResourceExt::name_any)
                .collect();
            ensure!(own.is_empty(), "{} still exist", own.join(", "));
            Ok(())
        })
    }

    /// The pods of the release without those of Jobs and of Helm's hooks.
    pub(crate) fn service_pods(&self) -> Result<Vec<Pod>> {
        let mut pods = self.list::<Pod>()?;
        pods.retain(|pod| pod.owner_references().iter().any(|owner| owner.kind != "Job"));
        Ok(pods)
    }

    /// Waits until all pods of `StatefulSets` and Deployments are ready in their newest version.
    pub(crate) fn wait_ready(&self) -> Result<()> {
        until("all pods ready", READY_TIMEOUT, || {
            // It returns at the first one that is not ready, because each list takes the API server's time.
            for set in self.list::<StatefulSet>()? {
                let name = set.name_any();
                let status = set.status.unwrap_or_default();
                let wanted = set.spec.replicas.unwrap_or(1);
                let rolled_out = status.update_revision == status.current_revision
                    || status.updated_replicas == Some(wanted);
                let current = status.observed_generation == set.metadata.generation && rolled_out;
                ensure!(
                    current && status.ready_replicas.unwrap_or(0) == wanted,
                    "StatefulSet {name} is not ready"
                );
            }
            for deployment in self.list::<Deployment>()? {
                let name = deployment.name_any();
                let status = deployment.status.unwrap_or_default();
                let wanted = deployment.spec.replicas.unwrap_or(1);
                ensure!(
                    status.observed_generation == deployment.metadata.generation
                        && status.updated_replicas == Some(wanted)
                        && status.ready_replicas == Some(wanted),
                    "Deployment {name} is not ready"
                );
            }
            ensure!(!self.service_pods()?.is_empty(), "there are none");
            Ok(())
        })
        .with_context(|| {
            let pods = self.service_pods().unwrap_or_default();
            pods.iter().map(describe).collect::<Vec<_>>().join(", ")
        })
    }

    /// The Secrets that users, the chart and its Job created, without Helm's records of releases.
    pub(crate) fn secrets(&self) -> Result<Vec<Secret>> {
        let opaque = ListParams::default().fields("type=Opaque");
        Ok(self.wait(self.api().list(&opaque))?.items)
    }

    /// The number of Helm's last revision, which may have failed.
    pub(crate) fn last_revision(&self) -> Result<u32> {
        self.revision("owner=helm")
    }

    pub(crate) fn deployed_revision(&self) -> Result<u32> {
        self.revision("owner=helm,status=deployed")
    }

    /// Reads the labels of Helm's records, because `helm history` would unpack all of them.
    fn revision(&self, labels: &str) -> Result<u32> {
        let records = self.wait(
            self.api::<Secret>()
                .list_metadata(&ListParams::default().labels(labels)),
        )?;
        let numbers = records
            .iter()
            .filter_map(|record| record.labels().get("version")?.parse().ok());
        numbers
            .max()
            .with_context(|| format!("no Secret has the labels {labels}"))
    }

    /// One key of a Secret, without a trailing line break.
    pub(crate) fn secret(&self, name: &str, key: &str) -> Result<String> {
        let data = self.get::<Secret>(name)?.data.unwrap_or_default();
        let value = data
            .get(key)
            .with_context(|| format!("Secret {name} has no key {key}"))?;
        Ok(String::from_utf8(value.0.clone())?.trim_end().to_owned())
    }

    /// The logs of all containers of a pod, including those of a container that was restarted.
    pub(crate) fn logs(&self, pod: &Pod) -> BTreeMap<String, String> {
        let spec = pod.spec.clone().unwrap_or_default();
        let containers = spec
            .init_containers
            .unwrap_or_default()
            .into_iter()
            .chain(spec.containers);
        let mut logs = BTreeMap::new();
        for container in containers.map(|container| container.name) {
            for (previous, suffix) in [(true, " (previous)"), (false, "")] {
                let parameters = LogParams {
                    container: Some(container.clone()),
                    previous,
                    ..LogParams::default()
                };
                // A container that was not restarted has no previous log.
                if let Ok(log) = self.wait(self.api::<Pod>().logs(&pod.name_any(), &parameters)) {
                    logs.insert(format!("log of {}/{container}{suffix}", pod.name_any()), log);
                }
            }
        }
        logs
    }

    /// A local port that leads to a port of a pod.
    pub(crate) fn forward(&self, pod: &str, port: u16) -> Result<Forward> {
        self.runtime
            .block_on(Forward::start(self.api(), pod.to_owned(), port))
    }

    /// Requests a path at a port of a pod.
    pub(crate) fn request(
        &self,
        pod: &str,
        port: u16,
        path: &str,
        headers: &[(&str, &str)],
    ) -> Result<Answer> {
        http::send(self.forward(pod, port)?.address, "GET", path, headers, "")
    }

    /// Runs a program in a container that has a shell.
    pub(crate) fn exec(&self, pod: &str, container: &str, command: &[&str]) -> Result<Output> {
        let run = exec::run(self.api(), pod, container, command);
        let run = async { tokio::time::timeout(EXEC_TIMEOUT, run).await };
        self.runtime
            .block_on(run)?
            .with_context(|| format!("{command:?} in pod {pod}"))
    }

    /// The internal address of the first node.
    pub(crate) fn node(&self, port: u16) -> Result<SocketAddr> {
        let nodes = self.list_global::<Node>()?.into_iter();
        let mut addresses = nodes.filter_map(|node| node.status?.addresses).flatten();
        let address = addresses.find(|address| address.type_ == "InternalIP");
        let address = address.context("no node has an internal address")?;
        Ok(SocketAddr::new(address.address.parse()?, port))
    }
}
