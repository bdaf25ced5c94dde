//! One examination: asks the places that matter, compares, and protects.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use onepod_database::counters;
use onepod_database::ids::{Evidence, VMS};
use onepod_database::rows::LIVE_VMS;
use onepod_os::error::BoxError;
use onepod_os::format;

use crate::compare::{self, Known};
use crate::front_end::among;
use crate::guest::{Place, Vm};
use crate::record::Record;
use crate::{FrontEnd, protect, scan, traces};

/// How long all hosts together may delay a start.
const START_TIMEOUT: Duration = Duration::from_secs(20);

/// For examinations beside a running oned.
pub(crate) const TIMEOUT: Duration = Duration::from_mins(2);

/// PENDING, HOLD and CLONING.
const WAITING_VMS: &str = "state IN (1, 2, 10)";

const MAX_REMARKS_OF_PLACE: usize = 20;

/// What the places have answered, beyond what is in the record.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    pub(crate) evidence: Evidence,
    /// The `vm.xml` of the wanted guests, for each place that has answered.
    pub(crate) documents: BTreeMap<Place, BTreeMap<(i32, i32), String>>,
}

/// The first examination of a database that was set back. Returns the ids in use. oned must not run.
pub async fn begin(front_end: FrontEnd<'_>) -> Result<Evidence, BoxError> {
    let paths = front_end.paths;
    let earlier = Record::load(front_end).await?.unwrap_or_default();
    let mut record = Record {
        since: Timestamp::now().as_second(),
        unconfirmed: front_end.ids(VMS, LIVE_VMS).await?,
        sightings: earlier.sightings,
        adopting: earlier.adopting,
        protections: earlier.protections,
        ..Record::default()
    };
    let replaced = traces::replaced_vms(paths)
        .into_values()
        .filter_map(|body| Vm::parse(&body).ok());
    record.sightings.extend(
        replaced
            .filter(|vm| !vm.is_dummy && vm.guest.place.host().is_some())
            .map(|vm| vm.guest),
    );
    let last = counters::read(front_end.settings, paths).await?.remove(VMS);
    let mut directories = traces::directories(paths);
    let waiting = front_end.ids(VMS, WAITING_VMS).await?;
    directories.retain(|id, _| Some(*id) > last || waiting.contains(id));
    record.sightings.extend(
        directories
            .values()
            .filter_map(|directory| traces::last_deployment(directory)),
    );

    let hosts = front_end.hosts().await?;
    tracing::info!(
        "recovery: looking for guests on {}",
        format::count(hosts.len(), "host", "hosts")
    );
    let places = hosts
        .into_keys()
        .map(Place::Host)
        .chain(traces::datastores_aside(paths))
        .chain([Place::FrontEnd])
        .collect();
    let mut evidence = ask(&mut record, places, &[], START_TIMEOUT, front_end)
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
    Ok(evidence)
}

/// A later examination, which asks only the places with open questions.
pub(crate) async fn repeat(
    record: &mut Record,
    wanted: &[i32],
    front_end: FrontEnd<'_>,
) -> Result<Findings, BoxError> {
    let mut places: BTreeSet<Place> = front_end
        .vms(&record.unconfirmed)
        .await?
        .into_values()
        .map(|vm| vm.guest.place)
        .collect();
    places.extend((!record.differences.is_empty()).then_some(Place::FrontEnd));
    for (name, host) in front_end.hosts().await? {
        if host.is_offline {
            places.remove(&Place::Host(name));
        } else if !record.examined.contains(&name) {
            places.insert(Place::Host(name));
        }
    }
    let findings = ask(record, places, wanted, TIMEOUT, front_end).await?;
    conclude(record, front_end).await?;
    Ok(findings)
}

/// Asks these places, and those in which the record has a guest.
async fn ask(
    record: &mut Record,
    mut places: BTreeSet<Place>,
    wanted: &[i32],
    timeout: Duration,
    front_end: FrontEnd<'_>,
) -> Result<Findings, BoxError> {
    places.extend(record.sightings.iter().map(|guest| guest.place.clone()));
    places.remove(&Place::Nowhere);
    let hosts = front_end.hosts().await?;
    let mut findings = Findings::default();
    record.silent.clear();
    scan::all(places, wanted, timeout, front_end, |place, answer| {
        match (answer, place.host()) {
            (Ok(answer), host) => {
                record.examined.extend(host.map(str::to_owned));
                record.sightings.retain(|guest| guest.place != place);
                record.sightings.extend(answer.guests);
                record.remarks.insert(
                    place.to_string(),
                    answer.remarks.into_iter().take(MAX_REMARKS_OF_PLACE).collect(),
                );
                findings.evidence.add(&answer.highest_ids);
                findings.documents.insert(place, answer.documents);
            }
            (Err(error), Some(name))
                if !record.examined.contains(name) && hosts.get(name).is_none_or(|host| !host.is_offline) =>
            {
                record.silent.insert(name.to_owned(), error.to_string());
            }
            (Err(error), _) => {
                record.remarks.insert(
                    place.to_string(),
                    [format!("the last examination has failed: {error}")].into(),
                );
            }
        }
    })
    .await?;
    Ok(findings)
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
    let known = Known {
        unconfirmed: front_end.vms(&record.unconfirmed).await?,
        live: front_end.ids(VMS, &format!("{seen} AND {LIVE_VMS}")).await?,
        terminated: front_end
            .ids(VMS, &format!("{seen} AND NOT ({LIVE_VMS})"))
            .await?,
    };
    compare::update(record, &known);
    protect::apply(record, front_end).await
}
