//! The attribute by which onepod marks a zone that it has disabled. A zone that an administrator has disabled has none.

use std::fmt;

use jiff::Timestamp;
use one_xmlrpc::Zone;
use onepod_status::view::QuiescedView;

/// The attribute of the zone. Its value is an [`Until`].
pub const MARK: &str = "ONEPOD_QUIESCED_UNTIL";

const NEXT_START: &str = "the next start";
const REACHABLE: &str = "clients can reach the front-end";

/// When changes are accepted again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Until {
    /// After `onepod quiesce`.
    NextStart,
    /// Before an upgrade, which may never replace the pod.
    Time(Timestamp),
    /// After a migration, which can be undone as long as nothing is written.
    Reachable,
}

impl Until {
    /// The mark of a zone.
    pub fn of(zone: &Zone) -> Option<Self> {
        Some(match zone.attribute(MARK)? {
            REACHABLE => Self::Reachable,
            text => text.parse().map_or(Self::NextStart, Self::Time),
        })
    }

    pub fn is_for_upgrade(self) -> bool {
        matches!(self, Self::Time(_))
    }

    pub fn view(self) -> QuiescedView {
        let cause = match self {
            Self::NextStart => "because of `onepod quiesce`",
            Self::Time(_) => "because an upgrade is about to replace this pod",
            Self::Reachable => "so that a rollback can still undo the migration of the database",
        };
        QuiescedView {
            until: self.to_string(),
            message: format!(
                "OpenNebula refuses changes until {self}, {cause}. To accept them now, run `onepod resume` in this pod"
            ),
        }
    }
}

impl fmt::Display for Until {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NextStart => f.write_str(NEXT_START),
            Self::Time(time) => write!(f, "{time:.0}"),
            Self::Reachable => f.write_str(REACHABLE),
        }
    }
}
