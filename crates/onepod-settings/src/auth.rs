//! The logins that may be valid for oneadmin: the one in `one_auth`, and those in `one_auth.pending` while it is uncertain
//! which password the database has.
//!
//! A password changes in two places that share no transaction: first in the database, then in `one_auth`. Every new password
//! is therefore written to the pending file before the first step. After a crash at any point, one of the files has the valid
//! password. [`log_in`] tries them all; only `reconcile` settles which one stays.

use std::path::{Path, PathBuf};

use one_xmlrpc::{Client, Credentials, CredentialsError, Endpoint, Error};
use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;

use crate::Secret;

/// The name of the administrator, unless `one_auth` has another one.
pub const ONEADMIN: &str = "oneadmin";

/// The maximum number of logins in the pending file.
const MAX_PENDING: usize = 4;

/// A user's name and password. `Debug` hides the password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Login {
    name: String,
    password: Secret,
}

impl Login {
    /// `None` if the name or the password is empty.
    pub fn new(name: &str, password: &str) -> Option<Self> {
        let login = Self {
            name: name.to_owned(),
            password: Secret::new(password),
        };
        (!name.is_empty() && !password.is_empty()).then_some(login)
    }

    /// Parses a line `name:password`. It splits at the first colon, as oned does.
    pub(crate) fn parse(line: &str) -> Option<Self> {
        let (name, password) = line.trim_ascii_end().split_once(':')?;
        Self::new(name, password)
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn password(&self) -> &Secret {
        &self.password
    }

    /// The same login for the client of oned.
    pub fn credentials(&self) -> Result<Credentials, CredentialsError> {
        Credentials::new(self.name.as_str(), self.password.expose())
    }

    fn line(&self) -> String {
        format!("{}:{}\n", self.name, self.password.expose())
    }
}

/// Reads the login from the first line of a file such as `one_auth`. `None` if there is no such file or no such line.
pub fn read(path: &Path) -> Result<Option<Login>, FileError> {
    let text = files::read_text(path)?;
    Ok(text.and_then(|text| Login::parse(text.lines().next()?)))
}

/// Reads the key that encrypts attributes in the database. `None` if there is no such file or if it is empty.
pub fn one_key(path: &Path) -> Result<Option<Secret>, FileError> {
    let text = files::read_text(path)?;
    let key = text.as_deref().map(str::trim).filter(|key| !key.is_empty());
    Ok(key.map(Secret::new))
}

/// All logins that may be valid, the one in `one_auth` first.
pub fn candidates(one_auth: &Path) -> Result<Vec<Login>, FileError> {
    Ok(distinct(read(one_auth)?.into_iter().chain(pending(one_auth)?)))
}

/// Adds logins to the pending file, the newest first. They stay there until [`settle`].
pub fn remember(one_auth: &Path, logins: &[Login]) -> Result<(), FileError> {
    let before = pending(one_auth)?;
    let all = distinct(logins.iter().chain(&before).cloned());
    if all == before {
        return Ok(());
    }
    let text: String = all.iter().take(MAX_PENDING).map(Login::line).collect();
    files::write(&pending_path(one_auth), text.as_bytes(), 0o600)
}

/// Writes the login that is known to be valid to `one_auth` and removes the pending ones. Returns whether `one_auth` changed.
pub fn settle(one_auth: &Path, login: &Login) -> Result<bool, FileError> {
    let changed = read(one_auth)?.as_ref() != Some(login);
    if changed {
        files::write(one_auth, login.line().as_bytes(), 0o600)?;
    }
    files::remove(&pending_path(one_auth))?;
    Ok(changed)
}

fn pending(one_auth: &Path) -> Result<Vec<Login>, FileError> {
    let text = files::read_text(&pending_path(one_auth))?.unwrap_or_default();
    Ok(text.lines().filter_map(Login::parse).collect())
}

fn pending_path(one_auth: &Path) -> PathBuf {
    one_auth.with_extension("pending")
}

fn distinct(logins: impl IntoIterator<Item = Login>) -> Vec<Login> {
    let mut all = Vec::new();
    for login in logins {
        if !all.contains(&login) {
            all.push(login);
        }
    }
    all
}

/// Logs in as oneadmin with the first of the known passwords that is valid.
pub async fn log_in(
    endpoint: &Endpoint,
    given: Option<Credentials>,
    paths: &Paths,
) -> Result<Client, String> {
    let known = candidates(&paths.one_auth()).map_err(|error| error.to_string())?;
    let known = known.iter().filter_map(|login| login.credentials().ok());
    let mut problem = "oneadmin's password is unknown".to_owned();
    for credentials in given.into_iter().chain(known) {
        let client = Client::new(endpoint.clone(), credentials);
        match client.system_version().await {
            Ok(_) => return Ok(client),
            Err(error @ Error::Authentication { .. }) => problem = error.to_string(),
            Err(error) => return Err(error.to_string()),
        }
    }
    Err(problem)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::MetadataExt as _;

    use tempfile::TempDir;

    use super::*;

    fn login(password: &str) -> Login {
        Login::new("oneadmin", password).unwrap()
    }

    #[test]
    fn pending_logins_stay_until_one_is_committed() {
        let dir = TempDir::new().unwrap();
        let one_auth = dir.path().join("one_auth");
        assert_eq!(candidates(&one_auth).unwrap(), []);
        fs::write(&one_auth, "oneadmin:a:1 \nsecond:line\n").unwrap();
        remember(&one_auth, &[login("b")]).unwrap();
        remember(&one_auth, &[login("c"), login("b"), login("a:1")]).unwrap();
        assert_eq!(
            candidates(&one_auth).unwrap(),
            [login("a:1"), login("c"), login("b")]
        );
        let pending = dir.path().join("one_auth.pending");
        assert_eq!(fs::metadata(&pending).unwrap().mode() & 0o777, 0o600);
        assert!(settle(&one_auth, &login("b")).unwrap());
        assert!(!settle(&one_auth, &login("b")).unwrap());
        assert_eq!(candidates(&one_auth).unwrap(), [login("b")]);
        assert!(!pending.exists());
        assert_eq!(fs::read_to_string(&one_auth).unwrap(), "oneadmin:b\n");
    }

    #[test]
    fn the_pending_file_has_a_maximum_size() {
        let dir = TempDir::new().unwrap();
        let one_auth = dir.path().join("one_auth");
        for number in 0..100 {
            remember(&one_auth, &[login(&format!("p{number}"))]).unwrap();
        }
        let pending = candidates(&one_auth).unwrap();
        assert_eq!((pending.len(), &pending[0]), (MAX_PENDING, &login("p99")));
    }

    #[test]
    fn debug_hides_the_password() {
        assert!(!format!("{:?}", login("hunter2")).contains("hunter2"));
    }
}
