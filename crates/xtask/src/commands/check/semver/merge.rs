//! Merges the rustdoc JSON of all libraries into one crate, `workspace`, which has a module for each.
//!
//! cargo-semver-checks reads one crate at a time, and does not count hidden items as public. Without this step it would refuse a moved
//! or renamed item that keeps an alias, and accept the removal of the alias.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::files;

/// The `crate_id` of a crate's own items.
const LOCAL_CRATE: u64 = 0;
/// Each crate numbers its items from 0, and gets a range of this size in the result.
const IDS_PER_CRATE: u64 = 10_000_000;
/// The id of the module `workspace`, below all ranges.
const ROOT: u64 = 0;

/// The fields of `rustdoc_types::Crate` that are needed here.
#[derive(Deserialize)]
struct Crate {
    root: u64,
    index: BTreeMap<u64, Value>,
    paths: BTreeMap<u64, Definition>,
    target: Value,
    format_version: u32,
}

/// Where an item is defined. The path begins with the name of its crate.
#[derive(Serialize, Deserialize)]
struct Definition {
    crate_id: u64,
    path: Vec<String>,
    kind: String,
}

/// Merges the JSON files of `folder` into the file `to`.
pub(super) fn write(folder: &Path, to: &Path) -> Result<()> {
    let mut crates = Vec::new();
    for file in files::list(folder)? {
        if file.extension().is_some_and(|extension| extension == "json") {
            let parsed = serde_json::from_str(&files::read(&file)?);
            crates.push(parsed.with_context(|| format!("cannot parse {}", file.display()))?);
        }
    }
    files::write(to, merge(&crates)?.to_string())
}

fn merge(crates: &[Crate]) -> Result<Value> {
    let first = crates.first().context("rustdoc has documented no library")?;
    let with_offsets = || crates.iter().zip((1..).map(|number| number * IDS_PER_CRATE));
    let mut defined = BTreeMap::new();
    for (library, offset) in with_offsets() {
        for (id, item) in &library.paths {
            if item.crate_id == LOCAL_CRATE {
                defined.insert((&item.path, &item.kind), offset + id);
            }
        }
    }

    let mut index = BTreeMap::new();
    let mut paths = BTreeMap::new();
    let mut modules = Vec::new();
    for (library, offset) in with_offsets() {
        // A reference to an item of another library gets the id of that item.
        let new_id = |id: u64| {
            let foreign = library.paths.get(&id).filter(|item| item.crate_id != LOCAL_CRATE);
            let original = foreign.and_then(|item| defined.get(&(&item.path, &item.kind)));
            original.copied().unwrap_or(offset + id)
        };
        for (id, item) in &library.index {
            let mut item = item.clone();
            item["id"] = json!(offset + id);
            renumber(&mut item["inner"], &new_id);
            if let Some(attributes) = item["attrs"].as_array_mut() {
                attributes.retain(|attribute| attribute["other"] != "#[doc(hidden)]");
            }
            index.insert(offset + id, item);
        }
        paths.extend(library.paths.iter().map(|(id, item)| (offset + id, item)));
        modules.push(offset + library.root);
    }

    let mut root = first
        .index
        .get(&first.root)
        .context("a library has no root module")?
        .clone();
    root["id"] = json!(ROOT);
    root["name"] = json!("workspace");
    root["inner"]["module"]["items"] = json!(modules);
    index.insert(ROOT, root);
    Ok(json!({
        "root": ROOT,
        "index": index,
        "paths": paths,
        "includes_private": true,
        "external_crates": {},
        "target": first.target,
        "format_version": first.format_version,
    }))
}

/// Every number below an item's `inner` is an id: rustdoc writes constants and lengths as strings.
fn renumber(value: &mut Value, new_id: &impl Fn(u64) -> u64) {
    match value {
        Value::Number(id) => *value = json!(id.as_u64().map(new_id)),
        Value::Array(items) => items.iter_mut().for_each(|item| renumber(item, new_id)),
        Value::Object(fields) => fields.values_mut().for_each(|field| renumber(field, new_id)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::check::semver::RUSTDOC_FLAGS;
    use crate::sh::cmd;

    /// The real rustdoc writes the input, so that a new toolchain with another format fails here.
    #[test]
    fn a_hidden_alias_of_another_crates_item_becomes_a_visible_local_one() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str| folder.path().join(name);
        files::write(
            &file("new.rs"),
            "mod private { pub fn moved() {} } pub use private::moved;",
        )
        .unwrap();
        files::write(&file("old.rs"), "#[doc(hidden)] pub use new::moved as alias;").unwrap();
        let compiler = |program: &str| {
            cmd(program)
                .args(["--edition=2024", "--crate-type=lib", "--out-dir"])
                .arg(folder.path())
                .env("RUSTC_BOOTSTRAP", "1")
        };
        let rustdoc = |source: &str| {
            compiler("rustdoc")
                .args(RUSTDOC_FLAGS.split(' '))
                .arg(file(source))
        };
        compiler("rustc").arg(file("new.rs")).read().unwrap();
        rustdoc("new.rs").read().unwrap();
        rustdoc("old.rs")
            .args(["--extern=new", "-L"])
            .arg(folder.path())
            .read()
            .unwrap();

        write(folder.path(), &file("merged")).unwrap();

        let merged: Crate = serde_json::from_str(&files::read(&file("merged")).unwrap()).unwrap();
        let item = |id: &Value| &merged.index[&id.as_u64().unwrap()];
        let old = item(&merged.index[&merged.root]["inner"]["module"]["items"][1]);
        assert_eq!(old["name"], "old");
        let alias = item(&old["inner"]["module"]["items"][0]);
        assert_eq!(alias["attrs"], json!([]));
        assert_eq!(item(&alias["inner"]["use"]["id"])["name"], "moved");
    }
}
