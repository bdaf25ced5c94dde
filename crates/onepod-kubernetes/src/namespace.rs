//! Reads and writes objects of any kind in one namespace.

use std::time::Duration;

use hyper::body::Bytes;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use k8s_openapi::jiff::Timestamp;
use kube::api::{DeleteParams, GetParams, ListParams, LogParams, Patch, PatchParams, PostParams};
use kube::core::{Request, request};
use kube::{Resource, ResourceExt as _};
use onepod_os::error::BoxError;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::client::{self, REQUEST_TIMEOUT, RequestError, is_outage, parse};

/// Network policies can refuse all connections of a new pod at first.
const NETWORK_TIMEOUT: Duration = Duration::from_secs(20);

const RETRY_INTERVAL: Duration = Duration::from_millis(500);

type BuiltRequest = Result<hyper::Request<Vec<u8>>, request::Error>;

/// A type of `k8s-openapi` whose objects belong to a namespace.
pub trait Object:
    Resource<DynamicType = (), Scope = NamespaceResourceScope> + Serialize + DeserializeOwned
{
}

impl<K> Object for K where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Serialize + DeserializeOwned
{
}

/// A client for one namespace. Reads are repeated during a short outage; a write is sent once.
pub struct Namespace {
    pub(crate) client: kube::Client,
    pub(crate) name: String,
}

impl Namespace {
    /// The namespace of this pod.
    pub async fn own() -> Result<Self, RequestError> {
        let unconnected = |error: BoxError| RequestError::Connection(error.to_string());
        let config = client::configuration().await.map_err(unconnected)?;
        Ok(Self {
            name: config.default_namespace.clone(),
            client: client::connect(config).map_err(unconnected)?,
        })
    }

    /// The pod in which this process runs.
    pub async fn own_pod(&self) -> Result<Pod, RequestError> {
        self.require(&own_pod_name()).await
    }

    /// Has Kubernetes delete the pod of this process together with a `ConfigMap`.
    pub async fn attach_own_pod(&self, config_map: &str) -> Result<(), RequestError> {
        let owner: ConfigMap = self.require(config_map).await?;
        let patch = Patch::Merge(json!({"metadata": {"ownerReferences": [owner_reference(&owner)]}}));
        self.patch::<Pod>(&own_pod_name(), &PatchParams::default(), &patch)
            .await
            .map(drop)
    }

    /// The kubelet updates a pod's mounted Secrets every 60 to 90 s, and whenever the pod's annotations change. A missing pod is no error.
    pub async fn refresh_volumes(&self, pod: &str) -> Result<(), RequestError> {
        if self.get::<Pod>(pod).await?.is_some() {
            let annotations = json!({"opennebula-refreshed": Timestamp::now().to_string()});
            let patch = Patch::Merge(json!({"metadata": {"annotations": annotations}}));
            self.patch::<Pod>(pod, &PatchParams::default(), &patch).await?;
        }
        Ok(())
    }

    /// The object with this name, if it exists.
    pub async fn get<K: Object>(&self, name: &str) -> Result<Option<K>, RequestError> {
        match self.require(name).await {
            Err(RequestError::Status(404, _)) => Ok(None),
            found => found.map(Some),
        }
    }

    /// The objects that `params` selects.
    pub async fn list<K: Object>(&self, params: &ListParams) -> Result<Vec<K>, RequestError> {
        #[derive(Deserialize)]
        struct List<K> {
            items: Option<Vec<K>>,
        }
        let list: List<K> = parse(&self.read(|| self.requests::<K>().list(params)).await?)?;
        Ok(list.items.unwrap_or_default())
    }

    /// Returns the object as the API server has admitted it.
    pub async fn create<K: Object>(&self, object: &K, params: &PostParams) -> Result<K, RequestError> {
        let body = serde_json::to_vec(object).map_err(request::Error::SerializeBody);
        let request = body.and_then(|body| self.requests::<K>().create(params, body));
        parse(&self.send(request).await?)
    }

    /// Returns the changed object.
    pub async fn patch<K: Object>(
        &self,
        name: &str,
        params: &PatchParams,
        patch: &Patch<Value>,
    ) -> Result<K, RequestError> {
        parse(&self.send(self.requests::<K>().patch(name, params, patch)).await?)
    }

    /// Begins the deletion of an object. One that is already gone is no error.
    pub async fn delete<K: Object>(&self, name: &str, params: &DeleteParams) -> Result<(), RequestError> {
        match self.send(self.requests::<K>().delete(name, params)).await {
            Ok(_) | Err(RequestError::Status(404, _)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// The output of a pod's container, with invalid UTF-8 replaced.
    pub async fn logs(&self, pod: &str, params: &LogParams) -> Result<String, RequestError> {
        let output = self.read(|| self.requests::<Pod>().logs(pod, params)).await?;
        Ok(String::from_utf8_lossy(&output).into_owned())
    }

    /// The API server's version, such as `v1.34.3+k3s1`. Every account may read it.
    pub(crate) async fn server_version(&self) -> Result<String, RequestError> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Version {
            git_version: String,
        }
        let request = hyper::Request::get("/version").body(Vec::new());
        let version: Version = parse(&self.send(request.map_err(request::Error::BuildRequest)).await?)?;
        Ok(version.git_version)
    }

    fn requests<K: Object>(&self) -> Request {
        Request::new(K::url_path(&(), Some(&self.name)))
    }

    async fn require<K: Object>(&self, name: &str) -> Result<K, RequestError> {
        let request = || self.requests::<K>().get(name, &GetParams::default());
        parse(&self.read(request).await?)
    }

    async fn read(&self, request: impl Fn() -> BuiltRequest) -> Result<Bytes, RequestError> {
        let deadline = Instant::now() + NETWORK_TIMEOUT;
        loop {
            match self.send(request()).await {
                Err(RequestError::Status(code, _)) if is_outage(code) && Instant::now() < deadline => {}
                Err(RequestError::Connection(_)) if Instant::now() < deadline => {}
                result => return result,
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    async fn send(&self, request: BuiltRequest) -> Result<Bytes, RequestError> {
        let request =
            request.map_err(|error| RequestError::Response(format!("the request is not valid: {error}")))?;
        client::fetch(&self.client, request, REQUEST_TIMEOUT).await
    }
}

/// Kubernetes gives a pod its own name as host name.
fn own_pod_name() -> String {
    onepod_os::host::name()
}

/// The reference by which Kubernetes deletes another object together with `owner`.
pub fn owner_reference<K: Object>(owner: &K) -> OwnerReference {
    OwnerReference {
        api_version: K::api_version(&()).into_owned(),
        kind: K::kind(&()).into_owned(),
        name: owner.name_any(),
        uid: owner.uid().unwrap_or_default(),
        ..OwnerReference::default()
    }
}
