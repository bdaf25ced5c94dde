//! What the user has changed in the old `/etc/one`, as values of the chart.
//!
//! The files are compared with those of the same release: of this image, or of the packages that the user has added as `defaults`.
//! Otherwise defaults that have changed since would look like the user's values.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::Path;

use oned_conf::{Content, Document};
use onepod_os::error::{BoxError, Explain as _};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_render::read_yaml;
use onepod_settings::vendor::{self, FILES, File, Grammar, keys};
use onepod_settings::{Overrides, text};
use serde_json::{Map, Value, json};

use super::source::Source;

/// The key that tells vectors of the same name apart, such as those of `VM_MAD`.
const SELECTOR: &str = "NAME";

const NOT_COMPARED: &str = "\
# The configuration was not compared, because it is of another release than this image. To have that done, add the
# files of its packages to the archive, as defaults/etc/one.
";

/// Values by their name in the chart, such as `VM_MAD[NAME=kvm]/ARGUMENTS`.
type Values = BTreeMap<String, Value>;

/// YAML with the changes, and comments about those that values cannot express. `is_same_release` says that this image has the release
/// of the old front-end.
pub(super) fn values(source: &Source, is_same_release: bool, paths: &Paths) -> Result<String, BoxError> {
    let Some(old) = &source.configuration else {
        return Ok(String::new());
    };
    let defaults = match &source.defaults {
        Some(defaults) => defaults.clone(),
        None if is_same_release => paths.pristine_etc(),
        None => {
            let mut text = NOT_COMPARED.to_owned();
            let changed = source.changed.iter().flatten();
            for path in changed.filter(|path| path.starts_with("/etc/one")) {
                let _ = writeln!(text, "# {} was changed", path.display());
            }
            return Ok(text);
        }
    };
    changes(old, &defaults)
}

/// The same for two directories.
fn changes(old: &Path, defaults: &Path) -> Result<String, BoxError> {
    let mut text = String::new();
    let mut others = String::new();
    for file in FILES {
        let (Some(own), Some(default)) = (
            read_text(&old.join(file.path))?,
            read_text(&defaults.join(file.path))?,
        ) else {
            continue;
        };
        let read =
            |text: &str| read(file, text).explain(|problem| format!("the imported {}: {problem}", file.path));
        let own = read(&own)?;
        let default = read(&default)?;
        let mut changes = differences(&own, &default);
        others.push_str(&take_chart_values(file, &mut changes));
        let section = section(file, &changes);
        if !section.is_empty() {
            let _ = write!(text, "  {}:\n{section}", file.section);
        }
    }
    if !text.is_empty() {
        text.insert_str(0, "config:\n");
    }
    text.push_str(&others);
    for path in other_changes(old, defaults)? {
        let _ = writeln!(
            text,
            "# {path} was changed, and has no values: put yours into `files`"
        );
    }
    Ok(text)
}

/// With a line feed at its end, without which a last comment would be an error.
fn read_text(path: &Path) -> Result<Option<String>, BoxError> {
    let bytes = files::read(path)?.map(text::of_any_file);
    Ok(bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned() + "\n"))
}

/// Takes out the changes that the chart has values of its own for, and returns those.
fn take_chart_values(file: &File, changes: &mut Values) -> String {
    let (name, value) = match file.section {
        "sunstone" => (keys::MAX_UPLOAD_SIZE.name, "uploads:\n  maxSize"),
        "monitord" => (keys::MONITORD_PORT.name, "monitord:\n  port"),
        _ => return String::new(),
    };
    match changes.remove(name) {
        Some(Value::Number(bytes)) => format!("{value}: \"{bytes}\"\n"),
        Some(Value::String(digits)) if digits.parse::<u64>().is_ok() => format!("{value}: {digits}\n"),
        _ => String::new(),
    }
}

/// All values of a file. A vector that has a name is one value, a map.
fn read(file: &File, text: &str) -> Result<Values, BoxError> {
    let mut values = Values::new();
    if file.grammar != Grammar::Attributes {
        let content = read_yaml(text)?;
        add_yaml(&content, "", &mut values);
        return Ok(values);
    }
    let document = Document::parse(text)?;
    for (name, content) in document.attributes() {
        let name = name.to_ascii_uppercase();
        match content {
            Content::Single(value) if vendor::is_repeated(&name) => {
                let all = values.entry(name).or_insert_with(|| json!([]));
                if let Some(all) = all.as_array_mut() {
                    all.push((*value).into());
                }
            }
            // The first one takes effect.
            Content::Single(value) => {
                values.entry(name).or_insert_with(|| (*value).into());
            }
            Content::Vector(keys) => {
                let keys: Map<String, Value> = keys
                    .iter()
                    .rev()
                    .map(|(key, value)| (key.to_ascii_uppercase(), (**value).into()))
                    .collect();
                match keys.get(SELECTOR).and_then(Value::as_str) {
                    Some(selected) => {
                        let name = format!("{name}[{SELECTOR}={selected}]");
                        values.entry(name).or_insert(Value::Object(keys));
                    }
                    None => {
                        for (key, value) in keys {
                            values.entry(format!("{name}/{key}")).or_insert(value);
                        }
                    }
                }
            }
        }
    }
    Ok(values)
}

fn add_yaml(content: &Value, above: &str, values: &mut Values) {
    for (key, value) in content.as_object().into_iter().flatten() {
        let name = format!("{above}{}", key.trim_matches(':'));
        if value.as_object().is_some_and(|map| !map.is_empty()) {
            add_yaml(value, &format!("{name}/"), values);
        } else {
            values.insert(name, value.clone());
        }
    }
}

/// What `own` has and `default` has not, and with null what only `default` has.
fn differences(own: &Values, default: &Values) -> Values {
    let mut changed = Values::new();
    for (name, value) in own {
        match (value, default.get(name)) {
            (value, Some(default)) if value == default => {}
            (Value::Object(keys), Some(Value::Object(default))) => {
                let keys = keys
                    .iter()
                    .filter(|(key, value)| default.get(*key) != Some(*value));
                changed.extend(keys.map(|(key, value)| (format!("{name}/{key}"), value.clone())));
            }
            (value, _) => drop(changed.insert(name.clone(), value.clone())),
        }
    }
    let removed = default.keys().filter(|name| !own.contains_key(*name));
    changed.extend(removed.map(|name| (name.clone(), Value::Null)));
    changed
}

/// The lines of a section. What cannot be a value is a comment with the reason.
fn section(file: &File, changes: &Values) -> String {
    let mut lines = String::new();
    for (name, value) in changes {
        // The address and the password of the old database.
        if file.section == "oned" && name.starts_with("DB/") && file.decided(name).is_some() {
            continue;
        }
        let problem = if value.is_null() {
            Some(format!("{name} was removed from the old file"))
        } else {
            match Overrides::parse(&json!({ file.section: { name: value } }).to_string()) {
                Ok(overrides) if overrides.secrets().is_empty() => None,
                Ok(_) => Some(format!("{name} has a secret: copy it from the old file")),
                Err(problems) => Some(problems.join("; ").replace(&format!("{}: ", file.section), "")),
            }
        };
        let _ = match problem {
            Some(problem) => writeln!(lines, "    # {problem}"),
            None => writeln!(lines, "    {}: {value}", json!(name)),
        };
    }
    lines
}

/// Files that differ and that no section is for.
fn other_changes(old: &Path, defaults: &Path) -> Result<BTreeSet<String>, BoxError> {
    let mut changed = BTreeSet::new();
    let mut pending = vec![String::new()];
    while let Some(directory) = pending.pop() {
        for name in files::names(&old.join(&directory))? {
            let path = format!("{directory}{name}");
            if old.join(&path).is_dir() {
                pending.push(format!("{path}/"));
            } else if FILES.iter().all(|file| file.path != path)
                && read_text(&old.join(&path))? != read_text(&defaults.join(&path))?
            {
                changed.insert(path);
            }
        }
    }
    Ok(changed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn changes(section: &str, default: &str, own: &str) -> String {
        let file = File::of_section(section).unwrap();
        let own = read(file, own).unwrap();
        let default = read(file, default).unwrap();
        super::section(file, &differences(&own, &default))
    }

    #[test]
    fn changes_of_attributes_become_values() {
        let default = include_str!("configuration/default.conf");
        let own = include_str!("configuration/own.conf");
        let expected = include_str!("configuration/changes.txt");
        assert_eq!(changes("oned", default, own), expected);
    }

    #[test]
    fn files_are_read_however_they_were_saved() {
        let [old, defaults] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        std::fs::write(defaults.path().join("oned.conf"), "DEFAULT_UMASK = 177\n").unwrap();
        for (way, bytes) in scratch::ways("DEFAULT_UMASK = 077\nLOG = [\n  DEBUG_LEVEL = 2 ]\n# end\n") {
            std::fs::write(old.path().join("oned.conf"), bytes).unwrap();
            let expected =
                "config:\n  oned:\n    \"DEFAULT_UMASK\": \"077\"\n    \"LOG/DEBUG_LEVEL\": \"2\"\n";
            assert_eq!(
                super::changes(old.path(), defaults.path()).unwrap(),
                expected,
                "{way}"
            );
        }
    }

    #[test]
    fn keys_that_the_chart_sets_become_its_values() {
        for (section, own, expected) in [
            (
                "sunstone",
                "max_upload_file_size: 53687091200",
                "uploads:\n  maxSize: \"53687091200\"\n",
            ),
            (
                "monitord",
                "NETWORK = [ PORT = 4200 ]",
                "monitord:\n  port: 4200\n",
            ),
        ] {
            let file = File::of_section(section).unwrap();
            let mut changes = read(file, own).unwrap();
            assert_eq!(take_chart_values(file, &mut changes), expected);
            assert!(changes.is_empty(), "{changes:?}");
        }
    }

    #[test]
    fn changes_of_yaml_become_values() {
        let default =
            ":host: 127.0.0.1\n:log:\n  :level: 2\n  :system: file\n:actions:\n  - a\n:core_auth: cipher\n";
        let own = ":host: 0.0.0.0\n:log:\n  :level: 3\n  :system: file\n:actions:\n  - a\n  - b\n";
        let expected = r#"
    "actions": ["a","b"]
    # core_auth was removed from the old file
    # host cannot be set here: it listens on all addresses of the pod, where the pod's Services reach it
    "log/level": 3
"#;
        assert_eq!(format!("\n{}", changes("oneflow", default, own)), expected);
    }
}
