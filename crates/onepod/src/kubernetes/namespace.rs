//! Reads and writes objects of any kind in one namespace, as JSON.

use std::time::Duration;

use hyper::header::CONTENT_TYPE;
use hyper::{Method, Request};
use onepod_os::error::BoxError;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use super::{REQUEST_TIMEOUT, RequestError, is_outage, send};

/// Network policies can refuse all connections of a new pod at first.
const NETWORK_TIMEOUT: Duration = Duration::from_secs(20);

const RETRY_INTERVAL: Duration = Duration::from_millis(500);

pub(crate) struct Namespace {
    pub(crate) client: kube::Client,
    pub(crate) name: String,
}

impl Namespace {
    /// The namespace of this pod.
    pub(crate) async fn own() -> Result<Self, RequestError> {
        let unconnected = |error: BoxError| RequestError::Connection(error.to_string());
        let config = super::configuration().await.map_err(unconnected)?;
        Ok(Self {
            name: config.default_namespace.clone(),
            client: super::client(config).map_err(unconnected)?,
        })
    }

    /// Sends one request. `path` is below the namespace, such as `pods/NAME`.
    pub(crate) async fn call(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Value, RequestError> {
        let group = if path.starts_with("statefulsets") {
            "apis/apps"
        } else {
            "api"
        };
        let format = if method == Method::PATCH {
            "merge-patch+json"
        } else {
            "json"
        };
        let request = Request::builder()
            .method(method)
            .uri(format!("/{group}/v1/namespaces/{}/{path}", self.name))
            .header(CONTENT_TYPE, format!("application/{format}"))
            .body(body.map(Value::to_string).unwrap_or_default().into_bytes())
            .map_err(|error| RequestError::Response(format!("{path} is not a valid path: {error}")))?;
        send(&self.client, request, REQUEST_TIMEOUT).await
    }

    /// Reads an object or a list; `Null` if it does not exist.
    pub(crate) async fn find(&self, path: &str) -> Result<Value, RequestError> {
        let deadline = Instant::now() + NETWORK_TIMEOUT;
        loop {
            match self.call(Method::GET, path, None).await {
                Err(RequestError::Status(404, _)) => return Ok(Value::Null),
                Err(RequestError::Status(code, _)) if is_outage(code) && Instant::now() < deadline => {}
                Err(RequestError::Connection(_)) if Instant::now() < deadline => {}
                result => return result,
            }
            sleep(RETRY_INTERVAL).await;
        }
    }
}

/// The path of the pod in which this process runs. Kubernetes gives a pod its own name as host name.
pub(crate) fn own_pod() -> String {
    format!("pods/{}", rustix::system::uname().nodename().to_string_lossy())
}

/// The reference by which Kubernetes deletes another object together with `owner`.
pub(crate) fn owner_reference(owner: &Value) -> Value {
    let metadata = &owner["metadata"];
    serde_json::json!({"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": metadata["name"], "uid": metadata["uid"]})
}

/// The items of a list; none if the field is missing.
pub(crate) fn items(list: &Value) -> impl Iterator<Item = &Value> + Clone {
    list.as_array().into_iter().flatten()
}

/// The text of a field; empty if the field is missing.
pub(crate) fn text(field: &Value) -> &str {
    field.as_str().unwrap_or_default()
}
