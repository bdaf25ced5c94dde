//! A cloud that lives in examples/production.yaml. Its operator follows the guides for shared storage, backups of guests and dead
//! hosts, and then come the events of a year in seeded order. `SERIES_SEED` selects the order. The upgrades are a scenario of
//! their own, so that each fits the time of a part of `make test-real`.

use anyhow::Result;
use rand::prelude::*;

use self::events::Event;
use self::site::Site;
use super::seed;
use crate::backup::with_server;
use crate::release::{Release, scenario};

mod checks;
mod dead_hosts;
mod events;
mod guest_backups;
mod guests;
mod site;
mod storage;
mod upgrades;

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn production_guides() -> Result<()> {
    scenario(production_guides, |release| {
        with_guests(release, |release, site| {
            release.step("set up fencing", |release| dead_hosts::set_up(release, site))?;
            live_through(release, site, &Event::OPERATIONS)?;
            release.step("the kubelet has not walked the shared volume", |_| {
                site.expect_untouched_volume()
            })?;
            release.step("a failed backup of a guest", |release| {
                guest_backups::fail(release, site)
            })
        })
    })
}

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn production_guides_upgrades() -> Result<()> {
    scenario(production_guides_upgrades, |release| {
        with_guests(release, |release, site| {
            live_through(release, site, &Event::UPGRADES)
        })
    })
}

fn with_guests(
    release: &mut Release,
    body: impl FnOnce(&mut Release, &Site<'_>) -> Result<()>,
) -> Result<()> {
    with_server(release, |release, backups| {
        let site = Site::install(release, backups)?;
        storage::steps(release, &site)?;
        release.step("backups of guests", |release| {
            guest_backups::back_up_and_restore(release, &site)
        })?;
        body(release, &site)
    })
}

fn live_through(release: &mut Release, site: &Site<'_>, events: &[Event]) -> Result<()> {
    let mut events = events.to_vec();
    events.shuffle(&mut StdRng::seed_from_u64(seed()?));
    println!("{events:?}");
    let before = guests::running(site)?;
    let mut past = Vec::new();
    for event in events {
        past.push(event);
        release.step(&format!("{event:?}"), |release| {
            event.happen_beside_calls(release, site)?;
            checks::expect_same_guests(site, &before)?;
            checks::expect_true_status(release, site, &past)
        })?;
    }
    Ok(())
}
