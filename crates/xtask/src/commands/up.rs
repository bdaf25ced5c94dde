//! `up`: starts a cluster, installs the chart on it, and prints how to log in. It can be repeated.

use std::fmt::Write as _;
use std::process::ExitCode;

use anyhow::{Result, bail};

use crate::devcluster::{self, Access};
use crate::files;
use crate::images::Origin;
use crate::lock::Lock;
use crate::progress::{self, Progress};
use crate::repo::Repo;
use crate::sh::tail;

/// The host name of the Ingress.
const HOSTNAME: &str = "opennebula.local";
/// The name of the Helm release, and so of the objects.
const RELEASE: &str = "opennebula";

pub(crate) fn run(repo: &Repo) -> Result<ExitCode> {
    let mut progress = Progress::start();
    let _lock = Lock::take(repo, "cluster")?;
    let cluster = devcluster::start(repo, &mut progress)?;
    progress.step("OpenNebula (helm upgrade --install --wait)", || {
        install(repo, &cluster)
    })?;
    progress::say(&instructions(&cluster));
    Ok(ExitCode::SUCCESS)
}

fn install(repo: &Repo, cluster: &Access) -> Result<()> {
    let log = repo.logs().join("helm.log");
    if cluster.image_is_new && cluster.helm(["status", RELEASE]).succeeds() {
        // The new image has the same name as the old one, so that only a new pod uses it.
        cluster
            .kubectl(["delete", "pod", &format!("{RELEASE}-0"), "--ignore-not-found"])
            .run(&log)?;
    }
    let hostname = format!("ingress.hostname={HOSTNAME}");
    let status = cluster
        .helm(["upgrade", "--install", RELEASE])
        .arg(repo.root.join("charts/opennebula"))
        .arg("--values")
        .arg(repo.root.join("examples/demo.yaml"))
        .args(["--set", "ingress.enabled=true", "--set", &hostname])
        // The image was built for this machine, whatever the published one has.
        .args(["--set", r"nodeSelector.kubernetes\.io/arch=null"])
        .args(["--set", r"mariadb.nodeSelector.kubernetes\.io/arch=null"])
        .args(["--wait", "--timeout", "10m"])
        .logged(&log)?;
    if status.success() {
        return Ok(());
    }
    let mut text = format!("helm ended with {status}: {}\n", tail(&files::read(&log)?, 10));
    for args in [
        "get pods -o wide",
        "get events --sort-by=.lastTimestamp",
        "logs --tail=20 --all-containers statefulset/opennebula",
        "logs --tail=20 --all-containers --selector=app.kubernetes.io/component=secrets",
    ] {
        let answer = cluster
            .kubectl(args.split(' '))
            .read()
            .unwrap_or_else(|error| format!("{error:#}"));
        let _ = write!(text, "\n--- kubectl {args}\n{}\n", tail(&answer, 25));
    }
    bail!(text)
}

fn instructions(cluster: &Access) -> String {
    let Access {
        ingress,
        kubectl,
        origin,
        ..
    } = cluster;
    let (address, port) = ingress.split_once(':').unwrap_or((ingress, "80"));
    let mut text = format!(
        "
OpenNebula is up.

Sunstone    http://{HOSTNAME}:{port}/   with this line in /etc/hosts:   {address} {HOSTNAME}
            or: {kubectl} port-forward service/{RELEASE}-fireedge 2616   and http://127.0.0.1:2616/
user        oneadmin
password    {kubectl} get secret {RELEASE} -o go-template='{{{{index .data \"oneadmin-password\" | base64decode}}}}{{{{\"\\n\"}}}}'
status      {kubectl} exec statefulset/{RELEASE} -- onepod status
cloud       examples/demo.yaml declares it; after a change, run make up again
objects     {kubectl} get pods,services,ingress
remove it   make down
"
    );
    if *origin == Origin::Simulated {
        text.push_str(
            "\nThis is a simulated OpenNebula, because the vendor's packages cannot be reached from here. To use a mirror, run \
             ONE_REPOSITORY=ADDRESS make up (http:// or file://), with ONE_REPOSITORY_KEY=ADDRESS if another key signs it.\n",
        );
    }
    text
}
