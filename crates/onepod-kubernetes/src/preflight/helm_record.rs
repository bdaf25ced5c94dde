//! Reads Helm's record of the new revision. Helm stores it before it runs the hooks, and it has the changes of a post-renderer.

use std::io::Read as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::read::GzDecoder;
use k8s_openapi::api::core::v1::Secret;
use serde::Deserialize;
use serde_json::Value;

use super::release::Release;
use crate::namespace::Namespace;

#[derive(Deserialize)]
struct Record {
    manifest: String,
}

/// The objects that Helm is going to apply. `None` if the namespace has no readable record, as with Argo CD.
pub(super) async fn manifests(release: &Release, namespace: &Namespace) -> Option<Vec<Value>> {
    let inventory = &release.inventory;
    let name = format!("sh.helm.release.v1.{}.v{}", inventory.release, inventory.revision);
    let secret = namespace.get::<Secret>(&name).await.ok()??;
    let compressed = STANDARD.decode(&secret.data?.get("release")?.0).ok()?;
    let mut json = Vec::new();
    GzDecoder::new(compressed.as_slice())
        .read_to_end(&mut json)
        .ok()?;
    let record: Record = serde_json::from_slice(&json).ok()?;
    serde_saphyr::from_multiple(&record.manifest).ok()
}
