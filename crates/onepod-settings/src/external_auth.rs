//! Logins by LDAP and SAML: the section `auth` of the file that `ONEPOD_CONFIG` names.
//!
//! ```yaml
//! auth:
//!   default: ldap
//!   ldap:
//!     order: [main, other]
//!     servers:
//!       main: { host: ldap.example.org, encryption: simple_tls, base: "dc=example,dc=org", password_file: /run/ldap/password, … }
//!   saml:
//!     sp_entity_id: opennebula
//!     acs_url: https://cloud.example.org/fireedge/api/auth/acs
//!     providers:
//!       okta: { issuer: https://example.okta.com/…, idp_cert: "-----BEGIN CERTIFICATE-----…", group_field: groups }
//! ```
//!
//! Servers and providers have the keys of the release's `ldap_auth.conf` and `saml_auth.conf`. Here are the rules that hold for every
//! release, and defaults that are safer than the driver's; `onepod-render/src/external_auth.rs` writes the files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use onepod_os::error::{BoxError, fail};
use serde_json::{Map, Value, json};

use super::extra_files::ExtraFile;
use super::overrides::{AUTH_SECTION, HIDDEN, document};
use super::vendor::is_secret;
use super::vendor::keys;
use super::{raw, switch, text};

/// Path at which `FireEdge` receives the answers of SAML providers (`routes/api/auth/routes.js`, 7.2.0).
const ACS_PATH: &str = "/fireedge/api/auth/acs";

/// A driver of OpenNebula with a configuration file of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Driver {
    Ldap,
    Saml,
}

impl Driver {
    pub fn name(self) -> &'static str {
        match self {
            Self::Ldap => "ldap",
            Self::Saml => "saml",
        }
    }
}

/// The content of a driver's file. Keys are without the colons of Ruby's symbols.
#[derive(Clone, PartialEq)]
pub struct DriverConfig {
    pub driver: Driver,
    /// Keys for all entries.
    pub common: Map<String, Value>,
    /// Servers or providers by name.
    pub entries: BTreeMap<String, Map<String, Value>>,
    /// Files with the passwords of entries.
    password_files: BTreeMap<String, PathBuf>,
}

#[derive(Clone, Default, PartialEq)]
pub struct ExternalAuth {
    /// Authenticates users whom OpenNebula does not know yet, and creates them.
    pub default: Option<Driver>,
    pub drivers: Vec<DriverConfig>,
}

/// Without the values, which contain passwords.
impl std::fmt::Debug for ExternalAuth {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let names = self.drivers.iter().map(|one| one.driver);
        f.debug_list().entries(names).finish()
    }
}

impl ExternalAuth {
    /// Reads the section from the file's text. The error lists everything that is wrong with it, a clause each.
    pub(super) fn parse(yaml: &str) -> Result<Self, Vec<String>> {
        // What is wrong with the other sections is reported by `Overrides::parse`.
        let file = document::read(yaml).unwrap_or_default();
        let mut errors = Errors::default();
        let Some(section) = errors.map("auth", file.get(AUTH_SECTION)) else {
            return errors.or(Self::default());
        };
        errors.expect_keys("auth", &section, &["default", "ldap", "saml"]);
        let ldap = errors.keys("auth.ldap", section.get("ldap"));
        let saml = errors.keys("auth.saml", section.get("saml"));
        let mut auth = Self::default();
        auth.drivers
            .extend(ldap.map(|given| ldap_config(&given, &mut errors)));
        auth.drivers
            .extend(saml.map(|given| saml_config(&given, &mut errors)));
        let configured = || auth.drivers.iter().map(|one| one.driver);
        auth.default = match section.get("default").and_then(Value::as_str).unwrap_or_default() {
            "none" => None,
            "" => match *auth.drivers.as_slice() {
                [ref one] => Some(one.driver),
                [] => None,
                _ => {
                    errors.add("auth.default must be ldap, saml or none, because both have a configuration");
                    None
                }
            },
            name => {
                let found = configured().find(|driver| driver.name() == name);
                if found.is_none() {
                    errors.add(format!(
                        "auth.default is {name:?}: must be none, or ldap or saml with a configuration"
                    ));
                }
                found
            }
        };
        errors.or(auth)
    }

    /// The same with the passwords that their files hold now. A password stays as it is while its file is not valid.
    pub(super) fn with_reloaded_passwords(mut self) -> Self {
        for config in &mut self.drivers {
            for (name, path) in &config.password_files {
                if let (Some(entry), Ok(password)) = (config.entries.get_mut(name), password(path)) {
                    entry.insert("password".to_owned(), password.into());
                }
            }
        }
        self
    }

    /// The program that runs OpenNebula's driver for SAML, which accepts every valid assertion for every name.
    pub(super) fn saml_check(&self) -> Option<ExtraFile> {
        let is_saml = |config: &DriverConfig| config.driver == Driver::Saml;
        self.drivers.iter().any(is_saml).then(|| {
            let program = include_str!("external_auth/saml-authenticate");
            ExtraFile::of_onepod("auth/saml/authenticate", program)
        })
    }

    pub fn has_password_files(&self) -> bool {
        self.password_files().next().is_some()
    }

    pub(crate) fn password_files(&self) -> impl Iterator<Item = &PathBuf> {
        self.drivers
            .iter()
            .flat_map(|config| config.password_files.values())
    }

    /// The passwords.
    pub fn secrets(&self) -> Vec<String> {
        let entries = self.drivers.iter().flat_map(|config| config.entries.values());
        let values = entries.flatten().filter(|(name, _)| is_secret(name));
        values
            .filter_map(|(_, value)| value.as_str().map(str::to_owned))
            .collect()
    }

    /// The same with the passwords hidden.
    pub(crate) fn masked(&self) -> Self {
        let mut masked = self.clone();
        let entries = masked
            .drivers
            .iter_mut()
            .flat_map(|config| config.entries.values_mut());
        for (name, value) in entries.flatten() {
            if is_secret(name) {
                *value = HIDDEN.into();
            }
        }
        masked
    }

    /// Each server and provider with its address, for `onepod check`.
    pub fn rows(&self) -> Vec<(String, String)> {
        let mut rows = Vec::new();
        for config in &self.drivers {
            for (name, entry) in &config.entries {
                let address = entry.get("host").or(entry.get("issuer")).and_then(Value::as_str);
                let place = format!("{}_auth.conf {name}", config.driver.name());
                rows.push((place, address.unwrap_or_default().to_owned()));
            }
        }
        rows
    }

    /// Warnings about valid values.
    pub fn warnings(&self) -> Vec<String> {
        let ldap = self.drivers.iter().filter(|config| config.driver == Driver::Ldap);
        let entries = ldap.flat_map(|config| &config.entries);
        let plain = entries.filter(|(_, entry)| !entry.contains_key("encryption"));
        plain
            .map(|(name, _)| {
                format!(
                    "auth.ldap.servers.{name} has no encryption: the passwords of users are sent to the server in clear text"
                )
            })
            .collect()
    }
}

/// Clauses about everything that is wrong.
#[derive(Default)]
struct Errors(Vec<String>);

impl Errors {
    fn add(&mut self, problem: impl Into<String>) {
        self.0.push(problem.into());
    }

    fn or<T>(self, value: T) -> Result<T, Vec<String>> {
        if self.0.is_empty() { Ok(value) } else { Err(self.0) }
    }

    /// The map that a value must be, if there is one.
    fn map(&mut self, place: &str, value: Option<&Value>) -> Option<Map<String, Value>> {
        match value? {
            Value::Null => None,
            Value::Object(map) if map.is_empty() => None,
            Value::Object(map) => Some(map.clone()),
            _ => {
                self.add(format!("{place} must be a map, {{KEY: value}}"));
                None
            }
        }
    }

    /// The same for keys of the release's file, which can have the colon of a symbol as they do there.
    fn keys(&mut self, place: &str, value: Option<&Value>) -> Option<Map<String, Value>> {
        let mut keys = Map::new();
        for (name, value) in self.map(place, value)? {
            let name = name.trim().trim_matches(':');
            if name.is_empty()
                || !name
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.'))
            {
                self.add(format!(
                    "{place} has the invalid key {name:?}: use letters, digits and underscores"
                ));
            } else if keys.insert(name.to_owned(), value).is_some() {
                self.add(format!("{place}.{name} is given twice"));
            }
        }
        Some(keys)
    }

    fn expect_keys(&mut self, place: &str, map: &Map<String, Value>, known: &[&str]) {
        for name in map.keys().filter(|name| !known.contains(&name.as_str())) {
            self.add(format!(
                "{place} has no key {name:?}; it has {}",
                known.join(", ")
            ));
        }
    }

    /// A text that must be there.
    fn text(&mut self, place: &str, map: &Map<String, Value>, key: &str) -> String {
        match map.get(key).and_then(Value::as_str).map(str::trim) {
            Some(text) if !text.is_empty() => text.to_owned(),
            _ => {
                self.add(format!("{place}.{key} is required, as text"));
                String::new()
            }
        }
    }

    /// The maps below `key`, by name.
    fn entries(
        &mut self,
        place: &str,
        given: &Map<String, Value>,
        key: &str,
    ) -> BTreeMap<String, Map<String, Value>> {
        let place = format!("{place}.{key}");
        let entries = self.map(&place, given.get(key)).unwrap_or_default();
        if entries.is_empty() {
            self.add(format!(
                "{place} must have at least one entry, NAME: {{KEY: value}}"
            ));
        }
        let mut found = BTreeMap::new();
        for (name, value) in &entries {
            if name.is_empty() || name.starts_with(':') || name.contains(char::is_control) {
                self.add(format!(
                    "{place} has the invalid name {name:?}: use letters and digits"
                ));
            }
            match self.keys(&format!("{place}.{name}"), Some(value)) {
                Some(entry) => drop(found.insert(name.clone(), entry)),
                None => self.add(format!("{place}.{name} is empty")),
            }
        }
        found
    }
}

fn ldap_config(given: &Map<String, Value>, errors: &mut Errors) -> DriverConfig {
    errors.expect_keys("auth.ldap", given, &["servers", "order", "match_user_regex"]);
    let mut password_files = BTreeMap::new();
    let mut servers = errors.entries("auth.ldap", given, "servers");
    for (name, server) in &mut servers {
        if let Some(path) = ldap_server(name, server, errors) {
            password_files.insert(name.clone(), path);
        }
    }
    let names: BTreeSet<&str> = servers.keys().map(String::as_str).collect();
    let mut common = Map::new();
    match choice(given, &names) {
        Ok((key, value)) => drop(common.insert(key.to_owned(), value)),
        Err(problem) => errors.add(problem),
    }
    DriverConfig {
        driver: Driver::Ldap,
        common,
        entries: servers,
        password_files,
    }
}

/// The key that says which servers are asked for a user, and its value.
fn choice(given: &Map<String, Value>, names: &BTreeSet<&str>) -> Result<(&'static str, Value), &'static str> {
    let value = |key: &str| {
        given
            .get(key)
            .filter(|value| !value.is_null() && **value != json!([]))
    };
    // A server, or a list of servers of which the first that answers counts.
    let is_known = |one: &Value| match one {
        Value::Array(items) => {
            let mut names_of = items.iter().map(|item| item.as_str().unwrap_or_default());
            !items.is_empty() && names_of.all(|name| names.contains(&name))
        }
        one => one.as_str().is_some_and(|name| names.contains(&name)),
    };
    match (value("order"), value("match_user_regex")) {
        (Some(_), Some(_)) => Err("auth.ldap has both order and match_user_regex: remove one of them"),
        (None, None) => Ok((keys::LDAP_ORDER.name, json!(names))),
        (Some(order), None) => match order.as_array() {
            Some(items) if items.iter().all(is_known) => Ok((keys::LDAP_ORDER.name, order.clone())),
            _ => Err("auth.ldap.order must be a list of servers of auth.ldap.servers"),
        },
        // A list, because the first expression that matches counts, and Helm sorts maps.
        (None, Some(rules)) => {
            let is_rule = |rule: &Value| {
                let rule = rule.as_object().filter(|rule| rule.len() == 1);
                rule.is_some_and(|rule| rule.values().all(is_known))
            };
            match rules.as_array() {
                Some(items) if items.iter().all(is_rule) => Ok((keys::LDAP_RULES.name, rules.clone())),
                _ => Err(
                    "auth.ldap.match_user_regex must be a list of {EXPRESSION: SERVER} with servers of auth.ldap.servers",
                ),
            }
        }
    }
}

/// Completes the keys of a server. Returns the file that holds its password.
fn ldap_server(name: &str, server: &mut Map<String, Value>, errors: &mut Errors) -> Option<PathBuf> {
    let place = format!("auth.ldap.servers.{name}");
    let host = errors.text(&place, server, "host");
    if host.contains("://") || host.contains(char::is_whitespace) || (host.matches(':').count() == 1) {
        errors.add(format!(
            "{place}.host is {host:?}: must be a host name or address; set port, and encryption: simple_tls for ldaps"
        ));
    }
    errors.text(&place, server, "base");
    let encryption = server.remove("encryption");
    let method = match encryption
        .as_ref()
        .map(|value| value.as_str().unwrap_or("?").trim_start_matches(':'))
    {
        None | Some("" | "none") => None,
        Some(method @ ("simple_tls" | "start_tls")) => Some(method.to_owned()),
        Some(other) => {
            errors.add(format!(
                "{place}.encryption is {other:?}: must be simple_tls (ldaps), start_tls or none"
            ));
            None
        }
    };
    let verify = server.remove("verify");
    let ca_file = server.remove("ca_file");
    if method.is_none() && encryption.is_none() && (verify.is_some() || ca_file.is_some()) {
        errors.add(format!(
            "{place} has verify or ca_file, which have no effect without encryption"
        ));
    }
    if let Some(method) = method {
        let port = if method == "simple_tls" { 636 } else { 389 };
        server.entry("port").or_insert(port.into());
        // The driver does not verify the server unless it gets the options of the library behind it (net-ldap).
        let mut tls = Map::new();
        let verifies = verify.as_ref().map_or(Some(true), as_switch).unwrap_or_else(|| {
            errors.add(format!("{place}.verify must be true or false"));
            true
        });
        // OpenSSL's VERIFY_PEER and VERIFY_NONE.
        tls.insert("verify_mode".to_owned(), i32::from(verifies).into());
        tls.extend(ca_file.map(|path| ("ca_file".to_owned(), path)));
        server.insert(
            "encryption".to_owned(),
            json!({"method": method, "tls_options": tls}),
        );
    }
    server.entry("auth_method").or_insert("simple".into());
    // Without a file for each server, all would share the groups of the first.
    server
        .entry("mapping_filename")
        .or_insert(format!("ldap_{name}.yaml").into());
    // As in the release's file; without this key, the driver refuses users without a mapped group.
    match server.get("mapping_default") {
        None => drop(server.insert("mapping_default".to_owned(), 1.into())),
        // 0 is a group.
        Some(value) if value != "0" && as_switch(value) == Some(false) => {
            drop(server.remove("mapping_default"));
        }
        Some(_) => {}
    }
    check_mapping(&place, server, errors);
    let file = server.remove("password_file");
    let path = file.as_ref().and_then(Value::as_str).map(PathBuf::from);
    if let Some(path) = &path {
        match password(path) {
            Ok(password) => drop(server.insert("password".to_owned(), password.into())),
            Err(problem) => errors.add(format!("{place}: {}: {problem}", path.display())),
        }
    }
    let has = |key: &str| {
        server
            .get(key)
            .and_then(Value::as_str)
            .is_some_and(|text| !text.is_empty())
    };
    // A bind with a name and without a password succeeds anonymously, and would hide the mistake.
    if has("user") != has("password") {
        errors.add(format!(
            "{place} must have both user and its password, or none of them for anonymous searches"
        ));
    }
    path
}

fn as_switch(value: &Value) -> Option<bool> {
    value.as_bool().or_else(|| switch(value.as_str()?))
}

fn password(path: &Path) -> Result<String, BoxError> {
    let bytes = raw::read_limited(path)?;
    let text = text::decode(&bytes).ok_or("the file is not UTF-8 text")?;
    let text = text::without_blank_lines(&text);
    if text.is_empty() || text.contains(char::is_control) {
        return fail("the file must hold only a password");
    }
    Ok(text.to_owned())
}

/// The driver writes the groups to this file in `/var/lib/one`.
fn check_mapping(place: &str, entry: &Map<String, Value>, errors: &mut Errors) {
    let name = entry
        .get("mapping_filename")
        .and_then(Value::as_str)
        .unwrap_or_default();
    if name.contains('/') || name.strip_suffix(".yaml").is_none_or(str::is_empty) {
        errors.add(format!("{place}.mapping_filename is {name:?}: must be the name of a file, without directories, that ends with .yaml"));
    }
}

fn saml_config(given: &Map<String, Value>, errors: &mut Errors) -> DriverConfig {
    errors.expect_keys("auth.saml", given, &["sp_entity_id", "acs_url", "providers"]);
    let url = errors.text("auth.saml", given, "acs_url");
    let is_url = url.starts_with("http") && url.ends_with(ACS_PATH);
    if !url.is_empty() && !is_url {
        errors.add(format!(
            "auth.saml.acs_url is {url:?}: must be the URL of the web interface with the path {ACS_PATH}"
        ));
    }
    let mut common = Map::new();
    let id = errors.text("auth.saml", given, "sp_entity_id");
    common.insert(keys::SAML_ENTITY.name.to_owned(), id.into());
    common.insert(keys::SAML_URL.name.to_owned(), url.into());
    let mut providers = errors.entries("auth.saml", given, "providers");
    for (name, provider) in &mut providers {
        let place = format!("auth.saml.providers.{name}");
        errors.text(&place, provider, "issuer");
        let pem = errors.text(&place, provider, "idp_cert");
        match certificate(&pem) {
            Some(text) => drop(provider.insert("idp_cert".to_owned(), text.into())),
            None if pem.is_empty() => {}
            None => errors.add(format!("{place}.idp_cert is not a certificate in PEM format")),
        }
        provider
            .entry("mapping_filename")
            .or_insert(format!("saml_{name}.yaml").into());
        check_mapping(&place, provider, errors);
    }
    DriverConfig {
        driver: Driver::Saml,
        common,
        entries: providers,
        password_files: BTreeMap::new(),
    }
}

/// The Base64 text of the first certificate, as `saml_auth.conf` has it: without the lines around it.
fn certificate(pem: &str) -> Option<String> {
    let inner = match pem.split_once("-----BEGIN CERTIFICATE-----") {
        Some((_, rest)) => rest.split_once("-----END CERTIFICATE-----")?.0,
        None => pem,
    };
    let text: String = inner.split_whitespace().collect();
    let is_base64 = |c: char| c.is_ascii_alphanumeric() || matches!(c, '+' | '/' | '=');
    // Certificates are ASN.1 sequences of 256 bytes or more.
    (text.starts_with("MII") && text.len().is_multiple_of(4) && text.chars().all(is_base64)).then_some(text)
}

#[cfg(test)]
mod tests;
