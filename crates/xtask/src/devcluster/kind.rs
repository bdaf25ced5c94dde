//! A cluster of kind, for machines with a Docker engine. `docker build` makes the front-end's image, all others are published ones.
//!
//! As in the offline cluster, Traefik serves Ingresses and the Gateway API, from the same manifests and with the same resource
//! definitions. kind enforces NetworkPolicies itself. Its volumes cannot grow.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail};
use serde_json::json;

use super::{Access, Kubectl, offline, tag_of_content};
use crate::apt_repository::Repository;
use crate::digest::Inputs;
use crate::images::{Origin, Source, name};
use crate::progress::Progress;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd, self_signed};
use crate::tools::{HELM, KIND};
use crate::{docker, files};

pub(crate) struct Node {
    /// The release of Kubernetes, X.Y.
    pub(crate) release: &'static str,
    pub(crate) image: &'static str,
}

/// Releases of Kubernetes, the newest first, with the node images that the notes of kind 0.33.0 list.
pub(crate) const NODES: [Node; 4] = [
    Node {
        release: "1.37",
        image: "kindest/node:v1.37.0@sha256:a1ed56cfb0e7b93589bdf97c8cd566405a265939e3620fc4f5de89adff580ae5",
    },
    Node {
        release: "1.36",
        image: "kindest/node:v1.36.4@sha256:099e049362a1526b2db71494e1947aae99bd16290d7c895f2b7ea312e3cbfaed",
    },
    Node {
        release: "1.35",
        image: "kindest/node:v1.35.8@sha256:07b2536e30b803ed61d1677a79df6115f798ce64c80f9e22f6ed45afd09323c0",
    },
    Node {
        release: "1.34",
        image: "kindest/node:v1.34.11@sha256:44e222ee2132dab25ff87301682f89eb82c7880ea3a1bf543bfe9708fd08d67d",
    },
];
/// What the scenarios must do without on kind, in their words: its `StorageClass` has no allowVolumeExpansion.
pub(crate) const MISSING_FEATURES: &str = "volume-expansion";
/// The node ports for HTTP and HTTPS in cluster/ingress.yaml.
pub(crate) const HTTP_PORT: u16 = 30080;
const HTTPS_PORT: u16 = 30443;
/// The release in `cluster/cluster`.
const TRAEFIK: &str = "docker.io/library/traefik:v3.6.12";

/// A second tag with which the scenarios tell this checkout's image from the published one of the same release.
const E2E_TAG: &str = "e2e";

#[derive(Debug)]
pub(crate) struct Kind {
    repo: Repo,
    dir: PathBuf,
    name: &'static str,
    reach: Reach,
    /// The image of the node; kind's default without one.
    node: Option<&'static str>,
    content: Content,
    second_tag: Option<&'static str>,
}

/// How this machine reaches the node's ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reach {
    /// Through the same ports of 127.0.0.1, for people.
    Loopback,
    /// At the node's address in Docker's network, so that the cluster of the scenarios can run beside the other.
    Node,
}

/// The front-end's image in the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Content {
    /// Built here, with the vendor's packages if they can be reached, else with the simulated ones.
    Built,
    /// Built here with the vendor's packages; an error if they cannot be reached.
    BuiltFromVendor,
    /// A published image, by its digest.
    Published(String),
}

impl Kind {
    pub(crate) fn new(repo: &Repo) -> Self {
        Self {
            repo: repo.clone(),
            dir: repo.state.join("kind"),
            name: "opennebula",
            reach: Reach::Loopback,
            node: None,
            content: Content::Built,
            second_tag: None,
        }
    }

    pub(crate) fn of_scenarios(repo: &Repo, node: Option<&'static str>, content: Content) -> Self {
        Self {
            repo: repo.clone(),
            dir: repo.state.join("kind-e2e"),
            name: "opennebula-e2e",
            reach: Reach::Node,
            node,
            content,
            second_tag: Some(E2E_TAG),
        }
    }

    /// The pinned release of kind, because the node images belong to it.
    fn kind<'a>(&self, args: impl IntoIterator<Item = &'a str>) -> Result<Cmd> {
        Ok(cmd(KIND.install(&self.repo)?).args(args))
    }

    fn container(&self) -> String {
        format!("{}-control-plane", self.name)
    }

    pub(super) fn kubectl(&self) -> Kubectl {
        Kubectl::InNode(self.container())
    }

    fn log(&self, what: &str) -> PathBuf {
        self.repo.log(&format!("{}-{what}", files::name(&self.dir)))
    }

    /// Builds the image, starts the cluster and loads the image.
    pub(crate) fn start(&self, progress: &mut Progress) -> Result<Access> {
        let kubeconfig = self.dir.join("kubeconfig");
        let image = name(&self.repo.root)?;
        let origin = self.front_end(&image, progress)?;
        progress.step("cluster (kind)", || self.create_or_resume(&kubeconfig))?;
        let tag = progress.step("image into the cluster", || self.load(&image))?;
        let kubectl = self.kubectl();
        let address = self.address()?;
        progress.step("Ingress controller and Gateway", || {
            let apply = |objects: &str| {
                kubectl
                    .call(["apply", "--server-side", "--force-conflicts", "--filename", "-"])
                    .feed(objects, &self.log("ingress"))
            };
            apply(&offline::definitions(&self.repo)?)?;
            kubectl
                .call(["wait", "--for=condition=Established", "--timeout=60s"])
                .args(
                    ["gatewayclasses", "gateways"]
                        .map(|kind| format!("crd/{kind}.gateway.networking.k8s.io")),
                )
                .run(&self.log("definitions"))?;
            apply(&self.certificate()?)?;
            for file in ["cluster/gateway.yaml", "cluster/ingress.yaml"] {
                let objects = files::read(&self.repo.root.join(file))?;
                apply(&with_published_images(&objects, &address))?;
            }
            kubectl
                .call([
                    "-n",
                    "kube-system",
                    "rollout",
                    "status",
                    "--timeout=180s",
                    "deployment/traefik",
                ])
                .run(&self.log("ingress"))
        })?;
        Ok(Access {
            kubectl,
            kubeconfig,
            ingress: format!("{address}:{HTTP_PORT}"),
            helm: HELM.install(&self.repo)?,
            tag,
            origin,
        })
    }

    fn create_or_resume(&self, kubeconfig: &Path) -> Result<()> {
        // kind lists a cluster as soon as its container exists, and cannot continue to set it up.
        let unfinished = self.dir.join("unfinished");
        if unfinished.exists() {
            // Another checkout may have created the cluster again since.
            let claims = self
                .kubectl()
                .call(["get", "pvc", "--output=name", "--request-timeout=20s"]);
            if claims.read().unwrap_or_default().is_empty() {
                self.delete()?;
            }
        }
        if self.exists()? {
            self.resume()?;
            self.kind(["export", "kubeconfig", "--name", self.name, "--kubeconfig"])?
                .arg(kubeconfig)
                .run(&self.log("up"))?;
        } else {
            let config = self.dir.join("config.yaml");
            files::write(&config, configuration(self.reach))?;
            files::write(&unfinished, "")?;
            self.kind(["create", "cluster", "--wait", "120s", "--name", self.name])?
                .args(self.node.iter().flat_map(|node| ["--image", node]))
                .arg("--kubeconfig")
                .arg(kubeconfig)
                .arg("--config")
                .arg(config)
                .run(&self.log("up"))?;
        }
        if unfinished.exists() {
            fs::remove_file(&unfinished).with_context(|| unfinished.display().to_string())?;
        }
        Ok(())
    }

    /// The node's container can be stopped, as after a restart of Docker.
    fn resume(&self) -> Result<()> {
        cmd("docker")
            .args(["start", &self.container()])
            .run(&self.log("up"))?;
        let wait = "until kubectl get namespace default --request-timeout=5s; do sleep 1; done";
        cmd("docker")
            .args(["exec", &self.container(), "timeout", "180", "sh", "-c", wait])
            .run(&self.log("up"))
            .context("the cluster does not answer: restart Docker, or delete the cluster and its data with `make down`")
    }

    /// Copies the image into the node, and returns its tag there. Only the scenarios get it under the chart's default name too.
    fn load(&self, image: &str) -> Result<String> {
        let tag = match self.second_tag {
            Some(tag) => tag.to_owned(),
            None => tag_of_content(&self.repo, &content_digest(image)?),
        };
        let tagged = with_tag(image, &tag);
        let log = self.log("load");
        // kind compares ids, and would copy an unchanged image again. ctr lists only an image that is complete and unpacked.
        let present = cmd("docker")
            .args(["exec", &self.container(), "ctr", "--namespace=k8s.io"])
            .args(["images", "check", "--quiet", &format!("name=={tagged}")]);
        if self.second_tag.is_none() && present.read().is_ok_and(|name| name == tagged) {
            return Ok(tag);
        }
        cmd("docker").args(["tag", image, &tagged]).run(&log)?;
        let loaded = self
            .kind(["load", "docker-image", "--name", self.name, &tagged])?
            .args(self.second_tag.map(|_| image))
            .run(&log);
        // The tag would keep `docker image prune` from removing the image after the next build.
        let untagged = cmd("docker").args(["image", "rm", &tagged]).read();
        loaded.and(untagged).map(|_| tag)
    }

    fn address(&self) -> Result<String> {
        match self.reach {
            Reach::Loopback => Ok("127.0.0.1".to_owned()),
            Reach::Node => cmd("docker")
                .args([
                    "inspect",
                    "--format",
                    "{{.NetworkSettings.Networks.kind.IPAddress}}",
                ])
                .arg(self.container())
                .read(),
        }
    }

    /// The Secret for cluster/gateway.yaml, with a self-signed certificate.
    fn certificate(&self) -> Result<String> {
        let log = self.log("certificate");
        let [key, certificate] = self_signed(&self.dir, "gateway.test", "DNS:*.gateway.test", &log)?;
        let secret = json!({
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": "gateway", "namespace": "kube-system"},
            "type": "kubernetes.io/tls",
            "stringData": {"tls.crt": files::read(&certificate)?, "tls.key": files::read(&key)?},
        });
        Ok(secret.to_string())
    }

    /// Puts the front-end's image into the Docker engine under the name that the chart uses. Returns the origin of its
    /// packages.
    fn front_end(&self, image: &str, progress: &mut Progress) -> Result<Origin> {
        if let Content::Published(published) = &self.content {
            progress.step("front-end image (published)", || {
                cmd("docker").args(["pull", published]).run(&self.log("image"))?;
                cmd("docker")
                    .args(["tag", published, image])
                    .run(&self.log("image"))
            })?;
            let address = published.clone();
            let key = String::new();
            return Ok(Origin::Repository(Repository { address, key }));
        }
        let origin = Origin::for_published_base(&self.repo);
        if self.content == Content::BuiltFromVendor && origin == Origin::Simulated {
            bail!(
                "cannot reach the vendor's packages of {}: try again later, or without `--packages vendor`",
                self.repo.release
            );
        }
        let source = progress.step("OpenNebula packages", || Source::prepare(&self.repo, &origin))?;
        progress.step("front-end image (docker build)", || {
            let build = docker::build(&self.repo, &source, image)?;
            build.arg(".").run(&self.log("image"))
        })?;
        Ok(origin)
    }

    /// Whether this checkout used the cluster.
    pub(crate) fn has_state(&self) -> bool {
        self.dir.exists()
    }

    /// Makes a cluster that exists already this checkout's, so that `make down` deletes it.
    pub(super) fn adopt(&self) -> Result<()> {
        if self.exists()? {
            fs::create_dir_all(&self.dir).with_context(|| self.dir.display().to_string())?;
        }
        Ok(())
    }

    pub(crate) fn require_engine(&self) -> Result<()> {
        docker::engine().map_err(|error| {
            anyhow!(
                "{error}.\nThe cluster of this checkout runs in Docker, and nothing was changed. If Docker is gone for good, remove {}.",
                self.dir.display()
            )
        })
    }

    fn exists(&self) -> Result<bool> {
        let clusters = self.kind(["get", "clusters"])?.read()?;
        Ok(clusters.lines().any(|line| line == self.name))
    }

    pub(crate) fn delete(&self) -> Result<()> {
        self.kind(["delete", "cluster", "--name", self.name])?
            .run(&self.log("down"))
    }
}

/// A digest of an image's layers and settings. With Docker's containerd image store, the image's id changes with every build, also with a
/// cached one, because it covers the build's provenance.
fn content_digest(image: &str) -> Result<String> {
    let format = "{{json .RootFS.Layers}} {{json .Config}}";
    let content = cmd("docker").args(["image", "inspect", "--format", format, image]);
    Ok(Inputs::default().word(&content.read()?).number())
}

fn with_tag(image: &str, tag: &str) -> String {
    let name = image.rsplit_once(':').map_or(image, |(name, _)| name);
    format!("{name}:{tag}")
}

fn configuration(reach: Reach) -> String {
    let ports = match reach {
        Reach::Loopback => [HTTP_PORT, HTTPS_PORT]
            .map(|port| json!({"containerPort": port, "hostPort": port, "listenAddress": "127.0.0.1"}))
            .to_vec(),
        Reach::Node => Vec::new(),
    };
    json!({
        "kind": "Cluster",
        "apiVersion": "kind.x-k8s.io/v1alpha4",
        "nodes": [{"role": "control-plane", "extraPortMappings": ports}],
    })
    .to_string()
}

/// Replaces the local images in manifests of `cluster/`.
fn with_published_images(objects: &str, address: &str) -> String {
    objects
        .replace("localhost/traefik:local", TRAEFIK)
        .replace("imagePullPolicy: Never", "imagePullPolicy: IfNotPresent")
        .replace("NODE_ADDRESS", address)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn repository_file(path: &str) -> String {
        fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)).unwrap()
    }

    #[test]
    fn both_clusters_have_the_same_traefik() {
        let version = TRAEFIK.rsplit(":v").next().unwrap();
        let script = repository_file("cluster/cluster");
        assert!(script.contains(&format!(" traefik=={version} ")), "{version}");
        let objects = with_published_images(&repository_file("cluster/ingress.yaml"), "192.0.2.1");
        assert!(objects.contains(&format!("image: {TRAEFIK}\n")));
        assert!(objects.contains("statusaddress.ip=192.0.2.1\n"));
        for gone in ["localhost/", "Never", "NODE_ADDRESS"] {
            assert!(!objects.contains(gone), "{gone}");
        }
    }

    #[test]
    fn node_images_are_pinned() {
        for Node { release, image } in NODES {
            let (name, digest) = image.split_once("@sha256:").unwrap();
            assert!(name.starts_with(&format!("kindest/node:v{release}.")), "{image}");
            assert_eq!(digest.len(), 64, "{image}");
        }
        assert!(NODES.is_sorted_by(|newer, older| newer.release > older.release));
    }

    #[test]
    fn the_scenarios_use_the_node_ports_of_the_manifests() {
        let controller = repository_file("cluster/ingress.yaml");
        let scenarios =
            ["release.rs", "ingress.rs"].map(|file| repository_file(&format!("tests/e2e/tests/it/{file}")));
        for (port, constant) in [
            (HTTP_PORT, "INGRESS_NODE_PORT"),
            (HTTPS_PORT, "TLS_PORT"),
            (30633, "GATEWAY_API_PORT"),
        ] {
            assert!(controller.contains(&format!("nodePort: {port}}}")), "{port}");
            let line = format!("const {constant}: u16 = {port};");
            assert!(scenarios.concat().contains(&line), "{line}");
        }
    }

    #[test]
    fn only_the_cluster_of_up_uses_ports_of_the_machine() {
        let ports = |reach| configuration(reach).matches("hostPort").count();
        assert_eq!((ports(Reach::Loopback), ports(Reach::Node)), (2, 0));
    }
}
