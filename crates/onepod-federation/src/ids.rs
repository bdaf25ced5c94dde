//! Keeps a zone from giving out an id that another zone knows.
//!
//! A restore rewinds the counters of one zone, while the other zones keep the ids. A master's new user would own
//! the virtual machines of a lost user in the slaves. A slave's new network would be open to the group to which
//! the master's VDCs have given a lost network. And a slave that changes a lost VDC would change another tenant's.
//!
//! Before oned starts, a zone therefore asks the others, and passes their ids to [`onepod_database::ids`].

use std::time::Duration;

use futures_util::future::join_all;
use one_xmlrpc::Client;
use onepod_database::counters::{self, Counters};
use onepod_database::federation::{self as local, KnownZone, SHARED_TABLES};
use onepod_database::ids::{self, Evidence};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::federation::Link;
use onepod_settings::{Settings, auth};
use tokio::time::timeout;

use crate::logins::{self, Current};
use crate::sql;

mod grants;
pub(crate) mod zone_counter;

pub(crate) use zone_counter::remember_zones;

/// How long a zone that is cut off delays the start of this zone.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

/// Whether a zone's id is one after a skip. No federation has linked that many zones.
pub(crate) fn follows_skip(zone_id: i32) -> bool {
    zone_id > ids::gap(ids::ZONES)
}

/// Raises the counters of the pools whose ids this zone gives out and other zones use. oned must not run.
pub(crate) async fn reserve(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    if let Some(link) = settings.zone_link() {
        let evidence = ask_master(link, settings, paths).await;
        return ids::reserve(&ids::own_pools(paths)?, evidence, settings, paths).await;
    }
    let own = counters::read(settings, paths).await?;
    let evidence = ask_slaves(&own, settings, paths).await?;
    ids::reserve(&SHARED_TABLES, evidence, settings, paths).await?;
    remember_zones(settings, paths).await
}

/// A master has no doubt only if its volume and every slave confirm its counters. A master that has gone back in
/// time may have forgotten whole zones, so the answers of the remaining zones prove nothing.
async fn ask_slaves(own: &Counters, settings: &Settings, paths: &Paths) -> Result<Evidence, BoxError> {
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
        evidence.include(ids::ZONES, last);
    }
    if remembered > stored {
        evidence.doubt = Some("this database is older than the volume, and may lack zones".to_owned());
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

/// The master has all rights that name a slave's objects. A slave often starts without its master, so that is no doubt.
async fn ask_master(link: &Link, settings: &Settings, paths: &Paths) -> Evidence {
    let granted = in_time(async {
        let master = logins::connect(link, &logins::one_key(settings, paths)?, settings, paths).await?;
        Ok(grants::highest_ids(&master.client, link.zone_id).await?)
    });
    let mut evidence = Evidence::default();
    // The comparison with the master reports an error.
    evidence.add(&granted.await.unwrap_or_default());
    evidence
}

async fn in_time(question: impl Future<Output = Result<Counters, BoxError>>) -> Result<Counters, BoxError> {
    let late = |_| format!("no answer within {} s", ANSWER_TIMEOUT.as_secs());
    timeout(ANSWER_TIMEOUT, question).await.map_err(late)?
}
