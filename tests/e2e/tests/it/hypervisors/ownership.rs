//! Two front-ends have the key of the same libvirt hosts. Both get orders for the guests, before and after the hosts change hands.
//! Only the orders of a host's manager may have an effect, and no guest loses its disk. `SERIES_SEED` selects other orders.

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use serde_json::json;

use super::cloud::TIMEOUT;
use super::{Hosts, start_hosts};
use crate::backup::{Storage, install_with_server, with_server};
use crate::cluster::until;
use crate::expect::{expect_failure, expect_words};
use crate::release::{Release, scenario};

mod copy;
mod front_end;
mod guests;

use front_end::{
    expect_managed_by, expect_newcomer, set_replicas, summary, take_over, values, wait_until_alone,
};
use guests::{Action, Guests};

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn restore_beside() -> Result<()> {
    scenario(restore_beside, |original| {
        let hosts = start_hosts(original, 15)?;
        with_server(original, |original, storage| {
            let mut guests = install_and_back_up(original, &hosts, storage)?;
            original.beside("copy", |original, copy| {
                copy.step("restore while the original runs", |copy| {
                    restore(copy, &hosts, storage)
                })?;
                contend(original, copy, &mut guests)
            })
        })
    })
}

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn lost_cluster() -> Result<()> {
    scenario(lost_cluster, |lost| {
        let hosts = start_hosts(lost, 16)?;
        with_server(lost, |lost, storage| {
            let mut guests = install_and_back_up(lost, &hosts, storage)?;
            set_replicas(lost, 0)?;
            lost.beside("new", |lost, new| {
                new.step("the restore takes the hosts without a step", |new| {
                    restore(new, &hosts, storage)?;
                    wait_until_alone(new)?;
                    guests.resume_all(new)
                })?;
                lost.step("the lost cluster returns", |lost| {
                    set_replicas(lost, 1)?;
                    lost.wait_ready()
                })?;
                contend(new, lost, &mut guests)
            })
        })
    })
}

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn namespace_copy() -> Result<()> {
    scenario(namespace_copy, |original| {
        let hosts = start_hosts(original, 13)?;
        let mut guests = install(original, &hosts)?;
        original.beside("copy", |original, copy| {
            copy.step("the copy starts while the original restarts", |copy| {
                copy.values = values(&hosts, 1);
                copy::start_in_place_of(original, copy)?;
                until("the copy's wait for the original", TIMEOUT, || {
                    expect_words(&copy.status()?["reasons"].to_string(), &["does not answer"])
                })?;
                set_replicas(original, 1)?;
                original.wait_ready()?;
                copy.wait_ready()
            })?;
            contend(original, copy, &mut guests)
        })
    })
}

/// Both clouds have a host 0 and a VM 0, and the lab's agent keeps reporting that its host has no guest.
#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn lab_at_the_address() -> Result<()> {
    scenario(lab_at_the_address, |lab| {
        let hosts = start_hosts(lab, 14)?;
        let (labs_host, own_host) = (&hosts.first, &hosts.second);
        let mut guests = Guests::new(&hosts)?;
        lab.step("a lab, which is then uninstalled", |lab| {
            lab.install(&values(&hosts, 0))?;
            front_end::add_host(lab, labs_host)?;
            lab.helm.uninstall()
        })?;
        lab.beside("cloud", |lab, cloud| {
            cloud.step("the lab's agent changes no guest", |cloud| {
                cloud.install(&values(&hosts, 0))?;
                front_end::add_host(cloud, own_host)?;
                guests.create(cloud, own_host)?;
                guests.expect_running_despite_agent(cloud, labs_host)?;
                expect_words(&summary(cloud)?, &[&labs_host.address, "are ignored"])
            })?;
            cloud.step("the lab's host joins without a step", |cloud| {
                front_end::add_host(cloud, labs_host)?;
                guests.create(cloud, labs_host)?;
                guests.work(cloud, None)
            })?;
            lab.step("the lab returns at another address", |lab| {
                lab.install(&values(&hosts, 1))?;
                expect_managed_by(lab, cloud)?;
                expect_newcomer(cloud, lab)?;
                guests.work(cloud, Some(lab))
            })?;
            lab.step("the lab takes its host back", |lab| {
                guests.order_all(cloud, Action::Undeploy)?;
                take_over(lab)?;
                expect_managed_by(cloud, lab)?;
                expect_newcomer(lab, cloud)?;
                guests.forget_host(labs_host);
                guests.work(cloud, Some(lab))
            })?;
            lab.step("a host of a running cloud is not added", |lab| {
                let added = front_end::add_host(lab, own_host);
                expect_failure(added, &[&cloud.cluster.namespace, "host take-over"])
            })
        })
    })
}

/// A guest runs on each host, and a third one is undeployed.
fn install<'a>(release: &mut Release, hosts: &'a Hosts) -> Result<Guests<'a>> {
    let mut guests = Guests::new(hosts)?;
    release.step("install with hosts and guests", |release| {
        release.install(&values(hosts, 0))?;
        for host in [&hosts.first, &hosts.second] {
            front_end::add_host(release, host)?;
            guests.create(release, host)?;
        }
        let id = guests.create(release, &hosts.first)?;
        guests.order(release, id, Action::Undeploy)
    })?;
    Ok(guests)
}

fn install_and_back_up<'a>(release: &mut Release, hosts: &'a Hosts, storage: &Storage) -> Result<Guests<'a>> {
    release.cluster.create::<Secret>(storage.keys.clone())?;
    release.values = storage.values.clone();
    release.values["backup"]["include"] = json!(["datastores"]);
    let guests = install_with_server(release, storage, |release| install(release, hosts))?;
    release.exec(&["onepod", "backup", "now"])?;
    Ok(guests)
}

fn restore(release: &mut Release, hosts: &Hosts, storage: &Storage) -> Result<()> {
    release.cluster.create::<Secret>(storage.keys.clone())?;
    release.values = storage.values.clone();
    release.values["restore"] = json!({"snapshot": "latest"});
    release.install(&values(hosts, 1))
}

/// `other` stands back, takes the hosts over on command, and `manager` then stands back.
fn contend(manager: &mut Release, other: &mut Release, guests: &mut Guests<'_>) -> Result<()> {
    manager.step("only the manager's orders have an effect", |manager| {
        guests.resume_all(manager)?;
        guests.work(manager, Some(other))
    })?;
    manager.step("both statuses are true, also after a restart", |manager| {
        expect_managed_by(other, manager)?;
        expect_newcomer(manager, other)?;
        set_replicas(manager, 0)?;
        set_replicas(manager, 1)?;
        manager.wait_ready()?;
        guests.resume_all(manager)?;
        expect_managed_by(other, manager)
    })?;
    other.step("the other one takes the hosts over", |other| {
        // The other one's copy of this disk is stale, and must not replace the disk of the running guest.
        guests.order_in_vain(other, guests.newest()?, Action::Resume)?;
        take_over(other)?;
        expect_managed_by(manager, other)?;
        expect_newcomer(other, manager)?;
        guests.adopt_all(other)
    })?;
    other.step("only the new manager's orders have an effect", |other| {
        guests.work(other, Some(manager))?;
        guests.resume_all(other)?;
        let checked = other.exec(&["onepod", "host", "check"])?;
        ensure!(!checked.contains("failed"), "{checked}");
        Ok(())
    })
}
