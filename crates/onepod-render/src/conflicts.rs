//! Finds values with which oned cannot start or the pod's services cannot work, before anything starts.
//!
//! Sources: `src/nebula/Nebula.cc` (what oned refuses at its start), `src/um/UserPool.cc` (who authenticates whom), 7.0.2.

use std::net::IpAddr;
use std::path::Path;

use oned_conf::Document;
use onepod_settings::overrides::Section;
use onepod_settings::vendor::keys;
use onepod_settings::{ConfigError, ConfigErrors, Database, Settings};

use super::{Problem, RenderError};

fn conflict(setting: &str, reason: String) -> Problem {
    Problem::Conflict {
        setting: format!("oned: {setting}"),
        reason,
    }
}

/// The first value of the edited file with which oned runs, but some logins fail.
pub(super) fn of_logins(document: &Document) -> Option<Problem> {
    let drivers = keys::AUTH_DRIVERS.read(document);
    let drivers: Vec<&str> = drivers
        .iter()
        .flat_map(|list| list.split(','))
        .map(str::trim)
        .collect();
    if !drivers.is_empty() && !drivers.contains(&"server_cipher") {
        return Some(conflict(
            keys::AUTH_DRIVERS.name,
            format!(
                "must contain server_cipher, with which FireEdge, OneFlow and OneGate log in; it is {:?}",
                drivers.join(",")
            ),
        ));
    }
    if let Some(driver) = keys::DEFAULT_AUTH.read(document)
        && driver != "default"
        && !driver.is_empty()
        && !drivers.is_empty()
        && !drivers.contains(&&*driver)
    {
        return Some(conflict(
            keys::DEFAULT_AUTH.name,
            format!(
                "must be one of AUTH_MAD/AUTHN ({}); it is {driver:?}",
                drivers.join(", ")
            ),
        ));
    }
    None
}

/// The first value of the edited file with which oned cannot start, independent of the database.
pub(super) fn find(document: &Document) -> Option<Problem> {
    let mode = keys::FEDERATION_MODE.read(document).unwrap_or_default();
    let master = keys::FEDERATION_MASTER.read(document).unwrap_or_default();
    if matches!(mode.to_ascii_uppercase().as_str(), "SLAVE" | "CACHE") && master.is_empty() {
        return Some(conflict(
            keys::FEDERATION_MASTER.name,
            format!("must be the URL of the master zone's API when FEDERATION/MODE is {mode}"),
        ));
    }
    None
}

/// Keys of the connection to the database that only the other backend has, a sentence for each.
pub(super) fn without_effect(section: &Section, settings: &Settings) -> Vec<String> {
    let (backend, others): (_, &[&str]) = match settings.database() {
        Database::Sqlite => (
            "sqlite",
            &[
                keys::DB_CONNECTIONS.name,
                keys::DB_COMPARE_BINARY.name,
                keys::DB_ENCODING.name,
            ],
        ),
        Database::MySql(_) => ("mysql", &[keys::DB_TIMEOUT.name]),
    };
    let names = section.values.iter().map(|one| one.place.name());
    names
        .filter(|name| others.contains(&name.as_str()))
        .map(|name| {
            format!(
                "{name} (ONEPOD_CONFIG, {}) has no effect with DB_BACKEND={backend}",
                section.file.section
            )
        })
        .collect()
}

/// A warning about logins to `FireEdge` that cannot work or need no password (`routes/api/auth`, 7.0.2 to 7.4.0).
pub(super) fn fireedge_logins(section: &Section, release: &str) -> Option<String> {
    let mut values = section.values.iter();
    let auth = values
        .find(|one| section.file.section == "fireedge" && one.place.name() == keys::FIREEDGE_AUTH.name)?;
    let problem = match auth.value.as_str()? {
        "remote" => {
            "lets everyone who reaches the web interface log in as any user of the driver public, without a password"
        }
        "saml" if release.starts_with("7.2.") => {
            "makes the web interface of OpenNebula 7.2 refuse every login (one#7601): remove it, the default accepts SAML too"
        }
        _ => return None,
    };
    Some(format!("auth (ONEPOD_CONFIG, fireedge) {problem}"))
}

/// A warning about an API that only the pod itself reaches, which is where onepod probes it.
pub(super) fn local_api(section: &Section) -> Option<String> {
    let mut values = section.values.iter();
    let given =
        values.find(|one| section.file.section == "oned" && one.place.name() == keys::API_ADDRESS.name)?;
    let address: IpAddr = given.value.as_str()?.parse().ok()?;
    address.is_loopback().then(|| {
        format!("LISTEN_ADDRESS (ONEPOD_CONFIG, oned) is {address}: the pod will be ready, but no Service or other client reaches the API")
    })
}

/// A warning about another directory for the drivers on hosts: many of them call each other by its default path (7.0.2 to 7.4.0).
pub(super) fn moved_drivers(section: &Section) -> Option<String> {
    const DEFAULT: &str = "/var/tmp/one";
    let mut values = section.values.iter();
    let given =
        values.find(|one| section.file.section == "oned" && one.place.name() == "SCRIPTS_REMOTE_DIR")?;
    (given.value.as_str()?.trim_end_matches('/') != DEFAULT).then(|| {
        format!(
            "SCRIPTS_REMOTE_DIR (ONEPOD_CONFIG, oned) does not move all drivers: those for networks, TPMs and the sizes of disks still \
             use {DEFAULT} on the hosts. Remove it, and mount another directory there: see docs/addons.md#drivers-on-the-hosts"
        )
    })
}

/// Refuses drivers whose program is not in `directory`: oned and monitord end then (`DriverManager.h`). An absolute path may be on a
/// volume that is not mounted yet.
pub(super) fn check_drivers(settings: &Settings, directory: &Path) -> Result<(), ConfigErrors> {
    let Some(config) = settings.config().filter(|_| directory.is_dir()) else {
        return Ok(());
    };
    let mut errors = Vec::new();
    for section in ["oned", "monitord"]
        .iter()
        .filter_map(|name| settings.overrides().section(name))
    {
        for one in section
            .values
            .iter()
            .filter(|one| one.place.name().ends_with("_MAD/EXECUTABLE"))
        {
            let program = one.value.as_str().filter(|program| !program.starts_with('/'));
            if let Some(program) = program.filter(|program| !directory.join(program).exists()) {
                let section = section.file.section;
                let directory = directory.display();
                let problem = format!(
                    "{section}: {} is {program:?}, which is not in {directory}",
                    one.place
                );
                errors.push(ConfigError::in_overrides(config, &problem));
            }
        }
    }
    if errors.is_empty() {
        Ok(())
    } else {
        Err(ConfigErrors::new(errors))
    }
}

/// Refuses values with which oned does not bootstrap an empty database.
pub fn check_bootstrap(settings: &Settings) -> Result<(), RenderError> {
    for (key, required) in [
        (keys::SERVER_ID.name, "-1"),
        (keys::FEDERATION_MODE.name, "STANDALONE"),
    ] {
        let given = settings.overrides().text("oned", key);
        if let Some(value) = given.filter(|value| !value.trim().eq_ignore_ascii_case(required)) {
            let setting = format!("oned: {key} = {value}");
            return Err(RenderError::EmptyDatabase { setting, required });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use onepod_settings::Overrides;

    use super::*;

    #[test]
    fn warns_of_logins_without_passwords() {
        for (auth, release, part) in [
            ("remote", "7.4.0", "without a password"),
            ("saml", "7.2.1", "one#7601"),
            ("saml", "7.4.0", ""),
            ("opennebula", "7.2.1", ""),
        ] {
            let overrides = Overrides::parse(&format!("fireedge: {{auth: {auth}}}")).unwrap();
            let found = fireedge_logins(overrides.section("fireedge").unwrap(), release).unwrap_or_default();
            assert!(found.contains(part), "{auth}: {found}");
            assert_eq!(found.is_empty(), part.is_empty(), "{auth}: {found}");
        }
    }

    #[test]
    fn warns_of_an_api_that_no_client_reaches() {
        for (address, is_local) in [("127.0.0.1", true), ("::1", true), ("0.0.0.0", false)] {
            let overrides = Overrides::parse(&format!("oned: {{LISTEN_ADDRESS: '{address}'}}")).unwrap();
            assert_eq!(
                local_api(overrides.section("oned").unwrap()).is_some(),
                is_local,
                "{address}"
            );
        }
    }

    #[test]
    fn warns_of_another_directory_for_the_drivers() {
        for (directory, warns) in [("/srv/one", true), ("/var/tmp/one/", false)] {
            let overrides = Overrides::parse(&format!("oned: {{SCRIPTS_REMOTE_DIR: {directory}}}")).unwrap();
            let warning = moved_drivers(overrides.section("oned").unwrap());
            assert_eq!(warning.is_some(), warns, "{directory}");
        }
    }

    #[test]
    fn refuses_a_driver_that_the_image_does_not_have() {
        let directory = tempfile::tempdir().unwrap();
        let config = directory.path().join("config");
        std::fs::write(directory.path().join("one_vmm_dummy"), "").unwrap();
        for (program, is_refused) in [
            ("one_vmm_dummy", false),
            ("/on/a/volume", false),
            ("one_vmm_dumy", true),
        ] {
            std::fs::write(
                &config,
                format!("oned:\n  VM_MAD[NAME=a]: {{EXECUTABLE: {program}}}"),
            )
            .unwrap();
            let settings = scratch::settings(&[("ONEPOD_CONFIG", config.to_str().unwrap())]);
            let error = check_drivers(&settings, directory.path())
                .err()
                .map(|error| error.to_string());
            let words = format!("VM_MAD[NAME=a]/EXECUTABLE is \"{program}\", which is not in");
            assert_eq!(
                error.map(|error| error.contains(&words)),
                is_refused.then_some(true),
                "{program:?}"
            );
        }
    }

    fn found(text: &str) -> String {
        let document = Document::parse(text).unwrap();
        of_logins(&document)
            .or_else(|| find(&document))
            .map_or_else(String::new, |problem| problem.to_string())
    }

    #[test]
    fn finds_values_that_cannot_work() {
        // The part of the error is empty if the file is valid.
        for (text, part) in [
            (
                "AUTH_MAD = [ AUTHN = \"ssh,ldap\" ]\n",
                "AUTH_MAD/AUTHN must contain server_cipher",
            ),
            (
                "AUTH_MAD = [ AUTHN = \"ssh, server_cipher\" ]\nDEFAULT_AUTH = \"ldap\"\n",
                "DEFAULT_AUTH must be one of AUTH_MAD/AUTHN (ssh, server_cipher)",
            ),
            (
                "FEDERATION = [ MODE = \"SLAVE\", MASTER_ONED = \"\" ]\n",
                "FEDERATION/MASTER_ONED must be the URL",
            ),
            (
                "FEDERATION = [ MODE = \"SLAVE\", MASTER_ONED = \"http://m:2633/RPC2\" ]\n",
                "",
            ),
            (
                "AUTH_MAD = [ AUTHN = \"ssh, server_cipher\" ]\nDEFAULT_AUTH = \"default\"\n",
                "",
            ),
            ("PORT = 2633\n", ""),
        ] {
            let found = found(text);
            assert!(found.contains(part), "{text}: {found}");
            assert_eq!(found.is_empty(), part.is_empty(), "{text}: {found}");
        }
    }
}
