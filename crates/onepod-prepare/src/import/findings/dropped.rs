//! What the vendor's migration drops, the operator's patches, and the objects whose driver this release lacks.

use std::collections::BTreeMap;
use std::path::Path;

use const_format::formatcp;
use one_objects::service::{DOCUMENT_TYPE, TEMPLATE_DOCUMENT_TYPE};
use onepod_os::elsewhere::{IMPORT_WILD_GUEST, SHOW_DOCUMENT};
use onepod_os::error::BoxError;

use super::{Finding, Survey, Topic, named};

/// Each pool, the name of its objects, the attribute with their driver, and the folder of such drivers in the remotes.
const DRIVERS: [[&str; 4]; 5] = [
    ["host_pool", "host", "VM_MAD", "vmm"],
    ["datastore_pool", "datastore", "DS_MAD", "datastore"],
    ["datastore_pool", "datastore", "TM_MAD", "tm"],
    ["network_pool", "network", "VN_MAD", "vnm"],
    ["marketplace_pool", "marketplace", "MARKET_MAD", "market"],
];
const WITHOUT_FOLDER: [&str; 4] = ["", "-", "dummy", "qemu"];

/// The migration to 7.0 keeps only OneFlow's services and their templates (`feature_6680_6682`).
const OTHER_DOCUMENTS: &str = formatcp!("type NOT IN ({DOCUMENT_TYPE}, {TEMPLATE_DOCUMENT_TYPE})");

pub(super) async fn findings(survey: &Survey<'_>) -> Result<Vec<Finding>, BoxError> {
    let tables = survey.tables;
    let mut findings = Vec::from_iter(patches(survey).map(Finding::later));
    let wild = tables.wild_guests().await?;
    if !wild.is_empty() {
        findings.push(Finding::later(format!(
            "Some guests come from {IMPORT_WILD_GUEST}. OpenNebula 7 drops them, so they run on without management: {}. To \
             keep one in the cloud, make images of its disks with `oneimage create`, and a new guest of \
             those.",
            named("VM", wild)
        )));
    }
    if tables.precede_7().await? {
        let documents = tables
            .rows()
            .select(["oid", "''"], "document_pool", OTHER_DOCUMENTS)
            .await?;
        if !documents.is_empty() {
            findings.push(Finding::later(format!(
                "OpenNebula 7 drops providers, provisions and the documents of addons: {}. Save what you \
                 need with {SHOW_DOCUMENT}.",
                named("document", documents.keys())
            )));
        }
    }
    for [pool, kind, attribute, folder] in DRIVERS {
        let mut users: BTreeMap<String, Vec<i32>> = BTreeMap::new();
        tables
            .each(pool, |id, object| {
                users
                    .entry(object.text_at(attribute).to_owned())
                    .or_default()
                    .push(id);
            })
            .await?;
        for (driver, ids) in users {
            let path = format!("/var/lib/one/remotes/{folder}/{driver}");
            if !WITHOUT_FOLDER.contains(&driver.as_str()) && !survey.will_have(Path::new(&path)) {
                findings.push(Finding::blocking(Topic::Drivers, format!(
                    "This release lacks the driver {driver} of {}. Delete what uses it, change {attribute}, \
                     or put {path} into the value `files`.",
                    named(kind, ids)
                )));
            }
        }
    }
    Ok(findings)
}

fn patches(survey: &Survey<'_>) -> Option<String> {
    let is_below = |path: &Path, folders: [&str; 2]| folders.iter().any(|folder| path.starts_with(folder));
    let patched = survey.source.changed.iter().flatten().filter(|path| {
        is_below(path, ["/usr/lib/one", "/var/lib/one/remotes"])
            && !is_below(path, ["/var/lib/one/remotes/etc", "/var/lib/one/remotes/hooks"])
    });
    let patched: Vec<_> = patched.map(|path| path.display().to_string()).collect();
    (!patched.is_empty()).then(|| {
        format!(
            "This release replaces programs that were changed: {}. Repeat the changes that you need in its \
             versions, as docs/addons.md describes.",
            patched.join(", ")
        )
    })
}
