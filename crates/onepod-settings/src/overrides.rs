//! Values for OpenNebula's configuration files: the file that `ONEPOD_CONFIG` names, with a section for each of them.
//!
//! ```yaml
//! oned:
//!   MONITORING_INTERVAL_DATASTORE: 60
//!   DB/CONNECTIONS: 10
//!   VM_MAD[NAME=kvm]/ARGUMENTS: "-t 15 -r 0 kvm"
//!   VM_MAD[NAME=dummy]: { EXECUTABLE: one_vmm_dummy, TYPE: xml }
//!   USER_ENCRYPTED_ATTR: [SSH_PRIVATE_KEY, SSH_PASSPHRASE]
//!   VM_RESTRICTED_ATTR+: [VC_POLICY]
//! oneflow:
//!   wait_timeout: 60
//!   log: { level: 3 }
//! ```
//!
//! Pure: text in, values or every error out. Whether the installed release has a key, and whether a value has the right type,
//! is checked against its files, in `onepod-render/src/known.rs`.

use std::fmt;

use onepod_os::error::{BoxError, Explain as _, fail};
use serde_json::{Map, Number, Value};

pub mod document;
pub mod mask;
mod place;
mod taken;

pub use crate::secret::HIDDEN;

/// The section for logins by LDAP and SAML, which is not a file of the vendor.
pub(crate) const AUTH_SECTION: &str = "auth";

pub use place::{Operation, Place, is_yaml_keyword};

use self::taken::Taken;
use super::table::nearest_of;
use super::vendor::{self, FILES, File, Grammar};

#[derive(Clone, Default, PartialEq)]
pub struct Overrides {
    sections: Vec<Section>,
    pub(crate) warnings: Vec<&'static str>,
}

/// The values for one file.
#[derive(Clone, PartialEq)]
pub struct Section {
    pub file: &'static File,
    pub values: Vec<Override>,
}

#[derive(Clone, PartialEq)]
pub struct Override {
    pub place: Place,
    /// Text, a number, true or false, or a list of these.
    pub value: Value,
    pub operation: Operation,
    /// Whether the selected vector is created where the file does not have it.
    pub creates_vector: bool,
}

impl Override {
    pub fn new(path: &[&str], value: impl Into<Value>) -> Self {
        Self {
            place: Place::new(path),
            value: value.into(),
            operation: Operation::Set,
            creates_vector: false,
        }
    }

    /// The value as the file writes it: one text, or one for each item of a list.
    pub fn texts(&self, grammar: Grammar) -> Vec<String> {
        let text = |value: &Value| match value {
            Value::String(text) => text.clone(),
            Value::Number(number) => decimal(number),
            Value::Bool(true) if grammar == Grammar::Attributes => "YES".to_owned(),
            Value::Bool(false) if grammar == Grammar::Attributes => "NO".to_owned(),
            other => other.to_string(),
        };
        match &self.value {
            Value::Array(items) => items.iter().map(text).collect(),
            value => vec![text(value)],
        }
    }

    fn masked(&self) -> Self {
        let value = if vendor::is_secret(&self.place.name()) {
            HIDDEN.into()
        } else {
            mask::of_value(&self.value)
        };
        Self {
            value,
            ..self.clone()
        }
    }
}

/// The name as the user writes it.
impl fmt::Display for Override {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.place, self.operation.suffix())
    }
}

/// Without the value, which may be a secret.
impl fmt::Debug for Override {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Override({})", self.place)
    }
}

impl fmt::Debug for Overrides {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let values = self.sections.iter().flat_map(|section| &section.values);
        f.debug_list().entries(values).finish()
    }
}

impl Overrides {
    /// Reads the file's text. The error lists everything that is wrong with it, a clause each.
    pub fn parse(yaml: &str) -> Result<Self, Vec<String>> {
        let given = document::read(yaml).map_err(|problem| vec![problem.to_string()])?;
        let mut errors = Vec::new();
        let mut warnings = document::warnings(yaml, &given);
        let mut sections = Vec::new();
        for file in FILES {
            let mut section = Section {
                file,
                values: Vec::new(),
            };
            match given.get(file.section) {
                None | Some(Value::Null) => {}
                Some(Value::Object(entries)) => {
                    section.read(&Place::default(), entries, &mut Taken::default(), &mut errors);
                }
                Some(_) => errors.push(format!("{} must be a map, {{NAME: value}}", file.section)),
            }
            warnings.extend(section.tolerate());
            if !section.values.is_empty() {
                sections.push(section);
            }
        }
        let unknown = given
            .keys()
            .filter(|name| File::of_section(name).is_none() && *name != AUTH_SECTION);
        errors.extend(unknown.map(|name| unknown_section(name)));
        if errors.is_empty() {
            warnings.dedup();
            Ok(Self { sections, warnings })
        } else {
            Err(errors)
        }
    }

    pub fn section(&self, name: &str) -> Option<&Section> {
        self.sections.iter().find(|section| section.file.section == name)
    }

    /// The value of `NAME` or `VECTOR/KEY` in a file of OpenNebula's own grammar.
    pub fn text(&self, section: &str, name: &str) -> Option<String> {
        let mut values = self.section(section)?.values.iter();
        let one = values.find(|one| one.operation == Operation::Set && one.place.name() == name)?;
        Some(one.texts(Grammar::Attributes).join(","))
    }

    /// File and place, and the value, without secrets: for `onepod check`.
    pub fn rows(&self) -> Vec<(String, String)> {
        let rows = self.sections.iter().flat_map(|Section { file, values }| {
            values.iter().map(move |one| {
                let value = one.masked().texts(file.grammar).join(", ");
                (format!("{} {one}", file.name()), value)
            })
        });
        rows.collect()
    }

    /// Values that are secrets, and the passwords in URLs.
    pub fn secrets(&self) -> Vec<String> {
        let values = self.sections.iter().flat_map(|section| &section.values);
        values
            .flat_map(|one| {
                let is_secret = vendor::is_secret(&one.place.name());
                one.texts(Grammar::Attributes)
                    .into_iter()
                    .filter_map(move |text| {
                        if is_secret {
                            Some(text)
                        } else {
                            mask::password(&text)
                        }
                    })
            })
            .collect()
    }

    /// The same with secrets hidden.
    pub(crate) fn masked(&self) -> Self {
        let sections = self.sections.iter().map(|section| Section {
            file: section.file,
            values: section.values.iter().map(Override::masked).collect(),
        });
        Self {
            sections: sections.collect(),
            warnings: self.warnings.clone(),
        }
    }
}

impl Section {
    fn read(
        &mut self,
        above: &Place,
        given: &Map<String, Value>,
        taken: &mut Taken,
        errors: &mut Vec<String>,
    ) {
        for (name, value) in given {
            let (stem, operation) = Operation::split(name);
            let read = match (above.below(self.file.grammar, stem), value) {
                (None, _) => fail(invalid_name(self.file.grammar, name)),
                (Some(place), Value::Object(keys)) if !keys.is_empty() && operation == Operation::Set => {
                    self.read(&place, keys, taken, errors);
                    continue;
                }
                (Some(place), value) => self.check(&place, operation, value, taken).map(|value| Override {
                    place,
                    value,
                    operation,
                    creates_vector: above.is_selected_vector(),
                }),
            };
            match read {
                Ok(one) => {
                    taken.add(&one.place, one.operation);
                    self.values.push(one);
                }
                Err(problem) => errors.push(format!("{}: {problem}", self.file.section)),
            }
        }
    }

    /// Removes the values that are ignored. Returns the warnings about them, and about doubtful values that stay.
    fn tolerate(&mut self) -> Vec<&'static str> {
        let mut warnings = Vec::new();
        self.values.retain(|one| {
            let name = one.place.name();
            if name == vendor::UMASK && !vendor::is_umask(&one.texts(self.file.grammar).concat()) {
                warnings.push(document::UMASK_WARNING);
            }
            let ignored = self.file.ignored(&name);
            warnings.extend(ignored);
            ignored.is_none()
        });
        warnings
    }

    /// The value in the form in which it is kept.
    fn check(
        &self,
        place: &Place,
        operation: Operation,
        given: &Value,
        taken: &Taken,
    ) -> Result<Value, BoxError> {
        if let Some(reason) = self.file.decided(&place.name())
            && self.file.ignored(&place.name()).is_none()
        {
            return fail(format!("{place} cannot be set here: {reason}"));
        }
        if place.is_selected_vector() {
            return fail(format!(
                "{place} is a vector: give it a map of its keys, {{KEY: value}}, or write {place}/KEY for one of them"
            ));
        }
        if let Some(other) = taken.overlap(place, operation) {
            return fail(if other == *place {
                format!("{place} is given twice")
            } else {
                format!("{place} and {other} cannot both have a value")
            });
        }
        let value = with_whole_numbers(given.clone());
        let is_valid = match &value {
            // An attribute that is not repeated has no form for an empty list.
            Value::Array(items) if items.is_empty() => {
                self.file.grammar != Grammar::Attributes
                    || vendor::is_repeated(&place.name())
                    || operation != Operation::Set
            }
            Value::Array(items) => items.iter().all(|item| self.can_hold(item)),
            value => self.can_hold(value),
        };
        if !is_valid {
            return fail(format!(
                "{place} must be text, a number, true or false, or a list of these, without control characters"
            ));
        }
        if self.file.grammar == Grammar::Attributes {
            for text in Override::new(&[], value.clone()).texts(self.file.grammar) {
                oned_conf::check_value(&text)
                    .explain(|reason| format!("{place} cannot be written: {reason}"))?;
                if place.name() == vendor::UMASK && text.parse::<i64>().is_err() {
                    return fail(format!(
                        "{place} must be up to three octal digits in quotes, such as \"077\", and it is {text}"
                    ));
                }
            }
        }
        Ok(value)
    }

    /// Whether the file can hold a single value.
    fn can_hold(&self, value: &Value) -> bool {
        match value {
            Value::String(text) => {
                self.file.grammar == Grammar::Attributes
                    || !text.chars().any(|c| {
                        c.is_control()
                            || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}')
                    })
            }
            // Short enough to be read back as the same number.
            Value::Number(number) => {
                let text = decimal(number);
                text.len() <= 20 && (!number.is_f64() || text.contains('.'))
            }
            Value::Bool(_) => true,
            Value::Null | Value::Array(_) | Value::Object(_) => false,
        }
    }
}

/// The number without an exponent, which versions of YAML read differently; Helm prints a large one as 2.5e+06.
pub fn decimal(number: &Number) -> String {
    match (number.as_i64(), number.as_f64()) {
        (None, Some(float)) => format!("{float}"),
        _ => number.to_string(),
    }
}

/// Numbers such as 2.0, which Helm makes of large ones, as the whole numbers that they are.
fn with_whole_numbers(value: Value) -> Value {
    match value {
        Value::Array(items) => items.into_iter().map(with_whole_numbers).collect(),
        Value::Number(number) if number.is_f64() => match decimal(&number).parse::<i64>() {
            Ok(whole) => whole.into(),
            Err(_) => Value::Number(number),
        },
        value => value,
    }
}

fn invalid_name(grammar: Grammar, name: &str) -> String {
    let valid = match grammar {
        Grammar::Attributes => {
            "NAME, VECTOR/KEY or VECTOR[KEY=value]/KEY, of letters, digits and underscores"
        }
        Grammar::Symbols | Grammar::Yaml => {
            "letters, digits, underscores, hyphens and dots, with slashes between the keys of a path"
        }
    };
    format!("{name:?} is not a valid name: write {valid}")
}

fn unknown_section(name: &str) -> String {
    let sections = || {
        let files = FILES.iter().map(|file| file.section);
        files.chain([AUTH_SECTION])
    };
    let advice = match nearest_of(&name.to_ascii_lowercase(), sections()) {
        Some(nearest) => format!("did you mean {nearest}?"),
        None => format!("the sections are {}", sections().collect::<Vec<_>>().join(", ")),
    };
    format!("there is no section {name:?}; {advice}")
}

#[cfg(test)]
mod tests;
