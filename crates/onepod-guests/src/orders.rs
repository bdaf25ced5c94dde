//! Makes the orders from before the backup wait that would destroy something: they may have been carried out or withdrawn since.
//!
//! An order is put out of force in its own object, so that it waits in a standby and in a later backup too.

use std::collections::BTreeSet;

use onepod_database::ids::VMS;
use onepod_database::rows::LIVE_VMS;
use onepod_os::error::{BoxError, Explain as _, fail};

use crate::FrontEnd;
use crate::record::Record;

mod actions;
mod order;
mod retention;
mod services;

pub(crate) use actions::hold_overdue;
pub use order::Decision;
pub(crate) use order::Order;
use order::Subject;

/// Returns the names of all that wait. oned must not run.
pub(crate) async fn hold_all(front_end: FrontEnd<'_>) -> Result<Vec<String>, BoxError> {
    for pool in [
        actions::POOL,
        retention::OF_VMS.pool,
        retention::OF_JOBS.pool,
        services::POOL,
    ] {
        hold(pool, "TRUE", front_end).await?;
    }
    let mut record = Record::default();
    if would_purge(front_end).await? {
        record.waiting.push(Subject::Purge.to_string());
    }
    refresh(&mut record, front_end).await?;
    Ok(record.waiting)
}

/// Holds the orders in the objects of a pool that meet an SQL condition.
pub(crate) async fn hold(pool: &str, condition: &str, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    match pool {
        actions::POOL => actions::hold(condition, front_end).await,
        services::POOL => services::hold(condition, front_end).await,
        _ if pool == retention::OF_VMS.pool => retention::OF_VMS.hold(condition, front_end).await,
        _ if pool == retention::OF_JOBS.pool => retention::OF_JOBS.hold(condition, front_end).await,
        _ => Ok(()),
    }
}

/// Whether the database has something that the purge deletes, now or later.
async fn would_purge(front_end: FrontEnd<'_>) -> Result<bool, BoxError> {
    let Some(purge) = front_end.settings.purge() else {
        return Ok(false);
    };
    let terminated = front_end.ids(VMS, &format!("NOT ({LIVE_VMS}) LIMIT 1")).await?;
    let history = front_end
        .rows
        .select(["vid", "''"], "history", "seq > 0 LIMIT 1")
        .await?;
    Ok(!terminated.is_empty() || (purge.includes_history && !history.is_empty()))
}

/// Whether the scheduled purge must be left out. It would also remove the folders of guests that the database does not know.
pub async fn holds_purge(front_end: FrontEnd<'_>) -> Result<bool, BoxError> {
    let record = Record::load(front_end).await?.unwrap_or_default();
    Ok(record.waiting.contains(&Subject::Purge.to_string())
        || !record.differences.is_empty()
        || !record.silent.is_empty())
}

pub(crate) async fn waiting(record: &Record, front_end: FrontEnd<'_>) -> Result<Vec<Order>, BoxError> {
    let mut orders = actions::waiting(front_end).await?;
    orders.extend(retention::waiting(front_end).await?);
    orders.extend(services::waiting(front_end).await?);
    let purge = front_end
        .settings
        .purge()
        .filter(|_| record.waiting.contains(&Subject::Purge.to_string()));
    orders.extend(purge.map(|purge| {
        Subject::Purge.order(format!(
            "deletes the records of VMs {} days after their end",
            purge.after_days
        ))
    }));
    Ok(orders)
}

/// Owners can delete or renew their orders.
pub(crate) async fn refresh(record: &mut Record, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    retention::forget_replaced(front_end).await?;
    record.waiting = waiting(record, front_end)
        .await?
        .into_iter()
        .map(|order| order.name)
        .collect();
    Ok(())
}

/// Decides about the orders with these names, or without names about all. `done` gets the name of each.
pub async fn decide(
    names: Option<&[String]>,
    decision: Decision,
    front_end: FrontEnd<'_>,
    mut done: impl FnMut(&str),
) -> Result<(), BoxError> {
    let _lock = Record::lock(front_end.paths).await?;
    let stored = Record::load(front_end).await?;
    let mut record = stored.clone().unwrap_or_default();
    let chosen = choose(waiting(&record, front_end).await?, names, decision)?;
    let outcome = async {
        for Order { name, subject, .. } in chosen {
            let decided = match subject {
                Subject::Action(id) => actions::decide(id, decision, front_end).await,
                Subject::RetentionOfVm(id) => retention::OF_VMS.decide(id, decision, front_end).await,
                Subject::RetentionOfJob(id) => retention::OF_JOBS.decide(id, decision, front_end).await,
                Subject::Step(id) => services::decide_step(id, decision, front_end).await,
                Subject::Scaling(id) => services::decide_policies(id, decision, front_end).await,
                Subject::Purge => Ok(()),
            };
            decided.explain(|error| format!("{name} and the orders after it still wait: {error}"))?;
            record.waiting.retain(|other| *other != name);
            done(&name);
        }
        Ok(())
    }
    .await;
    if stored.is_some() {
        record.store(Vec::new(), front_end).await?;
    }
    outcome
}

fn choose(
    mut orders: Vec<Order>,
    names: Option<&[String]>,
    decision: Decision,
) -> Result<Vec<Order>, BoxError> {
    if let Some(names) = names {
        let mut unknown = BTreeSet::from_iter(names);
        orders.retain(|order| unknown.remove(&order.name));
        if let Some(name) = unknown.first() {
            return fail(format!(
                "no order named {name:?} waits, so nothing was changed: `onepod recover` lists the names"
            ));
        }
    }
    if decision == Decision::Discard
        && orders.pop_if(|order| order.subject == Subject::Purge).is_some()
        && names.is_some()
    {
        return fail(
            "the purge is a setting, so nothing was discarded: turn it off as docs/housekeeping.md says, or release it",
        );
    }
    Ok(orders)
}
