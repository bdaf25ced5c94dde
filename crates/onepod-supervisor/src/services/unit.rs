//! One table of services.toml, read and checked: a service, a task or a timer.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::net::SocketAddr;
use std::num::{NonZeroU16, NonZeroU64};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use one_xmlrpc::Endpoint;
use onepod_os::process::drain::Drain;
use onepod_status::Kind;
use rustix::process::Signal;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer};
use toml::{Table, Value};

use super::schedule::Schedule;

/// A service, a task or a timer.
#[derive(Debug, Clone)]
pub struct Unit {
    pub name: Arc<str>,
    pub kind: Kind,
    pub(crate) presence: Presence,
    pub(crate) exec: Exec,
    /// The unit is absent when this file does not exist.
    pub(crate) installed: Option<PathBuf>,
    /// The first OpenNebula release that has it.
    pub(crate) since: Option<String>,
    pub(crate) after: Vec<String>,
    pub(crate) wants: Vec<String>,
    pub(crate) role: Role,
    /// It writes to OpenNebula's database.
    pub(crate) uses_database: bool,
    pub(crate) essential: bool,
    /// Time for a service to become ready, or for a task or timer to finish.
    pub(crate) timeout: Duration,
    /// Every service has one, no other unit does.
    pub(crate) readiness: Option<Readiness>,
    /// Every timer has one, no other unit does.
    pub(crate) schedule: Option<Schedule>,
    /// A timer skips its run while this directory is empty or missing.
    pub(crate) only_if_not_empty: Option<PathBuf>,
    pub(crate) environment: BTreeMap<String, String>,
    pub(crate) stop_signal: Signal,
    pub(crate) stop_timeout: Duration,
    /// Work that may finish before the stop signal.
    pub(crate) drain: Option<Drain>,
    /// When the pod stops, operations of OpenNebula's drivers may finish before the stop signal.
    pub(crate) after_operations: Option<Ending>,
    pub(crate) success_exit: BTreeSet<i32>,
    pub(crate) logs: Vec<PathBuf>,
    pub(crate) remove_before_start: Vec<PathBuf>,
    /// File with serveradmin's login, in `~oneadmin/.one`, that the service reads when it starts.
    pub(crate) auth_file: Option<String>,
}

/// Whether this pod runs a unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Presence {
    Enabled,
    /// `enabled = false`, and `ONEPOD_ENABLE` does not name it.
    OffByDefault,
    /// `ONEPOD_DISABLE` names it.
    Disabled,
    /// It needs this setting.
    Without(&'static str),
    /// Not installed in this image. No setting can enable it.
    Absent,
}

/// How a service ends that has waited for the operations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    ByItself,
    /// If they have finished, it is killed after the stop signal as soon as it only waits.
    KilledWhenIdle,
}

/// What a unit runs.
#[derive(Debug, Clone)]
pub(crate) enum Exec {
    Program {
        path: PathBuf,
        arguments: Vec<String>,
    },
    /// The name of a function that the program has registered.
    Builtin(String),
}

/// The front-ends of a zone that run a unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Role {
    #[default]
    Any,
    Leader,
}

/// How onepod finds out that a service is ready. The keys are described in image/services.toml.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Readiness {
    Notify,
    Http(String),
    Trace(String),
    Tcp(String),
    #[serde(deserialize_with = "endpoint")]
    XmlRpc(Endpoint),
    File(PathBuf),
    Connected(SocketAddr),
    Listening(NonZeroU16),
}

fn endpoint<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Endpoint, D::Error> {
    String::deserialize(deserializer)?
        .parse()
        .map_err(D::Error::custom)
}

impl Readiness {
    /// The error is the form that the value must have.
    fn check(&self) -> Result<(), &'static str> {
        let (valid, expected) = match self {
            Self::Http(url) | Self::Trace(url) => (
                url.strip_prefix("http://").is_some_and(|rest| !rest.is_empty()),
                "a URL that begins with http://",
            ),
            Self::Tcp(address) => (
                address
                    .rsplit_once(':')
                    .is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok()),
                "HOST:PORT",
            ),
            Self::File(path) => (path.is_absolute(), "an absolute path"),
            _ => (true, ""),
        };
        if valid { Ok(()) } else { Err(expected) }
    }
}

impl Unit {
    /// Everything that starts before this unit.
    pub(crate) fn dependencies(&self) -> impl Iterator<Item = &String> {
        self.after.iter().chain(&self.wants)
    }

    /// Why this pod does not run the unit.
    pub fn inactive_reason(&self) -> Option<String> {
        Some(match self.presence {
            Presence::Enabled => return None,
            Presence::OffByDefault => "off by default; ONEPOD_ENABLE switches it on".to_owned(),
            Presence::Disabled => "off by ONEPOD_DISABLE".to_owned(),
            Presence::Without(setting) => format!("off without {setting}"),
            Presence::Absent => {
                let path = self.installed.as_deref().unwrap_or(Path::new(""));
                let since = self.since.as_ref();
                let since = since.map(|release| format!("; OpenNebula has it since {release}"));
                format!(
                    "not installed, {} is missing{}",
                    path.display(),
                    since.unwrap_or_default()
                )
            }
        })
    }
}

/// Reads a table. Mistakes are added to `errors`, all of them, and there is no unit then.
pub(super) fn read(kind: Kind, name: &str, table: Table, errors: &mut Vec<String>) -> Option<Unit> {
    let errors_before = errors.len();
    let mut fields = Fields {
        path: format!("{kind}s.{name}"),
        table,
        errors,
    };
    let valid = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if name.is_empty() || !name.bytes().all(valid) {
        fields
            .errors
            .push(format!("{}: a name can only have a-z, 0-9 and -", fields.path));
    }
    let is_service = kind == Kind::Service;
    let is_timer = kind == Kind::Timer;
    let timeout = match kind {
        Kind::Service => fields.seconds("start_within_seconds", 300),
        Kind::Task => fields.seconds("timeout_seconds", 60),
        Kind::Timer => fields.seconds("timeout_seconds", 600),
    };
    let mut stop = fields.nested("stop");
    let stop_signal = stop.signal();
    let stop_timeout = stop.seconds("timeout_seconds", 10);
    let drain = stop.drain();
    let waits_for_operations = stop.get("wait_for_operations").unwrap_or(false);
    if waits_for_operations && drain.is_some() {
        stop.error(
            "wait_for_operations",
            "cannot be set together with wait_for_process",
        );
    }
    let ending = match stop.get("kill_when_idle") {
        Some(true) => Ending::KilledWhenIdle,
        Some(false) | None => Ending::ByItself,
    };
    if ending == Ending::KilledWhenIdle && !waits_for_operations {
        stop.error("kill_when_idle", "must be set together with wait_for_operations");
    }
    stop.reject_unknown();
    let unit = Unit {
        name: name.into(),
        kind,
        presence: match fields.get("enabled") {
            Some(false) => Presence::OffByDefault,
            Some(true) | None => Presence::Enabled,
        },
        exec: fields.exec(kind),
        installed: fields.path("installed"),
        since: fields.get("since"),
        after: fields.get("after").unwrap_or_default(),
        wants: fields.get("wants").unwrap_or_default(),
        role: fields.get("role").unwrap_or_default(),
        uses_database: is_service && fields.get("uses_database").unwrap_or_default(),
        essential: !is_timer && fields.get("essential").unwrap_or_default(),
        timeout,
        readiness: is_service.then(|| fields.readiness()).flatten(),
        schedule: is_timer
            .then(|| fields.one_of("schedule", "cron, at_seconds, every_seconds"))
            .flatten(),
        only_if_not_empty: is_timer.then(|| fields.path("only_if_not_empty")).flatten(),
        environment: fields.get("environment").unwrap_or_default(),
        stop_signal,
        stop_timeout,
        drain,
        after_operations: waits_for_operations.then_some(ending),
        success_exit: fields.get("success_exit").unwrap_or_else(|| BTreeSet::from([0])),
        logs: fields.paths("logs"),
        remove_before_start: fields.paths("remove_before_start"),
        auth_file: is_service.then(|| fields.get("auth_file")).flatten(),
    };
    fields.reject_unknown();
    (errors.len() == errors_before).then_some(unit)
}

/// The fields of a table that are not read yet. A field with a mistake gets any value, because the unit is dropped.
struct Fields<'a> {
    /// Such as `services.oned`, for messages.
    path: String,
    table: Table,
    errors: &'a mut Vec<String>,
}

impl Fields<'_> {
    fn error(&mut self, field: &str, text: impl Display) {
        self.errors.push(format!("{}.{field}: {text}", self.path));
    }

    fn get<T: DeserializeOwned>(&mut self, field: &str) -> Option<T> {
        T::deserialize(self.table.remove(field)?)
            .map_err(|error| self.error(field, error.message()))
            .ok()
    }

    fn nested(&mut self, field: &str) -> Fields<'_> {
        Fields {
            path: format!("{}.{field}", self.path),
            table: self.get(field).unwrap_or_default(),
            errors: self.errors,
        }
    }

    fn reject_unknown(self) {
        for field in self.table.keys() {
            self.errors
                .push(format!("{}: unknown field `{field}`", self.path));
        }
    }

    fn seconds(&mut self, field: &str, default: u64) -> Duration {
        Duration::from_secs(self.get(field).map_or(default, NonZeroU64::get))
    }

    fn path(&mut self, field: &str) -> Option<PathBuf> {
        let path: PathBuf = self.get(field)?;
        self.check_absolute(field, &path);
        Some(path)
    }

    fn paths(&mut self, field: &str) -> Vec<PathBuf> {
        let paths: Vec<PathBuf> = self.get(field).unwrap_or_default();
        for path in &paths {
            self.check_absolute(field, path);
        }
        paths
    }

    fn check_absolute(&mut self, field: &str, path: &Path) {
        if path.is_relative() {
            self.error(field, format!("{path:?} must be an absolute path"));
        }
    }

    /// A field with exactly one of several keys.
    fn one_of<T: DeserializeOwned>(&mut self, field: &str, keys: &str) -> Option<T> {
        let is_one = |value: &Value| value.as_table().is_none_or(|table| table.len() == 1);
        if self.table.get(field).is_some_and(is_one) {
            return self.get(field);
        }
        self.table.remove(field);
        self.error(field, format!("exactly one of {keys} is required"));
        None
    }

    fn readiness(&mut self) -> Option<Readiness> {
        let keys = "http, trace, tcp, xmlrpc, file, connected, listening, or \"notify\"";
        let readiness: Readiness = self.one_of("readiness", keys)?;
        readiness
            .check()
            .map_err(|form| self.error("readiness", format!("{readiness:?} must be {form}")))
            .ok()?;
        Some(readiness)
    }

    fn exec(&mut self, kind: Kind) -> Exec {
        let command: Option<Vec<String>> = self.get("command");
        let builtin: Option<String> = (kind != Kind::Service).then(|| self.get("builtin")).flatten();
        match (command, builtin) {
            (Some(command), None) => {
                let mut command = command.into_iter();
                let path = PathBuf::from(command.next().unwrap_or_default());
                self.check_absolute("command", &path);
                Exec::Program {
                    path,
                    arguments: command.collect(),
                }
            }
            (None, Some(name)) => Exec::Builtin(name),
            _ => {
                let keys = if kind == Kind::Service {
                    ""
                } else {
                    "exactly one of command and builtin "
                };
                self.error("command", format!("{keys}is required"));
                Exec::Builtin(String::new())
            }
        }
    }

    fn signal(&mut self) -> Signal {
        let name: Option<String> = self.get("signal");
        match name.as_deref() {
            None | Some("TERM") => Signal::TERM,
            Some("INT") => Signal::INT,
            Some("QUIT") => Signal::QUIT,
            Some("HUP") => Signal::HUP,
            Some("USR1") => Signal::USR1,
            Some("USR2") => Signal::USR2,
            Some("KILL") => Signal::KILL,
            Some(name) => {
                self.error(
                    "signal",
                    format!("{name:?} must be one of TERM, INT, QUIT, HUP, USR1, USR2, KILL"),
                );
                Signal::TERM
            }
        }
    }

    fn drain(&mut self) -> Option<Drain> {
        let process: Option<String> = self.get("wait_for_process");
        let seconds: Option<NonZeroU64> = self.get("wait_seconds");
        if process.is_some() != seconds.is_some() {
            self.error("wait_for_process", "must be set together with wait_seconds");
        }
        let process = process?;
        // Linux truncates longer names, see comm in proc_pid_comm(5).
        if process.is_empty() || process.len() > 15 {
            self.error("wait_for_process", "must have 1 to 15 bytes");
        }
        Some(Drain {
            process,
            timeout: Duration::from_secs(seconds?.get()),
        })
    }
}
