//! The vendor's `onedb`, called so that no secret is in an argument or in the environment, and any password works.
//!
//! Arguments give it the address. The password comes from a small Ruby file that `RUBYOPT` loads into it (`preload.rb`). That
//! file and the ones that it reads are removed with the value.

use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

use onepod_database::lease::LeaseHandle;
use onepod_database::proxy::{Proxy, SOCKET_VARIABLE};
use onepod_os::files::FileError;
use onepod_os::files::secrets::SecretFiles;
use onepod_os::paths::Paths;
use onepod_os::process::reaper::Exit;
use onepod_os::process::tool::{self, Ended, Tool, ToolError, Tools};
use onepod_settings::{Database, MySql, Settings};

/// onedb gets this in place of the password, and would show it in its messages.
const PASSWORD_PLACEHOLDER: &str = "see-onepod";

/// The limit for a dump, a migration or a restore.
const LONG_TIMEOUT: Duration = Duration::from_hours(6);

/// The limit for a look at the versions.
const SHORT_TIMEOUT: Duration = Duration::from_mins(2);

/// onedb says this after a failed upgrade for which it made no backup. It would mislead: onepod restores its own dump.
const MISLEADING_LINE: &str = "No backup has been restored";

/// The tool with everything that it needs to log in.
#[derive(Debug)]
pub(super) struct Onedb<'a> {
    paths: &'a Paths,
    tools: &'a Tools,
    address: Vec<OsString>,
    proxy: Option<Proxy>,
    files: SecretFiles,
}

impl<'a> Onedb<'a> {
    /// `lease_handle` as in [`Proxy::start`].
    pub(super) fn new(
        settings: &Settings,
        paths: &'a Paths,
        tools: &'a Tools,
        lease_handle: Option<LeaseHandle>,
    ) -> Result<Self, FileError> {
        let files = SecretFiles::new(paths)?;
        files.write("preload.rb", include_str!("preload.rb"))?;
        let mut proxy = None;
        if let Database::MySql(server) = settings.database() {
            proxy = Proxy::start(server, files.path().join("mysql.sock"), lease_handle)?;
            files.write("password", server.password().expose())?;
        }
        // onedb asks oned whether it runs, and fails without any credentials. They need not be correct.
        files.write("one_auth", "oneadmin:none\n")?;
        Ok(Self {
            paths,
            tools,
            address: address(settings, paths, proxy.is_some()),
            proxy,
            files,
        })
    }

    /// Dumps a database of sqlite.
    pub(super) async fn backup(&self, file: &Path) -> Result<(), ToolError> {
        self.run(vec!["backup".into(), file.into()], LONG_TIMEOUT)
            .await?
            .success()
    }

    /// Restores such a dump.
    pub(super) async fn restore(&self, file: &Path) -> Result<(), ToolError> {
        self.run(vec!["restore".into(), file.into(), "-f".into()], LONG_TIMEOUT)
            .await?
            .success()
    }

    /// Migrates, without a dump of its own.
    pub(super) async fn upgrade(&self) -> Result<(), ToolError> {
        let arguments = vec!["upgrade".into(), "-v".into(), "--no-backup".into()];
        self.run(arguments, LONG_TIMEOUT).await?.success()
    }

    /// Repairs inconsistencies, unless the options have `--dry`, and returns how many it has found.
    pub(super) async fn fsck(&self, options: &[&str]) -> Result<u32, ToolError> {
        let arguments = ["fsck"].iter().chain(options).map(OsString::from).collect();
        let ended = self.run(arguments, LONG_TIMEOUT).await?;
        let total = |line: &String| line.split_once("Total errors found:")?.1.trim().parse().ok();
        // Since 7.2 the exit code is 1 if there are any.
        match ended.lines.iter().find_map(total) {
            Some(number) => Ok(number),
            None => ended.success().map(|()| 0),
        }
    }

    /// Whether the tool finds the schema of its own release.
    pub(super) async fn is_current(&self) -> Result<bool, ToolError> {
        let ended = self
            .run(vec!["version".into(), "-v".into()], SHORT_TIMEOUT)
            .await?;
        Ok(ended.exit == Exit::Code(0))
    }

    async fn run(&self, mut arguments: Vec<OsString>, limit: Duration) -> Result<Ended, ToolError> {
        arguments.extend(self.address.iter().cloned());
        let mut preload = OsString::from("-r");
        preload.push(self.files.path().join("preload.rb"));
        let mut environment = vec![("RUBYOPT", preload)];
        if let Some(proxy) = &self.proxy {
            environment.push((SOCKET_VARIABLE, proxy.socket().into()));
        }
        if !self.paths.one_auth().exists() {
            environment.push(("ONE_AUTH", self.files.path().join("one_auth").into_os_string()));
        }
        let tool = Tool {
            arguments,
            environment,
            ..Tool::new("onedb", self.paths.root().join("usr/bin/onedb"), limit)
        };
        let mut ended = tool::run(self.tools, tool).await?;
        ended.lines.retain(|line| !line.contains(MISLEADING_LINE));
        Ok(ended)
    }
}

/// onedb's options for the database. With them it does not read oned.conf.
fn address(settings: &Settings, paths: &Paths, has_proxy: bool) -> Vec<OsString> {
    match settings.database() {
        Database::Sqlite => vec!["-s".into(), paths.sqlite().into_os_string()],
        Database::MySql(server) => [
            ["-t", "mysql"],
            [
                "-S",
                if has_proxy {
                    MySql::SOCKET_HOST
                } else {
                    server.host()
                },
            ],
            ["-P", &server.port().to_string()],
            ["-u", server.user()],
            ["-d", server.name()],
            ["-p", PASSWORD_PLACEHOLDER],
        ]
        .as_flattened()
        .iter()
        .map(OsString::from)
        .collect(),
    }
}
