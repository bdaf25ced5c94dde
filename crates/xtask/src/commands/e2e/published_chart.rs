//! Installs the chart as users do: packaged, pushed to a registry on this machine, and installed from there. The scenarios test
//! what it does then.

use std::path::Path;

use anyhow::{Result, ensure};

use crate::registry::LocalRegistry;
use crate::release::chart::package::{package, push};
use crate::release::destination::RawDestination;
use crate::repo::Repo;
use crate::sh::cmd;
use crate::tools::HELM;

const NAMESPACE: &str = "published-chart";

pub(super) fn check(repo: &Repo, kubeconfig: &Path) -> Result<()> {
    let log = |what: &str| repo.log(&format!("published-chart-{what}"));
    let folder = tempfile::tempdir()?;
    let out = folder.path().join("dist");
    let helm = HELM.path(repo);
    package(
        &RawDestination::default().resolve()?,
        &repo.root,
        &helm,
        &out,
        None,
    )?;
    let registry = LocalRegistry::start(repo, &folder.path().join("registry"))?;
    let charts = format!("oci://{}/charts", registry.address);
    let pushed = push(repo, &helm, &out, &charts)?;
    let again = push(repo, &helm, &out, &charts)?;
    ensure!(
        pushed == again,
        "an existing version was pushed again: {pushed}, {again}"
    );
    let run = |what: &str, more: &[&str]| {
        cmd(&helm)
            .args([what, "opennebula", "--namespace", NAMESPACE])
            .args(more)
            .env("KUBECONFIG", kubeconfig)
            // Helm must not read the user's repositories and credentials.
            .env("HELM_CONFIG_HOME", folder.path())
            .env("HELM_CACHE_HOME", folder.path())
            .env("HELM_DATA_HOME", folder.path())
            .env("NO_PROXY", "127.0.0.1")
            .run(&log(what))
    };
    let chart = format!("oci://{pushed}");
    run(
        "install",
        &[
            &chart,
            "--plain-http",
            // The package names no build, and the image is on the nodes.
            "--set=image.pullPolicy=Never",
            "--create-namespace",
            "--wait",
            "--timeout",
            "5m",
        ],
    )?;
    run("test", &[])?;
    run("uninstall", &["--wait"])
}
