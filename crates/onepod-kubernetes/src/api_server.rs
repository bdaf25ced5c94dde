//! A local API server for tests, over real HTTP: Secrets and Services of one namespace, watches and injected failures.

use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use axum::body::Body;
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures_util::stream;
use kube::Config;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};

use crate::namespace::Namespace;

pub(crate) const NAMESPACE: &str = "cloud";

/// Resource and name of an object.
type Key = (String, String);

type Refusal = (StatusCode, Json<Value>);

type Hook = Box<dyn FnOnce(&ApiServer) + Send>;

#[derive(Default)]
struct Store {
    objects: BTreeMap<Key, Value>,
    version: u64,
    /// Every change with its version.
    events: Vec<(u64, Key, Value)>,
    watchers: Vec<(Key, mpsc::UnboundedSender<Value>)>,
    requests: Vec<String>,
    /// Method, status, message, and how often.
    failures: Vec<(&'static str, u16, String, u32)>,
    after_get: VecDeque<Hook>,
}

impl Store {
    fn publish(&mut self, key: Key, kind: &str, object: &Value) {
        let event = json!({"type": kind, "object": object});
        self.watchers
            .retain(|(watched, sender)| *watched != key || sender.send(event.clone()).is_ok());
        self.events.push((self.version, key, event));
    }
}

#[derive(Clone)]
pub(crate) struct ApiServer {
    store: Arc<Mutex<Store>>,
    address: SocketAddr,
    /// Number of started watches.
    watches: watch::Sender<usize>,
}

/// The configuration of a client.
pub(crate) fn config(url: &str) -> Config {
    let mut config = Config::new(url.parse().unwrap());
    config.default_namespace = NAMESPACE.to_owned();
    config.default_retry = false;
    config
}

impl ApiServer {
    pub(crate) async fn start() -> Self {
        Self::start_at("127.0.0.1:0".parse().unwrap()).await
    }

    pub(crate) async fn start_at(address: SocketAddr) -> Self {
        let listener = TcpListener::bind(address).await.unwrap();
        let server = Self {
            store: Arc::default(),
            address: listener.local_addr().unwrap(),
            watches: watch::Sender::default(),
        };
        let objects = format!("/api/v1/namespaces/{NAMESPACE}/{{resource}}");
        let router = Router::new()
            .route(&format!("{objects}/{{name}}"), get(read).patch(patch))
            .route(&objects, get(follow).post(create))
            .route("/version", get(version))
            .with_state(server.clone());
        tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
        server
    }

    pub(crate) fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// A client for the namespace.
    pub(crate) fn namespace(&self) -> Namespace {
        Namespace {
            client: crate::client::connect(config(&self.url())).unwrap(),
            name: NAMESPACE.to_owned(),
        }
    }

    pub(crate) fn put_version(&self, version: &str) {
        self.write("version", "", json!({"gitVersion": version}));
    }

    fn get(&self, resource: &str, name: &str) -> Option<Value> {
        let key = (resource.to_owned(), name.to_owned());
        self.store.lock().unwrap().objects.get(&key).cloned()
    }

    pub(crate) fn secret(&self, name: &str) -> Value {
        self.get("secrets", name).unwrap()
    }

    /// The decoded value of a Secret's key.
    pub(crate) fn value(&self, name: &str, key: &str) -> String {
        let value = self.secret(name)["data"][key].as_str().unwrap().to_owned();
        String::from_utf8(STANDARD.decode(value).unwrap()).unwrap()
    }

    /// Stores a Secret like another client.
    pub(crate) fn put_secret(&self, name: &str, data: &[(&str, &str)], immutable: bool) {
        let data: BTreeMap<_, _> = data
            .iter()
            .map(|(key, value)| (*key, STANDARD.encode(value)))
            .collect();
        let object = json!({
            "apiVersion": "v1", "kind": "Secret", "type": "Opaque", "immutable": immutable,
            "metadata": {"name": name, "namespace": NAMESPACE, "labels": {"owner": "somebody"}},
            "data": Some(data).filter(|data| !data.is_empty()),
        });
        self.write("secrets", name, object);
    }

    /// Stores a Service with its type and the addresses of its load balancer.
    pub(crate) fn put_service(&self, name: &str, kind: &str, ingress: &Value) {
        let object = json!({
            "apiVersion": "v1", "kind": "Service",
            "metadata": {"name": name, "namespace": NAMESPACE},
            "spec": {"type": kind, "ports": [{"port": 4124, "protocol": "UDP"}]},
            "status": {"loadBalancer": {"ingress": ingress}},
        });
        self.write("services", name, object);
    }

    pub(crate) fn put_pod(&self, name: &str) {
        let metadata = json!({"name": name, "namespace": NAMESPACE, "labels": {}});
        self.write(
            "pods",
            name,
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata}),
        );
    }

    /// The value of a pod's label.
    pub(crate) fn label(&self, pod: &str, label: &str) -> Option<String> {
        let pod = self.get("pods", pod)?;
        Some(pod["metadata"]["labels"][label].as_str()?.to_owned())
    }

    pub(crate) fn write(&self, resource: &str, name: &str, mut object: Value) -> Value {
        let mut store = self.store.lock().unwrap();
        store.version += 1;
        object["metadata"]["resourceVersion"] = json!(store.version.to_string());
        let key = (resource.to_owned(), name.to_owned());
        let before = store.objects.insert(key.clone(), object.clone());
        store.publish(key, before.map_or("ADDED", |_| "MODIFIED"), &object);
        object
    }

    pub(crate) fn delete_service(&self, name: &str) {
        let mut store = self.store.lock().unwrap();
        store.version += 1;
        let key = ("services".to_owned(), name.to_owned());
        let object = store.objects.remove(&key).unwrap();
        store.publish(key, "DELETED", &object);
    }

    /// Ends every watch without an error, as the API server does after its timeout.
    pub(crate) fn end_watches(&self) {
        self.store.lock().unwrap().watchers.clear();
    }

    /// Ends every watch with the error for a version that is too old.
    pub(crate) fn expire_watches(&self) {
        let event = json!({"type": "ERROR", "object": status(410, "too old resource version")});
        for (_, sender) in self.store.lock().unwrap().watchers.drain(..) {
            let _ = sender.send(event.clone());
        }
    }

    /// Waits until this many watches have started.
    pub(crate) async fn watched(&self, times: usize) {
        let mut watches = self.watches.subscribe();
        watches.wait_for(|begun| *begun >= times).await.unwrap();
    }

    /// Runs once, between the next read from the store and its response.
    pub(crate) fn after_get(&self, hook: impl FnOnce(&Self) + Send + 'static) {
        self.store.lock().unwrap().after_get.push_back(Box::new(hook));
    }

    pub(crate) fn fail(&self, method: &'static str, status: u16, message: &str, times: u32) {
        let failure = (method, status, message.to_owned(), times);
        self.store.lock().unwrap().failures.push(failure);
    }

    /// Method and path of all requests since the last call.
    pub(crate) fn requests(&self) -> Vec<String> {
        std::mem::take(&mut self.store.lock().unwrap().requests)
    }

    /// Records the request, and returns the injected failure if there is one.
    fn begin(&self, method: &str, uri: &Uri) -> Result<(), Refusal> {
        let mut store = self.store.lock().unwrap();
        store.requests.push(format!("{method} {}", uri.path()));
        let mut failures = store.failures.iter_mut();
        match failures.find(|(of, _, _, times)| *of == method && *times > 0) {
            Some((_, code, message, times)) => {
                *times -= 1;
                Err(refuse(*code, message))
            }
            None => Ok(()),
        }
    }
}

async fn version(State(server): State<ApiServer>) -> Result<Json<Value>, Refusal> {
    let version = server.get("version", "");
    version.map(Json).ok_or_else(|| refuse(404, "no version"))
}

async fn read(
    State(server): State<ApiServer>,
    Path((resource, name)): Path<Key>,
    uri: Uri,
) -> Result<Response, Refusal> {
    server.begin("GET", &uri)?;
    let found = server.get(&resource, &name);
    let hook = server.store.lock().unwrap().after_get.pop_front();
    if let Some(hook) = hook {
        hook(&server);
    }
    let object = found.ok_or_else(|| refuse(404, &format!("{resource} \"{name}\" not found")))?;
    Ok(Json(object).into_response())
}

async fn create(
    State(server): State<ApiServer>,
    Path(resource): Path<String>,
    uri: Uri,
    Json(object): Json<Value>,
) -> Result<Response, Refusal> {
    server.begin("POST", &uri)?;
    let name = object["metadata"]["name"].as_str().unwrap().to_owned();
    if server.get(&resource, &name).is_some() {
        return Err(refuse(409, &format!("{resource} \"{name}\" already exists")));
    }
    let written = server.write(&resource, &name, object);
    Ok((StatusCode::CREATED, Json(written)).into_response())
}

async fn patch(
    State(server): State<ApiServer>,
    Path((resource, name)): Path<Key>,
    uri: Uri,
    headers: HeaderMap,
    Json(change): Json<Value>,
) -> Result<Response, Refusal> {
    server.begin("PATCH", &uri)?;
    assert_eq!(headers["content-type"], "application/merge-patch+json");
    let found = server.get(&resource, &name);
    let mut object = found.ok_or_else(|| refuse(404, &format!("{resource} \"{name}\" not found")))?;
    if let Some(labels) = change["metadata"]["labels"].as_object() {
        for (key, value) in labels {
            object["metadata"]["labels"][key] = value.clone();
        }
        return Ok(Json(server.write(&resource, &name, object)).into_response());
    }
    if change["metadata"]["resourceVersion"] != object["metadata"]["resourceVersion"] {
        return Err(refuse(409, "the object has been modified"));
    }
    object["metadata"]["annotations"] = change["metadata"]["annotations"].clone();
    for (key, value) in change["data"].as_object().unwrap() {
        object["data"][key] = value.clone();
    }
    Ok(Json(server.write(&resource, &name, object)).into_response())
}

/// Lists the objects, or sends the events since the version that the client names, each once and in order.
async fn follow(
    State(server): State<ApiServer>,
    Path(resource): Path<String>,
    Query(query): Query<BTreeMap<String, String>>,
    uri: Uri,
) -> Result<Response, Refusal> {
    if !query.contains_key("watch") {
        server.begin("LIST", &uri)?;
        let store = server.store.lock().unwrap();
        let objects = store.objects.iter().filter(|((of, _), _)| *of == resource);
        let items: Vec<_> = objects.map(|(_, object)| object).collect();
        return Ok(Json(json!({"items": items})).into_response());
    }
    server.begin("WATCH", &uri)?;
    assert_eq!(query["watch"], "true");
    assert!(query.contains_key("timeoutSeconds"), "{query:?}");
    // A Role with `resourceNames` allows no other watch.
    let name = query["fieldSelector"].strip_prefix("metadata.name=").unwrap();
    let key = (resource, name.to_owned());
    let (sender, events) = mpsc::unbounded_channel();
    {
        let mut store = server.store.lock().unwrap();
        if let Ok(version) = query["resourceVersion"].parse::<u64>() {
            let later = |(at, of, _): &&(u64, Key, Value)| *at > version && *of == key;
            for (_, _, event) in store.events.iter().filter(later) {
                sender.send(event.clone()).unwrap();
            }
        } else if let Some(object) = store.objects.get(&key) {
            sender.send(json!({"type": "ADDED", "object": object})).unwrap();
        }
        store.watchers.push((key, sender));
    }
    server.watches.send_modify(|begun| *begun += 1);
    let lines = stream::unfold(events, |mut events| async move {
        let event: Value = events.recv().await?;
        Some((Ok::<_, Infallible>(format!("{event}\n")), events))
    });
    Ok(Body::from_stream(lines).into_response())
}

fn refuse(code: u16, message: &str) -> Refusal {
    (StatusCode::from_u16(code).unwrap(), Json(status(code, message)))
}

fn status(code: u16, message: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Failure",
        "message": message, "reason": if code == 404 { "NotFound" } else { "" }, "code": code,
    })
}
