//! Logins with the settings of the new front-end: to the server that they name, and to the server of a trial pod.

use std::fs;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use mysql_async::prelude::Queryable as _;
use onepod_backup::installation::requests::RequestState;
use onepod_backup::installation::store;
use onepod_database::mysql::{self, MySqlError};
use onepod_database::{encryption, tables};
use onepod_os::paths::Paths;
use onepod_prepare::inspection::{self, Inspection};
use onepod_settings::{Database, MySql, Settings};
use tokio::sync::OnceCell;
use tokio::time::{Instant, sleep};

use super::Finding;
use super::data::{Content, Handled};
use super::outcome::Outcome;
use super::upgrade::Upgrade;
use super::workload::{Component, Workload};

/// Network policies can refuse all connections of a new pod at first.
const NETWORK_TIMEOUT: Duration = Duration::from_secs(10);

const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// oned writes a VM as XML, as short XML and as JSON in one statement. This suffices for one with a few disks and a context.
const VM_ROW_BYTES: usize = 32 << 10;

pub(super) struct Login<'a> {
    upgrade: &'a Upgrade<'a>,
    settings: Option<&'a Settings>,
    /// The directory with the variables of the installed front-end.
    installed: &'a Path,
    paths: &'a Paths,
    /// Whether the new login may work only after the upgrade.
    pub(super) is_provisional: bool,
    found: OnceCell<Result<Inspection, MySqlError>>,
}

impl<'a> Login<'a> {
    pub(super) fn new(
        upgrade: &'a Upgrade<'a>,
        settings: Option<&'a Settings>,
        installed: &'a Path,
        paths: &'a Paths,
    ) -> Self {
        Self {
            upgrade,
            settings,
            installed,
            paths,
            is_provisional: false,
            found: OnceCell::new(),
        }
    }

    /// What the database of the new settings holds. It is stale if its last front-end has stopped before `since`.
    pub(super) async fn content(
        &self,
        if_unreachable: Option<&Content>,
        since: Option<Timestamp>,
    ) -> Content {
        let unknown = |reason| if_unreachable.cloned().unwrap_or(Content::Unknown(reason));
        let Some((settings, server)) = self.server() else {
            return unknown("the preflight cannot log in with the new settings".to_owned());
        };
        match self.inspection(settings, server).await {
            Err(error) if if_unreachable.is_some() || self.is_provisional || self.may_be_created(server) => {
                unknown(error.describe(server))
            }
            Err(error) => Content::Unreadable(error.describe(server)),
            Ok(found) if found.is_empty => Content::Empty,
            Ok(_)
                if last_use(server)
                    .await
                    .zip(since)
                    .is_some_and(|(last, since)| last < since.as_second()) =>
            {
                Content::Stale
            }
            Ok(_) => match settings.one_key() {
                Some(key)
                    if encryption::try_key(key, settings, self.paths)
                        .await
                        .is_ok_and(|trial| !trial.key_fits()) =>
                {
                    Content::Other
                }
                _ => Content::Copy,
            },
        }
    }

    /// `None` if the database cannot be read, or has no record.
    pub(super) async fn handled_requests(&self) -> Option<Handled> {
        let (settings, server) = self.server()?;
        self.inspection(settings, server).await.as_ref().ok()?;
        let requests = store::in_database(settings).await.ok()??.requests;
        Some(Handled {
            restore: settings.restore().is_some_and(|request| {
                matches!(
                    requests.state_of(request),
                    RequestState::Done | RequestState::Failed
                )
            }),
            start_empty: settings
                .start_empty()
                .is_some_and(|word| requests.has_started_empty(word)),
        })
    }

    /// Whether the new front-end could use the server. If that server is replaced too, only what its volume holds counts: users and tables.
    pub(super) async fn check_running_server(&self) -> Option<Finding> {
        let (settings, server) = self.server()?;
        let is_replaced = self.upgrade.replaces(Component::Database);
        let is_other = self.is_other_server(server);
        let refuse = |reason: &str| {
            Some(Finding::Refusal(format!(
                "The new front-end could not start: {reason}"
            )))
        };
        let found = match self.inspection(settings, server).await {
            Ok(found) => found,
            Err(error) => {
                let is_certain = match error {
                    MySqlError::LoginRejected
                    | MySqlError::NoPrivileges
                    | MySqlError::UnsupportedPlugin(_) => true,
                    MySqlError::Tls(_) => !is_replaced,
                    // The Job's pod already has the new name servers.
                    MySqlError::HostUnknown(_) if !is_other => self.resolves_names_differently(),
                    // The running front-end reaches its server, so the trouble is this pod's own.
                    _ => is_other && !self.may_be_created(server),
                };
                if is_certain {
                    return refuse(&error.describe(server));
                }
                // The comparison of the data has already warned of another server.
                return (!is_other).then(|| {
                    Finding::Warning(format!("the login was not checked: {}", error.describe(server)))
                });
            }
        };
        if let Some(reason) = found.too_few_connections.as_ref().filter(|_| !is_replaced) {
            return refuse(&reason.to_string());
        }
        if let Some(variable) = found.read_only.as_ref().filter(|_| is_other) {
            return refuse(&format!(
                "{} has {variable} set. Name a server that accepts writes",
                mysql::describe(server)
            ));
        }
        if let Some(request) = settings.restore() {
            // Without a record, as in a database of 53ab896, a request that was left in cannot be told from a new one.
            let stored = store::in_database(settings).await.ok().flatten()?;
            // A new server may have another volume, with an empty database.
            let in_use = (!found.is_empty && !is_replaced).then(|| server.name());
            let reason = stored.requests.objection(request, in_use)?;
            return Some(Finding::Refusal(format!("Nothing would be restored: {reason}.")));
        }
        if found.is_empty && settings.start_empty().is_none() {
            return refuse(&format!(
                "{} is empty. Set restore.snapshot or restore.startEmpty",
                mysql::describe(server)
            ));
        }
        refuse(&found.refusal.as_ref()?.to_string())
    }

    /// Whether the front-end could use the server of a trial pod.
    pub(super) async fn try_server(&self, address: IpAddr) -> Outcome {
        let Some((settings, running)) = self.server() else {
            return Outcome::Passed;
        };
        let old_version = self
            .inspection(settings, running)
            .await
            .as_ref()
            .ok()
            .and_then(|found| found.version.as_deref());
        let server = running.clone().with_address(address);
        let reason = match self.inspect(settings, &server).await {
            Ok(Inspection {
                too_few_connections: Some(reason),
                ..
            }) => reason.to_string(),
            Ok(Inspection {
                read_only: Some(variable),
                ..
            }) => format!("it has {variable} set. Check mariadb.options"),
            Ok(found) => match found
                .version
                .zip(old_version)
                .filter(|(new, old)| line(new) < line(old))
            {
                Some((new, old)) => format!(
                    "{new} is older than {old}, whose files it cannot use. Keep the newer mariadb.image.tag"
                ),
                None => match write(&server).await {
                    Ok(()) => return Outcome::Passed,
                    Err(error) => format!(
                        "it cannot store the row of a VM: {}. Check mariadb.options, such as max-allowed-packet",
                        error.describe(&server)
                    ),
                },
            },
            // The probe has reached the server, so the network is in the way.
            Err(error @ MySqlError::TimedOut(_)) => return Outcome::Undecided(error.describe(&server)),
            Err(MySqlError::ConnectionRefused) => {
                "it refuses connections from other pods. Check mariadb.options".to_owned()
            }
            Err(error) => error.describe(&server),
        };
        Outcome::Failed(reason)
    }

    /// `None` also for a proxy in the front-end's pod, which the Job's pod does not have.
    fn server(&self) -> Option<(&Settings, &MySql)> {
        match self.settings?.database() {
            Database::MySql(server) if !is_in_pod(server.host()) => Some((self.settings?, server)),
            _ => None,
        }
    }

    fn may_be_created(&self, server: &MySql) -> bool {
        let name = server.host().split('.').next().unwrap_or_default();
        let may_be_service = server.host().split('.').count() <= 2 || server.host().contains(".svc");
        // mariadb-operator has a second Service for a server.
        may_be_service
            && [name, name.trim_end_matches("-primary")]
                .iter()
                .any(|name| self.upgrade.release.may_create(name))
    }

    /// Whether the running front-end uses another address.
    fn is_other_server(&self, server: &MySql) -> bool {
        let differs =
            |name, new: &str| fs::read_to_string(self.installed.join(name)).is_ok_and(|old| old != new);
        differs("DB_HOST", server.host()) || differs("DB_PORT", &server.port().to_string())
    }

    fn resolves_names_differently(&self) -> bool {
        let resolver = |workload: &Workload| {
            let pod = workload.pod(0);
            (
                pod.dns_policy.filter(|policy| policy != "ClusterFirst"),
                pod.dns_config,
                pod.host_aliases,
            )
        };
        self.upgrade
            .both(Component::FrontEnd)
            .is_some_and(|(installed, new)| resolver(installed) != resolver(new))
    }

    /// Inspects the server of the settings once.
    async fn inspection(&self, settings: &Settings, server: &MySql) -> &Result<Inspection, MySqlError> {
        self.found
            .get_or_init(|| Box::pin(self.inspect(settings, server)))
            .await
    }

    pub(super) async fn inspect(
        &self,
        settings: &Settings,
        server: &MySql,
    ) -> Result<Inspection, MySqlError> {
        let deadline = Instant::now() + NETWORK_TIMEOUT;
        loop {
            match inspection::inspect(server, settings, self.paths).await {
                Err(MySqlError::HostUnknown(_) | MySqlError::ConnectionRefused | MySqlError::TimedOut(_))
                    if Instant::now() < deadline =>
                {
                    sleep(RETRY_INTERVAL).await;
                }
                result => return result,
            }
        }
    }
}

/// Whether the database's host is the pod itself.
pub(super) fn is_in_pod(host: &str) -> bool {
    host.parse::<IpAddr>()
        .is_ok_and(|address| address.to_canonical().is_loopback() || address.is_unspecified())
}

/// The Unix time at which the last lease has ended or ends. A database from a dump has none.
async fn last_use(server: &MySql) -> Option<i64> {
    let query = format!(
        "SELECT TIMESTAMPDIFF(SECOND, '1970-01-01', valid_until) FROM {} WHERE generation > 0",
        table(server, tables::LEASE)
    );
    mysql::with_connection(server, async |connection| {
        Ok(connection.query_first::<Option<i64>, _>(query).await?)
    })
    .await
    .ok()??
}

fn table(server: &MySql, name: &str) -> String {
    format!("`{}`.{name}", server.name().replace('`', "``"))
}

/// Writes a row, as oned does, to the server of a trial pod.
async fn write(trial: &MySql) -> Result<(), MySqlError> {
    let table = table(trial, "trial");
    mysql::with_connection(trial, async |connection| {
        connection
            .query_drop(format!(
                "CREATE TABLE {table} (oid INTEGER PRIMARY KEY, body MEDIUMTEXT)"
            ))
            .await?;
        Ok(connection
            .query_drop(format!(
                "REPLACE INTO {table} VALUES (0, '{}')",
                "x".repeat(VM_ROW_BYTES)
            ))
            .await?)
    })
    .await
}

/// The first two numbers of a version such as `MariaDB 11.8.2`.
fn line(version: &str) -> Vec<u32> {
    version
        .split([' ', '.'])
        .filter_map(|part| part.parse().ok())
        .take(2)
        .collect()
}
