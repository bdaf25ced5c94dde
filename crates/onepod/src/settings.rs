//! The settings of a start, typed and validated.
//!
//! `load` reads them from the environment: `raw` collects texts, `resolve` turns them into values by the rules of `values`, and
//! `table` describes each setting. All errors are found at once, before anything is written.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use crate::log::{Format, Severity};

pub(crate) mod advertised;
pub(crate) mod backup;
mod cron;
pub(crate) mod error;
pub(crate) mod external_auth;
pub(crate) mod extra_files;
pub(crate) mod identity;
mod load;
mod metrics;
pub(crate) mod overrides;
mod pem;
mod raw;
pub(crate) mod reference;
mod resolve;
pub(crate) mod schema;
mod secret;
mod service_environment;
pub(crate) mod ssh_key;
pub(crate) mod table;
pub(crate) mod text;
pub(crate) mod tls;
mod values;
pub(crate) mod vendor;

pub(crate) use advertised::Advertised;
pub(crate) use backup::{Backup, Restore, Selection};
pub(crate) use cron::CronSchedule;
pub use error::ConfigErrors;
pub(crate) use error::{ConfigError, Origin};
pub(crate) use external_auth::ExternalAuth;
pub(crate) use extra_files::ExtraFile;
pub use load::load;
pub(crate) use load::load_with_services;
pub(crate) use metrics::{ObjectMetrics, VmLabel};
pub(crate) use overrides::Overrides;
pub(crate) use raw::is_setting;
pub use secret::Secret;
pub(crate) use service_environment::ServiceEnvironment;
pub use ssh_key::{SshKey, SshKeyError};
pub(crate) use tls::Tls;
pub(crate) use values::{is_host_name, switch};

/// The settings of one start.
#[derive(Debug, Clone)]
pub struct Settings {
    oneadmin_password: Option<Secret>,
    one_key: Option<Secret>,
    fireedge_key: Option<Secret>,
    serveradmin_secret: Option<Secret>,
    ssh_key: Option<SshKey>,
    known_hosts: Option<String>,
    database: Database,
    /// Boxed, because settings are part of large futures.
    advertised: Box<Advertised>,
    hostname: String,
    monitor_address: String,
    listen: SocketAddr,
    any_address: IpAddr,
    log_format: Format,
    log_level: Severity,
    keep_dumps: usize,
    lease_duration: Option<Duration>,
    has_standby: bool,
    has_own_volume: bool,
    pod_uid: Option<String>,
    service_address: Option<String>,
    converts_charset: bool,
    /// Boxed, because settings are part of large futures.
    backup: Option<Box<Backup>>,
    restore: Option<Restore>,
    installation_name: Option<String>,
    start_empty: Option<String>,
    object_metrics: Option<ObjectMetrics>,
    stop_timeout: Option<Duration>,
    disabled: BTreeSet<String>,
    enabled: BTreeSet<String>,
    config: Option<PathBuf>,
    overrides: Overrides,
    /// Boxed, because settings are part of large futures.
    external_auth: Box<ExternalAuth>,
    extra_files: Vec<ExtraFile>,
    extra_cas: Option<String>,
    service_environment: ServiceEnvironment,
    rows: Vec<Row>,
    secret_files: Vec<(&'static str, PathBuf)>,
    source: Arc<load::Source>,
}

#[derive(Debug, Clone)]
pub(crate) enum Database {
    /// A file on the volume.
    Sqlite,
    /// A server of `MariaDB` or `MySQL`.
    MySql(MySql),
}

impl Database {
    /// The name in `DB_BACKEND` and in `oned.conf`.
    pub(crate) fn backend(&self) -> &'static str {
        match self {
            Self::Sqlite => "sqlite",
            Self::MySql(_) => "mysql",
        }
    }

    fn is_encrypted(&self) -> bool {
        matches!(self, Self::MySql(server) if server.tls().is_some())
    }

    /// The name that a user gives to allow that the database is replaced.
    pub(crate) fn name(&self) -> &str {
        match self {
            Self::Sqlite => "one.db",
            Self::MySql(server) => server.name(),
        }
    }
}

#[derive(Debug, Clone)]
pub(crate) struct MySql {
    host: String,
    port: u16,
    user: String,
    password: Secret,
    password_file: Option<PathBuf>,
    name: String,
    /// Boxed, because it is large.
    tls: Option<Box<Tls>>,
    /// Services use the proxy even without encryption.
    has_proxy: bool,
}

/// One setting as `onepod check` shows it; the value of a secret is replaced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Row {
    pub(crate) name: &'static str,
    pub(crate) value: String,
    pub(crate) origin: Origin,
}

impl Settings {
    pub(crate) fn oneadmin_password(&self) -> Option<&Secret> {
        self.oneadmin_password.as_ref()
    }

    pub(crate) fn one_key(&self) -> Option<&Secret> {
        self.one_key.as_ref()
    }

    pub(crate) fn fireedge_key(&self) -> Option<&Secret> {
        self.fireedge_key.as_ref()
    }

    pub(crate) fn serveradmin_secret(&self) -> Option<&Secret> {
        self.serveradmin_secret.as_ref()
    }

    pub(crate) fn ssh_key(&self) -> Option<&SshKey> {
        self.ssh_key.as_ref()
    }

    /// Host keys of the hypervisors, whole lines of a `known_hosts` file.
    pub(crate) fn known_hosts(&self) -> Option<&str> {
        self.known_hosts.as_deref()
    }

    pub(crate) fn database(&self) -> &Database {
        &self.database
    }

    pub(crate) fn advertised(&self) -> &Advertised {
        &self.advertised
    }

    pub(crate) fn hostname(&self) -> &str {
        &self.hostname
    }

    /// Where hypervisors send monitoring data, or `auto`.
    pub(crate) fn monitor_address(&self) -> &str {
        &self.monitor_address
    }

    pub(crate) fn listen(&self) -> SocketAddr {
        self.listen
    }

    /// The address on which a server accepts connections to all addresses of the pod.
    pub(crate) fn any_address(&self) -> IpAddr {
        self.any_address
    }

    pub(crate) fn log_format(&self) -> Format {
        self.log_format
    }

    /// The least severity of onepod's own records.
    pub(crate) fn log_level(&self) -> Severity {
        self.log_level
    }

    /// Whether tables in `utf8mb3` are converted.
    pub(crate) fn converts_charset(&self) -> bool {
        self.converts_charset
    }

    /// `host:port` of the API behind the Kubernetes Service.
    pub(crate) fn service_address(&self) -> Option<&str> {
        self.service_address.as_deref()
    }

    pub(crate) fn keep_dumps(&self) -> usize {
        self.keep_dumps
    }

    /// `None`: this front-end makes no backups.
    pub(crate) fn backup(&self) -> Option<&Backup> {
        self.backup.as_deref()
    }

    pub(crate) fn restore(&self) -> Option<&Restore> {
        self.restore.as_ref()
    }

    pub(crate) fn installation_name(&self) -> Option<&str> {
        self.installation_name.as_deref()
    }

    /// The word that permits one empty cloud after a loss.
    pub(crate) fn start_empty(&self) -> Option<&str> {
        self.start_empty.as_deref()
    }

    /// For a drill, which chooses by itself what its empty database gets.
    pub(crate) fn with_restore(self, restore: Option<Restore>) -> Self {
        Self {
            restore,
            start_empty: Some(Timestamp::now().to_string()),
            ..self
        }
    }

    /// Whether this front-end is one of several.
    pub(crate) fn has_standby(&self) -> bool {
        self.has_standby
    }

    /// Whether it may write to its volume before it is the active one.
    pub(crate) fn has_own_volume(&self) -> bool {
        self.has_own_volume
    }

    pub(crate) fn pod_uid(&self) -> Option<&str> {
        self.pod_uid.as_deref()
    }

    /// `None`: there are no metrics of OpenNebula's own objects.
    pub(crate) fn object_metrics(&self) -> Option<&ObjectMetrics> {
        self.object_metrics.as_ref()
    }

    /// Replaces the time of services.toml in which all services must stop.
    pub(crate) fn stop_timeout(&self) -> Option<Duration> {
        self.stop_timeout
    }

    pub(crate) fn disabled(&self) -> &BTreeSet<String> {
        &self.disabled
    }

    pub(crate) fn enabled(&self) -> &BTreeSet<String> {
        &self.enabled
    }

    /// The file that `ONEPOD_CONFIG` names.
    pub(crate) fn config(&self) -> Option<&Path> {
        self.config.as_deref()
    }

    pub(crate) fn overrides(&self) -> &Overrides {
        &self.overrides
    }

    /// The configuration of logins by LDAP and SAML.
    pub(crate) fn external_auth(&self) -> &ExternalAuth {
        &self.external_auth
    }

    /// The user's own files for the pod.
    pub(crate) fn extra_files(&self) -> &[ExtraFile] {
        &self.extra_files
    }

    /// Certificates of the user's own authorities, in PEM format.
    pub(crate) fn extra_cas(&self) -> Option<&str> {
        self.extra_cas.as_deref()
    }

    /// Variables that the user has set for services.
    pub(crate) fn service_environment(&self) -> &ServiceEnvironment {
        &self.service_environment
    }

    /// A setting's name and where its value came from, for messages: `ONE_KEY (environment)`.
    pub(crate) fn origin(&self, name: &str) -> String {
        match self.rows.iter().find(|row| row.name == name) {
            Some(row) => format!("{name} ({})", row.origin),
            None => name.to_owned(),
        }
    }

    /// Every setting, in the order of the table.
    pub(crate) fn rows(&self) -> &[Row] {
        &self.rows
    }

    /// Names and values of the settings and overrides that all front-ends of a cloud should have in common, with secrets hidden.
    pub(crate) fn common_values(&self) -> impl Iterator<Item = (String, String)> {
        const OF_POD: [&str; 4] = [
            "ONEPOD_POD_UID",
            "ONEPOD_LISTEN",
            "OPENNEBULA_ADVERTISED_ADDRESS",
            "OPENNEBULA_MONITOR_ADDRESS",
        ];
        // The active front-end follows changes of these files without a restart.
        let is_reloaded = |row: &Row| self.secret_files.iter().any(|(name, _)| *name == row.name);
        self.rows
            .iter()
            .filter(move |row| row.origin != Origin::Pod && !OF_POD.contains(&row.name) && !is_reloaded(row))
            .map(|row| (row.name.to_owned(), row.value.clone()))
            .chain(self.overrides.rows())
    }

    /// The files that may change while the container runs, by the name of their setting.
    pub(crate) fn secret_files(&self) -> &[(&'static str, PathBuf)] {
        &self.secret_files
    }

    /// Warnings about valid settings.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = &'static str> {
        let database = match &self.database {
            Database::Sqlite => None,
            Database::MySql(server) => values::database_password_warning(server.password().expose()),
        };
        let password = self.oneadmin_password.as_ref().map(Secret::expose);
        database
            .into_iter()
            .chain(password.and_then(values::oneadmin_password_warning))
    }

    /// The same with its secrets hidden, to show OpenNebula's files.
    pub(crate) fn masked(&self) -> Self {
        let mut masked = self.clone();
        if let Database::MySql(server) = &mut masked.database {
            server.password = Secret::new(overrides::HIDDEN);
        }
        masked.overrides = self.overrides.masked();
        *masked.external_auth = self.external_auth.masked();
        masked
    }

    /// The same for a pod whose proxy runs.
    pub(crate) fn with_proxy(mut self) -> Self {
        if let Database::MySql(server) = &mut self.database {
            server.has_proxy = true;
        }
        self
    }

    /// How long a renewal of the database's lease is valid. A standby waits that long for a front-end that was lost.
    pub(crate) fn lease_duration(&self) -> Duration {
        let default = if self.has_standby() { 7 } else { 15 };
        self.lease_duration.unwrap_or(Duration::from_secs(default))
    }

    pub(crate) fn with_database(self, database: Database) -> Self {
        Self { database, ..self }
    }

    #[cfg(test)]
    pub(crate) fn with_any_address(self, any_address: IpAddr) -> Self {
        Self { any_address, ..self }
    }
}

impl MySql {
    pub(crate) fn host(&self) -> &str {
        &self.host
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }

    pub(crate) fn user(&self) -> &str {
        &self.user
    }

    pub(crate) fn password(&self) -> &Secret {
        &self.password
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// `None`: connections are not encrypted.
    pub(crate) fn tls(&self) -> Option<&Tls> {
        self.tls.as_deref()
    }

    /// Whether services connect to the proxy, and not to the server.
    pub(crate) fn is_proxied(&self) -> bool {
        self.has_proxy || self.tls.is_some()
    }
}

#[cfg(test)]
mod tests;
