//! Backup and restore by the client programs `mysqldump`, `mysql` and `sqlite3`, through a shell like the real tool, with the
//! password on the command line.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};

use crate::clock;
use crate::db::{Db, MysqlAddress};
use crate::place::Directories;

pub(super) enum Backend {
    Sqlite(PathBuf),
    /// A server, and the password for the client programs.
    Mysql(MysqlAddress, String),
}

impl Backend {
    pub(super) fn mysql(mut address: MysqlAddress) -> Self {
        let given = address.password.clone();
        // The real tool puts the password into a URL and turns blanks into '+': observed as a refused login.
        address.password = preloaded().unwrap_or_else(|| given.replace(' ', "+"));
        Self::Mysql(address, given)
    }

    pub(super) fn connect(&self) -> Result<Db, String> {
        match self {
            Self::Sqlite(file) if !file.exists() => Err(format!("File {} doesn't exist", file.display())),
            Self::Sqlite(file) => Ok(Db::sqlite(file, 2500)?),
            Self::Mysql(address, _) => Ok(Db::existing_mysql(address.clone())?),
        }
    }

    /// The file of a backup without a name.
    pub(super) fn default_file(&self) -> PathBuf {
        let now = clock::now();
        Directories::from_environment().var().join(match self {
            Self::Sqlite(_) => format!("one.db_{now}.bck"),
            Self::Mysql(address, _) => format!("mysql_{}_{}_{now}.sql", address.server, address.name),
        })
    }

    /// Dumps the database; returns the tool's output.
    pub(super) fn backup(&self, file: &Path, force: bool) -> Result<String, String> {
        let to = file.display();
        if file.exists() && !force {
            return Err(format!("File {to} exists, backup aborted. Use -f to overwrite."));
        }
        match self {
            Self::Sqlite(database) => {
                let tables = self
                    .connect()?
                    .query("SELECT name FROM sqlite_master WHERE type = 'table'", &[])?;
                let tables = tables.iter().flatten();
                let drops: Vec<String> = tables
                    .map(|table| format!("DROP TABLE IF EXISTS \"{table}\";\n"))
                    .collect();
                fs::write(file, drops.concat()).map_err(|error| format!("{to}: {error}"))?;
                // The real tool ignores a failure too.
                let _ = shell(&format!("sqlite3 {} .dump >> {to}", database.display()));
                Ok(format!(
                    "Sqlite database backup stored in {to}\nUse 'onedb restore' to restore the DB.\n"
                ))
            }
            Self::Mysql(address, password) => {
                let command = format!(
                    "mysqldump {} --add-drop-database --databases --add-drop-table {}  > {to}",
                    login(address, password),
                    address.name
                );
                if !shell(&command)?.success() {
                    return Err(format!("Unknown error running '{command}'"));
                }
                Ok(format!(
                    "MySQL dump stored in {to}\nUse 'onedb restore' or restore the DB using the mysql command:\n\
                     mysql -u user -h server -P port db_name < backup_file\n\n"
                ))
            }
        }
    }

    /// Replaces the database by a dump; returns the tool's output.
    pub(super) fn restore(&self, file: &Path, force: bool) -> Result<String, String> {
        match self {
            Self::Sqlite(database) => {
                let place = database.display();
                if database.exists() && !force {
                    return Err(format!("File {place} exists, use -f to overwrite."));
                }
                let _ = shell(&format!("sqlite3 {place} < {}", file.display()));
                Ok(format!("Sqlite database backup restored in {place}\n"))
            }
            Self::Mysql(address, password) => {
                let server = &address.server;
                let name = &address.name;
                let user = self
                    .connect()?
                    .value("SELECT oid FROM user_pool WHERE oid = 0", &[]);
                if !force && user.is_ok_and(|user| user.is_some()) {
                    return Err(format!(
                        "MySQL database {name} at {server} exists, use -f to overwrite."
                    ));
                }
                let login = login(address, password);
                if !shell(&format!("mysql {login} {name} < {}", file.display()))?.success() {
                    return Err(format!("Error while restoring MySQL DB {name} at {server}."));
                }
                Ok(format!("MySQL DB {name} at {server} restored.\n"))
            }
        }
    }
}

/// The client programs' arguments for the login.
fn login(address: &MysqlAddress, password: &str) -> String {
    format!(
        "-u {} -p'{password}' -h {} -P {}",
        address.user, address.server, address.port
    )
}

/// The password in the folder of the preload.rb that Ruby would load first.
fn preloaded() -> Option<String> {
    let options = env::var("RUBYOPT").ok()?;
    let mut options = options.split_ascii_whitespace();
    let folder = options.find_map(|option| option.strip_prefix("-r")?.strip_suffix("/preload.rb"))?;
    fs::read_to_string(Path::new(folder).join("password")).ok()
}

#[expect(
    clippy::disallowed_methods,
    reason = "a short-lived tool with no other children"
)]
fn shell(line: &str) -> Result<ExitStatus, String> {
    let mut command = Command::new("sh");
    let status = command.args(["-c", line]).env_remove("RUBYOPT").status();
    status.map_err(|error| format!("sh: {error}"))
}
