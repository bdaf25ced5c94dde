//! The first start of MariaDB's container is interrupted. The chart's start script runs here with the scripts of the stand-in for the
//! official image, and with this machine's MariaDB.

use std::os::unix::fs::PermissionsExt as _;

use support::namespaces;
use support::process::Running;

use crate::prelude::*;

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const MARK: &str = "/var/lib/mysql/.first-start";
const START_TIMEOUT: Duration = Duration::from_mins(2);

/// Replaces `mariadb-install-db` once: the entrypoint ends after the system tables exist.
const INTERRUPTION: &str = "#!/bin/sh\n/usr/bin/mariadb-install-db \"$@\"\nexit 137\n";

/// The image alone is healthy without the user. The start script initializes the server again, but never one that has a table.
#[fault]
fn interrupted_first_start_is_repeated() -> Result<()> {
    let folder = env!("CARGO_TARGET_TMPDIR");
    let test = interrupted_first_start_is_repeated;
    namespaces::isolated(test, folder, crate::TIMEOUT, |dir| {
        install()?;
        let start = |script: &str| {
            let mut container = container(script);
            let server = Running::start_logged(&mut container, &dir.join("log"))?;
            until("a healthy server", START_TIMEOUT, || {
                process::run_line("/run/bin/healthcheck.sh --connect --innodb_initialized", &[])
            })?;
            anyhow::Ok(server)
        };
        let interruption = "/run/bin/mariadb-install-db";
        fs::write(interruption, INTERRUPTION)?;
        fs::set_permissions(interruption, fs::Permissions::from_mode(0o755))?;
        process::output(&mut container("start.sh"))?.expect_exit(137, &[])?;
        fs::remove_file(interruption)?;

        let server = start("docker-entrypoint.sh")?;
        ensure!(
            query("DO 1").is_err(),
            "the stand-in is kinder than the official image"
        );
        stop(server)?;

        let server = start("start.sh")?;
        query("CREATE TABLE kept (id INTEGER)")?;
        until("the end of the first start", START_TIMEOUT, || {
            ensure!(!Path::new(MARK).exists(), "the mark is there");
            Ok(())
        })?;
        stop(server)?;

        fs::write(MARK, "")?;
        let _server = start("start.sh")?;
        query("SELECT id FROM kept")
    })
}

/// Gives this mount namespace the files of the image.
fn install() -> Result<()> {
    for place in ["/run", "/var/lib/mysql", "/etc/mysql"] {
        namespaces::mount_memory(Path::new(place), "mode=755")?;
    }
    let commands = "mkdir /run/mysqld /run/bin && echo secret > /run/password && cp cluster/images/mariadb/server.cnf /etc/mysql/my.cnf && \
                    install cluster/images/mariadb/*.sh charts/opennebula/charts/mariadb/files/start.sh /run/bin";
    process::run(Command::new("sh").args(["-c", commands]).current_dir(REPOSITORY)).map(drop)
}

/// With the settings of compose.yaml. All its processes end with it.
fn container(script: &str) -> Command {
    let mut command = Command::new("unshare");
    command
        .args([
            "--pid",
            "--fork",
            "--kill-child",
            script,
            "--innodb-log-file-size=4M",
        ])
        .current_dir("/")
        .envs([
            ("PATH", "/run/bin:/usr/sbin:/usr/bin"),
            ("MARIADB_RANDOM_ROOT_PASSWORD", "1"),
            ("MARIADB_AUTO_UPGRADE", "1"),
            ("MARIADB_DATABASE", "opennebula"),
            ("MARIADB_USER", "opennebula"),
            ("MARIADB_PASSWORD_FILE", "/run/password"),
        ]);
    command
}

fn stop(mut server: Running) -> Result<()> {
    let children = fs::read_to_string(format!("/proc/{0}/task/{0}/children", server.pid()))?;
    process::signal(children.trim().parse()?, Signal::TERM)?;
    server.wait().map(drop)
}

fn query(statement: &str) -> Result<()> {
    let login = [
        "--host=127.0.0.1",
        "--user=opennebula",
        "--password=secret",
        "opennebula",
    ];
    process::feed(Command::new("mariadb").args(login), statement).map(drop)
}
