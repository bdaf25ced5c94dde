//! What the board shows after what the stages and the supervisor have recorded.

use super::*;
use crate::errors::{MAX_ERROR_LENGTH, MAX_ERRORS};

#[test]
fn stage_waits_is_done_or_fails() {
    let board = StatusBoard::new();
    let last = || {
        let stage = board.stages().pop().unwrap();
        (stage.state, stage.cause)
    };
    let stage = board.stage("database");
    assert_eq!(last(), (StageState::Running, None));
    stage.waiting("refused");
    stage.waiting("refused");
    assert_eq!(last(), (StageState::Waiting, Some("refused".to_owned())));
    stage.note("a warning");
    stage.done();
    assert_eq!(last(), (StageState::Done, None));
    assert_eq!(board.stages()[0].notes, ["a warning"]);

    board.stage("render").waiting("refused");
    assert_eq!(
        last(),
        (StageState::Failed, Some("refused".to_owned())),
        "dropped before it was done"
    );
}

#[test]
fn no_message_keeps_the_input_of_a_program() {
    let message = "mysql failed with exit code 1; its last lines:\n  (1,'canary')\n  ERROR 2006 (HY000) at line 9: Server has gone away";
    let text = || Some(message.to_owned());
    let board = StatusBoard::new();
    let stage = board.stage("restore");
    stage.waiting(message);
    stage.remark_on_restore(message);
    board.error("backup", message);
    let service = ServiceView {
        cause: text(),
        last_exit: text(),
        ..ServiceView::default()
    };
    board.set_services(vec![service], true);
    board.set_timers(vec![TimerView {
        name: "purge".to_owned(),
        state: ServiceState::Waiting,
        schedule: String::new(),
        next: None,
        last: None,
        last_result: text(),
        runs: 1,
        failures: 1,
    }]);
    board.set_backup(BackupView {
        last_drill: Some(DrillView {
            problem: text(),
            ..DrillView::default()
        }),
        ..BackupView::default()
    });
    board.fail(message);

    let report = format!("{:?}", board.report(board.status()));
    assert!(!report.contains("canary"), "{report}");
    assert_eq!(
        report.matches("at line 9: Server has gone away").count(),
        9,
        "{report}"
    );
}

#[test]
fn timeline_has_the_runs_of_the_start() {
    let board = StatusBoard::new();
    board.stage("settings").done();
    for (state, pid, started_up) in [
        (ServiceState::Waiting, None, false),
        (ServiceState::Starting, Some(2), false),
        (ServiceState::Backoff, None, false),
        (ServiceState::Starting, Some(3), false),
        (ServiceState::Ready, Some(3), true),
        (ServiceState::Unready, Some(3), true),
        (ServiceState::Starting, Some(4), true),
    ] {
        let service = ServiceView {
            name: "oned".to_owned(),
            state,
            pid,
            ..ServiceView::default()
        };
        board.set_services(vec![service], started_up);
    }
    let bars = board.status().timeline;
    let bars: Vec<_> = bars
        .iter()
        .map(|bar| (bar.name.as_str(), bar.ready.is_some(), bar.failed.is_some()))
        .collect();
    assert_eq!(
        bars,
        [
            ("settings", true, false),
            ("oned", false, true),
            ("oned", true, false)
        ]
    );
    assert_eq!(board.start_seconds().len(), 1);
}

#[test]
fn lost_database_is_the_first_reason_of_an_unready_pod() {
    let board = StatusBoard::new();
    let set_oned = |satisfied, state| {
        let oned = ServiceView {
            name: "oned".to_owned(),
            essential: true,
            satisfied,
            state,
            ..ServiceView::default()
        };
        board.set_services(vec![oned], true);
    };
    board.set_phase(Phase::Running);
    board.set_database(DatabaseView::default());
    set_oned(true, ServiceState::Ready);
    board.lose_database("db:3306: connection refused");
    assert_eq!(board.reasons(), Vec::<String>::new());
    set_oned(false, ServiceState::Unready);
    assert_eq!(
        board.reasons(),
        ["database: db:3306: connection refused", "oned: unready"]
    );
    board.set_database_lock(DatabaseLock::Held);
    assert_eq!(board.reasons(), ["oned: unready"]);
}

#[test]
fn a_standby_that_loses_the_database_cannot_take_over() {
    let board = StatusBoard::new();
    board.expect_others();
    let stage = board.stage("takeover");
    stage.waiting("db:3306: connection refused");
    assert_eq!(board.standby(), None, "it has not seen the lease yet");
    let lease = || LeaseView {
        pod: "one-0".to_owned(),
        ..LeaseView::default()
    };
    stage.standby("one-0 is active", lease());
    assert_eq!(board.standby(), Some("standby\n"));
    stage.waiting("db:3306: connection refused");
    assert_eq!(board.standby(), None);
    assert_eq!(board.reasons(), ["takeover: db:3306: connection refused"]);
    assert_eq!(board.status().lease, None, "who is active is unknown");
    stage.standby("one-0 is active", lease());
    assert_eq!(board.standby(), Some("standby\n"));
    stage.take_over(lease(), None);
    stage.waiting("a session of another client");
    assert_eq!(
        (board.standby(), board.status().role),
        (Some("taking over\n"), Some(Role::Active))
    );
}

fn taken_from(former: &str, reason: TakeoverReason) -> LeaseView {
    LeaseView {
        takeover: Some(TakeoverView {
            reason,
            former: former.to_owned(),
            downtime_seconds: None,
        }),
        ..LeaseView::default()
    }
}

/// Otherwise the Services would wait until all services have started, and not only for oned.
#[test]
fn a_restarted_container_takes_over_from_itself() {
    for (reason, answer) in [
        (TakeoverReason::Restart, Some("taking over\n")),
        (TakeoverReason::New, None),
    ] {
        let board = StatusBoard::new();
        board.expect_others();
        board.stage("takeover").take_over(taken_from("", reason), None);
        assert_eq!(board.standby(), answer, "{reason:?}");
    }
}

/// It is measured once: from the end of the last front-end until this one is ready for the first time.
#[test]
fn the_downtime_of_a_takeover_includes_that_of_the_last_front_end() {
    let board = StatusBoard::new();
    let lease = taken_from("one-1", TakeoverReason::Expired);
    board
        .stage("database")
        .take_over(lease, Some(Duration::from_secs(8)));
    let measured = || board.status().lease.unwrap().takeover.unwrap().downtime_seconds;
    let set_oned = |satisfied| {
        let oned = ServiceView {
            essential: true,
            satisfied,
            ..ServiceView::default()
        };
        board.set_services(vec![oned], false);
    };
    set_oned(false);
    board.set_phase(Phase::Running);
    assert_eq!(measured(), None);
    assert!(board.downtime() >= Duration::from_secs(8), "if it gives up now");
    set_oned(true);
    assert_eq!((measured(), board.downtime()), (Some(9), Duration::ZERO));
    set_oned(false);
    set_oned(true);
    assert_eq!(measured(), Some(9));
}

#[test]
fn last_errors_are_kept_and_repetitions_counted() {
    let board = StatusBoard::new();
    for number in 0..60 {
        board.error("oned", &format!("error {number}"));
        board.error("oned", &format!("error {number}"));
    }
    board.error("fireedge", &"ä".repeat(MAX_ERROR_LENGTH));
    let errors = board.errors();
    assert_eq!(errors.len(), MAX_ERRORS);
    assert_eq!((errors[0].text.as_str(), errors[0].times), ("error 11", 2));
    assert_eq!(errors[49].text.len(), MAX_ERROR_LENGTH);
}
