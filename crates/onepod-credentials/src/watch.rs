//! Applies changes of mounted Secrets to the running pod.
//!
//! The kubelet replaces a whole mount at once and notifies nobody, so the files of the settings are read every few seconds. A
//! value that is invalid, or does not work yet, leaves the old one in force; the error is reported once, and the value is tried
//! again as long as it is there. Settings that are not secrets need a new pod.

use std::collections::BTreeMap;
use std::time::Duration;

use onepod_os::error::{BoxError, explained, fail};
use onepod_os::wakeups;
use onepod_prepare::{credentials, database, ssh};
use onepod_render as render;
use onepod_settings::auth;
use onepod_settings::redaction;
use onepod_settings::trust;
use onepod_settings::{Database, Secret, Settings, federation};
use onepod_status::StatusBoard;
use tokio::time::sleep_until;

use super::{Reconciler, SOURCE};

/// The time between two looks at the files: 8.2 s.
const INTERVAL: Duration = wakeups::BEAT.saturating_mul(2);

/// Settings that take effect together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Group {
    FireedgeKey,
    Ssh,
    OneKey,
    Database,
    ExternalAuth,
    Trust,
    Logins,
}

const GROUPS: [Group; 7] = [
    Group::FireedgeKey,
    Group::Ssh,
    Group::OneKey,
    Group::Database,
    Group::ExternalAuth,
    Group::Trust,
    Group::Logins,
];

impl Group {
    fn values(self, settings: &Settings) -> Vec<Option<Secret>> {
        match self {
            Self::FireedgeKey => vec![settings.fireedge_key().cloned()],
            Self::Ssh => vec![
                settings.ssh_key().map(|key| key.pem().clone()),
                settings.known_hosts().map(Secret::new),
            ],
            Self::OneKey => vec![settings.one_key().cloned()],
            Self::Database => match settings.database() {
                Database::Sqlite => Vec::new(),
                Database::MySql(server) => vec![Some(server.password().clone())],
            },
            Self::ExternalAuth => {
                let secrets = settings.external_auth().secrets();
                secrets
                    .into_iter()
                    .map(|secret| Some(Secret::new(secret)))
                    .collect()
            }
            Self::Trust => vec![settings.extra_cas().map(Secret::new)],
            Self::Logins => vec![
                settings.oneadmin_password().cloned(),
                settings.serveradmin_secret().cloned(),
            ],
        }
    }
}

fn has_files(settings: &Settings) -> bool {
    !settings.secret_files().is_empty() || settings.external_auth().has_password_files()
}

/// Watches the files of the settings.
#[derive(Debug)]
pub struct Watch {
    reconciler: Reconciler,
    /// The values in force.
    applied: BTreeMap<Group, Vec<Option<Secret>>>,
    /// Errors that were reported, by group; those of all settings have no group.
    reported: BTreeMap<Option<Group>, String>,
}

impl Watch {
    /// Starts with the reconciler's settings as the values in force.
    #[must_use]
    pub fn new(reconciler: Reconciler) -> Self {
        let settings = reconciler.settings().clone();
        Self {
            reconciler,
            applied: GROUPS.map(|group| (group, group.values(&settings))).into(),
            reported: BTreeMap::new(),
        }
    }

    /// Watches the files until it is dropped. Returns at once if no setting comes from a file.
    pub async fn run(mut self) {
        if !has_files(&self.reconciler.settings()) {
            return;
        }
        loop {
            // Together with the probes: one wake-up for all.
            sleep_until(wakeups::next(INTERVAL)).await;
            self.poll().await;
        }
    }

    /// Reads the files once, and applies what has changed.
    pub(crate) async fn poll(&mut self) {
        let before = self.reconciler.settings().clone();
        let fresh = match before.reload() {
            Ok(fresh) => fresh,
            Err(errors) => {
                let text =
                    format!("the mounted values are ignored, the previous ones stay in force: {errors}");
                self.report(None, Err(explained(text, errors)));
                return;
            }
        };
        self.report(None, Ok(()));
        self.reconciler.shared.log.hide(redaction::of_settings(&fresh));
        // A database password takes effect only when the database accepts it.
        *self.reconciler.settings() = fresh.clone().with_database(before.database().clone());

        for group in GROUPS {
            let values = group.values(&fresh);
            if self.applied.get(&group) == Some(&values) {
                continue;
            }
            let result = match group {
                Group::FireedgeKey => self.apply_fireedge_key(&fresh),
                Group::Ssh => self.apply_ssh(&fresh),
                Group::OneKey => self.check_one_key(&fresh),
                Group::Database => self.apply_database_password(&fresh).await,
                Group::ExternalAuth => self.apply_external_auth(&fresh),
                Group::Trust => self.apply_trust(&fresh),
                Group::Logins => self.apply_logins().await,
            };
            if result.is_ok() {
                self.applied.insert(group, values);
            }
            self.report(Some(group), result);
        }
    }

    /// Reports an error unless it is the one that was reported last.
    fn report(&mut self, group: Option<Group>, result: Result<(), BoxError>) {
        let Err(text) = result.map_err(|error| error.to_string()) else {
            self.reported.remove(&group);
            return;
        };
        if self.reported.get(&group) != Some(&text) {
            self.reconciler.shared.board.error(SOURCE, &text);
            tracing::error!("{SOURCE}: {text}");
            self.reported.insert(group, text);
        }
    }

    fn apply_fireedge_key(&self, fresh: &Settings) -> Result<(), BoxError> {
        if fresh.fireedge_key().is_none() {
            return Ok(());
        }
        // The notes of the stage go to the board of the running pod.
        let board = StatusBoard::new();
        let stage = board.stage("fireedge_key");
        let result = credentials::fireedge_key(fresh, &self.reconciler.shared.paths, &stage);
        for note in board.stages().into_iter().flat_map(|stage| stage.notes) {
            self.reconciler.shared.board.error(SOURCE, &note);
        }
        result?;
        tracing::info!("{SOURCE}: FIREEDGE_KEY has changed: restarting fireedge");
        self.reconciler.restart(["fireedge"]);
        Ok(())
    }

    fn apply_ssh(&self, fresh: &Settings) -> Result<(), BoxError> {
        let paths = &self.reconciler.shared.paths;
        let new_key = ssh::prepare(fresh, paths, &|note| {
            tracing::warn!("{SOURCE}: {note}");
            self.reconciler.shared.board.error(SOURCE, note);
        })?;
        tracing::info!(
            "{SOURCE}: SSH_PRIVATE_KEY or SSH_KNOWN_HOSTS has changed: updated the files in {}",
            paths.ssh_dir().display()
        );
        if new_key {
            // The running agent has the old key. The task that adds the new one runs after its start.
            self.reconciler.restart(["ssh-agent"]);
        }
        Ok(())
    }

    /// The key of a database in use is never replaced.
    fn check_one_key(&self, fresh: &Settings) -> Result<(), BoxError> {
        let path = self.reconciler.shared.paths.one_key();
        let kept = auth::one_key(&path)?;
        match (kept, fresh.one_key()) {
            (Some(kept), Some(given)) if kept != *given => fail(format!(
                "{} has changed and is ignored: {} encrypts attributes in the database, and no other key can read them. Set \
                 ONE_KEY back to the kept key",
                fresh.origin("ONE_KEY"),
                path.display()
            )),
            _ => Ok(()),
        }
    }

    /// A zone that has left its federation has the role slave in its settings until its next start, but not in oned.conf.
    fn render(&self, fresh: &Settings) -> Result<(), BoxError> {
        let paths = &self.reconciler.shared.paths;
        let has_role = fresh.zone_link().is_none() || federation::follows_master(paths)?;
        Ok(render::render(&fresh.clone().with_zone(fresh.zone_id(), has_role), paths).map(drop)?)
    }

    async fn apply_database_password(&self, fresh: &Settings) -> Result<(), BoxError> {
        if let Err(cause) = database::check_login(fresh).await {
            return fail(format!(
                "{} has changed and is not used yet: {cause}. oned still uses the previous one; change it on the database \
                 server too",
                fresh.origin("DB_PASSWORD")
            ));
        }
        self.render(fresh)?;
        *self.reconciler.settings() = fresh.clone();
        tracing::info!("{SOURCE}: DB_PASSWORD has changed and works: restarting oned");
        self.reconciler.restart(["oned"]);
        Ok(())
    }

    /// The driver reads its file at each login.
    fn apply_external_auth(&self, fresh: &Settings) -> Result<(), BoxError> {
        self.render(fresh)?;
        tracing::info!("{SOURCE}: a password for LDAP has changed: updated ldap_auth.conf");
        Ok(())
    }

    /// Programs read the file when they start, drivers at each use.
    fn apply_trust(&self, fresh: &Settings) -> Result<(), BoxError> {
        trust::write(fresh, &self.reconciler.shared.paths)?;
        tracing::info!(
            "{SOURCE}: the certificates in ONEPOD_EXTRA_CAS have changed: programs that start now trust them"
        );
        if federation::is_federated(&self.reconciler.shared.paths)? {
            tracing::info!("{SOURCE}: restarting fireedge, which calls the other zones");
            self.reconciler.restart(["fireedge"]);
        }
        Ok(())
    }

    async fn apply_logins(&self) -> Result<(), BoxError> {
        let outcome = self.reconciler.reconcile().await?;
        self.reconciler.restart(outcome.restart);
        Ok(())
    }
}
