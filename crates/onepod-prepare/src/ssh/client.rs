//! Files of OpenSSH's client: the packages' recommended `~/.ssh/config`, the address of the front-end's own server, and the
//! known hosts.

use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_settings::extra_files::Place;

use super::{Note, SshError, known_hosts, server};

/// Writes the client configuration of `ONEPOD_FILES`, or else copies the one that the packages recommend. That one follows the
/// release until the user changes it, like the remotes' `etc`.
pub(super) fn update_configuration(
    settings: &Settings,
    paths: &Paths,
    note: Note<'_>,
) -> Result<(), SshError> {
    let path = paths.ssh_dir().join("config");
    let base = paths.ssh_config_base();
    let mut extra = settings.extra_files().iter();
    let given = extra.find(|file| file.place == Place::SshClient);
    let recommended = match given {
        Some(file) => Some(file.content.clone()),
        None => files::read(&paths.vendor_ssh_config())?,
    };
    let Some(recommended) = recommended else {
        return Ok(());
    };
    let mut current = files::read(&path)?;
    let before = files::read(&base)?;
    let mut is_changed = current.is_some() && current.as_ref() != Some(&recommended);
    if given.is_some() && is_changed && current != before {
        let aside = files::set_aside(&paths.ssh_dir(), &["config".to_owned()])?;
        note(&format!(
            "{} is replaced by the file of ONEPOD_FILES; yours was moved to {}",
            path.display(),
            aside.display()
        ));
        current = None;
        is_changed = false;
    }
    if current.is_none() || (is_changed && current == before) {
        files::write(&path, &recommended, 0o600)?;
    } else {
        files::close(&path, 0o600)?;
        if is_changed && before.as_ref().is_some_and(|before| *before != recommended) {
            note(&format!(
                "{} stays as you changed it, although this release changed it too; compare with {}",
                path.display(),
                paths.vendor_ssh_config().display()
            ));
        }
    }
    if before.as_ref() != Some(&recommended) {
        files::write(&base, &recommended, 0o600)?;
    }
    Ok(())
}

/// Makes the client use the front-end's own server when a driver names the front-end as the source of a copy. The image's
/// `/etc/ssh/ssh_config.d` includes this file.
pub(super) fn configure_own_host(settings: &Settings, paths: &Paths) -> Result<(), SshError> {
    let name = settings.hostname();
    let text = format!(
        "# Written by onepod at each start; read after ~/.ssh/config.\n\
         Host {name}\n\
         \x20 HostName 127.0.0.1\n\
         \x20 Port {}\n\
         \x20 HostKeyAlias {name}\n\
         Host *\n\
         # Names that are not hashed can be compared with the pinned ones.\n\
         \x20 HashKnownHosts no\n",
        server::PORT
    );
    Ok(files::write(&paths.ssh_client_config(), text.as_bytes(), 0o644)?)
}

/// Pins the host keys of the settings and the front-end's own, and keeps the learned ones.
pub(super) fn update_known_hosts(
    settings: &Settings,
    paths: &Paths,
    own_key: Option<&str>,
    note: Note<'_>,
) -> Result<(), SshError> {
    let path = paths.ssh_dir().join("known_hosts");
    let current = files::read_text(&path)?;
    let own = own_key.map(|key| format!("{} {key}\n", settings.hostname()));
    let pinned = own.unwrap_or_default() + settings.known_hosts().unwrap_or_default();
    let merged = known_hosts::merge(current.as_deref().unwrap_or_default(), &pinned);
    if !merged.displaced.is_empty() {
        let aside = paths.replaced().join(files::stamp()).join("ssh");
        files::directory(&aside, 0o700)?;
        let copy = aside.join("known_hosts");
        files::write(&copy, current.as_deref().unwrap_or_default().as_bytes(), 0o600)?;
        let hosts: Vec<_> = merged
            .displaced
            .iter()
            .filter_map(|line| line.split_ascii_whitespace().next())
            .collect();
        note(&format!(
            "{}: removed learned keys that differ from the pinned ones, for {}; the old file is {}",
            path.display(),
            hosts.join(", "),
            copy.display()
        ));
    }
    if current.as_deref() != Some(merged.text.as_str()) {
        files::write(&path, merged.text.as_bytes(), 0o600)?;
    }
    Ok(())
}
