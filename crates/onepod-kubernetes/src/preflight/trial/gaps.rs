//! What a trial lacks of the real pod. The failure of such a trial proves nothing. Pure.

use std::collections::BTreeSet;
use std::path::Path;

use k8s_openapi::api::core::v1::Pod;
use onepod_database::local_files::LOCATION_KEY;

use super::start::is_withheld;
use crate::preflight::upgrade::Upgrade;
use crate::preflight::workload::{Component, Side, Storage, Workload, containers, is_same_storage, storage};

/// The storage that a new container may need, and that is an empty directory in its trial. What the installed main container
/// needs too is not listed, because its own trial shows that.
pub(super) fn missing_storage(
    upgrade: &Upgrade<'_>,
    installed: &Workload,
    new: &Workload,
    container: &str,
) -> Option<String> {
    let (pod, old_volumes) = (new.pod(0), installed.pod(0).volumes.unwrap_or_default());
    let is_new = |volume: &_| !old_volumes.iter().any(|old| is_same_storage(old, volume));
    let is_main = container == new.main.name;
    let mounts = containers(&pod)
        .find(|found| found.name == container)?
        .volume_mounts
        .as_deref()?;
    let lasting = pod
        .volumes
        .iter()
        .flatten()
        .filter(|volume| storage(volume) == Storage::Lasting);
    let mut mounted = lasting.filter(|volume| mounts.iter().any(|mount| mount.name == volume.name));
    // An inline CSI volume usually brings keys or certificates, which programs also find without a setting.
    if let Some(volume) = mounted.find(|volume| !is_main || volume.csi.is_some() && is_new(volume)) {
        return Some(format!("the volume {}", volume.name));
    }
    let earlier = named_paths(upgrade, installed);
    named_paths(upgrade, new)
        .into_iter()
        .filter(|_| is_main)
        .find(|path| {
            new.locate(Path::new(path)).is_some_and(|location| {
                // A server's trial has a data directory like the real one.
                let is_untried = new.component == Component::FrontEnd && !earlier.contains(path);
                storage(&location.volume) == Storage::Lasting && (is_untried || is_new(&location.volume))
            })
        })
}

/// The front-end's image as the chart has rendered it and as the Job's pod has it, if they differ.
pub(super) fn replaced_image(upgrade: &Upgrade<'_>, job: &Pod) -> Option<(String, String)> {
    let rendered = upgrade
        .workload(Side::New, Component::FrontEnd)?
        .main
        .image
        .clone()?;
    let real = containers(job.spec.as_ref()?)
        .find(|container| container.name == "preflight")?
        .image
        .clone()?;
    (rendered != real).then_some((rendered, real))
}

/// The absolute paths in the arguments, variables and overrides that a trial of the main container gets.
fn named_paths(upgrade: &Upgrade<'_>, workload: &Workload) -> BTreeSet<String> {
    let overrides = upgrade
        .value(workload, "ONEPOD_CONFIG")
        .and_then(|path| upgrade.file(workload, Path::new(&path)));
    let variables = upgrade
        .variables(workload)
        .into_iter()
        .filter(|(name, _)| !is_withheld(name));
    let inputs = variables
        .map(|(_, input)| input)
        .chain(overrides)
        .filter_map(|input| input.value);
    let texts: Vec<String> = inputs
        .chain(workload.main.args.iter().flatten().cloned())
        .collect();
    // oned opens none of these directories at its start.
    let lines = texts
        .iter()
        .flat_map(|text| text.lines())
        .filter(|line| !line.contains("_DIRS") && !line.contains(LOCATION_KEY));
    let words = lines.flat_map(|text| text.split(|c: char| c.is_whitespace() || "\"'=,:[]{}".contains(c)));
    words
        .filter(|word| word.starts_with('/'))
        .map(str::to_owned)
        .collect()
}
