//! The files outside of the datastores that the cloud uses, and that the pod lacks.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use one_xmlrpc::Element;
use onepod_hosts::shell;
use onepod_os::error::BoxError;
use onepod_os::format;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::{Finding, Survey, Topic, old_machine};
use crate::import::configuration::Changes;

/// Helm keeps all values of a release in one Secret of 1 MiB.
const MAX_VALUE_KIB: usize = 64;

/// Gives the files of an object.
type Reader = fn(&Element) -> Vec<PathBuf>;

const POOLS: [(&str, &str, Reader); 4] = [
    ("vm_pool", "VM", context),
    ("template_pool", "template", context),
    ("hook_pool", "hook", command),
    ("marketplace_pool", "marketplace", appliances),
];

pub(super) async fn findings(survey: &Survey<'_>, changes: &Changes) -> Result<Vec<Finding>, BoxError> {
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
    let mut findings = Vec::new();
    for (path, users) in users {
        let is_managed = path.starts_with("/etc/one") || path.starts_with("/var/lib/one/remotes");
        let (remedy, values) = if is_managed {
            ("Put it into the value `files`", None)
        } else {
            let values = public_content(&path, survey)
                .await?
                .map(|content| mount(&path, &content));
            ("Mount it there with extraVolumes and extraVolumeMounts", values)
        };
        let text = format!(
            "The pod lacks {}, which is used by {}. {remedy}.",
            path.display(),
            format::list(&Vec::from_iter(users))
        );
        findings.push(Finding::blocking(Topic::Files, text).with_values(values.unwrap_or_default()));
    }
    Ok(findings)
}

/// A small file of the old machine in Base64, if everybody may read it there. Any other file may be a secret, and values are none.
async fn public_content(path: &Path, survey: &Survey<'_>) -> Result<Option<String>, BoxError> {
    const MARK: &str = "content:";
    let Some(address) = survey.old_address else {
        return Ok(None);
    };
    let path = shell::quoted(&path.to_string_lossy());
    let script = format!(
        "[ \"$(find -L {path} -maxdepth 0 -type f -perm -o=r -size -{MAX_VALUE_KIB}k)\" ] && echo {MARK}$(base64 -w 0 {path})"
    );
    let output = old_machine::run(address, &script, survey)
        .await?
        .unwrap_or_default();
    Ok(output
        .lines()
        .find_map(|line| line.strip_prefix(MARK))
        .map(str::to_owned))
}

/// The values that give the pod a file with this content. A context file or a hook may be a program.
fn mount(path: &Path, content: &str) -> Value {
    let digest = format::hexadecimal(&Sha256::digest(path.as_os_str().as_encoded_bytes())[..4]);
    let name = format!("file-{digest}");
    let object = format!("{{{{ .Release.Name }}}}-{name}");
    json!({
        "extraObjects": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": object}, "binaryData": {"file": content}}],
        "extraVolumes": [{"name": name, "configMap": {"name": object, "defaultMode": 0o555}}],
        "extraVolumeMounts": [{"name": name, "mountPath": path, "subPath": "file"}],
    })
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
