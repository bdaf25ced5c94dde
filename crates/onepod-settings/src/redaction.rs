//! Which texts are secrets now: those of the settings and those of the volume. For [`Log::hide`](onepod_os::log::Log::hide).
//!
//! Only files that are known to hold credentials count: what somebody else leaves beside them would be hidden too, and the
//! log could be made unreadable. Deliberately absent: where secrets are looked for.

use std::path::Path;

use onepod_os::files::{self, regular};
use onepod_os::log::redact::is_distinctive;
use onepod_os::paths::Paths;

use crate::ssh_key::KEY_FILES;
use crate::{Database, Secret, Settings, SshKey};

/// The longest file of credentials that is read, in bytes.
const FILE_LIMIT: u64 = 64 * 1024;

/// Passwords and keys that the settings give.
#[must_use]
pub fn of_settings(settings: &Settings) -> Vec<String> {
    let given = given(settings).map(|(_, secret)| secret.expose().to_owned());
    let backup_key = settings.backup().and_then(|backup| backup.ssh_key.as_ref());
    let keys = [settings.ssh_key(), backup_key].into_iter().flatten();
    let tls_key = match settings.database() {
        Database::MySql(server) => server.tls().and_then(|tls| tls.client.as_ref()),
        Database::Sqlite => None,
    };
    let keys = keys.map(SshKey::pem).chain(tls_key.map(|(_, key)| key.text()));
    let lines = keys.flat_map(|key| key_lines(key.expose()));
    let repository = settings.backup().and_then(|backup| backup.repository.password());
    given
        .chain(lines)
        .chain(repository)
        .chain(settings.overrides().secrets())
        .chain(settings.external_auth().secrets())
        .chain(settings.service_environment().secrets())
        .collect()
}

/// A warning for each secret of the settings that is not hidden, because it is not distinct from other text.
#[must_use]
pub fn warnings(settings: &Settings) -> Vec<String> {
    given(settings)
        .filter(|(_, secret)| !is_distinctive(secret.expose()))
        .map(|(name, _)| {
            format!(
                "{name} is short or a common word, so it is not hidden where a program logs it: use at least 8 characters"
            )
        })
        .collect()
}

fn given(settings: &Settings) -> impl Iterator<Item = (&'static str, &Secret)> {
    let database = match settings.database() {
        Database::MySql(server) => Some(server.password()),
        Database::Sqlite => None,
    };
    let backup = settings.backup();
    let access_key = backup.and_then(|backup| backup.access_key.as_ref());
    [
        ("ONEPOD_BACKUP_PASSWORD", backup.map(|backup| &backup.password)),
        (
            "ONEPOD_BACKUP_SECRET_ACCESS_KEY",
            access_key.map(|(_, secret)| secret),
        ),
        ("ONEADMIN_PASSWORD", settings.oneadmin_password()),
        ("ONE_KEY", settings.one_key()),
        ("FIREEDGE_KEY", settings.fireedge_key()),
        ("SERVERADMIN_SECRET", settings.serveradmin_secret()),
        ("DB_PASSWORD", database),
        ("ONEPOD_ZONE_LINK", settings.zone_link().map(|link| &link.token)),
    ]
    .into_iter()
    .filter_map(|(name, secret)| Some((name, secret?)))
}

/// Passwords and keys in the files on the volume. A file that is missing, or cannot be read, has none.
#[must_use]
pub fn of_volume(paths: &Paths) -> Vec<String> {
    let text = |path: &Path| regular::read_text(path, FILE_LIMIT).unwrap_or_default();
    let mut secrets = Vec::new();
    // Each service has a file NAME_auth with a line USER:PASSWORD.
    let names = files::names(&paths.auth_dir()).unwrap_or_default();
    for name in names
        .iter()
        .filter(|name| name.ends_with("_auth") || *name == "one_auth.pending")
    {
        let text = text(&paths.auth_dir().join(name));
        let passwords = text.lines().filter_map(|line| line.split_once(':'));
        secrets.extend(passwords.map(|(_, password)| password.to_owned()));
    }
    for path in [paths.one_key(), paths.fireedge_key()] {
        secrets.extend(text(&path).lines().next().map(str::to_owned));
    }
    let ssh_keys = KEY_FILES.map(|name| paths.ssh_dir().join(name));
    for path in ssh_keys.iter().chain([&paths.ssh_host_key()]) {
        secrets.extend(key_lines(&text(path)));
    }
    secrets
}

/// The lines of a private key between its first and its last, which are the same in every key.
fn key_lines(pem: &str) -> Vec<String> {
    pem.lines()
        .map(str::trim)
        .filter(|line| !line.starts_with("-----"))
        .map(str::to_owned)
        .collect()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use tempfile::TempDir;

    use super::*;
    use crate::tests::settings;

    #[test]
    fn secrets_of_settings_and_volume_are_known() {
        let root = TempDir::new().unwrap();
        let paths = Paths::new(root.path());
        for directory in [paths.auth_dir(), paths.ssh_dir()] {
            fs::create_dir_all(directory).unwrap();
        }
        fs::write(paths.one_auth(), "oneadmin:kept:with colon\n").unwrap();
        fs::write(paths.fireedge_key(), "fireedge-key").unwrap();
        let key = SshKey::generate().unwrap();
        fs::write(paths.ssh_dir().join("id_ed25519"), key.pem().expose()).unwrap();
        // None of ours: it would hide a word that every start logs.
        fs::write(paths.auth_dir().join("mode"), "mode: ready after\n").unwrap();
        rustix::fs::mknodat(
            rustix::fs::CWD,
            paths.auth_dir().join("oneks_auth"),
            rustix::fs::FileType::Fifo,
            rustix::fs::Mode::RUSR,
            0,
        )
        .unwrap();
        let kept = of_volume(&paths);
        assert_eq!(kept[..2], ["kept:with colon", "fireedge-key"]);
        assert_eq!(kept[2..], key_lines(key.pem().expose()));
        assert!(kept.len() > 5, "{}", kept.len());
        assert!(!kept.iter().any(|line| line.contains("-----")), "{}", kept.len());

        let environment = [
            ("OPENNEBULA_HOSTNAME", "one"),
            ("DB_BACKEND", "mysql"),
            ("DB_HOST", "db"),
            ("DB_PASSWORD", "hunter3 hunter3"),
            ("ONEADMIN_PASSWORD", "opennebula"),
            ("SSH_PRIVATE_KEY", key.pem().expose()),
        ]
        .map(|(name, value)| (name.into(), value.into()));
        let settings = crate::load(environment).unwrap();
        let given = of_settings(&settings);
        assert_eq!(given[..2], ["opennebula", "hunter3 hunter3"]);
        assert_eq!(given[2..], kept[2..]);
        let warnings = warnings(&settings);
        assert_eq!(warnings.len(), 1);
        assert!(warnings[0].starts_with("ONEADMIN_PASSWORD is short"));
    }

    #[test]
    fn the_key_for_the_database_is_known() {
        let key = rcgen::KeyPair::generate().unwrap();
        let certificate = rcgen::CertificateParams::default().self_signed(&key).unwrap();
        let settings = settings(&[
            ("DB_BACKEND", "mysql"),
            ("DB_HOST", "db"),
            ("DB_PASSWORD", "hunter3 hunter3"),
            ("DB_TLS", "require"),
            ("DB_TLS_CERT", &certificate.pem()),
            ("DB_TLS_KEY", &key.serialize_pem()),
        ]);
        let known = of_settings(&settings);
        let pem = key.serialize_pem();
        let line = pem.lines().nth(1).unwrap();
        assert!(known.iter().any(|secret| secret == line), "{}", known.len());
    }
}
