//! Checks that the files of a release have the keys that onepod reads, sets or guards.

use std::path::Path;

use oned_conf::Document;
use onepod_os::files;
use onepod_settings::vendor::Grammar;
use onepod_settings::vendor::keys::{self, Key};

use super::known::KnownKeys;
use super::{Problem, RenderError, line, yaml};

/// Fails with all keys that the files below `etc` do not have. A release need not have every file: `image/check.sh` looks for them.
pub fn check_keys(release: &str, etc: &Path) -> Result<(), RenderError> {
    let mut missing = Vec::new();
    for key in keys::ALL.iter().filter(|key| key.since <= line(release)) {
        let path = etc.join(key.file.path);
        let Some(text) = files::read_text(&path)? else {
            continue;
        };
        let is_present = has(&text, key).map_err(|problem| RenderError::Edit {
            path,
            problem: Box::new(problem),
        })?;
        if !is_present {
            let names: Vec<&str> = key.names().collect();
            missing.push(format!("{} in {}", names.join(" or "), key.file.name()));
        }
    }
    if missing.is_empty() {
        return Ok(());
    }
    let release = release.to_owned();
    Err(RenderError::MissingKeys { release, missing })
}

/// Comments count only for a key that never had a value: they may still describe a key that has moved.
fn has(text: &str, key: &Key) -> Result<bool, Problem> {
    if key.is_commented {
        let known = KnownKeys::read(key.file, text)?;
        return Ok(key.names().any(|name| known.has(name)));
    }
    if key.file.grammar == Grammar::Attributes {
        return Ok(key.read(&Document::parse(text)?).is_some());
    }
    let content = yaml::read(text).map_err(|reason| Problem::Yaml {
        setting: "the file".to_owned(),
        reason,
    })?;
    Ok(key.names().any(|name| {
        let path: Vec<String> = name.split('/').map(str::to_owned).collect();
        yaml::find(&content, &path).is_some()
    }))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn check(release: &str, files: &[(&str, &str)]) -> String {
        let etc = tempfile::tempdir().unwrap();
        for (path, text) in files {
            let path = etc.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        check_keys(release, etc.path()).map_or_else(|error| error.to_string(), |()| String::new())
    }

    #[test]
    fn oneform_may_have_either_form_but_no_third() {
        let with = |address: &str| {
            let text = format!("{address}\n:work_dir: /tmp/\n:log:\n  :system: file\n");
            check("7.6.0", &[("oneform-server.conf", &text)])
        };
        assert_eq!(with(":host: 127.0.0.1\n:port: 13013"), "");
        assert_eq!(with(":server:\n  :bind: 127.0.0.1\n  :port: 13013"), "");
        let error = with("# host: the address\n:listen:\n  :host: 127.0.0.1\n  :port: 13013");
        let names = "server/bind or host in oneform-server.conf, server/port or port in oneform-server.conf.";
        assert!(error.contains(names), "{error}");
        assert!(error.contains("7.6.0"), "{error}");
    }

    #[test]
    fn a_key_is_expected_from_its_first_release() {
        let is_named = |release| check(release, &[("oned.conf", "PORT = 2633\n")]).contains("GRPC_PORT");
        assert_eq!(["7.0.1", "7.2.0", "7.4.1"].map(is_named), [false, true, true]);
    }

    #[test]
    #[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
    fn the_vendors_files_of_every_release_have_all_keys() {
        for (release, folder) in fixtures::require_releases() {
            let read = |key: &Key| {
                Some((
                    key.file.path,
                    fs::read_to_string(folder.join(key.file.name())).ok()?,
                ))
            };
            let files: Vec<_> = keys::ALL.iter().filter_map(read).collect();
            let files: Vec<_> = files.iter().map(|(path, text)| (*path, text.as_str())).collect();
            assert!(files.iter().any(|(path, _)| *path == "oned.conf"), "{release}");
            assert_eq!(check(&release, &files), "");
        }
    }
}
