//! `onepod cloud`: plans, applies and exports declared objects.

use std::env;
use std::process::ExitCode;
use std::time::Duration;

use onepod_backup::installation::store;
use onepod_cloud::declared::{self, Apply, DeclaredError, Pass, Source, report};
use onepod_os::error::BoxError;
use onepod_os::log::visible::visible;
use onepod_os::paths::Paths;
use onepod_planner::{Hold, Options, Plan};
use onepod_settings as settings;

use super::quiesce::Api;
use super::terminal::View;
use super::{CommandResult, Failure, discover, print, print_error, print_verbatim, usage};

mod diff;
pub(super) mod wait;

/// As in `terraform plan -detailed-exitcode`.
const EXIT_DRIFT: u8 = 2;

/// Long enough for the driver of a new network. The next pass looks at what takes longer.
const PASS_WAIT: Duration = Duration::from_secs(3);

const BY_HAND: Options = Options {
    retries_downloads: true,
    deletes_again: true,
};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Show what differs from the declaration, and change nothing
    Plan {
        #[command(flatten)]
        target: Target,
        /// Print JSON, on one line
        #[arg(long)]
        json: bool,
    },
    /// Make OpenNebula as it is declared, and wait for downloads
    Apply {
        #[command(flatten)]
        target: Target,
        /// How long to wait for OpenNebula's drivers, which continue afterwards
        #[arg(long, value_name = "TIME", default_value = "1h", value_parser = discover::duration)]
        timeout: Duration,
    },
    /// Print the existing objects as values, without secrets
    Export(Target),
    /// One pass of the running front-end
    #[command(hide = true)]
    Pass {
        pass: Pass,
        #[command(flatten)]
        target: Target,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct Target {
    #[command(flatten)]
    source: Source,
    #[command(flatten)]
    api: Api,
}

pub(crate) async fn run(command: Command, paths: &Paths) -> CommandResult {
    match command {
        Command::Plan { target, json } => {
            let options = Options {
                retries_downloads: false,
                ..BY_HAND
            };
            let plan = target.plan(options, paths).await.map_err(failure)?;
            if json {
                print_verbatim(&diff::json(&plan)?);
            } else {
                print(&diff::text(&plan, View::of_stdout()));
            }
            Ok(if plan.changes.is_empty() {
                ExitCode::SUCCESS
            } else {
                ExitCode::from(EXIT_DRIFT)
            })
        }
        Command::Apply { target, timeout } => {
            let result = target.apply(BY_HAND, timeout, paths).await;
            if target.is_of_front_end() {
                report::save(&report::Report::of(&result), paths)?;
            }
            let rest = result.map_err(failure)?;
            print(&diff::text(&rest, View::of_stdout()));
            Ok(ExitCode::from(u8::from(!rest.changes.is_empty())))
        }
        Command::Export(target) => {
            let client = target.api.log_in(paths).await?;
            let export = declared::export(&client, &target.source).await?;
            print_verbatim(&export.yaml);
            export.warnings.iter().for_each(|warning| print_error(warning));
            Ok(ExitCode::SUCCESS)
        }
        Command::Pass { pass, target } => {
            let options = Options {
                retries_downloads: pass == Pass::Apply,
                deletes_again: false,
            };
            let result = match pass {
                Pass::Check => target.plan(options, paths).await,
                Pass::Continue | Pass::Apply => target.apply(options, PASS_WAIT, paths).await,
            };
            report::save(&report::Report::of(&result), paths)?;
            Ok(ExitCode::SUCCESS)
        }
    }
}

impl Target {
    pub(super) fn of_front_end(settings: &settings::Settings, api: &Api) -> Self {
        Self {
            source: settings.cloud_files().into(),
            api: api.clone(),
        }
    }

    /// The paths of the objects whose `ensure: absent` waits for `onepod cloud apply`.
    pub(super) async fn waiting_deletions(&self, paths: &Paths) -> Result<Vec<String>, DeclaredError> {
        if self.source.is_empty() {
            return Ok(Vec::new());
        }
        let options = Options {
            retries_downloads: false,
            deletes_again: false,
        };
        let changes = self.plan(options, paths).await?.changes.into_iter();
        Ok(changes
            .filter(|change| matches!(change.hold, Some(Hold::Manual(_))))
            .map(|change| change.path)
            .collect())
    }

    async fn plan(&self, options: Options, paths: &Paths) -> Result<Plan, DeclaredError> {
        let declaration = self.source.load()?;
        let client = self.api.log_in(paths).await.map_err(other)?;
        declared::plan(&client, &declaration, options, paths).await
    }

    async fn apply(&self, options: Options, timeout: Duration, paths: &Paths) -> Result<Plan, DeclaredError> {
        let declaration = &self.source.load()?;
        if store::is_clone(paths).map_err(other)? {
            return Err(DeclaredError::Paused("this installation is a clone"));
        }
        let client = self.api.log_in(paths).await.map_err(other)?;
        let progress = &|line: &str| print(&format!("{}\n", visible(line)));
        Apply {
            declaration,
            options,
            timeout,
            paths,
            progress,
        }
        .run(&client)
        .await
    }

    /// Whether the status of the front-end is about this file.
    fn is_of_front_end(&self) -> bool {
        settings::load(env::vars_os()).is_ok_and(|settings| settings.cloud_files()[0] == self.source.file)
    }
}

fn failure(error: DeclaredError) -> Failure {
    match error {
        DeclaredError::Invalid(_) => usage(error),
        _ => error.into(),
    }
}

fn other(error: impl Into<BoxError>) -> DeclaredError {
    DeclaredError::Other(error.into().to_string())
}
