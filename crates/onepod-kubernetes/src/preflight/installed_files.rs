//! Asks the installed release's database which images and disks are on the front-end.

use onepod_database::local_files::{self, LocalFile};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

use super::database::{Login, is_in_pod};
use super::datastores::datastore_location;
use super::upgrade::Upgrade;
use super::workload::{Component, Side, Workload};

/// The settings of a login. The Job's own are those of the new release, which may name another database.
const LOGIN: [&str; 10] = [
    "DB_BACKEND",
    "DB_HOST",
    "DB_PORT",
    "DB_NAME",
    "DB_USER",
    "DB_PASSWORD",
    "DB_TLS",
    "DB_TLS_CA",
    "DB_TLS_CERT",
    "DB_TLS_KEY",
];

pub(super) async fn list(
    upgrade: &Upgrade<'_>,
    login: &Login<'_>,
    paths: &Paths,
) -> Result<Vec<LocalFile>, BoxError> {
    let Some(installed) = upgrade.workload(Side::Installed, Component::FrontEnd) else {
        return Ok(Vec::new());
    };
    let settings = settings_of(upgrade, installed)?;
    match settings.database() {
        Database::MySql(server) if !is_in_pod(server.host()) => {
            Box::pin(login.inspect(&settings, server))
                .await
                .map_err(|error| error.describe(server))?;
            Ok(local_files::list(&datastore_location(upgrade, installed), &settings, paths).await?)
        }
        _ => Err("only the front-end's pod reaches its database".into()),
    }
}

fn settings_of(upgrade: &Upgrade<'_>, front_end: &Workload) -> Result<Settings, BoxError> {
    let variable = |name: &str| {
        Some((
            name.into(),
            upgrade
                .value(front_end, name)?
                .trim_end_matches(['\r', '\n'])
                .into(),
        ))
    };
    Ok(onepod_settings::load(LOGIN.into_iter().filter_map(variable))?)
}
