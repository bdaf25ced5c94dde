//! services.toml: the services, tasks and timers of the front-end, parsed and checked.
//!
//! `services/unit.rs` reads one table, `services/order.rs` finds the start order, and `services/verify.rs` checks that the
//! image has the programs.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use one_xmlrpc::Endpoint;
use onepod_settings::{CronSchedule, Settings};
use serde::Deserialize;
use toml::Table;

pub mod builtin;
pub mod environment;
mod order;
pub(crate) mod schedule;
mod unit;
mod verify;

pub use onepod_status::Kind;
use schedule::Schedule;
pub(crate) use unit::{Ending, Exec, Presence, Readiness, Role, Unit};

/// The content of services.toml.
#[derive(Debug, Clone)]
pub struct Config {
    /// Time for all units together to stop.
    pub(crate) stop_timeout: Duration,
    /// In start order: a unit comes after everything that it depends on.
    pub units: Vec<Unit>,
}

/// Why services.toml cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error("cannot read {path}: {source}; the image must have this file")]
    Read { path: PathBuf, source: io::Error },
    #[error("{path}: {source}")]
    Syntax {
        path: PathBuf,
        source: Box<toml::de::Error>,
    },
    #[error("{path} is not valid:\n  - {}", .errors.join("\n  - "))]
    Invalid { path: PathBuf, errors: Vec<String> },
}

impl Config {
    /// Reads a file and checks that the image below `root` can start every installed unit. `builtins` are the names of
    /// the functions that units may call.
    pub fn load(path: &Path, root: &Path, builtins: &[&str]) -> Result<Self, ConfigError> {
        let text = std::fs::read_to_string(path).map_err(|source| ConfigError::Read {
            path: path.to_owned(),
            source,
        })?;
        let mut config = Self::parse(path, &text)?;
        let errors: Vec<String> = config
            .units
            .iter_mut()
            .flat_map(|unit| verify::verify(unit, root, builtins))
            .collect();
        if errors.is_empty() {
            return Ok(config);
        }
        Err(ConfigError::Invalid {
            path: path.to_owned(),
            errors,
        })
    }

    /// Parses the text of a file; `path` is for messages.
    pub(crate) fn parse(path: &Path, text: &str) -> Result<Self, ConfigError> {
        let path = path.to_owned();
        let raw: RawConfig = match toml::from_str(text) {
            Ok(raw) => raw,
            Err(source) => {
                return Err(ConfigError::Syntax {
                    path,
                    source: Box::new(source),
                });
            }
        };
        let stop_seconds = raw.stop_within_seconds.unwrap_or(DEFAULT_STOP_SECONDS);
        let mut errors = Vec::new();
        let mut units = BTreeMap::new();
        for (kind, tables) in [
            (Kind::Service, raw.services),
            (Kind::Task, raw.tasks),
            (Kind::Timer, raw.timers),
        ] {
            for (name, table) in tables {
                if let Some(unit) = unit::read(kind, &name, table, &mut errors)
                    && units.insert(name.clone(), unit).is_some()
                {
                    errors.push(format!("{kind}s.{name}: another section has a unit of this name"));
                }
            }
        }
        if errors.is_empty() {
            match order::start_order(units) {
                Ok(units) => {
                    return Ok(Self {
                        stop_timeout: Duration::from_secs(stop_seconds),
                        units,
                    });
                }
                Err(found) => errors = found,
            }
        }
        Err(ConfigError::Invalid { path, errors })
    }

    /// Applies `ONEPOD_STOP_TIMEOUT`, `ONEPOD_ENABLE`, `ONEPOD_DISABLE`, the variables of services and the settings of timers.
    #[must_use]
    pub fn with_settings(mut self, settings: &Settings) -> Self {
        self.stop_timeout = settings.stop_timeout().unwrap_or(self.stop_timeout);
        for unit in &mut self.units {
            if let Exec::Builtin(name) = &unit.exec {
                let cron = |schedule: &CronSchedule| Some(Schedule::Cron(Box::new(schedule.clone())));
                match (name.as_str(), settings.backup(), settings.purge()) {
                    ("backup" | "backup-check", None, _) => {
                        unit.presence = Presence::Without("ONEPOD_BACKUP_REPOSITORY");
                    }
                    ("backup", Some(backup), _) => unit.schedule = cron(&backup.schedule),
                    ("purge", _, None) => unit.presence = Presence::Without("ONEPOD_PURGE_AFTER_DAYS"),
                    ("purge", _, Some(purge)) => unit.schedule = cron(&purge.schedule),
                    _ => {}
                }
            }
            unit.environment
                .extend(settings.service_environment().of(&unit.name));
            if settings.disabled().contains(&*unit.name) {
                unit.presence = Presence::Disabled;
            } else if settings.enabled().contains(&*unit.name) && unit.presence == Presence::OffByDefault {
                unit.presence = Presence::Enabled;
            }
        }
        self
    }

    /// The names of all units, in start order.
    pub fn names(&self) -> Vec<&str> {
        self.units.iter().map(|unit| &*unit.name).collect()
    }

    /// The name of each unit that starts no program of its own, with the name of its function.
    pub fn builtins(&self) -> impl Iterator<Item = (&str, &str)> {
        self.units.iter().filter_map(|unit| match &unit.exec {
            Exec::Builtin(function) => Some((&*unit.name, function.as_str())),
            Exec::Program { .. } => None,
        })
    }

    /// The names of the timers whose last runs are kept.
    pub fn cron_timers(&self) -> Vec<String> {
        let timers = self
            .units
            .iter()
            .filter(|unit| matches!(unit.schedule, Some(Schedule::Cron(_))));
        timers.map(|unit| unit.name.to_string()).collect()
    }

    /// The files with the login of serveradmin, by the service that reads each when it starts.
    pub fn auth_files(&self) -> BTreeMap<String, String> {
        let enabled = self
            .units
            .iter()
            .filter(|unit| unit.presence == Presence::Enabled);
        enabled
            .filter_map(|unit| Some((unit.name.to_string(), unit.auth_file.clone()?)))
            .collect()
    }

    /// The endpoint of oned's API, from the readiness of the service that has one.
    pub fn oned(&self) -> Option<Endpoint> {
        self.units.iter().find_map(|unit| match &unit.readiness {
            Some(Readiness::XmlRpc(endpoint)) => Some(endpoint.clone()),
            _ => None,
        })
    }
}

/// Fits into the 30 s that Kubernetes gives a pod by default.
const DEFAULT_STOP_SECONDS: u64 = 25;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawConfig {
    stop_within_seconds: Option<u64>,
    #[serde(default)]
    services: BTreeMap<String, Table>,
    #[serde(default)]
    tasks: BTreeMap<String, Table>,
    #[serde(default)]
    timers: BTreeMap<String, Table>,
}

#[cfg(test)]
mod tests;
