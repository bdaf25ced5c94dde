//! The row of the lease as it was read, and what it says about its holder.

use std::time::Duration;

use onepod_status::{LeaseView, TakeoverReason, TakeoverView};

use super::holder::Holder;
use super::token::Token;

/// Generation and renewals start again after this number.
pub(super) const MAX_COUNT: u64 = 1 << 53;

/// The row as it was read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Row {
    /// How often the lease has changed hands.
    pub(super) generation: u64,
    /// How often its holder has renewed it.
    pub(super) renewals: u64,
    pub(super) token: Token,
    /// How long it is still valid by the server's clock; zero after its end.
    pub(super) valid_for: Duration,
    pub(super) holder: Holder,
}

impl Row {
    /// Whether nobody has claimed, renewed or released the lease since `other` was read.
    pub(super) fn is_unchanged(&self, other: &Self) -> bool {
        (self.generation, self.renewals, &self.token) == (other.generation, other.renewals, &other.token)
    }

    /// Whether its last holder has certainly ended, or there was none: `claimant` has the place that the holder had.
    pub(super) fn is_abandoned(&self, claimant: &Holder) -> bool {
        let place = &self.holder.place;
        self.generation == 0 || (!place.is_empty() && *place == claimant.place)
    }

    /// The lease of its holder, for another front-end.
    pub(super) fn view(&self, different_settings: Vec<String>) -> LeaseView {
        LeaseView {
            pod: self.holder.pod.clone(),
            since: self.holder.since.parse().ok(),
            generation: self.generation,
            takeover: None,
            different_settings,
        }
    }

    /// The lease after `claimant` has claimed it.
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
