//! The managers that have driver processes: their order, and their lines in the log.

use std::time::Instant;

use super::drivers::Drivers;
use super::{Oned, bootstrap};
use crate::clock;
use crate::template;

/// How long loading the drivers takes; with the fixed 2.5 s after it, XML-RPC answers after 4.8 s.
const DRIVER_LOAD_SECONDS: f64 = 2.2;

/// A manager, and what oned's log calls it at each step of its start.
struct Manager {
    module: &'static str,
    /// The attribute of oned.conf that has its drivers.
    attribute: &'static str,
    /// `None` for the virtual machine manager, which names each of its drivers instead.
    executable: Option<&'static str>,
    loading: &'static str,
    loaded: Option<&'static str>,
    starting: &'static str,
    started: &'static str,
}

const MANAGERS: [Manager; 8] = [
    Manager {
        module: "HKM",
        attribute: "HM_MAD",
        executable: Some("hook_exe"),
        loading: "Hook Manager driver",
        loaded: Some("Hook Manager"),
        starting: "Hook Manager",
        started: "Hook Manager",
    },
    Manager {
        module: "VMM",
        attribute: "VM_MAD",
        executable: None,
        loading: "Virtual Machine Manager drivers",
        loaded: None,
        starting: "Virtual Machine Manager",
        started: "Virtual Machine Manager",
    },
    Manager {
        module: "TrM",
        attribute: "TM_MAD",
        executable: Some("transfer_exe"),
        loading: "Transfer Manager driver",
        loaded: Some("Transfer manager driver"),
        starting: "Transfer Manager",
        started: "Transfer Manager",
    },
    Manager {
        module: "AuM",
        attribute: "AUTH_MAD",
        executable: Some("auth_exe"),
        loading: "Auth. Manager driver",
        loaded: Some("Auth Manager"),
        starting: "Auth Manager",
        started: "Authorization Manager",
    },
    Manager {
        module: "ImM",
        attribute: "DATASTORE_MAD",
        executable: Some("image_exe"),
        loading: "Image Manager driver",
        loaded: Some("Image Manager"),
        starting: "Image Manager",
        started: "Image Manager",
    },
    Manager {
        module: "MKP",
        attribute: "MARKET_MAD",
        executable: Some("market_exe"),
        loading: "Marketplace Manager driver",
        loaded: Some("Marketplace Manager"),
        starting: "Marketplace Manager",
        started: "Marketplace Manager",
    },
    Manager {
        module: "IPM",
        attribute: "IPAM_MAD",
        executable: Some("ipam_exe"),
        loading: "IPAM Manager driver",
        loaded: Some("IPAM Manager"),
        starting: "IPAM Manager",
        started: "IPAM Manager",
    },
    Manager {
        module: "SCM",
        attribute: "SCHED_MAD",
        executable: Some("sched_exe"),
        loading: "Scheduler Manager drivers",
        loaded: Some("Scheduler Manager"),
        starting: "Scheduler Manager",
        started: "Scheduler Manager",
    },
];

/// Starts the driver processes; a failure of one ends the start.
pub(crate) fn load(oned: &Oned, drivers: &mut Drivers) -> Result<(), String> {
    let begin = Instant::now();
    let mads = oned.place.mads();
    let log = &oned.log;
    let has_one_auth = bootstrap::one_auth_file().is_ok_and(|file| file.exists());
    for manager in MANAGERS {
        let Manager {
            module, attribute, ..
        } = manager;
        let has_home = oned.release.schema() != "7.4.0" || std::env::var_os("HOME").is_some();
        if attribute == "MARKET_MAD" && !(has_one_auth && has_home) {
            // Observed: with a database but without one_auth the start fails only here. Since 7.4 this driver needs HOME too.
            return Err("Could not start the Marketplace Manager".to_owned());
        }
        log.info(module, &format!("Loading {}.", manager.loading));
        for driver in oned.config.vectors(attribute) {
            let name = template::get(driver, "NAME").unwrap_or_default();
            if let Some(executable) = manager.executable {
                log.info("DrM", &format!("Loading driver: {executable}"));
            } else {
                let kind = template::get(driver, "TYPE").unwrap_or_default().to_uppercase();
                log.info(module, &format!("\tLoading driver: {name} ({kind})"));
            }
            drivers.start(&mads, driver).map_err(|why| {
                let program = mads.join(template::get(driver, "EXECUTABLE").unwrap_or_default());
                if attribute == "VM_MAD" && program.exists() {
                    log.error("DrM", &format!("Unable to start driver '{name}': {why}"));
                    return "Could not start the Virtual Machine Manager".to_owned();
                }
                log.error("ONE", &format!("Could not load driver: {why}"));
                "Could not load an OpenNebula driver".to_owned()
            })?;
            if let Some(executable) = manager.executable {
                log.info("DrM", &format!("\tDriver loaded: {executable}"));
            } else {
                log.info(module, &format!("\tDriver {name} loaded."));
            }
        }
        if let Some(loaded) = manager.loaded {
            log.info(module, &format!("\t{loaded} loaded"));
        }
        log.info(module, &format!("Starting {}...", manager.starting));
        log.info("Lis", &format!("{} started.", manager.started));
        if attribute == "HM_MAD" {
            log.info("ONE", "oned started in solo mode.");
        }
    }
    clock::pause(clock::scaled(DRIVER_LOAD_SECONDS).saturating_sub(begin.elapsed()));
    Ok(())
}
