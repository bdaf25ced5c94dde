//! Variables for the programs of services: `ONEPOD_ENV_SERVICE__NAME`, as in `ONEPOD_ENV_fireedge__NODE_OPTIONS`. The service
//! `all` stands for each of them.
//!
//! They are variables of the container, so that they can come from Secrets.

use std::collections::BTreeMap;

use super::error::{ConfigError, Origin};
use super::overrides::mask;
use super::source::Source;
use super::vendor::is_secret;

pub(super) const PREFIX: &str = "ONEPOD_ENV_";
const ALL: &str = "all";

/// Variables by service.
#[derive(Clone, Default)]
pub struct ServiceEnvironment(BTreeMap<String, BTreeMap<String, String>>);

/// Without the values, which may be secret.
impl std::fmt::Debug for ServiceEnvironment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}

impl ServiceEnvironment {
    /// The variables of a service. Its own take precedence over those of all.
    pub fn of(&self, service: &str) -> BTreeMap<String, String> {
        let found = [ALL, service].into_iter().filter_map(|name| self.0.get(name));
        found
            .flatten()
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect()
    }

    /// The names of the variables that are given for this service itself, and not for all.
    pub fn own_names(&self, service: &str) -> impl Iterator<Item = &str> {
        self.0
            .get(service)
            .into_iter()
            .flatten()
            .map(|(name, _)| name.as_str())
    }

    /// Values that are secrets by their names, and the passwords in URLs.
    pub(crate) fn secrets(&self) -> Vec<String> {
        let values = self.0.values().flatten();
        let secret = |(name, value): (&String, &String)| {
            if is_secret(name) {
                Some(value.clone())
            } else {
                mask::password(value)
            }
        };
        values.filter_map(secret).collect()
    }
}

pub(super) fn read(source: &Source) -> Result<ServiceEnvironment, Vec<ConfigError>> {
    let mut found = ServiceEnvironment::default();
    let mut errors = Vec::new();
    for (variable, value) in source.variables(PREFIX) {
        let mut refuse = |problem: String, advice: String| {
            errors.push(ConfigError::new(
                variable.clone(),
                Origin::Environment,
                problem,
                advice,
            ));
        };
        let Some((service, name)) = variable[PREFIX.len()..].split_once("__") else {
            refuse(
                "the name has no service".to_owned(),
                format!("Write {PREFIX}SERVICE__NAME, with the service {ALL} for each of them."),
            );
            continue;
        };
        let services = source.services.as_deref().unwrap_or_default();
        if service != ALL && !services.is_empty() && !services.iter().any(|known| known == service) {
            refuse(
                format!("there is no service \"{service}\""),
                format!("The services are {ALL}, {}.", services.join(", ")),
            );
        }
        if name.is_empty() || name.contains('=') {
            refuse(
                "the variable has no name".to_owned(),
                format!("Write {PREFIX}SERVICE__NAME."),
            );
        }
        let variables = found.0.entry(service.to_owned()).or_default();
        variables.insert(name.to_owned(), value);
    }
    if errors.is_empty() { Ok(found) } else { Err(errors) }
}

#[cfg(test)]
mod tests {
    use crate::load;
    use crate::tests::settings;

    #[test]
    fn own_variables_take_precedence_over_those_of_all() {
        let settings = settings(&[
            ("ONEPOD_ENV_all__A", "1"),
            ("ONEPOD_ENV_all__TOKEN", "of-all-12345"),
            ("ONEPOD_ENV_oned__A", "http://u:word4567@a"),
        ]);
        let variables = settings.service_environment();
        assert_eq!(variables.of("oned")["A"], "http://u:word4567@a");
        assert_eq!(variables.of("fireedge")["A"], "1");
        let secrets = variables.secrets();
        assert!(secrets.contains(&"word4567".to_owned()));
        assert!(secrets.contains(&"of-all-12345".to_owned()));
    }

    #[test]
    fn a_variable_needs_a_service_and_a_name() {
        for (name, part) in [
            ("ONEPOD_ENV_A", "has no service"),
            ("ONEPOD_ENV_all__", "has no name"),
        ] {
            let environment = [(name, "1"), ("OPENNEBULA_HOSTNAME", "a")];
            let errors = load(environment.map(|(name, value)| (name.into(), value.into()))).unwrap_err();
            assert!(errors.to_string().contains(part), "{errors}");
        }
    }
}
