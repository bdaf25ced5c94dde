//! The decisions about the lease. Pure: answers of the server and the time decide. The proof is in `lock`.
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
//! A holder also goes from held to lost by its own decision, when it cannot serve and a standby can (`handover`).

use std::time::Duration;

use tokio::time::Instant;

use super::holder::Holder;
use super::row::Row;

pub(super) mod handover;

/// How long a candidate must have watched an unchanged row on a working server. After a stall that hit everybody, the holder renews in
/// that time.
const FIRST_CHANCE: Duration = Duration::from_secs(3);

/// The most that the time between two reads counts for [`FIRST_CHANCE`]: a longer one may have been a stall.
const MAX_STEP: Duration = Duration::from_secs(1);

/// After a longer time between two reads, it begins again. A slow server's answer is in time, or an error.
const MAX_GAP: Duration = Duration::from_secs(5);

/// The lengths of the timeline in `lock`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Timing {
    /// How long a renewal is valid, by the server's clock.
    pub(super) duration: Duration,
    /// Nothing is written later than this after the last successful renewal.
    pub(super) deadline: Duration,
    pub(super) interval: Duration,
    /// The server ends a session that has been silent for this long, and with it the named lock. It is more than `interval`, and less
    /// than `duration`, so that a machine that vanished blocks nobody for longer than its lease does.
    pub(super) session: Duration,
}

impl Timing {
    /// For a duration of at least 5 s.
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

/// The holder's side.
#[derive(Debug, Clone, Copy)]
pub(super) struct Tenure {
    timing: Timing,
    /// Taken before the last successful renewal was sent.
    renewed_at: Instant,
    /// The present connection has seen this holder in the row.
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

    /// From this time on the lease is suspended.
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
        (self.renewed_at, self.is_confirmed) = (sent_at, true);
    }

    /// The row cannot be written, but this connection has the named lock. Returns whether that counts as a renewal: another holder can
    /// have come and gone while the lock was free.
    pub(super) fn kept_lock(&mut self, sent_at: Instant) -> bool {
        if self.is_confirmed {
            self.renewed_at = sent_at;
        }
        self.is_confirmed
    }

    /// Whether the present connection, and its named lock, are known to follow this holder's claim without another one in between.
    pub(super) fn set_confirmed(&mut self, is_confirmed: bool) {
        self.is_confirmed = is_confirmed;
    }

    /// Whether a missing row may be claimed under a running oned. Otherwise the server may have lost the database, or another
    /// front-end may have changed it.
    pub(super) fn may_claim_again(&self, now: Instant) -> bool {
        self.is_confirmed && now < self.deadline()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Wait,
    /// The holder has certainly ended, or there was none.
    Vacant,
    /// The holder may still run.
    Expired,
}

/// The side of a front-end that wants the lease.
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
    /// Since when it has been like that.
    since: Instant,
    read_at: Instant,
    /// For how much of that time the server has worked without a break.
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

    /// A request has failed, so those of the holder may have failed too.
    pub(super) fn interrupted(&mut self) {
        if let Some(seen) = &mut self.seen {
            seen.watched = Duration::ZERO;
        }
    }

    /// Whether the holder has just been at work, so that the clients which use the database now have used it beside the holder.
    pub(super) fn follows_live_holder(&self, now: Instant) -> bool {
        self.renewal_seen
            .is_some_and(|seen| now < seen + self.timing.duration * 3)
    }

    /// Whether to create a missing row. A restore replaces the database, and its holder claims the new one within a second.
    pub(super) fn may_create(&self, now: Instant) -> bool {
        self.seen
            .as_ref()
            .is_none_or(|seen| now >= seen.since + self.timing.duration)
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
        if self
            .seen
            .as_ref()
            .is_some_and(|seen| seen.row.renewals < row.renewals)
        {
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
            // The database was replaced under its holder, which claims it again.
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
