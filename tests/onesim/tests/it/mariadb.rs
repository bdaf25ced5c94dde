//! A real MariaDB on loopback, in a folder of its own.

use std::fs;
use std::path::Path;
use std::process::Command;

use support::process::run;

use crate::front_end::{Daemon, FrontEnd, free_port, until};

pub(crate) const USER: &str = "oneadmin";
pub(crate) const PASSWORD: &str = "Dbpassword1";

/// The server's data and address; the test starts and stops the process.
pub(crate) struct MariaDb {
    folder: tempfile::TempDir,
    pub(crate) port: u16,
}

fn program(path: &str) -> Command {
    assert!(
        Path::new(path).exists(),
        "{path} is missing: apt-get install mariadb-server (make test does)"
    );
    let mut command = Command::new(path);
    command.arg("--no-defaults");
    command
}

impl MariaDb {
    pub(crate) fn new() -> Self {
        let server = Self {
            folder: tempfile::tempdir().unwrap(),
            port: free_port(),
        };
        // Two servers that share /tmp take each other's temporary tables.
        fs::create_dir(server.folder.path().join("tmp")).unwrap();
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR"));
        support::mariadb::copy_template(folder, server.folder.path()).unwrap();
        server
    }

    fn data_options(&self) -> [String; 4] {
        let root = self.folder.path().display();
        // mariadbd only runs as root when it is told to.
        let user = rustix::process::geteuid().as_raw();
        [
            format!("--datadir={root}/data"),
            format!("--tmpdir={root}/tmp"),
            format!("--user={user}"),
            // The default of 96 MiB would be written for each test.
            "--innodb-log-file-size=4M".to_owned(),
        ]
    }

    /// Starts the server and waits until the user can log in.
    pub(crate) fn start(&self, front: &FrontEnd) -> Daemon {
        let root = self.folder.path();
        let grants = format!(
            "CREATE USER IF NOT EXISTS '{USER}'@'%' IDENTIFIED BY '{PASSWORD}';\n\
             GRANT ALL ON *.* TO '{USER}'@'%' WITH GRANT OPTION;\n"
        );
        fs::write(root.join("init.sql"), grants).unwrap();
        let mut command = program("/usr/sbin/mariadbd");
        command
            .args(self.data_options())
            .arg(format!("--socket={}/socket", root.display()))
            .arg(format!("--port={}", self.port))
            .arg(format!("--init-file={}/init.sql", root.display()))
            .args([
                "--bind-address=127.0.0.1",
                "--innodb-buffer-pool-size=16M",
                "--performance-schema=OFF",
            ]);
        let server = front.spawn(&mut command);
        until("MariaDB answers", || self.try_sql("SELECT 1").is_some());
        server
    }

    /// The output of a statement; `None` when it failed.
    fn try_sql(&self, sql: &str) -> Option<String> {
        let mut command = program("/usr/bin/mariadb");
        command.args(["-h", "127.0.0.1", "-P", &self.port.to_string(), "-u", USER]);
        run(command.args(["-N", "-B", "-e", sql]).env("MYSQL_PWD", PASSWORD)).ok()
    }

    pub(crate) fn sql(&self, sql: &str) -> String {
        self.try_sql(sql).unwrap_or_else(|| panic!("{sql} failed"))
    }

    /// The DB vector of oned.conf.
    pub(crate) fn vector(&self, user: &str, password: &str) -> String {
        format!(
            "DB = [ BACKEND = \"mysql\", SERVER = \"127.0.0.1\", PORT = {}, USER = \"{user}\",\n  PASSWD = \"{password}\", DB_NAME = \"opennebula\", CONNECTIONS = 25, COMPARE_BINARY = \"no\" ]",
            self.port
        )
    }
}
