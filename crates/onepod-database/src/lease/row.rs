//! The database row that stores the lease, and what that row says about the lease's holder.

use std::time::Duration;

use onepod_status::{LeaseView, TakeoverReason, TakeoverView};

use super::holder::Holder;
use super::token::Token;

/// The counters `generation` and `renewals` wrap around after this number, so that they never overflow.
pub(super) const MAX_COUNT: u64 = 1 << 53;

/// Added to the column of the renewals until the holder has served. The table cannot get another column, because earlier releases
/// insert whole rows. They only compare the number, and never set this bit.
pub(super) const STARTING: u64 = MAX_COUNT << 1;
/// The same while the holder waits for its last operations.
pub(super) const STOPPING: u64 = MAX_COUNT << 2;
pub(super) const PHASES: u64 = STARTING | STOPPING;
/// The same if the holder gives way to the first pod of a new revision.
pub(super) const ACCEPTS_CANARY: u64 = MAX_COUNT << 3;
pub(super) const FLAGS: u64 = PHASES | ACCEPTS_CANARY;

/// The content of the lease's row at the time when it was read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Row {
    /// How many times the lease has been claimed. 0 means that the lease never had a holder.
    pub(super) generation: u64,
    /// How many times the current holder has renewed the lease.
    pub(super) renewals: u64,
    /// [`STARTING`], [`STOPPING`] or 0, as of the last renewal. A single front-end reports only 0.
    pub(super) phase: u64,
    /// As of the last renewal. False for a single front-end and for earlier releases.
    pub(super) accepts_canary: bool,
    pub(super) token: Token,
    /// How much longer the lease is valid, by the server's clock. Zero if the lease has expired.
    pub(super) valid_for: Duration,
    pub(super) holder: Holder,
}

impl Row {
    /// Whether nobody has claimed, renewed or released the lease since `other` was read.
    pub(super) fn is_unchanged(&self, other: &Self) -> bool {
        (self.generation, self.renewals, &self.token) == (other.generation, other.renewals, &other.token)
    }

    /// Whether the lease never had a holder, or its holder has certainly ended. The holder has ended if
    /// `claimant` runs in the holder's pod or has the holder's lock on the volume, because two running
    /// front-ends can share neither.
    pub(super) fn is_abandoned(&self, claimant: &Holder) -> bool {
        let place = &self.holder.place;
        self.generation == 0 || (!place.is_empty() && *place == claimant.place)
    }

    /// Describes the lease for the status of a standby, with the settings in which the holder differs.
    pub(super) fn view(&self, different_settings: Vec<String>) -> LeaseView {
        LeaseView {
            pod: self.holder.pod.clone(),
            since: self.holder.since.parse().ok(),
            generation: self.generation,
            takeover: None,
            different_settings,
        }
    }

    /// Describes for `onepod status` the lease as it is after `claimant` has claimed it, and why it was free.
    pub(super) fn claimed_by(&self, claimant: &Holder) -> LeaseView {
        let reason = if self.generation == 0 {
            TakeoverReason::New
        } else if self.is_abandoned(claimant) {
            TakeoverReason::Restart
        } else if self.token.is_empty() {
            TakeoverReason::Released
        } else {
            TakeoverReason::Expired
        };
        LeaseView {
            pod: claimant.pod.clone(),
            since: claimant.since.parse().ok(),
            generation: self.generation % MAX_COUNT + 1,
            different_settings: Vec::new(),
            takeover: Some(TakeoverView {
                reason,
                former: self.holder.pod.clone(),
                downtime_seconds: None,
            }),
        }
    }
}
