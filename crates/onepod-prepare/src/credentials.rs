//! Stage credentials: the files in `/var/lib/one/.one`, so that oned bootstraps once and never refuses to start.
//!
//! Before oned's first start there are `one_auth` and `one_key`, and no `*_auth` file of a service: oned creates those itself,
//! with a secret that only it knows, and exits when one exists while the database has no users (7.0.2,
//! `src/um/UserPool.cc`). Later the database decides which passwords are valid, and `onepod-credentials` corrects the files through
//! oned's API. Nothing is deleted: files that are in the way are moved aside and named.

use onepod_database::encryption;
use onepod_os::files::{self, FileError};
use onepod_os::format::hexadecimal;
use onepod_os::paths::Paths;
use onepod_settings::auth::{self, Login};
use onepod_settings::{Secret, Settings};
use onepod_status::Stage;
use rand::distr::{Alphanumeric, SampleString as _};

use super::database::Oneadmin;

const PASSWORD_LENGTH: usize = 32;

/// Why the credentials are incomplete.
#[derive(Debug, thiserror::Error)]
pub enum CredentialsError {
    /// A file could not be read, written or moved.
    #[error(transparent)]
    File(#[from] FileError),
    /// A secret of a database in use is missing. The text says how to provide it.
    #[error("{0}")]
    Missing(String),
    /// `one_key` belongs to another database. The text says what to do.
    #[error("{0}")]
    WrongKey(String),
}

pub(crate) fn prepare(
    settings: &Settings,
    paths: &Paths,
    oneadmin: &Oneadmin,
    stage: &Stage,
) -> Result<(), CredentialsError> {
    let why_in_use = match oneadmin {
        Oneadmin::Missing => None,
        Oneadmin::Present => Some("the database has users".to_owned()),
        Oneadmin::Unknown(reason) => {
            stage.note_event(&format!(
                "cannot find out whether the database has users ({reason}); assuming that it has, so nothing is moved"
            ));
            Some(format!("the database may have users ({reason})"))
        }
    };
    one_auth(settings, paths, why_in_use.as_deref(), stage)?;
    one_key(settings, paths, why_in_use.as_deref(), stage)?;
    fireedge_key(settings, paths, stage)?;
    if why_in_use.is_none() && settings.serveradmin_secret().is_none() {
        // oned insists on creating serveradmin's first secret, and generates it weakly. This file has it replaced after the start.
        files::write(&paths.serveradmin_rotation(), b"", 0o600)?;
    }
    service_files(paths, why_in_use.is_none(), stage)
}

/// Keeps a usable `one_auth`. Otherwise the password comes from the setting, from an earlier attempt to change it, or, for a
/// database without users, from a generator. `why_in_use` says that the database has users, or may have some.
fn one_auth(
    settings: &Settings,
    paths: &Paths,
    why_in_use: Option<&str>,
    stage: &Stage,
) -> Result<(), CredentialsError> {
    let path = paths.one_auth();
    let setting = settings.oneadmin_password();
    if let Some(login) = auth::read(&path)? {
        files::close(&path, 0o600)?;
        if let Some(given) = setting
            && given != login.password()
            && let Some(wanted) = Login::new(login.name(), given.expose())
        {
            auth::remember(&path, &[wanted])?;
            tracing::info!(
                "credentials: ONEADMIN_PASSWORD differs from {}; OpenNebula's password is changed when oned is up",
                path.display()
            );
        }
        return Ok(());
    }
    let kept = files::read_text(&path)?;
    let fault = match kept {
        Some(_) => "has no line name:password",
        None => "does not exist",
    };
    let attempted = auth::candidates(&path)?;
    let known = setting.or(attempted.first().map(Login::password));
    let password = match (known, why_in_use) {
        (Some(known), _) => known.clone(),
        (None, None) => Secret::new(Alphanumeric.sample_string(&mut rand::rng(), PASSWORD_LENGTH)),
        (None, Some(why_in_use)) => {
            return Err(CredentialsError::Missing(format!(
                "{} {fault}, but {why_in_use}: a generated password would be wrong. Set ONEADMIN_PASSWORD to oneadmin's current \
                 password, or restore the file",
                path.display()
            )));
        }
    };
    if kept.is_some_and(|text| !text.trim().is_empty()) {
        let aside = files::set_aside(&paths.auth_dir(), &["one_auth".to_owned()])?;
        stage.note_event(&format!(
            "{} {fault}; moved to {}",
            path.display(),
            aside.display()
        ));
    }
    files::write(
        &path,
        format!("oneadmin:{}\n", password.expose()).as_bytes(),
        0o600,
    )?;
    if known.is_none() {
        tracing::info!(
            "credentials: generated oneadmin's password, it is in {}; `onepod status --credentials` prints it",
            path.display()
        );
    }
    Ok(())
}

/// Keeps `one_key`. Otherwise it comes from the setting, or is generated for a database without users.
fn one_key(
    settings: &Settings,
    paths: &Paths,
    why_in_use: Option<&str>,
    stage: &Stage,
) -> Result<(), CredentialsError> {
    let path = paths.one_key();
    let kept = auth::one_key(&path)?;
    if kept.is_some() {
        files::close(&path, 0o600)?;
    } else if path.exists() {
        // oned would use the empty text as the key.
        let aside = files::set_aside(&paths.auth_dir(), &["one_key".to_owned()])?;
        stage.note_event(&format!(
            "{} was empty; moved to {}",
            path.display(),
            aside.display()
        ));
    }
    match (kept, settings.one_key()) {
        (Some(kept), Some(given)) if kept != *given => stage.note(&format!(
            "{} differs from {}, which is kept: it encrypts attributes in the database, and no other key can read them. Set \
             ONE_KEY to the kept key",
            settings.origin("ONE_KEY"),
            path.display()
        )),
        (Some(_), _) => {}
        (None, Some(given)) => {
            files::write(&path, format!("{}\n", given.expose()).as_bytes(), 0o600)?;
            if why_in_use.is_some() {
                tracing::info!(
                    "credentials: {} did not exist and now contains ONE_KEY; attributes that were encrypted with another key \
                     cannot be read",
                    path.display()
                );
            }
        }
        (None, None) => {
            if let Some(why_in_use) = why_in_use {
                return Err(CredentialsError::Missing(format!(
                    "{} does not exist, but {why_in_use}: oned would silently create a new key, and could never again read what \
                     the old one encrypted (passwords of datastores, hosts and clusters, for example). Set ONE_KEY to the old \
                     key, or restore the file. If the key is lost, set ONE_KEY to a new one (openssl rand -hex 32), and enter \
                     those attributes again",
                    path.display()
                )));
            }
            // oned's own key would come from one random number of 31 bits.
            let key = hexadecimal(&rand::random::<[u8; 32]>());
            files::write(&path, format!("{key}\n").as_bytes(), 0o600)?;
        }
    }
    Ok(())
}

/// Fails if one of several front-ends has a `one_key` that cannot read the database. Returns whether it has read something.
///
/// oned would encrypt with it, and a front-end with the right key could not read that. A single front-end may use a new key, because the old one
/// may be lost.
pub(crate) async fn check_key(settings: &Settings, paths: &Paths) -> Result<bool, CredentialsError> {
    let path = paths.one_key();
    let (key, origin) = match (auth::one_key(&path)?, settings.one_key()) {
        (Some(kept), _) => (kept, path.display().to_string()),
        (None, Some(given)) => (given.clone(), settings.origin("ONE_KEY")),
        (None, None) => return Ok(false),
    };
    // Without the database, or before its bootstrap, nothing is known.
    let Ok(trial) = encryption::try_key(&key, settings, paths).await else {
        return Ok(false);
    };
    if trial.key_fits() {
        return Ok(trial.readable > 0);
    }
    // Another front-end has restored another cloud since this volume was in use.
    if let Some(given) = settings.one_key().filter(|given| **given != key)
        && encryption::try_key(given, settings, paths)
            .await
            .is_ok_and(encryption::Trial::key_fits)
    {
        let aside = files::set_aside(&paths.auth_dir(), &["one_key".to_owned()])?;
        tracing::warn!(
            "credentials: ONE_KEY fits the database, and {origin} does not: moved to {}",
            aside.display()
        );
        return Ok(true);
    }
    Err(CredentialsError::WrongKey(format!(
        "{origin} decrypts only {} of {} passwords and other values in the database: it is not the key of the other front-ends, \
         and this one does not take over with it. If that key is lost, start a single front-end with the new one, and enter \
         those values again",
        trial.readable, trial.values
    )))
}

/// Writes `fireedge_key` from the setting; without one `FireEdge` creates it. It only protects sessions, so that a new key
/// costs users a login. `FireEdge` uses the whole file as the key, hence no line feed.
pub fn fireedge_key(settings: &Settings, paths: &Paths, stage: &Stage) -> Result<(), FileError> {
    let path = paths.fireedge_key();
    let kept = files::read(&path)?;
    if kept.is_some() {
        // FireEdge itself creates it readable for everyone.
        files::close(&path, 0o600)?;
    }
    let Some(given) = settings.fireedge_key().map(Secret::expose) else {
        return Ok(());
    };
    if kept.as_deref() == Some(given.as_bytes()) {
        return Ok(());
    }
    if kept.is_some() {
        let aside = files::set_aside(&paths.auth_dir(), &["fireedge_key".to_owned()])?;
        stage.note_event(&format!(
            "FIREEDGE_KEY has changed: users must log in again; the old key was moved to {}",
            aside.display()
        ));
    }
    files::write(&path, given.as_bytes(), 0o600)
}

/// Moves the services' `*_auth` files aside before oned's first start. Later `onepod-credentials` writes missing ones.
fn service_files(paths: &Paths, first_start: bool, stage: &Stage) -> Result<(), CredentialsError> {
    let directory = paths.auth_dir();
    let mut present = files::names(&directory)?;
    present.retain(|name| name.ends_with("_auth") && name != "one_auth");
    for name in &present {
        files::close(&directory.join(name), 0o600)?;
    }
    if first_start && !present.is_empty() {
        let aside = files::set_aside(&directory, &present)?;
        stage.note_event(&format!(
            "the database has no users yet, and oned refuses its first start while {} exist; moved to {}. If this OpenNebula \
             was in use before, stop here and check DB_BACKEND, DB_HOST and DB_NAME",
            present.join(", "),
            aside.display()
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests;
