//! The parts of the front-end's image that come from this workspace, and the image's name in the chart.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use serde_json::Value;

use crate::files;
use crate::repo::{Profile, Repo};
use crate::sh::cmd;
use crate::tools::CARGO_AUDITABLE;

/// Compiles onepod, and returns the path of the binary.
pub(crate) fn onepod(repo: &Repo) -> Result<PathBuf> {
    if repo.profile == Profile::Development {
        return stripped(repo, "onepod");
    }
    let build = cmd(CARGO_AUDITABLE.install(repo)?).args(["auditable", "build", "--locked"]);
    repo.run(
        "compile-onepod",
        build.args(["--profile=image", "--package=onepod"]),
    )?;
    Ok(repo.target().join("image/onepod"))
}

/// Compiles the simulator, which also makes the simulated packages, and returns the path of the binary.
pub(crate) fn simulator(repo: &Repo) -> Result<PathBuf> {
    stripped(repo, "onesim")
}

/// Compiles a program of the workspace without optimization, and returns its path.
pub(crate) fn program(repo: &Repo, name: &str) -> Result<PathBuf> {
    // With --workspace and --examples, cargo selects the same features as for the tests, and shares their dependencies.
    let build = cmd("cargo").args(["build", "--locked", "--workspace", "--examples", "--bin", name]);
    repo.run(&format!("compile-{name}"), build)?;
    Ok(repo.target().join("debug").join(name))
}

/// The same without what depends on the path of the checkout, so that another checkout finds the image in the cache.
fn stripped(repo: &Repo, name: &str) -> Result<PathBuf> {
    let compiled = program(repo, name)?;
    let stripped = repo.state.join("stripped").join(name);
    fs::create_dir_all(repo.state.join("stripped"))?;
    cmd("strip")
        .args(["--remove-section=.note.gnu.build-id", "-o"])
        .args([&stripped, &compiled])
        .read()?;
    Ok(stripped)
}

/// The image that the chart uses by default.
pub(crate) fn name(root: &Path) -> Result<String> {
    let chart = root.join("charts/opennebula");
    image_name(
        &files::read(&chart.join("values.yaml"))?,
        &files::read(&chart.join("Chart.yaml"))?,
    )
}

/// The same without the tag.
pub(crate) fn repository(root: &Path) -> Result<String> {
    let name = name(root)?;
    Ok(name
        .rsplit_once(':')
        .map_or(name.clone(), |(name, _)| name.to_owned()))
}

/// `registry/repository:appVersion`.
fn image_name(values: &str, chart: &str) -> Result<String> {
    let values: Value = serde_saphyr::from_str(values).context("values.yaml")?;
    let chart: Value = serde_saphyr::from_str(chart).context("Chart.yaml")?;
    let image = &values["image"];
    match [&image["registry"], &image["repository"], &chart["appVersion"]].map(Value::as_str) {
        [Some(registry), Some(repository), Some(version)] => Ok(format!("{registry}/{repository}:{version}")),
        _ => bail!("the chart must have image.registry, image.repository and appVersion"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_image_of_the_chart() {
        let values = "global:\n  registry: no\nimage:\n  registry: docker.io\n  repository: a/b\n  tag: \"\"\nother:\n  x: y\n";
        assert_eq!(
            image_name(values, "name: x\nappVersion: \"7.0.0\"\n").unwrap(),
            "docker.io/a/b:7.0.0"
        );
    }
}
