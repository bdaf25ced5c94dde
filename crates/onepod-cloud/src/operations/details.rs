//! What advice needs to know about an operation beside its state.

use jiff::Timestamp;

/// An operation, and what one has to know to continue it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Details {
    /// The host of a virtual machine; while it moves, the new one.
    pub host: Option<String>,
    /// The ids of the user and the group of a service.
    pub(crate) owner: Option<String>,
    /// The last time in the history of a virtual machine, or when an image was created. Not all operations leave a time.
    pub(crate) last_time: Option<Timestamp>,
    /// An image was complete before the operation.
    pub(crate) is_complete: bool,
}
