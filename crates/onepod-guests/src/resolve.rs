//! The administrator's decisions that need no restart of oned.

use std::collections::BTreeMap;

use jiff::Timestamp;
use one_objects::vm::Recovery;
use one_xmlrpc::Argument::Int;
use one_xmlrpc::Client;
use onepod_os::error::{BoxError, fail};

use crate::examine::{self, conclude};
use crate::guest::Whereabouts;
use crate::host::Host;
use crate::record::Record;
use crate::step::Step;
use crate::{FrontEnd, history};

/// Stops reporting and protecting these guests.
pub async fn dismiss(ids: &[i32], front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let _lock = Record::lock(front_end.paths).await?;
    let mut record = Record::load(front_end).await?.unwrap_or_default();
    for id in ids.iter().filter(|id| !record.unverified.contains(id)) {
        record.difference(*id)?;
    }
    record.dismissed.extend(ids);
    conclude(&mut record, front_end).await
}

/// Terminates virtual machines whose guests are gone, in the database alone.
pub async fn remove(ids: &[i32], oned: &Client, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let _lock = Record::lock(front_end.paths).await?;
    let mut record = Record::load(front_end).await?.unwrap_or_default();
    for id in ids {
        record.difference(*id)?;
    }
    let gone = examine_gone(ids, &mut record, front_end).await?;
    if let Some(id) = ids.iter().find(|id| !gone.contains_key(id)) {
        return fail(format!(
            "the guest of VM {id} may still exist, so nothing was removed: see `onepod recover`"
        ));
    }
    terminate(ids, &mut record, oned, front_end).await
}

/// The same for all whose next step that is. Returns their ids.
pub async fn remove_all_gone(oned: &Client, front_end: FrontEnd<'_>) -> Result<Vec<i32>, BoxError> {
    let _lock = Record::lock(front_end.paths).await?;
    let Some(mut record) = Record::load(front_end).await? else {
        return Ok(Vec::new());
    };
    let listed = record
        .differences
        .iter()
        .filter(|difference| difference.is_gone());
    let listed: Vec<i32> = listed.map(|difference| difference.guest.id).collect();
    let mut gone = examine_gone(&listed, &mut record, front_end).await?;
    gone.retain(|_, step| *step == Step::Remove);
    let gone: Vec<i32> = gone.into_keys().collect();
    terminate(&gone, &mut record, oned, front_end).await?;
    Ok(gone)
}

/// The steps of the guests that are gone in a new examination, in which the places that could have their folders have answered. `ids` were
/// gone before it.
async fn examine_gone(
    ids: &[i32],
    record: &mut Record,
    front_end: FrontEnd<'_>,
) -> Result<BTreeMap<i32, Step>, BoxError> {
    let answered = examine::repeat(record, ids, front_end).await?.documents;
    let hosts = front_end.hosts().await?;
    let has_failed = |place: &Whereabouts| {
        let is_asked = match place.host() {
            Some(name) => hosts.get(name).is_some_and(Host::is_awaited),
            None => *place == Whereabouts::FrontEnd,
        };
        is_asked && !answered.contains_key(place)
    };
    let mut gone = BTreeMap::new();
    for difference in &record.differences {
        let step = Step::of(difference, record);
        let is_seen = !has_failed(&Whereabouts::FrontEnd) && !has_failed(&difference.expected);
        if is_seen && matches!(step, Step::Remove | Step::RemoveIfGone | Step::RemoveUnlessOn(_)) {
            gone.insert(difference.guest.id, step);
        }
    }
    Ok(gone)
}

async fn terminate(
    ids: &[i32],
    record: &mut Record,
    oned: &Client,
    front_end: FrontEnd<'_>,
) -> Result<(), BoxError> {
    record.removed.extend(ids);
    record.store(Vec::new(), front_end).await?;
    for id in ids {
        oned.execute("one.vm.unlock", &[Int(*id)]).await?;
        oned.vm_recover(*id, Recovery::DeleteDb).await?;
        let statements = history::close(*id, Timestamp::now().as_second(), front_end).await?;
        front_end.rows.commit(&statements).await?;
    }
    conclude(record, front_end).await
}
