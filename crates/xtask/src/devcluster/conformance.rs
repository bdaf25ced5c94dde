//! Checks before the scenarios that the offline cluster has the features that they rely on: TLS of an Ingress, routes of the
//! Gateway API, enforced NetworkPolicies, growing claims, and validation of custom resources. Where nothing is enforced, a scenario
//! that expects a rejected connection would prove nothing.
//!
//! Everything happens in one namespace, which is deleted at the end.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Result, bail, ensure};

use super::offline::Cluster;
use crate::files;
use crate::progress::Counts;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd, poll, self_signed};

const NAMESPACE: &str = "conformance";
const OBJECTS: &str = include_str!("conformance.yaml");
const CONTROLLER_TIMEOUT: Duration = Duration::from_mins(1);
/// Only the pod `friend` may connect to the server.
const POLICY: &str = include_str!("conformance/policy.yaml");
const SERVICE_MONITOR: &str = include_str!("conformance/service-monitor.yaml");
const MARIADB: &str = include_str!("conformance/mariadb.yaml");

/// Fails at the first feature that does not work.
pub(crate) fn check(repo: &Repo, cluster: &Cluster) -> Result<Counts> {
    let site = Site { repo, cluster };
    let certificate = site.prepare()?;
    site.check_ingress(&certificate)?;
    site.check_policies()?;
    site.check_growing_claims()?;
    site.check_validation()?;
    site.run("delete", &["delete", "--wait=false", "namespace", NAMESPACE])?;
    Ok(Counts::passed(4))
}

struct Site<'a> {
    repo: &'a Repo,
    cluster: &'a Cluster,
}

impl Site<'_> {
    /// Creates a server, two clients, and all routes to the server. Returns the certificate of the Ingress.
    fn prepare(&self) -> Result<PathBuf> {
        self.run("namespace", &["create", "namespace", NAMESPACE])?;
        let folder = self.cluster.state.join("conformance");
        let host = "ingress.conformance.test";
        files::empty_folder(&folder)?;
        let [key, certificate] =
            self_signed(&folder, host, &format!("DNS:{host}"), &self.log("certificate"))?;
        self.kubectl(["create", "secret", "tls", "server"])
            .arg(format!("--key={}", key.display()))
            .arg(format!("--cert={}", certificate.display()))
            .run(&self.log("secret"))?;
        self.apply().feed(OBJECTS, &self.log("objects"))?;
        let wait = ["wait", "--for=condition=Ready", "--timeout=120s"];
        self.kubectl(wait)
            .args(["pod/server", "pod/friend", "pod/stranger"])
            .run(&self.log("pods"))?;
        Ok(certificate)
    }

    fn check_ingress(&self, own: &Path) -> Result<()> {
        let tls = |authority: &Path, name: &str| {
            let to = format!("{name}:30443:{}", self.cluster.node_ip());
            curl(&format!("https://{name}:30443/ping"))
                .args(["--resolve", &to, "--cacert"])
                .arg(authority)
                .succeeds()
        };
        wait_for("the Ingress to answer with the certificate of its Secret", || {
            tls(own, "ingress.conformance.test")
        })?;
        let of_cluster = self.cluster.state.join("pki/ca.crt");
        wait_for("the HTTPRoute to answer with the Gateway's certificate", || {
            tls(&of_cluster, "conformance.gateway.test")
        })?;
        wait_for("the TCPRoute to answer", || self.tcp_route().succeeds())
    }

    /// The policy allows neither the pod `stranger` nor the Gateway.
    fn check_policies(&self) -> Result<()> {
        let address = self
            .kubectl(["get", "pod", "server", "--output=jsonpath={.status.podIP}"])
            .read()?;
        let reaches = |pod: &str| {
            let entry_point = format!("--entrypoints.traefik.address={address}:8080");
            let ping = ["/traefik", "healthcheck", "--ping", &entry_point];
            self.kubectl(["exec", pod, "--"]).args(ping).succeeds()
        };
        ensure!(
            reaches("stranger"),
            "without a NetworkPolicy, a pod cannot reach another"
        );
        self.apply().feed(POLICY, &self.log("policy"))?;
        wait_for("a NetworkPolicy to reject a pod", || !reaches("stranger"))?;
        ensure!(reaches("friend"), "a NetworkPolicy rejects a pod that it allows");
        ensure!(
            !self.tcp_route().succeeds(),
            "a NetworkPolicy accepts connections of a TCPRoute that it does not allow"
        );
        self.run("no-policy", &["delete", "networkpolicy", "server"])?;
        wait_for("a pod to connect again without the NetworkPolicy", || {
            reaches("stranger")
        })
    }

    fn check_growing_claims(&self) -> Result<()> {
        let patch = r#"{"spec":{"resources":{"requests":{"storage":"2Gi"}}}}"#;
        self.run("grow", &["patch", "pvc", "data", "--patch", patch])?;
        let grown = "--for=jsonpath={.status.capacity.storage}=2Gi";
        self.run("grown", &["wait", grown, "--timeout=30s", "pvc/data"])
    }

    fn check_validation(&self) -> Result<()> {
        for (name, valid, invalid) in [
            (
                "ServiceMonitor",
                SERVICE_MONITOR,
                SERVICE_MONITOR.replace("interval:", "intervall:"),
            ),
            (
                "MariaDB",
                MARIADB,
                MARIADB.replace("replicas: 3", "replicas: three"),
            ),
        ] {
            let dry_run = |object: &str| {
                self.apply()
                    .args(["--dry-run=server", "--validate=strict"])
                    .feed(object, &self.log(name))
            };
            dry_run(valid)?;
            if dry_run(&invalid).is_ok() {
                bail!("a dry run accepts an invalid {name}");
            }
        }
        Ok(())
    }

    fn kubectl<'a>(&self, args: impl IntoIterator<Item = &'a str>) -> Cmd {
        self.cluster
            .script(["kubectl", "--namespace", NAMESPACE])
            .args(args)
    }

    fn run(&self, log: &str, args: &[&str]) -> Result<()> {
        self.kubectl(args.iter().copied()).run(&self.log(log))
    }

    fn apply(&self) -> Cmd {
        self.kubectl(["apply", "--server-side", "--filename", "-"])
    }

    fn tcp_route(&self) -> Cmd {
        curl(&format!("http://{}:30633/ping", self.cluster.node_ip()))
    }

    fn log(&self, what: &str) -> PathBuf {
        self.repo.log(&format!("conformance-{what}"))
    }
}

/// A request that fails for every answer that is not a success.
fn curl(url: &str) -> Cmd {
    cmd("curl").args(["--silent", "--fail", "--max-time", "5", "--noproxy", "*", url])
}

fn wait_for(what: &str, condition: impl FnMut() -> bool) -> Result<()> {
    let is_met = poll(CONTROLLER_TIMEOUT, Duration::from_millis(200), condition);
    ensure!(is_met, "waited {} s for {what}", CONTROLLER_TIMEOUT.as_secs());
    Ok(())
}
