//! The Kubernetes that `cluster/cluster` runs, with the settings of this checkout.

use std::ffi::OsStr;
use std::fs;
use std::path::PathBuf;
use std::thread;

use anyhow::{Context as _, Result, anyhow};

use crate::files;
use crate::images::{Image, Images};
use crate::progress::Progress;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd};
use crate::tools::{TOOLCHAIN, installers};

/// One cluster, identified by the folder of its state and the addresses of its link to the machine.
#[derive(Debug)]
pub(crate) struct Cluster {
    repo: Repo,
    pub(crate) state: PathBuf,
    link: String,
    /// For the programs of the node.
    environment: &'static [(&'static str, &'static str)],
}

impl Cluster {
    pub(crate) fn of_up(repo: &Repo) -> Self {
        Self::new(repo, "cluster", "CLUSTER_LINK", "10.213.0")
    }

    /// Runs beside that of `up`.
    pub(crate) fn of_scenarios(repo: &Repo) -> Self {
        Self {
            // The scenarios are limited by the processors, and not by memory.
            environment: &[("GOGC", "400"), ("GOMEMLIMIT", "1GiB")],
            ..Self::new(repo, "e2e", "E2E_CLUSTER_LINK", "10.214.0")
        }
    }

    fn new(repo: &Repo, name: &str, variable: &str, link: &str) -> Self {
        let link = std::env::var(variable).unwrap_or_else(|_| link.to_owned());
        Self {
            repo: repo.clone(),
            state: repo.state.join(name),
            link,
            environment: &[],
        }
    }

    pub(crate) fn script<T: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = T>) -> Cmd {
        cmd(script(&self.repo))
            .envs(self.environment.iter().copied())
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

    /// Starts a new cluster with the images. The start mostly waits, so the largest archive is written meanwhile.
    pub(crate) fn up_with(&self, images: &Images) -> Result<()> {
        thread::scope(|scope| {
            let export = scope.spawn(|| images.export(&self.repo, &images.front_end));
            self.up()?;
            (export.join()).map_err(|_| anyhow!("the thread that writes the archive panicked"))?
        })?;
        self.load(images)
    }

    pub(crate) fn purge(&self) -> Result<()> {
        self.script(["down", "--purge"]).run(&self.log("down"))
    }

    /// Loads the images that the cluster does not have.
    pub(crate) fn load(&self, images: &Images) -> Result<()> {
        thread::scope(|scope| {
            let stand_ins = scope.spawn(|| {
                self.load_image(images, &images.mariadb)?;
                self.load_image(images, &images.haproxy)
            });
            self.load_image(images, &images.front_end)?;
            (stand_ins.join()).map_err(|_| anyhow!("the thread that loads the stand-ins panicked"))?
        })
    }

    /// Loads an image unless the cluster has this version of it.
    pub(crate) fn load_image(&self, images: &Images, image: &Image) -> Result<()> {
        let Image { name, number, .. } = image;
        let slug: String = name
            .chars()
            .map(|c| if c.is_ascii_alphanumeric() { c } else { '-' })
            .collect();
        let mark = self.state.join("loaded").join(&slug);
        if files::read(&mark).is_ok_and(|loaded| loaded == *number) {
            return Ok(());
        }
        let tar = images.export(&self.repo, image)?;
        self.script(["load".as_ref(), tar.as_os_str()])
            .run(&self.log(&format!("load-{slug}")))?;
        fs::remove_file(&tar).with_context(|| tar.display().to_string())?;
        files::write(&mark, number)
    }

    fn log(&self, what: &str) -> PathBuf {
        self.repo.log(&format!("{}-{what}", files::name(&self.state)))
    }
}

/// Installs the programs of the cluster unless they are in the cache, and runs `steps` meanwhile.
pub(crate) fn build_beside<T>(
    repo: &Repo,
    progress: &mut Progress,
    steps: impl FnOnce(&mut Progress) -> Result<T>,
) -> Result<T> {
    // The steps need these programs last, and leave a core idle while they build the front-end's image.
    let mut build = cmd("nice").arg(script(repo)).arg("build");
    if !programs(repo)?.join("complete").exists() {
        let conda = installers::conda(repo).context("Kubernetes comes from conda-forge, which needs micromamba or conda: see https://mamba.readthedocs.io")?;
        build = build.env("PATH", installers::path_with(&[installers::go(repo)?, conda])?);
    }
    let log = repo.log("programs");
    let ((), value) = progress.beside("programs of the cluster", || build.run(&log), steps)?;
    Ok(value)
}

fn script(repo: &Repo) -> PathBuf {
    repo.root.join("cluster/cluster")
}

/// The custom resource definitions of the modules in `cluster/crds`, as YAML.
pub(crate) fn definitions(repo: &Repo) -> Result<String> {
    cmd(script(repo))
        .arg("definitions")
        .env("PATH", installers::path_with(&[installers::go(repo)?])?)
        .env("GOTOOLCHAIN", TOOLCHAIN)
        .read()
}

/// The folder of the programs.
pub(crate) fn programs(repo: &Repo) -> Result<PathBuf> {
    Ok(PathBuf::from(cmd(script(repo)).arg("bin").read()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sh::which;

    #[test]
    fn derives_the_names_of_the_script() {
        let repo = Repo::find().unwrap();
        let cluster = Cluster {
            state: repo.state.join("x"),
            repo,
            link: "10.213.0".to_owned(),
            environment: &[],
        };
        assert_eq!(cluster.cgroup(), "k8s-10-213-0");
        assert_eq!(cluster.interface(), "k8s0ad500");
        assert_eq!(cluster.node_ip(), "10.213.0.2");
    }

    /// Without a request a pod gets hardly any processor time on a busy node. Its probes fail, and names stop resolving.
    #[test]
    fn the_pods_of_the_cluster_stay_ready_under_load() {
        let root = Repo::find().unwrap().root;
        for file in ["cluster/services.yaml", "cluster/ingress.yaml"] {
            let objects: Vec<serde_json::Value> =
                serde_saphyr::from_multiple(&files::read(&root.join(file)).unwrap()).unwrap();
            let deployment = objects
                .iter()
                .find(|object| object["kind"] == "Deployment")
                .unwrap();
            let container = &deployment["spec"]["template"]["spec"]["containers"][0];
            assert!(container["resources"]["requests"]["cpu"].is_string(), "{file}");
            assert!(
                container["readinessProbe"]["timeoutSeconds"].as_u64() >= Some(10),
                "{file}"
            );
        }
    }

    #[test]
    fn a_node_covers_a_file_that_is_a_link_into_run() {
        let script = r#"
            source "$0"
            mount -t tmpfs tmpfs /run
            echo node >own && echo machine >plain && ln -s /run/systemd/resolve/stub-resolv.conf link
            for file in plain link; do cover_file $file own; done
            cat plain link"#;
        let dir = tempfile::tempdir().unwrap();
        let covered = cmd("unshare")
            .args((!support::namespaces::is_privileged()).then_some("--map-root-user"))
            .args(["--mount", "bash", "-ec", script])
            .arg(Repo::find().unwrap().root.join("cluster/isolation.sh"))
            .dir(dir.path());
        assert_eq!(covered.read().unwrap(), "node\nnode");
        assert_eq!(files::read(&dir.path().join("plain")).unwrap(), "machine\n");
    }

    fn folder_with(programs: &str) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        for program in programs.split(' ') {
            std::os::unix::fs::symlink(which(program).unwrap(), dir.path().join(program)).unwrap();
        }
        dir
    }

    #[test]
    fn the_definitions_need_go_and_no_gnu_tools() {
        let dir = folder_with("bash dirname");
        let definitions = cmd(script(&Repo::find().unwrap())).arg("definitions");
        let error = definitions
            .env("PATH", dir.path())
            .read()
            .unwrap_err()
            .to_string();
        assert!(error.contains(": go: "), "{error}");
        assert!(!error.contains("sha256sum"), "{error}");
    }

    #[test]
    fn the_script_names_what_installs_kubernetes() {
        let dir = folder_with("bash dirname mkdir flock");
        let build = cmd(script(&Repo::find().unwrap()))
            .arg("build")
            .env("PATH", dir.path())
            .env("CLUSTER_BIN", dir.path().join("programs"));
        let error = build.read().unwrap_err().to_string();
        assert!(
            error.contains("neither micromamba nor conda is in PATH"),
            "{error}"
        );
        assert!(!dir.path().join("programs/complete").exists());
    }
}
