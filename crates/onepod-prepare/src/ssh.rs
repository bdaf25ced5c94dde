//! Stage ssh: oneadmin's key pair, `authorized_keys`, `known_hosts` and client configuration in `/var/lib/one/.ssh`, and the
//! files with which OpenSSH's server runs without root.
//!
//! A key from `SSH_PRIVATE_KEY` replaces a kept one of its type, and a new one is generated only if there is none. Keys of
//! other types stay: hypervisors may still trust them, and the SSH client tries all. Nothing is deleted, and
//! `authorized_keys` only grows. The same function runs again when a mounted Secret has changed.

use std::path::Path;

use onepod_backup::installation::store;
use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;
use onepod_settings::ssh_key::{self, SshKeyError};
use onepod_settings::{Settings, SshKey};

mod client;
mod known_hosts;
mod server;

/// Why the SSH files could not be prepared.
#[derive(Debug, thiserror::Error)]
pub enum SshError {
    /// A file could not be read, written or moved.
    #[error(transparent)]
    File(#[from] FileError),
    /// No key could be generated.
    #[error("oneadmin's SSH key was {0}")]
    Key(#[from] SshKeyError),
}

/// Reports something that the operator should know.
pub(crate) type Note<'a> = &'a dyn Fn(&str);

/// Prepares the SSH files. Returns whether a private key was written, which a running agent does not have yet.
pub fn prepare(settings: &Settings, paths: &Paths, note: Note<'_>) -> Result<bool, SshError> {
    prepare_with(settings, paths, note, note)
}

/// The same, with `event` for what it has changed, and `note` for what it has to leave wrong.
pub(crate) fn prepare_with(
    settings: &Settings,
    paths: &Paths,
    note: Note<'_>,
    event: Note<'_>,
) -> Result<bool, SshError> {
    let directory = paths.ssh_dir();
    let mut given = settings.ssh_key();
    // With the original's key, a clone could stop its virtual machines: oned does that on hosts that are offline too.
    if store::is_clone(paths)?
        && let Some(original) = given.take()
    {
        tracing::info!("ssh: a clone does not use SSH_PRIVATE_KEY, which may be the key of its original");
        let kept = kept_keys(&directory, &|_| {})?.keys;
        if kept.iter().any(|kept| kept.identity() == original.identity()) {
            files::set_aside(&directory, &[original.file_name().to_owned()])?;
        }
    }
    let KeptKeys { mut keys, has_files } = kept_keys(&directory, note)?;
    let mut written = false;
    if let Some(given) = given {
        written = install(given, &directory, &keys, event)?;
        keys.retain(|kept| kept.file_name() != given.file_name() || kept.identity() == given.identity());
        keys.push(given.clone());
    } else if !has_files {
        let generated = SshKey::generate()?;
        written = install(&generated, &directory, &keys, event)?;
        let path = directory.join(generated.file_name());
        tracing::info!("ssh: generated oneadmin's key {}", path.display());
        keys.push(generated);
    }
    for key in &keys {
        write_public_key(key, &directory)?;
    }
    authorize(&keys, &directory)?;
    client::update_configuration(settings, paths, event)?;
    client::configure_own_host(settings, paths)?;
    let host_key = server::prepare(given, paths, note)?;
    client::update_known_hosts(settings, paths, host_key.as_deref(), event)?;
    Ok(written)
}

/// Creates the host key ahead of the first start, so that hosts can join before it.
pub fn create_host_key(settings: &Settings, paths: &Paths) -> Result<(), SshError> {
    server::host_key(settings.ssh_key(), &paths.ssh_host_key(), &|_| {}).map(drop)
}

/// Copies the host key into a directory that will replace `.ssh`, because hosts may know it already.
pub(crate) fn keep_host_key(directory: &Path, paths: &Paths) -> Result<(), FileError> {
    let key = paths.ssh_host_key();
    let copy = directory.join(key.file_name().unwrap_or_default());
    match files::read(&key)? {
        Some(content) if directory.is_dir() && !copy.exists() => files::write(&copy, &content, 0o600),
        _ => Ok(()),
    }
}

struct KeptKeys {
    /// The private keys that can be read.
    keys: Vec<SshKey>,
    /// Whether there is any key file, readable or not.
    has_files: bool,
}

fn kept_keys(directory: &Path, note: Note<'_>) -> Result<KeptKeys, SshError> {
    let mut keys = Vec::new();
    let mut has_files = false;
    for name in ssh_key::KEY_FILES {
        let path = directory.join(name);
        let Some(text) = files::read_text(&path)? else {
            continue;
        };
        files::close(&path, 0o600)?;
        has_files = true;
        match SshKey::parse(&text) {
            Ok(key) if key.file_name() == name => {
                // OpenSSH cannot load it with other line ends.
                if text != key.pem().expose() && files::is_replaceable(&path) {
                    files::write(&path, key.pem().expose().as_bytes(), 0o600)?;
                }
                keys.push(key);
            }
            Ok(_) => note(&format!(
                "{} contains a key of another type than its name says",
                path.display()
            )),
            // OpenSSH supports older formats; only the public key cannot be derived here.
            Err(error) => note(&format!(
                "{} is {error}; it stays, but its public key is not added to authorized_keys",
                path.display()
            )),
        }
    }
    Ok(KeptKeys { keys, has_files })
}

/// Writes a private key, and moves another one of its type aside. Returns whether it was new.
fn install(key: &SshKey, directory: &Path, kept: &[SshKey], note: Note<'_>) -> Result<bool, SshError> {
    if kept.iter().any(|kept| kept.identity() == key.identity()) {
        return Ok(false);
    }
    let path = directory.join(key.file_name());
    let mut old = vec![key.file_name().to_owned(), format!("{}.pub", key.file_name())];
    old.retain(|name| directory.join(name).symlink_metadata().is_ok());
    if !old.is_empty() {
        let aside = files::set_aside(directory, &old)?;
        note(&format!(
            "SSH_PRIVATE_KEY differs from {}, which was moved to {}: copy the new public key {}.pub to the hypervisors. The \
             old key is still accepted here: remove its line from {} once they have the new one, or at once if it was stolen",
            path.display(),
            aside.display(),
            path.display(),
            directory.join("authorized_keys").display()
        ));
    }
    files::write(&path, key.pem().expose().as_bytes(), 0o600)?;
    Ok(true)
}

/// Writes the public key beside the private one if it is missing or belongs to another key.
fn write_public_key(key: &SshKey, directory: &Path) -> Result<(), SshError> {
    let path = directory.join(format!("{}.pub", key.file_name()));
    let present = files::read_text(&path)?;
    if present.is_none_or(|line| ssh_key::identity(&line) != key.identity()) {
        files::write(&path, format!("{}\n", key.public()).as_bytes(), 0o644)?;
    }
    Ok(())
}

/// Adds the keys to `authorized_keys`: hypervisors that share the key copy files from the front-end with it.
fn authorize(keys: &[SshKey], directory: &Path) -> Result<(), SshError> {
    let path = directory.join("authorized_keys");
    let mut text = files::read_text(&path)?.unwrap_or_default();
    let before = text.len();
    for key in keys {
        // Options may stand before the key.
        let is_key = |line: &str| !line.trim_start().starts_with('#') && line.contains(key.identity());
        if !text.lines().any(is_key) {
            if !text.is_empty() && !text.ends_with('\n') {
                text.push('\n');
            }
            text.push_str(key.public());
            text.push('\n');
        }
    }
    if text.len() > before {
        files::write(&path, text.as_bytes(), 0o600)?;
    } else if before > 0 {
        files::close(&path, 0o600)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests;
