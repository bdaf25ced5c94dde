//! `up`: starts a cluster, installs the chart on it, and prints how to log in. It decides by what the cluster has, not by what an earlier run
//! did, so it also continues a run that was interrupted.

mod packages;

use std::fmt::Write as _;
use std::process::ExitCode;

use anyhow::{Context as _, Result, bail};

use crate::devcluster::{Access, DevCluster, Kubectl};
use crate::files;
use crate::images::Origin;
use crate::lock::Lock;
use crate::progress::{self, Progress};
use crate::repo::Repo;
use crate::sh::{cmd, tail};

/// The host name of the Ingress.
const HOSTNAME: &str = "opennebula.local";
/// A second one, which Chrome and Firefox resolve to loopback without a line in /etc/hosts.
const LOOPBACK_HOSTNAME: &str = "opennebula.localhost";
/// The name of the Helm release, and so of the objects.
const RELEASE: &str = "opennebula";
const VALUES: &str = "examples/demo.yaml";

pub(crate) fn run(repo: &Repo) -> Result<ExitCode> {
    let mut progress = Progress::start();
    let _lock = Lock::take(repo, "cluster")?;
    let chosen = DevCluster::choose(repo)?;
    // A cluster that answers already saves the user a build of minutes before the refusal.
    if let Some(Ok(Some(installed))) = chosen.kubectl(repo).as_ref().map(packages::installed) {
        packages::require_same(&installed, &chosen.origin(repo))?;
    }
    let cluster = chosen.start(repo, &mut progress)?;
    if let Some(installed) = packages::installed(&cluster.kubectl)? {
        packages::require_same(&installed, &cluster.origin)?;
    }
    progress.step("OpenNebula (helm upgrade --install --wait)", || {
        forget_unfinished_revisions(repo, &cluster.kubectl)?;
        install(repo, &cluster)
    })?;
    progress.step(&format!("the cloud of {VALUES}"), || {
        declare(repo, &cluster.kubectl)
    })?;
    progress::say(&instructions(&cluster));
    Ok(ExitCode::SUCCESS)
}

/// Helm refuses to work after a revision that a killed Helm has left pending. After a first installation that failed, it would run the hooks of
/// an upgrade, which need a database. Only Helm's records are deleted: the next revision takes over the objects.
fn forget_unfinished_revisions(repo: &Repo, kubectl: &Kubectl) -> Result<()> {
    let selector = format!("--selector=owner=helm,name={RELEASE},status notin (deployed,superseded)");
    kubectl
        .call(["delete", "secrets", &selector])
        .run(&repo.log("revisions"))
}

fn install(repo: &Repo, cluster: &Access) -> Result<()> {
    let log = repo.log("helm");
    let ingress = format!("ingress.hostname={HOSTNAME},ingress.extraHosts={{{LOOPBACK_HOSTNAME}}}");
    let status = cmd(&cluster.helm)
        .args(["upgrade", "--install", RELEASE])
        .env("KUBECONFIG", &cluster.kubeconfig)
        .arg(repo.root.join("charts/opennebula"))
        .arg("--values")
        .arg(repo.root.join(VALUES))
        .args([
            "--set",
            "ingress.enabled=true,ingress.tls.enabled=false",
            "--set",
            &ingress,
        ])
        .args(["--set-string", &format!("image.tag={}", cluster.tag)])
        .args(["--set", "image.pullPolicy=Never"])
        .args(["--set-string", &packages::value(&cluster.origin)])
        // The image was built for this machine, whatever the published one has.
        .args(["--set", r"nodeSelector.kubernetes\.io/arch=null"])
        .args(["--set", r"mariadb.nodeSelector.kubernetes\.io/arch=null"])
        .args(["--wait", "--timeout", "10m"])
        .logged(&log)?;
    if status.success() {
        return Ok(());
    }
    let ask = |args: &str| {
        let answer = cluster.kubectl.call(args.split(' ')).read();
        answer.unwrap_or_else(|error| format!("{error:#}"))
    };
    let output = files::read(&log)?;
    if let Some(job) = refusing_job(&output) {
        bail!(
            "the chart refuses this upgrade, and OpenNebula was left as it is:\n{}\n\
             Correct {VALUES} or ONE_REPOSITORY. To delete the cloud and start a new one instead, run `make down` first.",
            ask(&format!("logs --tail=20 job/{job}"))
        );
    }
    let mut text = format!("helm ended with {status}: {}\n", tail(&output, 10));
    for args in [
        "get pods -o wide",
        "get events --sort-by=.lastTimestamp",
        "logs --tail=20 --all-containers statefulset/opennebula",
        "logs --tail=20 --all-containers --selector=app.kubernetes.io/component=secrets",
    ] {
        let _ = write!(text, "\n--- kubectl {args}\n{}\n", tail(&ask(args), 25));
    }
    bail!(text)
}

/// The Job that has refused an upgrade before Helm changed anything, by Helm's output.
fn refusing_job(output: &str) -> Option<String> {
    let (_, error) = output.rsplit_once("pre-upgrade hooks failed")?;
    let jobs = ["preflight", "quiesce"].map(|job| format!("{RELEASE}-{job}"));
    jobs.into_iter().find(|job| error.contains(job))
}

/// The front-end applies the cloud by itself, but only after it is ready, and a changed one up to 90 s later.
fn declare(repo: &Repo, kubectl: &Kubectl) -> Result<()> {
    kubectl
        .call(["exec", "--stdin", &format!("statefulset/{RELEASE}"), "--"])
        .args(["onepod", "cloud", "apply", "--file=-", "--timeout=10m"])
        .feed(&files::read(&repo.root.join(VALUES))?, &repo.log("cloud"))
        .with_context(|| format!("OpenNebula runs, but is not as {VALUES} declares it"))
}

fn instructions(cluster: &Access) -> String {
    let kubectl = cluster.kubectl.shown();
    let (address, port) = cluster
        .ingress
        .split_once(':')
        .unwrap_or((&cluster.ingress, "80"));
    let without_hosts = match cluster.kubectl {
        // The node's kubectl would forward a port of the node, not of this machine.
        Kubectl::InNode(_) => format!("http://{LOOPBACK_HOSTNAME}:{port}/"),
        Kubectl::OfCheckout(_) => {
            format!(
                "{kubectl} port-forward service/{RELEASE}-fireedge 2616\n            and open http://127.0.0.1:2616/"
            )
        }
    };
    let sunstone = format!(
        "{without_hosts}\n            or: http://{HOSTNAME}:{port}/   with this line in /etc/hosts:   {address} {HOSTNAME}"
    );
    // The scenario `install_and_use` runs the commands of this file.
    let commands = include_str!("up/instructions.txt")
        .replace("SUNSTONE", &sunstone)
        .replace("KUBECTL", &kubectl);
    let mut text = format!(
        "\nOpenNebula is up.\n\n{commands}\nFor your own kubectl and Helm, and for the commands of the manual without their --namespace:\n\n  \
         export KUBECONFIG='{}' CHART=charts/opennebula\n  make install-plugin\n  kubectl opennebula status\n",
        cluster.kubeconfig.display().to_string().replace('\'', r"'\''")
    );
    if cluster.origin == Origin::Simulated {
        text.push_str(
            "\nThis is a simulated OpenNebula, because the vendor's packages cannot be reached from here. To replace it with the real one \
             from a mirror, run\n`make down`, which deletes this cloud, and then `ONE_REPOSITORY=ADDRESS make up` (http:// or file://), \
             with ONE_REPOSITORY_KEY=ADDRESS if another key signs it.\n",
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_hook_before_the_upgrade_counts_as_a_refusal() {
        let refusal = "Error: UPGRADE FAILED: pre-upgrade hooks failed: resource Job/default/opennebula-quiesce not ready. status: Failed";
        assert_eq!(refusing_job(refusal).as_deref(), Some("opennebula-quiesce"));
        let timeout = "opennebula-preflight passed\nError: UPGRADE FAILED: resource StatefulSet/default/opennebula not ready";
        assert_eq!(refusing_job(timeout), None);
    }
}
