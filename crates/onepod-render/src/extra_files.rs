//! The user's own files of `ONEPOD_FILES`: checks them against the files of the release, and writes those below `/etc/one`. The
//! stages remotes and ssh write theirs themselves, because they know what was there before.

use std::path::Path;

use onepod_os::files::{self, FileError, mounts};
use onepod_os::paths::Paths;
use onepod_settings::blanks;
use onepod_settings::extra_files::{ExtraFile, Place};
use onepod_settings::{ConfigError, ConfigErrors};
use onepod_status::FileView;
use serde_json::Value;

use super::{YamlError, yaml};

/// Fails if a file cannot be at its place, or if OpenNebula could not read it there.
pub(super) fn check(extra: &[ExtraFile], paths: &Paths) -> Result<(), ConfigErrors> {
    let errors: Vec<_> = extra.iter().filter_map(|file| problem(file, paths)).collect();
    if errors.is_empty() {
        Ok(())
    } else {
        Err(ConfigErrors::new(errors))
    }
}

fn problem(file: &ExtraFile, paths: &Paths) -> Option<ConfigError> {
    let (release, pod, below) = match &file.place {
        Place::Configuration(below) => (paths.pristine_etc(), paths.etc_one(), below),
        Place::Remote(below) => (paths.pristine_data().join("remotes"), paths.remotes(), below),
        Place::SshClient => return None,
    };
    let shipped = release.join(below);
    if shipped.is_dir() {
        return Some(file.error(
            format!("{} is a directory in this release", pod.join(below).display()),
            "Use the path of a file.",
        ));
    }
    // The file itself, then the directories above it.
    let mut parts = below.ancestors().filter(|path| !path.as_os_str().is_empty());
    if let Some(parent) = parts
        .clone()
        .skip(1)
        .find(|parent| release.join(parent).is_file())
    {
        return Some(file.error(
            format!(
                "{} is a file in this release, not a directory",
                pod.join(parent).display()
            ),
            "Use another path.",
        ));
    }
    if let Some(mount) = parts.find(|path| mounts::is_mount_point(&pod.join(path))) {
        return Some(file.error(
            format!("a volume is mounted at {}", pod.join(mount).display()),
            "Remove that mount, or put the file into its volume.",
        ));
    }
    yaml_problem(file, &shipped).map(|problem| file.error(problem, "Correct the file."))
}

/// What is wrong with a file that must be YAML: by its name, or because that of the release is.
fn yaml_problem(file: &ExtraFile, shipped: &Path) -> Option<String> {
    let is_map = |content: &Value| content.as_object().is_some_and(|map| !map.is_empty());
    let of_release = files::read_text(shipped).ok().flatten();
    let must_be_map =
        of_release.is_some_and(|text| yaml::read_any(&text).is_ok_and(|content| is_map(&content)));
    if !must_be_map
        && !shipped
            .extension()
            .is_some_and(|end| end == "yaml" || end == "yml")
    {
        return None;
    }
    let Ok(text) = std::str::from_utf8(&file.content) else {
        return Some("the file is not UTF-8 text".to_owned());
    };
    let problem = match yaml::read_any(text) {
        Ok(content) if must_be_map && !content.is_object() && !content.is_null() => {
            Some(YamlError::Invalid("it must be a map".to_owned()).to_string())
        }
        other => other.err().map(|error| error.to_string()),
    }?;
    Some(match blanks::in_syntax(text) {
        Some(blank) => format!("{problem}; {blank}"),
        None => problem,
    })
}

/// The files with their places, for `/status`.
pub fn views(extra: &[ExtraFile], paths: &Paths) -> Vec<FileView> {
    let view = |file: &ExtraFile| FileView {
        path: match &file.place {
            Place::Configuration(below) => paths.etc_one().join(below),
            Place::Remote(below) => paths.remotes().join(below),
            Place::SshClient => paths.ssh_dir().join("config"),
        }
        .display()
        .to_string(),
        mode: format!("{:o}", file.mode()),
        origin: file.origin().display().to_string(),
    };
    extra.iter().map(view).collect()
}

/// Writes the files below `/etc/one`.
pub fn write_configuration(extra: &[ExtraFile], paths: &Paths) -> Result<(), FileError> {
    for file in extra {
        if let Place::Configuration(below) = &file.place {
            let path = paths.etc_one().join(below);
            files::directory(path.parent().unwrap_or(&path), 0o750)?;
            files::write(&path, &file.content, file.mode())?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use scratch::{self, Scratch};

    use super::*;

    fn put(path: &Path, content: &str) {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    /// Renders with a file of the user's, over a release that has some.
    fn start(path: &str, content: &str) -> Result<Scratch, String> {
        let root = Scratch::new();
        let etc = root.paths.pristine_etc();
        put(&etc.join("oned.conf"), "PORT = 2633\n");
        put(&etc.join("monitord.conf"), "NETWORK = [ PORT = 4124 ]\n");
        put(
            &etc.join("auth/ldap_auth.conf"),
            "server 1:\n  :host: localhost\n",
        );
        put(&etc.join("vmm_exec/vmm_execrc"), "LIVE_RESCHEDS=0\n");
        for name in ["oned.conf", "monitord.conf"] {
            put(
                &root.paths.etc_one().join(name),
                &fs::read_to_string(etc.join(name)).unwrap(),
            );
        }
        let given = root.paths.root().join("given");
        put(&given.join(path), content);
        let settings = scratch::settings(&[("ONEPOD_FILES", given.to_str().unwrap())]);
        crate::preview(&settings, &root.paths).map_err(|error| error.to_string())?;
        crate::render(&settings, &root.paths).unwrap();
        Ok(root)
    }

    #[test]
    fn writes_valid_files() {
        for (path, content) in [
            (
                "etc/one/auth/ldap_auth.conf",
                "server 1:\n  :host: ldap.example.org\n",
            ),
            ("etc/one/vmm_exec/vmm_execrc", "LIVE_RESCHEDS=1 # a: b: c\n"),
            ("etc/one/new/file", "anything"),
            (
                "etc/one/fireedge/sunstone/tab-manifest.yaml",
                "- title: Dashboard\n- title: Instances\n",
            ),
            ("etc/one/auth/ldap_auth.conf", "a:\n  :port: 1\n  :port: 2\n"),
        ] {
            let root = start(path, content).expect(path);
            assert_eq!(
                fs::read_to_string(root.paths.root().join(path)).unwrap(),
                content,
                "{path}"
            );
        }
    }

    #[test]
    fn refuses_files_that_cannot_be_used() {
        for (path, content, part) in [
            (
                "etc/one/auth/ldap_auth.conf",
                "server 1: [",
                "is not the expected YAML",
            ),
            ("etc/one/auth", "", "is a directory in this release"),
            ("etc/one/vmm_exec/vmm_execrc/x", "", "is a file in this release"),
            (
                "etc/one/sunstone/admin.yaml",
                "- a\n b: c",
                "is not the expected YAML",
            ),
        ] {
            let error = start(path, content).err().unwrap_or_default();
            assert!(error.contains(part), "{path}: {error}");
            assert!(error.contains(path), "{path}: {error}");
        }
    }
}
