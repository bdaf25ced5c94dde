//! Reads from the manifests where a release has its files, its database and its keys. Every other place counts as empty.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use chart_tests::object::{Object, items};
use serde_json::Value;

use super::batch::{Key, Rendered};
use crate::{environment, of_kind, try_find};

/// The names of the main containers.
const FRONT_END: &str = "opennebula";
const DATABASE: &str = "mariadb";

/// What an upgrade deletes, abandons or generates again.
pub(super) fn losses(installed: &Rendered, new: &Rendered) -> Vec<String> {
    let is_deleted = |kind, name: &str| {
        let found = try_find(&installed.workload, kind, name);
        found.is_some_and(|found| found.text("/metadata/annotations/helm.sh~1resource-policy") != "keep")
            && !new.has(kind, name)
    };
    let mut losses = Vec::new();
    if address(installed) != address(new) {
        losses.push(format!("the database {}", address(installed).join(" ")));
    }
    for (before, after) in directories(installed).into_iter().zip(directories(new)) {
        if let Some((claim, path)) = &before
            && (before != after || is_deleted("PersistentVolumeClaim", claim))
        {
            losses.push(format!("the files in {claim}/{}", path.display()));
        }
    }
    let old_keys = keys(installed);
    for (variable, key) in keys(new) {
        // No pod starts with a key that a rendered Secret lacks. That loses nothing, and the check of the references refuses it.
        let secret = try_find(&new.workload, "Secret", &key.secret);
        if secret.is_some_and(|secret| secret.at("/data")[&key.name].is_null()) {
            continue;
        }
        // The former repository's password stays in its Secret.
        let is_of_other_repository = variable == "ONEPOD_BACKUP_PASSWORD_FILE"
            && setting(installed, "ONEPOD_BACKUP_REPOSITORY") != setting(new, "ONEPOD_BACKUP_REPOSITORY");
        let has_moved = !is_of_other_repository && old_keys.get(&variable).is_some_and(|old| *old != key);
        // A key that the user supplies is a rotation (docs/credentials.md), except for the one that encrypts the database.
        // Only an unused cloud can become a slave, as tests/faults shows, and it takes its master's key.
        let joins = setting(new, "ONEPOD_ZONE_ROLE") == Some("slave");
        if has_moved && (new.generates(&key) || variable == "ONE_KEY_FILE" && !joins)
            || is_deleted("Secret", &key.secret)
        {
            losses.push(variable);
        }
    }
    // Helm may also delete a Secret that a pod needs for something else, such as a certificate.
    let sets = of_kind(&new.workload, "StatefulSet");
    let volumes = sets.flat_map(|set| set.list("/spec/template/spec/volumes"));
    let deleted = volumes
        .flat_map(secrets)
        .filter(|(name, source)| source["optional"] != true && is_deleted("Secret", name));
    losses.extend(deleted.map(|(name, _)| format!("the Secret {name}")));
    losses
}

/// The keys and passwords of both pods, by the variables that name their files.
pub(super) fn keys(release: &Rendered) -> BTreeMap<String, Key> {
    let mut keys = BTreeMap::new();
    for set in of_kind(&release.workload, "StatefulSet") {
        for (variable, path) in environment(main_container(set)) {
            if ["KEY_FILE", "PASSWORD_FILE", "SECRET_FILE"]
                .iter()
                .any(|ending| variable.ends_with(ending))
            {
                keys.extend(key(set, path).map(|key| (variable.to_owned(), key)));
            }
        }
    }
    keys
}

fn key(set: &Object, path: &str) -> Option<Key> {
    let (name, file) = mount(set, path)?;
    secrets(volume(set, name)?).find_map(|(secret, source)| {
        let item = items(&source["items"])
            .iter()
            .find(|item| item["path"].as_str() == file.to_str())?;
        Some(Key {
            secret: secret.to_owned(),
            name: item["key"].as_str()?.to_owned(),
        })
    })
}

/// The Secrets of a volume, each with its name.
fn secrets(volume: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let sources = items(&volume["projected"]["sources"])
        .iter()
        .chain([volume])
        .map(|source| &source["secret"]);
    sources.filter_map(|secret| Some((secret["name"].as_str().or(secret["secretName"].as_str())?, secret)))
}

fn address(release: &Rendered) -> [&str; 4] {
    let [backend, host, port, name] = ["DB_BACKEND", "DB_HOST", "DB_PORT", "DB_NAME"]
        .map(|name| setting(release, name).unwrap_or_default());
    // With several replicas, mariadb-operator has another Service for the same data.
    let server = host
        .strip_suffix("-primary")
        .filter(|server| release.has("MariaDB", server));
    [backend, server.unwrap_or(host), port, name]
}

fn setting<'a>(release: &'a Rendered, name: &str) -> Option<&'a str> {
    let set = stateful_set(release, FRONT_END)?;
    let own = environment(main_container(set))
        .into_iter()
        .rfind(|(variable, _)| *variable == name);
    own.map(|(_, value)| value)
        .or_else(|| try_find(&release.workload, "ConfigMap", set.name())?.at("/data")[name].as_str())
}

/// The claim, and the path in it, of oneadmin's home, of the disk images and of the tables.
fn directories(release: &Rendered) -> [Option<(String, PathBuf)>; 3] {
    let [home, images] = ["/var/lib/one", "/var/lib/one/datastores"]
        .map(|path| claim(stateful_set(release, FRONT_END)?, path));
    let tables = stateful_set(release, DATABASE).and_then(|set| {
        let mut options = items(&main_container(set)["args"]).iter();
        let root = options.find_map(|option| option.as_str()?.strip_prefix("--datadir="));
        claim(
            set,
            &format!(
                "{}/{}",
                root.unwrap_or("/var/lib/mysql"),
                setting(release, "DB_NAME")?
            ),
        )
    });
    [home, images, tables]
}

fn claim(set: &Object, path: &str) -> Option<(String, PathBuf)> {
    let (name, inner) = mount(set, path)?;
    let claim = match volume(set, name) {
        Some(volume) => volume["persistentVolumeClaim"]["claimName"].as_str()?.to_owned(),
        // It comes from volumeClaimTemplates.
        None => format!("{name}-{}-0", set.name()),
    };
    Some((claim, inner))
}

/// The volume that has a path of the main container, and the path in that volume.
fn mount<'a>(set: &'a Object, path: &str) -> Option<(&'a str, PathBuf)> {
    let mounts = items(&main_container(set)["volumeMounts"]).iter();
    let above = mounts.filter_map(|mount| {
        Some((
            mount,
            Path::new(path).strip_prefix(mount["mountPath"].as_str()?).ok()?,
        ))
    });
    let (mount, rest) = above.min_by_key(|(_, rest)| rest.components().count())?;
    Some((
        mount["name"].as_str()?,
        Path::new(mount["subPath"].as_str().unwrap_or_default()).join(rest),
    ))
}

fn volume<'a>(set: &'a Object, name: &str) -> Option<&'a Value> {
    set.list("/spec/template/spec/volumes")
        .iter()
        .find(|volume| volume["name"] == name)
}

fn stateful_set<'a>(release: &'a Rendered, container: &str) -> Option<&'a Object> {
    of_kind(&release.workload, "StatefulSet").find(|set| main_container(set)["name"] == container)
}

fn main_container(set: &Object) -> &Value {
    set.at("/spec/template/spec/containers/0")
}
