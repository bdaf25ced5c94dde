//! On a slave: copies the shared tables from the master again.

use std::time::{Duration, Instant};

use one_xmlrpc::Client;
use onepod_os::elsewhere::RESTART_MASTER;
use onepod_os::error::{BoxError, fail};
use onepod_os::format;
use onepod_settings::federation::Link;
use onepod_settings::{MySql, auth};
use tokio::time::sleep;

use super::front_end::FrontEnd;
use crate::copy::{Copy, LogPosition, LostOwner};
use crate::{lag, logins, role};

/// How long `sync` waits until the zone has caught up.
const CATCH_UP_TIMEOUT: Duration = Duration::from_mins(2);

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Returns when the slave's shared tables are equal to the master's.
pub async fn sync(
    own: &Client,
    link: &Link,
    server: &MySql,
    front_end: &impl FrontEnd,
) -> Result<(), BoxError> {
    let source = role::ask_master(link, front_end.settings(), front_end.paths()).await?;
    copy_tables(&source.master, own, server, front_end).await?;
    let master = &source.master.client;
    lag::resume_replication(master).await?;
    expect_equal(master, &master.at(own.endpoint().clone())).await
}

/// oned reads its position only at its start, and remembers logins by the user's id. A copy that changes either is
/// made while no oned serves, so that the command can be killed at any point.
async fn copy_tables(
    master: &logins::Master,
    own: &Client,
    server: &MySql,
    front_end: &impl FrontEnd,
) -> Result<(), BoxError> {
    let position = if lag::can_continue(&master.client, own).await? {
        LogPosition::Keep
    } else {
        LogPosition::Reset
    };
    let begin = async || {
        auth::remember(&front_end.paths().one_auth(), std::slice::from_ref(&master.login))?;
        let mut copy = Copy::new(&master.client, server).await?;
        let lost = copy.replace(position, &|step| front_end.progress(step)).await?;
        Ok::<_, BoxError>((copy, lost))
    };
    if position == LogPosition::Keep {
        let (copy, lost) = begin().await?;
        if !lost.iter().any(LostOwner::has_successor) {
            return commit(copy, &lost, front_end).await;
        }
        copy.discard().await?;
        front_end.progress(
            "An id belongs to somebody else on the master, so the copy will be repeated while oned is stopped",
        );
    } else {
        front_end.progress("The master's log does not have this zone's position, so oned will be restarted");
    }
    front_end.wait_until_idle(own).await?;
    let hold = front_end.stop_oned().await?;
    let (copy, lost) = begin().await?;
    // The hold does not reach the oned of a standby that has taken over.
    if !front_end.is_oned_held().await? {
        let advice = "See `onepod status`, and repeat the command in the active front-end";
        return Err(format!("oned no longer waits for the copy, so the copy was discarded. {advice}").into());
    }
    commit(copy, &lost, front_end).await?;
    front_end.start_oned(hold).await
}

async fn commit(copy: Copy<'_>, lost: &[LostOwner], front_end: &impl FrontEnd) -> Result<(), BoxError> {
    copy.commit().await?;
    for owner in lost {
        front_end.warn(&owner.to_string());
    }
    Ok(())
}

/// Waits until the slave has caught up, and the checksums of its tables are the master's.
async fn expect_equal(master: &Client, own: &Client) -> Result<(), BoxError> {
    let deadline = Instant::now() + CATCH_UP_TIMEOUT;
    while Instant::now() < deadline {
        if matches!(lag::are_equal(master, own).await, Ok(true)) {
            return Ok(());
        }
        sleep(POLL_INTERVAL).await;
    }
    let problem = match lag::compare(master, own, true).await {
        Ok(found) => match found.differing {
            Some(tables) if tables.is_empty() => return Ok(()),
            Some(tables) => format!("{} differ from the master's", format::list(&tables)),
            None => format!("the zone lacks {} changes of the master", found.records),
        },
        Err(error) => error.to_string(),
    };
    fail(format!(
        "the tables are copied, but {problem}. Check that the master can reach this zone, and see `onepod status`. If \
         it can, run {RESTART_MASTER}"
    ))
}
