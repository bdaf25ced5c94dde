//! Why the pod is not ready, or has not started up, for `/readyz`, `/startupz` and `/status`.

use std::time::Duration;

use super::{Phase, Role, ServiceState, ServiceView, Shared, StageState, StatusBoard};

impl StatusBoard {
    /// One line for each reason; none when the pod is ready.
    pub fn reasons(&self) -> Vec<String> {
        self.lock().reasons()
    }

    /// Whether another front-end is active and this one can take over, or is doing so. That takes some seconds; if Kubernetes saw it
    /// as a failure, the Services would wait for its next probe.
    pub fn standby(&self) -> Option<&'static str> {
        const TAKEOVER: Duration = Duration::from_secs(30);
        let shared = self.lock();
        let takes_over = !shared.started_up && shared.took_over.is_some_and(|time| time.elapsed() < TAKEOVER);
        match shared.status.phase {
            Phase::Standby if shared.status.role == Some(Role::Standby) => Some("standby\n"),
            Phase::Preparing | Phase::Running if takes_over => Some("taking over\n"),
            _ => None,
        }
    }

    /// True once the start is over.
    pub fn started_up(&self) -> bool {
        self.lock().started_up
    }

    /// What delays the start, one line for each service.
    pub fn start_reasons(&self) -> Vec<String> {
        let shared = self.lock();
        if matches!(shared.status.phase, Phase::Preparing | Phase::Standby) {
            return vec![shared.current_stage()];
        }
        shared.unsatisfied(|_| true)
    }
}

impl Shared {
    pub(super) fn reasons(&self) -> Vec<String> {
        match self.status.phase {
            Phase::Stopping => {
                let failure = self.failure.as_ref().map(|reason| format!(": {reason}"));
                vec![format!("the pod is stopping{}", failure.unwrap_or_default())]
            }
            Phase::Preparing | Phase::Standby => vec![self.current_stage()],
            Phase::Running => {
                let mut reasons = self.unsatisfied(|service| service.essential);
                // A service without its database often reports something else, so the database comes first.
                let database = self.status.database.as_ref();
                if let Some(cause) = database.and_then(|database| database.cause.as_ref())
                    && !reasons.is_empty()
                {
                    reasons.insert(0, format!("database: {cause}"));
                }
                reasons
            }
        }
    }

    fn current_stage(&self) -> String {
        let stages = self.stages.iter().rev().map(|stage| &stage.view);
        match stages.into_iter().find(|stage| stage.state != StageState::Done) {
            Some(stage) => {
                let cause = stage.cause.as_deref().unwrap_or(stage.state.name());
                format!("{}: {cause}", stage.name)
            }
            None => "starting".to_owned(),
        }
    }

    fn unsatisfied(&self, selected: impl Fn(&ServiceView) -> bool) -> Vec<String> {
        let services = self.status.services.iter();
        services
            .filter(|service| !service.satisfied && selected(service))
            .map(reason)
            .collect()
    }
}

fn reason(service: &ServiceView) -> String {
    let mut text = format!("{}: {}", service.name, service.state.name());
    if let Some(cause) = &service.cause {
        text = format!("{text}: {cause}");
    }
    // In a backoff the cause already says how the last run ended.
    if let Some(exit) = &service.last_exit
        && service.state != ServiceState::Backoff
    {
        text = format!("{text}; its last run: {exit}");
    }
    text
}
