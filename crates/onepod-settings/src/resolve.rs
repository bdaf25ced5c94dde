//! From raw settings to typed ones: applies the rule of each setting, then checks the settings against each other.
//!
//! Also reads the files that `ONEPOD_CONFIG` and `ONEPOD_FILES` name. Writes nothing.

use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use onepod_os::files;

use super::advertised::{self, Advertised};
use super::backup::{self, Backup, Repository, Restore};
use super::error::{ConfigError, ConfigErrors, Origin};
use super::external_auth::ExternalAuth;
use super::extra_files::{self, ExtraFile};
use super::federation::Role;
use super::metrics::{self, ObjectMetrics};
use super::overrides::{Overrides, mask};
use super::purge::{self, Purge};
use super::raw::{self, Given, Raw};
use super::secret::Secret;
use super::service_environment::{self, ServiceEnvironment};
use super::source::Source;
use super::ssh_key::{SshKey, SshKeyError};
use super::table::{self, Form, Setting, TABLE};
use super::tls::{self, Encryption, Mode, Pem, Tls, Verification};
use super::values::{self, Backend, InvalidValue};
use super::{Database, MySql, Replica, Row, Settings, pem, text};

mod zone;

/// Typed settings, or all errors: `errors` has those of the reading.
pub(super) fn resolve(
    raw: &Raw,
    source: &Arc<Source>,
    errors: Vec<ConfigError>,
) -> Result<Settings, ConfigErrors> {
    let mut resolver = Resolver { raw, errors };
    match resolver.settings(source) {
        Some(settings) if resolver.errors.is_empty() => Ok(settings),
        _ => Err(ConfigErrors::new(resolver.errors)),
    }
}

/// How `onepod check` shows a setting.
fn row(setting: &'static Setting, raw: &Raw, hostname: &str) -> Row {
    let (value, origin) = match raw.get(setting.name) {
        Some(Given { text, origin, .. }) => {
            let value = match (setting.form, text.lines().count()) {
                (Form::Plain | Form::Line, _) => text.clone(),
                (Form::Text, 1) => "1 line".to_owned(),
                (Form::Text, many) => format!("{many} lines"),
                (Form::Url, _) => mask::without_secrets(text),
                (Form::Secret, _) => "(hidden)".to_owned(),
            };
            (value, origin.clone())
        }
        None => match (setting.name, raw.get("OPENNEBULA_ADVERTISED_ADDRESS")) {
            ("OPENNEBULA_HOSTNAME", None) => (hostname.to_owned(), Origin::Pod),
            ("OPENNEBULA_HOSTNAME", Some(_)) => (hostname.to_owned(), Origin::Unset),
            ("OPENNEBULA_MONITOR_ADDRESS", Some(address)) => (address.text.clone(), Origin::Unset),
            _ => (setting.default.to_owned(), Origin::Unset),
        },
    };
    Row {
        name: setting.name,
        value,
        origin,
    }
}

/// `[::]` means all addresses, on a kernel without IPv6 too.
fn available(listen: SocketAddr, any_address: IpAddr) -> SocketAddr {
    if listen.ip() == Ipv6Addr::UNSPECIFIED {
        SocketAddr::new(any_address, listen.port())
    } else {
        listen
    }
}

fn ssh_key(text: &str) -> Result<SshKey, InvalidValue> {
    SshKey::parse(text).map_err(|error| InvalidValue {
        problem: format!("the key is {error}"),
        advice: match error {
            SshKeyError::Format(_) => {
                "Give the whole file, beginning with -----BEGIN OPENSSH PRIVATE KEY-----; `ssh-keygen -p -f FILE` \
                 converts older formats."
            }
            SshKeyError::Passphrase => "Remove it: ssh-keygen -p -N '' -f FILE",
            SshKeyError::Kind(_) | SshKeyError::Random(_) => "Use an ed25519, ecdsa or rsa key.",
        }
        .to_owned(),
    })
}

/// Reads typed values and collects the errors.
struct Resolver<'a> {
    raw: &'a Raw,
    errors: Vec<ConfigError>,
}

impl Resolver<'_> {
    fn settings(&mut self, source: &Arc<Source>) -> Option<Settings> {
        // All rules are applied before the first missing value ends this.
        let oneadmin_password = self.secret("ONEADMIN_PASSWORD", values::oneadmin_password);
        let one_key = self.secret("ONE_KEY", values::one_key);
        let fireedge_key = self.secret("FIREEDGE_KEY", values::fireedge_key);
        let serveradmin_secret = self.secret("SERVERADMIN_SECRET", values::serveradmin_secret);
        let ssh_key = self.value("SSH_PRIVATE_KEY", ssh_key);
        let known_hosts = self.value("SSH_KNOWN_HOSTS", values::known_hosts);
        let database = self.database();
        let advertised = self.advertised();
        let derived_name = advertised.as_ref().and_then(Advertised::hostname);
        let hostname = self.hostname(derived_name.unwrap_or(&source.pod.hostname));
        let monitor_address = self.monitor_address(advertised.as_ref());
        let listen = self.value_or_default("ONEPOD_LISTEN", values::listen);
        let any_address = source.pod.any_address;
        let log_format = self.value_or_default("ONEPOD_LOG_FORMAT", values::log_format);
        let log_level = self.value_or_default("ONEPOD_LOG_LEVEL", values::log_level);
        let lease_duration = self.value("ONEPOD_LEASE_DURATION", values::lease_duration);
        let keep_dumps = self.value_or_default("ONEPOD_KEEP_DUMPS", values::keep_dumps);
        let has_standby = self.has_standby(database.as_ref());
        let has_own_volume = self.value_or_default("ONEPOD_OWN_VOLUME", values::yes_or_no);
        let service_url = self.value("OPENNEBULA_SERVICE_URL", values::service_url);
        let replica = self.replica();
        let converts_charset = self.value_or_default("ONEPOD_CONVERT_CHARSET", values::yes_or_no);
        let metrics_interval = self.value("ONEPOD_METRICS_INTERVAL", values::metrics_interval);
        let metrics_port = self.value("ONEPOD_METRICS_PORT", values::port);
        let vm_labels = self.value("ONEPOD_METRICS_VM_LABELS", metrics::vm_labels);
        // Without a value, services.toml decides.
        let stop_timeout = self.value("ONEPOD_STOP_TIMEOUT", values::stop_timeout);
        let (disabled, enabled) = self.switched_services(source);
        let backup = self.backup(source);
        let purge = self.purge();
        let hypervisor_drivers = self.value("OPENNEBULA_HYPERVISOR_DRIVERS", values::driver_names);
        let fencing_silence = self.value("ONEPOD_FENCING_SILENCE", super::fencing::silence);
        let (config, overrides, external_auth) = self.config_file();
        let restore = self.restore(&overrides);
        let zone_role = self.zone_role(database.as_ref(), &overrides, restore.as_ref());
        let installation_name = self.value("OPENNEBULA_INSTALLATION_NAME", backup::installation_name);
        let extra_cas = self.extra_cas();
        let image_mirrors = self.value("ONEPOD_IMAGE_MIRRORS", values::image_mirrors);
        let service_environment = service_environment::read(source).unwrap_or_else(|errors| {
            self.errors.extend(errors);
            ServiceEnvironment::default()
        });
        let extra_files = self.extra_files(&external_auth);
        let hostname = hostname?;
        Some(Settings {
            rows: TABLE
                .iter()
                .map(|setting| row(setting, self.raw, &hostname))
                .collect(),
            oneadmin_password,
            one_key,
            fireedge_key,
            serveradmin_secret,
            ssh_key,
            known_hosts,
            database: database?,
            advertised: Box::new(advertised?),
            hostname,
            monitor_address: monitor_address?,
            listen: available(listen?, any_address),
            any_address,
            log_format: log_format?,
            log_level: log_level?,
            keep_dumps: keep_dumps?,
            lease_duration,
            has_standby: has_standby?,
            has_own_volume: has_own_volume?,
            replica,
            service_address: service_url.map(|url| url.authority()),
            converts_charset: converts_charset?,
            backup: backup.map(Box::new),
            restore,
            zone_id: zone_role.as_ref().map(Role::zone_id),
            zone_role: zone_role.map(Box::new),
            installation_name,
            start_empty: self.start_empty(),
            object_metrics: metrics_interval.map(|interval| ObjectMetrics {
                interval,
                port: metrics_port,
                vm_labels: vm_labels.unwrap_or_default(),
            }),
            purge: purge.map(Box::new),
            hypervisor_drivers: hypervisor_drivers.unwrap_or_default(),
            fencing_silence,
            stop_timeout,
            disabled,
            enabled,
            config,
            overrides,
            external_auth: Box::new(external_auth),
            extra_files,
            extra_cas,
            image_mirrors: image_mirrors.unwrap_or_default(),
            service_environment,
            secret_files: self.raw.files(),
            source: Arc::clone(source),
        })
    }

    /// The services that are switched off, and those that are switched on.
    fn switched_services(&mut self, source: &Source) -> (BTreeSet<String>, BTreeSet<String>) {
        let services = source.services.as_deref();
        let disabled = self.services("ONEPOD_DISABLE", services);
        let enabled = self.services("ONEPOD_ENABLE", services);
        for name in enabled.intersection(&disabled) {
            let problem = format!("ONEPOD_DISABLE names \"{name}\" too");
            self.refuse("ONEPOD_ENABLE", problem, "Remove it from one of the two.");
        }
        (disabled, enabled)
    }

    fn replica(&mut self) -> Replica {
        Replica {
            uid: self.value("ONEPOD_POD_UID", values::pod_uid),
            revision: self.value("STATEFULSET_REVISION", |text| Ok(text.to_owned())),
            updated_first: self.value("STATEFULSET_UPDATED_FIRST", |text| Ok(text.to_owned())),
        }
    }

    fn refuse(&mut self, name: &str, problem: impl Into<String>, advice: impl Into<String>) {
        let given = self.raw.get(name);
        let origin = given.map_or(Origin::Unset, |given| given.origin.clone());
        self.errors.push(ConfigError::new(name, origin, problem, advice));
    }

    /// The value of a setting, if it was given and is valid.
    fn value<T>(&mut self, name: &str, rule: impl Fn(&str) -> Result<T, InvalidValue>) -> Option<T> {
        rule(&self.raw.get(name)?.text)
            .map_err(|InvalidValue { problem, advice }| self.refuse(name, problem, advice))
            .ok()
    }

    /// The same with the default of the table where none was given.
    fn value_or_default<T>(
        &mut self,
        name: &str,
        rule: impl Fn(&str) -> Result<T, InvalidValue>,
    ) -> Option<T> {
        if self.raw.mentions(name) {
            self.value(name, rule)
        } else {
            rule(table::find(name)?.default).ok()
        }
    }

    fn secret(&mut self, name: &str, rule: impl Fn(&str) -> Result<String, InvalidValue>) -> Option<Secret> {
        self.value(name, rule).map(Secret::new)
    }

    fn purge(&mut self) -> Option<Purge> {
        let after_days = self.value("ONEPOD_PURGE_AFTER_DAYS", purge::days);
        let includes_history = self.value_or_default("ONEPOD_PURGE_HISTORY", values::yes_or_no);
        let schedule = self.value_or_default("ONEPOD_PURGE_SCHEDULE", backup::schedule);
        Some(Purge {
            after_days: after_days?,
            includes_history: includes_history?,
            schedule: schedule?,
        })
    }

    fn advertised(&mut self) -> Option<Advertised> {
        let address = self.value("OPENNEBULA_ADVERTISED_ADDRESS", advertised::address);
        let ssh_port = self.value_or_default("OPENNEBULA_ADVERTISED_SSH_PORT", values::port);
        let onegate_port = self.value_or_default("OPENNEBULA_ADVERTISED_ONEGATE_PORT", values::port);
        let has_onegate_proxy = self.value_or_default("OPENNEBULA_ONEGATE_PROXY", values::yes_or_no)?;
        if has_onegate_proxy && address.as_deref().is_some_and(advertised::is_ipv6) {
            let advice = "Set OPENNEBULA_ADVERTISED_ADDRESS to an IPv4 address, or remove it.";
            self.refuse(
                "OPENNEBULA_ONEGATE_PROXY",
                "the proxy cannot connect to an IPv6 address",
                advice,
            );
        }
        let name = self
            .raw
            .get("OPENNEBULA_HOSTNAME")
            .map(|given| given.text.clone());
        Some(Advertised {
            ssh_address: address.clone().or(name),
            address,
            ssh_port: ssh_port?,
            onegate_port: onegate_port?,
            has_onegate_proxy,
        })
    }

    fn monitor_address(&mut self, advertised: Option<&Advertised>) -> Option<String> {
        const SETTING: &str = "OPENNEBULA_MONITOR_ADDRESS";
        match advertised.and_then(|advertised| advertised.address.clone()) {
            Some(address) if !self.raw.mentions(SETTING) => Some(address),
            _ => self.value_or_default(SETTING, values::monitor_address),
        }
    }

    /// Without a setting, `default` is used; if that is not valid, the setting is required.
    fn hostname(&mut self, default: &str) -> Option<String> {
        if self.raw.mentions("OPENNEBULA_HOSTNAME") {
            return self.value("OPENNEBULA_HOSTNAME", values::hostname);
        }
        values::hostname(default)
            .map_err(|InvalidValue { problem, .. }| {
                let advice = "Set OPENNEBULA_HOSTNAME to a name at which hypervisors reach the front-end.";
                let error = ConfigError::new("OPENNEBULA_HOSTNAME", Origin::Pod, problem, advice);
                self.errors.push(error);
            })
            .ok()
    }

    fn database(&mut self) -> Option<Database> {
        let backend = self.value_or_default("DB_BACKEND", values::backend);
        let host = self.value("DB_HOST", values::database_host);
        let port = self.value_or_default("DB_PORT", values::port);
        let user = self.value_or_default("DB_USER", values::database_user);
        let password = self.secret("DB_PASSWORD", values::database_password);
        let name = self.value_or_default("DB_NAME", values::database_name);
        let encryption = self.database_encryption();
        let has_cache = self.value_or_default("DB_CACHE", values::yes_or_no);
        let has_monitoring_indexes = self.value_or_default("DB_MONITORING_INDEXES", values::yes_or_no);
        if backend? == Backend::Sqlite {
            let names = TABLE.iter().map(|setting| setting.name);
            for name in names.filter(|name| name.starts_with("DB_") && *name != "DB_BACKEND") {
                if self.raw.get(name).is_some() {
                    let problem = "it has no effect with DB_BACKEND=sqlite";
                    self.refuse(name, problem, "Set DB_BACKEND=mysql, or remove it.");
                }
            }
            return Some(Database::Sqlite);
        }
        for (name, advice) in [
            ("DB_HOST", "Set it to the host name of the database."),
            (
                "DB_PASSWORD",
                "Set it, or DB_PASSWORD_FILE to the path of a file that holds it.",
            ),
        ] {
            if !self.raw.mentions(name) {
                self.refuse(name, "it is required with DB_BACKEND=mysql", advice);
            }
        }
        let given = self.raw.get("DB_PASSWORD")?;
        let password_file = match &given.origin {
            Origin::File { path, .. } => Some(path.clone()),
            _ => None,
        };
        Some(Database::MySql(MySql {
            host: host?,
            port: port?,
            user: user?,
            password: password?,
            password_file,
            had_bom: given.had_bom,
            name: name?,
            encryption: encryption?,
            has_proxy: false,
            has_cache: has_cache?,
            has_monitoring_indexes: has_monitoring_indexes?,
            address: None,
        }))
    }

    fn database_encryption(&mut self) -> Option<Encryption> {
        let mode = self.value_or_default("DB_TLS", tls::mode);
        let mut pem = |name: &str, rule: fn(&str) -> Result<String, InvalidValue>| {
            Some(Pem::new(self.value(name, rule)?, self.raw.get(name)?))
        };
        let authorities = pem("DB_TLS_CA", tls::certificates);
        let certificate = pem("DB_TLS_CERT", tls::certificates);
        let key = pem("DB_TLS_KEY", tls::key);
        for (given, missing) in [("DB_TLS_CERT", "DB_TLS_KEY"), ("DB_TLS_KEY", "DB_TLS_CERT")] {
            if self.raw.get(given).is_some() && !self.raw.mentions(missing) {
                let problem = format!("it is required with {given}");
                self.refuse(missing, problem, "Set both, or none.");
            }
        }
        let mode = mode?;
        let files = ["DB_TLS_CA", "DB_TLS_CERT", "DB_TLS_KEY"];
        let (without_effect, name): (&[&str], _) = match mode {
            Mode::Disabled => (&files, "disabled"),
            Mode::Prefer => (&files, "prefer"),
            Mode::Require(Verification::None) => (&["DB_TLS_CA"], "require"),
            Mode::Require(_) => (&[], ""),
        };
        for setting in without_effect {
            if self.raw.get(setting).is_some() {
                let problem = format!("it has no effect with DB_TLS={name}");
                self.refuse(setting, problem, "Set DB_TLS=verify, or remove it.");
            }
        }
        Some(match mode {
            Mode::Disabled => Encryption::Disabled,
            Mode::Prefer => Encryption::Preferred,
            Mode::Require(verification) => Encryption::Required(Box::new(Tls {
                verification,
                authorities,
                client: certificate.zip(key),
            })),
        })
    }

    fn backup(&mut self, source: &Source) -> Option<Backup> {
        let repository = self.value("ONEPOD_BACKUP_REPOSITORY", backup::repository);
        let password = self.secret("ONEPOD_BACKUP_PASSWORD", backup::password);
        let access_key = self.value("ONEPOD_BACKUP_ACCESS_KEY_ID", backup::access_key);
        let access_secret = self.secret("ONEPOD_BACKUP_SECRET_ACCESS_KEY", backup::access_key);
        let ssh_key = self.value("ONEPOD_BACKUP_SSH_KEY", ssh_key);
        let schedule = self.value_or_default("ONEPOD_BACKUP_SCHEDULE", backup::schedule);
        let keep = self.value_or_default("ONEPOD_BACKUP_KEEP", backup::keep);
        let include = self.value("ONEPOD_BACKUP_INCLUDE", backup::include);
        let has_disks = self.value_or_default("ONEPOD_BACKUP_DISKS", values::yes_or_no);
        let is_given = |name: &str| self.raw.mentions(name);
        if !is_given("ONEPOD_BACKUP_REPOSITORY") {
            let others = TABLE.iter().map(|setting| setting.name);
            let others = others
                .filter(|name| name.starts_with("ONEPOD_BACKUP_") || name.starts_with("ONEPOD_RESTORE_"));
            if let Some(name) = others.into_iter().find(|name| is_given(name)) {
                let problem = "it has no effect without ONEPOD_BACKUP_REPOSITORY";
                self.refuse(name, problem, "Set the repository, or remove it.");
            }
            return None;
        }
        if !is_given("ONEPOD_BACKUP_PASSWORD") {
            let problem = "it is required with ONEPOD_BACKUP_REPOSITORY";
            let advice = "Set it, or ONEPOD_BACKUP_PASSWORD_FILE to the path of a file that holds it.";
            self.refuse("ONEPOD_BACKUP_PASSWORD", problem, advice);
        }
        if repository.as_ref().is_some_and(Repository::is_sftp) && !self.raw.mentions("ONEPOD_BACKUP_SSH_KEY")
        {
            let problem = "it is required with an SFTP repository";
            let advice = "Set it, or ONEPOD_BACKUP_SSH_KEY_FILE to the path of a file that holds it.";
            self.refuse("ONEPOD_BACKUP_SSH_KEY", problem, advice);
        }
        let id = "ONEPOD_BACKUP_ACCESS_KEY_ID";
        let secret = "ONEPOD_BACKUP_SECRET_ACCESS_KEY";
        for (given, missing) in [(id, secret), (secret, id)] {
            if self.raw.mentions(given) && !self.raw.mentions(missing) {
                self.refuse(
                    missing,
                    format!("it is required with {given}"),
                    "Set both, or none.",
                );
            }
        }
        Some(Backup {
            repository: repository?,
            password: password?,
            access_key: access_key.zip(access_secret),
            ssh_key,
            schedule: schedule?,
            keep: keep?,
            include: include.unwrap_or_default(),
            has_disks: has_disks?,
            identity: source.identity(),
        })
    }

    fn has_standby(&mut self, database: Option<&Database>) -> Option<bool> {
        let has_standby = self.value_or_default("ONEPOD_STANDBY", values::yes_or_no);
        if has_standby == Some(true) && matches!(database, Some(Database::Sqlite)) {
            let problem = "several front-ends need a database server for their lease".to_owned();
            self.refuse(
                "ONEPOD_STANDBY",
                problem,
                "Set DB_HOST, or only run one front-end.",
            );
        }
        has_standby
    }

    fn start_empty(&self) -> Option<String> {
        let word = &self.raw.get("ONEPOD_START_EMPTY")?.text;
        let is_off = word.trim().is_empty() || values::switch(word) == Some(false);
        (!is_off).then(|| word.clone())
    }

    fn restore(&mut self, overrides: &Overrides) -> Option<Restore> {
        let is_clone = self.value_or_default("ONEPOD_RESTORE_CLONE", values::yes_or_no);
        let is_volume_only = self.value_or_default("ONEPOD_RESTORE_VOLUME_ONLY", values::yes_or_no);
        let mode = overrides.text("oned", crate::vendor::keys::FEDERATION_MODE.name);
        let is_federated = mode.is_some_and(|mode| !mode.trim().eq_ignore_ascii_case("STANDALONE"));
        if is_clone == Some(true) && is_federated {
            let problem =
                "a clone with FEDERATION/MODE would take the place of its original in the federation";
            self.refuse(
                "ONEPOD_RESTORE_CLONE",
                problem,
                "Remove FEDERATION from the clone's configuration.",
            );
        }
        let snapshot = self.value("ONEPOD_RESTORE_SNAPSHOT", backup::selection)?;
        let text = |name: &str| self.raw.get(name).map(|given| given.text.clone());
        let selected = text("ONEPOD_RESTORE_SNAPSHOT")?;
        Some(Restore {
            snapshot,
            token: text("ONEPOD_RESTORE_TOKEN").unwrap_or_else(|| selected.clone()),
            selected,
            overwrite: text("ONEPOD_RESTORE_OVERWRITE"),
            is_clone: is_clone?,
            is_volume_only: is_volume_only?,
        })
    }

    /// The services that a setting names; each must exist, where the services are known.
    fn services(&mut self, setting: &str, services: Option<&[String]>) -> BTreeSet<String> {
        let given = self.raw.get(setting);
        let names = given.map_or_default(|given| values::names(&given.text));
        for name in &names {
            if let Some(services) = services.filter(|services| !services.contains(name)) {
                let problem = format!("there is no service \"{name}\"");
                let advice = format!("The services are {}.", services.join(", "));
                self.refuse(setting, problem, advice);
            }
        }
        names
    }

    /// The file of `ONEPOD_CONFIG` and its content.
    fn config_file(&mut self) -> (Option<PathBuf>, Overrides, ExternalAuth) {
        let Some(given) = self.raw.get("ONEPOD_CONFIG") else {
            return Default::default();
        };
        let path = Path::new(&given.text);
        let text = raw::read_limited(path)
            .and_then(|bytes| text::decode(&bytes).ok_or_else(|| io::Error::other("it is not UTF-8 text")));
        let errors = match text {
            Ok(text) => match (Overrides::parse(&text), ExternalAuth::parse(&text)) {
                (Ok(overrides), Ok(auth)) => return (Some(path.to_owned()), overrides, auth),
                (overrides, auth) => {
                    let problems = [overrides.err(), auth.err()].into_iter().flatten().flatten();
                    problems
                        .chain(crate::blanks::in_syntax(&text))
                        .map(|problem| ConfigError::in_overrides(path, &problem))
                        .collect()
                }
            },
            Err(error) => vec![ConfigError::new(
                "ONEPOD_CONFIG",
                Origin::file("ONEPOD_CONFIG", path),
                format!("the file cannot be read: {error}"),
                raw::file_advice(&error),
            )],
        };
        self.errors.extend(errors);
        Default::default()
    }

    /// The certificates in the files of a directory.
    fn extra_cas(&mut self) -> Option<String> {
        const SETTING: &str = "ONEPOD_EXTRA_CAS";
        let directory = PathBuf::from(&self.raw.get(SETTING)?.text);
        let names = match files::names(&directory) {
            Ok(names) => names,
            Err(error) => {
                self.refuse(SETTING, error.to_string(), "Give the path of a directory.");
                return None;
            }
        };
        let mut certificates = String::new();
        // Hidden entries belong to the kubelet.
        for name in names.iter().filter(|name| !name.starts_with('.')) {
            let path = directory.join(name);
            // Comments can have any encoding.
            let decode = |bytes: Vec<u8>| {
                pem::decode(&bytes).unwrap_or_else(|| String::from_utf8_lossy(&bytes).into_owned())
            };
            match raw::read_limited(&path).map(|bytes| tls::certificates(&decode(bytes))) {
                Ok(Ok(text)) if !text.contains("PRIVATE KEY") => certificates.push_str(&text),
                Ok(found) => {
                    let cause =
                        found.map_or_else(|error| error.problem, |_| "it has a private key".to_owned());
                    let problem = format!("{} must hold only certificates: {cause}", path.display());
                    self.refuse(SETTING, problem, "Correct the file, or remove it.");
                }
                Err(error) => {
                    let problem = format!("{} cannot be read: {error}", path.display());
                    self.refuse(SETTING, problem, raw::file_advice(&error));
                }
            }
        }
        Some(certificates)
    }

    fn extra_files(&mut self, auth: &ExternalAuth) -> Vec<ExtraFile> {
        let found = self
            .raw
            .get("ONEPOD_FILES")
            .map(|given| extra_files::read_all(&given.text));
        let mut files = found.unwrap_or(Ok(Vec::new())).unwrap_or_else(|errors| {
            self.errors.extend(errors);
            Vec::new()
        });
        if let Some(check) = auth.saml_check()
            && !files.iter().any(|file| file.place == check.place)
        {
            files.push(check);
        }
        files
    }
}
