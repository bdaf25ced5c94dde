//! The charts, rendered by every installed Helm. Tests that need a cluster are in `tests/e2e`.

mod alerts;
mod aliases;
mod api_server;
mod backups;
mod cache;
mod checksum;
mod cilium;
mod clusters;
mod commands;
mod compose;
mod database;
mod defaults;
mod earlier;
mod every_value;
mod examples;
mod fields;
mod flows;
mod interface;
mod monitoring;
mod network;
mod notes;
mod nulls;
mod operations;
mod packaging;
mod plugin;
mod pods;
mod preflight;
mod released;
mod secrets;
mod settings;
mod spelling;
mod standby;
mod text;
mod validation;

use std::fs;
use std::path::Path;
use std::sync::LazyLock;

use chart_tests::helm::{self, Error, Helm};
use chart_tests::object::{self, Object, items};
use serde_json::Value;

use crate::cache::released_chart;

static HELMS: LazyLock<Vec<Helm>> =
    LazyLock::new(|| helm::installed().unwrap_or_else(|error| panic!("{error}")));

/// The release that the README installs.
const RELEASE: &str = "opennebula";

/// The rendered chart; every Helm must give the same.
fn manifests(release: &str, values: &Value) -> String {
    same_from_every_helm(values, |helm| cache::template(helm, release, values))
}

/// The same for any chart, and without the cache.
fn manifests_of(chart: &Path, release: &str, values: &Value) -> String {
    same_from_every_helm(values, |helm| helm.template(chart, release, values))
}

fn same_from_every_helm(values: &Value, render: impl Fn(&Helm) -> Result<String, Error>) -> String {
    let mut texts = HELMS.iter().map(|helm| {
        render(helm).unwrap_or_else(|error| panic!("{}, with {values}: {error}", helm.version()))
    });
    let first = texts.next().unwrap();
    for text in texts {
        assert_eq!(first, text, "two Helms render {values} differently");
    }
    first
}

/// The chart as one Helm renders it, for tests with very many values: that all of them give the same is tested elsewhere.
fn manifests_of_one_helm(values: &Value) -> String {
    let helm = HELMS.last().unwrap();
    let manifests = cache::template(helm, RELEASE, values);
    manifests.unwrap_or_else(|error| panic!("{}, with {values}: {error}", helm.version()))
}

/// The objects of a release with these values.
fn render(values: &Value) -> Vec<Object> {
    objects(&manifests(RELEASE, values))
}

fn objects(manifests: &str) -> Vec<Object> {
    object::parse(manifests).unwrap_or_else(|error| panic!("not YAML: {error}\n{manifests}"))
}

/// Every Helm refuses these values, and the message contains all these words.
fn refuses(values: &Value, words: &[impl AsRef<str>]) {
    for helm in &*HELMS {
        let message = match cache::template(helm, RELEASE, values) {
            Err(Error::Refused(message)) => message,
            Err(error) => panic!("{error}"),
            Ok(_) => panic!("{} renders {values}", helm.version()),
        };
        for word in words.iter().map(AsRef::as_ref) {
            assert!(
                message.contains(word),
                "with {values}, {word:?} is not in: {message}"
            );
        }
    }
}

/// The chart's warnings about the values.
fn warnings(objects: &[Object]) -> String {
    of_kind(objects, "StatefulSet")
        .filter_map(|set| set.at("/metadata/annotations/opennebula-warnings").as_str())
        .collect()
}

fn find<'a>(objects: &'a [Object], kind: &str, name: &str) -> &'a Object {
    try_find(objects, kind, name).unwrap_or_else(|| panic!("no {kind} {name} in {:?}", names(objects)))
}

fn try_find<'a>(objects: &'a [Object], kind: &str, name: &str) -> Option<&'a Object> {
    of_kind(objects, kind).find(|object| object.name() == name)
}

fn of_kind<'a>(objects: &'a [Object], kind: &str) -> impl Iterator<Item = &'a Object> {
    objects.iter().filter(move |object| object.kind() == kind)
}

fn names(objects: &[Object]) -> Vec<String> {
    let name = |object: &Object| format!("{}/{}", object.kind(), object.name());
    let mut names: Vec<_> = objects.iter().map(name).collect();
    names.sort();
    names
}

/// The pod of a StatefulSet.
fn pod<'a>(objects: &'a [Object], set: &str) -> &'a Value {
    find(objects, "StatefulSet", set).pod().unwrap()
}

/// The front-end's container.
fn front_end(objects: &[Object]) -> &Value {
    &pod(objects, RELEASE)["containers"][0]
}

/// The front-end's environment variables from its ConfigMap.
fn settings(objects: &[Object]) -> &Value {
    find(objects, "ConfigMap", RELEASE).at("/data")
}

/// The file of overrides for OpenNebula's configuration.
fn overrides(objects: &[Object]) -> Value {
    let file = find(objects, "ConfigMap", "opennebula-overrides").text("/data/config.yaml");
    serde_saphyr::from_str(file).unwrap()
}

/// The container's environment variables that have a value of their own.
fn environment(container: &Value) -> Vec<(&str, &str)> {
    let variables = items(&container["env"]).iter();
    variables
        .filter_map(|variable| Some((variable["name"].as_str()?, variable["value"].as_str()?)))
        .collect()
}

/// Whether a selector's labels are all among these labels, or are set by `onepod route`.
fn selects(selector: &Value, labels: &Value) -> bool {
    let selector = selector.as_object().filter(|selector| !selector.is_empty());
    selector
        .unwrap()
        .iter()
        .all(|(name, value)| name == "opennebula-role" || &labels[name] == value)
}

/// The object with this name in a list such as `volumes`.
fn named<'a>(list: &'a Value, name: &str) -> &'a Value {
    let found = items(list).iter().find(|item| item["name"] == name);
    found.unwrap_or_else(|| panic!("no {name} in {list}"))
}

/// The files that a volume has from Secrets, each as `SECRET/KEY=FILE`; empty for other volumes.
fn secret_files(pod: &Value, name: &str) -> Vec<String> {
    let volume = named(&pod["volumes"], name);
    let projected = items(&volume["projected"]["sources"])
        .iter()
        .map(|source| &source["secret"]);
    let mut files = Vec::new();
    for secret in projected.chain([&volume["secret"]]) {
        let name = secret["name"]
            .as_str()
            .or(secret["secretName"].as_str())
            .unwrap_or_default();
        for item in items(&secret["items"]) {
            let key = item["key"].as_str().unwrap();
            let path = item["path"].as_str().unwrap();
            files.push(format!("{name}/{key}={path}"));
        }
    }
    files
}

/// A file of the repository.
fn text(path: impl AsRef<Path>) -> String {
    let path = helm::repository().join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn yaml(path: impl AsRef<Path>) -> Value {
    serde_saphyr::from_str(&text(path)).unwrap()
}
