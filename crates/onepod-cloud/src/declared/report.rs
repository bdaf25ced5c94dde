//! The result of a pass, which its process leaves in a file for the status.

use jiff::Timestamp;
use onepod_os::files::{self, FileError};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_planner::{Action, Change, Hold, Plan};
use onepod_status::declared::{DeclaredObjectView, DeclaredState, DeclaredView};
use serde::{Deserialize, Serialize};

use super::DeclaredError;

/// Keeps `/status` small when a whole cloud differs.
const MAX_LISTED: usize = 20;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Report {
    #[serde(flatten)]
    pub(super) view: DeclaredView,
    #[serde(default)]
    pub(super) warnings: Vec<String>,
    #[serde(default)]
    pub(super) unmonitored_hosts: Vec<i32>,
}

impl Report {
    pub fn of(result: &Result<Plan, DeclaredError>) -> Self {
        let warnings = result.iter().flat_map(|plan| &plan.warnings);
        Self {
            view: view(result),
            warnings: warnings.take(MAX_LISTED).cloned().collect(),
            unmonitored_hosts: result
                .as_ref()
                .map_or_default(|plan| plan.unmonitored_hosts.clone()),
        }
    }
}

pub fn view(result: &Result<Plan, DeclaredError>) -> DeclaredView {
    let object = |path: &str, state, reason: String| DeclaredObjectView {
        path: path.to_owned(),
        state,
        reason: Some(reason),
    };
    let mut objects = match result {
        Ok(plan) => plan
            .changes
            .iter()
            .map(|change| object(&change.path, state(change), reason(change)))
            .collect(),
        Err(DeclaredError::Invalid(invalid)) => invalid
            .0
            .iter()
            .map(|problem| object(&problem.path, DeclaredState::Invalid, problem.message.clone()))
            .collect(),
        Err(error @ DeclaredError::Paused(_)) => {
            vec![object("cloud", DeclaredState::Paused, error.to_string())]
        }
        Err(error) => vec![object("cloud", DeclaredState::Failed, error.to_string())],
    };
    objects.sort_by_key(|object| DeclaredState::ALL.iter().position(|state| *state == object.state));
    let differing = objects.len();
    objects.truncate(MAX_LISTED);
    DeclaredView {
        state: objects.first().map_or(DeclaredState::InSync, |worst| worst.state),
        checked_at: Timestamp::now(),
        differing,
        waiting: result
            .iter()
            .flat_map(|plan| &plan.changes)
            .filter(|change| waits_for_oned(change))
            .count(),
        objects,
    }
}

/// An image that is being downloaded exists already.
fn waits_for_oned(change: &Change) -> bool {
    change.action == Action::Create && matches!(change.hold, Some(Hold::Busy(_))) && change.download.is_none()
}

fn state(change: &Change) -> DeclaredState {
    match change.hold {
        Some(Hold::Failed(_)) => DeclaredState::Failed,
        Some(Hold::Busy(_)) => DeclaredState::Pending,
        Some(Hold::Dependency(_)) => DeclaredState::Blocked,
        Some(Hold::Manual(_)) | None => DeclaredState::Drifted,
    }
}

fn reason(change: &Change) -> String {
    match (&change.hold, change.action) {
        (Some(hold), _) => hold.reason().to_owned(),
        (None, Action::Create | Action::Retry) => "it does not exist".to_owned(),
        (None, Action::Update) => format!("it differs in {}", format::list(&change.keys())),
        (None, Action::Delete) => "it exists".to_owned(),
    }
}

/// `report` is a [`Report`], or only its view.
pub fn save(report: &impl Serialize, paths: &Paths) -> Result<(), FileError> {
    files::write(
        &paths.declared_report(),
        &serde_json::to_vec(report).unwrap_or_default(),
        0o600,
    )
}

/// Removes the file, so that each result is seen once.
pub(super) fn take(paths: &Paths) -> Option<Report> {
    let bytes = files::read(&paths.declared_report()).ok()??;
    files::remove(&paths.declared_report()).ok()?;
    serde_json::from_slice(&bytes).ok()
}
