//! The reasons to refuse a role that the database's record of its zone does not show.

use one_xmlrpc::{Client, Credentials, Endpoint};
use onepod_database::encryption;
use onepod_database::federation::{self as local, KnownZone};
use onepod_os::elsewhere::LINK_ON_OWN_MASTER;
use onepod_os::error::{BoxError, fail};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_settings::federation::{LINK_USER, Link};

/// Refuses a cloud that a join would damage. A slave that was set up by hand has only the master's objects.
pub(super) async fn check_joinable(
    link: &Link,
    zones: &[KnownZone],
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BoxError> {
    let is_slave = zones.len() > 1 && local::has_applied_log(settings, paths).await?;
    let is_linked = |zone: &KnownZone| zone.id == link.zone_id && zone.has_address(&link.zone_address);
    if is_slave && !zones.iter().any(is_linked) {
        return fail(format!(
            "this database is a slave of a federation that does not have the zone of the link. Nothing was changed. \
             Run {LINK_ON_OWN_MASTER}, with the name and the address \
             that the zone has now"
        ));
    }
    let own = local::own_objects(settings, paths).await?;
    if !is_slave && !own.is_empty() {
        return fail(format!(
            "this cloud has its own {}, and a join would replace them by the master's. Nothing was changed. Remove \
             the role. If this cloud is in no other federation, you can delete these objects instead",
            format::list(&own)
        ));
    }
    if let Some(given) = settings.one_key()
        && encryption::try_key(given, settings, paths)
            .await
            .is_ok_and(|trial| !trial.key_fits())
    {
        return fail(
            "this cloud has encrypted passwords with its own one_key, but all zones need the master's key. Nothing \
             was changed. Remove the role, or join with a new installation",
        );
    }
    Ok(())
}

/// Refuses a cloud that cannot become a master. A cloud with several `zones` is in a federation that was set up by hand.
/// Only its former oned.conf said whether it is the master, so the database must look like the master's.
pub(super) async fn check_new_master(
    address: &Endpoint,
    zones: &[KnownZone],
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BoxError> {
    if local::is_link_user_taken(settings, paths).await? {
        return fail(format!(
            "this cloud has a user {LINK_USER}, but a master needs that name for a user of its own. Nothing was \
             changed. Delete that user first"
        ));
    }
    let [master, _, ..] = zones else {
        return Ok(());
    };
    if local::has_applied_log(settings, paths).await? {
        return fail(format!(
            "this database is a slave of the master at {}, and a federation cannot have a second master. Nothing \
             was changed. Give this zone the role slave: see \"Adopt a federation\" in docs/federation.md",
            master.address
        ));
    }
    if !master.has_address(address) {
        return fail(format!(
            "this database is in a federation whose master has the address {}, and a federation cannot have a \
             second master. Nothing was changed. If this cloud is that master, give it that address, or change \
             ENDPOINT with `onezone update 0` first",
            master.address
        ));
    }
    Ok(())
}

/// Refuses a restored or copied database while its original runs. Two masters would send the slaves different
/// changes under the same numbers, and of two equal slaves only one would get the master's changes.
pub(super) async fn expect_vacant(own: &KnownZone) -> Result<(), BoxError> {
    if !is_running(own).await? {
        return Ok(());
    }
    fail(format!(
        "this database is a copy of the zone {}, which still runs at {}, and no zone can exist twice. The \
         federation was not changed. Stop the original first, or restore the backup as a clone without a role: see \
         docs/restore.md",
        own.name, own.address
    ))
}

/// Refuses the migration of a master while a slave runs: the slave would get rows of a schema that it lacks.
pub(super) async fn expect_stopped(slaves: &[&KnownZone]) -> Result<(), BoxError> {
    for slave in slaves {
        if is_running(slave).await? {
            return fail(format!(
                "this image migrates the tables that the zones share, but the zone {} still runs at {}. Nothing \
                 was changed. Stop all slaves first: see \"Upgrade a federation\" in docs/federation.md",
                slave.name, slave.address
            ));
        }
    }
    Ok(())
}

/// A rejected login shows that oned runs as well as an accepted one.
async fn is_running(zone: &KnownZone) -> Result<bool, BoxError> {
    let Ok(endpoint) = zone.address.parse() else {
        return Ok(false);
    };
    let client = Client::new(endpoint, Credentials::new(LINK_USER, "none")?);
    let answer = client.system_version().await;
    Ok(!answer.is_err_and(|error| error.is_transport()))
}
