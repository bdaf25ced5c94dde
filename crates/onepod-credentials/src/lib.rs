//! Makes files, Secret and database agree on who may log in to OpenNebula, through oned's API once oned is up.
//!
//! The database knows the valid passwords; the mounted Secret says what they should be, and the files in `~oneadmin/.one` must
//! match. First the database is changed, then the files: oneadmin's password (`oneadmin.rs`) and the secret that the services
//! share (`serveradmin.rs`). If nothing has changed, that takes one call. The stage `credentials` prepares the files that oned
//! needs before its start. A slave of a federation changes only its files.
//!
//! [`Watch`] applies the Secrets that change while the pod runs, and [`accounts`] checks the tokens and drivers of all users.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use one_xmlrpc::{Client, Credentials, Endpoint};
use onepod_federation::logins::{self, Current};
use onepod_os::error::BoxError;
use onepod_os::format;
use onepod_os::log::Log;
use onepod_os::paths::Paths;
use onepod_prepare::{FileError, database};
use onepod_settings::Settings;
use onepod_settings::auth::{self, Login, ONEADMIN};
use onepod_settings::federation::{self, Role};
use onepod_settings::redaction;
use onepod_status::{ServiceState, StatusBoard};
use onepod_supervisor::handle::Handle;

pub mod accounts;
mod oneadmin;
mod serveradmin;
mod watch;

pub use watch::Watch;

/// The source of errors on the board and in the log.
const SOURCE: &str = "credentials";

/// Why files, Secret and database do not agree.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ReconcileError {
    /// A file could not be read or written.
    #[error(transparent)]
    File(#[from] FileError),
    /// oned rejects every known password.
    #[error(
        "oned accepts neither {tried}: oneadmin's password was changed in OpenNebula. Set ONEADMIN_PASSWORD to it, or change \
         it back there"
    )]
    Refused {
        /// Where the rejected passwords came from.
        tried: String,
    },
    /// oned rejects every password because its database is unreachable.
    #[error("oned has lost its database, and therefore rejects every password; {cause}")]
    NoDatabase {
        /// What is wrong with the database.
        cause: String,
    },
    /// A password cannot be sent to oned.
    #[error("cannot use oneadmin's password: {0}")]
    Unusable(#[from] one_xmlrpc::CredentialsError),
    /// oned rejects the new password.
    #[error("oned rejects {setting}: {source}. Set another one")]
    NotTaken {
        /// The setting and where it came from.
        setting: String,
        /// oned's answer.
        source: one_xmlrpc::Error,
    },
    /// The passwords could not be exchanged with the other zones of a federation.
    #[error("cannot share the passwords between the zones: {0}")]
    Federation(#[from] BoxError),
    /// A call failed.
    #[error("{0}")]
    Call(#[from] one_xmlrpc::Error),
}

/// What was done.
#[derive(Debug, Default, PartialEq, Eq)]
struct Outcome {
    /// What was changed, one clause each.
    changed: Vec<String>,
    /// What the operator should know.
    notes: Vec<String>,
    /// Services that must restart, because they read a changed file only at their start.
    restart: BTreeSet<String>,
    /// Calls to oned.
    calls: u32,
    /// Whether serveradmin's secret may come from oned's generator.
    is_secret_weak: bool,
}

/// Reconciles credentials, one run at a time. Clones share their state.
#[derive(Debug, Clone)]
pub struct Reconciler {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    paths: Paths,
    board: StatusBoard,
    handle: Handle,
    endpoint: Endpoint,
    /// Must redact new secrets.
    log: Log,
    /// The files with serveradmin's login, by the service that reads each at its start.
    auth_files: BTreeMap<String, String>,
    /// The settings as they were last read.
    settings: Mutex<Settings>,
    turn: tokio::sync::Mutex<()>,
}

impl Reconciler {
    /// For the oned at `endpoint`.
    #[must_use]
    pub fn new(
        settings: Settings,
        paths: Paths,
        board: StatusBoard,
        handle: Handle,
        endpoint: Endpoint,
        log: Log,
        auth_files: BTreeMap<String, String>,
    ) -> Self {
        Self {
            shared: Arc::new(Shared {
                paths,
                board,
                handle,
                endpoint,
                log,
                auth_files,
                settings: Mutex::new(settings),
                turn: tokio::sync::Mutex::new(()),
            }),
        }
    }

    fn settings(&self) -> MutexGuard<'_, Settings> {
        self.shared
            .settings
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// The settings with the mounted Secrets as they were last read.
    #[must_use]
    pub fn current_settings(&self) -> Settings {
        self.settings().clone()
    }

    /// The built-in task `credentials`: reconciles, logs what was done, and restarts services that have read old secrets.
    pub async fn run(&self) -> Result<(), ReconcileError> {
        let outcome = self.reconcile().await?;
        tracing::info!(
            "{SOURCE}: {}, {} to oned",
            if outcome.changed.is_empty() {
                "nothing to change"
            } else {
                "reconciled"
            },
            format::count(outcome.calls as usize, "call", "calls")
        );
        self.restart(outcome.restart);
        Ok(())
    }

    /// Reconciles, and reports to the log and the board.
    async fn reconcile(&self) -> Result<Outcome, ReconcileError> {
        let _turn = self.shared.turn.lock().await;
        let settings = self.current_settings();
        let shared = &self.shared;
        let outcome = reconcile(&settings, &shared.paths, &shared.endpoint, &shared.auth_files).await;
        self.shared.log.hide(redaction::of_volume(&self.shared.paths));
        let outcome = outcome?;
        shared
            .board
            .update_checks(|checks| checks.is_serveradmin_secret_weak = outcome.is_secret_weak);
        for change in &outcome.changed {
            tracing::info!("{SOURCE}: {change}");
        }
        for note in &outcome.notes {
            tracing::warn!("{SOURCE}: {note}");
            self.shared.board.error(SOURCE, note);
        }
        Ok(outcome)
    }

    /// Restarts services, each in a task of its own: one that stops slowly does not delay the others.
    pub fn restart(&self, names: impl IntoIterator<Item = impl Into<String>>) {
        let services = self.shared.handle.services().borrow().clone();
        for name in names {
            let name = name.into();
            // A service that does not run reads the new files when it starts.
            let runs = services.iter().any(|service| {
                service.name == name && (service.pid.is_some() || service.state == ServiceState::Backoff)
            });
            if !runs {
                continue;
            }
            let handle = self.shared.handle.clone();
            tokio::spawn(async move {
                if let Err(error) = handle.restart(&name).await {
                    tracing::debug!("{SOURCE}: {name} is not restarted: {error}");
                }
            });
        }
    }
}

/// Reconciles once, with nothing but files and calls.
///
/// # Errors
/// The first step that failed. Earlier steps stay done, and the next run continues from there.
async fn reconcile(
    settings: &Settings,
    paths: &Paths,
    endpoint: &Endpoint,
    auth_files: &BTreeMap<String, String>,
) -> Result<Outcome, ReconcileError> {
    let of_slave = match settings.zone_link() {
        Some(_) => Some(Current::read(settings, paths).await?.applied_to(settings.clone())),
        None => None,
    };
    publish(settings, paths, endpoint).await?;
    let mut run = Run {
        settings: of_slave.as_ref().unwrap_or(settings),
        paths,
        endpoint,
        auth_files,
        follows_master: federation::follows_master(paths)?,
        outcome: Outcome::default(),
    };
    let (login, serveradmin) = run.oneadmin().await?;
    run.serveradmin(&login, serveradmin).await?;
    publish(settings, paths, endpoint).await?;
    Ok(run.outcome)
}

/// On the master of a federation: gives the slaves each password that is valid or is about to be. If no password
/// is valid, there is nothing to give, and the caller explains why.
async fn publish(settings: &Settings, paths: &Paths, endpoint: &Endpoint) -> Result<(), ReconcileError> {
    if let Some(Role::Master { .. }) = settings.zone_role() {
        let given = settings
            .oneadmin_password()
            .map(|password| Credentials::new(ONEADMIN, password.expose()));
        if let Ok(client) = auth::log_in(endpoint, given.transpose()?, paths).await {
            logins::publish(&client, settings, paths).await?;
        }
    }
    Ok(())
}

struct Run<'a> {
    settings: &'a Settings,
    paths: &'a Paths,
    endpoint: &'a Endpoint,
    auth_files: &'a BTreeMap<String, String>,
    /// The users belong to the master of a federation, to which oned would forward a change.
    follows_master: bool,
    outcome: Outcome,
}

impl Run<'_> {
    fn client(&mut self, login: &Login) -> Result<Client, ReconcileError> {
        let credentials = login.credentials()?;
        self.outcome.calls += 1;
        Ok(Client::new(self.endpoint.clone(), credentials))
    }

    /// Why oned rejects every password: without its database it cannot look up any.
    async fn refused(&self, candidates: &[Login]) -> ReconcileError {
        if let Err(cause) = database::check_login(self.settings).await {
            return ReconcileError::NoDatabase { cause };
        }
        let file = format!("the password in {}", self.paths.one_auth().display());
        let origin = self.settings.origin("ONEADMIN_PASSWORD");
        let tried = match self.settings.oneadmin_password() {
            Some(given) if candidates.iter().any(|login| login.password() != given) => {
                format!("{origin} nor {file}")
            }
            Some(_) => format!("{origin} nor any other known password"),
            None => format!("{file} nor any other known password"),
        };
        ReconcileError::Refused { tried }
    }
}

#[cfg(test)]
mod tests;
