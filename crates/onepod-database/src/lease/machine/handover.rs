//! Decides when a lease holder that cannot serve clients gives the lease up for a standby. This module has no
//! side effects.
//!
//! ```text
//! holder    has an obstacle ──► asks ─────────────────────► same offer for a grace period ─────► gives way
//! standby                        │ or sees in Kubernetes      ▲
//!                                └─► that the holder is lost ─┴─ offers, again and again, while it is free of that obstacle
//! ```
//!
//! If a problem hits both front-ends, the standby makes no offer, so the holder keeps the lease. Giving way
//! works like any other loss of the lease, so a mistake here cannot let two front-ends write.

use std::time::Duration;

use onepod_status::routing::Route;
use tokio::time::Instant;

/// How often the lease holder and the standbys read each other's messages.
pub(in crate::lease) const EXCHANGE_INTERVAL: Duration = Duration::from_secs(1);

/// How long a handover message stays valid. The grace periods of `NoConnection` and `Hung` are longer, so an
/// offer made just before a problem hits both front-ends expires before it can move the lease.
pub(in crate::lease) const MESSAGE_LIFETIME: Duration = Duration::from_secs(3);

/// How long Kubernetes must have routed to a standby before the standby offers to replace an unreachable
/// holder. After an outage of the Kubernetes API, all nodes can count as lost, and return one by one within
/// 10 s. A standby whose node merely returns first must not take over.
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

    /// How long both the obstacle and a standby's offer must last before the holder gives the lease up.
    fn grace_period(self) -> Duration {
        Duration::from_secs(match self {
            // One second is enough, because Kubernetes has already waited before it reports these states.
            Self::PodDeleted | Self::NodeLost => 1,
            Self::NoConnection => 4,
            Self::Hung => 10,
            // Wait long, because Kubernetes sees that a pod has recovered only at the kubelet's next probe.
            Self::Unrouted => 45,
        })
    }

    /// The state of the pod in Kubernetes that corresponds to this obstacle, if Kubernetes can see the
    /// obstacle.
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
    /// The holder is not ready for a reason that another front-end would have too, such as a start, a slow
    /// database or overload.
    Busy,
    /// The holder needs a new connection to the database, and gets none.
    NoConnection,
    /// oned neither answers requests nor uses the database.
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

/// The lease holder's state in the decision whether to give way to a standby.
#[derive(Debug, Default)]
pub(in crate::lease) struct Incumbent {
    /// The obstacle for which a standby offers to take over, and when that offer was first and last seen.
    offered: Option<(Obstacle, Instant, Instant)>,
    /// Since when an obstacle has kept clients from being served, if there is an obstacle.
    pub(in crate::lease) unserved_since: Option<Instant>,
}

impl Incumbent {
    /// Decides the holder's next step. `offers` are the obstacles that some standby does not have. `route` is
    /// this pod's state in Kubernetes, or `None` if this pod cannot ask Kubernetes. Only in that case does
    /// the holder believe a standby's report of that state.
    pub(in crate::lease) fn observe(
        &mut self,
        health: Health,
        route: Option<Route>,
        offers: &[Obstacle],
        now: Instant,
    ) -> Step {
        let fits = |offer: &Obstacle| Obstacle::of(health, route.or(offer.route())) == Some(*offer);
        let (own, offered) = (Obstacle::of(health, route), offers.iter().copied().find(fits));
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

/// A standby's state in the decision whether to offer a takeover.
#[derive(Debug, Default)]
pub(in crate::lease) struct Successor {
    routed_since: Option<Instant>,
}

impl Successor {
    /// Returns the obstacle for which this standby offers to take over, provided that it can connect to the
    /// database. `asked` is the obstacle that the holder reports. `own` and `holder` are the states of the
    /// two pods in Kubernetes.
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
            // Outside of Kubernetes the standby's route is unknown, which must not prevent an offer.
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
