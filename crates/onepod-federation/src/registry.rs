//! The master's list of zones: OpenNebula's zone pool, which `onezone list` shows.

use std::net::IpAddr;

use one_xmlrpc::{Argument, Client, Endpoint, Error};
use onepod_database::federation::is_same_address;
use onepod_database::schema::Version;
use onepod_os::elsewhere::{DELETE_ZONE_AND_LINK, LINK};
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_settings::federation::Link;

pub use crate::compat::running_role;
use crate::ids::zone_counter;
use crate::running::RunningRole;
use crate::sql;

/// The attribute of a zone with the id of the installation that has joined as this zone.
const JOINED_BY: &str = "ONEPOD_JOINED_BY";

/// The attribute with which a slave says that it has the token that replaces oned's.
pub(crate) const HAS_NEW_TOKEN: &str = "ONEPOD_HAS_NEW_TOKEN";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Zone {
    pub id: i32,
    pub name: String,
    /// The URL of the zone's API.
    pub address: String,
    grpc_address: String,
    joined_by: String,
    pub(crate) has_new_token: bool,
}

impl Zone {
    /// Whether a slave has joined by a link, and still has the `ENDPOINT_GRPC` of a federation that was set up by
    /// hand. The master's oned prefers that address (7.4.0, `FedReplicaManager::update_zones`), which has no TLS,
    /// and which neither the link nor the network policies know.
    pub(crate) fn has_leftover_grpc_address(&self) -> bool {
        !self.joined_by.is_empty() && !self.grpc_address.is_empty()
    }

    /// A master that was restored from an older backup can have given the id of a link to another zone.
    fn is_of(&self, link: &Link) -> bool {
        self.id == link.zone_id && is_same_address(&self.address, &link.zone_address)
    }
}

pub async fn zones(client: &Client) -> Result<Vec<Zone>, Error> {
    let mut zones = Vec::new();
    let read = client.each_zone(|zone| {
        zones.extend(zone.text_at("ID").parse().map(|id| Zone {
            id,
            name: zone.text_at("NAME").to_owned(),
            address: zone.text_at("TEMPLATE/ENDPOINT").to_owned(),
            grpc_address: zone.text_at("TEMPLATE/ENDPOINT_GRPC").to_owned(),
            joined_by: zone.text_at(&format!("TEMPLATE/{JOINED_BY}")).to_owned(),
            has_new_token: !zone.text_at(&format!("TEMPLATE/{HAS_NEW_TOKEN}")).is_empty(),
        }));
    });
    read.await?;
    Ok(zones)
}

/// The first column of a query's rows in each other zone. Fails if one of them does not answer.
pub async fn query_other_zones(own: &Client, query: &str) -> Result<Vec<String>, BoxError> {
    let own_id = own.own_zone().await?.id;
    let mut values = Vec::new();
    for zone in zones(own).await?.iter().filter(|zone| zone.id != own_id) {
        let column = sql::column(&own.at(zone.address.parse()?), query).await;
        values.extend(column.explain(|error| format!("cannot ask the zone {}: {error}", zone.name))?);
    }
    Ok(values)
}

/// Gives the master's own zone the name and the address from the settings.
pub async fn describe_master(master: &Client, id: i32, name: &str, address: &Endpoint) -> Result<(), Error> {
    let own = zones(master).await?.into_iter().find(|zone| zone.id == id);
    if own.as_ref().is_some_and(|own| own.name != name) {
        let arguments = [Argument::Int(id), Argument::Text(name)];
        master.execute("one.zone.rename", &arguments).await?;
    }
    if own.is_some_and(|own| own.address != address.to_string()) {
        // oned's first start sets the address for gRPC to localhost, which is wrong in every other zone.
        let attributes = format!("ENDPOINT = \"{address}\"\nENDPOINT_GRPC = \"\"");
        master.zone_update(id, &attributes).await?;
    }
    Ok(())
}

pub(crate) async fn remove_grpc_address(master: &Client, zone: &Zone) -> Result<(), Error> {
    master.zone_update(zone.id, "ENDPOINT_GRPC = \"\"").await
}

/// Adds a zone, unless the master has the same one already. Returns the zone's id.
pub async fn register(master: &Client, own_id: i32, name: &str, address: &Endpoint) -> Result<i32, BoxError> {
    zone_counter::raise(master).await?;
    match registered(&zones(master).await?, own_id, name, address)? {
        Some(id) => Ok(id),
        None => allocate(master, own_id, name, address).await,
    }
}

async fn allocate(master: &Client, own_id: i32, name: &str, address: &Endpoint) -> Result<i32, BoxError> {
    let template = format!("NAME = \"{name}\"\nENDPOINT = \"{address}\"");
    master
        .execute("one.zone.allocate", &[Argument::Text(&template)])
        .await?;
    let id = registered(&zones(master).await?, own_id, name, address)?;
    Ok(id.ok_or("the new zone has been deleted again")?)
}

/// The id of the slave that runs at `address`, if one does and accepts the master's login.
pub(crate) async fn running_slave(master: &Client, address: &Endpoint) -> Option<i32> {
    let slave = master.at(address.clone());
    let role = RunningRole::read(&slave).await.ok()?;
    let own = slave.own_zone().await.ok()?;
    role.is_slave().then_some(own.id)
}

/// Like [`register`] for a slave that has an id already, which a restored master may have forgotten.
pub(crate) async fn register_as(
    id: i32,
    master: &Client,
    own_id: i32,
    name: &str,
    address: &Endpoint,
) -> Result<i32, BoxError> {
    zone_counter::raise(master).await?;
    let zones = zones(master).await?;
    match registered(&zones, own_id, name, address)? {
        Some(found) if found == id => return Ok(id),
        Some(found) => {
            return fail(format!(
                "the master has {name} as zone {found}, but that slave is zone {id}. Nothing was changed. Run `onezone \
                 delete {found}` first"
            ));
        }
        None => {}
    }
    if let Some(other) = zones.iter().find(|zone| zone.id == id) {
        return fail(format!(
            "zone {id} is named {} and has the address {}, and no two zones can share an id. Nothing was changed",
            other.name, other.address
        ));
    }
    zone_counter::lower(master, id).await?;
    let allocated = allocate(master, own_id, name, address).await;
    zone_counter::raise(master).await?;
    let found = allocated?;
    if found != id {
        // `onezone create` or the periodic repair of counters has come in between.
        master.execute("one.zone.delete", &[Argument::Int(found)]).await?;
        return fail(format!(
            "the counter of zones has changed meanwhile, so {name} was not linked as zone {id}. Repeat the command"
        ));
    }
    Ok(id)
}

/// The id of the slave with this name and this address. Fails if a zone has only one of the two.
fn registered(zones: &[Zone], own_id: i32, name: &str, address: &Endpoint) -> Result<Option<i32>, BoxError> {
    let has_address = |zone: &Zone| is_same_address(&zone.address, address);
    let is_related = |zone: &&Zone| zone.name.eq_ignore_ascii_case(name) || has_address(zone);
    match zones.iter().find(is_related) {
        None => Ok(None),
        Some(zone) if zone.id != own_id && zone.name == name && has_address(zone) => Ok(Some(zone.id)),
        Some(zone) => fail(format!(
            "zone {} is named {} and has the address {}, and no two zones can share a name or an address. Nothing \
             was changed. Choose another name and address{}",
            zone.id,
            zone.name,
            zone.address,
            if zone.id == own_id {
                ""
            } else {
                ". To move that zone, see \"Change an address\" in docs/federation.md"
            }
        )),
    }
}

/// Whether only the pods of one Kubernetes cluster can resolve the host name of this address.
pub fn is_cluster_local(address: &Endpoint) -> bool {
    let host = address.host().trim_end_matches('.');
    let labels: Vec<&str> = host.split('.').collect();
    host.parse::<IpAddr>().is_err() && (labels.len() == 1 || labels.get(2) == Some(&"svc"))
}

/// The slave's own entry in the master's list. Fails if the master no longer has the zone of this link.
pub async fn linked_zone(master: &Client, link: &Link) -> Result<Zone, BoxError> {
    let found = zones(master).await?.into_iter().find(|zone| zone.is_of(link));
    found.ok_or_else(|| {
        BoxError::from(format!(
            "the link is outdated: the master has no zone {} with the address {}. Run \
             {LINK} again, and apply the Secret that it prints",
            link.zone_id, link.zone_address
        ))
    })
}

/// Deletes the zone of `link` on the master, unless the master's entry now stands for a later zone with the same
/// id and address. The slave `own` has a copy of the entry with which it has joined. Returns the entry that stays.
pub async fn unregister(master: &Client, own: &Client, link: &Link) -> Result<Option<Zone>, Error> {
    let entry = zones(master).await?.into_iter().find(|zone| zone.is_of(link));
    let copies = zones(own).await?;
    let is_own = |entry: &Zone| {
        copies
            .iter()
            .any(|copy| copy.id == entry.id && copy.joined_by == entry.joined_by)
    };
    if entry.as_ref().is_some_and(is_own) {
        master
            .execute("one.zone.delete", &[Argument::Int(link.zone_id)])
            .await?;
        return Ok(None);
    }
    Ok(entry)
}

/// Fails unless the master is one, and runs the same release line as this slave. oned sends plain SQL between
/// zones, which only fits the same schema.
pub async fn check_master(master: &Client, release: &Version) -> Result<(), BoxError> {
    let mode = RunningRole::read(master).await?.mode;
    let address = master.endpoint();
    if mode != "MASTER" {
        return fail(format!(
            "OpenNebula at {address} is not the master of a federation: its mode is {mode}. Give it the role master"
        ));
    }
    let running = Version::parse(&master.system_version().await?);
    if running.line() != release.line() {
        return fail(format!(
            "the master at {address} runs OpenNebula {running}, but this image has the schema of {release}. All \
             zones need the same release line: use the master's image, or follow \"Upgrade a federation\" in \
             docs/federation.md"
        ));
    }
    Ok(())
}

/// Records on the master that `installation` is this zone. Two installations under one zone id would both
/// accept clients, but only one of them would get the master's changes.
pub async fn claim(master: &Client, zone: &Zone, installation: &str) -> Result<(), BoxError> {
    check_unclaimed(zone, installation)?;
    let attribute = format!("{JOINED_BY} = \"{installation}\"");
    Ok(master.zone_update(zone.id, &attribute).await?)
}

pub fn check_unclaimed(zone: &Zone, installation: &str) -> Result<(), BoxError> {
    let Zone {
        id, name, joined_by, ..
    } = zone;
    if joined_by.is_empty() || joined_by == installation {
        return Ok(());
    }
    fail(format!(
        "zone {id} ({name}) is in use: the installation {joined_by} has joined with this link. Link a zone of \
         another name. If that installation is lost, restore its backup; without a backup, run {}",
        DELETE_ZONE_AND_LINK.fill(&[&id])
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_zone_is_registered_again_only_with_the_same_name_and_address() {
        let zones = [(0, "main"), (100, "edge")].map(|(id, name)| Zone {
            id,
            name: name.to_owned(),
            address: format!("http://to-{name}:2633/RPC2"),
            grpc_address: String::new(),
            joined_by: "one".to_owned(),
            has_new_token: false,
        });
        let id = |name, host| {
            let address = format!("http://{host}:2633/RPC2").parse().unwrap();
            registered(&zones, 0, name, &address).ok()
        };
        assert_eq!(
            (id("edge", "to-edge"), id("new", "to-new")),
            (Some(Some(100)), Some(None))
        );
        for (name, address) in [("EDGE", "to-new"), ("new", "to-edge"), ("main", "to-main")] {
            assert_eq!(id(name, address), None, "{name} at {address}");
        }
        assert!(check_unclaimed(&zones[1], "one").is_ok());
        assert!(check_unclaimed(&zones[1], "two").is_err());
    }

    #[test]
    fn names_of_services_are_local_to_their_cluster() {
        let is_local = |host| is_cluster_local(&format!("http://{host}:2633").parse().unwrap());
        assert!(
            ["api", "api.edge.svc", "api.edge.svc.cluster.local."]
                .into_iter()
                .all(is_local)
        );
        assert!(
            !["one.example.org", "192.0.2.1", "[2001:db8::1]"]
                .into_iter()
                .any(is_local)
        );
    }
}
