//! Which datastores must be copied and which mounted, and whether the copies fit.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use one_objects::datastore;
use one_xmlrpc::Element;
use onepod_database::local_files::{self, DEFAULT_LOCATION};
use onepod_os::error::BoxError;
use onepod_os::files::mounts;
use onepod_os::files::space::Space;
use onepod_os::format;
use serde_json::{Value, json};

use super::{Finding, Phase, Survey, Topic};
use crate::import::machine::{Folder, Machine};
use crate::import::tables::Tables;

/// With these transfer drivers, the front-end has the only files.
const LOCAL_DRIVERS: [&str; 3] = ["local", "ssh", "fs_lvm_ssh"];
/// With these, the disks stay on their storage, but the folder of a stopped or undeployed guest moves to the front-end. It has the
/// guest's UEFI variables and its TPM.
const FOLDER_DRIVERS: [&str; 2] = ["ceph", "lvm"];
/// With these, the hosts use the same files.
const SHARED_DRIVERS: [&str; 3] = ["shared", "qcow2", "fs_lvm"];
/// Their commands need root or block devices.
const BRIDGED_DRIVERS: [&str; 4] = ["ceph", "lvm", "fs_lvm", "fs_lvm_ssh"];
const NETWORK_FILE_SYSTEMS: [&str; 7] = ["nfs", "ceph", "cifs", "fuse.", "gfs2", "lustre", "ocfs2"];

const GIBIBYTE: u64 = 1 << 30;
/// Empty folders and the marks of monitoring have less.
const MIN_DATA_BYTES: u64 = 1 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Way {
    Copy,
    /// A copy would part from the files of running guests, or be written onto them.
    Mount,
}

/// The folders that the old machine has of the datastores which are copied.
pub(in crate::import) async fn to_copy(machine: &Machine, tables: &Tables) -> Result<Vec<PathBuf>, BoxError> {
    let mut folders = Vec::new();
    let add = |id, datastore: &Element| {
        let folder = machine.folders.as_ref().and_then(|folders| folders.get(&id));
        if folder.is_some() && way(datastore, folder) == Some(Way::Copy) {
            folders.push(path_of(id, machine));
        }
    };
    tables.each("datastore_pool", add).await?;
    Ok(folders)
}

fn location(machine: &Machine) -> &Path {
    machine
        .datastore_location
        .as_deref()
        .unwrap_or(Path::new(DEFAULT_LOCATION))
}

fn path_of(id: i32, machine: &Machine) -> PathBuf {
    location(machine).join(id.to_string()).components().collect()
}

pub(super) async fn findings(survey: &Survey<'_>) -> Result<Vec<Finding>, BoxError> {
    let location = location(&survey.source.machine);
    let (mut findings, mut copies, mut covered, mut shared) = (
        Vec::new(),
        BTreeMap::new(),
        survey.extra_folders.to_vec(),
        Vec::new(),
    );
    let listed = survey.source.machine.folders.as_ref();
    survey
        .tables
        .each("datastore_pool", |id, datastore| {
            let path = path_of(id, &survey.source.machine);
            let folder = listed.and_then(|folders| folders.get(&id));
            let way = if survey.extra_folders.contains(&path) {
                Some(Way::Copy)
            } else {
                way(datastore, folder)
            };
            findings.extend(
                remarks(id, datastore, folder, way, survey.phase)
                    .into_iter()
                    .map(Finding::later),
            );
            match way {
                // A system datastore gets its folder only with the first guest that is undeployed.
                Some(Way::Copy) if survey.phase != Phase::Imported => {
                    copies.insert(
                        path.clone(),
                        listed.map(|_| folder.map_or(0, |folder| folder.bytes)),
                    );
                    covered.push(path);
                }
                Some(Way::Mount) if is_mounted(&survey.in_pod(&path)) => shared.push(path),
                Some(Way::Mount) => {
                    findings.push(missing_mount(id, &path, folder));
                    covered.push(path);
                }
                _ => {}
            }
        })
        .await?;
    if !copies.is_empty() {
        findings.extend(lack_of_space(&copies, survey)?);
        let size = copies
            .values()
            .copied()
            .sum::<Option<u64>>()
            .map_or("a size that the archive does not say".to_owned(), format::bytes);
        let folders: Vec<_> = copies.keys().map(|path| path.display().to_string()).collect();
        findings.push(Finding::automatic(if survey.phase == Phase::Check {
            format!("The datastores to copy have {size}: {}.", folders.join(", "))
        } else {
            format!(
                "The datastores to copy have {size}: DATASTORES=\"{}\"",
                folders.join(" ")
            )
        }));
    }
    let mut missing: BTreeMap<PathBuf, Vec<String>> = BTreeMap::new();
    for file in local_files::list(location, &survey.tables.settings, &survey.tables.paths).await? {
        if !covered.iter().any(|folder| file.path.starts_with(folder)) && file.is_missing(survey.paths) {
            let datastore = file
                .path
                .ancestors()
                .find(|folder| folder.parent() == Some(location));
            missing
                .entry(datastore.unwrap_or(&file.path).to_owned())
                .or_default()
                .push(file.to_string());
        }
    }
    findings.extend(missing.iter().map(|(path, users)| {
        let remedy = if shared.contains(path) {
            "Correct the mount of"
        } else {
            "Copy"
        };
        let text = format!(
            "The pod lacks the files of {}. {remedy} {} before the start.",
            format::list(users),
            path.display()
        );
        Finding::blocking(Topic::Datastores, text)
    }));
    Ok(findings)
}

fn missing_mount(id: i32, path: &Path, folder: Option<&Folder>) -> Finding {
    let folder = folder.filter(|folder| is_on_network(folder));
    let origin = folder.map_or("the hosts' share", |folder| &folder.source);
    let text = format!(
        "Datastore {id} is shared storage, and must not be copied. Mount {origin} at {} with extraVolumes and extraVolumeMounts.",
        path.display()
    );
    let values = folder.and_then(Folder::nfs_export).map(|(server, export)| {
        let name = format!("datastore-{id}");
        json!({
            "extraVolumes": [{"name": name, "nfs": {"server": server, "path": export}}],
            "extraVolumeMounts": [{"name": name, "mountPath": path}],
        })
    });
    Finding::blocking(Topic::Datastores, text).with_values(values.unwrap_or_default())
}

/// `None` if the front-end has none of its files.
fn way(datastore: &Element, folder: Option<&Folder>) -> Option<Way> {
    let driver = datastore.text_at("TM_MAD");
    let is_system = datastore.text_at("TYPE").parse() == Ok(datastore::Type::System.number());
    if LOCAL_DRIVERS.contains(&driver) || (is_system && FOLDER_DRIVERS.contains(&driver)) {
        Some(if folder.is_some_and(is_on_network) {
            Way::Mount
        } else {
            Way::Copy
        })
    } else {
        (SHARED_DRIVERS.contains(&driver) && !has_bridge(datastore)).then_some(Way::Mount)
    }
}

/// What neither a copy nor a mount settles.
fn remarks(
    id: i32,
    datastore: &Element,
    folder: Option<&Folder>,
    way: Option<Way>,
    phase: Phase,
) -> Vec<String> {
    let driver = datastore.text_at("TM_MAD");
    let mut remarks = Vec::new();
    if BRIDGED_DRIVERS.contains(&driver) && !has_bridge(datastore) {
        remarks.push(format!(
            "The driver {driver} of datastore {id} cannot run in the pod. After the move, set BRIDGE_LIST to hosts that \
             reach the storage, with `onedatastore update {id}`."
        ));
    }
    if let Some(folder) = folder
        .filter(|folder| way != Some(Way::Copy) && !is_on_network(folder) && folder.bytes >= MIN_DATA_BYTES)
    {
        let remedy = if SHARED_DRIVERS.contains(&driver) {
            "That machine is its file server: keep it in service"
        } else if phase == Phase::Check {
            "If its driver needs these files on the front-end, name its folder with --copy"
        } else {
            "If its driver needs these files on the front-end, add its folder to DATASTORES"
        };
        remarks.push(format!(
            "Datastore {id} has {} on the old machine's own disk. {remedy}.",
            format::bytes(folder.bytes)
        ));
    }
    remarks
}

fn has_bridge(datastore: &Element) -> bool {
    !["", "localhost", "127.0.0.1"].contains(&datastore.text_at("TEMPLATE/BRIDGE_LIST"))
}

/// A mount of all datastores can also be a new volume.
fn is_mounted(folder: &Path) -> bool {
    let has_files = || fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some());
    mounts::is_mount_point(folder) || (folder.parent().is_some_and(mounts::is_mount_point) && has_files())
}

fn is_on_network(folder: &Folder) -> bool {
    NETWORK_FILE_SYSTEMS
        .iter()
        .any(|name| folder.file_system.starts_with(name))
}

fn lack_of_space(
    copies: &BTreeMap<PathBuf, Option<u64>>,
    survey: &Survey<'_>,
) -> Result<Vec<Finding>, BoxError> {
    let mut volumes: BTreeMap<u64, (&Path, u64)> = BTreeMap::new();
    for (path, bytes) in copies {
        let nearest = path
            .ancestors()
            .find(|folder| survey.in_pod(folder).exists())
            .unwrap_or(path);
        let needed = &mut volumes
            .entry(survey.in_pod(nearest).metadata()?.dev())
            .or_insert((nearest, 0))
            .1;
        *needed += bytes
            .unwrap_or(0)
            .saturating_sub(used_bytes(&survey.in_pod(path)));
    }
    let mut findings = Vec::new();
    for (path, needed) in volumes.into_values() {
        let space = Space::of(&survey.in_pod(path))?.bytes;
        if !mounts::is_writable(&survey.in_pod(path)) {
            findings.push(Finding::fatal(format!(
                "The datastores need {} below {}, where the pod cannot write. Mount a volume at \
                 DATASTORE_LOCATION with extraVolumes and extraVolumeMounts.",
                format::bytes(needed),
                path.display()
            )));
        } else if space.total > 0 && needed + space.reserve > space.free {
            // The status calls a volume nearly full at 90 %.
            let size = ((space.total - space.free + needed) / 4 * 5).div_ceil(GIBIBYTE);
            let (name, values) = size_value(&format!("{size}Gi"), survey);
            let text = format!(
                "The datastores need {} on the volume of {}, which has {} free. Enlarge it: for the chart's own volume, set \
                 {name}={size}Gi.",
                format::bytes(needed),
                path.display(),
                format::bytes(space.free)
            );
            let values = if path.starts_with("/var/lib/one") {
                values
            } else {
                Value::Null
            };
            findings.push(Finding::blocking(Topic::Datastores, text).with_values(values));
        }
    }
    Ok(findings)
}

/// The name of the value with the size of the datastores' volume, and that value.
fn size_value(size: &str, survey: &Survey<'_>) -> (&'static str, Value) {
    if survey.settings.has_own_volume() {
        (
            "persistence.shared.size",
            json!({"persistence": {"shared": {"size": size}}}),
        )
    } else {
        ("persistence.size", json!({"persistence": {"size": size}}))
    }
}

/// What an earlier copy has brought.
fn used_bytes(folder: &Path) -> u64 {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries
        .map(|entry| {
            entry.metadata().map_or(0, |file| {
                if file.is_dir() {
                    used_bytes(&entry.path())
                } else {
                    file.blocks() * 512
                }
            })
        })
        .sum()
}
