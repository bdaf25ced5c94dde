//! When a holder that cannot serve gives way to a standby. Pure.
//!
//! ```text
//! holder    has an obstacle ──► asks ─────────────────────► same offer for a grace period ─────► gives way
//! standby                        │ or sees in Kubernetes      ▲
//!                                └─► that the holder is lost ─┴─ offers, again and again, while it is free of that obstacle
//! ```
//!
//! Trouble that hits both front-ends leaves the standby without an offer, so the lease stays where it is. Giving way is like a loss of the
//! lease, so the proof in `lock` does not depend on anything here.

use std::time::Duration;

use onepod_status::routing::Route;
use tokio::time::Instant;

/// How often each side looks at the other's messages.
pub(in crate::lock) const EXCHANGE_INTERVAL: Duration = Duration::from_secs(1);

/// How long a message counts. The grace periods of `NoConnection` and `Hung` are longer, so an offer from before trouble that hits both
/// front-ends cannot move the lease.
pub(in crate::lock) const MESSAGE_LIFETIME: Duration = Duration::from_secs(3);

/// After an outage of the Kubernetes API, all nodes can be lost, and they return one by one: a kubelet reports every 10 s. A standby must
/// have been routed for longer than that.
const STEADY_TIME: Duration = Duration::from_secs(20);

/// Why the holder does not serve its clients.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::lock) enum Obstacle {
    PodDeleted,
    NodeLost,
    NoConnection,
    Hung,
    Unrouted,
}

impl Obstacle {
    pub(in crate::lock) const ALL: [Self; 5] = [
        Self::PodDeleted,
        Self::NodeLost,
        Self::NoConnection,
        Self::Hung,
        Self::Unrouted,
    ];

    /// How long the obstacle and an offer must last together.
    fn grace_period(self) -> Duration {
        Duration::from_secs(match self {
            // Kubernetes has waited already.
            Self::PodDeleted | Self::NodeLost => 1,
            Self::NoConnection => 4,
            Self::Hung => 10,
            // Kubernetes learns that a pod is ready again only by the kubelet's next probe.
            Self::Unrouted => 45,
        })
    }

    /// The verdict of Kubernetes that this obstacle stands for.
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

/// What the holder knows about itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::lock) enum Health {
    Ready,
    /// The holder is not ready for a reason that another front-end would have too, such as a start, a slow database or overload.
    Busy,
    /// The holder needs a new connection to the database, and gets none.
    NoConnection,
    /// oned neither answers nor uses the database.
    Hung,
    /// The holder will release the lease anyway, after its running operations.
    Stopping,
}

/// What the holder does next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::lock) enum Step {
    Stay,
    Ask(Obstacle),
    GiveWay(Obstacle),
}

/// The holder's side.
#[derive(Debug, Default)]
pub(in crate::lock) struct Incumbent {
    /// The obstacle that has an offer, since when, and when the offer was seen last.
    offered: Option<(Obstacle, Instant, Instant)>,
    /// Since when an obstacle keeps clients away.
    pub(in crate::lock) unserved_since: Option<Instant>,
}

impl Incumbent {
    /// `offers` are the obstacles that standbys are free of now. `route` is `None` if this pod cannot ask Kubernetes; only then does a
    /// standby's view of this pod count.
    pub(in crate::lock) fn observe(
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

/// The standby's side.
#[derive(Debug, Default)]
pub(in crate::lock) struct Successor {
    routed_since: Option<Instant>,
}

impl Successor {
    /// The offer to make if a new connection to the database works. `asked` is the holder's message, and the routes are those of this pod
    /// and of the holder's.
    pub(in crate::lock) fn observe(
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
            // Outside of Kubernetes no route is known.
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
