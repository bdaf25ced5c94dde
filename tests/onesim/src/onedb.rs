//! `onedb version`, `backup`, `restore`, `upgrade`, `fsck`, `purge-done` and `purge-history`.
//!
//! Exit codes of `version`: 0 current, 1 not bootstrapped, 2 the database is older, 3 it is newer; 255 is any error. The
//! migrators are the files of the installation; a simulated one changes only the version rows. fsck finds nothing.
//!
//! No Ruby runs here, but a file preload.rb in `RUBYOPT` has the effect that it has on the real tool: the password comes from the file
//! `password` beside it.

use std::fmt::Write as _;
use std::fs;
use std::net::TcpStream;
use std::path::{Path, PathBuf};

use crate::augeas::Tree;
use crate::cli::Arguments;
use crate::db::{Db, MysqlAddress};
use crate::place::{Directories, simulator_setting};
use crate::release::Release;
use crate::schema::{self, LOCAL_VERSION, SHARED_VERSION};

mod dump;
mod purge;

use dump::Backend;

const ERROR: u8 = 255;
const OLDER: u8 = 2;
const NEWER: u8 = 3;
const NOT_BOOTSTRAPPED: u8 = 1;
const EMPTY: &str = "Database is not correctly bootstraped.";
/// The real tool's version of a database with user 0 and without version tables.
const OLDEST: &str = "2.0";

/// Steps in the trees of the releases: from, to.
pub(crate) const MIGRATORS: &[(&str, &str)] = &[
    ("6.0.0", "6.2.0"),
    ("6.2.0", "6.4.0"),
    ("6.4.0", "6.6.0"),
    ("6.6.0", "6.8.0"),
    ("6.8.0", "6.10.0"),
    ("6.10.0", "7.0.0"),
    ("7.0.0", "7.2.0"),
    ("7.2.0", "7.4.0"),
];

const FLAGS: &str = "-v --verbose -f --force --no-backup --dry";
const OPTIONS: &str = "-s --sqlite -S --server -P --port -u --username -p --password -d --dbname -t --type -b --backup --start --end";

/// A command with a connection to its database.
struct Tool<'a> {
    arguments: Arguments<'a>,
    backend: Backend,
    db: Db,
    release: Release,
}

/// The program `onedb`.
pub(crate) fn main(arguments: &[String]) -> u8 {
    let Some((command, rest)) = arguments.split_first() else {
        println!("## SYNOPSIS\n\nonedb <command> [<args>] [<options>]");
        return 0;
    };
    let arguments = Arguments::parse(rest, FLAGS);
    let is_known = |name: &str| {
        FLAGS
            .split(' ')
            .chain(OPTIONS.split(' '))
            .any(|known| known == name)
    };
    if let Some((name, _)) = arguments.options.iter().find(|(name, _)| !is_known(name)) {
        eprintln!("onedb: unknown option {name}");
        return ERROR;
    }
    match run(command, arguments) {
        Ok((text, code)) => {
            print!("{text}");
            code
        }
        Err(why) => {
            eprintln!("{why}");
            ERROR
        }
    }
}

fn run(command: &str, arguments: Arguments<'_>) -> Result<(String, u8), String> {
    match command {
        "purge-done" => return purge::done(&arguments),
        "purge-history" => return purge::history(&arguments),
        _ => {}
    }
    let backend = backend(&arguments)?;
    if command == "restore" {
        let file = arguments.positional.first();
        let file = Path::new(file.ok_or("Command restore requires one parameter")?);
        if !file.exists() {
            return Err(format!(
                "File {} doesn't exist, backup restoration aborted.",
                file.display()
            ));
        }
        one_not_running()?;
        return Ok((backend.restore(file, is_forced(&arguments))?, 0));
    }
    let tool = Tool {
        db: checked(backend.connect()?)?,
        backend,
        arguments,
        release: Release::installed(),
    };
    match command {
        "version" => Ok(tool.version()),
        "upgrade" => tool.upgrade(),
        "backup" => Ok((tool.backup(tool.arguments.positional.first().copied())?.1, 0)),
        "fsck" => tool.fsck(),
        other => Err(format!("Command {other} is not simulated")),
    }
}

/// Refuses a database whose default character set is not that of its tables. sqlite has none.
fn checked(db: Db) -> Result<Db, String> {
    let of = |what: &str| {
        let query = format!("{what} = DATABASE()");
        db.value(&query, &[]).ok().flatten()
    };
    let default = of("SELECT default_character_set_name FROM information_schema.schemata WHERE schema_name");
    let table = of(
        "SELECT SUBSTRING_INDEX(table_collation, '_', 1) FROM information_schema.tables WHERE table_name = 'system_attributes' AND \
         table_schema",
    );
    match (default, table) {
        (Some(default), Some(table)) if default != table => {
            Err(format!("Table and database charset ({default}, {table}) differs"))
        }
        _ => Ok(db),
    }
}

fn is_forced(arguments: &Arguments<'_>) -> bool {
    arguments.option(&["-f", "--force"]).is_some()
}

/// The database of the options, else of oned.conf.
fn backend(arguments: &Arguments<'_>) -> Result<Backend, String> {
    if let Some(file) = arguments.option(&["-s", "--sqlite"]) {
        return Ok(Backend::Sqlite(PathBuf::from(file)));
    }
    if arguments.option(&["-S", "--server", "-t", "--type"]).is_some() {
        let given = |names: &[&str], default: &str| arguments.option(names).unwrap_or(default).to_owned();
        let password = arguments.option(&["-p", "--password"]).map(str::to_owned);
        let password = password.or_else(|| std::env::var("ONE_DB_PASSWORD").ok());
        return Ok(Backend::mysql(MysqlAddress {
            server: given(&["-S", "--server"], "localhost"),
            port: given(&["-P", "--port"], "0").parse().unwrap_or(0),
            user: given(&["-u", "--username"], "oneadmin"),
            password: password.ok_or("a password is needed: -p or ONE_DB_PASSWORD")?,
            name: given(&["-d", "--dbname"], "opennebula"),
        }));
    }
    let place = Directories::from_environment();
    let text = fs::read_to_string(place.etc().join("oned.conf"))
        .map_err(|e| format!("Unable to parse oned.conf: {e}"))?;
    let config = Tree::read(&text).unwrap_or_default();
    let value = |key: &str, default: &str| {
        let found = config.get(&format!("DB/{key}"));
        found.unwrap_or_else(|| default.to_owned())
    };
    match value("BACKEND", "").as_str() {
        "sqlite" => Ok(Backend::Sqlite(place.var().join("one.db"))),
        "mysql" => Ok(Backend::mysql(MysqlAddress {
            server: value("SERVER", "localhost"),
            port: value("PORT", "0").parse().unwrap_or(0),
            user: value("USER", "oneadmin"),
            password: value("PASSWD", ""),
            name: value("DB_NAME", "opennebula"),
        })),
        _ => Err("DB BACKEND must be sqlite or mysql.".to_owned()),
    }
}

fn number(version: &str) -> Vec<u32> {
    version.split('.').filter_map(|part| part.parse().ok()).collect()
}

struct Versions {
    shared: String,
    local: String,
}

/// Why a migration stopped.
enum Stopped {
    /// There is no step from these versions.
    Missing(Versions),
    /// A step raised an error.
    Failed { why: String, migrator: PathBuf },
}

impl Tool<'_> {
    fn has(&self, flag: &str) -> bool {
        self.arguments.option(&[flag]).is_some()
    }

    fn is_verbose(&self) -> bool {
        self.has("-v") || self.has("--verbose")
    }

    /// The versions in the database; an error when it has neither version tables nor user 0.
    fn versions(&self) -> Result<Versions, &'static str> {
        let version = |table| schema::version_in(&self.db, table);
        if let (Some(shared), Some(local)) = (version(SHARED_VERSION), version(LOCAL_VERSION)) {
            return Ok(Versions { shared, local });
        }
        match self.db.value("SELECT oid FROM user_pool WHERE oid = 0", &[]) {
            Ok(Some(_)) => Ok(Versions {
                shared: OLDEST.to_owned(),
                local: OLDEST.to_owned(),
            }),
            _ => Err(EMPTY),
        }
    }

    fn version(&self) -> (String, u8) {
        let Ok(Versions { shared, local }) = self.versions() else {
            return (format!("{EMPTY}\n"), NOT_BOOTSTRAPPED);
        };
        let wanted = self.release.schema();
        let mut text = if self.is_verbose() {
            format!(
                "Shared tables version:   {shared}\nRequired version:        {wanted}\n\n\
                 Local tables version:    {local}\nRequired version:        {wanted}\n\n"
            )
        } else {
            format!(
                "Shared: {shared}\nLocal:  {local}\nRequired shared version: {wanted}\nRequired local version:  {wanted}\n"
            )
        };
        let code = if number(&local) > number(wanted) || number(&shared) > number(wanted) {
            text.push_str("\nWARNING: Source version is lower than DB version\n");
            NEWER
        } else if local != wanted || shared != wanted {
            let _ = writeln!(
                text,
                "\nUpdate required. Expected DB version is:\nLocal:  {wanted}\nShared: {wanted}"
            );
            OLDER
        } else {
            0
        };
        (text, code)
    }

    /// Backs up to this file, or to one with the real tool's default name; returns the file and the output.
    fn backup(&self, file: Option<&str>) -> Result<(PathBuf, String), String> {
        let file = file.map_or_else(|| self.backend.default_file(), PathBuf::from);
        let text = self.backend.backup(&file, is_forced(&self.arguments))?;
        Ok((file, text))
    }

    fn upgrade(&self) -> Result<(String, u8), String> {
        one_not_running()?;
        let found = self.versions()?;
        let wanted = number(self.release.schema());
        if number(&found.local) >= wanted && number(&found.shared) >= wanted {
            return Ok(("Database schema is up to date.\n".to_owned(), 0));
        }
        let (backup, mut text) = if self.has("--no-backup") {
            (None, String::new())
        } else {
            let (file, text) = self.backup(self.arguments.option(&["-b", "--backup"]))?;
            (Some(file), text)
        };
        match self.migrate(&found, &mut text) {
            Ok(()) => return Ok((text, 0)),
            Err(Stopped::Missing(reached)) => {
                report_missing_migrators(&reached);
                text.push('\n');
                if backup.is_some() {
                    text.push_str("The database will be restored\n");
                }
            }
            Err(Stopped::Failed { why, migrator }) => {
                let backtrace = include_str!("../assets/migrator-backtrace");
                let backtrace = backtrace.replace("{migrator}", &migrator.display().to_string());
                let _ = writeln!(text, "\n{why}\n{backtrace}\nThe database will be restored");
                if backup.is_none() {
                    text.push_str(
                        "WARNING: No backup has been restored as --no-backup flag was set. Note that DB state migh be inconsistent.\n",
                    );
                }
            }
        }
        if let Some(file) = backup {
            text.push_str(&self.backend.restore(&file, true)?);
        }
        Ok((text, ERROR))
    }

    /// Migrates the shared tables, then the local ones, as far as there are migrators.
    fn migrate(&self, found: &Versions, text: &mut String) -> Result<(), Stopped> {
        let wanted = self.release.schema();
        let mut reached = Vec::new();
        for (table, part, from) in [
            (SHARED_VERSION, "shared", &found.shared),
            (LOCAL_VERSION, "local", &found.local),
        ] {
            let _ = writeln!(text, "\n>>> Running migrators for {part} tables");
            let folder = Directories::from_environment().onedb();
            let failed = |at: &str, to: &str, why: String| Stopped::Failed {
                why,
                migrator: folder.join(part).join(format!("{at}_to_{to}.rb")),
            };
            let mut at = from.clone();
            if part == "local" {
                fail_on_request().map_err(|why| failed(&at, wanted, why))?;
            }
            let steps = migrators(&folder, part);
            let next = |at: &str| {
                let mut steps = steps.iter();
                steps.find(|(from, to)| from == at && number(to) <= number(wanted))
            };
            while let Some((_, to)) = next(&at) {
                if self.is_verbose() {
                    let _ = writeln!(text, "  > Running migrator {at}_to_{to}");
                }
                self.write_version(table, &at, to)
                    .map_err(|why| failed(&at, to, why))?;
                at.clone_from(to);
            }
            if at == *from {
                let _ = writeln!(text, "Database already uses version {at}");
            }
            reached.push(at);
        }
        match <[String; 2]>::try_from(reached) {
            Ok([shared, local]) if shared != wanted || local != wanted => {
                Err(Stopped::Missing(Versions { shared, local }))
            }
            _ => Ok(()),
        }
    }

    fn write_version(&self, table: &str, from: &str, to: &str) -> Result<(), String> {
        let last = self.db.value(&format!("SELECT MAX(oid) FROM {table}"), &[])?;
        let last: i64 = last.and_then(|oid| oid.parse().ok()).unwrap_or(0);
        let comment = format!("Database migrated from {from} to {to} by onedb command.");
        Ok(schema::add_version(&self.db, table, last + 1, to, &comment)?)
    }

    /// Needs the release's schema, and makes a backup. Exit code 1 for errors in the database exists since 7.2.
    fn fsck(&self) -> Result<(String, u8), String> {
        if !self.has("--dry") {
            one_not_running()?;
        }
        let Versions { shared, local } = self.versions()?;
        let wanted = self.release.schema();
        if local != wanted || shared != wanted {
            return Err(format!(
                "Version mismatch: fsck file is for version\nShared: {wanted}, Local: {wanted}\n\n\
                 Current database is version\nShared: {shared}, Local: {local}"
            ));
        }
        let mut text = String::new();
        if !self.has("--dry") {
            text = self.backup(self.arguments.option(&["-b", "--backup"]))?.1;
        }
        text.push_str("Total errors found: 0\nTotal errors repaired: 0\nTotal errors unrepaired: 0\n");
        Ok((text, 0))
    }
}

fn report_missing_migrators(Versions { shared, local }: &Versions) {
    eprintln!(
        "ERROR: Database upgrade to the latest versions (local {local}, shared {shared})\nwasn't successful due to missing \
         migration descriptors. Migrators are\nprovided as part of Enterprise Edition for customers with active \
         subscription.\nFor community with non-commercial deployments they are provided via a\ndedicated migration \
         package, which must be obtained separately."
    );
}

/// The installed steps for the shared or the local tables; all of them where the tool is not installed.
fn migrators(folder: &Path, part: &str) -> Vec<(String, String)> {
    let step = |(from, to): (&str, &str)| (from.to_owned(), to.to_owned());
    if !folder.is_dir() {
        return MIGRATORS.iter().copied().map(step).collect();
    }
    let files = fs::read_dir(folder.join(part)).into_iter().flatten().flatten();
    let names = files.filter_map(|file| file.file_name().into_string().ok());
    names
        .filter_map(|name| name.strip_suffix(".rb")?.split_once("_to_").map(step))
        .collect()
}

/// The simulator's setting `fail-migration` makes migrations fail after the shared tables; with `hang` they stay there.
fn fail_on_request() -> Result<(), String> {
    match simulator_setting("fail-migration").as_deref() {
        None => Ok(()),
        Some("hang") => loop {
            std::thread::park();
        },
        Some(_) => Err("Mysql2::Error: this migrator fails by /usr/lib/onesim/fail-migration".to_owned()),
    }
}

/// Fails while oned's lock file exists or its port accepts connections.
fn one_not_running() -> Result<(), String> {
    let lock = Directories::from_environment().lock();
    if lock.exists() {
        return Err(format!(
            "First stop OpenNebula. Lock file found: {}",
            lock.display()
        ));
    }
    if TcpStream::connect(("127.0.0.1", 2633)).is_ok() {
        return Err("OpenNebula found listening on 'http://localhost:2633/RPC2'".to_owned());
    }
    Ok(())
}
