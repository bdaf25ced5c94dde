//! Disables the zone, so that OpenNebula refuses changes while its drivers finish, and enables it again.
//!
//! A driver that is killed leaves its virtual machine or image in a state that only an administrator can end. An attribute of the zone
//! says that onepod has disabled it, and until when; a zone that an administrator has disabled stays so.

use std::time::Duration;

use one_xmlrpc::{Client, Error};
use onepod_database::zone::MARK;
pub use onepod_database::zone::Until;
use tokio::time::{Instant, sleep};

const REPLICATION_TIMEOUT: Duration = Duration::from_secs(30);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Makes oned refuse changes. If it does already, only the time of an upgrade is replaced.
pub async fn begin(client: &Client, until: Until) -> Result<(), Error> {
    let zone = client.own_zone().await?;
    if !zone.is_enabled {
        if !Until::of(&zone).is_some_and(Until::is_for_upgrade) {
            return Ok(());
        }
        // A disabled zone refuses its own update too.
        client.zone_enable(zone.id, true).await?;
    }
    client
        .zone_update(zone.id, &format!("{MARK} = \"{until}\""))
        .await?;
    // A slave disables itself by sending its own copy of the zone to the master. If that copy still lacked the
    // mark, the zone would stay disabled for good.
    let deadline = Instant::now() + REPLICATION_TIMEOUT;
    while zone.id != 0 && client.zone(zone.id).await?.attribute(MARK) != Some(&until.to_string()) {
        if Instant::now() >= deadline {
            return Err(Error::NotReplicated);
        }
        sleep(POLL_INTERVAL).await;
    }
    client.zone_enable(zone.id, false).await
}

/// Accepts changes again if the zone has a selected mark. Returns whether it had one.
pub async fn end(client: &Client, is_selected: impl FnOnce(Until) -> bool) -> Result<bool, Error> {
    let zone = client.own_zone().await?;
    if !Until::of(&zone).is_some_and(is_selected) {
        return Ok(false);
    }
    client.zone_enable(zone.id, true).await?;
    client.zone_update(zone.id, &format!("{MARK} = \"\"")).await?;
    Ok(true)
}
