//! What only callers of earlier releases need.

use crate::lease::{Guard, LeaseHandle};
use crate::query::QueryError;

impl Guard {
    #[doc(hidden)]
    pub fn proof(&self) -> Option<LeaseHandle> {
        self.lease_handle()
    }
}

/// Drops the cause, so it is only for the released functions that must keep returning their error as text.
impl From<QueryError> for String {
    fn from(error: QueryError) -> Self {
        error.to_string()
    }
}
