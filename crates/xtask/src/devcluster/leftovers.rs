//! Finds what a cluster leaves on the machine after `down`, which should be nothing.
//!
//! Only traces of a cluster count: its own names, and changes that kubelet, kube-proxy and the CNI plugins make when they escape
//! from the node's namespaces. Everything else belongs to other programs on the machine.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Result, ensure};

use super::offline::Cluster;
use crate::sh::{cmd, poll};

/// The kernel removes a namespace a few seconds after its last process.
const REMOVAL_TIMEOUT: Duration = Duration::from_secs(15);

/// Kernel settings of the whole machine, with the values that a kubelet sets.
const KUBELET_SETTINGS: [(&str, &str); 5] = [
    ("kernel/panic", "10"),
    ("kernel/panic_on_oops", "1"),
    ("kernel/keys/root_maxkeys", "1000000"),
    ("kernel/keys/root_maxbytes", "25000000"),
    ("vm/overcommit_memory", "1"),
];

/// Folders that kubelet and the CNI plugins create.
const FOLDERS: [&str; 4] = [
    "/var/lib/kubelet",
    "/var/lib/cni",
    "/usr/libexec/kubernetes",
    "/etc/cni/net.d",
];

/// Traces of a cluster at one time, one line each.
#[derive(Debug)]
pub(crate) struct Traces(BTreeSet<String>);

impl Traces {
    pub(crate) fn read(cluster: &Cluster) -> Self {
        let state = cluster.state.to_string_lossy();
        let cgroup = cluster.cgroup();
        let interface = cluster.interface();
        let mut found = BTreeSet::new();
        if Path::new("/sys/class/net").join(&interface).exists() {
            found.insert(format!("interface {interface}"));
        }
        let mounts = fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
        for mount in mounts
            .lines()
            .filter(|line| line.contains(&*state) || line.contains(&cgroup))
        {
            found.insert(format!("mount {mount}"));
        }
        find_cgroups(Path::new("/sys/fs/cgroup"), &cgroup, &mut found);
        find_processes(&state, &mut found);
        found.extend(
            FOLDERS
                .iter()
                .filter(|folder| Path::new(folder).exists())
                .map(|folder| format!("folder {folder}")),
        );
        for (name, value) in KUBELET_SETTINGS {
            let current = fs::read_to_string(Path::new("/proc/sys").join(name)).unwrap_or_default();
            if current.trim() == value {
                found.insert(format!("kernel setting {name} = {value}"));
            }
        }
        for list in [
            cmd("nft").args(["list", "chains"]),
            cmd("ipset").args(["list", "-name"]),
        ] {
            let names = list.read().unwrap_or_default();
            for name in names.lines().map(str::trim).filter(|name| is_of_kubernetes(name)) {
                found.insert(format!("firewall {name}"));
            }
        }
        Self(found)
    }

    /// Fails if the cluster has left traces that were not there before.
    pub(crate) fn expect_no_more(&self, cluster: &Cluster) -> Result<()> {
        let mut left = Vec::new();
        let is_clean = poll(REMOVAL_TIMEOUT, Duration::from_millis(500), || {
            left = Self::read(cluster).0.difference(&self.0).cloned().collect();
            left.is_empty()
        });
        ensure!(is_clean, "the cluster left on the machine:\n{}", left.join("\n"));
        Ok(())
    }
}

/// Whether a chain, table or set of the firewall has a name that kube-proxy, kube-router or a CNI plugin gives.
fn is_of_kubernetes(name: &str) -> bool {
    ["KUBE-", "kube-", "CNI-", "cni-"]
        .iter()
        .any(|part| name.contains(part))
}

fn find_cgroups(dir: &Path, name: &str, found: &mut BTreeSet<String>) {
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            if entry.file_name() == name {
                found.insert(format!("cgroup {}", entry.path().display()));
            } else {
                find_cgroups(&entry.path(), name, found);
            }
        }
    }
}

/// Finds processes that have the state in their command line, or work in it.
fn find_processes(state: &str, found: &mut BTreeSet<String>) {
    for entry in fs::read_dir("/proc").into_iter().flatten().flatten() {
        let pid = entry.file_name().to_string_lossy().into_owned();
        if !pid.bytes().all(|byte| byte.is_ascii_digit()) || pid == std::process::id().to_string() {
            continue;
        }
        let line = fs::read(entry.path().join("cmdline")).unwrap_or_default();
        let line = String::from_utf8_lossy(&line).replace('\0', " ");
        let works_there = ["cwd", "root"]
            .iter()
            .any(|link| fs::read_link(entry.path().join(link)).is_ok_and(|folder| folder.starts_with(state)));
        if line.contains(state) || works_there {
            found.insert(format!("process {pid} {}", line.trim()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::Repo;

    #[test]
    fn finds_only_processes_of_the_cluster() {
        let dir = tempfile::tempdir().unwrap();
        let repo = Repo {
            state: dir.path().canonicalize().unwrap(),
            ..Repo::find().unwrap()
        };
        let cluster = Cluster::of_up(&repo);
        fs::create_dir(&cluster.state).unwrap();
        let processes = || {
            let found = Traces::read(&cluster).0;
            found
                .into_iter()
                .filter(|line| line.starts_with("process "))
                .count()
        };
        assert_eq!(processes(), 0);
        std::thread::scope(|scope| {
            let wait = "until [ -e stop ]; do sleep 0.05; done";
            let log = repo.state.join("log");
            scope.spawn({
                let state = &cluster.state;
                move || cmd("sh").args(["-c", wait]).dir(state).logged(&log)
            });
            let seen = poll(Duration::from_secs(10), Duration::ZERO, || processes() > 0);
            fs::write(cluster.state.join("stop"), "").unwrap();
            assert!(seen);
        });
    }

    #[test]
    fn recognizes_the_firewall_of_kubernetes() {
        for (name, expected) in [
            ("chain KUBE-ROUTER-FORWARD {", true),
            ("table ip kube-proxy {", true),
            ("inet6:KUBE-DST-3YNVZWWGX3UQQ4VQ", true),
            ("chain DOCKER-USER {", false),
            ("table inet filter {", false),
        ] {
            assert_eq!(is_of_kubernetes(name), expected, "{name}");
        }
    }
}
