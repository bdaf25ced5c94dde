//! The files outside of the datastores that the cloud uses, and that the pod lacks.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use one_xmlrpc::Element;
use onepod_os::error::BoxError;
use onepod_os::format;

use super::Survey;
use crate::import::configuration::Changes;

/// Gives the files of an object.
type Reader = fn(&Element) -> Vec<PathBuf>;

const POOLS: [(&str, &str, Reader); 4] = [
    ("vm_pool", "VM", context),
    ("template_pool", "template", context),
    ("hook_pool", "hook", command),
    ("marketplace_pool", "marketplace", appliances),
];

pub(super) async fn findings(survey: &Survey<'_>, changes: &Changes) -> Result<Vec<String>, BoxError> {
    let mut users: BTreeMap<PathBuf, BTreeSet<String>> = BTreeMap::new();
    for (pool, kind, read) in POOLS {
        survey
            .tables
            .each(pool, |id, object| {
                for path in read(object) {
                    users.entry(path).or_default().insert(format!("{kind} {id}"));
                }
            })
            .await?;
    }
    for (setting, path) in changes.paths() {
        users.entry(path).or_default().insert(setting);
    }
    users.retain(|path, _| !survey.will_have(path));
    let finding = |(path, users): (PathBuf, BTreeSet<String>)| {
        let is_managed = path.starts_with("/etc/one") || path.starts_with("/var/lib/one/remotes");
        let remedy = if is_managed {
            "Put it into the value `files`"
        } else {
            "Mount it there with extraVolumes and extraVolumeMounts"
        };
        format!(
            "The pod lacks {}, which is used by {}. {remedy}.",
            path.display(),
            format::list(&Vec::from_iter(users))
        )
    };
    Ok(users.into_iter().map(finding).collect())
}

/// Of a pattern, and of a path with a variable, only the folder is known.
fn context(object: &Element) -> Vec<PathBuf> {
    let words = object.text_at("TEMPLATE/CONTEXT/FILES").split_whitespace();
    let paths = words
        .filter(|word| word.starts_with('/'))
        .filter_map(|word| word.split(':').next());
    paths
        .map(|path| {
            Path::new(path)
                .iter()
                .take_while(|name| !name.to_string_lossy().contains(['*', '$']))
                .collect()
        })
        .collect()
}

fn command(hook: &Element) -> Vec<PathBuf> {
    let program = hook.text_at("TEMPLATE/COMMAND").split_whitespace().next();
    let is_on_host = |program: &str| {
        program.starts_with('/') && hook.text_at("TEMPLATE/REMOTE").eq_ignore_ascii_case("YES")
    };
    Vec::from_iter(
        program
            .filter(|program| !is_on_host(program))
            .map(|program| Path::new("/var/lib/one/remotes/hooks").join(program)),
    )
}

fn appliances(marketplace: &Element) -> Vec<PathBuf> {
    let folder = marketplace.text_at("TEMPLATE/PUBLIC_DIR");
    Vec::from_iter(
        (!folder.is_empty() && marketplace.text_at("TEMPLATE/BRIDGE_LIST").is_empty()).then(|| folder.into()),
    )
}
