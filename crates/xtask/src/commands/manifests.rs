//! `manifests`: renders the chart with each file of values in `ci/`, and validates the manifests against the schemas of several releases
//! of Kubernetes.

use std::fs;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, Result, bail};
use clap::Args;

use crate::devcluster::kind::NODES;
use crate::files;
use crate::progress::{Counts, Progress};
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools::{HELM, KUBECONFORM};

const CUSTOM_RESOURCES: &str = "https://raw.githubusercontent.com/datreeio/CRDs-catalog/main/{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json";
const CHART: &str = "charts/opennebula";

#[derive(Debug, Args)]
pub(crate) struct Manifests {
    /// Releases of Kubernetes, or `all` that the scenarios can run on
    #[arg(long, value_name = "X.Y", value_delimiter = ',', default_value = "all")]
    kubernetes: Vec<String>,
    /// Locations of schemas, in kubeconform's syntax; by default its own and those of custom resources
    #[arg(long, value_name = "LOCATION")]
    schemas: Vec<String>,
}

impl Manifests {
    pub(crate) fn run(&self, repo: &Repo) -> Result<ExitCode> {
        let mut progress = Progress::start();
        for tool in [HELM, KUBECONFORM] {
            progress.step(tool.name, || tool.install(repo))?;
        }
        let values = values(repo)?;
        let all = NODES.map(|(release, _)| release.to_owned());
        let releases = if self.kubernetes == ["all"] {
            &all[..]
        } else {
            &self.kubernetes
        };
        for kubernetes in releases {
            for file in &values {
                let named = file.as_ref().map_or("default values", |(name, _)| name);
                progress.test(&format!("Kubernetes {kubernetes}, {named}"), || {
                    self.validate(repo, kubernetes, file.as_ref().map(|(_, path)| path))
                });
            }
        }
        Ok(progress.finish())
    }

    fn validate(&self, repo: &Repo, kubernetes: &str, values: Option<&PathBuf>) -> Result<Counts> {
        let release = format!("{kubernetes}.0");
        let mut template = cmd(HELM.path(repo))
            .args(["template", "opennebula", CHART, "--kube-version", &release])
            .dir(&repo.root);
        if let Some(values) = values {
            template = template.arg("--values").arg(values);
        }
        let rendered = repo.logs().join("manifests.yaml");
        files::write(&rendered, template.read()?)?;
        let schemas = if self.schemas.is_empty() {
            vec!["default".to_owned(), CUSTOM_RESOURCES.to_owned()]
        } else {
            self.schemas.clone()
        };
        cmd(KUBECONFORM.path(repo))
            .args(["-strict", "-summary", "-kubernetes-version", &release])
            .args(schemas.iter().flat_map(|place| ["-schema-location", place]))
            .arg(&rendered)
            .run(&repo.logs().join("kubeconform.log"))?;
        Ok(Counts::PASSED)
    }
}

/// `None` for the default values, then each file in `ci/`.
fn values(repo: &Repo) -> Result<Vec<Option<(String, PathBuf)>>> {
    let folder = repo.root.join(CHART).join("ci");
    let mut files = vec![None];
    if !folder.exists() {
        return Ok(files);
    }
    let mut named: Vec<(String, PathBuf)> = fs::read_dir(&folder)
        .with_context(|| folder.display().to_string())?
        .flatten()
        .map(|entry| (entry.file_name().to_string_lossy().into_owned(), entry.path()))
        .filter(|(_, path)| path.extension().is_some_and(|end| end == "yaml"))
        .collect();
    named.sort();
    if named.is_empty() {
        bail!("{} must have files of values (*.yaml)", folder.display());
    }
    files.extend(named.into_iter().map(Some));
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The files of values when `ci/` has these files.
    fn found(files: &[&str]) -> Result<Vec<String>> {
        let dir = tempfile::tempdir()?;
        let folder = dir.path().join(CHART).join("ci");
        for file in files {
            fs::create_dir_all(&folder)?;
            fs::write(folder.join(file), "")?;
        }
        let repo = Repo {
            root: dir.path().to_owned(),
            state: dir.path().join("state"),
            cache: dir.path().join("cache"),
            ..Repo::find()?
        };
        let name = |file: Option<(String, PathBuf)>| file.map_or("none".to_owned(), |(name, _)| name);
        Ok(values(&repo)?.into_iter().map(name).collect())
    }

    #[test]
    fn default_values_come_first() {
        assert_eq!(found(&[]).unwrap(), ["none"]);
        assert_eq!(
            found(&["b.yaml", "README.md", "a.yaml"]).unwrap(),
            ["none", "a.yaml", "b.yaml"]
        );
    }

    #[test]
    fn rejects_a_folder_without_values() {
        let error = found(&["a.yml"]).unwrap_err().to_string();
        assert!(error.contains("must have files of values (*.yaml)"), "{error}");
    }
}
