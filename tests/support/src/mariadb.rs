//! A real MariaDB for one test: its own data directory, and the default port in the test's own network.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;

use crate::certificates::Issued;
use crate::namespaces;
use crate::process::{self, Running};
use crate::wait::until;

/// The database of the front-end.
pub const NAME: &str = "opennebula";
/// The front-end's user.
pub const USER: &str = "oneadmin";
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// How much of its log explains a failed start.
const LOG_LINES: usize = 20;

/// Creates an empty data directory that tests copy, unless `dir` has one. Tests may call it at the same time.
pub fn template(dir: &Path) -> Result<()> {
    fs::create_dir_all(dir).with_context(|| dir.display().to_string())?;
    let lock = File::create(dir.join("lock"))?;
    lock.lock()?;
    let unfinished = dir.join("unfinished");
    let data = dir.join("data");
    if data.exists() {
        return Ok(());
    }
    let _ = fs::remove_dir_all(&unfinished);
    process::run(
        Command::new("mariadb-install-db")
            .args([
                "--no-defaults",
                "--auth-root-authentication-method=normal",
                "--skip-test-db",
            ])
            .arg("--innodb-log-file-size=4M")
            // MariaDB runs as root only when it is told to.
            .args(rustix::process::geteuid().is_root().then_some("--user=root"))
            // A starting server deletes the temporary tables of every other server in its folder.
            .arg(format!("--tmpdir={}", dir.display()))
            .arg(format!("--datadir={}", unfinished.display())),
    )
    .context("the tests need a real MariaDB: apt-get install --no-install-recommends mariadb-server")?;
    fs::rename(unfinished, data)?;
    Ok(())
}

/// Creates `dir/data` from a [`template`] below `folder`, which it creates first if that is missing. A copy is much cheaper than an
/// installation. Each user has a template, because only its owner can read one, and the other suites run as root in the same checkout.
pub fn copy_template(folder: &Path, dir: &Path) -> Result<()> {
    let own = folder.join(format!("mariadb-{}", rustix::process::geteuid().as_raw()));
    template(&own)?;
    process::run_line("cp -R", &[&own.join("data"), dir])
}

/// A server's data, and the server while it runs.
#[derive(Debug)]
pub struct Database {
    /// Additional options of the server.
    pub options: Vec<String>,
    dir: PathBuf,
    /// Where it listens.
    address: String,
    server: Option<Running>,
}

impl Database {
    /// Copies the template and starts the server.
    pub fn start_new(dir: &Path, template: &Path) -> Result<Self> {
        fs::create_dir_all(dir)?;
        process::run_line("cp -a", &[&template.join("data"), dir])?;
        process::run_line("chmod -R a+rwX", &[&dir.join("data")])?;
        let mut database = Self {
            options: Vec::new(),
            dir: dir.to_owned(),
            address: "127.0.0.1".to_owned(),
            server: None,
        };
        database.start()?;
        Ok(database)
    }

    /// Starts another server with a copy of the data. This one must be stopped.
    pub fn copy_to(&self, dir: &Path) -> Result<Self> {
        Self::start_new(dir, &self.dir)
    }

    /// Starts the server and waits until it answers.
    pub fn start(&mut self) -> Result<()> {
        let path = |name: &str| self.dir.join(name).display().to_string();
        let mut command = Command::new("mariadbd");
        command
            .args([
                "--no-defaults",
                "--user=root",
                &format!("--bind-address={}", self.address),
                "--port=3306",
            ])
            .args([
                "--skip-name-resolve",
                "--innodb-buffer-pool-size=16M",
                "--innodb-log-file-size=4M",
            ])
            .arg(format!("--datadir={}", path("data")))
            .arg(format!("--socket={}", path("socket")))
            .arg(format!("--pid-file={}", path("pid")))
            // Servers in other namespaces have the same process ids, and would use the same names in /tmp.
            .arg(format!("--tmpdir={}", self.dir.display()))
            .args(&self.options)
            // In a Galera cluster, rsync replaces the data as nobody.
            .envs([("UMASK", "0666"), ("UMASK_DIR", "0777")]);
        self.server = Some(Running::start_logged(&mut command, &self.dir.join("log"))?);
        until("MariaDB", START_TIMEOUT, || self.query("SELECT 1").map(drop)).with_context(|| {
            let log = self.log();
            let last = log.lines().count().saturating_sub(LOG_LINES);
            log.lines().skip(last).collect::<Vec<_>>().join("\n")
        })
    }

    /// Kills the server and starts it again.
    pub fn restart(&mut self) -> Result<()> {
        self.kill();
        self.start()
    }

    /// Starts the server again on another address, and only there.
    pub fn move_to(&mut self, address: &str) -> Result<()> {
        address.clone_into(&mut self.address);
        self.restart()
    }

    /// Kills the server, and gives its data a file system of so many MiB.
    pub fn move_to_own_disk(&mut self, mebibytes: u32) -> Result<()> {
        self.kill();
        let data = self.dir.join("data");
        let copy = self.dir.join("copy");
        fs::rename(&data, &copy)?;
        fs::create_dir(&data)?;
        namespaces::mount_memory(&data, &format!("size={mebibytes}m,mode=777"))?;
        process::run_line("cp -a", &[&copy.join("."), &data])
    }

    /// Fills the file system of [`Self::move_to_own_disk`] while `work` runs.
    pub fn with_full_disk(&self, work: impl FnOnce() -> Result<()>) -> Result<()> {
        let filler = self.dir.join("data/filler");
        let error = io::copy(&mut io::repeat(1), &mut File::create(&filler)?).err();
        ensure!(
            error.is_some_and(|error| error.kind() == io::ErrorKind::StorageFull),
            "the disk is not full"
        );
        let result = work();
        fs::remove_file(filler)?;
        result
    }

    /// Where it listens.
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Replaces the server's certificate. New connections get it at once, also those of a running server that has one already.
    pub fn set_certificate(&mut self, issued: &Issued) -> Result<()> {
        let path = |name: &str| self.dir.join(name);
        fs::write(path("tls.crt"), &issued.certificate)?;
        fs::write(path("tls.key"), &issued.key)?;
        if self
            .options
            .iter()
            .any(|option| option.starts_with("--ssl-cert="))
        {
            return self.query("FLUSH SSL").map(drop);
        }
        for (option, name) in [("cert", "tls.crt"), ("key", "tls.key")] {
            self.options
                .push(format!("--ssl-{option}={}", path(name).display()));
        }
        Ok(())
    }

    /// Creates the front-end's database and user unless they exist, and sets the user's password.
    pub fn grant(&self, password: &str) -> Result<()> {
        self.query(&format!(
            "CREATE DATABASE IF NOT EXISTS {NAME} CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci;
             CREATE USER IF NOT EXISTS '{USER}'@'%';
             SET PASSWORD FOR '{USER}'@'%' = PASSWORD('{password}');
             GRANT ALL ON {NAME}.* TO '{USER}'@'%';"
        ))
        .map(drop)
    }

    /// Replaces the front-end's database by an empty one.
    pub fn clear(&self) -> Result<()> {
        let statements =
            format!("DROP DATABASE IF EXISTS {NAME}; CREATE DATABASE {NAME} CHARACTER SET utf8mb4");
        self.query(&statements).map(drop)
    }

    /// Stops the server in order, as its service manager would.
    pub fn shut_down(&mut self) -> Result<()> {
        self.server
            .take()
            .context("it does not run")?
            .terminate()
            .map(drop)
    }

    /// Kills the server, as a power failure would.
    pub fn kill(&mut self) {
        self.server = None;
        // Nobody may take the socket for that of a server that runs.
        let _ = fs::remove_file(self.dir.join("socket"));
    }

    /// Stops the server's process: connections stay open, and nothing answers.
    pub fn freeze(&self) -> Result<()> {
        self.signal(Signal::STOP)
    }

    /// Continues after [`Self::freeze`].
    pub fn thaw(&self) -> Result<()> {
        self.signal(Signal::CONT)
    }

    fn signal(&self, signal: Signal) -> Result<()> {
        process::signal(self.pid()?, signal)
    }

    /// The process of the server.
    pub fn pid(&self) -> Result<u32> {
        Ok(self.server.as_ref().context("MariaDB is not running")?.pid())
    }

    /// The socket of the server. Its administrator is `root`, without a password.
    #[must_use]
    pub fn socket(&self) -> PathBuf {
        self.dir.join("socket")
    }

    /// The client program, for a session in OpenNebula's database of a user without a password.
    #[must_use]
    pub fn client(&self, user: &str) -> Command {
        let mut client = Command::new("mariadb");
        client.args([
            "--no-defaults",
            "--database=opennebula",
            "--user",
            user,
            "--socket",
        ]);
        client.arg(self.socket());
        client
    }

    /// Runs statements as the server's administrator. Rows are lines, columns are separated by tabs.
    pub fn query(&self, statements: &str) -> Result<String> {
        let mut client = Command::new("mariadb");
        client
            .args(["--no-defaults", "--batch", "--skip-column-names", "--user=root"])
            .arg(format!("--socket={}", self.socket().display()));
        process::feed(&mut client, statements)
    }

    /// The version of the schema, as OpenNebula's migration tool records it.
    pub fn schema(&self) -> Result<String> {
        let version = self.query(&format!(
            "SELECT version FROM {NAME}.local_db_versioning ORDER BY oid DESC LIMIT 1"
        ))?;
        Ok(version.trim().to_owned())
    }

    /// Fails unless the schema has this version.
    pub fn expect_schema(&self, version: &str) -> Result<()> {
        let found = self.schema()?;
        ensure!(found == version, "the schema is {found}, not {version}");
        Ok(())
    }

    /// Changes the recorded version of the schema.
    pub fn set_schema(&self, from: &str, to: &str) -> Result<()> {
        for table in ["local_db_versioning", "db_versioning"] {
            self.query(&format!(
                "UPDATE {NAME}.{table} SET version = '{to}' WHERE version = '{from}'"
            ))?;
        }
        Ok(())
    }

    /// The server's log.
    #[must_use]
    pub fn log(&self) -> String {
        fs::read_to_string(self.dir.join("log")).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use rustix::process::{Uid, geteuid};

    use super::*;

    const NOBODY: u32 = 65_534;

    #[test]
    fn an_ordinary_user_gets_a_copy_after_root() {
        let folder = tempfile::tempdir().unwrap();
        fs::set_permissions(&folder, fs::Permissions::from_mode(0o1777)).unwrap();
        let copy = move |name: &str| {
            let dir = folder.path().join(name);
            fs::create_dir(&dir).unwrap();
            copy_template(folder.path(), &dir).unwrap();
            assert!(dir.join("data/mysql/global_priv.frm").exists());
        };
        copy("first");
        std::thread::scope(|scope| {
            scope.spawn(|| {
                if geteuid().is_root() {
                    rustix::thread::set_thread_uid(Uid::from_raw(NOBODY)).unwrap();
                }
                copy("second");
            });
        });
    }
}
