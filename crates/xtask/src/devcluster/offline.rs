//! The Kubernetes of one node that `cluster/cluster` runs, with the settings of this checkout.

use std::ffi::OsStr;
use std::fs;
use std::path::PathBuf;
use std::thread;

use anyhow::{Context as _, Result, anyhow};

use crate::files;
use crate::progress::Progress;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd, which};
use crate::tools::TOOLCHAIN;

/// One cluster, identified by the folder of its state and the addresses of its link to the machine.
#[derive(Debug)]
pub(crate) struct Cluster {
    repo: Repo,
    pub(crate) state: PathBuf,
    link: String,
}

impl Cluster {
    pub(crate) fn of_up(repo: &Repo) -> Self {
        Self::new(repo, "cluster", "CLUSTER_LINK", "10.213.0")
    }

    /// Runs beside that of `up`.
    pub(crate) fn of_scenarios(repo: &Repo) -> Self {
        Self::new(repo, "e2e", "E2E_CLUSTER_LINK", "10.214.0")
    }

    fn new(repo: &Repo, name: &str, variable: &str, link: &str) -> Self {
        let link = std::env::var(variable).unwrap_or_else(|_| link.to_owned());
        Self {
            repo: repo.clone(),
            state: repo.state.join(name),
            link,
        }
    }

    pub(crate) fn script<T: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = T>) -> Cmd {
        cmd(self.repo.root.join("cluster/cluster"))
            .args(args)
            .env("CLUSTER_STATE", &self.state)
            .env("CLUSTER_LINK", &self.link)
    }

    pub(crate) fn node_ip(&self) -> String {
        format!("{}.2", self.link)
    }

    /// The name of its cgroups; the script derives it from the link too.
    pub(crate) fn cgroup(&self) -> String {
        format!("k8s-{}", self.link.replace('.', "-"))
    }

    /// The interface of the link on this machine; the script derives its name too.
    pub(crate) fn interface(&self) -> String {
        let numbers = self
            .link
            .split('.')
            .filter_map(|number| number.parse::<u8>().ok());
        numbers.fold("k8s".to_owned(), |name, number| format!("{name}{number:02x}"))
    }

    pub(crate) fn kubeconfig(&self) -> PathBuf {
        self.state.join("admin.kubeconfig")
    }

    pub(crate) fn up(&self) -> Result<()> {
        self.script(["up"]).run(&self.log("up"))
    }

    pub(crate) fn purge(&self) -> Result<()> {
        self.script(["down", "--purge"]).run(&self.log("down"))
    }

    /// Loads an image unless the cluster has this version of it; `archive` writes the file. True when it was loaded now.
    pub(crate) fn load(
        &self,
        name: &str,
        number: &str,
        archive: impl FnOnce() -> Result<PathBuf>,
    ) -> Result<bool> {
        let slug: String = name
            .chars()
            .map(|c| if c.is_ascii_alphanumeric() { c } else { '-' })
            .collect();
        let mark = self.state.join("loaded").join(slug);
        if files::read(&mark).is_ok_and(|loaded| loaded == number) {
            return Ok(false);
        }
        let tar = archive()?;
        self.script(["load".as_ref(), tar.as_os_str()])
            .run(&self.log("load"))?;
        fs::remove_file(&tar).with_context(|| tar.display().to_string())?;
        files::write(&mark, number)?;
        Ok(true)
    }

    fn log(&self, what: &str) -> PathBuf {
        let name = self.state.file_name().unwrap_or_default().to_string_lossy();
        self.repo.logs().join(format!("{name}-{what}.log"))
    }
}

/// Compiles the programs of the cluster unless they are in the cache. That takes longest, so `steps`, which mostly wait for the network
/// and the disk, run meanwhile.
pub(crate) fn build_beside<T>(
    repo: &Repo,
    progress: &mut Progress,
    steps: impl FnOnce(&mut Progress) -> Result<T>,
) -> Result<T> {
    let build = script_with_go(repo, "build");
    let log = repo.logs().join("programs.log");
    let programs = thread::spawn(move || build.run(&log));
    let value = steps(progress)?;
    progress.step("programs of the cluster, compiled meanwhile", || {
        let built = programs.join();
        built.map_err(|_| anyhow!("the thread that runs `cluster build` panicked"))?
    })?;
    Ok(value)
}

fn script_with_go(repo: &Repo, command: &str) -> Cmd {
    let go = which("go")
        .and_then(|go| go.parent().map(PathBuf::from))
        .unwrap_or_default();
    let path = format!("{}:{}", std::env::var("PATH").unwrap_or_default(), go.display());
    cmd(repo.root.join("cluster/cluster"))
        .arg(command)
        .env("PATH", path)
}

/// The custom resource definitions of the modules in `cluster/crds`, as YAML.
pub(crate) fn definitions(repo: &Repo) -> Result<String> {
    script_with_go(repo, "definitions")
        .env("GOTOOLCHAIN", TOOLCHAIN)
        .read()
}

/// The folder of the compiled programs.
pub(crate) fn programs(repo: &Repo) -> Result<PathBuf> {
    Ok(PathBuf::from(
        cmd(repo.root.join("cluster/cluster")).arg("bin").read()?,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn derives_the_names_of_the_script() {
        let repo = Repo::find().unwrap();
        let cluster = Cluster {
            state: repo.state.join("x"),
            repo,
            link: "10.213.0".to_owned(),
        };
        assert_eq!(cluster.cgroup(), "k8s-10-213-0");
        assert_eq!(cluster.interface(), "k8s0ad500");
        assert_eq!(cluster.node_ip(), "10.213.0.2");
    }

    #[test]
    fn the_definitions_of_the_gateway_api_match_traefik() {
        let root = Repo::find().unwrap().root;
        let version = |module: &str| {
            let text = fs::read_to_string(root.join("cluster").join(module).join("go.mod")).unwrap();
            let words: Vec<String> = text.split_whitespace().map(str::to_owned).collect();
            let at = words.iter().position(|word| word == "sigs.k8s.io/gateway-api");
            words[at.unwrap() + 1].clone()
        };
        assert!(version("crds").starts_with('v'));
        assert_eq!(version("crds"), version("."));
    }
}
