//! Tenants make drawn calls during and after a backup of the front-end. After its restore, the operator runs only what `onepod recover`
//! prints, and the tenants work on. No marker may be lost. `SERIES_SEED` selects the series; the seeds 1, 2 and 3 together make all calls.
//!
//! | left out of `one.vm.*` | reason |
//! |---|---|
//! | `attachpci`, `detachpci` | The hosts have no PCI devices. |
//! | `exec`, `retryexec`, `cancelexec`; `detachnic` and `resize` while running | The guests have no operating system. |
//! | `backupcancel` | A backup of these small disks ends before it can be cancelled reliably. |
//! | `recover` with success, failure or retry | They need a stuck operation, and run only if `onepod recover` prints them. |
//! | `recover` with delete-db | It makes the database forget a guest on purpose. |
//! | `rename`, `chmod`, `chown`, `lock`, `unlock`, `attachsg`, `detachsg`, `vmgroupadd`, `vmgroupdel` | They change neither state nor disks. |
//!
//! [`calls::Call::works_on`] and [`calls::Call::excludes`] name the combinations that OpenNebula refuses or breaks without any restore.

use anyhow::{Context as _, Result, ensure};

use self::fleet::Fleet;
use self::guest::Guest;
use self::plan::Role;
use self::site::Site;
use super::{Incident, database_errors, expect_consistent_database, restore};
use crate::expect::expect_words;
use crate::hypervisors::{Hosts, seed, start_hosts};
use crate::release::{Release, scenario};

mod calls;
mod fleet;
mod guest;
mod markers;
mod operator;
mod plan;
mod site;
mod vm;
mod writers;

const NETWORK: u8 = 9;

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn guests_keep_their_data() -> Result<()> {
    scenario(guests_keep_their_data, |release| {
        let seed = seed()?;
        let hosts = start_hosts(release, NETWORK)?;
        release.step("install", |release| site::install(release, &hosts))?;
        let mut fleet = Fleet::new(plan::draw(seed));
        let result = play(release, &hosts, &mut fleet, seed);
        fleet.conclude(result).with_context(|| format!("seed {seed}"))
    })
}

fn play(release: &mut Release, hosts: &Hosts, fleet: &mut Fleet, seed: u64) -> Result<()> {
    let [first, second] = if seed.is_multiple_of(2) {
        [Incident::Mistake, Incident::DatabaseLost]
    } else {
        [Incident::DatabaseLost, Incident::Mistake]
    };
    release.step("work before the backup", |release| {
        fleet.each(Site { release, hosts }, Guest::work_before_backup)
    })?;
    release.step("a backup in the middle of operations", |release| {
        back_up_amid_operations(Site { release, hosts }, fleet)
    })?;
    release.step("work after the backup", |release| {
        fleet.each(Site { release, hosts }, Guest::work_after_backup)
    })?;
    release.step(&format!("restore after {first:?}"), |release| {
        restore(release, first)
    })?;
    release.step("the printed steps", |release| {
        let listed = operator::follow_advice(release)?;
        fleet.each(Site { release, hosts }, |guest, site| {
            guest.expect_recovered(site, &listed)
        })?;
        operator::expect_no_step(release)?;
        expect_consistent_database(release)
    })?;
    release.step("work after the restore", |release| {
        fleet.each(Site { release, hosts }, Guest::work_after_restore)
    })?;
    release.step("the cancelled termination waits", |release| {
        let guest = fleet.guest(Role::CancelledTermination)?;
        let action = guest.outlive_termination(Site { release, hosts })?;
        operator::decide_orders(release, &format!("action-{action}"))?;
        fleet.each(Site { release, hosts }, Guest::delete_schedules)
    })?;
    release.step(
        &format!("an unchanged cloud needs no step after {second:?}"),
        |release| {
            release.exec(&["onepod", "backup", "now"])?;
            // fsck can report errors without any restore, such as the VNC port that oned keeps for a stopped guest.
            let errors = database_errors(release)?;
            println!("{errors}");
            restore(release, second)?;
            expect_words(&database_errors(release)?, &[&errors])?;
            operator::expect_no_step(release)?;
            let orders = operator::waiting_orders(release)?;
            ensure!(orders.is_empty(), "these orders wait: {orders:?}");
            fleet.each(Site { release, hosts }, |guest, site| {
                guest.expect_unchanged(site)
            })
        },
    )
}

fn back_up_amid_operations(site: Site<'_>, fleet: &mut Fleet) -> Result<()> {
    site.hold_drivers()?;
    fleet.each(site, Guest::start_caught_call)?;
    let doomed = fleet.guest(Role::CancelledTermination)?;
    doomed.schedule_termination(site)?;
    site.release.exec(&["onepod", "backup", "now"])?;
    doomed.cancel_termination(site)?;
    fleet.each(site, |guest, site| guest.report_caught_state(site))?;
    site.release_drivers()
}
