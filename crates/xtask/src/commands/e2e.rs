//! `e2e`: runs the scenarios on their own cluster, offline or kind, and removes it afterwards; or on an existing one. The cluster of `up` can run
//! beside it.

mod offline_cluster;
mod published_chart;
mod scenarios;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, Result, bail};
use clap::{Args, ValueEnum};

use crate::commands::packages::Packages;
use crate::devcluster::kind::{self, Content, Kind, NODES};
use crate::devcluster::offline;
use crate::docker;
use crate::images::{self, Origin};
use crate::lock::Lock;
use crate::machine::{apt, requirements};
use crate::progress::{self, Progress};
use crate::repo::Repo;
use crate::vendor::VENDOR;
use crate::versions::{Line, Versions};
pub(crate) use offline_cluster::OfflineCluster;
pub(crate) use scenarios::Selection;
use scenarios::Target;

#[derive(Debug, Args)]
pub(crate) struct E2e {
    /// The kind of cluster
    #[arg(long, value_enum, default_value = "offline")]
    on: On,
    #[command(flatten)]
    repository: Packages,
    /// The release line, such as 7.2; by default that of versions.json or of the repository
    #[arg(long, value_name = "X.Y", conflicts_with = "repository")]
    line: Option<Line>,
    /// On kind: the release of Kubernetes
    #[arg(long, value_name = "X.Y")]
    kubernetes: Option<String>,
    /// On kind: use this published image instead of building one
    #[arg(long, value_name = "NAME@DIGEST", conflicts_with = "repository")]
    image: Option<String>,
    /// The packages to build the image with
    #[arg(long, value_enum, default_value = "any", conflicts_with = "repository")]
    packages: Which,
    /// Use this cluster, whose nodes must have the images, instead of creating one
    #[arg(long, value_name = "FILE", conflicts_with_all = ["on", "line", "kubernetes", "image", "packages", "prepare_hypervisors"])]
    kubeconfig: Option<PathBuf>,
    /// Only prepare the test hosts, and print their folder
    #[arg(long, conflicts_with = "on")]
    prepare_hypervisors: bool,
    #[command(flatten)]
    selection: Selection,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum On {
    /// The cluster of this repository, which needs no Docker
    Offline,
    /// kind, which needs a Docker engine
    Kind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Which {
    /// The vendor's if they can be reached, else the simulated ones
    Any,
    /// Only the vendor's
    Vendor,
}

impl E2e {
    pub(crate) fn run(&self, repo: &Repo) -> Result<ExitCode> {
        let repo = &self.repository.of(&self.of_line(repo)?)?;
        let mut progress = Progress::start();
        if let Some(kubeconfig) = &self.kubeconfig {
            let target = Target {
                kubeconfig: (kubeconfig.canonicalize())
                    .with_context(|| format!("--kubeconfig {}", kubeconfig.display()))?,
                ..Target::default()
            };
            scenarios::run(repo, &target, &self.selection, &mut progress);
            return Ok(progress.finish());
        }
        match self.on {
            On::Offline => {
                self.reject_kind_only_flags()?;
                requirements::check(repo)?;
                progress.step("packages of the system", || apt::install_for_system_tests(repo))?;
                if self.prepare_hypervisors {
                    progress::say(
                        &images::hypervisors(repo, &Origin::choose(repo))?
                            .display()
                            .to_string(),
                    );
                    return Ok(ExitCode::SUCCESS);
                }
                let images =
                    offline::build_beside(repo, &mut progress, |progress| images::build(repo, progress))?;
                if self.packages == Which::Vendor && images.origin == Origin::Simulated {
                    bail!("--packages vendor: cannot reach {VENDOR}");
                }
                OfflineCluster::start(repo, &images, &self.selection, &mut progress).test(&mut progress);
            }
            On::Kind => self.on_kind(repo, &mut progress)?,
        }
        Ok(progress.finish())
    }

    fn of_line(&self, repo: &Repo) -> Result<Repo> {
        let Some(wanted) = self.line else {
            return Ok(repo.clone());
        };
        let versions = Versions::read(&repo.versions())?;
        Ok(repo.of_release(&versions.line(wanted)?.version.to_string()))
    }

    fn reject_kind_only_flags(&self) -> Result<()> {
        let given = [
            (self.kubernetes.is_some(), "--kubernetes"),
            (self.image.is_some(), "--image"),
        ];
        match given.iter().find(|(given, _)| *given) {
            Some((_, name)) => bail!("{name} needs `--on kind`"),
            None => Ok(()),
        }
    }

    /// Accepts an image only by its digest, because a tag can change between the steps.
    fn content(&self) -> Result<Content> {
        match (&self.image, self.packages) {
            (Some(image), _) if !image.contains("@sha256:") => {
                bail!("--image must be NAME@sha256:…, and is {image}")
            }
            (Some(image), _) => Ok(Content::Published(image.clone())),
            (None, Which::Any) => Ok(Content::Built),
            (None, Which::Vendor) => Ok(Content::BuiltFromVendor),
        }
    }

    fn node(&self) -> Result<Option<&'static str>> {
        let Some(wanted) = &self.kubernetes else {
            return Ok(None);
        };
        match NODES.iter().find(|node| node.release == wanted) {
            Some(node) => Ok(Some(node.image)),
            None => bail!(
                "--kubernetes must be one of {}, and is {wanted}",
                NODES.map(|node| node.release).join(", ")
            ),
        }
    }

    fn on_kind(&self, repo: &Repo, progress: &mut Progress) -> Result<()> {
        let kind = Kind::of_scenarios(repo, self.node()?, self.content()?);
        docker::engine().context("kind needs a Docker engine; `--on offline` does not")?;
        let _lock = Lock::take(repo, "scenarios")?;
        kind.delete()?; // left by an interrupted run
        match kind.start(progress) {
            Ok(cluster) => {
                let target = Target {
                    kubeconfig: cluster.kubeconfig,
                    missing_features: Some(kind::MISSING_FEATURES),
                    ..Target::default()
                };
                scenarios::run(repo, &target, &self.selection, progress);
            }
            Err(error) => progress.give_up(&error, "scenarios", "the cluster did not start"),
        }
        progress.step("cluster (kind) removed", || kind.delete())
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        e2e: E2e,
    }

    fn parse(words: &str) -> E2e {
        Line::parse_from(["e2e"].into_iter().chain(words.split_whitespace())).e2e
    }

    #[test]
    fn other_words_select_scenarios() {
        assert_eq!(parse("rollback --exact").selection.args, ["rollback", "--exact"]);
        let both = parse("--on kind --line 7.2 --from oci://x/y rollback");
        assert_eq!(
            (both.on, both.selection.args),
            (On::Kind, vec!["rollback".into()])
        );
        assert_eq!(both.selection.from.as_deref(), Some("oci://x/y"));
    }

    #[test]
    fn requires_the_digest_of_an_image() {
        let error = parse("--on kind --image docker.io/a/b:7.0.0")
            .content()
            .unwrap_err();
        assert!(error.to_string().contains("must be NAME@sha256"), "{error}");
        let found = parse("--on kind --image docker.io/a/b@sha256:abc")
            .content()
            .unwrap();
        assert_eq!(found, Content::Published("docker.io/a/b@sha256:abc".to_owned()));
    }

    #[test]
    fn rejects_kubernetes_without_a_node_image() {
        let error = parse("--on kind --kubernetes 1.12")
            .node()
            .unwrap_err()
            .to_string();
        assert!(error.ends_with("is 1.12"), "{error}");
        assert!(error.contains(NODES[0].release), "{error}");
        assert_eq!(parse("--kubernetes 1.35").node().unwrap(), Some(NODES[2].image));
    }

    #[test]
    fn rejects_flags_of_kind_without_it() {
        for words in ["--kubernetes 1.35", "--image a@sha256:b"] {
            let error = parse(words).reject_kind_only_flags().unwrap_err().to_string();
            assert!(error.contains("--on kind"), "{words}: {error}");
        }
        assert!(parse("--line 7.2").reject_kind_only_flags().is_ok());
    }
}
