//! Reads from a backup the secrets that a new installation needs. For example, the passwords in a restored
//! database cannot be decrypted without the original encryption key (`one_key`).
//!
//! The Helm chart's Job that fills the Kubernetes Secret reads these secrets before a front-end exists. That
//! Job also validates a restore request here before an upgrade replaces the front-end.

use std::time::Duration;

use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::auth;
use onepod_settings::ssh_key::KEY_FILES;
use onepod_settings::{Restore, Secret, Settings};
use tempfile::TempDir;
use tokio::sync::OnceCell;
use tokio::time;

use crate::repository::list::{self, Entry};
use crate::repository::select::{self, Requester};
use crate::restore::preflight::{self, Verdict};
use crate::{BackupError, Restic, cloud_id, configured, restore};

/// How long a Helm upgrade waits for the repository. Without this limit, restic would retry for 15 minutes.
const CHECK_TIMEOUT: Duration = Duration::from_secs(45);

/// A secret that a restored cloud must get from the backup, because a newly generated value would not work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum KeptSecret {
    OneadminPassword,
    OneKey,
    SshPrivateKey,
}

/// Reads secrets from the backup that the settings ask to restore. The repository is not contacted until a
/// secret or a check needs it.
pub struct KeptSecrets {
    settings: Settings,
    request: Restore,
    paths: Paths,
    tools: Tools,
    files: OnceCell<TempDir>,
}

impl KeptSecrets {
    pub fn new(request: Restore, settings: Settings, paths: &Paths, tools: Tools) -> Self {
        Self {
            settings,
            request,
            paths: paths.clone(),
            tools,
            files: OnceCell::new(),
        }
    }

    /// Fails if the restore request cannot be carried out. `one_key` is the encryption key that is now in the
    /// Kubernetes Secret. Returns whether the backup's secrets must replace the existing secrets.
    pub async fn check(&self, one_key: Option<&Secret>) -> Result<bool, BackupError> {
        let restic = self.restic()?;
        let backups = match time::timeout(CHECK_TIMEOUT, list::all(&restic)).await {
            Ok(Ok(backups)) => backups,
            failed => {
                let reason = failed.ok().and_then(Result::err);
                let reason = reason.map_or_else(|| "no answer".to_owned(), |error| error.to_string());
                tracing::warn!(
                    "restore: the repository cannot be read, so only the front-end checks the request: {reason}"
                );
                return Ok(false);
            }
        };
        let cloud = one_key.map(|key| cloud_id(key.expose()));
        let requester = Requester {
            cloud: cloud.as_deref(),
            ..self.requester()
        };
        match preflight::validate(&self.request, requester, &backups) {
            Verdict::GoOn => Ok(false),
            Verdict::Refuse(reason) => Err(BackupError::new(format!(
                "restore.snapshot={} cannot be restored, and nothing was changed: {reason}",
                self.request.selected
            ))),
            Verdict::TakeKeys(backup) => {
                restore::manifest(&restic, backup, &self.paths).await?;
                self.files.get_or_try_init(|| self.fetch(&restic, backup)).await?;
                Ok(true)
            }
        }
    }

    pub async fn read(&self, secret: KeptSecret) -> Result<Secret, BackupError> {
        let fetch = async || {
            let restic = self.restic()?;
            let backups = list::all(&restic).await?;
            self.fetch(
                &restic,
                select::select(&backups, &self.request.snapshot, self.requester())?,
            )
            .await
        };
        let paths = Paths::new(self.files.get_or_try_init(fetch).await?.path());
        let found = match secret {
            KeptSecret::OneadminPassword => {
                auth::read(&paths.one_auth())?.map(|login| login.password().clone())
            }
            KeptSecret::OneKey => auth::one_key(&paths.one_key())?,
            KeptSecret::SshPrivateKey => {
                let mut found = None;
                for name in KEY_FILES {
                    found = found.or(files::read_text(&paths.ssh_dir().join(name))?);
                }
                found.map(Secret::new)
            }
        };
        found.ok_or_else(|| BackupError::new(format!("the backup has no {secret:?}")))
    }

    fn restic(&self) -> Result<Restic<'_>, BackupError> {
        Restic::new(configured(&self.settings)?, &self.paths, &self.tools)
    }

    fn requester(&self) -> Requester<'_> {
        Requester {
            name: self.settings.installation_name(),
            ..Requester::default()
        }
    }

    async fn fetch(&self, restic: &Restic<'_>, backup: &Entry) -> Result<TempDir, BackupError> {
        let directory = tempfile::tempdir_in(self.paths.run_onepod())?;
        let data = Paths::new(directory.path()).data();
        restic
            .restore(
                &backup.id,
                &data,
                "--include",
                &["/.one".to_owned(), "/.ssh".to_owned()],
            )
            .await?;
        tracing::info!("secrets: keys come from backup {}", backup.describe());
        Ok(directory)
    }
}
