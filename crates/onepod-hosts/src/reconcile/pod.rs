//! What the loop needs to know about the pod in which it runs.

use onepod_settings::Settings;

/// What changes while the pod runs.
pub trait Pod: Sync {
    /// With the database's current password.
    fn settings(&self) -> Settings;

    /// Whether this front-end is ready, and no rollback of an upgrade is expected.
    fn is_in_charge(&self) -> bool;
}

/// A front-end without a supervisor.
impl Pod for Settings {
    fn settings(&self) -> Settings {
        self.clone()
    }

    fn is_in_charge(&self) -> bool {
        true
    }
}
