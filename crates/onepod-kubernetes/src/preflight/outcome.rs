//! How a trial ends, whether Kubernetes or a client of the trial pod has found that out.

/// The end of one trial pod, with the reason.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Passed,
    Failed(String),
    /// A program has failed, for which the trial's own circumstances may be to blame.
    ContainerFailed {
        name: String,
        reason: String,
    },
    NoNode(String),
    Undecided(String),
}
