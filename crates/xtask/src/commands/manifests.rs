//! `manifests`: renders the chart with each file of values in `ci/`, and validates the manifests against the schemas of several releases
//! of Kubernetes.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Result, ensure};
use clap::Args;

use crate::devcluster::kind::NODES;
use crate::files;
use crate::progress::Progress;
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
        let values = values(&repo.root.join(CHART).join("ci"))?;
        let all = NODES.map(|node| node.release.to_owned());
        let releases = if self.kubernetes == ["all"] {
            &all[..]
        } else {
            &self.kubernetes
        };
        for kubernetes in releases {
            for file in &values {
                let named = file.as_deref().map_or("default values".to_owned(), files::name);
                progress.check(&format!("Kubernetes {kubernetes}, {named}"), || {
                    self.validate(repo, kubernetes, file.as_deref())
                });
            }
        }
        Ok(progress.finish())
    }

    fn validate(&self, repo: &Repo, kubernetes: &str, values: Option<&Path>) -> Result<()> {
        let release = format!("{kubernetes}.0");
        let mut template = cmd(HELM.path(repo))
            .args(["template", "opennebula", CHART, "--kube-version", &release])
            .arg("--set=image.repository=example/opennebula")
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
            .run(&repo.log("kubeconform"))
    }
}

/// `None` for the default values, then each file in the chart's folder `ci/`.
fn values(folder: &Path) -> Result<Vec<Option<PathBuf>>> {
    let mut values = vec![None];
    if folder.exists() {
        let mut named = files::list(folder)?;
        named.retain(|path| path.extension().is_some_and(|end| end == "yaml"));
        ensure!(
            !named.is_empty(),
            "{} must have files of values (*.yaml)",
            folder.display()
        );
        values.extend(named.into_iter().map(Some));
    }
    Ok(values)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The files of values when `ci/` has these files.
    fn found(names: &[&str]) -> Result<Vec<String>> {
        let dir = tempfile::tempdir()?;
        let folder = dir.path().join("ci");
        for name in names {
            files::write(&folder.join(name), "")?;
        }
        let name = |file: Option<PathBuf>| file.as_deref().map_or("none".to_owned(), files::name);
        Ok(values(&folder)?.into_iter().map(name).collect())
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
