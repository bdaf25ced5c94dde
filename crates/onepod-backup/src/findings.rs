//! What a restore reports to the operator.

#[derive(Debug, Default)]
pub struct Findings {
    /// What was backed up and has not come back.
    pub problems: Vec<String>,
    pub warnings: Vec<String>,
}
