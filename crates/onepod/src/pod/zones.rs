//! The background tasks of a zone in a federation.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use one_xmlrpc::{Client, Endpoint};
use onepod_cloud::operations;
use onepod_database::mysql::MySqlError;
use onepod_database::{QueryError, rollback_guard};
use onepod_federation::lag::{self, Tracker};
use onepod_federation::logins::{self, Current, Master};
use onepod_federation::registry::{self, Zone};
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::files;
use onepod_os::wakeups::{self, BEAT};
use onepod_prepare::zone;
use onepod_settings::Settings;
use onepod_settings::auth::{self, Login};
use onepod_settings::federation::{GRPC_BRIDGE, Link, Role};
use onepod_status::zones::ZoneView;
use tokio::time::sleep_until;

use super::context::Context;

const SOURCE: &str = "zone";

/// The time between two comparisons of a slave with its master: 16 s.
const COMPARISON_INTERVAL: Duration = BEAT.saturating_mul(4);

/// Reports the state of each slave on the master, and a slave's own state on the slave.
pub(super) async fn compare(cx: Arc<Context>) {
    if cx.settings.zone_role().is_none() || !cx.is_ready().await {
        return;
    }
    let mut comparer = Comparer::default();
    let mut views = Vec::new();
    loop {
        views = Box::pin(comparer.compare(&cx)).await.unwrap_or_else(|error| {
            // The probe of oned reports an oned that does not answer.
            if !onepod_federation::is_unreachable(&error) {
                cx.board.error(SOURCE, &error.to_string());
            }
            let unknown = |old: &ZoneView| ZoneView::unknown(&old.name, error.to_string());
            views.iter().map(unknown).collect()
        });
        report(&cx, &views);
        sleep_until(wakeups::next(COMPARISON_INTERVAL)).await;
    }
}

#[derive(Default)]
struct Comparer {
    session: Session,
    trackers: BTreeMap<i32, Tracker>,
    /// The zones of the last round.
    zones: Option<Vec<(i32, String, String)>>,
}

impl Comparer {
    async fn compare(&mut self, cx: &Context) -> Result<Vec<ZoneView>, BoxError> {
        let settings = cx.credentials.current_settings();
        let own = log_in(cx)?;
        let own_id = cx.settings.zone_id().unwrap_or_default();
        if let Some(Role::Master { name, address }) = settings.zone_role() {
            registry::describe_master(&own, own_id, name, address).await?;
        }
        let mut zones = registry::zones(&own).await?;
        let listed: Vec<_> = zones
            .iter()
            .map(|zone| (zone.id, zone.name.clone(), zone.address.clone()))
            .collect();
        if self
            .zones
            .replace(listed.clone())
            .is_some_and(|before| before != listed)
        {
            tracing::info!(
                "{SOURCE}: the zones have changed: restarting fireedge, which reads them only once"
            );
            cx.credentials.restart(["fireedge"]);
            rollback_guard::update(&settings, &cx.paths).await;
        }
        if let Some(link) = settings.zone_link() {
            let tracker = self.trackers.entry(own_id).or_default();
            let comparison = async {
                zone::expect_following(&settings, &cx.paths).await?;
                let master = self.session.master(link, &settings, cx).await;
                let master = master.explain(|error| explain_master(error, link, &zones))?;
                registry::linked_zone(&master.client, link).await?;
                if logins::admit_master(&master, &settings, &cx.paths).await? {
                    tracing::info!("{SOURCE}: oneadmin's password has changed on the master");
                }
                if registry::running_role(&own).await?.1 != link.master.to_string() {
                    return fail(
                        "oned has the master's old address until no operation keeps it from restarting",
                    );
                }
                lag::compare(&master.client, &own, tracker.wants_checksums()).await
            };
            let comparison = comparison.await;
            return Ok(vec![tracker.update(&link.zone_name, &comparison)]);
        }
        zones.retain(|zone| zone.id != own_id);
        replicate_by_xmlrpc(&own, &zones, cx).await?;
        self.trackers = zones
            .iter()
            .map(|zone| (zone.id, self.trackers.remove(&zone.id).unwrap_or_default()))
            .collect();
        zones.sort_by_key(|zone| zone.id);
        let slaves = zones.iter().zip(self.trackers.values_mut());
        let views = join_all(slaves.map(|(zone, tracker)| compare_slave(&own, zone, tracker))).await;
        if self.trackers.values().any(Tracker::wants_resumption) {
            resume(&own, cx).await?;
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
        "the master has changed its address. Run `onepod zone link` on it again, and apply the Secret: {error}"
    )
}

/// Makes the master's oned use the linked address of each slave. oned reads the addresses only at its start.
async fn replicate_by_xmlrpc(master: &Client, slaves: &[Zone], cx: &Context) -> Result<(), BoxError> {
    let adopted: Vec<&Zone> = slaves
        .iter()
        .filter(|zone| zone.has_leftover_grpc_address())
        .collect();
    if adopted.is_empty() || !operations::all(master).await?.is_empty() {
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
    cx.handle.restart("oned").await?;
    cx.is_ready().await;
    Ok(())
}

/// Makes the master's oned send its log to the slaves that have stalled.
async fn resume(master: &Client, cx: &Context) -> Result<(), BoxError> {
    let log = files::read(&cx.paths.log().join("oned.log"))?.unwrap_or_default();
    if lag::has_given_up(&String::from_utf8_lossy(&log)) && operations::all(master).await?.is_empty() {
        tracing::info!("{SOURCE}: restarting oned, which has purged the next record for a slave");
        cx.handle.restart("oned").await?;
        cx.is_ready().await;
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

fn report(cx: &Context, views: &[ZoneView]) {
    let before = cx.board.replace_zones(views.to_vec());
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

/// On a slave: passes oned's gRPC calls on to the master.
pub(super) async fn bridge_grpc(cx: Arc<Context>) {
    while cx.settings.zone_link().is_some() {
        let Err(error) = onepod_federation::grpc::serve(&cx.paths).await;
        let problem =
            format!("cannot listen on {GRPC_BRIDGE}, so oned cannot call the master by gRPC: {error}");
        tracing::error!("{SOURCE}: {problem}");
        cx.board.error(SOURCE, &problem);
        sleep_until(wakeups::next(COMPARISON_INTERVAL)).await;
    }
}

/// On a slave: adopts the passwords that the master has set, as soon as they are in the slave's database, and the
/// master's address from a changed link.
pub(super) async fn follow_logins(cx: Arc<Context>) {
    let Some(link) = cx.settings.zone_link() else {
        return;
    };
    let of_oned = auth::read(&cx.paths.one_auth()).ok().flatten();
    let mut follower = Follower {
        applied: None,
        of_oned,
        master: link.master.clone(),
    };
    if !cx.is_ready().await {
        return;
    }
    let mut reported = None;
    loop {
        match Box::pin(follower.follow(&cx)).await {
            Ok(()) => reported = None,
            Err(error) if is_outage(&error) => tracing::debug!("{SOURCE}: {error}"),
            Err(error) => {
                let problem = format!("cannot adopt the master's passwords and address: {error}");
                if reported.as_ref() != Some(&problem) {
                    tracing::warn!("{SOURCE}: {problem}");
                    cx.board.error(SOURCE, &problem);
                    reported = Some(problem);
                }
            }
        }
        sleep_until(wakeups::next(BEAT)).await;
    }
}

/// The lease reports a database that is away. The probe and the comparison report an oned that does not answer.
fn is_outage(error: &BoxError) -> bool {
    use MySqlError::{ConnectionRefused, HostUnknown, TimedOut};
    match error.downcast_ref() {
        Some(QueryError::Server { cause, .. }) => {
            matches!(cause, ConnectionRefused | HostUnknown(_) | TimedOut(_))
        }
        _ => onepod_federation::is_unreachable(error),
    }
}

struct Follower {
    /// The passwords with which the credentials were last reconciled.
    applied: Option<Current>,
    /// The login that oned has read at its start.
    of_oned: Option<Login>,
    /// The master's address that oned has read at its start.
    master: Endpoint,
}

impl Follower {
    async fn follow(&mut self, cx: &Context) -> Result<(), BoxError> {
        let settings = cx.credentials.current_settings();
        let current = Current::read(&settings, &cx.paths).await?;
        if self.applied.as_ref().is_some_and(|applied| *applied != current) {
            cx.credentials.run().await?;
        }
        let valid = &self.applied.insert(current).oneadmin;
        // oned logs in to the master with the password of its own start, for example to create an LDAP user.
        let in_file = auth::read(&cx.paths.one_auth())?;
        let link = settings.zone_link().ok_or("the link is gone")?;
        if link.master != self.master {
            // The link of another federation must not redirect oned.
            logins::connect(link, &logins::one_key(&settings, &cx.paths)?).await?;
        }
        let is_outdated = in_file != self.of_oned && in_file == *valid || link.master != self.master;
        if is_outdated && operations::all(&log_in(cx)?).await?.is_empty() {
            zone::expect_following(&settings, &cx.paths).await?;
            onepod_render::render(&settings, &cx.paths)?;
            tracing::info!(
                "{SOURCE}: restarting oned, which needs the master's new address or oneadmin's new password"
            );
            cx.handle.restart("oned").await?;
            (self.of_oned, self.master) = (in_file, link.master.clone());
        }
        Ok(())
    }
}

/// A slave's login to its master. It is kept, because the master's oned logs the calls of each new login.
#[derive(Default)]
struct Session(Option<Master>);

impl Session {
    async fn master(&mut self, link: &Link, settings: &Settings, cx: &Context) -> Result<Master, BoxError> {
        let master = match self.0.take() {
            Some(kept)
                if *kept.client.endpoint() == link.master && kept.client.raft_status().await.is_ok() =>
            {
                kept
            }
            _ => logins::connect(link, &logins::one_key(settings, &cx.paths)?).await?,
        };
        Ok(self.0.insert(master).clone())
    }
}

fn log_in(cx: &Context) -> Result<Client, BoxError> {
    let login = auth::read(&cx.paths.one_auth())?.ok_or("oneadmin's password is unknown")?;
    Ok(Client::new(cx.oned.clone(), login.credentials()?))
}
