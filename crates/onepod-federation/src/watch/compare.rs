//! Compares the slaves with their master periodically, and resumes a replication that has stalled.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use one_xmlrpc::Client;
use onepod_database::rollback_guard;
use onepod_os::elsewhere::LINK;
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::files;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::Settings;
use onepod_settings::federation::{Link, Role};
use onepod_status::zones::ZoneView;
use tokio::time::sleep_until;

use super::pod::{Pod, SOURCE, log_in};
use crate::error::is_unreachable;
use crate::lag::{self, Tracker};
use crate::link_token::Tokens;
use crate::logins::{self, Master};
use crate::registry::{self, Zone};
use crate::role;
use crate::running::RunningRole;

/// The time between two comparisons of a slave with its master: 16 s.
const COMPARISON_INTERVAL: Duration = BEAT.saturating_mul(4);

/// Reports the state of each slave on the master, and a slave's own state on the slave.
pub async fn compare(pod: Arc<impl Pod>) {
    if pod.initial_settings().zone_role().is_none() || !pod.is_ready().await {
        return;
    }
    let mut comparer = Comparer::default();
    let mut views = Vec::new();
    loop {
        views = Box::pin(comparer.compare(&*pod)).await.unwrap_or_else(|error| {
            // The probe of oned reports an oned that does not answer.
            if !is_unreachable(&error) {
                pod.board().error(SOURCE, &error.to_string());
            }
            let unknown = |old: &ZoneView| ZoneView::unknown(&old.name, error.to_string());
            views.iter().map(unknown).collect()
        });
        report(&*pod, &views);
        sleep_until(wakeups::next(COMPARISON_INTERVAL)).await;
    }
}

#[derive(Default)]
struct Comparer {
    session: Session,
    trackers: BTreeMap<i32, Tracker>,
    /// The zones of the last round.
    zones: Option<Vec<ListedZone>>,
}

/// What FireEdge reads of a zone.
#[derive(Clone, PartialEq, Eq)]
struct ListedZone {
    id: i32,
    name: String,
    address: String,
}

impl Comparer {
    async fn compare(&mut self, pod: &impl Pod) -> Result<Vec<ZoneView>, BoxError> {
        let settings = pod.current_settings();
        let own = log_in(pod)?;
        let own_id = pod.initial_settings().zone_id().unwrap_or_default();
        if let Some(Role::Master { name, address }) = settings.zone_role() {
            registry::describe_master(&own, own_id, name, address).await?;
        }
        let mut zones = registry::zones(&own).await?;
        let listed: Vec<_> = zones
            .iter()
            .map(|zone| ListedZone {
                id: zone.id,
                name: zone.name.clone(),
                address: zone.address.clone(),
            })
            .collect();
        if self
            .zones
            .replace(listed.clone())
            .is_some_and(|before| before != listed)
        {
            tracing::info!(
                "{SOURCE}: the zones have changed: restarting fireedge, which reads them only once"
            );
            pod.restart_fireedge();
            rollback_guard::update(&settings, pod.paths()).await;
        }
        if let Some(link) = settings.zone_link() {
            let view = self.compare_with_master(&own, link, &zones, &settings, pod).await;
            return Ok(vec![view]);
        }
        zones.retain(|zone| zone.id != own_id);
        // The status names a token that stays, as while the master is quiesced.
        match Tokens::read(&settings, pod.paths())
            .await?
            .revoke_old(&own, &zones)
            .await
        {
            Ok(true) => {
                tracing::info!("{SOURCE}: all zones have the links' new token, so the old one is revoked");
            }
            Ok(false) => {}
            Err(error) => tracing::debug!("{SOURCE}: cannot revoke the links' old token: {error}"),
        }
        self.compare_slaves(&own, zones, pod).await
    }

    async fn compare_with_master(
        &mut self,
        own: &Client,
        link: &Link,
        zones: &[Zone],
        settings: &Settings,
        pod: &impl Pod,
    ) -> ZoneView {
        let own_id = pod.initial_settings().zone_id().unwrap_or_default();
        let tracker = self.trackers.entry(own_id).or_default();
        let comparison = async {
            role::expect_following(settings, pod.paths()).await?;
            let master = self.session.master(link, settings, pod).await;
            let master = master.explain(|error| explain_master(error, link, zones))?;
            let zone = registry::linked_zone(&master.client, link).await?;
            let tokens = Tokens::read(settings, pod.paths()).await?;
            if let Err(error) = tokens.confirm(&master.client, &zone).await {
                tracing::debug!("{SOURCE}: cannot confirm the links' new token: {error}");
            }
            if logins::admit_master(&master, settings, pod.paths()).await? {
                tracing::info!("{SOURCE}: oneadmin's password has changed on the master");
            }
            if RunningRole::read(own).await?.master != link.master.to_string() {
                return fail("oned has the master's old address until no operation keeps it from restarting");
            }
            lag::compare(&master.client, own, tracker.wants_checksums()).await
        };
        let comparison = comparison.await;
        tracker.update(&link.zone_name, &comparison)
    }

    async fn compare_slaves(
        &mut self,
        own: &Client,
        mut zones: Vec<Zone>,
        pod: &impl Pod,
    ) -> Result<Vec<ZoneView>, BoxError> {
        replicate_by_xmlrpc(own, &zones, pod).await?;
        self.trackers = zones
            .iter()
            .map(|zone| (zone.id, self.trackers.remove(&zone.id).unwrap_or_default()))
            .collect();
        zones.sort_by_key(|zone| zone.id);
        let slaves = zones.iter().zip(self.trackers.values_mut());
        let views = join_all(slaves.map(|(zone, tracker)| compare_slave(own, zone, tracker))).await;
        if self.trackers.values().any(Tracker::wants_resumption) {
            resume(own, pod).await?;
        }
        Ok(views)
    }
}

/// `zones` is the slave's copy of the list, into which the master replicates its new address.
fn explain_master(error: &BoxError, link: &Link, zones: &[Zone]) -> String {
    let address = link.master.to_string();
    if zones.iter().any(|zone| zone.address == address) {
        return error.to_string();
    }
    format!(
        "the master has changed its address. Run {LINK} \
         again, and apply the Secret: {error}"
    )
}

/// Makes the master's oned use the linked address of each slave. oned reads the addresses only at its start.
async fn replicate_by_xmlrpc(master: &Client, slaves: &[Zone], pod: &impl Pod) -> Result<(), BoxError> {
    let adopted: Vec<&Zone> = slaves
        .iter()
        .filter(|zone| zone.has_leftover_grpc_address())
        .collect();
    if adopted.is_empty() || !pod.is_idle(master).await? {
        return Ok(());
    }
    for zone in adopted {
        registry::remove_grpc_address(master, zone).await?;
        tracing::info!(
            "{SOURCE}: restarting oned, which has called {} by gRPC instead of at {}",
            zone.name,
            zone.address
        );
    }
    pod.restart_oned().await?;
    pod.is_ready().await;
    Ok(())
}

/// Makes the master's oned send its log to the slaves that have stalled.
async fn resume(master: &Client, pod: &impl Pod) -> Result<(), BoxError> {
    let log = files::read(&pod.paths().log().join("oned.log"))?.unwrap_or_default();
    if lag::has_given_up(&String::from_utf8_lossy(&log)) && pod.is_idle(master).await? {
        tracing::info!("{SOURCE}: restarting oned, which has purged the next record for a slave");
        pod.restart_oned().await?;
        pod.is_ready().await;
    }
    Ok(lag::resume_replication(master).await?)
}

async fn compare_slave(master: &Client, zone: &Zone, tracker: &mut Tracker) -> ZoneView {
    let comparison = match zone.address.parse() {
        Ok(endpoint) => lag::compare(master, &master.at(endpoint), tracker.wants_checksums()).await,
        Err(error) => Err(error).explain(|error| format!("{} is not a valid address: {error}", zone.address)),
    };
    tracker.update(&zone.name, &comparison)
}

fn report(pod: &impl Pod, views: &[ZoneView]) {
    let before = pod.board().replace_zones(views.to_vec());
    for view in views {
        let old = before
            .iter()
            .find(|old| old.name == view.name)
            .map_or("", |old| &old.reason);
        match &*view.reason {
            reason if reason == old => {}
            "" => tracing::info!("{SOURCE}: {} follows its master", view.name),
            reason => tracing::warn!("{SOURCE}: {}: {reason}", view.name),
        }
    }
}

/// A slave's login to its master. It is kept, because the master's oned logs the calls of each new login.
#[derive(Default)]
struct Session(Option<Master>);

impl Session {
    async fn master(&mut self, link: &Link, settings: &Settings, pod: &impl Pod) -> Result<Master, BoxError> {
        let master = match self.0.take() {
            Some(kept)
                if *kept.client.endpoint() == link.master && kept.client.raft_status().await.is_ok() =>
            {
                kept
            }
            _ => {
                logins::connect(
                    link,
                    &logins::one_key(settings, pod.paths())?,
                    settings,
                    pod.paths(),
                )
                .await?
            }
        };
        Ok(self.0.insert(master).clone())
    }
}
