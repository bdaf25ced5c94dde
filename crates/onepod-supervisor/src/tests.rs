//! The supervisor with built-in functions as tasks and timers, over days of simulated time.

use std::path::Path;
use std::sync::atomic::{AtomicI64, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};

use jiff::Timestamp;
use jiff::tz::TimeZone;
use onepod_os::log::Format;
use tempfile::TempDir;
use tokio::sync::mpsc::UnboundedSender;
use tokio::task::JoinHandle;
use tokio::time::sleep;

use super::handle::{CommandError, Handle, channel};
use super::*;
use crate::services::builtin::Trigger;

const START: &str = "2026-11-23T18:00:00Z";

const HOUR: Duration = Duration::from_hours(1);

/// A built-in function and its calls.
#[derive(Debug, Clone, Default)]
struct Calls {
    /// Seconds since the start.
    times: Arc<Mutex<Vec<u64>>>,
    triggers: Arc<Mutex<Vec<Trigger>>>,
    /// This many calls fail before one succeeds.
    failing: Arc<AtomicU32>,
    /// Duration of a call.
    seconds: Arc<AtomicU32>,
}

impl Calls {
    fn times(&self) -> Vec<u64> {
        self.times.lock().unwrap().clone()
    }

    fn failing(self, calls: u32) -> Self {
        self.failing.store(calls, Ordering::Relaxed);
        self
    }

    fn taking(self, seconds: u32) -> Self {
        self.seconds.store(seconds, Ordering::Relaxed);
        self
    }

    async fn call(self, started: Instant, trigger: Trigger) -> Result<(), String> {
        self.triggers.lock().unwrap().push(trigger);
        self.times.lock().unwrap().push(started.elapsed().as_secs());
        let seconds = self.seconds.load(Ordering::Relaxed);
        sleep(Duration::from_secs(seconds.into())).await;
        let fails = self
            .failing
            .try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1))
            .is_ok();
        if fails {
            Err("out of order".to_owned())
        } else {
            Ok(())
        }
    }
}

/// A running supervisor with one task or timer.
struct Pod {
    root: TempDir,
    handle: Handle,
    stop: UnboundedSender<()>,
    board: StatusBoard,
    readiness: watch::Receiver<PodReadiness>,
    /// Added to the wall clock, in seconds.
    shift: Arc<AtomicI64>,
    clock_reads: Arc<AtomicU32>,
    shutdown: JoinHandle<ShutdownReason>,
}

impl Pod {
    fn new(services: &str, calls: &Calls) -> Self {
        Self::with(TempDir::new().unwrap(), services, calls, |_| {})
    }

    /// `before` sends requests before the supervisor runs.
    fn with(root: TempDir, services: &str, calls: &Calls, before: impl FnOnce(&Handle)) -> Self {
        let config = Config::parse(Path::new("services.toml"), services).unwrap();
        let null = std::fs::File::options().write(true).open("/dev/null").unwrap();
        let started = Instant::now();
        let shift = Arc::new(AtomicI64::new(0));
        let clock_reads = Arc::new(AtomicU32::new(0));
        let shifted = Arc::clone(&shift);
        let counted = Arc::clone(&clock_reads);
        let calls = calls.clone();
        let board = StatusBoard::new();
        let readiness = watch::Sender::default();
        let context = SupervisorContext {
            bootstrapping: false,
            readiness: readiness.clone(),
            // No process is started here.
            reaper: Reaper::default(),
            log: Log::start(Format::Text, null.into()).unwrap(),
            board: board.clone(),
            paths: Paths::new(root.path()),
            inherited: Inherited::default(),
            identity: Identity::default(),
            builtins: Builtins::default().with("credentials", move |trigger| {
                Box::pin(calls.clone().call(started, trigger))
            }),
            clock: Arc::new(move || {
                counted.fetch_add(1, Ordering::Relaxed);
                let shift = jiff::SignedDuration::from_secs(shifted.load(Ordering::Relaxed));
                let now = START.parse::<Timestamp>().unwrap() + started.elapsed() + shift;
                now.to_zoned_datetime(TimeZone::UTC)
            }),
        };
        let (handle, commands) = channel();
        before(&handle);
        let (stop, mut requests) = StopRequests::channel();
        let shutdown = tokio::spawn(async move { supervise(config, context, commands, &mut requests).await });
        Self {
            root,
            handle,
            stop,
            board,
            readiness: readiness.subscribe(),
            shift,
            clock_reads,
            shutdown,
        }
    }

    async fn stop(self) -> ShutdownReason {
        self.stop.send(()).unwrap();
        self.shutdown.await.unwrap()
    }
}

fn timer(schedule: &str) -> String {
    format!("[timers.a]\nbuiltin = \"credentials\"\nschedule = {{ {schedule} }}\n")
}

const TASK: &str = "[tasks.a]\nbuiltin = \"credentials\"\nessential = true\n";

#[tokio::test(start_paused = true)]
async fn essential_task_ends_the_pod_after_five_failures() {
    let calls = Calls::default().failing(u32::MAX);
    let started = Instant::now();
    let pod = Pod::new(TASK, &calls);
    let board = pod.board.clone();
    assert_eq!(
        pod.shutdown.await.unwrap(),
        ShutdownReason::Failed(
            "a: failed 5 times in a row without success; last failure: out of order".to_owned()
        )
    );
    let took = started.elapsed();
    assert_eq!(calls.times().len(), 5);
    assert!(
        took >= Duration::from_secs(6),
        "0.5 + 1 + 2 + 4 s, less a fifth at most: {took:?}"
    );
    assert!(
        took <= Duration::from_millis(7_600),
        "0.5 + 1 + 2 + 4 s, less a fifth at most: {took:?}"
    );
    assert!(
        board.reasons()[0].starts_with("the pod is stopping: a: failed 5 times"),
        "{:?}",
        board.reasons()
    );
}

#[tokio::test(start_paused = true)]
async fn task_is_retried_until_it_succeeds_and_repeated_on_request() {
    let calls = Calls::default().failing(3);
    let pod = Pod::new(TASK, &calls);
    sleep(HOUR).await;
    assert_eq!(calls.times().len(), 4);
    assert!(pod.board.started_up());
    assert!(pod.board.reasons().is_empty());
    assert_eq!(pod.handle.restart("a").await, Ok(()));
    assert_eq!(calls.times().len(), 5);
    let calls = calls.failing(1);
    assert_eq!(
        pod.handle.restart("a").await,
        Err(CommandError::Failed {
            name: "a".to_owned(),
            cause: "out of order".to_owned()
        })
    );
    assert!(pod.board.reasons().is_empty(), "it had succeeded before");
    sleep(HOUR).await;
    assert_eq!(calls.times().len(), 7, "it is retried");
    assert_eq!(
        pod.handle.restart("b").await,
        Err(CommandError::Unknown("b".to_owned()))
    );
    let handle = pod.handle.clone();
    assert_eq!(pod.stop().await, ShutdownReason::Requested);
    assert_eq!(handle.restart("a").await, Err(CommandError::Stopping));
}

#[tokio::test(start_paused = true)]
async fn running_task_is_repeated_on_request() {
    let calls = Calls::default().taking(10);
    let pod = Pod::new(TASK, &calls);
    sleep(Duration::from_secs(5)).await;
    assert_eq!(pod.handle.restart("a").await, Ok(()));
    assert_eq!(calls.times(), [0, 10]);
    assert_eq!(pod.stop().await, ShutdownReason::Requested);
}

#[tokio::test(start_paused = true)]
async fn task_is_stopped_after_its_timeout() {
    let calls = Calls::default().taking(100);
    let pod = Pod::new(TASK, &calls);
    sleep(Duration::from_secs(150)).await;
    assert!(calls.times().len() >= 2, "{:?}", calls.times());
    let cause = pod.board.services()[0].last_exit.clone().unwrap();
    assert_eq!(cause, "took longer than 60 s; stopped");
    assert_eq!(pod.stop().await, ShutdownReason::Requested);
}

#[tokio::test(start_paused = true)]
async fn timers_follow_their_schedules() {
    for (schedule, per_day, first) in [
        ("cron = \"0 0 * * *\"", 1, 6 * 3_600),
        ("every_seconds = 600", 144, 600),
        ("at_seconds = [10, 40]", 2_880, 10),
    ] {
        let calls = Calls::default();
        let pod = Pod::new(&timer(schedule), &calls);
        sleep(HOUR * 24 * 3).await;
        let times = calls.times();
        assert!(
            times.len().abs_diff(3 * per_day) <= 1,
            "{schedule}: {}",
            times.len()
        );
        assert_eq!(times[0], first, "{schedule}");
        let reads = pod.clock_reads.load(Ordering::Relaxed);
        assert!(
            u64::from(reads) / (3 * 24 * 60) <= 10,
            "{schedule}: each of the {reads} reads of the clock is a wake-up"
        );
        assert_eq!(pod.stop().await, ShutdownReason::Requested, "{schedule:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn change_of_the_clock_is_noticed_within_a_minute() {
    let calls = Calls::default();
    let pod = Pod::new(&timer("cron = \"0 0 * * *\""), &calls);
    sleep(HOUR).await;
    assert_eq!(calls.times(), [0_u64; 0]);
    pod.shift.store(86_400, Ordering::Relaxed);
    sleep(Duration::from_secs(61)).await;
    assert_eq!(calls.times().len(), 1, "midnight has passed");
    sleep(HOUR).await;
    assert_eq!(calls.times().len(), 1);
    pod.shift.store(-86_400, Ordering::Relaxed);
    sleep(HOUR * 24).await;
    assert_eq!(
        calls.times().len(),
        2,
        "the next midnight, not the one in two days"
    );
    assert_eq!(pod.stop().await, ShutdownReason::Requested);
}

#[tokio::test(start_paused = true)]
async fn failed_daily_run_is_repeated_at_growing_intervals() {
    let calls = Calls::default().failing(3);
    let pod = Pod::new(&timer("cron = \"0 0 * * *\""), &calls);
    sleep(HOUR * 29).await;
    let minutes: Vec<u64> = calls.times().iter().map(|second| second / 60 - 6 * 60).collect();
    assert_eq!(minutes, [0, 15, 45, 105], "minutes after midnight");
    assert_eq!(pod.stop().await, ShutdownReason::Requested);
}

#[tokio::test(start_paused = true)]
async fn missed_daily_run_is_made_up_for_once() {
    let schedule = timer("cron = \"0 0 * * *\"");
    let calls = Calls::default();
    let mut root = TempDir::new().unwrap();
    // The first pod has never run it, and does not live until midnight.
    for (last, runs) in [(None, 0), (Some("2026-11-22T00:00:00Z run\n"), 1), (None, 1)] {
        let last_run = Paths::new(root.path()).timers().join("a");
        if let Some(last) = last {
            std::fs::write(&last_run, last).unwrap();
        }
        let mut pod = Pod::with(root, &schedule, &calls, |_| {});
        sleep(Duration::from_mins(1)).await;
        assert_eq!(calls.times().len(), runs, "{last:?}");
        assert_eq!(
            pod.board.status().timers[0].last.is_some(),
            runs > 0,
            "what has never run is not shown as run"
        );
        let kept = std::fs::read_to_string(last_run).unwrap();
        assert!(kept.starts_with("2026-11-23T18:0"), "{kept}");
        root = std::mem::replace(&mut pod.root, TempDir::new().unwrap());
        assert_eq!(pod.stop().await, ShutdownReason::Requested, "{last:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn requests_during_a_timers_run_share_the_next_one() {
    let calls = Calls::default().taking(30).failing(1);
    let pod = Pod::new(&timer("cron = \"0 19 * * *\""), &calls);
    sleep(HOUR + Duration::from_secs(1)).await;
    tokio::try_join!(pod.handle.restart("a"), pod.handle.restart("a")).unwrap();
    assert_eq!(calls.times(), [3_600, 3_630]);
    assert_eq!(
        *calls.triggers.lock().unwrap(),
        [Trigger::Automatic, Trigger::Request]
    );
    assert_eq!(pod.stop().await, ShutdownReason::Requested);
}

#[tokio::test(start_paused = true)]
async fn task_of_the_leader_waits_for_the_lead() {
    let calls = Calls::default();
    let services = TASK.to_owned() + "role = \"leader\"\n";
    let pod = Pod::with(TempDir::new().unwrap(), &services, &calls, |handle| {
        handle.set_leader(false);
    });
    sleep(HOUR).await;
    assert_eq!(calls.times(), [0_u64; 0]);
    assert!(pod.board.started_up());
    assert!(pod.board.reasons().is_empty());
    assert!(matches!(
        pod.handle.restart("a").await,
        Err(CommandError::Conflict { .. })
    ));
    pod.handle.set_leader(true);
    sleep(HOUR).await;
    assert_eq!(calls.times(), [3_600]);
    assert_eq!(pod.stop().await, ShutdownReason::Requested);
}

#[tokio::test(start_paused = true)]
async fn first_reason_of_a_shutdown_is_kept() {
    let calls = Calls::default().taking(30);
    let pod = Pod::new(TASK, &calls);
    sleep(Duration::from_secs(1)).await;
    pod.handle.shut_down("the database is somebody else's".to_owned());
    pod.handle.shut_down("a later reason".to_owned());
    let board = pod.board.clone();
    assert_eq!(
        pod.shutdown.await.unwrap(),
        ShutdownReason::Failed("the database is somebody else's".to_owned())
    );
    assert_eq!(
        board.reasons(),
        ["the pod is stopping: the database is somebody else's"]
    );

    let early = Pod::with(TempDir::new().unwrap(), TASK, &Calls::default(), |handle| {
        handle.shut_down("not even begun".to_owned());
    });
    assert_eq!(
        early.shutdown.await.unwrap(),
        ShutdownReason::Failed("not even begun".to_owned())
    );
}

#[tokio::test(start_paused = true)]
async fn a_function_knows_whether_it_was_requested() {
    let calls = Calls::default();
    let pod = Pod::new(&timer("every_seconds = 60"), &calls);
    sleep(Duration::from_secs(70)).await;
    pod.handle.restart("a").await.unwrap();
    sleep(Duration::from_secs(65)).await;
    let mut triggers = calls.triggers.lock().unwrap().clone();
    triggers.dedup();
    assert_eq!(
        triggers,
        [Trigger::Automatic, Trigger::Request, Trigger::Automatic]
    );
    pod.stop().await;
}

#[tokio::test(start_paused = true)]
async fn readiness_follows_the_essential_units_and_the_stop() {
    let pod = Pod::new(TASK, &Calls::default().taking(5));
    let readiness = pod.readiness.clone();
    sleep(Duration::from_secs(4)).await;
    assert_eq!(*readiness.borrow(), PodReadiness::Unready);
    sleep(Duration::from_secs(2)).await;
    assert_eq!(*readiness.borrow(), PodReadiness::Ready);
    pod.stop().await;
    assert_eq!(*readiness.borrow(), PodReadiness::Stopping);
}
