//! As much of Kubernetes as `onepod route` and a Service need: the labels of pods.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::{fs, io, thread};

use anyhow::{Context as _, Result};
use axum::extract::{Path as UrlPath, State};
use axum::routing::get;
use axum::{Json, Router};
use serde_json::{Value, json};
use tokio::sync::watch;

use crate::lock;

/// The label and its value that the chart's Services select.
const LABEL: &str = "opennebula-role";
const ACTIVE: &str = "active";

const PORT: u16 = 8001;

/// oned's port, also that of the Service.
pub(crate) const API: u16 = 2633;

/// A Kubernetes API in this process, and what a Service makes of it.
#[derive(Debug, Clone)]
pub(crate) struct Kubernetes {
    pods: Arc<Mutex<BTreeMap<String, Pod>>>,
    answers: watch::Sender<bool>,
}

#[derive(Debug)]
struct Pod {
    address: IpAddr,
    role: String,
}

impl Kubernetes {
    /// Serves the API on every address of this network namespace.
    pub(crate) fn start() -> Result<Self> {
        let server = Self {
            pods: Arc::default(),
            answers: watch::Sender::new(true),
        };
        let router = Router::new()
            .route(
                "/api/v1/namespaces/{namespace}/pods/{name}",
                get(read_labels).patch(change_labels),
            )
            .with_state(server.clone());
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let listener = runtime.block_on(tokio::net::TcpListener::bind(("0.0.0.0", PORT)))?;
        thread::spawn(move || -> io::Result<()> {
            runtime.block_on(async { axum::serve(listener, router).await })
        });
        Ok(server)
    }

    /// Creates a pod, or changes its address.
    pub(crate) fn put(&self, name: &str, address: IpAddr) {
        let role = String::new();
        lock(&self.pods).insert(name.to_owned(), Pod { address, role });
    }

    /// Whether requests are answered; others wait.
    pub(crate) fn set_available(&self, is_available: bool) {
        self.answers.send_replace(is_available);
    }

    /// The API of the pod that the Service selects.
    pub(crate) fn service(&self) -> Option<SocketAddr> {
        let pods = lock(&self.pods);
        let pod = pods.values().find(|pod| pod.role == ACTIVE)?;
        Some(SocketAddr::new(pod.address, API))
    }

    /// Writes a kubeconfig for clients that reach this machine by an address.
    pub(crate) fn configure(folder: &Path, address: IpAddr) -> Result<PathBuf> {
        let file = folder.join("kubeconfig");
        let context = json!({"cluster": "test", "user": "test", "namespace": "opennebula"});
        let config = json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": format!("http://{address}:{PORT}")}}],
            "users": [{"name": "test", "user": {}}],
            "contexts": [{"name": "test", "context": context}],
        });
        fs::write(&file, config.to_string()).with_context(|| file.display().to_string())?;
        Ok(file)
    }

    async fn available(&self) {
        // An error means that the sender is gone, which lives as long as this server.
        let _ = self.answers.subscribe().wait_for(|answers| *answers).await;
    }

    fn metadata(&self, name: &str) -> Json<Value> {
        let role = lock(&self.pods).get(name).map(|pod| pod.role.clone());
        Json(json!({
            "apiVersion": "meta.k8s.io/v1", "kind": "PartialObjectMetadata",
            "metadata": {"name": name, "labels": {LABEL: role.unwrap_or_default()}},
        }))
    }
}

async fn change_labels(
    State(server): State<Kubernetes>,
    UrlPath((_, name)): UrlPath<(String, String)>,
    Json(change): Json<Value>,
) -> Json<Value> {
    server.available().await;
    let role = change["metadata"]["labels"][LABEL].as_str().unwrap_or_default();
    if let Some(pod) = lock(&server.pods).get_mut(&name) {
        role.clone_into(&mut pod.role);
    }
    server.metadata(&name)
}

async fn read_labels(
    State(server): State<Kubernetes>,
    UrlPath((_, name)): UrlPath<(String, String)>,
) -> Json<Value> {
    server.available().await;
    server.metadata(&name)
}
