//! Items that only callers of earlier releases use.

use crate::log::{Log, Severity, own};

/// Installs the global subscriber, which leaves messages as they are.
pub fn install(log: &Log, level: Severity) {
    own::install_with(log, level, str::to_owned);
}
