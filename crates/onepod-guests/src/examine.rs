//! One examination: asks the places that matter, compares, and protects.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use one_objects::vm::State;
use onepod_database::counters;
use onepod_database::ids::{Evidence, VMS};
use onepod_database::rows::LIVE_VMS;
use onepod_hosts::shell::Shell;
use onepod_os::error::BoxError;
use onepod_os::format;

use crate::compare::{self, Known};
use crate::front_end::among;
use crate::guest::{Guest, Whereabouts};
use crate::host::{Host, Service};
use crate::images::PersistentImages;
use crate::record::Record;
use crate::scan::{Answers, Listings, Question, Timeouts};
use crate::storage::volumes;
use crate::unreadable::Unreadable;
use crate::vm::Vm;
use crate::{FrontEnd, backups, images, orders, protect, scan, traces, unfinished};

/// How long all hosts together may delay a start.
const START_TIMEOUTS: Timeouts = Timeouts {
    places: Duration::from_secs(20),
    pools: Duration::from_secs(20),
};

/// For examinations beside a running oned. `rbd` opens each volume of a pool.
const TIMEOUTS: Timeouts = Timeouts {
    places: Duration::from_mins(2),
    pools: Duration::from_mins(15),
};

const MAX_REMARKS_OF_PLACE: usize = 20;

/// What the places have answered, beyond what is in the record.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    pub(crate) evidence: Evidence,
    /// The `vm.xml` of the wanted guests, for each place that has answered.
    pub(crate) documents: BTreeMap<Whereabouts, BTreeMap<(i32, i32), String>>,
}

/// The first examination of a database that was set back. Returns the ids in use. oned must not run.
pub async fn begin(front_end: FrontEnd<'_>) -> Result<Evidence, BoxError> {
    let paths = front_end.paths;
    let earlier = Record::load(front_end).await?.unwrap_or_default();
    unfinished::drop_all(front_end).await?;
    let mut record = Record {
        since: Timestamp::now().as_second(),
        unconfirmed: front_end.ids(VMS, LIVE_VMS).await?,
        sightings: earlier.sightings,
        adopting: earlier.adopting,
        protections: earlier.protections,
        waiting: orders::hold_all(front_end).await?,
        unreadable: Unreadable::find(front_end).await?,
        ..Record::default()
    };
    note_replaced_vms(&mut record, front_end).await?;
    let last = counters::read(front_end.settings, paths).await?.remove(VMS);
    let mut directories = traces::directories(paths);
    let without_host = format!("state IN {}", State::sql_list(State::awaits_deployment));
    let waiting = front_end.ids(VMS, &without_host).await?;
    directories.retain(|id, _| Some(*id) > last || waiting.contains(id));
    record.sightings.extend(
        directories
            .values()
            .filter_map(|directory| traces::last_deployment(directory)),
    );
    record.sightings = record.sightings.into_iter().map(Guest::unobserved).collect();

    let hosts = front_end.hosts().await?;
    let offline = hosts.iter().filter(|(_, host)| !host.is_awaited());
    record.offline_in_backup = offline.map(|(name, _)| name.clone()).collect();
    tracing::info!(
        "recovery: looking for guests on {}",
        format::count(hosts.len(), "host", "hosts")
    );
    let places = hosts
        .into_keys()
        .map(Whereabouts::Host)
        .chain(traces::datastores_aside(paths))
        .chain([Whereabouts::FrontEnd])
        .collect();
    let mut evidence = ask(&mut record, places, &[], START_TIMEOUTS, front_end)
        .await?
        .evidence;
    for id in directories.into_keys() {
        evidence.include(VMS, id);
    }
    conclude(&mut record, front_end).await?;
    for (place, remarks) in &record.remarks {
        for remark in remarks {
            tracing::warn!("recovery: {place}: {remark}");
        }
    }
    if !record.differences.is_empty() || !record.silent.is_empty() {
        tracing::warn!(
            "recovery: {} from the database, and {} not answered: run `onepod recover`",
            format::count(record.differences.len(), "guest differs", "guests differ"),
            format::count(record.silent.len(), "host has", "hosts have")
        );
    }
    if !record.unreadable.is_empty() {
        let objects = format::list(&record.unreadable.names());
        tracing::warn!("recovery: the database has damaged XML for {objects}: see `onepod status`");
    }
    if !record.waiting.is_empty() {
        tracing::warn!(
            "recovery: {} from before the backup on hold: run `onepod recover`",
            format::count(record.waiting.len(), "order", "orders")
        );
    }
    Ok(evidence)
}

/// The replaced database tells of guests on silent hosts, and of changes of devices that leave no trace on a host.
async fn note_replaced_vms(record: &mut Record, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let mut replaced = Vec::new();
    for (id, body) in traces::replaced_vms(front_end.paths) {
        match Vm::parse(&body) {
            Ok(vm) if vm.is_dummy => {}
            Ok(vm) => replaced.push(vm),
            Err(error) => {
                let remarks = record
                    .remarks
                    .entry("the replaced database".to_owned())
                    .or_default();
                remarks.insert(format!("VM {id} cannot be read: {error}"));
            }
        }
    }
    let restored = front_end
        .vms(&replaced.iter().map(|vm| vm.guest.id).collect())
        .await?;
    for vm in replaced {
        if restored.get(&vm.guest.id).is_some_and(|own| vm.supersedes(own)) {
            record.superseded.insert(vm.guest.id);
        }
        if vm.guest.place.host().is_some() {
            record.sightings.push(vm.guest);
        }
    }
    Ok(())
}

/// A later examination, which asks only the places with open questions.
pub(crate) async fn repeat(
    record: &mut Record,
    wanted: &[i32],
    front_end: FrontEnd<'_>,
) -> Result<Findings, BoxError> {
    let unconfirmed = record.unconfirmed.clone();
    let first = repeat_once(record, wanted, front_end).await?;
    if record.unconfirmed.is_subset(&unconfirmed) {
        return Ok(first);
    }
    // A new host has cast doubt on confirmed guests, which were not read.
    let second = repeat_once(record, wanted, front_end).await?;
    Ok(Findings {
        evidence: first.evidence,
        ..second
    })
}

async fn repeat_once(
    record: &mut Record,
    wanted: &[i32],
    front_end: FrontEnd<'_>,
) -> Result<Findings, BoxError> {
    let mut places: BTreeSet<Whereabouts> = front_end
        .vms(&record.unconfirmed)
        .await?
        .into_values()
        .map(|vm| vm.guest.place)
        .collect();
    // No sighting of a dismissed guest was kept.
    let asks_all = wanted.iter().any(|id| record.difference(*id).is_err());
    if asks_all || !record.differences.is_empty() || !record.unverified.is_empty() {
        places.insert(Whereabouts::FrontEnd);
    }
    for (name, host) in record.qualify(front_end.hosts().await?) {
        if host.service == Service::SwitchedOff {
            places.remove(&Whereabouts::Host(name));
        } else if asks_all || !record.examined.contains(&name) {
            places.insert(Whereabouts::Host(name));
        }
    }
    let findings = ask(record, places, wanted, TIMEOUTS, front_end).await?;
    conclude(record, front_end).await?;
    Ok(findings)
}

/// Asks these places, and those in which the record has a guest.
async fn ask(
    record: &mut Record,
    mut places: BTreeSet<Whereabouts>,
    wanted: &[i32],
    timeouts: Timeouts,
    front_end: FrontEnd<'_>,
) -> Result<Findings, BoxError> {
    places.extend(record.sightings.iter().map(|guest| guest.place.clone()));
    places.extend(
        record
            .unreadable
            .host_names(front_end)
            .await?
            .into_iter()
            .map(Whereabouts::Host),
    );
    places.remove(&Whereabouts::Nowhere);
    if places.is_empty() {
        record.silent.clear();
        return Ok(Findings::default());
    }
    let start = Instant::now();
    let skipped = &front_end.ids(VMS, LIVE_VMS).await? - &record.unconfirmed;
    // Listing a large pool takes long, and the volumes of a locked guest do not change.
    let is_pool_wanted = |pool: &str| !wanted.is_empty() || !record.pools.contains(pool);
    let (answers, listings) = scan::all(
        Question {
            places,
            wanted,
            skipped,
            timeouts,
        },
        is_pool_wanted,
        front_end,
    )
    .await?;
    let own_files = answers
        .get(&Whereabouts::FrontEnd)
        .and_then(|answer| answer.as_ref().ok());
    let pools: Vec<_> = listings.values().flatten().collect();
    images::raise_sizes(own_files.map_or(&[], |answer| &answer.images), &pools, front_end).await?;
    if let Some(answer) = own_files {
        record.written_images = images::written(&answer.images, front_end).await?;
        let open = answer.images.iter().filter(|file| file.is_open);
        record.open_images = open.filter_map(|file| file.id.try_into().ok()).collect();
    }
    let strays = stray_guests(record, &answers, front_end).await?;
    let findings = note_answers(record, answers, &front_end.hosts().await?);
    if !listings.is_empty() || !record.volumes.is_empty() {
        let vms = front_end.vms(&record.unconfirmed).await?;
        note_volumes(record, listings, &vms);
        let time_left = timeouts.pools.saturating_sub(start.elapsed());
        note_watchers(record, &vms, time_left, front_end).await?;
    }
    for guest in strays {
        record.reopen(guest);
    }
    Ok(findings)
}

/// The confirmed guests that are on a host which answers for the first time, although the database has them elsewhere. Each comes
/// twice: in the place that the database says, and on that host.
async fn stray_guests(
    record: &Record,
    answers: &Answers,
    front_end: FrontEnd<'_>,
) -> Result<Vec<Guest>, BoxError> {
    let mut strays = Vec::new();
    for (place, answer) in answers {
        let is_new = place.host().is_some_and(|host| !record.examined.contains(host));
        let Some(answer) = answer.as_ref().ok().filter(|_| is_new) else {
            continue;
        };
        let ids = &answer.skipped.iter().copied().collect() - &record.dismissed;
        if ids.is_empty() {
            continue;
        }
        for Vm { guest, .. } in front_end.vms(&ids).await?.into_values() {
            if guest.place != *place {
                strays.push(Guest {
                    place: place.clone(),
                    ..guest.clone()
                });
                strays.push(guest);
            }
        }
    }
    Ok(strays)
}

/// Asks Ceph about the volumes of the guests whose domain no host has reported, except for those whose host has never answered.
async fn note_watchers(
    record: &mut Record,
    vms: &BTreeMap<i32, Vm>,
    timeout: Duration,
    front_end: FrontEnd<'_>,
) -> Result<(), BoxError> {
    let domains = record.sightings.iter().filter(|guest| guest.domain.is_some());
    let running: BTreeSet<i32> = domains.map(|guest| guest.id).collect();
    let sighted: BTreeSet<i32> = record.sightings.iter().map(|guest| guest.id).collect();
    let mut names = BTreeSet::new();
    for (id, volumes) in &record.volumes {
        let host = vms.get(id).and_then(|vm| vm.guest.place.host());
        let is_awaited = host.is_some_and(|host| !record.examined.contains(host)) && !sighted.contains(id);
        let is_open = vms.contains_key(id) || sighted.contains(id);
        if is_open && !running.contains(id) && !is_awaited {
            names.extend(volumes.keys().map(String::as_str));
        }
    }
    let answer = scan::watchers(&names, &Shell::new(front_end.tools, timeout), front_end).await?;
    record.watched = answer.watched;
    for pool in &record.pools {
        match answer.errors.get(pool) {
            Some(error) => {
                let remark = format!("the watchers of its volumes cannot be listed: {error}");
                record.remarks.insert(place_of_pool(pool), [remark].into());
            }
            None => _ = record.remarks.remove(&place_of_pool(pool)),
        }
    }
    Ok(())
}

fn place_of_pool(pool: &str) -> String {
    format!("Ceph's pool {pool}")
}

fn note_answers(record: &mut Record, answers: Answers, hosts: &BTreeMap<String, Host>) -> Findings {
    let mut findings = Findings::default();
    record.silent.clear();
    record.sightings.retain(|guest| match answers.get(&guest.place) {
        Some(Ok(answer)) => answer.leaves_open(guest),
        _ => true,
    });
    for (place, answer) in answers {
        let mut remarks = BTreeSet::new();
        let error = answer.map_or_else(
            |error| Some(error.to_string()),
            |mut answer| {
                record.sightings.extend(answer.guests);
                remarks.extend(answer.remarks.into_iter().take(MAX_REMARKS_OF_PLACE));
                findings.evidence.add(&answer.highest_ids);
                let unread = answer.unread.pop_first();
                if unread.is_none() {
                    findings.documents.insert(place.clone(), answer.documents);
                }
                unread.map(|(datastore, error)| format!("datastore {datastore}: {error}"))
            },
        );
        let is_awaited =
            |name: &&str| !record.examined.contains(*name) && hosts.get(*name).is_none_or(Host::is_awaited);
        match (error, place.host().filter(is_awaited)) {
            (None, _) => record.examined.extend(place.host().map(str::to_owned)),
            (Some(error), Some(name)) => _ = record.silent.insert(name.to_owned(), error),
            (Some(error), None) => _ = remarks.insert(format!("the last examination has failed: {error}")),
        }
        record.remarks.insert(place.to_string(), remarks);
    }
    findings
}

/// A volume belongs to the guest whose id is in its name, and to each guest that names it.
fn note_volumes(record: &mut Record, listings: Listings, vms: &BTreeMap<i32, Vm>) {
    for (pool, listing) in listings {
        let place = place_of_pool(&pool);
        for own in record.volumes.values_mut() {
            own.retain(|name, _| volumes::pool(name) != pool);
        }
        match listing {
            Ok(listing) => {
                let guests = record.sightings.iter().chain(vms.values().map(|vm| &vm.guest));
                let named = guests.flat_map(|guest| guest.disks.iter().map(|name| (guest.id, name)));
                let owned = listing
                    .keys()
                    .filter_map(|name| Some((volumes::split(name)?.1, name)));
                for (id, name) in named.chain(owned) {
                    if let Some(state) = listing.get(name) {
                        record
                            .volumes
                            .entry(id)
                            .or_default()
                            .insert(name.clone(), state.clone());
                    }
                }
                record.remarks.remove(&place);
                record.pools.insert(pool);
            }
            Err(error) => {
                record
                    .remarks
                    .insert(place, [format!("it cannot be listed: {error}")].into());
                record.pools.remove(&pool);
            }
        }
    }
}

/// Compares the sightings with the present database, protects what differs, and stores the record.
pub(crate) async fn conclude(record: &mut Record, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let seen = among(
        record
            .sightings
            .iter()
            .map(|guest| &guest.id)
            .collect::<BTreeSet<_>>(),
    );
    let mut unconfirmed = front_end.vms(&record.unconfirmed).await?;
    let mut unread = record.unconfirmed.clone();
    unread.retain(|id| !unconfirmed.contains_key(id));
    let has_repairs = record.unreadable.refresh(&unread, front_end).await?;
    if has_repairs {
        unconfirmed.extend(front_end.vms(&unread).await?);
    }
    let hosts = record.qualify(front_end.hosts().await?);
    let shared = hosts.iter().filter(|(_, host)| host.is_shared);
    record.shared_hosts = shared.map(|(name, _)| name.clone()).collect();
    let images = if unconfirmed.is_empty() && record.sightings.is_empty() {
        PersistentImages::default()
    } else {
        PersistentImages::read(front_end).await?
    };
    let known = Known {
        hosts,
        images,
        unconfirmed,
        unreadable: &record.unreadable.of(VMS) & &record.unconfirmed,
        live: front_end.ids(VMS, &format!("{seen} AND {LIVE_VMS}")).await?,
        terminated: front_end
            .ids(VMS, &format!("{seen} AND NOT ({LIVE_VMS})"))
            .await?,
    };
    let confirmed_users = compare::update(record, &known);
    for vm in front_end.vms(&confirmed_users).await?.into_values() {
        record.reopen(vm.guest);
    }
    let freed: BTreeSet<i32> = known
        .unconfirmed
        .into_keys()
        .filter(|id| !record.unconfirmed.contains(id))
        .collect();
    if !freed.is_empty() {
        backups::start_new_chains(&freed, front_end).await?;
        orders::hold_overdue(&freed, front_end).await?;
    }
    if has_repairs || !freed.is_empty() || !record.waiting.is_empty() {
        orders::refresh(record, front_end).await?;
    }
    protect::apply(record, front_end).await
}
