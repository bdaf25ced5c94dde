//! A real MariaDB for one test: its own data directory and port on the loopback, removed with the test.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Mutex;

use mysql_async::prelude::{FromRow, Queryable as _};
use mysql_async::{Conn, OptsBuilder};
use tempfile::TempDir;

use crate::pod::{Process, exits_with};

/// The password of the user `one`.
pub(crate) const PASSWORD: &str = "S3cr3t-of-the-database";

/// A server that is installed, and perhaps not running.
pub(crate) struct Server {
    /// Comes before the directory, so that the server is killed before its files are removed.
    process: Mutex<Option<Process>>,
    pub(crate) dir: TempDir,
    pub(crate) port: String,
}

impl Server {
    /// Creates the data directory and picks a port.
    pub(crate) fn install() -> Self {
        let dir = TempDir::new().unwrap();
        // Two servers that share /tmp overwrite each other's temporary tables.
        std::fs::create_dir(dir.path().join("tmp")).unwrap();
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR"));
        support::mariadb::copy_template(folder, dir.path()).unwrap();
        let port = support::ports::reserve().unwrap().port().to_string();
        let process = Mutex::default();
        Self { process, dir, port }
    }

    /// Installs and starts a server with the user `one`, who may use the databases `one_test` and `other`. The first exists.
    pub(crate) async fn with_user(password: &str) -> Self {
        let server = Self::install();
        server.start().await;
        let password = password.replace('\\', r"\\").replace('\'', "''");
        server
            .administer(&[
                // Debian's MariaDB would prefer its anonymous user for local connections.
                "DELETE FROM mysql.global_priv WHERE User = ''",
                "FLUSH PRIVILEGES",
                &format!("CREATE USER one@'%' IDENTIFIED BY '{password}'"),
                "GRANT ALL ON one_test.* TO one@'%'",
                "GRANT ALL ON other.* TO one@'%'",
                "CREATE DATABASE one_test",
            ])
            .await;
        server
    }

    /// Settings for the user `one` with [`PASSWORD`].
    pub(crate) fn settings(&self) -> [(&str, &str); 6] {
        [
            ("DB_BACKEND", "mysql"),
            ("DB_HOST", "127.0.0.1"),
            ("DB_PORT", &self.port),
            ("DB_USER", "one"),
            ("DB_PASSWORD", PASSWORD),
            ("DB_NAME", "one_test"),
        ]
    }

    /// Starts it and waits until it answers.
    pub(crate) async fn start(&self) {
        let path = |name: &str| self.dir.path().join(name).display().to_string();
        let mut command = Command::new("/usr/sbin/mariadbd");
        command
            .args([
                "--no-defaults",
                "--bind-address=127.0.0.1",
                "--innodb-buffer-pool-size=8M",
                // The default of 96 MiB would be written for each test.
                "--innodb-log-file-size=4M",
                // Its own default is latin1 before 11.6.
                "--character-set-server=utf8mb4",
            ])
            .args(user())
            .arg(format!("--port={}", self.port))
            .arg(format!("--datadir={}", path("data")))
            .arg(format!("--tmpdir={}", path("tmp")))
            .arg(format!("--socket={}", path("socket")))
            .arg(format!("--pid-file={}", path("pid")))
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        *self.process.lock().unwrap() = Some(Process::start(&mut command));
        soon("MariaDB", async || self.connect().await.ok()).await;
    }

    pub(crate) fn kill(&self) {
        *self.process.lock().unwrap() = None;
    }

    /// Logs in as the administrator.
    pub(crate) async fn connect(&self) -> mysql_async::Result<Conn> {
        let socket = self.dir.path().join("socket").display().to_string();
        Conn::new(OptsBuilder::default().socket(Some(socket)).user(Some("root"))).await
    }

    /// Runs statements as the administrator.
    pub(crate) async fn administer(&self, statements: &[&str]) {
        let mut connection = self.connect().await.unwrap();
        for statement in statements {
            connection.query_drop(*statement).await.unwrap();
        }
        connection.disconnect().await.unwrap();
    }

    /// A client program that logs in as the administrator.
    pub(crate) fn client(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command
            .args([
                "--no-defaults",
                "--user=root",
                "--default-character-set=utf8mb4",
                "--socket",
            ])
            .arg(self.dir.path().join("socket"));
        command
    }

    /// Runs a file of statements in a database.
    pub(crate) fn load(&self, database: &str, file: &Path) {
        let mut command = self.client("mariadb");
        command
            .args(["--comments", database, "--execute"])
            .arg(format!("source {}", file.display()));
        command.arg("--abort-source-on-error");
        exits_with(0, &mut command);
    }

    /// Creates a database again, and runs statements in it.
    pub(crate) async fn recreate(&self, database: &str, options: &str, statements: &[String]) {
        let first = [
            format!("DROP DATABASE IF EXISTS {database}"),
            format!("CREATE DATABASE {database} {options}"),
            format!("USE {database}"),
        ];
        let statements: Vec<&str> = first.iter().chain(statements).map(String::as_str).collect();
        self.administer(&statements).await;
    }

    /// The rows of a query by the administrator.
    pub(crate) async fn query<T: FromRow + Send + 'static>(&self, query: &str) -> Vec<T> {
        let mut connection = self.connect().await.unwrap();
        let rows = connection.query(query).await.unwrap();
        connection.disconnect().await.unwrap();
        rows
    }
}

/// MariaDB runs as root only when it is told to.
fn user() -> Option<&'static str> {
    rustix::process::getuid().is_root().then_some("--user=root")
}

/// Waits for a condition without blocking the event loop; fails with `what` after a time limit.
pub(crate) async fn soon<T>(what: &str, mut condition: impl AsyncFnMut() -> Option<T>) -> T {
    let deadline = tokio::time::Instant::now() + crate::pod::TIMEOUT;
    loop {
        if let Some(value) = condition().await {
            return value;
        }
        assert!(tokio::time::Instant::now() < deadline, "{what}: not in time");
        tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    }
}
