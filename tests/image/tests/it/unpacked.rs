//! The unpacked image: its files, its release, and its configuration in Docker's form.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use serde_json::Value;

/// A release line of OpenNebula, for example 7.2.
pub(crate) type Line = (u32, u32);
/// The first line with gRPC and `OneForm`.
pub(crate) const GRPC_AND_ONEFORM: Line = (7, 2);
/// The first line with `OneKS`.
pub(crate) const ONEKS: Line = (7, 4);

#[derive(Debug)]
pub(crate) struct Unpacked {
    pub(crate) rootfs: PathBuf,
    pub(crate) release: String,
    pub(crate) config: Value,
}

impl Unpacked {
    /// The image that `TEST_IMAGE` names.
    pub(crate) fn from_environment() -> Result<Self> {
        let rootfs = support::image::from_environment()?;
        // The release, and a suffix such as `-real` unless the packages are simulated.
        let name = rootfs.file_name().unwrap_or_default().to_string_lossy();
        let release = name.split('-').next().unwrap_or_default().to_owned();
        let config = rootfs.with_file_name(format!("{name}.json"));
        let config = fs::read_to_string(&config).with_context(|| config.display().to_string())?;
        Ok(Self {
            config: serde_json::from_str(&config).context("the image's configuration")?,
            release,
            rootfs,
        })
    }

    pub(crate) fn line(&self) -> Result<Line> {
        line(&self.release)
    }
}

pub(crate) fn line(release: &str) -> Result<Line> {
    let mut numbers = release.split('.').map(str::parse);
    match (numbers.next(), numbers.next()) {
        (Some(Ok(major)), Some(Ok(minor))) => Ok((major, minor)),
        _ => anyhow::bail!("{release} is not a release of OpenNebula"),
    }
}

/// The words of a list in the configuration, where null means none.
pub(crate) fn words(list: &Value) -> Vec<String> {
    list.as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .map(str::to_owned)
        .collect()
}

/// What a container runs.
pub(crate) fn command(config: &Value) -> Vec<String> {
    [words(&config["Entrypoint"]), words(&config["Cmd"])].concat()
}

pub(crate) fn environment(config: &Value) -> BTreeMap<String, String> {
    let pairs = words(&config["Env"]).into_iter();
    pairs
        .map(|pair| {
            let (name, value) = pair.split_once('=').unwrap_or((&pair, ""));
            (name.to_owned(), value.to_owned())
        })
        .collect()
}

/// Exposed ports with their protocol, for example `2633/tcp`.
pub(crate) fn exposed_ports(config: &Value) -> impl Iterator<Item = &str> {
    config["ExposedPorts"]
        .as_object()
        .into_iter()
        .flat_map(|ports| ports.keys())
        .map(String::as_str)
}

/// The health check as a command; empty if there is none.
pub(crate) fn healthcheck(config: &Value) -> Vec<String> {
    let test = words(&config["Healthcheck"]["Test"]);
    match test.split_first() {
        Some((kind, command)) if kind == "CMD" => command.to_vec(),
        Some((kind, command)) if kind == "CMD-SHELL" => {
            [&["/bin/sh".to_owned(), "-c".to_owned()][..], command].concat()
        }
        _ => Vec::new(),
    }
}

#[test]
fn reads_what_docker_writes() {
    let config = serde_json::json!({
        "ExposedPorts": {"4124/udp": {}, "2616/tcp": {}}, "Healthcheck": {"Test": ["CMD-SHELL", "a b"]},
        "Entrypoint": ["/x"], "Cmd": ["run"], "Env": ["PATH=/bin", "A=b=c"], "Labels": null,
    });
    assert_eq!(
        exposed_ports(&config).collect::<Vec<_>>(),
        ["2616/tcp", "4124/udp"]
    );
    assert_eq!(healthcheck(&config), ["/bin/sh", "-c", "a b"]);
    assert_eq!(command(&config), ["/x", "run"]);
    assert_eq!(environment(&config)["A"], "b=c");
    assert!(healthcheck(&serde_json::json!({"Healthcheck": {"Test": ["NONE"]}})).is_empty());
    assert_eq!((line("7.2.10.1").unwrap(), line("x").is_err()), ((7, 2), true));
}
