//! Decides when a front-end may claim the lease, and until when the holder may write. The decisions depend
//! only on the server's answers and on the time. The module `lease` explains why they are safe.
//!
//! ```text
//!              released, same place, or expired and then
//!              unchanged during the holder's first chance                deadline
//! candidate ───────────────────────────────────────────────► held ─────────────────► suspended
//!   ▲    │                                                   │  ▲ ◄───────────────── │
//!   └────┘ valid, changed, or the server has failed          │  │   renewed in time  │
//!                                                            │  └─ row removed under │
//!                                  another holder; row gone  ▼     a connection      │
//!                                  after a reconnection     lost ◄───────────────────┘ another holder; row gone
//! ```
//!
//! At the "deadline" a renewal is overdue, and the lease is "suspended": the holder may not write. If the
//! lease's row is removed while the holder stays connected, the holder recreates the row. "Same place" means
//! that the candidate runs in the holder's pod or has its lock on the volume, so the holder has ended.
//! The "first chance" is 3 s in which the holder of an expired lease may still renew it. A holder also goes
//! from held to lost by its own decision, if it cannot serve clients and a standby can (`handover`).

use std::time::Duration;

use tokio::time::Instant;

use super::holder::Holder;
use super::row::Row;

pub(super) mod handover;

/// How long a waiting front-end must see the lease unchanged on a working server before claiming it. After an
/// outage of all front-ends, the delay lets the holder renew first, so that no other front-end takes over.
const FIRST_CHANCE: Duration = Duration::from_secs(3);

/// A waiting front-end must see the lease unchanged for [`FIRST_CHANCE`] before it claims the lease. The time
/// between two reads counts only up to this limit, because the server may have been stalled for the rest.
const MAX_STEP: Duration = Duration::from_secs(1);

/// If two reads of the lease are further apart than this, a waiting front-end starts its wait for an
/// unchanged lease again, because the holder may have been unable to renew during the gap too. A server that
/// is merely slow answers within this time, or the request fails.
const MAX_GAP: Duration = Duration::from_secs(5);

/// The durations that govern a lease. The module `lease` shows them on a timeline.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Timing {
    /// How long the lease stays valid after a renewal, by the database server's clock.
    pub(super) duration: Duration,
    /// The holder stops writing when this much time has passed since its last successful renewal.
    pub(super) deadline: Duration,
    pub(super) interval: Duration,
    /// The server ends a session that is silent for this long, which frees the session's `GET_LOCK` lock. The
    /// time is longer than the interval between renewals, so a live lease holder keeps that lock. It is
    /// shorter than the lease's duration, so the lock of a vanished machine never outlasts its lease.
    pub(super) session: Duration,
}

impl Timing {
    /// Derives all times from the `duration` of the lease, which must be at least 5 s.
    pub(super) fn new(duration: Duration) -> Self {
        let seconds = duration.as_secs();
        let deadline = seconds.saturating_sub((seconds / 3).max(3));
        let interval = (deadline / 3).clamp(1, 3);
        Self {
            duration,
            deadline: Duration::from_secs(deadline),
            interval: Duration::from_secs(interval),
            session: Duration::from_secs(seconds.saturating_sub(interval)),
        }
    }
}

/// The lease holder's own record of its last renewal, which determines until when it may write.
#[derive(Debug, Clone, Copy)]
pub(super) struct Tenure {
    timing: Timing,
    /// The time just before the last successful renewal of the lease was sent to the server.
    renewed_at: Instant,
    /// Whether the lease's row, as read or written on the current connection, names this holder.
    is_confirmed: bool,
}

impl Tenure {
    pub(super) fn new(timing: Timing, claimed_at: Instant) -> Self {
        Self {
            timing,
            renewed_at: claimed_at,
            is_confirmed: true,
        }
    }

    /// The time at which the holder must stop writing to the database, unless it renews the lease before.
    pub(super) fn deadline(&self) -> Instant {
        self.renewed_at + self.timing.deadline
    }

    pub(super) fn renewed_at(&self) -> Instant {
        self.renewed_at
    }

    pub(super) fn next_renewal(&self) -> Instant {
        self.renewed_at + self.timing.interval
    }

    pub(super) fn renewed(&mut self, sent_at: Instant) {
        self.renewed_at = sent_at;
        self.is_confirmed = true;
    }

    /// Call this function if a renewal cannot write the lease's row, but this connection has the `GET_LOCK`
    /// lock without which nobody claims the lease. Returns whether that counts as a renewal: only if this
    /// connection saw our token in the row, as another front-end may have claimed while the lock was free.
    pub(super) fn kept_lock(&mut self, sent_at: Instant) -> bool {
        if self.is_confirmed {
            self.renewed_at = sent_at;
        }
        self.is_confirmed
    }

    /// Records whether a statement on the current database connection has shown that no other front-end has
    /// held the lease since this holder's claim.
    pub(super) fn set_confirmed(&mut self, is_confirmed: bool) {
        self.is_confirmed = is_confirmed;
    }

    /// Whether the holder may recreate a missing lease row while oned keeps running. It may not if renewals
    /// are so late that it had to stop writing, or on a new connection that has not seen the row: the
    /// database may have been lost, or changed by another front-end.
    pub(super) fn may_claim_again(&self, now: Instant) -> bool {
        self.is_confirmed && now < self.deadline()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Wait,
    /// The lease may be claimed: its holder has certainly ended, or the lease never had a holder.
    Vacant,
    /// The lease may be claimed because it has expired, but its holder may still be running.
    Expired,
}

/// What a front-end that waits for the lease has observed, from which it decides when to claim the lease.
#[derive(Debug)]
pub(super) struct Candidate {
    timing: Timing,
    seen: Option<Seen>,
    knows_holder: bool,
    /// When this front-end has last seen the holder renew its lease.
    renewal_seen: Option<Instant>,
}

#[derive(Debug)]
struct Seen {
    row: Row,
    /// When this waiting front-end first read the lease's row with its present content.
    since: Instant,
    read_at: Instant,
    /// For how long this waiting front-end has seen the lease's row unchanged, with no outage of the server.
    watched: Duration,
}

impl Candidate {
    pub(super) fn new(timing: Timing) -> Self {
        Self {
            timing,
            seen: None,
            knows_holder: false,
            renewal_seen: None,
        }
    }

    /// After a failed request, forgets for how long the lease was seen unchanged: the holder's renewals may
    /// have failed too, and the holder should get time to renew before this front-end claims the lease.
    pub(super) fn interrupted(&mut self) {
        if let Some(seen) = &mut self.seen {
            seen.watched = Duration::ZERO;
        }
    }

    /// Whether this front-end has recently seen the former holder renew the lease. If so, the database's
    /// other clients have been connected beside a working front-end, and are assumed not to be a second oned.
    /// Their connection pools then do not delay the takeover.
    pub(super) fn follows_live_holder(&self, now: Instant) -> bool {
        self.renewal_seen
            .is_some_and(|seen| now < seen + self.timing.duration * 3)
    }

    /// Whether this front-end may create a missing lease row. If the row existed before, wait for one lease
    /// duration: a restore may have replaced the database, and the holder then recreates the row itself.
    pub(super) fn may_create(&self, now: Instant) -> bool {
        self.seen
            .as_ref()
            .is_none_or(|seen| now >= seen.since + self.timing.duration)
    }

    /// Whether the holder has renewed the lease since the last observation.
    pub(super) fn is_renewed(&self, row: &Row) -> bool {
        self.seen
            .as_ref()
            .is_some_and(|seen| seen.row.renewals < row.renewals)
    }

    pub(super) fn observe(&mut self, row: &Row, claimant: &Holder, now: Instant) -> Verdict {
        let (since, watched) = match &self.seen {
            Some(seen) if seen.row.is_unchanged(row) && now > seen.read_at + MAX_GAP => {
                (seen.since, Duration::ZERO)
            }
            Some(seen) if seen.row.is_unchanged(row) => {
                (seen.since, seen.watched + MAX_STEP.min(now - seen.read_at))
            }
            _ => (now, Duration::ZERO),
        };
        if self.is_renewed(row) {
            self.renewal_seen = Some(now);
        }
        self.seen = Some(Seen {
            row: row.clone(),
            since,
            read_at: now,
            watched,
        });
        let is_new = row.generation == 0 && self.knows_holder && now < since + self.timing.duration;
        self.knows_holder |= row.generation > 0;
        let duration = row.token.duration().unwrap_or(self.timing.duration);
        if is_new {
            // The lease had a holder, but its row is now blank, for example because a restore has replaced
            // the database. That holder may still run, so give it time to claim the lease again.
            Verdict::Wait
        } else if row.token.is_empty() || row.is_abandoned(claimant) {
            Verdict::Vacant
        } else if watched >= FIRST_CHANCE && (row.valid_for.is_zero() || now >= since + duration * 2) {
            Verdict::Expired
        } else {
            Verdict::Wait
        }
    }
}

#[cfg(test)]
mod tests;
