//! Files of OpenSSH's server, which runs without root: its host key, which stays on the volume, and its configuration. Front-ends with
//! volumes of their own have the same host key, because it follows from oneadmin's key in the settings.
//!
//! The server has one purpose: OpenNebula's drivers log in to the front-end, from hypervisors and from the front-end itself,
//! to copy images with scp, rsync or tar. For a copy to a third machine they forward the agent (`ssh_forward` in
//! `remotes/scripts_common.sh`, 7.0.2). Everything else is disabled.

use std::path::Path;

use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::{RUBY_TEMPORARY, identity};
use onepod_settings::SshKey;

use super::{Note, SshError};

/// Where the server listens; ports below 1024 need root.
pub(super) const PORT: u16 = 2222;

/// Writes the server's files, and returns its public host key if the private one can be read.
pub(super) fn prepare(
    given: Option<&SshKey>,
    paths: &Paths,
    note: Note<'_>,
) -> Result<Option<String>, SshError> {
    let key = paths.ssh_host_key();
    let public = host_key(given, &key, note)?;
    let user = identity::user(paths)?;
    if user.is_none() {
        note(&format!(
            "uid {} has no entry in {}: OpenSSH rejects unknown users, so that nothing can be copied to or from hypervisors",
            rustix::process::geteuid().as_raw(),
            paths.passwd().display()
        ));
    }
    let text = configuration(&key, &paths.ssh_dir().join("authorized_keys"), user.as_deref());
    files::write(&paths.sshd_config(), text.as_bytes(), 0o644)?;
    Ok(public)
}

/// Creates the host key once: hypervisors remember it.
pub(super) fn host_key(
    given: Option<&SshKey>,
    path: &Path,
    note: Note<'_>,
) -> Result<Option<String>, SshError> {
    let key = if let Some(text) = files::read_text(path)? {
        match SshKey::parse(&text) {
            Ok(key) => key,
            Err(error) => {
                note(&format!("the host key {} is {error}; it stays", path.display()));
                return Ok(None);
            }
        }
    } else {
        let key = given.map_or_else(SshKey::generate, SshKey::host_key)?;
        files::write(path, key.pem().expose().as_bytes(), 0o600)?;
        tracing::info!("ssh: created the front-end's host key {}", path.display());
        key
    };
    files::close(path, 0o600)?;
    let public = path.with_added_extension("pub");
    if files::read_text(&public)?.is_none_or(|line| line.trim() != key.identity()) {
        files::write(&public, format!("{}\n", key.identity()).as_bytes(), 0o644)?;
    }
    Ok(Some(key.identity().to_owned()))
}

/// The whole configuration; every keyword is explained in `sshd_config(5)`.
fn configuration(host_key: &Path, authorized_keys: &Path, user: Option<&str>) -> String {
    let allowed = user.map_or_default(|user| format!("AllowUsers {user}\n"));
    format!(
        include_str!("sshd_config.txt"),
        port = PORT,
        host_key = host_key.display(),
        allowed = allowed,
        authorized_keys = authorized_keys.display(),
        temporary = RUBY_TEMPORARY,
    )
}
