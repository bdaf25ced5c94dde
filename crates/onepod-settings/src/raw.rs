//! Raw settings: the text that was given for each setting, and where it came from.
//!
//! Reads the environment and the files that it names. The rules for the texts are in `values`.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use onepod_os::files::regular;

use super::error::{ConfigError, Origin};
use super::table::{self, Form, Setting, TABLE};
use super::{pem, service_environment, text};

const SERVICE_LINK_ADVICE: &str = "Kubernetes sets such variables for every Service of the namespace: set \
     enableServiceLinks: false in the pod, or give the Service another name.";

/// The longest file that is read for a setting: a Secret or ConfigMap of Kubernetes holds 1 MiB.
const MAX_FILE_BYTES: u64 = 1 << 20;

#[derive(Clone)]
pub(super) struct Given {
    pub(super) text: String,
    pub(super) origin: Origin,
    /// Whether a byte order mark was removed from the start of the text.
    pub(super) had_bom: bool,
}

/// What was given, by the name of the setting; `None` if it cannot be used.
#[derive(Default)]
pub(super) struct Raw(BTreeMap<&'static str, Option<Given>>);

impl Raw {
    pub(super) fn get(&self, name: &str) -> Option<&Given> {
        self.0.get(name)?.as_ref()
    }

    /// The files that values came from and that may change while the container runs. A line is read only at the start.
    pub(super) fn files(&self) -> Vec<(&'static str, PathBuf)> {
        let settings = TABLE.iter().filter(|setting| setting.form != Form::Line);
        let files = settings.filter_map(|setting| match &self.get(setting.name)?.origin {
            Origin::File { path, .. } => Some((setting.name, path.clone())),
            _ => None,
        });
        files.collect()
    }

    /// Whether the setting was given, valid or not.
    pub(super) fn mentions(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }
}

/// Whether a variable is read with the settings, or looks like a misspelt one.
pub fn is_setting(variable: &OsStr) -> bool {
    let name = variable.to_string_lossy();
    name.starts_with("ONEPOD_") || is_known(&name) || super::identity::find(variable).is_some()
}

fn is_known(variable: &str) -> bool {
    let base = variable.strip_suffix("_FILE").unwrap_or(variable);
    table::find(variable).is_some() || table::find(base).is_some()
}

pub(super) fn read(
    environment: impl IntoIterator<Item = (OsString, OsString)>,
    errors: &mut Vec<ConfigError>,
) -> Raw {
    let environment: BTreeMap<OsString, OsString> = environment.into_iter().collect();
    let mut raw = Raw::default();
    for setting in TABLE {
        let variable = format!("{}_FILE", setting.name);
        let text = environment.get(OsStr::new(setting.name));
        let file = environment.get(OsStr::new(&variable)).map(Path::new);
        let given = match (text, file) {
            (_, Some(path)) if setting.form == Form::Plain => {
                let problem = format!(
                    "this setting cannot be read from a file, and the variable names {}",
                    path.display()
                );
                let advice = format!("Set {} itself.", setting.name);
                errors.push(ConfigError::new(variable, Origin::Environment, problem, advice));
                text.map_or(Ok(None), |text| from_environment(setting, text))
            }
            (Some(_), Some(path)) => Err(ConfigError::new(
                setting.name,
                Origin::file(variable, path),
                format!("both {0} and {0}_FILE are set", setting.name),
                "Give one of them.",
            )),
            (None, Some(path)) => from_file(setting, path),
            (Some(text), None) => from_environment(setting, text),
            (None, None) => Ok(None),
        };
        match given {
            Ok(None) => {}
            Ok(given) => drop(raw.0.insert(setting.name, given)),
            Err(error) => {
                errors.push(error);
                raw.0.insert(setting.name, None);
            }
        }
    }
    errors.extend(environment.keys().filter_map(|name| unknown(name)));
    raw
}

/// Reads a setting's file. An empty file means "not given", except for a
/// secret, which has been lost on its way.
pub(super) fn from_file(setting: &Setting, path: &Path) -> Result<Option<Given>, ConfigError> {
    let origin = Origin::file(format!("{}_FILE", setting.name), path);
    let error = |problem: &str, advice: &str| ConfigError::new(setting.name, origin.clone(), problem, advice);
    if path.as_os_str().is_empty() {
        return Err(error(
            "the path is empty",
            "Give the path of the file, or remove the variable.",
        ));
    }
    let bytes = read_limited(path)
        .map_err(|cause| error(&format!("the file cannot be read: {cause}"), file_advice(&cause)))?;
    let Some(text) = value(setting, &bytes) else {
        return Err(error(
            "the file is not UTF-8 text",
            "Write only the value into the file, and save it as UTF-8.",
        ));
    };
    if !text.is_empty() {
        let had_bom = bytes.starts_with(text::BYTE_ORDER_MARK);
        return Ok(Some(Given {
            text,
            origin,
            had_bom,
        }));
    }
    if matches!(setting.form, Form::Line | Form::Text) {
        return Ok(None);
    }
    Err(error(
        "the file is empty",
        "Write the value into it, or remove the variable.",
    ))
}

/// The value in a file or variable, without what editors put around it.
fn value(setting: &Setting, bytes: &[u8]) -> Option<String> {
    let text = pem::decode(bytes)?;
    let value = match (setting.name, setting.form) {
        // No other value can begin or end with a blank.
        ("DB_PASSWORD", _) => text::without_blank_lines(&text),
        // Errors name the number of a line.
        (_, Form::Text) => text.trim_end(),
        _ => text.trim(),
    };
    Some(value.to_owned())
}

/// Reads a regular file of limited size: a wrong path can lead to a file without an end.
pub(super) fn read_limited(path: &Path) -> io::Result<Vec<u8>> {
    regular::read(path, MAX_FILE_BYTES)
}

/// What to do about a setting's file that cannot be read.
pub(super) fn file_advice(error: &io::Error) -> &'static str {
    match error.kind() {
        ErrorKind::InvalidInput => "Give the path of a regular file.",
        ErrorKind::FileTooLarge => "Give the path of a file that holds only the value.",
        _ => "Mount it there, readable for this user.",
    }
}

/// An empty value means "not given", because compose files and templates leave values out this way. An empty secret has been
/// lost on its way.
fn from_environment(setting: &Setting, text: &OsStr) -> Result<Option<Given>, ConfigError> {
    let error = |problem: &str, advice: &str| {
        Err(ConfigError::new(
            setting.name,
            Origin::Environment,
            problem,
            advice,
        ))
    };
    let had_bom = text.as_encoded_bytes().starts_with(text::BYTE_ORDER_MARK);
    let text = match setting.name {
        // Each counts once, so that one with another line end would count again.
        "ONEPOD_RESTORE_TOKEN" | "ONEPOD_START_EMPTY" => text.to_str().map(str::to_owned),
        _ => value(setting, text.as_encoded_bytes()),
    };
    let Some(text) = text else {
        return error("the value is not UTF-8 text", "Give it as UTF-8.");
    };
    let is_service_link = text.starts_with("tcp://") || text.starts_with("udp://");
    match setting.form {
        Form::Secret if text.is_empty() => error(
            "the value is empty",
            &format!("Give a value, or remove {}.", setting.name),
        ),
        _ if text.is_empty() => Ok(None),
        Form::Plain | Form::Line if is_service_link => {
            error(&format!("\"{text}\" is a service link"), SERVICE_LINK_ADVICE)
        }
        _ => Ok(Some(Given {
            text,
            origin: Origin::Environment,
            had_bom,
        })),
    }
}

/// The error of a variable that begins like onepod's own settings and is not one of them.
fn unknown(variable: &OsStr) -> Option<ConfigError> {
    let name = variable.to_string_lossy();
    let own = name.strip_prefix("ONEPOD_")?;
    if is_known(&name) || name.starts_with(service_environment::PREFIX) {
        return None;
    }
    let nearest = table::nearest_of(&name, TABLE.iter().map(|setting| setting.name));
    let advice = if own.starts_with("SERVICE_") || own == "PORT" || own.starts_with("PORT_") {
        SERVICE_LINK_ADVICE.to_owned()
    } else if let Some(nearest) = nearest {
        format!("Did you mean {nearest}?")
    } else {
        "`onepod check` lists the settings.".to_owned()
    };
    Some(ConfigError::new(
        name.clone(),
        Origin::Environment,
        "there is no such setting",
        advice,
    ))
}
