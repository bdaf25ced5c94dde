//! What outlives a container in a pod: the volume, the emptyDirs, the Secrets as the kubelet mounts them, the environment.

mod bundle;

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt as _, chown, symlink};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::leaks::{Text, texts_below};
use crate::text::expect;
use crate::{mariadb, namespaces, process};

/// The image's user and group.
pub const ONEADMIN: u32 = 9869;

/// The name by which the front-end reaches its database.
pub const DATABASE_HOST: &str = "opennebula-mariadb";

const EMPTY_DIRS: &[(&str, &str)] = &[
    ("etc", "/etc/one"),
    ("run", "/run"),
    ("log", "/var/log/one"),
    ("tmp", "/tmp"),
    ("var-tmp", "/var/tmp"),
];

/// Keys of the front-end's Secret, and the settings that name their files.
const KEYS: &[(&str, &str)] = &[
    ("oneadmin-password", "ONEADMIN_PASSWORD_FILE"),
    ("one-key", "ONE_KEY_FILE"),
    ("fireedge-key", "FIREEDGE_KEY_FILE"),
    ("serveradmin-secret", "SERVERADMIN_SECRET_FILE"),
];

/// User and group of a container. The group owns volume and emptyDirs too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Identity {
    /// The user id.
    pub user: u32,
    /// The group id.
    pub group: u32,
}

impl Identity {
    /// The image's own user.
    pub const ONEADMIN: Self = Self {
        user: ONEADMIN,
        group: ONEADMIN,
    };
}

/// How long the methods of a container wait.
#[derive(Debug, Clone, Copy)]
pub struct Timeouts {
    /// Until it is ready.
    pub ready: Duration,
    /// Until it has exited after SIGTERM. onepod gives its services 25 s.
    pub stop: Duration,
}

/// A pod without a container.
#[derive(Debug)]
pub struct Pod {
    /// Its host name.
    pub hostname: String,
    /// What its containers run.
    pub command: Vec<String>,
    /// The environment of its containers.
    pub environment: BTreeMap<String, String>,
    /// Whether containers can write to the image, as with Docker.
    pub writable_root: bool,
    /// Whether the kernel has IPv6. Without it, a container cannot create such sockets.
    pub has_ipv6: bool,
    /// The name of its network namespace; without one, its containers share that of the test.
    pub network: Option<&'static str>,
    /// How long to wait for its containers.
    pub timeouts: Timeouts,
    /// Mounts that are left out, by their path in the container.
    pub without: Vec<&'static str>,
    /// Additional volumes, by their path in the container. They outlive it.
    pub volumes: Vec<&'static str>,
    /// File systems in memory in the place of emptyDirs, as Docker's `--tmpfs PATH:OPTIONS`.
    pub tmpfs: Vec<String>,
    /// Supplementary groups.
    pub groups: Vec<u32>,
    /// How many containers it has had.
    pub containers: u32,
    dir: PathBuf,
    identity: Identity,
    /// Empty where the user has set nothing.
    secret: BTreeMap<String, String>,
    database_password: String,
    /// The Secret in `/run/secrets/database-tls`.
    certificates: BTreeMap<String, String>,
    /// Where the user has mounted further Secrets.
    own_secrets: Vec<&'static str>,
}

/// A place of the machine in the container.
struct Mount {
    source: PathBuf,
    target: &'static str,
    writable: bool,
}

impl Pod {
    /// A pod of the chart with an empty volume. `secret` is what its Secret contains.
    pub fn new(dir: &Path, secret: BTreeMap<String, String>, database_password: &str) -> Result<Self> {
        let settings = [
            ("DB_BACKEND", "mysql"),
            ("DB_HOST", DATABASE_HOST),
            ("DB_NAME", mariadb::NAME),
            ("DB_USER", mariadb::USER),
            ("DB_PASSWORD_FILE", "/run/secrets/database/password"),
            ("ONEPOD_LOG_FORMAT", "text"),
        ];
        let settings = settings.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let keys = KEYS.iter().filter(|(key, _)| secret.contains_key(*key));
        let files =
            keys.map(|(key, setting)| ((*setting).to_owned(), format!("/run/secrets/opennebula/{key}")));
        let command = ["/usr/local/bin/onepod", "run"].map(str::to_owned).to_vec();
        let environment = settings.into_iter().chain(files).collect();
        let mut pod = Self::describe(dir, Identity::ONEADMIN, command, environment);
        pod.secret = secret;
        pod.prepare()?;
        pod.mount_secret("secret-opennebula", &pod.secret)?;
        pod.set_database_password(database_password)?;
        Ok(pod)
    }

    /// A pod of a user who has set nothing: an empty volume, no Secret, and only the environment of the image.
    pub fn without_settings(
        dir: &Path,
        identity: Identity,
        command: Vec<String>,
        environment: BTreeMap<String, String>,
    ) -> Result<Self> {
        let pod = Self::describe(dir, identity, command, environment);
        pod.prepare()?;
        Ok(pod)
    }

    fn describe(
        dir: &Path,
        identity: Identity,
        command: Vec<String>,
        environment: BTreeMap<String, String>,
    ) -> Self {
        Self {
            hostname: format!("{}-0", dir.file_name().unwrap_or_default().display()),
            command,
            environment,
            writable_root: false,
            has_ipv6: true,
            network: None,
            timeouts: Timeouts {
                ready: Duration::from_secs(90),
                stop: Duration::from_secs(30),
            },
            without: Vec::new(),
            volumes: Vec::new(),
            tmpfs: Vec::new(),
            groups: Vec::new(),
            containers: 0,
            dir: dir.to_owned(),
            identity,
            secret: BTreeMap::new(),
            database_password: String::new(),
            certificates: BTreeMap::new(),
            own_secrets: Vec::new(),
        }
    }

    fn prepare(&self) -> Result<()> {
        fs::create_dir_all(&self.dir)?;
        self.replace_volume()?;
        self.replace_empty_dirs()?;
        self.write_hosts("127.0.0.2", "127.0.0.1")?;
        fs::write(self.path("hostname"), format!("{}\n", self.hostname))?;
        fs::write(self.path("resolv.conf"), "")?;
        Ok(())
    }

    /// Writes the container's `/etc/hosts` as the kubelet does, and the database's address, which is in the cluster's DNS.
    pub fn write_hosts(&self, own_address: &str, database_address: &str) -> Result<()> {
        let hosts = format!(
            "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n{own_address}\t{}\n\
             {database_address}\t{DATABASE_HOST}\n",
            self.hostname
        );
        fs::write(self.path("hosts"), hosts)?;
        Ok(())
    }

    /// Gives it a network of its own, with this address, in which the test has the other one.
    pub fn join_network(&mut self, name: &'static str, address: &str, test: &str) -> Result<()> {
        keep_names_of_networks()?;
        for line in [
            format!("ip netns add {name}"),
            format!("ip link add {name} type veth peer name eth0 netns {name}"),
            format!("ip address add {test}/24 dev {name}"),
            format!("ip link set {name} up"),
            format!("ip -n {name} address add {address}/24 dev eth0"),
            format!("ip -n {name} link set eth0 up"),
            format!("ip -n {name} link set lo up"),
        ] {
            process::run_line(&line, &[])?;
        }
        self.network = Some(name);
        Ok(())
    }

    /// Another pod with the same Secrets, certificates and settings, a volume of its own and another port for its health endpoint.
    pub fn sibling(&self, name: &str) -> Result<Self> {
        let mut pod = Self::new(
            &self.dir.with_file_name(name),
            self.secret.clone(),
            &self.database_password,
        )?;
        pod.environment.clone_from(&self.environment);
        if !self.certificates.is_empty() {
            pod.certificates.clone_from(&self.certificates);
            pod.mount_secret("secret-database-tls", &pod.certificates)?;
        }
        pod.set("ONEPOD_LISTEN", "0.0.0.0:8081");
        Ok(pod)
    }

    /// Sets a variable of its containers.
    pub fn set(&mut self, name: &str, value: &str) {
        self.environment.insert(name.to_owned(), value.to_owned());
    }

    /// Replaces the database server by `SQLite` in its settings.
    pub fn use_sqlite(&mut self) {
        self.environment.retain(|name, _| !name.starts_with("DB_"));
        self.set("DB_BACKEND", "sqlite");
    }

    /// Gives it this text as `ONEPOD_CONFIG`, on a volume of its own.
    pub fn set_config(&mut self, yaml: &str) -> Result<()> {
        self.add_volume("/site")?;
        self.set("ONEPOD_CONFIG", "/site/config.yaml");
        Ok(fs::write(self.path("-site/config.yaml"), yaml)?)
    }

    /// A file of the pod on the machine.
    #[must_use]
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    /// The volume, `/var/lib/one` in the container.
    #[must_use]
    pub fn volume(&self) -> PathBuf {
        self.path("volume")
    }

    /// Mounts an additional volume, which is empty at first.
    pub fn add_volume(&mut self, target: &'static str) -> Result<()> {
        self.volumes.push(target);
        replace_dir(&self.path(&target.replace('/', "-")), self.identity.group, 0o2777)
    }

    /// Mounts a further Secret with one key, on a tmpfs of its own as the kubelet does.
    pub fn add_own_secret(&mut self, target: &'static str, key: &str, value: &str) -> Result<()> {
        let name = target.replace('/', "-");
        fs::create_dir(self.path(&name))?;
        process::run(
            std::process::Command::new("mount")
                .args(["-t", "tmpfs", "tmpfs"])
                .arg(self.path(&name)),
        )?;
        self.own_secrets.push(target);
        self.mount_secret(&name, &[(key.to_owned(), value.to_owned())].into())
    }

    /// Replaces the volume by an empty one.
    pub fn replace_volume(&self) -> Result<()> {
        let mode = if self.secret.is_empty() { 0o2775 } else { 0o2777 };
        replace_dir(&self.volume(), self.identity.group, mode)
    }

    /// Replaces the volume by that of another pod, as two pods on one node can have it.
    pub fn share_volume(&self, other: &Self) -> Result<()> {
        fs::remove_dir_all(self.volume())?;
        symlink(other.volume(), self.volume())?;
        Ok(())
    }

    /// Replaces the emptyDirs by empty ones, as a new pod has them.
    pub fn replace_empty_dirs(&self) -> Result<()> {
        EMPTY_DIRS
            .iter()
            .try_for_each(|(name, _)| replace_dir(&self.path(name), self.identity.group, 0o2777))
    }

    /// Changes a key of the front-end's Secret, or removes it, as the kubelet does under a running container.
    pub fn set_secret(&mut self, key: &str, value: Option<&str>) -> Result<()> {
        match value {
            Some(value) => self.secret.insert(key.to_owned(), value.to_owned()),
            None => self.secret.remove(key),
        };
        self.mount_secret("secret-opennebula", &self.secret)
    }

    /// Changes the Secret with the database's password in the same way.
    pub fn set_database_password(&mut self, password: &str) -> Result<()> {
        password.clone_into(&mut self.database_password);
        let secret = BTreeMap::from([("password".to_owned(), password.to_owned())]);
        self.mount_secret("secret-database", &secret)
    }

    /// Changes the Secret in `/run/secrets/database-tls` in the same way.
    pub fn set_certificates(&mut self, files: &[(&str, &str)]) -> Result<()> {
        let files = files
            .iter()
            .map(|(name, text)| ((*name).to_owned(), (*text).to_owned()));
        self.certificates = files.collect();
        self.mount_secret("secret-database-tls", &self.certificates)
    }

    /// Lets its connections to the database be encrypted, with a server that this authority knows.
    pub fn trust(&mut self, authority: &str) -> Result<()> {
        self.set("DB_TLS", "verify");
        self.set("DB_TLS_CA_FILE", "/run/secrets/database-tls/ca.crt");
        self.set_certificates(&[("ca.crt", authority)])
    }

    /// The contents of the front-end's Secret.
    #[must_use]
    pub fn secret(&self) -> &BTreeMap<String, String> {
        &self.secret
    }

    /// The termination message of the last container, as Kubernetes shows it.
    #[must_use]
    pub fn termination_message(&self) -> String {
        fs::read_to_string(self.path("termination-log")).unwrap_or_default()
    }

    /// Fails unless the termination message contains all of these words.
    pub fn expect_message(&self, words: &[&str]) -> Result<()> {
        expect(&self.termination_message(), words).context("the termination message")
    }

    /// Everything that its containers wrote where people read it: logs, outputs, the termination message, the configuration on
    /// the volume.
    #[must_use]
    pub fn written(&self) -> Vec<Text> {
        let outputs = (1..=self.containers).map(|number| self.path(&format!("container-{number}/output")));
        let files = ["log", "termination-log", "volume/config"].map(|name| self.path(name));
        texts_below(&outputs.chain(files).collect::<Vec<_>>())
    }

    /// The writable mounts: their places on the machine and in the container.
    #[must_use]
    pub fn writable_mounts(&self) -> Vec<(PathBuf, &'static str)> {
        let writable = self.mounts().into_iter().filter(|mount| mount.writable);
        writable.map(|mount| (mount.source, mount.target)).collect()
    }

    /// The paths of all mounts in the container.
    #[must_use]
    pub fn mount_targets(&self) -> Vec<&'static str> {
        self.mounts().into_iter().map(|mount| mount.target).collect()
    }

    fn mounts(&self) -> Vec<Mount> {
        let mount = |name: &str, target, writable| Mount {
            source: self.path(name),
            target,
            writable,
        };
        let mut mounts = vec![
            mount("hosts", "/etc/hosts", false),
            mount("hostname", "/etc/hostname", false),
            mount("resolv.conf", "/etc/resolv.conf", false),
            mount("volume", "/var/lib/one", true),
        ];
        mounts.extend(EMPTY_DIRS.iter().map(|(name, target)| mount(name, target, true)));
        if !self.secret.is_empty() {
            mounts.push(mount("secret-opennebula", "/run/secrets/opennebula", false));
            mounts.push(mount("secret-database", "/run/secrets/database", false));
        }
        if !self.certificates.is_empty() {
            mounts.push(mount("secret-database-tls", "/run/secrets/database-tls", false));
        }
        let volumes = self.volumes.iter();
        mounts.extend(volumes.map(|target| mount(&target.replace('/', "-"), target, true)));
        let secrets = self.own_secrets.iter();
        mounts.extend(secrets.map(|target| mount(&target.replace('/', "-"), target, false)));
        mounts.push(mount("termination-log", "/dev/termination-log", true));
        mounts.retain(|mount| !self.without.contains(&mount.target));
        mounts
    }

    /// Writes a Secret as the kubelet does: files in a new folder, `..data` that leads to it by one rename, and a link for each
    /// key.
    fn mount_secret(&self, name: &str, secret: &BTreeMap<String, String>) -> Result<()> {
        let mount = self.path(name);
        fs::create_dir_all(&mount)?;
        let old = fs::read_link(mount.join("..data")).ok();
        let new = format!("..{:020}", rand::random::<u64>());
        fs::create_dir(mount.join(&new))?;
        for (key, value) in secret {
            let file = mount.join(&new).join(key);
            fs::write(&file, value)?;
            chown(&file, Some(0), Some(ONEADMIN))?;
            fs::set_permissions(&file, Permissions::from_mode(0o440))?;
        }
        symlink(&new, mount.join("..data_tmp"))?;
        fs::rename(mount.join("..data_tmp"), mount.join("..data"))?;
        for entry in fs::read_dir(&mount)?.flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            if !name.starts_with("..") && !secret.contains_key(&name) {
                fs::remove_file(entry.path())?;
            }
        }
        for key in secret.keys().filter(|key| !mount.join(key).is_symlink()) {
            symlink(format!("..data/{key}"), mount.join(key))?;
        }
        if let Some(old) = old {
            fs::remove_dir_all(mount.join(old))?;
        }
        Ok(())
    }
}

/// The names of network namespaces are files, which would outlive the test.
fn keep_names_of_networks() -> Result<()> {
    static MOUNTED: Mutex<bool> = Mutex::new(false);
    let mut is_mounted = MOUNTED.lock().unwrap_or_else(PoisonError::into_inner);
    if !*is_mounted {
        let names = Path::new("/run/netns");
        fs::create_dir_all(names)?;
        namespaces::mount_memory(names, "size=64k")?;
        *is_mounted = true;
    }
    Ok(())
}

/// Makes an empty folder as the kubelet does for an `fsGroup`: it belongs to root, and the group can write and is inherited.
fn replace_dir(dir: &Path, group: u32, mode: u32) -> Result<()> {
    if dir.exists() {
        fs::remove_dir_all(dir).with_context(|| dir.display().to_string())?;
    }
    fs::create_dir_all(dir)?;
    chown(dir, Some(0), Some(group))?;
    fs::set_permissions(dir, Permissions::from_mode(mode))?;
    Ok(())
}
