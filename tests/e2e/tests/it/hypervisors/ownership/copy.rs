//! Copies a namespace with its volumes, as Velero does.

use anyhow::{Context as _, Result};
use serde_json::json;
use support::process::run_line;

use super::front_end::set_replicas;
use crate::hypervisors::node;
use crate::moved::{apply, objects_for};
use crate::release::Release;

/// Leaves the original stopped. Only the node ports, which a cluster has once, come from the values of `copy`.
pub(super) fn start_in_place_of(original: &Release, copy: &Release) -> Result<()> {
    let mut list = objects_for(original, &copy.cluster.namespace)?;
    set_replicas(original, 0)?;
    let on_node = format!("nsenter --target {} --mount", node(original)?);
    let objects = list["items"].as_array_mut().context("no list")?;
    for volume in objects
        .iter_mut()
        .filter(|object| object["kind"] == "PersistentVolume")
    {
        let spec = &mut volume["spec"];
        let directory = spec["local"]["path"].as_str().context("no directory")?.to_owned();
        // The provisioner deletes the directory that has the name of the volume.
        let copied = format!("{directory}-copy");
        run_line(&format!("{on_node} cp --archive {directory} {copied}"), &[])?;
        spec["local"]["path"] = json!(copied);
        spec["persistentVolumeReclaimPolicy"] = json!("Delete");
    }
    let mut text = list.to_string();
    let [old_ports, new_ports] = [original, copy].map(|release| &release.values["hypervisors"]["nodePorts"]);
    for (name, new) in new_ports.as_object().context("no node ports")? {
        let old = &old_ports[name];
        // As a number, as a text, and in a file of settings.
        for before in [":", "\"", " "] {
            text = text.replace(&format!("{before}{old}"), &format!("{before}{new}"));
        }
    }
    apply(original, &text)
}
