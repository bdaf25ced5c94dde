//! What one run of the plugin has seen and done. It is lost with the pod, and a new run begins without it, so it only saves work.
//!
//! The newest run owns the move. An older one, whose terminal may be gone while its copy goes on, stops within a moment.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::Timestamp;
use onepod_os::error::{BoxError, fail};
use onepod_os::files::{self, failed};
use onepod_os::paths::Paths;
use onepod_prepare::import::Assessment;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::decide::Action;
use crate::logins::Login;
use crate::old_machine::Facts;

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The folder with all that ends with a session.
const DATA: &str = "session";
const TAKEN_OVER: &str = "another run of this command has taken the move over, so this one stops";

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Session {
    /// The action whose instruction the plugin has.
    pub(crate) awaited: Option<Action>,
    pub(crate) done: BTreeSet<Action>,
    /// The old machine, or why it has not answered.
    pub(crate) old: Option<Result<Facts, String>>,
    pub(crate) values: Value,
    pub(crate) assessment: Assessment,
    pub(crate) logins: Vec<Login>,
    /// The Secrets that have got the old cloud's keys.
    pub(crate) patched: BTreeSet<String>,
    /// What is copied after the import.
    pub(crate) folders: Vec<PathBuf>,
    /// The guests that could not get the new address of OneGate.
    pub(crate) with_old_onegate: Vec<String>,
    pub(crate) busy_since: Option<Timestamp>,
}

/// The right of one call to act.
pub(crate) struct Turn {
    id: String,
    folder: PathBuf,
    _lock: File,
}

/// The plugin's reply in a file, which is removed on drop because an archive has all passwords.
pub(crate) struct Reply(PathBuf);

impl Turn {
    pub(crate) async fn take_over(id: &str, paths: &Paths) -> Result<Self, BoxError> {
        files::directory(&folder(paths), 0o700)?;
        files::write(&folder(paths).join("owner"), id.as_bytes(), 0o600)?;
        let turn = Self::resume(id, paths).await?;
        turn.end()?;
        Ok(turn)
    }

    pub(crate) async fn resume(id: &str, paths: &Paths) -> Result<Self, BoxError> {
        let folder = folder(paths);
        files::directory(&folder, 0o700)?;
        let lock = folder.join("lock");
        let turn = Self {
            id: id.to_owned(),
            _lock: tokio::task::spawn_blocking(move || files::wait_for_lock(&lock)).await??,
            folder,
        };
        match turn.owner()? {
            // The run has had this pod replaced.
            None => files::write(&turn.folder.join("owner"), id.as_bytes(), 0o600)?,
            Some(owner) if owner != id => return fail(TAKEN_OVER),
            Some(_) => {}
        }
        Ok(turn)
    }

    /// Returns when another run has taken over.
    pub(crate) async fn lost(&self) -> BoxError {
        while self.owner().is_ok_and(|owner| owner.as_ref() == Some(&self.id)) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        TAKEN_OVER.into()
    }

    pub(crate) fn keep(&self, mut reply: impl Read) -> Result<Reply, BoxError> {
        let kept = Reply(self.folder.join("reply"));
        let mut file = File::create(&kept.0).map_err(failed("write", &kept.0))?;
        io::copy(&mut reply, &mut file).map_err(failed("write", &kept.0))?;
        Ok(kept)
    }

    pub(crate) fn session(&self) -> Result<Session, BoxError> {
        let text = files::read(&self.folder.join(DATA).join("session.json"))?;
        Ok(text
            .map(|text| serde_json::from_slice(&text))
            .transpose()?
            .unwrap_or_default())
    }

    pub(crate) fn save(&self, session: &Session) -> Result<(), BoxError> {
        files::directory(&self.folder.join(DATA), 0o700)?;
        let path = self.folder.join(DATA).join("session.json");
        Ok(files::write(&path, &serde_json::to_vec(session)?, 0o600)?)
    }

    /// Removes the session, and the old machine's keys with it.
    pub(crate) fn end(&self) -> Result<(), BoxError> {
        let data = self.folder.join(DATA);
        match fs::remove_dir_all(&data) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(failed("remove", &data)(error).into()),
            _ => Ok(()),
        }
    }

    fn owner(&self) -> Result<Option<String>, BoxError> {
        Ok(files::read_text(&self.folder.join("owner"))?)
    }
}

impl Reply {
    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    pub(crate) fn text(&self) -> Result<String, BoxError> {
        Ok(String::from_utf8_lossy(&files::read(&self.0)?.unwrap_or_default()).into_owned())
    }
}

impl Drop for Reply {
    fn drop(&mut self) {
        // The next call overwrites a file that stays.
        let _ = files::remove(&self.0);
    }
}

fn folder(paths: &Paths) -> PathBuf {
    paths.run_onepod().join("move")
}

/// Has the old machine's `.one` and `.ssh` after the check.
pub(crate) fn old_home(paths: &Paths) -> PathBuf {
    folder(paths).join(DATA).join("home")
}

#[cfg(test)]
mod tests {
    use scratch::Scratch;

    use super::*;

    #[tokio::test]
    async fn a_new_run_ends_the_old_one_and_forgets_what_that_has_seen() {
        let scratch = Scratch::new();
        let paths = &scratch.paths;
        let old = Turn::take_over("old", paths).await.unwrap();
        let session = Session {
            done: [Action::Confirm].into(),
            ..Session::default()
        };
        old.save(&session).unwrap();
        let (_, new) = tokio::join!(async move { old.lost().await }, Turn::take_over("new", paths));
        assert!(new.unwrap().session().unwrap().done.is_empty());
        let refusal = Turn::resume("old", paths).await.err().unwrap();
        assert_eq!(refusal.to_string(), TAKEN_OVER);
    }
}
