//! The address of a new cloud's zone. oned's first start derives it from its own ports, and Sunstone would pass the filter by there.

use one_xmlrpc::{Client, Error};
use onepod_settings::api::{GRPC, XMLRPC};

const FIRST_ZONE: i32 = 0;

/// Gives the zone the addresses of the filter, if it has those of oned.
pub async fn point_at_filter(client: &Client) -> Result<(), Error> {
    let zone = match client.zone(FIRST_ZONE).await {
        // A zone that has left its federation.
        Err(Error::NoExists(_)) => return Ok(()),
        zone => zone?,
    };
    let mut changes = String::new();
    for (name, port, scheme, path) in [
        ("ENDPOINT", XMLRPC, "http://", "/RPC2"),
        ("ENDPOINT_GRPC", GRPC, "", ""),
    ] {
        let address = |port: u16| format!("{scheme}localhost:{port}{path}");
        if zone.attribute(name) == Some(&address(port.of_oned().port())) {
            changes.extend([name, "=\"", &address(port.public), "\"\n"]);
        }
    }
    if changes.is_empty() {
        return Ok(());
    }
    client.zone_update(FIRST_ZONE, &changes).await
}
