//! How a guest differs from the database. The record stores these types, so a new `DifferenceKind` would be a new format.

use serde::{Deserialize, Serialize};

use crate::guest::{Guest, Whereabouts};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum DifferenceKind {
    /// The database has no such virtual machine, or has terminated it.
    Unknown,
    /// The guest is elsewhere, or has booted although the database has it stopped or in an operation.
    Moved,
    /// The guest is in its place, with other disks or interfaces than in the database.
    Changed,
    /// Nothing proves that the virtual machine is where the database has it.
    Missing,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Difference {
    pub(crate) kind: DifferenceKind,
    /// As it was seen; a missing one as the database has it.
    pub(crate) guest: Guest,
    /// Where the database has it.
    pub(crate) expected: Whereabouts,
    /// Clauses such as "disk 0 has 256 MiB".
    #[serde(default)]
    pub(crate) reasons: Vec<String>,
}
