//! The field `strangers` of `/status`: data on this cloud's hosts and datastores that belongs to none of its living VMs.

use serde::{Deserialize, Serialize};

use crate::StatusBoard;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StrangerView {
    /// The id of its guest.
    pub id: i32,
    pub kind: StrangerKind,
    /// A host's name, or a pool of Ceph.
    pub place: String,
    /// Whether a VM of this cloud has the same id, and so cannot use that place.
    pub has_namesake: bool,
    /// The command that deletes it there.
    pub removal: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum StrangerKind {
    /// The database does not know its guest.
    Foreign,
    /// The termination of a VM has left it.
    Terminated,
}

impl StatusBoard {
    pub fn set_strangers(&self, strangers: Vec<StrangerView>) {
        self.lock().strangers = strangers;
    }
}
