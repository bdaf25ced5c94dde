//! What a plan must read from the other zones of a federation. It changes nothing there.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use one_xmlrpc::{Client, Element, Error};
use onepod_planner::{Kind, State, unlimited_in_slave};
use tokio::time::{Instant, sleep};

use super::DeclaredError;

/// Short, because each plan waits this long for a zone that is cut off.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// A zone that is busy, or has many users, needs longer for an answer.
const CALL_TIMEOUT: Duration = Duration::from_secs(20);

/// A slave reads the ACLs again after each `MANAGER_TIMER`, which is 15 s by default.
const REPLICATION_TIMEOUT: Duration = Duration::from_mins(1);
const REPLICATION_POLL_INTERVAL: Duration = Duration::from_millis(500);

struct Member {
    id: i32,
    name: String,
    client: Client,
}

/// oneadmin's login is valid in all zones.
async fn members(client: &Client) -> Result<Vec<Member>, Error> {
    let member = |zone: Element| {
        let endpoint = zone.text_at("TEMPLATE/ENDPOINT").parse().ok()?;
        Some(Member {
            id: zone.text_at("ID").parse().ok()?,
            name: zone.text_at("NAME").to_owned(),
            client: client
                .at(endpoint)
                .with_connect_timeout(CONNECT_TIMEOUT)
                .with_timeout(CALL_TIMEOUT),
        })
    };
    let mut all = Vec::new();
    client.each_zone(|zone| all.extend(member(zone))).await?;
    Ok(all)
}

/// The master is older than its slaves. It is zone 0, unless it has once been the slave of another federation.
fn master(members: &[Member]) -> Option<&Member> {
    members.iter().min_by_key(|zone| zone.id)
}

/// Compares the quotas of a master with those of each slave, or those of a slave with the master's.
pub(super) async fn quota_warnings(client: &Client, own: &State) -> Result<Vec<String>, Error> {
    if !own.is_master && !own.follows_master {
        return Ok(Vec::new());
    }
    let members = members(client).await?;
    let own_name = members
        .iter()
        .find(|zone| zone.id == own.zone)
        .map_or("", |zone| &zone.name);
    let master_id = master(&members).map(|master| master.id);
    let others = members
        .iter()
        .filter(|zone| zone.id != own.zone && (own.is_master || Some(zone.id) == master_id));
    let comparisons = others.map(|zone| async move {
        match quotas(&zone.client).await {
            Ok(slave) if own.is_master => unlimited_in_slave(own, &slave, &zone.name),
            Ok(master) => unlimited_in_slave(&master, own, own_name),
            Err(error) => vec![format!(
                "cloud: cannot compare the quotas with those of the zone {}: {error}",
                zone.name
            )],
        }
    });
    let comparisons: Vec<_> = comparisons.collect();
    Ok(join_all(comparisons).await.concat())
}

async fn quotas(client: &Client) -> Result<State, Error> {
    let mut state = State::default();
    for kind in [Kind::Group, Kind::User] {
        client
            .elements(kind.methods().pool, &[], |object| state.add(&object))
            .await?;
    }
    Ok(state)
}

/// A slave passes each change of a VDC to the master, and sees it only when the master has sent it back. A plan before that would
/// repeat the call, and tenants would still have their earlier rights.
pub(super) async fn wait_for_grants(slave: &Client) -> Result<(), DeclaredError> {
    let members = members(slave).await?;
    let Some(master) = master(&members) else {
        return Ok(());
    };
    let deadline = Instant::now() + REPLICATION_TIMEOUT;
    while grants(&master.client).await? != grants(slave).await? {
        if Instant::now() >= deadline {
            return Err(DeclaredError::Other(
                "the master has changed the VDCs, but the change has not reached this zone: see `onepod status`".to_owned(),
            ));
        }
        sleep(REPLICATION_POLL_INTERVAL).await;
    }
    Ok(())
}

/// The VDCs and the ACLs, in a form that can be compared.
async fn grants(client: &Client) -> Result<BTreeSet<String>, Error> {
    let mut all = BTreeSet::new();
    client.each_vdc(|vdc| all.extend([format!("{vdc:?}")])).await?;
    client
        .each_acl_rule(|rule| all.extend([format!("{rule:?}")]))
        .await?;
    Ok(all)
}
