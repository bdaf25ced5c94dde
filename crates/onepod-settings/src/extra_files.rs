//! The user's own files: reads the directory that `ONEPOD_FILES` names. Its tree is that of the pod, as in
//! `etc/one/vmm_exec/vmm_execrc` and `var/lib/one/remotes/hooks/alert.sh`.
//!
//! Here are only the rules that hold for every release; `onepod-render/src/extra_files.rs` compares the files with those of the image.

use std::fmt;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::error::{ConfigError, Origin};
use super::values::{InvalidValue, invalid};
use super::vendor::{FILES, is_secret};
use super::{raw, text};

const SETTING: &str = "ONEPOD_FILES";

/// More files and directories than anybody needs: a wrong path may name a whole file system.
const MAX_ENTRIES: usize = 1000;

/// Extensions of scripts for guests, which need their line ends and encoding.
const FOR_WINDOWS: [&str; 4] = ["bat", "cmd", "ps1", "reg"];

const CONFIGURATION: &str = "etc/one";
const REMOTES: &str = "var/lib/one/remotes";
const SSH_CLIENT: &str = "var/lib/one/.ssh/config";

/// A file for the pod.
#[derive(Clone, PartialEq, Eq)]
pub struct ExtraFile {
    pub place: Place,
    pub content: Vec<u8>,
    pub is_executable: bool,
    /// Where it was read.
    origin: PathBuf,
}

/// Where a file belongs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Place {
    /// Below `/etc/one`.
    Configuration(PathBuf),
    /// Below `/var/lib/one/remotes`.
    Remote(PathBuf),
    /// `~/.ssh/config` of oneadmin.
    SshClient,
}

impl Place {
    /// Relative to the root.
    pub fn path(&self) -> PathBuf {
        match self {
            Self::Configuration(path) => Path::new(CONFIGURATION).join(path),
            Self::Remote(path) => Path::new(REMOTES).join(path),
            Self::SshClient => SSH_CLIENT.into(),
        }
    }
}

impl ExtraFile {
    /// A file of onepod's among the remotes.
    pub(crate) fn of_onepod(path: &str, content: &str) -> Self {
        Self {
            place: Place::Remote(path.into()),
            content: content.into(),
            is_executable: content.starts_with("#!"),
            origin: "onepod".into(),
        }
    }

    /// The permissions of the file: only oneadmin and its group may read it, because it may have a password.
    pub fn mode(&self) -> u32 {
        match (&self.place, self.is_executable) {
            (Place::SshClient, _) => 0o600,
            (_, true) => 0o750,
            (_, false) => 0o640,
        }
    }

    pub fn origin(&self) -> &Path {
        &self.origin
    }

    /// Passwords and tokens in a YAML file, such as that of LDAP.
    pub fn secrets(&self) -> Vec<String> {
        let text = std::str::from_utf8(&self.content).unwrap_or_default();
        let mut secrets = Vec::new();
        if let Ok(content) = serde_saphyr::from_str::<Value>(text) {
            collect_secrets(&content, &mut secrets);
        }
        secrets
    }

    /// An error that names the file.
    pub fn error(&self, problem: impl Into<String>, advice: impl Into<String>) -> ConfigError {
        ConfigError::new(SETTING, Origin::file(SETTING, &self.origin), problem, advice)
    }
}

/// Without the content, which may be secret.
impl fmt::Debug for ExtraFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ExtraFile({})", self.origin.display())
    }
}

fn collect_secrets(content: &Value, secrets: &mut Vec<String>) {
    for (name, value) in content.as_object().into_iter().flatten() {
        match value {
            Value::String(text) if is_secret(name) => secrets.push(text.clone()),
            other => collect_secrets(other, secrets),
        }
    }
}

/// Reads the files of directories that have colons between them.
pub(super) fn read_all(directories: &str) -> Result<Vec<ExtraFile>, Vec<ConfigError>> {
    if Path::new(directories).is_dir() {
        return read(Path::new(directories));
    }
    let mut all: Vec<ExtraFile> = Vec::new();
    let mut errors = Vec::new();
    for directory in directories.split(':') {
        let files = read(Path::new(directory)).unwrap_or_else(|found| {
            errors.extend(found);
            Vec::new()
        });
        for file in files {
            if let Some(other) = all.iter().find(|other| other.place == file.place) {
                let problem = format!("{} is for the same path", other.origin.display());
                errors.push(file.error(problem, "Remove one of them."));
            }
            all.push(file);
        }
    }
    if errors.is_empty() { Ok(all) } else { Err(errors) }
}

/// Reads all files below a directory, sorted by path, or finds all errors.
fn read(root: &Path) -> Result<Vec<ExtraFile>, Vec<ConfigError>> {
    let mut extra = Vec::new();
    let mut errors = Vec::new();
    let refused = |path: &Path, problem: String, advice: &str| {
        ConfigError::new(SETTING, Origin::file(SETTING, path), problem, advice)
    };
    let (found, unreadable) = files_below(root);
    if let Some((path, error)) = unreadable {
        let problem = format!("it cannot be read: {error}");
        errors.push(refused(&path, problem, "Mount it there, readable for this user."));
    }
    for relative in found {
        let origin = root.join(&relative);
        let place = match place(&relative) {
            Ok(place) => place,
            Err(InvalidValue { problem, advice }) => {
                errors.push(refused(&origin, problem, &advice));
                continue;
            }
        };
        let mode = fs::metadata(&origin).map(|found| found.permissions().mode());
        let is_for_windows = FOR_WINDOWS.iter().any(|name| {
            origin
                .extension()
                .is_some_and(|end| end.eq_ignore_ascii_case(name))
        });
        let content = raw::read_limited(&origin).map(|bytes| {
            if is_for_windows {
                bytes
            } else {
                text::of_any_file(bytes)
            }
        });
        match content.and_then(|content| Ok((content, mode?))) {
            Ok((content, mode)) => extra.push(ExtraFile {
                place,
                // A ConfigMap keeps no permissions.
                is_executable: mode & 0o100 != 0
                    || content.starts_with(b"#!")
                    || content.starts_with(b"\x7fELF"),
                content,
                origin,
            }),
            Err(error) => {
                let problem = format!("the file cannot be read: {error}");
                errors.push(refused(&origin, problem, raw::file_advice(&error)));
            }
        }
    }
    if errors.is_empty() { Ok(extra) } else { Err(errors) }
}

/// The relative paths of everything below `root` that is not a directory, and what cannot be read. Links are followed, because the
/// kubelet mounts a ConfigMap as links to a hidden directory.
fn files_below(root: &Path) -> (Vec<PathBuf>, Option<(PathBuf, io::Error)>) {
    let mut found = Vec::new();
    let mut pending = vec![PathBuf::new()];
    let mut entries = 0;
    while let Some(directory) = pending.pop() {
        let path = root.join(&directory);
        let names = fs::read_dir(&path).and_then(|names| {
            names
                .map(|entry| Ok(entry?.file_name()))
                .collect::<io::Result<Vec<_>>>()
        });
        let names = match names {
            Ok(names) => names,
            Err(error) => return (found, Some((path, error))),
        };
        entries += names.len();
        if entries > MAX_ENTRIES {
            let problem = format!("it has more than {MAX_ENTRIES} entries");
            return (found, Some((root.to_owned(), io::Error::other(problem))));
        }
        for name in names {
            if name.as_bytes().starts_with(b"..") {
                continue;
            }
            let relative = directory.join(name);
            if root.join(&relative).is_dir() {
                pending.push(relative);
            } else {
                found.push(relative);
            }
        }
    }
    found.sort_unstable();
    (found, None)
}

fn place(path: &Path) -> Result<Place, InvalidValue> {
    if let Ok(below) = path.strip_prefix(CONFIGURATION) {
        return match FILES.iter().find(|file| below == Path::new(file.path)) {
            None => Ok(Place::Configuration(below.to_owned())),
            Some(file) => invalid(
                format!("onepod writes /{} itself", path.display()),
                format!(
                    "Set single values as config.{0} of the chart (section {0} of the file that ONEPOD_CONFIG names).",
                    file.section
                ),
            ),
        };
    }
    if let Ok(below) = path.strip_prefix(REMOTES) {
        return Ok(Place::Remote(below.to_owned()));
    }
    if path == Path::new(SSH_CLIENT) {
        return Ok(Place::SshClient);
    }
    invalid(
        format!("/{} is not a location for your own files", path.display()),
        format!(
            "Use a path below /{CONFIGURATION} or /{REMOTES}, or /{SSH_CLIENT}; mount other files as volumes."
        ),
    )
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use tempfile::TempDir;

    use super::*;

    fn put(root: &Path, path: &str, content: &[u8]) {
        let path = root.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    /// As the kubelet mounts a ConfigMap.
    #[test]
    fn reads_the_files_behind_the_links_of_a_mount() {
        let dir = TempDir::new().unwrap();
        let real = "..2026_12_22";
        put(
            dir.path(),
            &format!("{real}/etc/one/auth/x509_auth.conf"),
            b":server 1:\n  :password: hunter2\n",
        );
        put(
            dir.path(),
            &format!("{real}/var/lib/one/remotes/hooks/alert.sh"),
            b"#!/bin/sh\n",
        );
        put(
            dir.path(),
            &format!("{real}/var/lib/one/.ssh/config"),
            b"Host a\n",
        );
        symlink(real, dir.path().join("..data")).unwrap();
        for name in ["etc", "var"] {
            symlink(format!("..data/{name}"), dir.path().join(name)).unwrap();
        }
        let files = read(dir.path()).unwrap();
        let found: Vec<_> = files.iter().map(|file| (&file.place, file.mode())).collect();
        let expected = [
            (&Place::Configuration("auth/x509_auth.conf".into()), 0o640),
            (&Place::SshClient, 0o600),
            (&Place::Remote("hooks/alert.sh".into()), 0o750),
        ];
        assert_eq!(found, expected);
        assert!(!format!("{files:?}").contains("Host"));
        assert_eq!(files[0].secrets(), ["hunter2"]);
    }

    #[test]
    fn names_every_file_that_has_no_place() {
        let dir = TempDir::new().unwrap();
        for path in ["etc/one/oned.conf", "etc/passwd", "var/lib/one/.one/one_auth"] {
            put(dir.path(), path, b"");
        }
        put(dir.path(), "etc/one/large", &vec![b'x'; 2 << 20]);
        let errors = read(dir.path()).unwrap_err();
        let text: Vec<_> = errors.iter().map(ToString::to_string).collect();
        assert_eq!(text.len(), 4, "{text:#?}");
        for (text, part) in text.iter().zip([
            "the file cannot be read",
            "config.oned of the chart",
            "/etc/passwd is not a location",
            "/var/lib/one/.one/one_auth is not a location",
        ]) {
            assert!(text.contains(part), "{part} is not in {text}");
        }
        let missing = read(&dir.path().join("missing")).unwrap_err();
        assert!(missing[0].to_string().contains("missing"), "{missing:?}");
        symlink(dir.path(), dir.path().join("loop")).unwrap();
        assert!(read(dir.path()).is_err());
    }
}
