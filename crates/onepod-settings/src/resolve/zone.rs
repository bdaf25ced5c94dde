//! Checks the settings `ONEPOD_ZONE_*` against each other and against the other settings.

use super::Resolver;
use crate::federation::Role;
use crate::federation::role::{self, RoleKind, zone_address, zone_name};
use crate::vendor::keys;
use crate::{Database, Overrides, Restore};

const ROLE: &str = "ONEPOD_ZONE_ROLE";
const NAME: &str = "ONEPOD_ZONE_NAME";
const ADDRESS: &str = "ONEPOD_ZONE_ADDRESS";
const LINK: &str = "ONEPOD_ZONE_LINK";

impl Resolver<'_> {
    pub(super) fn zone_role(
        &mut self,
        database: Option<&Database>,
        overrides: &Overrides,
        restore: Option<&Restore>,
    ) -> Option<Role> {
        let kind = self.value(ROLE, role::kind);
        let name = self.value(NAME, zone_name);
        let address = self.value(ADDRESS, zone_address);
        let link = self.value(LINK, role::link);
        let (required, refused): (&[&str], &[&str]) = match kind {
            Some(RoleKind::Master) => (&[NAME, ADDRESS], &[LINK]),
            Some(RoleKind::Slave) => (&[LINK, "ONE_KEY"], &[]),
            None if self.raw.mentions(ROLE) => return None,
            None => (&[], &[NAME, ADDRESS, LINK]),
        };
        let given = self
            .raw
            .get(ROLE)
            .map_or("not set", |given| &given.text)
            .to_owned();
        for setting in required.iter().filter(|setting| !self.raw.mentions(setting)) {
            let problem = format!("it is required when {ROLE} is {given}");
            self.refuse(setting, problem, "See docs/federation.md.");
        }
        for setting in refused.iter().filter(|setting| self.raw.mentions(setting)) {
            let problem = format!("it must not be set when {ROLE} is {given}");
            self.refuse(
                setting,
                problem,
                "Correct the role, or remove the setting. A federation has one master.",
            );
        }
        let kind = kind?;
        self.check_zone(database, overrides, restore);
        if kind == RoleKind::Master {
            return Some(Role::Master {
                name: name?,
                address: address?,
            });
        }
        let link = link?;
        if name.is_some_and(|name| name != link.zone_name)
            || address.is_some_and(|one| one != link.zone_address)
        {
            let problem = format!(
                "it is the link of the zone {} at {}, which differs from {NAME} or {ADDRESS}",
                link.zone_name, link.zone_address
            );
            self.refuse(
                LINK,
                problem,
                "Use the Secret of this zone, or correct the name and the address.",
            );
        }
        Some(Role::Slave(link))
    }

    /// Refuses the settings that cannot be combined with a role.
    fn check_zone(&mut self, database: Option<&Database>, overrides: &Overrides, restore: Option<&Restore>) {
        if matches!(database, Some(Database::Sqlite)) {
            // The zones exchange SQL with the escapes of the master's database.
            let advice = "Set DB_BACKEND=mysql: see docs/databases.md.";
            self.refuse(ROLE, "a zone of a federation needs a database server", advice);
        }
        if restore.is_some_and(|restore| restore.is_clone) {
            let problem = "a clone with a role would take the place of its original in the federation";
            self.refuse(ROLE, problem, "Remove the role from the clone's settings.");
        }
        let own = [
            keys::FEDERATION_MODE,
            keys::FEDERATION_ZONE,
            keys::FEDERATION_MASTER,
            keys::SERVER_ID,
        ];
        if let Some(key) = own.iter().find(|key| overrides.text("oned", key.name).is_some()) {
            let problem = format!("ONEPOD_CONFIG sets {} of oned too", key.name);
            self.refuse(ROLE, problem, "Remove FEDERATION from that file, or the role.");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    #[test]
    fn each_role_has_its_own_settings() {
        #[derive(serde::Deserialize)]
        struct Case {
            environment: BTreeMap<String, String>,
            error: Option<String>,
        }
        cases::check(include_str!("zone/roles.yaml"), |case: Case| {
            let key = "ab".repeat(32);
            let others = [
                ("DB_BACKEND", "mysql"),
                ("DB_HOST", "db"),
                ("DB_PASSWORD", "x"),
                ("ONE_KEY", &key),
            ];
            let given = case
                .environment
                .iter()
                .map(|(name, value)| (name.into(), value.into()));
            let loaded = crate::load(given.chain(others.map(|(name, value)| (name.into(), value.into()))));
            let error = loaded.err().map_or_default(|error| error.to_string());
            match case.error {
                Some(part) => assert!(error.contains(&part), "{error}"),
                None => assert_eq!(error, ""),
            }
            assert!(!error.contains("t0ken"), "{error}");
        });
    }
}
