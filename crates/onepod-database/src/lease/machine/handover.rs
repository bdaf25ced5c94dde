//! Decides when a lease holder that cannot serve clients gives the lease up for a standby. This module has no
//! side effects.
//!
//! ```text
//! holder    has an obstacle ──► asks ─────────────────────► same offer for a grace period ─► gives up lease
//! standby                        │ or sees in Kubernetes      ▲
//!                                └─► that the holder is lost ─┴─ offers, again and again, while it is free of that obstacle
//! ```
//!
//! An obstacle is a problem that keeps the holder from serving clients, and an offer is a standby's message
//! that it can take over. If a problem hits both front-ends, the standby makes no offer, so the holder keeps
//! the lease. A holder that gives the lease up stops writing just as if the lease had been taken from it, so
//! a wrong decision here cannot let two front-ends write.

use std::time::Duration;

use onepod_status::routing::Route;
use tokio::time::Instant;

/// How often a standby repeats its offer to take over, and how often the lease holder reads such offers.
pub(in crate::lease) const EXCHANGE_INTERVAL: Duration = Duration::from_secs(1);

/// How long a lease holder's request to be replaced, or a standby's offer to take over, stays valid. If the
/// holder is hung or cannot connect, it gives the lease up only after a standby has repeated its offer for
/// longer than this. So an offer made just before the problem hits the standby too has no effect.
pub(in crate::lease) const MESSAGE_LIFETIME: Duration = onepod_status::rollout::MESSAGE_LIFETIME;

/// How long Kubernetes must have seen a standby as fit for clients before the standby offers to replace an
/// unreachable lease holder. After an outage of the Kubernetes API, all nodes can count as lost, and return
/// one by one within 10 s. A standby whose node merely returns first must not take over.
const STEADY_TIME: Duration = Duration::from_secs(20);

/// Why the lease holder cannot serve its clients.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::lease) enum Obstacle {
    PodDeleted,
    NodeLost,
    NoConnection,
    Hung,
    Unrouted,
}

impl Obstacle {
    pub(in crate::lease) const ALL: [Self; 5] = [
        Self::PodDeleted,
        Self::NodeLost,
        Self::NoConnection,
        Self::Hung,
        Self::Unrouted,
    ];

    /// How long the lease holder must have this problem, while a standby keeps offering to take over, before
    /// the holder gives the lease up.
    fn grace_period(self) -> Duration {
        Duration::from_secs(match self {
            // Give the lease up after only 1 s, because Kubernetes reports these states after its own delay.
            Self::PodDeleted | Self::NodeLost => 1,
            Self::NoConnection => 4,
            Self::Hung => 10,
            // Kubernetes sends the holder no clients. Wait long before giving the lease up: the pod may just
            // have recovered, which Kubernetes sees only at the kubelet's next probe.
            Self::Unrouted => 45,
        })
    }

    /// The state in which Kubernetes shows the lease holder's pod when the pod has this problem. `None` for a
    /// problem that Kubernetes cannot see.
    fn route(self) -> Option<Route> {
        match self {
            Self::PodDeleted => Some(Route::Deleted),
            Self::NodeLost => Some(Route::NodeLost),
            Self::Unrouted => Some(Route::Unrouted),
            Self::NoConnection | Self::Hung => None,
        }
    }

    fn of(health: Health, route: Option<Route>) -> Option<Self> {
        match (health, route) {
            (Health::Stopping, _) => None,
            (_, Some(Route::Deleted)) => Some(Self::PodDeleted),
            (_, Some(Route::NodeLost)) => Some(Self::NodeLost),
            (Health::NoConnection, _) => Some(Self::NoConnection),
            (Health::Hung, _) => Some(Self::Hung),
            (Health::Ready, Some(Route::Unrouted)) => Some(Self::Unrouted),
            (Health::Ready | Health::Busy, _) => None,
        }
    }
}

/// The lease holder's own assessment of its health.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::lease) enum Health {
    Ready,
    /// The lease holder is not ready, but a standby would do no better: for example, the holder is still
    /// starting, the database is slow, or oned is overloaded.
    Busy,
    /// The holder needs a new connection to the database, and gets none.
    NoConnection,
    /// oned neither answers requests nor uses the database, or its start has hung and no later start has succeeded yet.
    Hung,
    /// The holder is shutting down, and will release the lease anyway when its running operations end.
    Stopping,
}

/// What the lease holder does next: keep the lease, ask for a standby, or give the lease up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::lease) enum Step {
    Stay,
    Ask(Obstacle),
    GiveWay(Obstacle),
}

/// What the lease holder remembers in order to decide whether to give the lease up for a healthier standby.
#[derive(Debug, Default)]
pub(in crate::lease) struct Incumbent {
    /// The lease holder's problem for which a standby offers to take over, and when that offer was first and
    /// last seen.
    offered: Option<(Obstacle, Instant, Instant)>,
    /// Since when a problem has kept the lease holder from serving clients. `None` if it has no problem.
    pub(in crate::lease) unserved_since: Option<Instant>,
}

impl Incumbent {
    /// Decides whether the holder keeps the lease. `offers` are the holder's problems for which standbys
    /// offer to take over. `route` says whether Kubernetes sends clients to this pod. If `route` is `None`,
    /// this pod cannot ask Kubernetes, and believes what a standby reports about this pod instead.
    pub(in crate::lease) fn observe(
        &mut self,
        health: Health,
        route: Option<Route>,
        offers: &[Obstacle],
        now: Instant,
    ) -> Step {
        let fits = |offer: &Obstacle| Obstacle::of(health, route.or(offer.route())) == Some(*offer);
        let own = Obstacle::of(health, route);
        let offered = offers.iter().copied().find(fits);
        if health != Health::Stopping {
            self.unserved_since = own.or(offered).and(self.unserved_since.or(Some(now)));
        }
        self.offered = offered.map(|obstacle| match self.offered {
            Some((same, since, seen)) if same == obstacle && now < seen + MESSAGE_LIFETIME => {
                (obstacle, since, now)
            }
            _ => (obstacle, now, now),
        });
        match self.offered {
            Some((obstacle, since, _)) if now >= since + obstacle.grace_period() => Step::GiveWay(obstacle),
            _ => own.map_or(Step::Stay, Step::Ask),
        }
    }
}

/// What a standby remembers in order to decide whether to offer to replace the lease holder: since when
/// the standby's pod has had Kubernetes' condition `Ready`.
#[derive(Debug, Default)]
pub(in crate::lease) struct Successor {
    routed_since: Option<Instant>,
}

impl Successor {
    /// Returns the lease holder's problem, if this standby does not share it and so may offer to take over.
    /// `asked` is the problem that the holder reports. `own` and `holder` say whether Kubernetes would send
    /// clients to the standby's pod and to the holder's pod.
    pub(in crate::lease) fn observe(
        &mut self,
        asked: Option<Obstacle>,
        own: Option<Route>,
        holder: Option<Route>,
        now: Instant,
    ) -> Option<Obstacle> {
        self.routed_since = self
            .routed_since
            .or(Some(now))
            .filter(|_| own == Some(Route::Routed));
        let is_better_off = |obstacle: &Obstacle| match obstacle {
            // `own` says whether Kubernetes would send clients to this standby. Outside of Kubernetes it is
            // `None`, and the standby must still be able to offer to take over.
            Obstacle::NoConnection | Obstacle::Hung => own.is_none_or(|own| own == Route::Routed),
            Obstacle::PodDeleted => self.routed_since.is_some(),
            Obstacle::NodeLost | Obstacle::Unrouted => {
                self.routed_since.is_some_and(|since| now >= since + STEADY_TIME)
            }
        };
        asked
            .or(Obstacle::of(Health::Ready, holder))
            .filter(is_better_off)
    }
}
