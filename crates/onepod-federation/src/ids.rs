//! Keeps a zone from giving out an id that another zone knows.
//!
//! A restore rewinds the counters of one zone, while the other zones keep the ids. A master's new user would own
//! the virtual machines of a lost user in the slaves. A slave's new network would be open to the group to which
//! the master's VDCs have given a lost network. And a slave that changes a lost VDC would change another tenant's.
//!
//! Before oned starts, a zone therefore raises its counters above the ids that the other zones know. A zone that
//! cannot learn all of those ids takes its counters from the clock. A fixed gap would not do, because a second
//! restore of the same backup would lead to the same ids again.

use std::time::{Duration, SystemTime};

use futures_util::future::join_all;
use one_xmlrpc::Client;
use onepod_database::counters::{self, Counters};
use onepod_database::federation::{self as local, KnownZone, SHARED_TABLES};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::federation::Link;
use onepod_settings::{Settings, auth};
use tokio::time::timeout;

use crate::logins::{self, Current};
use crate::pools::{LOCAL_POOLS, VMS};
use crate::sql;

mod grants;
pub(crate) mod zone_counter;

pub(crate) use zone_counter::remember_zones;

/// How long a zone that is cut off delays the start of this zone.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

/// 2026-01-01 in Unix time. The seconds since then fit into OpenNebula's ids until 2089.
const EPOCH: Duration = Duration::from_hours(490_896);

/// A higher id is a typing error or comes from a wrong clock. After `i32::MAX`, oned would begin at 0 again.
const MAX_RESERVED_ID: i32 = 2_000_000_000;

/// Where the content of the database has come from since the zone's last start.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Content<'a> {
    /// onepod has not replaced the database. An administrator may still have done so, for example from a snapshot.
    Kept,
    /// A backup or another copy, with the counters of the database that it has replaced.
    Restored(&'a Counters),
}

/// What a start has learned about the ids that are in use.
#[derive(Debug, Default)]
struct Evidence {
    known: Counters,
    /// Why more ids than the known ones may be in use.
    doubt: Option<String>,
}

impl Evidence {
    fn add(&mut self, found: &Counters) {
        for (pool, id) in found {
            counters::include(&mut self.known, pool, *id);
        }
    }

    /// The lowest safe counter of a pool.
    fn floor(&self, pool: &str, now: SystemTime) -> Option<i32> {
        let by_clock = self.doubt.as_ref().and_then(|_| by_clock(pool, now));
        let candidates = [self.known.get(pool).copied(), by_clock];
        candidates
            .into_iter()
            .flatten()
            .filter(|id| *id <= MAX_RESERVED_ID)
            .max()
    }
}

/// An id that rises with the time. Virtual machines count minutes instead of seconds, because their ids are part
/// of the names of network interfaces, which have at most 15 characters.
fn by_clock(pool: &str, now: SystemTime) -> Option<i32> {
    let seconds = now.duration_since(SystemTime::UNIX_EPOCH + EPOCH).ok()?.as_secs();
    i32::try_from(if pool == VMS { seconds / 60 } else { seconds }).ok()
}

/// Whether a zone's id is one after a skip to the clock. No federation has linked that many zones.
pub(crate) fn follows_skip(zone_id: i32) -> bool {
    zone_id > 100_000
}

/// Raises the counters of the pools whose ids this zone gives out and other zones use. oned must not run.
pub(crate) async fn reserve(
    content: Content<'_>,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BoxError> {
    let own = counters::read(settings, paths).await?;
    let (mut pools, mut evidence): (Vec<&'static str>, _) = match settings.zone_link() {
        Some(link) => (
            LOCAL_POOLS.iter().map(|pool| pool.table).collect(),
            ask_master(link, content, settings, paths).await,
        ),
        None => (
            SHARED_TABLES.to_vec(),
            ask_slaves(&own, content, settings, paths).await?,
        ),
    };
    if let Content::Restored(replaced) = content {
        evidence.add(replaced);
    }
    // The counter of zones comes last: until it is raised, a start that is repeated after a kill doubts again.
    pools.sort_by_key(|pool| *pool == zone_counter::POOL);
    let mut raised = Vec::new();
    for pool in pools {
        let floor = evidence.floor(pool, SystemTime::now());
        if let Some(last) = floor.filter(|floor| Some(floor) > own.get(pool)) {
            counters::set(pool, last, settings, paths).await?;
            raised.push(format!("{last} in {pool}"));
        }
    }
    if !raised.is_empty() {
        tracing::info!(
            "zone: new ids begin after {}, because other zones may know the lower ones: {}",
            raised.join(", "),
            evidence
                .doubt
                .as_deref()
                .unwrap_or("this database has had those ids before")
        );
    }
    if settings.zone_link().is_none() {
        remember_zones(settings, paths).await?;
    }
    Ok(())
}

/// A master has no doubt only if its volume and every slave confirm its counters. A master that has gone back in
/// time may have forgotten whole zones, so the answers of the remaining zones prove nothing.
async fn ask_slaves(
    own: &Counters,
    content: Content<'_>,
    settings: &Settings,
    paths: &Paths,
) -> Result<Evidence, BoxError> {
    let mut slaves = local::zones(settings, paths).await?;
    slaves.retain(|zone| Some(zone.id) != settings.zone_id());
    let answers = join_all(
        slaves
            .iter()
            .map(|slave| in_time(counters_of(slave, settings, paths))),
    )
    .await;
    let mut evidence = Evidence::default();
    for (KnownZone { name, .. }, answer) in slaves.iter().zip(answers) {
        match answer {
            Ok(found) if found.iter().all(|(pool, last)| Some(last) <= own.get(pool)) => {}
            Ok(found) => {
                evidence.add(&found);
                evidence.doubt = Some(format!("this database is older than that of the zone {name}"));
            }
            Err(error) => evidence.doubt = Some(format!("the zone {name} cannot be asked ({error})")),
        }
    }
    let stored = zone_counter::in_database(own);
    let remembered = zone_counter::on_volume(paths)?;
    if let Some(last) = stored.max(remembered) {
        counters::include(&mut evidence.known, zone_counter::POOL, last);
    }
    if remembered > stored {
        evidence.doubt = Some("this database is older than the volume, and may lack zones".to_owned());
    }
    if let Content::Restored(_) = content {
        evidence.doubt = Some("this master was restored".to_owned());
    }
    Ok(evidence)
}

async fn counters_of(slave: &KnownZone, settings: &Settings, paths: &Paths) -> Result<Counters, BoxError> {
    // The password on a standby's volume can be outdated, and a master that was set up by hand has published none.
    let published = Current::read(settings, paths).await?.oneadmin;
    let login = published
        .or(auth::read(&paths.one_auth())?)
        .ok_or("oneadmin's password is unknown")?;
    let client = Client::new(slave.address.parse()?, login.credentials()?);
    sql::shared_counters(&client).await
}

/// The master has all rights that name a slave's objects. A slave often starts without its master, and would get
/// long ids for all of its objects then, so only a restored slave doubts.
async fn ask_master(link: &Link, content: Content<'_>, settings: &Settings, paths: &Paths) -> Evidence {
    let granted = in_time(async {
        let master = logins::connect(link, &logins::one_key(settings, paths)?).await?;
        Ok(grants::highest_ids(&master.client, link.zone_id).await?)
    });
    let mut evidence = Evidence::default();
    match (granted.await, content) {
        (Ok(found), _) => evidence.add(&found),
        (Err(error), Content::Restored(_)) => {
            evidence.doubt = Some(format!(
                "this slave was restored, and the master cannot be asked ({error})"
            ));
        }
        // The comparison with the master reports the error.
        (Err(_), Content::Kept) => {}
    }
    evidence
}

async fn in_time(question: impl Future<Output = Result<Counters, BoxError>>) -> Result<Counters, BoxError> {
    let late = |_| format!("no answer within {} s", ANSWER_TIMEOUT.as_secs());
    timeout(ANSWER_TIMEOUT, question).await.map_err(late)?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clock_counts_only_in_doubt_and_never_hides_a_known_id() {
        let now = SystemTime::UNIX_EPOCH + EPOCH + Duration::from_mins(10);
        for (pool, known, has_doubt, expected) in [
            ("user_pool", None, false, None),
            ("user_pool", Some(7), false, Some(7)),
            ("user_pool", Some(7), true, Some(600)),
            ("user_pool", Some(900), true, Some(900)),
            ("user_pool", Some(i32::MAX), true, Some(600)),
            ("vm_pool", None, true, Some(10)),
        ] {
            let evidence = Evidence {
                known: known.map(|id| (pool.to_owned(), id)).into_iter().collect(),
                doubt: has_doubt.then(String::new),
            };
            assert_eq!(evidence.floor(pool, now), expected, "{pool} with {evidence:?}");
        }
    }
}
