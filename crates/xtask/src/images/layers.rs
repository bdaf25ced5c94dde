//! Reads the layers of an image, and their sizes, from a folder in the OCI layout.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use serde_json::Value;

use crate::files;
use crate::sh::cmd;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Layer {
    /// The digest of the uncompressed archive: equal files have equal digests.
    pub(crate) digest: String,
    /// A short description of the instruction that made it.
    pub(crate) made_by: String,
    /// In bytes, as in a registry.
    pub(crate) compressed: u64,
    /// In bytes.
    pub(crate) unpacked: u64,
}

/// The layers of the only image in the folder, the base's first.
pub(super) fn read(folder: &Path) -> Result<Vec<Layer>> {
    let json = |path: PathBuf| -> Result<Value> {
        serde_json::from_str(&files::read(&path)?).with_context(|| path.display().to_string())
    };
    let blob = |digest: &Value| -> Result<PathBuf> {
        let digest = digest.as_str().context("a blob has no digest")?;
        Ok(folder.join("blobs").join(digest.replace(':', "/")))
    };
    let index = json(folder.join("index.json"))?;
    let manifest = json(blob(&index["manifests"][0]["digest"])?)?;
    let configuration = json(blob(&manifest["config"]["digest"])?)?;
    let stored = array(&manifest["layers"])?;
    let digests = array(&configuration["rootfs"]["diff_ids"])?;
    let made_by = instructions(&configuration["history"]);
    if stored.len() != digests.len() {
        bail!(
            "the image has {} layers and {} digests",
            stored.len(),
            digests.len()
        );
    }
    stored
        .iter()
        .zip(digests)
        .enumerate()
        .map(|(number, (layer, digest))| {
            Ok(Layer {
                digest: digest.as_str().unwrap_or_default().to_owned(),
                made_by: made_by.get(number).cloned().unwrap_or_default(),
                compressed: layer["size"].as_u64().context("a layer has no size")?,
                unpacked: unpacked(&blob(&layer["digest"])?)?,
            })
        })
        .collect()
}

fn array(value: &Value) -> Result<&Vec<Value>> {
    value.as_array().context("the image has no layers")
}

fn unpacked(archive: &Path) -> Result<u64> {
    cmd("sh")
        .args(["-c", "gzip --decompress --stdout \"$1\" | wc -c", "sh"])
        .arg(archive)
        .read()?
        .trim()
        .parse()
        .with_context(|| archive.display().to_string())
}

/// Descriptions of the instructions that made layers, in order. The first one made the base.
fn instructions(history: &Value) -> Vec<String> {
    let all = history.as_array().map_or_default(Vec::as_slice);
    all.iter()
        .filter(|entry| entry["empty_layer"] != true)
        .enumerate()
        .map(|(number, entry)| match entry["created_by"].as_str() {
            _ if number == 0 => "the base".to_owned(),
            Some(text) => describe(text),
            None => String::new(),
        })
        .collect()
}

fn describe(instruction: &str) -> String {
    const KNOWN: [(&str, &str); 5] = [
        ("compile_bytecode.rb", "the cache of Ruby's bytecode"),
        ("--image", "`onepod check --image`, which writes nothing"),
        ("install.sh", "packages (`image/install.sh`)"),
        ("services.toml", "`services.toml`"),
        ("/usr/local/bin/onepod", "`onepod`"),
    ];
    let known = KNOWN.iter().find(|(word, _)| instruction.contains(word));
    known.map_or_else(
        // A pipe would end the cell of the table.
        || {
            instruction
                .chars()
                .filter(|&letter| letter != '|')
                .take(60)
                .collect()
        },
        |(_, name)| (*name).to_owned(),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn skips_instructions_without_a_layer() {
        let history = json!([
            {"created_by": "ADD rootfs.tar"},
            {"created_by": "ARG x", "empty_layer": true},
            {"created_by": "|1 /bin/sh -c bash /mnt/install.sh"},
            {"created_by": "COPY a b"},
        ]);
        assert_eq!(
            instructions(&history),
            ["the base", "packages (`image/install.sh`)", "COPY a b"]
        );
    }
}
