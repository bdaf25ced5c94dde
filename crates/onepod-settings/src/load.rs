//! Loads settings from the environment, and again when their files change.

use std::ffi::OsString;
use std::sync::Arc;

use super::resolve::resolve;
use super::source::{Pod, Source};
use super::{ConfigErrors, Database, MySql, Secret, Settings, raw, table, values};

/// Loads the settings without checking the names of services.
pub fn load(environment: impl IntoIterator<Item = (OsString, OsString)>) -> Result<Settings, ConfigErrors> {
    load_in(environment, Pod::of_this_process(), None)
}

/// Loads the settings; `ONEPOD_DISABLE` and `ONEPOD_ENABLE` may only name these services.
pub fn load_with_services<S: AsRef<str>>(
    environment: impl IntoIterator<Item = (OsString, OsString)>,
    services: &[S],
) -> Result<Settings, ConfigErrors> {
    let services = services.iter().map(|name| name.as_ref().to_owned()).collect();
    load_in(environment, Pod::of_this_process(), Some(services))
}

pub(super) fn load_in(
    environment: impl IntoIterator<Item = (OsString, OsString)>,
    pod: Pod,
    services: Option<Vec<String>>,
) -> Result<Settings, ConfigErrors> {
    let environment = environment.into_iter();
    let source = Arc::new(Source {
        environment: environment.filter(|(name, _)| raw::is_setting(name)).collect(),
        pod,
        services,
    });
    let mut errors = Vec::new();
    let raw = raw::read(source.environment.iter().cloned(), &mut errors);
    resolve(&raw, &source, errors)
}

impl Settings {
    /// The same settings with the present content of their files. Those of `ONEPOD_CONFIG`, `ONEPOD_FILES` and monitord's address
    /// are not read again: they are in OpenNebula's files since the start.
    pub fn reload(&self) -> Result<Self, ConfigErrors> {
        let mut errors = Vec::new();
        let environment = self.source.environment.iter();
        let environment = environment.filter(|(name, _)| !name.to_str().is_some_and(is_read_once));
        let raw = raw::read(environment.cloned(), &mut errors);
        let mut fresh = resolve(&raw, &self.source, errors)?;
        // Both are in the order of the table.
        for (new, old) in fresh.rows.iter_mut().zip(&self.rows) {
            if is_read_once(new.name) {
                new.clone_from(old);
            }
        }
        fresh.monitor_address.clone_from(&self.monitor_address);
        // The start has compared the role with the database.
        fresh = fresh.with_zone(self.zone_id, self.zone_role.is_some());
        if self.zone_link().is_some() {
            // A slave gets these from its master, so a change of its Secret has no effect.
            fresh = fresh.with_logins(self.oneadmin_password.clone(), self.serveradmin_secret.clone());
        }
        fresh.config.clone_from(&self.config);
        fresh.overrides.clone_from(&self.overrides);
        *fresh.external_auth = self.external_auth.clone().with_reloaded_passwords();
        fresh.extra_files.clone_from(&self.extra_files);
        if matches!(&self.database, Database::MySql(server) if server.has_proxy) {
            fresh = fresh.with_proxy();
        }
        Ok(fresh)
    }
}

impl MySql {
    /// The same with the password that its file holds now. It stays as it is without a file, and if the file is not valid at
    /// the moment.
    #[must_use]
    pub fn with_reloaded_password(self) -> Self {
        let password = || {
            let setting = table::find("DB_PASSWORD")?;
            let given = raw::from_file(setting, self.password_file.as_deref()?).ok()??;
            let text = values::database_password(&given.text).ok()?;
            Some((text, given.had_bom))
        };
        match password() {
            Some((password, had_bom)) => Self {
                had_bom,
                password: Secret::new(password),
                ..self
            },
            None => self,
        }
    }
}

fn is_read_once(variable: &str) -> bool {
    let setting = variable.strip_suffix("_FILE").unwrap_or(variable);
    matches!(
        setting,
        "ONEPOD_CONFIG" | "ONEPOD_FILES" | "OPENNEBULA_MONITOR_ADDRESS"
    )
}
