//! The settings of a start, typed and validated.
//!
//! `load` reads them from the environment: `raw` collects texts, `resolve` turns them into values by the rules of `values`, and
//! `table` describes each setting. All errors are found at once, before anything is written.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use onepod_os::log::{Format, Severity};

pub mod advertised;
pub mod api;
pub mod auth;
pub mod backup;
pub mod blanks;
mod cron;
pub(crate) mod error;
pub mod external_auth;
pub mod extra_files;
pub mod federation;
mod fencing;
pub mod helm;
pub mod identity;
mod load;
mod metrics;
pub mod onegate_proxy;
pub mod overrides;
mod pem;
mod purge;
mod raw;
pub mod redaction;
pub mod reference;
mod resolve;
pub mod schema;
mod secret;
mod secret_paths;
mod service_environment;
mod source;
pub mod ssh_key;
pub mod table;
pub mod text;
pub mod time_zone;
pub mod tls;
pub mod trust;
mod values;
pub mod vendor;

pub(crate) use advertised::Advertised;
pub use backup::{Backup, Restore, Selection};
pub use cron::CronSchedule;
pub use error::ConfigErrors;
pub use error::{ConfigError, Origin};
pub(crate) use external_auth::ExternalAuth;
pub use extra_files::ExtraFile;
pub use load::load;
pub use load::load_with_services;
pub use metrics::{ObjectMetrics, VmLabel};
pub use overrides::Overrides;
pub use purge::Purge;
pub use raw::is_setting;
pub use secret::Secret;
pub(crate) use service_environment::ServiceEnvironment;
pub use ssh_key::{SshKey, SshKeyError};
pub use tls::{Encryption, Tls};
pub use values::{InvalidValue, is_host_name, switch};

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
    replica: Replica,
    service_address: Option<String>,
    converts_charset: bool,
    /// Boxed, because settings are part of large futures.
    backup: Option<Box<Backup>>,
    restore: Option<Restore>,
    /// Boxed, because settings are part of large futures.
    zone_role: Option<Box<federation::Role>>,
    zone_id: Option<i32>,
    installation_name: Option<String>,
    start_empty: Option<String>,
    object_metrics: Option<ObjectMetrics>,
    /// Boxed, because settings are part of large futures.
    purge: Option<Box<Purge>>,
    hypervisor_drivers: BTreeSet<String>,
    fencing_silence: Option<Duration>,
    stop_timeout: Option<Duration>,
    disabled: BTreeSet<String>,
    enabled: BTreeSet<String>,
    config: Option<PathBuf>,
    overrides: Overrides,
    /// Boxed, because settings are part of large futures.
    external_auth: Box<ExternalAuth>,
    extra_files: Vec<ExtraFile>,
    extra_cas: Option<String>,
    image_mirrors: BTreeSet<String>,
    service_environment: ServiceEnvironment,
    rows: Vec<Row>,
    secret_files: Vec<(&'static str, PathBuf)>,
    source: Arc<source::Source>,
}

/// The pod's place in its `StatefulSet`.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Replica {
    uid: Option<String>,
    revision: Option<String>,
    updated_first: Option<String>,
}

#[derive(Debug, Clone)]
pub enum Database {
    /// A file on the volume.
    Sqlite,
    /// A server of `MariaDB` or `MySQL`.
    MySql(MySql),
}

impl Database {
    /// The name in `DB_BACKEND` and in `oned.conf`.
    pub fn backend(&self) -> &'static str {
        match self {
            Self::Sqlite => "sqlite",
            Self::MySql(_) => "mysql",
        }
    }

    /// The name that a user gives to allow that the database is replaced.
    pub fn name(&self) -> &str {
        match self {
            Self::Sqlite => "one.db",
            Self::MySql(server) => server.name(),
        }
    }
}

#[derive(Debug, Clone)]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct MySql {
    host: String,
    port: u16,
    user: String,
    password: Secret,
    password_file: Option<PathBuf>,
    /// Whether the password was given after a byte order mark.
    had_bom: bool,
    name: String,
    /// Boxed, because it is large.
    encryption: Encryption,
    /// Services use the proxy even without encryption.
    has_proxy: bool,
    has_cache: bool,
    has_monitoring_indexes: bool,
    address: Option<IpAddr>,
}

/// One setting as `onepod check` shows it; the value of a secret is replaced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    pub name: &'static str,
    pub value: String,
    pub origin: Origin,
}

impl Settings {
    pub fn oneadmin_password(&self) -> Option<&Secret> {
        self.oneadmin_password.as_ref()
    }

    pub fn one_key(&self) -> Option<&Secret> {
        self.one_key.as_ref()
    }

    pub fn fireedge_key(&self) -> Option<&Secret> {
        self.fireedge_key.as_ref()
    }

    pub fn serveradmin_secret(&self) -> Option<&Secret> {
        self.serveradmin_secret.as_ref()
    }

    pub fn ssh_key(&self) -> Option<&SshKey> {
        self.ssh_key.as_ref()
    }

    /// Host keys of the hypervisors, whole lines of a `known_hosts` file.
    pub fn known_hosts(&self) -> Option<&str> {
        self.known_hosts.as_deref()
    }

    pub fn database(&self) -> &Database {
        &self.database
    }

    pub fn advertised(&self) -> &Advertised {
        &self.advertised
    }

    pub fn hostname(&self) -> &str {
        &self.hostname
    }

    /// Where hypervisors send monitoring data, or `auto`.
    pub fn monitor_address(&self) -> &str {
        &self.monitor_address
    }

    pub fn listen(&self) -> SocketAddr {
        self.listen
    }

    /// The address on which a server accepts connections to all addresses of the pod.
    pub fn any_address(&self) -> IpAddr {
        self.any_address
    }

    pub fn log_format(&self) -> Format {
        self.log_format
    }

    /// The least severity of onepod's own records.
    pub fn log_level(&self) -> Severity {
        self.log_level
    }

    /// Whether tables in `utf8mb3` are converted.
    pub fn converts_charset(&self) -> bool {
        self.converts_charset
    }

    /// `host:port` of the API behind the Kubernetes Service.
    pub fn service_address(&self) -> Option<&str> {
        self.service_address.as_deref()
    }

    pub fn keep_dumps(&self) -> usize {
        self.keep_dumps
    }

    /// `None`: this front-end makes no backups.
    pub fn backup(&self) -> Option<&Backup> {
        self.backup.as_deref()
    }

    pub fn restore(&self) -> Option<&Restore> {
        self.restore.as_ref()
    }

    pub fn installation_name(&self) -> Option<&str> {
        self.installation_name.as_deref()
    }

    /// The word that permits one empty cloud after a loss.
    pub fn start_empty(&self) -> Option<&str> {
        self.start_empty.as_deref()
    }

    /// For a drill, which chooses by itself what its empty database gets.
    #[must_use]
    pub fn with_restore(self, restore: Option<Restore>) -> Self {
        Self {
            restore,
            start_empty: Some(Timestamp::now().to_string()),
            ..self
        }
    }

    /// Whether this front-end is one of several.
    pub fn has_standby(&self) -> bool {
        self.has_standby
    }

    /// Whether it may write to its volume before it is the active one.
    pub fn has_own_volume(&self) -> bool {
        self.has_own_volume
    }

    pub fn pod_uid(&self) -> Option<&str> {
        self.replica.uid.as_deref()
    }

    pub fn pod_revision(&self) -> Option<&str> {
        self.replica.revision.as_deref()
    }

    /// The name of the pod that a rolling update replaces first.
    pub fn pod_updated_first(&self) -> Option<&str> {
        self.replica.updated_first.as_deref()
    }

    /// `None`: there are no metrics of OpenNebula's own objects.
    pub fn object_metrics(&self) -> Option<&ObjectMetrics> {
        self.object_metrics.as_ref()
    }

    /// `None`: nothing is purged.
    pub fn purge(&self) -> Option<&Purge> {
        self.purge.as_deref()
    }

    /// Empty: all that the release has.
    pub fn hypervisor_drivers(&self) -> &BTreeSet<String> {
        &self.hypervisor_drivers
    }

    /// How long a host must be silent before it is fenced, if the user has said so.
    pub fn fencing_silence(&self) -> Option<Duration> {
        self.fencing_silence
    }

    /// Replaces the time of services.toml in which all services must stop.
    pub fn stop_timeout(&self) -> Option<Duration> {
        self.stop_timeout
    }

    pub fn disabled(&self) -> &BTreeSet<String> {
        &self.disabled
    }

    pub fn enabled(&self) -> &BTreeSet<String> {
        &self.enabled
    }

    /// The file that `ONEPOD_CONFIG` names.
    pub fn config(&self) -> Option<&Path> {
        self.config.as_deref()
    }

    pub fn overrides(&self) -> &Overrides {
        &self.overrides
    }

    /// The configuration of logins by LDAP and SAML.
    pub fn external_auth(&self) -> &ExternalAuth {
        &self.external_auth
    }

    /// The user's own files for the pod.
    pub fn extra_files(&self) -> &[ExtraFile] {
        &self.extra_files
    }

    /// Certificates of the user's own authorities, in PEM format.
    pub fn extra_cas(&self) -> Option<&str> {
        self.extra_cas.as_deref()
    }

    /// The host names, addresses and networks from which tenants may download images, besides public addresses.
    pub fn image_mirrors(&self) -> &BTreeSet<String> {
        &self.image_mirrors
    }

    /// Variables that the user has set for services.
    pub fn service_environment(&self) -> &ServiceEnvironment {
        &self.service_environment
    }

    /// The file with the declared cloud, and the directory with its secrets. Their content cannot keep a front-end from starting.
    pub fn cloud_files(&self) -> [PathBuf; 2] {
        ["ONEPOD_CLOUD", "ONEPOD_CLOUD_SECRETS"].map(|name| {
            let row = self.rows.iter().find(|row| row.name == name);
            row.map_or_default(|row| PathBuf::from(&row.value))
        })
    }

    /// A setting's name and where its value came from, for messages: `ONE_KEY (environment)`.
    pub fn origin(&self, name: &str) -> String {
        match self.rows.iter().find(|row| row.name == name) {
            Some(row) => format!("{name} ({})", row.origin),
            None => name.to_owned(),
        }
    }

    /// Every setting, in the order of the table.
    pub fn rows(&self) -> &[Row] {
        &self.rows
    }

    /// Names and values of the settings and overrides that all front-ends of a cloud should have in common, with secrets hidden.
    pub fn common_values(&self) -> impl Iterator<Item = (String, String)> {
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
            .map(|row| match row.name {
                // A front-end that has given way to a new revision reads its own copies.
                "ONEPOD_CONFIG" | "ONEPOD_FILES" if row.origin != Origin::Unset => {
                    (row.name.to_owned(), "set".to_owned())
                }
                _ => (row.name.to_owned(), row.value.clone()),
            })
            .chain(self.overrides.rows())
    }

    /// The files that may change while the container runs, by the name of their setting.
    pub fn secret_files(&self) -> &[(&'static str, PathBuf)] {
        &self.secret_files
    }

    /// Warnings about valid settings.
    pub fn warnings(&self) -> impl Iterator<Item = &'static str> {
        let database = match &self.database {
            Database::Sqlite => None,
            Database::MySql(server) => values::database_password_warning(server.password().expose()),
        };
        let password = self.oneadmin_password.as_ref().map(Secret::expose);
        database
            .into_iter()
            .chain(password.and_then(values::oneadmin_password_warning))
            .chain(values::monitor_address_warning(&self.monitor_address))
            .chain(self.overrides.warnings.clone())
    }

    /// The same with its secrets hidden, to show OpenNebula's files.
    #[must_use]
    pub fn masked(&self) -> Self {
        let mut masked = self.clone();
        if let Database::MySql(server) = &mut masked.database {
            server.password = Secret::new(overrides::HIDDEN);
        }
        masked.overrides = self.overrides.masked();
        *masked.external_auth = self.external_auth.masked();
        masked
    }

    /// The same for a pod whose proxy runs.
    #[must_use]
    pub fn with_proxy(mut self) -> Self {
        if let Database::MySql(server) = &mut self.database {
            server.has_proxy = true;
        }
        self
    }

    /// How long a renewal of the database's lease is valid. A standby waits that long for a front-end that was lost.
    pub fn lease_duration(&self) -> Duration {
        let default = if self.has_standby() { 7 } else { 15 };
        self.lease_duration.unwrap_or(Duration::from_secs(default))
    }

    #[must_use]
    pub fn with_database(self, database: Database) -> Self {
        Self { database, ..self }
    }

    /// For tests that must not depend on whether the machine has IPv6.
    #[must_use]
    pub fn with_any_address(self, any_address: IpAddr) -> Self {
        Self { any_address, ..self }
    }
}

impl MySql {
    /// The host for which the client libraries use a Unix socket.
    pub const SOCKET_HOST: &str = "localhost";

    pub fn host(&self) -> &str {
        &self.host
    }

    /// The same server at this address, whatever its host name leads to. Its certificate must still have that name.
    #[must_use]
    pub fn with_address(self, address: IpAddr) -> Self {
        Self {
            address: Some(address),
            ..self
        }
    }

    pub fn address(&self) -> Option<IpAddr> {
        self.address
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    pub fn user(&self) -> &str {
        &self.user
    }

    pub fn password(&self) -> &Secret {
        &self.password
    }

    /// The same account with the byte order mark that was before its password, if there was one. MariaDB's image
    /// reads the same file, and takes the mark for a part of the password.
    pub fn with_bom(&self) -> Option<Self> {
        self.had_bom.then(|| Self {
            password: Secret::new(format!("\u{feff}{}", self.password.expose())),
            had_bom: false,
            ..self.clone()
        })
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn encryption(&self) -> &Encryption {
        &self.encryption
    }

    /// `None`: connections need not be encrypted.
    pub fn tls(&self) -> Option<&Tls> {
        match &self.encryption {
            Encryption::Required(tls) => Some(tls),
            Encryption::Disabled | Encryption::Preferred => None,
        }
    }

    /// Whether services connect to the proxy, and not to the server.
    pub fn is_proxied(&self) -> bool {
        self.has_proxy || self.tls().is_some()
    }

    /// Whether the proxy may answer repeated lookups itself.
    pub fn has_cache(&self) -> bool {
        self.has_cache
    }

    pub fn has_monitoring_indexes(&self) -> bool {
        self.has_monitoring_indexes
    }

    /// The host to which the services connect.
    pub fn host_for_services(&self) -> &str {
        if self.is_proxied() {
            Self::SOCKET_HOST
        } else {
            self.host()
        }
    }
}

#[cfg(test)]
mod tests;
