//! The Kubernetes cluster of `make up` and of the scenarios: kind where a Docker engine answers, else the cluster of `cluster/`, which needs
//! neither Docker nor a registry.

pub(crate) mod conformance;
pub(crate) mod kind;
pub(crate) mod leftovers;
pub(crate) mod offline;

use std::path::PathBuf;

use anyhow::Result;

use crate::docker;
use crate::images::{self, Origin};
use crate::machine::{apt, requirements};
use crate::progress::Progress;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd};
use kind::Kind;
use offline::Cluster;

/// A running cluster that has the images.
#[derive(Debug)]
pub(crate) struct Access {
    pub(crate) kubeconfig: PathBuf,
    /// `ADDRESS:PORT` of the Ingress controller, as this machine reaches it.
    pub(crate) ingress: String,
    /// The command with which a person calls kubectl in the checkout.
    pub(crate) kubectl: String,
    pub(crate) root: PathBuf,
    pub(crate) helm: PathBuf,
    /// Whether the front-end's image differs from the one that was loaded before.
    pub(crate) image_is_new: bool,
    pub(crate) origin: Origin,
}

impl Access {
    pub(crate) fn helm<'a>(&self, args: impl IntoIterator<Item = &'a str>) -> Cmd {
        cmd(&self.helm).args(args).env("KUBECONFIG", &self.kubeconfig)
    }

    pub(crate) fn kubectl<'a>(&self, args: impl IntoIterator<Item = &'a str>) -> Cmd {
        let mut words = self.kubectl.split(' ');
        cmd(words.next().unwrap_or_default())
            .args(words)
            .args(args)
            .dir(&self.root)
    }
}

/// Starts the cluster of `make up` and loads the images.
pub(crate) fn start(repo: &Repo, progress: &mut Progress) -> Result<Access> {
    if docker::engine().is_ok() {
        progress.expect_steps(6);
        return Kind::new(repo).start(progress);
    }
    requirements::check(repo)?;
    progress.expect_steps(10);
    let images = offline::build_beside(repo, progress, |progress| {
        progress.step("packages of the system", || apt::install(repo, &[apt::CLUSTER]))?;
        images::build(repo, progress)
    })?;
    let cluster = Cluster::of_up(repo);
    progress.step("cluster", || cluster.up())?;
    let image_is_new = progress.step("images into the cluster", || cluster.load(&images))?;
    Ok(Access {
        kubeconfig: cluster.kubeconfig(),
        ingress: format!("{}:{}", cluster.node_ip(), kind::HTTP_PORT),
        kubectl: "cluster/cluster kubectl".to_owned(),
        root: repo.root.clone(),
        helm: offline::programs(repo)?.join("helm"),
        image_is_new,
        origin: images.origin,
    })
}
