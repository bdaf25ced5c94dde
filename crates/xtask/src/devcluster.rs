//! The Kubernetes cluster of `make up` and of the scenarios: kind where a Docker engine answers, else the cluster of `cluster/`, which needs
//! neither Docker nor a registry.

pub(crate) mod conformance;
pub(crate) mod kind;
pub(crate) mod leftovers;
pub(crate) mod offline;

use std::path::PathBuf;

use anyhow::{Context as _, Result};

use crate::docker;
use crate::images::{self, Origin};
use crate::machine::{apt, requirements};
use crate::progress::{self, Progress};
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
    pub(crate) kubectl: Kubectl,
    pub(crate) helm: PathBuf,
    /// The tag of the front-end's image in the cluster.
    pub(crate) tag: String,
    pub(crate) origin: Origin,
}

/// The kubectl that comes with a cluster, so that the machine needs none.
#[derive(Debug)]
pub(crate) enum Kubectl {
    /// In the container of a kind node, which has this name. kind sets `KUBECONFIG` there.
    InNode(String),
    /// That of `cluster/cluster` in this checkout.
    OfCheckout(PathBuf),
}

impl Kubectl {
    pub(crate) fn call<'a>(&self, args: impl IntoIterator<Item = &'a str>) -> Cmd {
        let kubectl = match self {
            Self::InNode(node) => cmd("docker").args(["exec", "--interactive", node]),
            Self::OfCheckout(root) => cmd(root.join("cluster/cluster")),
        };
        kubectl.arg("kubectl").args(args)
    }

    /// The command for a person in the checkout. It has no `--interactive`, which would swallow the next pasted line.
    pub(crate) fn shown(&self) -> String {
        match self {
            Self::InNode(node) => format!("docker exec {node} kubectl"),
            Self::OfCheckout(_) => "cluster/cluster kubectl".to_owned(),
        }
    }
}

/// The cluster of `make up`.
#[derive(Debug)]
pub(crate) enum DevCluster {
    Kind(Kind),
    Offline(Cluster),
}

impl DevCluster {
    /// A checkout stays with the cluster that has its data, whether Docker has been started or stopped since.
    pub(crate) fn choose(repo: &Repo) -> Result<Self> {
        let kind = Kind::new(repo);
        let offline = Cluster::of_up(repo);
        if kind.has_state() {
            kind.require_engine()?;
            return Ok(Self::Kind(kind));
        }
        if offline.state.exists() {
            requirements::check(repo)?;
            return Ok(Self::Offline(offline));
        }
        let Err(error) = docker::engine() else {
            kind.adopt()?;
            return Ok(Self::Kind(kind));
        };
        requirements::check(repo)
            .with_context(|| format!("{error}.\nThe cluster without Docker cannot start either"))?;
        progress::aside(&format!(
            "{error}.\nUsing the cluster of cluster/README.md instead of kind."
        ));
        Ok(Self::Offline(offline))
    }

    /// Its kubectl, unless it is known not to run.
    pub(crate) fn kubectl(&self, repo: &Repo) -> Option<Kubectl> {
        match self {
            Self::Kind(kind) => kind.has_state().then(|| kind.kubectl()),
            Self::Offline(cluster) => {
                let is_running = cluster.script(["status"]).succeeds();
                is_running.then(|| Kubectl::OfCheckout(repo.root.clone()))
            }
        }
    }

    /// Where a build would get its packages now.
    pub(crate) fn origin(&self, repo: &Repo) -> Origin {
        match self {
            Self::Kind(_) => Origin::for_published_base(repo),
            Self::Offline(_) => Origin::choose(repo),
        }
    }

    /// Builds the images, starts the cluster and loads them. Running pods keep their images.
    pub(crate) fn start(&self, repo: &Repo, progress: &mut Progress) -> Result<Access> {
        let cluster = match self {
            Self::Kind(kind) => {
                progress.expect_steps(7);
                return kind.start(progress);
            }
            Self::Offline(cluster) => cluster,
        };
        progress.expect_steps(11);
        let mut images = offline::build_beside(repo, progress, |progress| {
            progress.step("packages of the system", || apt::install(repo, &[apt::CLUSTER]))?;
            images::build(repo, progress)
        })?;
        let tag = tag_of_content(repo, &images.front_end.number);
        images.front_end.name = format!("{}:{tag}", images::repository(&repo.root)?);
        progress.step("cluster", || cluster.up())?;
        progress.step("images into the cluster", || cluster.load(&images))?;
        Ok(Access {
            kubeconfig: cluster.kubeconfig(),
            ingress: format!("{}:{}", cluster.node_ip(), kind::HTTP_PORT),
            kubectl: Kubectl::OfCheckout(repo.root.clone()),
            helm: offline::programs(repo)?.join("helm"),
            tag,
            origin: images.origin,
        })
    }
}

/// With a tag that follows the image's content, Kubernetes replaces the pod exactly when it runs another image, and the chart's checks before
/// an upgrade run in the new image. The chart reads the release from the start of the tag.
fn tag_of_content(repo: &Repo, digest: &str) -> String {
    format!("{}-{digest}", repo.release)
}
