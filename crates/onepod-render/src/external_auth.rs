//! Writes `ldap_auth.conf` and `saml_auth.conf` from the section `auth` of `ONEPOD_CONFIG`.
//!
//! Unlike the other files they are replaced as a whole: those of the release only have examples, whose keys are compared with the
//! given ones.

use std::fmt::Write as _;
use std::fs::File as SystemFile;
use std::path::Path;
use std::time::SystemTime;

use oned_conf::Document;
use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_settings::external_auth::{Driver, DriverConfig, ExternalAuth};
use onepod_settings::extra_files::Place;
use onepod_settings::overrides::Override;
use onepod_settings::vendor::{File, LDAP, SAML, keys};
use serde_json::{Map, Value};

use super::known::KnownKeys;
use super::{Change, Plan, RenderError, is_fixed};

fn file(driver: Driver) -> &'static File {
    match driver {
        Driver::Ldap => &LDAP,
        Driver::Saml => &SAML,
    }
}

/// Adds the files of the configured drivers to the plan, for the files of `release` below `from`. Returns a clause for each error.
pub(super) fn plan(
    settings: &Settings,
    release: &str,
    from: &Path,
    to: &Path,
    plan: &mut Plan,
) -> Result<Vec<String>, RenderError> {
    let mut errors = Vec::new();
    let auth = settings.external_auth();
    if auth.drivers.is_empty() {
        return Ok(errors);
    }
    plan.warnings.extend(auth.warnings());
    let oned = files::read_text(&from.join("oned.conf"))?.unwrap_or_default();
    let given = settings.overrides().text("oned", keys::AUTH_DRIVERS.name);
    let supported = given.or_else(|| {
        keys::AUTH_DRIVERS
            .read(&Document::parse(&oned).ok()?)
            .map(Into::into)
    });
    for config in &auth.drivers {
        let driver = config.driver.name();
        let file = file(config.driver);
        let failed = |problem| RenderError::Edit {
            path: from.join(file.path),
            problem: Box::new(problem),
        };
        let is_supported = supported
            .as_ref()
            .is_none_or(|list| list.split(',').any(|name| name.trim() == driver));
        let mut own = settings.extra_files().iter();
        let is_given = own.any(|own| own.place == Place::Configuration(file.path.into()));
        let old = files::read_text(&from.join(file.path))?;
        let problem = match &old {
            _ if !is_supported => Some(format!("OpenNebula {release} has no logins by {driver}")),
            None => Some(format!(
                "OpenNebula {release} of this image does not have {}",
                file.name()
            )),
            _ if is_given => Some(format!(
                "{} is also one of your own files (ONEPOD_FILES): remove one of them",
                file.name()
            )),
            _ if is_fixed(&to.join(file.path), to) => Some(format!(
                "{} is mounted into the pod, and onepod cannot write it: remove the mount",
                to.join(file.path).display()
            )),
            _ => None,
        };
        let old = match (problem, old) {
            (None, Some(old)) => old,
            (problem, _) => {
                errors.extend(problem.map(|problem| format!("auth.{driver}: {problem}")));
                continue;
            }
        };
        let keys = KnownKeys::of_entries(file, &old).map_err(failed)?;
        let mut config = config.clone();
        for (name, entry) in &mut config.entries {
            let (warnings, wrong) = check(&keys, entry, release);
            let place = |text: String| format!("auth.{driver}, {name}: {text}");
            plan.warnings.extend(warnings.into_iter().map(place));
            errors.extend(wrong.into_iter().map(place));
        }
        let new = text(&config);
        if new != old {
            plan.changes.push(Change { file, old, new });
        }
    }
    Ok(errors)
}

/// Gives the values the types of the release's: to Ruby, the text "false" is true. Returns warnings about keys that the release does
/// not have, and errors about values of a wrong type.
fn check(keys: &KnownKeys, entry: &mut Map<String, Value>, release: &str) -> (Vec<String>, Vec<String>) {
    let mut warnings = Vec::new();
    let mut errors = Vec::new();
    // `onepod-settings/src/external_auth.rs` made this one.
    for (name, value) in entry.iter_mut().filter(|(name, _)| *name != "encryption") {
        let one = Override::new(&[name], value.clone());
        warnings.extend(keys.warning(&one, release));
        match keys.typed(&one) {
            Ok(typed) => *value = typed.value,
            Err(problem) => errors.push(problem.to_string()),
        }
    }
    (warnings, errors)
}

/// The file's content.
fn text(config: &DriverConfig) -> String {
    let mut text = "# Written by onepod from the section auth of ONEPOD_CONFIG (values auth.* of the chart) at each start.\n".to_owned();
    let mut indent = "";
    for (key, value) in &config.common {
        write_entry(&mut text, "", &format!(":{key}"), value);
    }
    if config.driver == Driver::Saml {
        let _ = writeln!(text, ":{}:", keys::SAML_PROVIDERS.name);
        indent = "  ";
    }
    for (name, entry) in &config.entries {
        write_entry(&mut text, indent, &quoted(name), &Value::Object(entry.clone()));
    }
    text
}

/// Values that the drivers compare with symbols of Ruby.
const SYMBOLS: [&str; 2] = [":auth_method", ":method"];

fn write_entry(text: &mut String, indent: &str, key: &str, value: &Value) {
    let _ = match value {
        Value::Object(map) => {
            let _ = writeln!(text, "{indent}{key}:");
            let below = format!("{indent}  ");
            map.iter()
                .for_each(|(key, value)| write_entry(text, &below, &format!(":{key}"), value));
            Ok(())
        }
        // Rules in their order, which a map does not keep.
        Value::Array(rules) if key.strip_prefix(':') == Some(keys::LDAP_RULES.name) => {
            let _ = writeln!(text, "{indent}{key}:");
            let rules = rules.iter().filter_map(Value::as_object).flatten();
            rules.for_each(|(expression, servers)| write_entry(text, "  ", &quoted(expression), servers));
            Ok(())
        }
        Value::String(symbol) if SYMBOLS.contains(&key) => {
            writeln!(text, "{indent}{key}: :{}", symbol.trim_start_matches(':'))
        }
        Value::String(value) => writeln!(text, "{indent}{key}: {}", quoted(value)),
        other => writeln!(text, "{indent}{key}: {}", ascii(&other.to_string())),
    };
}

/// Text as JSON, which YAML reads alike, without letters outside of ASCII: Ruby reads the file in the encoding of its locale.
fn quoted(text: &str) -> String {
    ascii(&Value::from(text).to_string())
}

fn ascii(json: &str) -> String {
    let mut text = String::new();
    for c in json.chars() {
        if c.is_ascii() {
            text.push(c);
        } else {
            let _ = write!(text, "\\U{:08X}", u32::from(c));
        }
    }
    text
}

/// Makes the SAML driver read the groups at the first login: it takes a file that it has just created for a current one, and
/// would put all users into the default group for `mapping_timeout` (`saml_auth.rb`, 7.4.0).
pub(super) fn prepare_mappings(auth: &ExternalAuth, paths: &Paths) -> Result<(), FileError> {
    let saml = auth.drivers.iter().filter(|config| config.driver == Driver::Saml);
    for entry in saml.flat_map(|config| config.entries.values()) {
        let name = entry
            .get("mapping_filename")
            .and_then(Value::as_str)
            .unwrap_or_default();
        let path = paths.data().join(name);
        if !path.exists() {
            files::write(&path, b"--- {}\n", 0o640)?;
            let aged = SystemFile::options()
                .write(true)
                .open(&path)
                .and_then(|file| file.set_modified(SystemTime::UNIX_EPOCH));
            aged.map_err(files::failed("change the time of", &path))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
