//! Zones that reach each other only through proxies with the certificates of a private authority.

use anyhow::{Result, ensure};
use support::certificates::Authority;
use support::testbed::TestBed;
use support::text::expect;
use support::tls_proxy;
use support::wait::until;

use super::zone::{TIMEOUT, Zone};
use super::{expect_failure, with_zones};
use crate::fault;

/// A master and its future slave. Neither has started.
pub(super) fn zones(bed: &TestBed, authority: &Authority) -> Result<(Zone, Zone)> {
    let mut main = Zone::new(bed, "main", 1)?;
    let mut edge = Zone::new(bed, "edge", 2)?;
    main.use_tls(authority)?;
    edge.use_tls(authority)?;
    main.make_master();
    Ok((main, edge))
}

#[fault(with_zones)]
fn certificates_are_verified_and_renewed(bed: &mut TestBed) -> Result<()> {
    let authority = Authority::new()?;
    let next = Authority::new()?;
    let (mut main, mut edge) = zones(bed, &authority)?;
    let admin = bed.session();
    let host = edge.api.ip().to_string();
    main.start(bed)?;
    for (issued, words) in [
        (next.issue(&host)?, "is not trusted"),
        (authority.issue_expired(&host)?, "has expired"),
    ] {
        edge.set_certificate(&issued)?;
        expect_failure(
            &main,
            &["zone", "link", "edge", "--address", &edge.address()],
            words,
        )?;
        ensure!(
            !main.call(&admin, "one.zonepool.info", &[])?.contains("edge"),
            "the zone was added"
        );
    }
    edge.set_certificate(&next.issue("placeholder")?)?;
    edge.make_slave(&main.link(&edge)?)?;
    edge.set_certificate(&authority.issue(&host)?)?;
    edge.start(bed)?;
    // The slave's oned calls the master, and the master's oned calls the slave.
    edge.add_user(&admin, "alice")?;
    edge.expect_running_vm("alice:alice")?;
    edge.expect_web_login("alice", "alice")?;
    main.expect_state("edge", &["in-sync"])?;

    edge.set_certificate(&next.issue(&host)?)?;
    main.add_user(&admin, "bob")?;
    until("a report of the certificate", TIMEOUT, || {
        expect(
            &main.expect_state("edge", &["unknown"])?.to_string(),
            &["is not trusted"],
        )
    })?;
    ensure!(
        !edge.call(&admin, "one.userpool.info", &[])?.contains(">bob<"),
        "oned trusts any certificate"
    );
    let oned = main.container()?.service("oned")?;
    main.set_certificate(&next.issue(&main.api.ip().to_string())?)?;
    for zone in [&mut main, &mut edge] {
        tls_proxy::trust(&mut zone.pod, &next.certificate)?;
    }
    edge.expect_running_vm("bob:bob")?;
    edge.expect_web_login("bob", "bob")?;
    main.container()?.expect_not_restarted(&oned)
}
