//! `MySQL` instead of `MariaDB`, with its own authentication plugins. `TEST_MYSQL` is its server program.

use support::process::Running;

use crate::backup_steps;
use crate::prelude::*;

/// It takes the port and the socket of the bed's own server, so that [`TestBed::database`] queries it.
struct Mysql {
    program: PathBuf,
    options: Vec<String>,
    log: PathBuf,
    server: Option<Running>,
}

impl Mysql {
    fn replace(bed: &mut TestBed) -> Result<Self> {
        bed.database.kill();
        let socket = bed.database.socket();
        let mut options = [
            "--no-defaults",
            "--user=root",
            "--bind-address=127.0.0.1",
            "--skip-name-resolve",
            "--mysqlx=OFF",
            "--performance-schema=OFF",
        ]
        .map(str::to_owned)
        .to_vec();
        options.push(format!("--datadir={}", socket.with_file_name("mysql").display()));
        options.push(format!("--socket={}", socket.display()));
        let mut mysql = Self {
            program: std::env::var_os("TEST_MYSQL")
                .context("TEST_MYSQL is not set")?
                .into(),
            options,
            log: socket.with_file_name("log"),
            server: None,
        };
        process::run(
            Command::new(&mysql.program)
                .args(&mysql.options)
                .arg("--initialize-insecure"),
        )?;
        mysql.restart(bed)?;
        Ok(mysql)
    }

    fn restart(&mut self, bed: &TestBed) -> Result<()> {
        self.server = None;
        let mut command = Command::new(&self.program);
        self.server = Some(Running::start_logged(command.args(&self.options), &self.log)?);
        until("MySQL", Duration::from_mins(1), || bed.query("SELECT 1")).map(drop)
    }
}

/// Two pods start before their user exists, for which the server names any plugin. Only one becomes ready, and it outlives a restart of
/// the server, which forgets cached passwords.
fn journey(bed: &mut TestBed, plugin: &str, tls: &str) -> Result<()> {
    let mut mysql = Mysql::replace(bed)?;
    // Without any user for that address, it would refuse the connection itself.
    bed.query("CREATE USER other")?;
    let password = word(24);
    bed.pod.set_database_password(&password)?;
    bed.pod.set("DB_TLS", tls);
    let mut other = bed.pod.sibling("second")?;
    backup_steps::configure(bed)?;
    let mut front_end = bed.start()?;
    let mut second = bed.start_other(&mut other)?;
    for container in [&mut front_end, &mut second] {
        container.wait_unready(&["wrong user or password"])?;
    }
    second.freeze(true)?;
    bed.query(&format!(
        "CREATE DATABASE opennebula; CREATE USER oneadmin IDENTIFIED WITH {plugin} BY '{password}'; GRANT ALL ON opennebula.* TO oneadmin"
    ))?;
    front_end.wait_started()?;
    second.freeze(false)?;
    second.wait_unready(&["two front-ends"])?;
    bed.create_data()?;
    let oned = front_end.service("oned")?;

    mysql.restart(bed)?;
    bed.check_data()?;
    front_end.expect_not_restarted(&oned)?;
    let client = front_end.exec(
        &[("MYSQL_PWD", &password)],
        &["mysql", "-u", "oneadmin", "-e", "SELECT CURRENT_USER()"],
    )?;
    ensure!(client.success()?.contains("oneadmin@%"), "another user");
    let wrong = front_end.exec(
        &[("MYSQL_PWD", "wrong")],
        &["mysql", "-u", "oneadmin", "-e", "DO 1"],
    )?;
    ensure!(
        wrong.code != 0,
        "the command succeeded: a wrong password is accepted"
    );
    ensure!(
        wrong.text().contains("ERROR"),
        "no `ERROR`: a wrong password is accepted"
    );
    backup_steps::back_up(&front_end)?;
    front_end.stop()?;
    second.wait_ready()?;
    bed.check_database()
}

#[test]
#[ignore = "needs TEST_IMAGE and TEST_MYSQL: `cargo xtask faults mysql::` prepares them"]
fn caching_sha2_without_encryption() -> Result<()> {
    fault(caching_sha2_without_encryption, |bed| {
        journey(bed, "caching_sha2_password", "disabled")
    })
}

#[test]
#[ignore = "needs TEST_IMAGE and TEST_MYSQL: `cargo xtask faults mysql::` prepares them"]
fn caching_sha2_with_encryption() -> Result<()> {
    fault(caching_sha2_with_encryption, |bed| {
        journey(bed, "caching_sha2_password", "require")
    })
}

#[test]
#[ignore = "needs TEST_IMAGE and TEST_MYSQL: `cargo xtask faults mysql::` prepares them"]
fn sha256_without_encryption() -> Result<()> {
    fault(sha256_without_encryption, |bed| {
        journey(bed, "sha256_password", "disabled")
    })
}

#[test]
#[ignore = "needs TEST_IMAGE and TEST_MYSQL: `cargo xtask faults mysql::` prepares them"]
fn sha256_with_encryption() -> Result<()> {
    fault(sha256_with_encryption, |bed| {
        journey(bed, "sha256_password", "require")
    })
}
