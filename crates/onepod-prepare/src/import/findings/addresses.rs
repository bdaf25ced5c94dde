//! The objects and the drivers' settings that name the old machine.

use std::collections::{BTreeMap, BTreeSet};

use one_xmlrpc::Element;
use onepod_os::error::BoxError;

use super::{Finding, Phase, Survey, Topic, named};
use crate::import::bridges;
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

pub(super) async fn findings(survey: &Survey<'_>) -> Result<Vec<Finding>, BoxError> {
    let mut findings = Vec::new();
    if survey.source.machine.addresses.is_empty() {
        return Ok(findings);
    }
    for (pool, kind, command) in POOLS {
        let mut uses: BTreeMap<(String, &str, Remedy), BTreeSet<i32>> = BTreeMap::new();
        survey
            .tables
            .each(pool, |id, object| {
                for part in SETTINGS.iter().filter_map(|name| object.find(name)) {
                    each_attribute(part, "", &mut |attribute, value| {
                        // A server's endpoint gives the same finding.
                        if attribute != "SERVER/NAME"
                            && let Some(address) = survey.source.machine.address_in(attribute, value)
                        {
                            let remedy = Remedy::of(object, attribute);
                            uses.entry((attribute.to_owned(), address, remedy))
                                .or_default()
                                .insert(id);
                        }
                    });
                }
            })
            .await?;
        for ((attribute, address, remedy), ids) in uses {
            let subject = format!(
                "{attribute} of {} names the old machine, {address}.",
                named(kind, ids)
            );
            findings.push(remedy.finding(&subject, command, survey.phase));
        }
    }
    let remotes = survey.home.join("remotes");
    for path in files_below(&remotes)?.iter().filter(|path| {
        (path.starts_with("etc/") || path.starts_with("hooks/")) && !survey.is_given_remote(path)
    }) {
        let text = read_text(&remotes.join(path))?.unwrap_or_default();
        if let Some(address) =
            effective_lines(&text).find_map(|line| survey.source.machine.address_in(line, line))
        {
            let proxy = if text.contains(":tproxy:") {
                " For OneGate's proxy, set hypervisors.onegateProxy=true instead."
            } else {
                ""
            };
            findings.push(Finding::blocking(
                Topic::Drivers,
                format!(
                    "/var/lib/one/remotes/{path} names the old machine, {address}. Put a corrected copy into \
                 the value `files`.{proxy}"
                ),
            ));
        }
    }
    Ok(findings)
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Remedy {
    UpdateOnegate,
    RemoveBridge,
    SetZoneEndpoint,
    DeleteServers,
    KeepOrChange,
}

impl Remedy {
    fn of(object: &Element, attribute: &str) -> Self {
        match (object.name.as_str(), attribute) {
            ("VM", "CONTEXT/ONEGATE_ENDPOINT") => Self::UpdateOnegate,
            ("DATASTORE", bridges::ATTRIBUTE)
                if bridges::FRONT_END_DRIVERS.contains(&object.text_at("TM_MAD")) =>
            {
                Self::RemoveBridge
            }
            ("ZONE", "ENDPOINT") => Self::SetZoneEndpoint,
            ("ZONE", _) if attribute.starts_with("SERVER/") => Self::DeleteServers,
            _ => Self::KeepOrChange,
        }
    }

    /// `command` changes an object of this kind.
    fn finding(self, subject: &str, command: &str, phase: Phase) -> Finding {
        match self {
            Self::UpdateOnegate if phase == Phase::Check => Finding::automatic(format!(
                "{subject} The step finish gives these guests the new address."
            )),
            Self::UpdateOnegate => Finding::later(format!(
                "{subject} After the move, run `onepod host update-onegate`."
            )),
            Self::RemoveBridge => Finding::automatic(format!(
                "{subject} The import removes it from that list, because the pod takes this datastore over."
            )),
            Self::SetZoneEndpoint => Finding::later(format!(
                "{subject} Sunstone connects there: without a federation, set it after the move to http://localhost:2633/RPC2 with \
                 `onezone update ID`."
            )),
            Self::DeleteServers => Finding::later(format!(
                "{subject} After the move, run `onezone server-del ID SERVER` for each old server."
            )),
            Self::KeepOrChange => Finding::later(format!(
                "{subject} Keep that machine in service, or change the attribute after the move with `{command} ID`."
            )),
        }
    }
}
