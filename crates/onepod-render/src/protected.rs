//! The places with secrets, which OpenNebula must not copy into an image or into the context of a guest.
//!
//! `image/drivers/protected_paths.rb` enforces the list for images, and oned enforces `CONTEXT_RESTRICTED_DIRS`. Both have their list
//! before oned starts. No datastore is changed.

use std::collections::BTreeSet;
use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{self, Path, PathBuf};

use oned_conf::Document;
use onepod_os::files::{self, FileError, mounts};
use onepod_os::paths::{Paths, SECRET_DIRECTORIES};
use onepod_settings::Settings;
use onepod_settings::vendor::keys::CONTEXT_RESTRICTED;

use super::Problem;

/// Secrets on the volume. The vendor's drivers protect them too, but not on LVM, and not with `SAFE_DIRS = /`. The context of a guest
/// may have them, as with the packages: templates commonly take oneadmin's public key from there.
const ON_THE_VOLUME: [&str; 8] = [
    ".one", ".onepod", ".ssh", "backups", "config", "oneform", "remotes", "vms",
];

/// Keeps images from being made of a dump that is about to be written. The protection lasts as long as `/run`.
pub fn protect_dump(dump: &Path, paths: &Paths) -> Result<(), FileError> {
    // Without the list, no front-end runs in this container. A directory gets no dump, and may be the one for uploads.
    if !paths.protected_paths().exists() || dump.is_dir() {
        return Ok(());
    }
    let list = paths.protected_dumps();
    let file = OpenOptions::new()
        .create(true)
        .append(true)
        .mode(0o600)
        .open(&list);
    file.and_then(|mut file| file.write_all(&entry(&path::absolute(dump)?)))
        .map_err(files::failed("write", &list))
}

/// Writes the lists for images: the places, and the servers from which tenants may download although they are not public.
pub(super) fn write_list(settings: &Settings, paths: &Paths) -> Result<(), FileError> {
    // `onepod render` also works without a writable /run, where oned cannot start.
    let directory = paths.run_onepod();
    if !directory.ancestors().take(2).any(mounts::is_writable) {
        return Ok(());
    }
    let mut places = places(settings);
    // An administrator may have mounted a Secret for the contexts of guests, so only images are kept from these.
    places.extend(mounts::of_secrets());
    places.extend(database_and_copies(paths));
    places.extend(ON_THE_VOLUME.map(|name| paths.data().join(name)));
    let list: Vec<u8> = places.iter().flat_map(|place| entry(place)).collect();
    files::directory(&directory, 0o755)?;
    files::write(&paths.protected_paths(), &list, 0o600)?;
    let mirrors: Vec<&str> = settings.image_mirrors().iter().map(String::as_str).collect();
    files::write(&paths.image_mirrors(), mirrors.join("\n").as_bytes(), 0o600)
}

/// Adds the places to the `CONTEXT_RESTRICTED_DIRS` of this oned.conf. `onepod check --image` ensures that the packages' file has the key.
pub(super) fn restrict_context(text: String, settings: &Settings) -> Result<String, Problem> {
    let mut document = Document::parse(&text)?;
    let Some(value) = CONTEXT_RESTRICTED
        .read(&document)
        .and_then(|given| completed(&given, &places(settings)))
    else {
        return Ok(text);
    };
    document
        .set(CONTEXT_RESTRICTED.name, &value)
        .map_err(|reason| Problem::Setting {
            setting: "the locations with secrets".to_owned(),
            reason,
        })?;
    Ok(document.to_string())
}

/// What a mounted oned.conf lacks. It is no error, because earlier releases accepted the file, and only administrators set `CONTEXT/FILES`.
pub(super) fn context_warning(text: &str, settings: &Settings) -> Result<Option<String>, Problem> {
    let document = Document::parse(text)?;
    let given = CONTEXT_RESTRICTED.read(&document).unwrap_or("/etc".into());
    Ok(completed(&given, &places(settings)).map(|value| {
        format!(
            "oned.conf is mounted, and lets CONTEXT/FILES copy the front-end's secrets into a guest: set \
             CONTEXT_RESTRICTED_DIRS = \"{value}\" in it"
        )
    }))
}

fn places(settings: &Settings) -> BTreeSet<PathBuf> {
    let named = settings
        .secret_paths()
        .into_iter()
        .filter_map(|path| path::absolute(path).ok());
    let named = named
        .flat_map(|path| [lasting_target(&path), Some(path)])
        .flatten();
    let all = named.chain(SECRET_DIRECTORIES.map(PathBuf::from));
    all.filter(|place| place.parent().is_some()).collect()
}

/// The sqlite database, its journals, and what a restore or a start has moved aside. Both do that before oned runs.
fn database_and_copies(paths: &Paths) -> impl Iterator<Item = PathBuf> {
    let existing = files::names(&paths.data()).into_iter().flatten();
    let copies = existing.filter(|name| name.starts_with("one.db") || name.starts_with("stale-"));
    let future = ["one.db", "one.db-journal", "one.db-wal"].map(str::to_owned);
    copies.chain(future).map(|name| paths.data().join(name))
}

/// Where a path leads. The kubelet keeps the files of a volume in a folder `..TIME`, which each update replaces, so the result for such
/// a file is the whole volume.
fn lasting_target(path: &Path) -> Option<PathBuf> {
    let target = fs::canonicalize(path).ok()?;
    Some(
        target
            .iter()
            .take_while(|part| !part.as_encoded_bytes().starts_with(b".."))
            .collect(),
    )
}

fn entry(place: &Path) -> Vec<u8> {
    [place.as_os_str().as_encoded_bytes(), b"\0"].concat()
}

/// The value with the places that it lacks, if there are any. oned splits the value at blanks, and compares each part with the
/// beginning of a file's real path (7.0.0 to 7.4.0, `VirtualMachineContext.cc`).
fn completed(given: &str, places: &BTreeSet<PathBuf>) -> Option<String> {
    let mut prefixes: Vec<&str> = given.split(' ').filter(|part| !part.is_empty()).collect();
    let before = prefixes.len();
    // `CONTEXT/FILES` is split at blanks too, so it cannot name a path that has one.
    let names = places.iter().filter_map(|place| place.to_str());
    for name in names.filter(|name| !name.contains(char::is_whitespace)) {
        if !prefixes.iter().any(|prefix| name.starts_with(prefix)) {
            prefixes.push(name);
        }
    }
    (prefixes.len() > before).then(|| prefixes.join(" "))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;
    use crate::tests::{edited, load_with};

    const ONED: &str = "LOG = [SYSTEM = file]\nDB = [BACKEND = sqlite]\nCONTEXT_RESTRICTED_DIRS = \"/etc\"\n";
    const HOST: (&str, &str) = ("OPENNEBULA_HOSTNAME", "x");

    #[test]
    fn the_context_is_restricted_whatever_the_user_sets() {
        for (overrides, kept) in [
            ("{}", "/etc"),
            ("oned: {CONTEXT_RESTRICTED_DIRS: /home /srv}", "/srv"),
            ("oned: {context_restricted_dirs: ''}", "/etc/one"),
        ] {
            let settings = load_with(&[HOST], overrides);
            let text = edited("oned", ONED, &settings).unwrap();
            let document = Document::parse(&text).unwrap();
            let value = CONTEXT_RESTRICTED.read(&document).unwrap();
            for place in [kept, "/run/secrets", "/run/onepod", "/proc"] {
                assert!(value.split(' ').any(|part| part == place), "{place}: {value}");
            }
            assert_eq!(edited("oned", &text, &settings).unwrap(), text, "{overrides:?}");
            assert_eq!(context_warning(&text, &settings).unwrap(), None, "{overrides:?}");
            assert!(
                context_warning(ONED, &settings)
                    .unwrap()
                    .unwrap()
                    .contains(" /run/secrets"),
                "{overrides:?}"
            );
        }
    }

    #[test]
    fn settings_add_their_files_and_no_neighbours() {
        let dir = tempfile::tempdir().unwrap();
        let root = fs::canonicalize(dir.path()).unwrap();
        let at = |name: &str| root.join(name).to_str().unwrap().to_owned();
        for folder in ["secret/..1", "files", "more"] {
            fs::create_dir_all(at(folder)).unwrap();
        }
        for file in ["secret/..1/key", "password", "ldap", "address"] {
            fs::write(at(file), "long-enough.example").unwrap();
        }
        symlink("..1/key", at("secret/key")).unwrap();
        let environment = [
            HOST,
            ("ONEADMIN_PASSWORD_FILE", &at("secret/key")),
            ("ONEPOD_BACKUP_PASSWORD_FILE", &at("password")),
            ("ONEPOD_BACKUP_REPOSITORY", &at("backup")),
            ("ONEPOD_CLOUD_SECRETS", &at("cloud")),
            ("ONEPOD_FILES", &format!("{}:{}", at("files"), at("more"))),
            ("GOOGLE_APPLICATION_CREDENTIALS", &at("google")),
            ("OPENNEBULA_MONITOR_ADDRESS_FILE", &at("address")),
        ];
        let server = format!("{{host: a, base: b, user: c, password_file: {}}}", at("ldap"));
        let places = places(&load_with(
            &environment,
            &format!("auth: {{ldap: {{servers: {{main: {server}}}}}}}"),
        ));
        let found: Vec<_> = places
            .iter()
            .filter_map(|place| place.strip_prefix(&root).ok()?.to_str())
            .collect();
        assert_eq!(
            found.join(" "),
            "backup cloud files google ldap more password secret secret/key"
        );
    }
}
