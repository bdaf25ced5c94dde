//! Items that only callers of earlier releases use.

use crate::Kind;

impl Kind {
    /// The kinds without VDCs and security groups. [`Self::IN_ORDER`] has all.
    #[doc(hidden)]
    pub const ALL: [Self; 8] = [
        Self::Group,
        Self::User,
        Self::Cluster,
        Self::Host,
        Self::Datastore,
        Self::Network,
        Self::Image,
        Self::Template,
    ];
}
