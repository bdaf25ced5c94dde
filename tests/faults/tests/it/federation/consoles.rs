//! One zone's Sunstone opens the consoles of another zone's guests.

use std::net::SocketAddr;

use serde_json::json;
use support::{http, opennebula};

use super::with_zones;
use super::zone::{TIMEOUT, Zone};
use crate::prelude::*;
use crate::tenants::consoles::{GUEST, PASSWORD, open, token_in};

const ALICE: &str = "alice:alice";

#[fault(with_zones)]
fn zones_with_keys_of_their_own_accept_each_others_tokens(bed: &mut TestBed) -> Result<()> {
    let mut main = Zone::new(bed, "main", 1)?;
    let mut edge = Zone::new(bed, "edge", 2)?;
    edge.pod.set_secret("fireedge-key", Some(&word(32)))?;
    main.make_master();
    main.start(bed)?;
    edge.make_slave(&main.link(&edge)?)?;
    edge.start(bed)?;
    main.add_user(&bed.session(), "alice")?;
    edge.expect_web_login("alice", "alice")?;
    let vm = edge
        .call(ALICE, "one.vm.allocate", &[Text(GUEST), Bool(false)])?
        .parse()?;
    until("a running guest", TIMEOUT, || {
        expect(&edge.call(ALICE, "one.vm.info", &[Int(vm)])?, &["<LCM_STATE>3<"])
    })?;

    // The master's Sunstone restarts for the new zone.
    let sunstone = SocketAddr::new(main.api.ip(), 2616);
    let token = until("a token for the slave's guest", TIMEOUT, || {
        let login = json!({"user": "alice", "token": "alice"}).to_string();
        let (header, session) =
            opennebula::session(&http::post_json(sunstone, "/fireedge/api/auth", &[], &login)?)?;
        let path = format!("/fireedge/api/vm/{vm}/guacamole/vnc?zone=100");
        token_in(&http::send(sunstone, "GET", &path, &[(header, &session)], "")?.success()?)
    })?;
    let url = format!("ws://{sunstone}/fireedge/external-guacamole?zone=100");
    let shown = open(edge.container()?, &url, &token)?;
    ensure!(shown == PASSWORD, "the guest's zone: {shown}");
    let shown = open(
        main.container()?,
        "ws://127.0.0.1:2616/fireedge/guacamole",
        &token,
    )?;
    ensure!(shown == "refused", "another zone: {shown}");
    Ok(())
}
