//! The statements that oneadmin is sending through oned right now, as the API filter sees them.

use std::sync::{Arc, Mutex, PoisonError, Weak};

#[derive(Debug, Default)]
pub(super) struct Announced(Mutex<Vec<Weak<str>>>);

/// Keeps a statement announced until it is dropped.
#[derive(Debug)]
pub struct Announcement {
    _statement: Arc<str>,
}

impl Announced {
    pub(super) fn add(&self, statement: &str) -> Announcement {
        let statement = Arc::from(statement);
        let mut statements = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        statements.retain(|earlier| earlier.strong_count() > 0);
        statements.push(Arc::downgrade(&statement));
        Announcement {
            _statement: statement,
        }
    }

    pub(super) fn contains(&self, statement: &[u8]) -> bool {
        let statements = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut current = statements.iter().filter_map(Weak::upgrade);
        current.any(|announced| announced.as_bytes() == statement)
    }
}

#[test]
fn only_the_whole_statement_of_an_unanswered_call_counts() {
    let announced = Announced::default();
    let call = announced.add("DELETE FROM vm_pool WHERE oid = 7");
    assert!(announced.contains(b"DELETE FROM vm_pool WHERE oid = 7"));
    assert!(!announced.contains(b"DELETE FROM vm_pool WHERE oid = 70"));
    drop(call);
    assert!(!announced.contains(b"DELETE FROM vm_pool WHERE oid = 7"));
}
