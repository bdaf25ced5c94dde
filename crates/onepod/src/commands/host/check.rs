//! `onepod host check`: prints a table of checks for each host.

use std::process::ExitCode;

use futures_util::{StreamExt as _, stream};
use one_xmlrpc::Client;
use onepod_hosts::check::{self, Check, FrontEnd, Outcome, Row, Target};
use onepod_hosts::{self as hosts, Driver, Host, HostName, HostState};
use onepod_os::paths::Paths;
use onepod_render as render;

use crate::commands::quiesce::Api;
use crate::commands::table::{Colour, Table, cell, coloured};
use crate::commands::terminal::View;
use crate::commands::tools::CommandTools;
use crate::commands::{CommandResult, Failure, print, print_error, print_verbatim, usage};

/// With more, logins between hosts exceed the 10 at a time that sshd accepts by default.
const CONCURRENT_HOSTS: usize = 2;

/// Arguments of `onepod host check`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// DNS name or IPv4 address of the host [default: all registered ones that are not offline]
    name: Option<HostName>,
    #[command(flatten)]
    options: Options,
    /// Print JSON, on one line
    #[arg(long)]
    json: bool,
}

/// Arguments of both `check` and `add`.
#[derive(Debug, clap::Args)]
pub(super) struct Options {
    /// How the host runs guests [default: as it is registered, else kvm]
    #[arg(long, value_enum)]
    pub(super) driver: Option<Driver>,
    /// Ignore checks that do not apply to your cloud
    #[arg(long, value_enum, value_name = "CHECKS", value_delimiter = ',')]
    pub(super) skip: Vec<Check>,
    #[command(flatten)]
    api: Api,
}

impl Options {
    pub(super) fn driver(&self, registered: Option<&Host>) -> Result<Driver, Failure> {
        match (self.driver, registered) {
            (None, Some(host)) => host.driver().ok_or_else(|| {
                usage(format!(
                    "{} has the driver {}: only kvm and qemu can be checked",
                    host.name, host.driver_name
                ))
            }),
            (given, _) => Ok(given.unwrap_or_default()),
        }
    }
}

/// The running front-end and its hosts.
pub(super) struct Cloud {
    pub(super) command: CommandTools,
    pub(super) client: Client,
    pub(super) hosts: Vec<Host>,
    front_end: FrontEnd,
}

impl Cloud {
    pub(super) async fn open(options: &Options, paths: &Paths) -> Result<Self, Failure> {
        let (command, client) = super::connect(&options.api, paths).await?;
        Ok(Self {
            hosts: hosts::registered(&client).await?,
            front_end: FrontEnd::read(render::release(paths), &command.settings, paths).await?,
            command,
            client,
        })
    }

    pub(super) fn find(&self, name: &HostName) -> Option<&Host> {
        self.hosts.iter().find(|host| host.is_named(name))
    }

    pub(super) async fn check(&self, target: &Target, options: &Options, paths: &Paths) -> Vec<Row> {
        check::run(target, &options.skip, &self.front_end, paths, &self.command.tools).await
    }
}

pub(super) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let mut cloud = Cloud::open(&args.options, paths).await?;
    let CommandTools { settings, tools } = &cloud.command;
    cloud
        .front_end
        .compare_registered(&cloud.client, settings, paths, tools)
        .await?;
    let mut ids = Vec::new();
    let mut targets = Vec::new();
    for name in args
        .name
        .clone()
        .map_or_else(|| checkable(&cloud.hosts), |name| vec![name])
    {
        let registered = cloud.find(&name);
        ids.extend(registered.map(|host| host.id));
        let cluster = registered.map_or(0, |host| host.cluster);
        targets.push(Target::new(
            name,
            args.options.driver(registered)?,
            cluster,
            &cloud.hosts,
        ));
    }
    let checks = stream::iter(&targets).map(|target| cloud.check(target, &args.options, paths));
    let mut checks = checks.buffered(CONCURRENT_HOSTS);
    let mut all = Vec::new();
    while let Some(rows) = checks.next().await {
        if !args.json {
            print(&format!(
                "{}{}",
                if all.is_empty() { "" } else { "\n" },
                table(&rows)
            ));
        }
        all.extend(rows);
    }
    hosts::sync::look_again(&ids, paths);
    if args.json {
        print_verbatim(&(serde_json::to_string(&all)? + "\n"));
    } else if all.is_empty() {
        print("There is no host to check: `onepod host add NAME` adds one\n");
    }
    Ok(ExitCode::from(u8::from(has_failure(&all))))
}

/// Reports the hosts that are left out.
fn checkable(hosts: &[Host]) -> Vec<HostName> {
    let name = |host: &Host| {
        let reason = match host.name.parse() {
            _ if host.state == HostState::Offline => "it is offline".to_owned(),
            _ if host.driver().is_none() => format!("it has the driver {}", host.driver_name),
            Err(error) => format!("its name {error}"),
            Ok(name) => return Some(name),
        };
        print_error(&format!("{} is not checked: {reason}", host.name));
        None
    };
    hosts.iter().filter_map(name).collect()
}

pub(super) fn has_failure(rows: &[Row]) -> bool {
    rows.iter().any(|row| row.verdict.result == Outcome::Failed)
}

pub(super) fn table(rows: &[Row]) -> String {
    let mut table = Table::new(["HOST", "CHECK", "RESULT", "DETAIL"], &[]);
    for Row { host, check, verdict } in rows {
        let result = match verdict.result {
            Outcome::Ok => coloured("ok", Colour::Good),
            Outcome::Failed => coloured("failed", Colour::Bad),
            Outcome::Warning => coloured("warning", Colour::Warn),
            Outcome::Skipped => coloured("skipped", Colour::Dim),
        };
        table.push([cell(host), cell(check.name()), result, cell(&verdict.detail)]);
        if let Some(remedy) = &verdict.remedy {
            table.push([
                cell(" "),
                cell(" "),
                coloured("remedy", Colour::Warn),
                cell(remedy),
            ]);
        }
    }
    table.render(View::of_stdout())
}
