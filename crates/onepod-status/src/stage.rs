//! A stage of the start reports its progress, and what it learns about other front-ends.

use std::time::{Duration, Instant};

use onepod_os::quotations::without_input;

use crate::view::{LeaseView, Phase, Role, StageState, StageView, TakeoverReason};
use crate::{Downtime, StatusBoard};

#[derive(Debug)]
pub(crate) struct StageRecord {
    pub(crate) started: Instant,
    /// Its `seconds` are valid once the stage is over.
    pub(crate) view: StageView,
}

impl StatusBoard {
    /// Starts a stage.
    #[must_use]
    pub fn stage(&self, name: &str) -> Stage {
        let mut shared = self.lock();
        shared.stages.push(StageRecord {
            started: Instant::now(),
            view: StageView {
                name: name.to_owned(),
                state: StageState::Running,
                seconds: 0.0,
                cause: None,
                notes: Vec::new(),
            },
        });
        Stage {
            board: self.clone(),
            index: shared.stages.len() - 1,
        }
    }
}

/// A stage that runs. If it is dropped before [`Stage::done`], it has failed or was cancelled.
#[derive(Debug)]
pub struct Stage {
    board: StatusBoard,
    index: usize,
}

impl Stage {
    pub fn board(&self) -> &StatusBoard {
        &self.board
    }

    /// Records and logs what the stage waits for, once for each cause.
    pub fn waiting(&self, cause: &str) {
        let shown = Some(without_input(cause));
        self.update(|stage| {
            let stage = &mut stage.view;
            if stage.cause != shown || stage.state != StageState::Waiting {
                tracing::warn!("{}: waiting: {cause}", stage.name);
            }
            stage.state = StageState::Waiting;
            stage.cause = shown;
        });
        let mut shared = self.board.lock();
        if shared.status.role == Some(Role::Standby) {
            // Who is active now is unknown.
            shared.status.role = Some(Role::Unavailable);
            shared.status.lease = None;
        }
    }

    /// Records and logs that another front-end is active, which has this lease.
    pub fn standby(&self, cause: &str, lease: LeaseView) {
        self.update(|stage| {
            if stage.view.cause.as_deref() != Some(cause) {
                tracing::info!("standby: {cause}");
            }
            stage.view.state = StageState::Waiting;
            stage.view.cause = Some(cause.to_owned());
        });
        let mut shared = self.board.lock();
        shared.status.phase = Phase::Standby;
        shared.status.lease = Some(lease);
        shared.change_role(Role::Unavailable, Role::Standby);
    }

    /// Records that this front-end has taken the lease. `vacant` is how long no front-end had been ready, if that is known.
    pub fn take_over(&self, lease: LeaseView, vacant: Option<Duration>) {
        let mut shared = self.board.lock();
        let reason = lease.takeover.as_ref().map(|takeover| takeover.reason);
        shared.status.lease = Some(lease);
        shared.downtime = Some(Downtime {
            since: Instant::now(),
            before: vacant.unwrap_or_default(),
            of_takeover: vacant.is_some(),
        });
        if shared.status.role.is_some() {
            shared.status.role = Some(Role::Active);
            if reason == Some(TakeoverReason::Restart) {
                shared.took_over = Some(Instant::now());
            }
        }
        if shared.status.phase == Phase::Standby {
            shared.status.phase = Phase::Preparing;
            shared.took_over = Some(Instant::now());
            tracing::info!("standby: this front-end takes over");
        }
    }

    /// Records and logs that this front-end could not be active, and waits until it can. Kubernetes sees it as not ready, so that no
    /// update goes on to the next pod.
    pub fn cannot_take_over(&self, cause: &str) {
        {
            let mut shared = self.board.lock();
            shared.status.phase = Phase::Preparing;
            shared.took_over = None;
            shared.fail_starting_canary(cause);
        }
        self.waiting(cause);
    }

    /// Records and logs a warning that does not delay the start. The summary has it until the next start.
    pub fn note(&self, text: &str) {
        self.update(|stage| {
            tracing::warn!("{}: {text}", stage.view.name);
            stage.view.notes.push(without_input(text));
        });
    }

    /// A warning about something that has happened once, such as a file that was moved aside. The summary has it for an hour.
    pub fn note_event(&self, text: &str) {
        self.note(text);
        self.board
            .update_checks(|checks| _ = checks.start_events.insert(without_input(text)));
    }

    /// A note that is no warning, and stays out of the summary.
    pub fn remark(&self, text: &str) {
        self.update(|stage| {
            tracing::info!("{}: {text}", stage.view.name);
            stage.view.notes.push(without_input(text));
        });
        self.board
            .update_checks(|checks| _ = checks.start_remarks.insert(without_input(text)));
    }

    /// A note that belongs to a successful restore, and is no problem of the cloud.
    pub fn remark_on_restore(&self, text: &str) {
        self.note(text);
        self.board
            .update_checks(|checks| _ = checks.restore_remarks.insert(without_input(text)));
    }

    /// Records and logs that the stage has succeeded, with its duration.
    pub fn done(self) {
        self.update(|stage| {
            stage.finish(StageState::Done);
            stage.view.cause = None;
            tracing::info!("{}: done in {:.3} s", stage.view.name, stage.view.seconds);
        });
    }

    fn update(&self, change: impl FnOnce(&mut StageRecord)) {
        if let Some(stage) = self.board.lock().stages.get_mut(self.index) {
            change(stage);
        }
    }
}

impl StageRecord {
    fn finish(&mut self, state: StageState) {
        self.view.state = state;
        self.view.seconds = self.started.elapsed().as_secs_f64();
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        self.update(|stage| {
            if stage.view.state != StageState::Done {
                stage.finish(StageState::Failed);
            }
        });
    }
}
