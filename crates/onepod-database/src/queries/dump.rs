//! Dumps and loads the whole database of a server with its client programs.

use std::fs::File;
use std::os::fd::OwnedFd;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use onepod_os::files::secrets::SecretFiles;
use onepod_os::files::{FileError, failed};
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Tool, ToolError, Tools};
use onepod_settings::MySql;

use crate::connection::mysql;
use crate::lease::handle::LeaseHandle;
use crate::proxy::Proxy;
use crate::tables;

/// As long as the largest database may take.
const TIMEOUT: Duration = Duration::from_hours(24);

#[derive(Debug)]
pub struct ClientPrograms<'a> {
    server: &'a MySql,
    tools: &'a Tools,
    login: PathBuf,
    _proxy: Option<Proxy>,
    /// Has the login.
    _files: SecretFiles,
}

impl<'a> ClientPrograms<'a> {
    pub fn new(server: &'a MySql, paths: &Paths, tools: &'a Tools) -> Result<Self, FileError> {
        Self::with_proof(server, paths, tools, None)
    }

    /// `lease_handle` as in [`Proxy::start`].
    pub fn with_proof(
        server: &'a MySql,
        paths: &Paths,
        tools: &'a Tools,
        lease_handle: Option<LeaseHandle>,
    ) -> Result<Self, FileError> {
        let files = SecretFiles::new(paths)?;
        let proxy = Proxy::start(server, files.path().join("mysql.sock"), lease_handle)?;
        let socket = proxy.as_ref().map(Proxy::socket);
        Ok(Self {
            server,
            tools,
            login: files.write("login.cnf", &mysql::option_file(server, socket))?,
            _proxy: proxy,
            _files: files,
        })
    }

    /// Writes the database as it is at one moment, while oned writes to it.
    pub async fn dump(&self, output: OwnedFd) -> Result<(), String> {
        self.dump_without_rows(&[], output)
            .await
            .map_err(|error| error.to_string())
    }

    /// The same with these tables empty.
    pub async fn dump_without_rows(&self, emptied: &[&str], output: OwnedFd) -> Result<(), ToolError> {
        let name = self.server.name();
        let mut tool = self.tool("mysqldump");
        tool.arguments.extend(
            emptied
                .iter()
                .map(|table| format!("--ignore-table-data={name}.{table}").into()),
        );
        tool.arguments.extend(
            [
                // One transaction, without locks.
                "--single-transaction",
                "--quick",
                // They need a privilege that OpenNebula's user does not have.
                "--no-tablespaces",
                "--default-character-set=utf8mb4",
                &format!("--ignore-table={name}.{}", tables::LEASE),
                &format!("--ignore-table={name}.{}", tables::SETTINGS),
                &format!("--ignore-table={name}.{}", tables::RESTORED),
                &format!("--ignore-table={name}.{}", tables::INSTALLATION),
                &format!("--ignore-table={name}.{}", tables::MIGRATION),
                name,
            ]
            .map(Into::into),
        );
        tool.stdout = Some(output);
        self.run(tool).await
    }

    /// The same into a new file.
    pub async fn dump_to(&self, path: &Path) -> Result<(), String> {
        let file = File::options()
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(path)
            .map_err(failed("write", path))
            .map_err(|error| error.to_string())?;
        self.dump(file.into()).await
    }

    /// Replaces the tables of the database by those of a dump. The lease stays, and so do the rows of the installation and of a migration.
    pub async fn load(&self, dump: OwnedFd) -> Result<(), String> {
        let server = self.server;
        self.empty().await?;
        let mut tool = self.tool("mysql");
        tool.arguments
            .extend(["--default-character-set=utf8mb4", server.name()].map(Into::into));
        tool.stdin = Some(dump);
        self.run(tool).await.map_err(|error| error.to_string())?;
        // A dump has the character sets of the tables, and not that of the database. oned needs them to be the same.
        mysql::with_connection(server, async |connection| {
            crate::queries::charset::adopt_charset(connection, server).await
        })
        .await
        .map_err(|error| error.describe(server))
    }

    /// Creates the database if it is missing, and drops its tables except for those that [`Self::load`] keeps.
    pub async fn empty(&self) -> Result<(), String> {
        let server = self.server;
        mysql::with_connection(server, async |connection| {
            mysql::create_database(connection, server).await?;
            let mut tables = mysql::inspect(connection, server).await?.tables;
            // These are about the old content.
            tables.extend([tables::BOOTSTRAP, tables::RESTORED].map(str::to_owned));
            mysql::drop_tables(connection, server, &tables).await
        })
        .await
        .map_err(|error| error.describe(server))
    }

    fn tool(&self, name: &'static str) -> Tool {
        let mut tool = Tool::new(name, Path::new("/usr/bin").join(name), TIMEOUT);
        tool.arguments
            .push(format!("--defaults-file={}", self.login.display()).into());
        tool
    }

    async fn run(&self, tool: Tool) -> Result<(), ToolError> {
        tool::run(self.tools, tool).await?.success()
    }
}
