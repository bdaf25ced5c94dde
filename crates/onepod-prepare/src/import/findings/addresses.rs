//! The objects and the drivers' settings that name the old machine.

use std::collections::{BTreeMap, BTreeSet};

use onepod_os::error::BoxError;

use super::{Survey, named};
use crate::import::machine::{effective_lines, read_text};
use crate::import::source::files_below;
use crate::import::tables::each_attribute;

/// Each pool, the name of its objects, and the command that changes one.
const POOLS: [(&str, &str, &str); 14] = [
    ("cluster_pool", "cluster", "onecluster update"),
    ("datastore_pool", "datastore", "onedatastore update"),
    (
        "document_pool",
        "service or its template",
        "oneflow-template update",
    ),
    ("group_pool", "group", "onegroup update"),
    ("hook_pool", "hook", "onehook update"),
    ("host_pool", "host", "onehost update"),
    ("marketplace_pool", "marketplace", "onemarket update"),
    ("network_pool", "network", "onevnet update"),
    ("secgroup_pool", "security group", "onesecgroup update"),
    ("template_pool", "template", "onetemplate update"),
    ("user_pool", "user", "oneuser update"),
    ("vm_pool", "VM", "onevm updateconf"),
    ("vn_template_pool", "network template", "onevntemplate update"),
    ("zone_pool", "zone", "onezone update"),
];

/// Other parts of an object tell of its past.
const SETTINGS: [&str; 3] = ["TEMPLATE", "AR_POOL", "SERVER_POOL"];

pub(super) async fn findings(survey: &Survey<'_>) -> Result<Vec<String>, BoxError> {
    let mut findings = Vec::new();
    if survey.source.machine.addresses.is_empty() {
        return Ok(findings);
    }
    for (pool, kind, command) in POOLS {
        let mut uses: BTreeMap<(String, &str), BTreeSet<i32>> = BTreeMap::new();
        survey
            .tables
            .each(pool, |id, object| {
                for part in SETTINGS.iter().filter_map(|name| object.find(name)) {
                    each_attribute(part, "", &mut |attribute, value| {
                        if let Some(address) = survey.source.machine.address_in(attribute, value) {
                            uses.entry((attribute.to_owned(), address))
                                .or_default()
                                .insert(id);
                        }
                    });
                }
            })
            .await?;
        for ((attribute, address), ids) in uses {
            let remedy = remedy(kind, &attribute, command);
            findings.push(format!(
                "{attribute} of {} names the old machine, {address}. {remedy}",
                named(kind, ids)
            ));
        }
    }
    let remotes = survey.home.join("remotes");
    for path in files_below(&remotes)?
        .iter()
        .filter(|path| path.starts_with("etc/") || path.starts_with("hooks/"))
    {
        let text = read_text(&remotes.join(path))?.unwrap_or_default();
        if let Some(address) =
            effective_lines(&text).find_map(|line| survey.source.machine.address_in(line, line))
        {
            let proxy = if text.contains(":tproxy:") {
                " For OneGate's proxy, set hypervisors.onegateProxy=true instead."
            } else {
                ""
            };
            findings.push(format!(
                "/var/lib/one/remotes/{path} names the old machine, {address}. Put a corrected copy into \
                 the value `files`.{proxy}"
            ));
        }
    }
    Ok(findings)
}

fn remedy(kind: &str, attribute: &str, command: &str) -> String {
    match (kind, attribute) {
        ("VM", "CONTEXT/ONEGATE_ENDPOINT") => "After the move, run `onepod host update-onegate`.".to_owned(),
        ("zone", "ENDPOINT") => {
            "Sunstone connects there: without a federation, set it after the move to http://localhost:2633/RPC2 with \
             `onezone update ID`."
                .to_owned()
        }
        ("zone", _) if attribute.starts_with("SERVER/") => {
            "After the move, run `onezone server-del ID SERVER` for each old server.".to_owned()
        }
        _ => format!("Keep that machine in service, or change the attribute after the move with `{command} ID`."),
    }
}
