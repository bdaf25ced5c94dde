//! The problems and warnings that a restore reports to the administrator.

#[derive(Debug, Default)]
pub struct RestoreReport {
    /// Describes each part of the backup that the restore could not bring back.
    pub problems: Vec<String>,
    pub warnings: Vec<String>,
}
