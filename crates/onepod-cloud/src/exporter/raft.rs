//! Servers that replicate the database by OpenNebula's own Raft. A front-end of this project is alone, unless an administrator has
//! configured others by hand.

use std::time::Duration;

use one_objects::raft::State;
use one_xmlrpc::{Client, Endpoint, Error, Object, Pool, fields};

use super::text::{Gauge, count};

/// For the state of one server.
const TIMEOUT: Duration = Duration::from_secs(5);

fields! {
    mod zone {
        ID = "ID",
        ENDPOINT = "SERVER_POOL/SERVER/ENDPOINT",
    }
}

const ZONES: Pool = Pool::zones(zone::PATHS);

/// The metrics; none for a server that is alone.
pub(super) async fn metrics(client: &Client, hostname: &str) -> Result<Vec<Gauge>, Error> {
    let mut servers = Vec::new();
    let add = |zone: &Object| {
        let endpoints = zone.values().filter(|(wanted, _)| *wanted == zone::ENDPOINT);
        servers.extend(endpoints.map(|(_, endpoint)| endpoint.parse::<Endpoint>()));
    };
    client.objects(&ZONES, add).await?;
    if servers.is_empty() {
        return Ok(Vec::new());
    }
    let members = servers.len();
    let mut failed = 0;
    for server in servers {
        let state = match server {
            Ok(server) => client.at(server).with_timeout(TIMEOUT).raft_state().await.ok(),
            Err(_) => None,
        };
        failed += usize::from(!matches!(state, Some(State::Follower | State::Leader)));
    }
    let is_leader = client.raft_state().await? == State::Leader;
    let labels = format!("one_server_fqdn=\"{hostname}\"");
    let gauge = |name, help, value| Gauge::single(name, help, &labels, count(value));
    Ok(vec![
        gauge(
            "opennebula_ha_is_leader",
            "This server is RAFT leader (1) or not (0)",
            usize::from(is_leader),
        ),
        gauge(
            "opennebula_ha_error_members",
            "Number of HA members with failed or unexpected RAFT state",
            failed,
        ),
        gauge(
            "opennebula_ha_members",
            "Total number of HA members reported by zone pool",
            members,
        ),
    ])
}
