//! Finds, without a login, the hosts whose guests OpenNebula may have lost sight of. A healthy host of a large cloud is looked at
//! too rarely to notice that.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use onepod_database::placements;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use tokio::time::Instant;

use super::{Cloud, Shared};
use crate::check::{Check, lag};
use crate::ownership::take_over;
use crate::pool::{self, Members};
use crate::{HostState, monitor_log};

const INTERVAL: Duration = Duration::from_secs(30);

/// What the last search has found. A host that stays suspect needs no further request: its worker comes back by itself.
#[derive(Default)]
pub(super) struct Suspects {
    searched: Option<Instant>,
    hosts_with_complaints: BTreeSet<i32>,
    guests_with_old_data: BTreeSet<i32>,
}

impl Suspects {
    /// The hosts that need a look now.
    pub(super) async fn find_new(
        &mut self,
        cloud: &Cloud,
        settings: &Settings,
        shared: &Shared,
    ) -> BTreeSet<i32> {
        let has_agents = cloud.members.keys().any(|id| cloud.expects_agent(*id));
        if !has_agents || self.searched.is_some_and(|time| time.elapsed() < INTERVAL) {
            return BTreeSet::new();
        }
        self.searched = Some(Instant::now());
        let with_complaints = monitor_log::hosts_with_complaints(2 * INTERVAL, &shared.paths);
        let mut hosts = &with_complaints - &self.hosts_with_complaints;
        self.hosts_with_complaints = with_complaints;
        match self.with_new_old_data(cloud, settings, shared).await {
            Ok(more) => hosts.extend(more),
            Err(error) => tracing::warn!("hosts: cannot read the age of their guests' data: {error}"),
        }
        hosts.retain(|id| cloud.expects_agent(*id));
        hosts
    }

    async fn with_new_old_data(
        &mut self,
        cloud: &Cloud,
        settings: &Settings,
        shared: &Shared,
    ) -> Result<Vec<i32>, BoxError> {
        let Some(front_end) = &cloud.front_end else {
            return Ok(Vec::new());
        };
        let guests = lag::with_old_data(None, front_end.periods, settings, &shared.paths).await?;
        let new = &guests - &self.guests_with_old_data;
        // The listing does not follow the guests.
        let mut members = if new.is_empty() {
            Members::new()
        } else {
            pool::members(&shared.log_in().await?).await?
        };
        members.retain(|_, member| member.vms.iter().any(|id| new.contains(id)));
        self.guests_with_old_data = guests;
        Ok(members.into_keys().collect())
    }
}

/// For each host that an operator has set offline, the guests that oned still takes for running.
pub(super) async fn unmonitored(
    members: &Members,
    settings: &Settings,
    paths: &Paths,
) -> Result<BTreeMap<i32, Vec<i32>>, BoxError> {
    let mut found = BTreeMap::new();
    for (id, member) in members {
        if member.host.state == HostState::Offline
            && member.is_machine()
            && !member.vms.is_empty()
            && !member.skipped.contains(&Check::State)
        {
            found.insert(*id, placements::on_host(*id, settings, paths).await?.running);
        }
    }
    found.retain(|_, guests| !guests.is_empty());
    if !found.is_empty() {
        // The status has its own line for the hosts of another installation.
        let foreign = take_over::managers(settings, paths).await?;
        found.retain(|id, _| !foreign.contains_key(id));
    }
    Ok(found)
}
