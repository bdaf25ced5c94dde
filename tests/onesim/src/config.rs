//! oned.conf with the daemon's built-in defaults, and monitord.conf.

use std::fmt::Write as _;
use std::path::Path;

use crate::place::Directories;
use crate::template::{self, Pairs, Template, Value};

const DEFAULTS: &str = include_str!("../assets/oned-defaults.conf");

/// DB keys whose values the dump hides.
const HIDDEN_DB_KEYS: [&str; 6] = ["BACKEND", "DB_NAME", "PASSWD", "PORT", "SERVER", "USER"];

#[derive(Default)]
pub(crate) struct Config(Template);

impl Config {
    /// Reads a file; the error is what the real parser prints.
    pub(crate) fn read(path: &Path) -> Result<Self, String> {
        let prefix = "\nError while parsing configuration file: ";
        let bytes = std::fs::read(path).map_err(|_| format!("{prefix}Error opening template file"))?;
        Template::parse(&String::from_utf8_lossy(&bytes))
            .map(Self)
            .map_err(|e| format!("{prefix}{} at line {}, columns 0:0", e.message, e.line))
    }

    /// Reads oned.conf and adds the defaults. A vector in the file replaces the default vector as a whole, and a driver that
    /// the file does not name keeps its built-in description.
    pub(crate) fn load(place: &Directories) -> Result<Self, String> {
        let Self(mut template) = Self::read(&place.etc().join("oned.conf"))?;
        let location = format!("DATASTORE_LOCATION = \"{}\"\n", place.datastores());
        let defaults = Template::parse(&format!("{DEFAULTS}{location}")).map_err(|e| e.message)?;
        let name_of = |value: &Value| match value {
            Value::Vector(pairs) => template::get(pairs, "NAME").map(str::to_owned),
            Value::Single(_) => None,
        };
        for (name, value) in defaults.attributes {
            let driver = name_of(&value);
            let is_same = |(n, v): &(String, Value)| *n == name && (driver.is_none() || name_of(v) == driver);
            if !template.attributes.iter().any(is_same) {
                template.attributes.push((name, value));
            }
        }
        Ok(Self(template))
    }

    /// A single attribute; empty when it is missing.
    pub(crate) fn get(&self, name: &str) -> &str {
        self.0.get(name).unwrap_or_default()
    }

    /// All single attributes of that name.
    pub(crate) fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.attributes.iter().filter_map(move |(n, v)| match v {
            Value::Single(text) if n == name => Some(text.as_str()),
            _ => None,
        })
    }

    pub(crate) fn number(&self, name: &str, default: f64) -> f64 {
        self.get(name).trim().parse().unwrap_or(default)
    }

    /// A key of the first vector of that name.
    pub(crate) fn get_in<'a>(&'a self, vector: &str, key: &str, default: &'a str) -> &'a str {
        self.0.get_in(vector, key).unwrap_or(default)
    }

    pub(crate) fn is(&self, vector: &str, key: &str, value: &str, default: &str) -> bool {
        self.get_in(vector, key, default).eq_ignore_ascii_case(value)
    }

    pub(crate) fn vectors(&self, name: &str) -> impl Iterator<Item = &Pairs> {
        self.0.vectors(name)
    }

    /// A key of the vector of that name whose NAME is `which`.
    pub(crate) fn named(&self, vector: &str, which: &str, key: &str) -> Option<&str> {
        let mut vectors = self.vectors(vector);
        let found = vectors.find(|pairs| template::get(pairs, "NAME") == Some(which))?;
        template::get(found, key)
    }

    /// The answer of `one.system.config` to oneadmin.
    pub(crate) fn to_xml(&self) -> String {
        self.0.to_xml("OPENNEBULA_CONFIGURATION").render()
    }

    /// The dump in the log and in /var/lib/one/config: sorted, one attribute per line, with `***` for what identifies the
    /// database.
    pub(crate) fn dump(&self) -> String {
        let mut sorted: Vec<_> = self.0.attributes.iter().collect();
        sorted.sort_by(|a, b| a.0.cmp(&b.0));
        let mut out = String::new();
        for (name, value) in sorted {
            let text = match value {
                Value::Single(text) => text.clone(),
                Value::Vector(pairs) => {
                    let hidden = |key: &str| name == "DB" && HIDDEN_DB_KEYS.contains(&key);
                    let mut parts: Vec<String> = pairs
                        .iter()
                        .map(|(k, v)| format!("{k}={}", if hidden(k) { "***" } else { v }))
                        .collect();
                    parts.sort();
                    parts.join(",")
                }
            };
            let _ = writeln!(out, "{name}={text}");
        }
        out
    }

    /// The first lines of a daemon's log: its name and its configuration.
    pub(crate) fn banner(&self, start: &str, title: &str) -> String {
        const RULE: &str = "----------------------------------------";
        format!("{start}\n{RULE}\n{title:^40}\n{RULE}\n{}{RULE}", self.dump())
    }
}
