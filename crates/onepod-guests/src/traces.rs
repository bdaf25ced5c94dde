//! What the volume remembers of guests. It stands in for hosts that do not answer, or that the database does not know.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use one_objects::xml::Document;
use onepod_os::files::{self, regular};
use onepod_os::paths::Paths;

use crate::guest::{Guest, Whereabouts};

const MAX_DEPLOYMENT_BYTES: u64 = 1 << 20;

/// The XML of the virtual machines in the database that the last restore has replaced.
pub(crate) fn replaced_vms(paths: &Paths) -> BTreeMap<i32, String> {
    let bytes = files::read(&paths.replaced_vms()).ok().flatten();
    bytes
        .and_then(|bytes| serde_json::from_slice(&bytes).ok())
        .unwrap_or_default()
}

/// The datastores that restores have moved out of the way. They can have the disks of undeployed guests.
pub(crate) fn datastores_aside(paths: &Paths) -> impl Iterator<Item = Whereabouts> {
    aside("datastores", paths)
        .into_iter()
        .map(|directory| Whereabouts::Aside(directory.display().to_string()))
}

/// oned's directory of each virtual machine that it has created.
pub(crate) fn directories(paths: &Paths) -> BTreeMap<i32, PathBuf> {
    let mut found = BTreeMap::new();
    for parent in aside("vms", paths).into_iter().chain([paths.vms()]) {
        let names = files::names(&parent).unwrap_or_default();
        found.extend(
            names
                .iter()
                .filter_map(|name| Some((name.parse::<i32>().ok()?, parent.join(name)))),
        );
    }
    found
}

/// The guest of the last deployment file in such a directory, unless a later transfer has removed its disks (7.4.0, `TransferManager.cc`).
pub(crate) fn last_deployment(directory: &Path) -> Option<Guest> {
    let names = files::names(directory).ok()?;
    let last = |prefix: &str, suffix: &str| {
        names
            .iter()
            .filter_map(|name| {
                name.strip_prefix(prefix)?
                    .strip_suffix(suffix)?
                    .parse::<u32>()
                    .ok()
            })
            .max()
    };
    let removed = last("transfer.", ".epilog").max(last("transfer.", ".delete"));
    let number = last("deployment.", "").filter(|number| Some(*number) > removed)?;
    let text = regular::read_text(
        &directory.join(format!("deployment.{number}")),
        MAX_DEPLOYMENT_BYTES,
    )
    .ok()?;
    Guest::of_domain(Document::parse(&text).ok()?.root())
}

fn aside(name: &str, paths: &Paths) -> Vec<PathBuf> {
    let names = files::names(&paths.data()).unwrap_or_default();
    let stale = names.iter().filter(|name| name.starts_with("stale-"));
    stale
        .map(|stale| paths.data().join(stale).join(name))
        .filter(|path| path.is_dir())
        .collect()
}
