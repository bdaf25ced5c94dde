//! Where a value goes in a configuration file, as `ONEPOD_CONFIG` writes it.
//!
//! Only the form is read here; whether the file has the key is known when it is edited.

use std::fmt;

use crate::vendor::Grammar;

/// `NAME`, `VECTOR/KEY` or `VECTOR[KEY=value]/KEY` in OpenNebula's own grammar, the keys from the top in YAML.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Place {
    /// In upper case in OpenNebula's own grammar; without the colons of Ruby's symbols in YAML.
    pub path: Vec<String>,
    pub selection: Option<Selection>,
}

/// Selects one of several vectors of a name: the one in which this key has this value.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Selection {
    pub key: String,
    pub value: String,
}

/// What a value does to the one in the file: a name with `+` at its end adds entries to a list, and one with `-` removes some.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    Set,
    Add,
    Remove,
}

impl Operation {
    /// The name without its suffix, and what that stands for.
    pub(super) fn split(name: &str) -> (&str, Self) {
        let mut changes = [Self::Add, Self::Remove].into_iter();
        let found = changes.find_map(|change| Some((name.strip_suffix(change.suffix())?, change)));
        found.unwrap_or((name, Self::Set))
    }

    pub(super) fn suffix(self) -> &'static str {
        match self {
            Self::Set => "",
            Self::Add => "+",
            Self::Remove => "-",
        }
    }

    /// Whether one list can have both.
    pub(super) fn complements(self, other: Self) -> bool {
        matches!(
            (self, other),
            (Self::Add, Self::Remove) | (Self::Remove, Self::Add)
        )
    }
}

/// The deepest nesting of YAML keys; the vendor's files have three.
const MAX_DEPTH: usize = 8;

impl Place {
    pub(crate) fn new(path: &[&str]) -> Self {
        Self {
            path: path.iter().map(|part| (*part).to_owned()).collect(),
            selection: None,
        }
    }

    /// The place that `name` stands for below this one, unless it is not a valid name there.
    pub(super) fn below(&self, grammar: Grammar, name: &str) -> Option<Self> {
        let mut place = self.clone();
        if grammar != Grammar::Attributes {
            let parts = name.split('/').map(|part| part.strip_prefix(':').unwrap_or(part));
            place.path.extend(parts.map(str::to_owned));
            let valid = place.path.len() <= MAX_DEPTH && place.path.iter().all(|part| is_yaml_key(part));
            return valid.then_some(place);
        }
        let keys = match name.split_once('[') {
            Some((vector, rest)) if place.path.is_empty() => {
                let (selection, key) = match rest.rsplit_once("]/") {
                    Some((selection, key)) if upper_case(key).is_some() => (selection, Some(key)),
                    _ => (rest.strip_suffix(']')?, None),
                };
                let (selector, value) = selection.split_once('=')?;
                place.path.push(upper_case(vector)?);
                place.selection = Some(Selection {
                    key: upper_case(selector)?,
                    value: value.to_owned(),
                });
                key
            }
            _ => Some(name),
        };
        for key in keys.into_iter().flat_map(|keys| keys.split('/')) {
            place.path.push(upper_case(key)?);
        }
        (place.path.len() <= 2).then_some(place)
    }

    /// Whether it is one of several vectors as a whole.
    pub(super) fn is_selected_vector(&self) -> bool {
        self.selection.is_some() && self.path.len() == 1
    }

    /// The places that this one is inside of.
    pub(super) fn parents(&self) -> impl Iterator<Item = Self> {
        (1..self.path.len()).map(|length| Self {
            path: self.path[..length].to_vec(),
            selection: self.selection.clone(),
        })
    }

    /// The name without the selection: `VECTOR/KEY`.
    pub fn name(&self) -> String {
        self.path.join("/")
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.selection, self.path.split_first()) {
            (Some(Selection { key, value }), Some((vector, rest))) => {
                write!(f, "{vector}[{key}={value}]")?;
                rest.iter().try_for_each(|key| write!(f, "/{key}"))
            }
            _ => f.write_str(&self.name()),
        }
    }
}

fn upper_case(name: &str) -> Option<String> {
    let valid = !name.is_empty()
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    valid.then(|| name.to_ascii_uppercase())
}

/// Whether a key needs no quotes in any version of YAML.
fn is_yaml_key(text: &str) -> bool {
    let first = text.bytes().next();
    first.is_some_and(|byte| byte.is_ascii_alphabetic() || byte == b'_')
        && text
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.'))
        && !is_yaml_keyword(text)
}

/// Whether some version of YAML reads the word as something else than text.
pub fn is_yaml_keyword(text: &str) -> bool {
    ["y", "n", "yes", "no", "on", "off", "true", "false", "null"]
        .iter()
        .any(|word| word.eq_ignore_ascii_case(text))
}
