//! A client that writes while a scenario does something to the release.

mod ledger;

use std::fmt;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, mpsc};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, ensure};
use support::opennebula::{Value, call_at};
use support::wait::pause;

use crate::cluster::until;
use crate::release::{PASSWORD, Release};
use ledger::Ledger;

/// What the client has noticed. No accepted write was lost.
pub(crate) struct Writes {
    /// Calls that ended with an error.
    pub(crate) failed: u32,
    /// The seconds before each accepted write.
    pauses: Vec<f64>,
}

impl Writes {
    /// In seconds.
    pub(crate) fn longest_pause(&self) -> f64 {
        self.pauses.iter().copied().fold(0.0, f64::max)
    }
}

impl fmt::Display for Writes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} writes, none lost, {} failed calls; seconds without writes:",
            self.pauses.len(),
            self.failed
        )?;
        let mut long = self.pauses.iter().filter(|pause| **pause > 1.0);
        long.try_for_each(|pause| write!(f, " {pause:.1}"))
    }
}

/// Writes to oneadmin's template again and again, through the Service.
pub(crate) struct Writer {
    stop: Arc<AtomicBool>,
    count: Arc<AtomicU32>,
    thread: JoinHandle<Result<Writes>>,
}

impl Writer {
    pub(crate) fn start(release: &Release, node_port: u16) -> Result<Self> {
        Self::with_patience(release, node_port, Duration::from_mins(2))
    }

    /// The writer fails when no write was accepted for this long.
    pub(crate) fn with_patience(release: &Release, node_port: u16, patience: Duration) -> Result<Self> {
        let api = release.cluster.node(node_port)?;
        let session = format!("oneadmin:{}", release.cluster.secret(PASSWORD.0, PASSWORD.1)?);
        // An earlier writer's attributes would hide a loss.
        let template = [Value::Int(0), Value::Text("WRITER=new"), Value::Int(0)];
        until("the API's Service", Duration::from_mins(1), || {
            call_at(api, &session, "one.user.update", &template)
        })?;
        let stop = Arc::new(AtomicBool::new(false));
        let count = Arc::new(AtomicU32::new(0));
        let stopped = Arc::clone(&stop);
        let counted = Arc::clone(&count);
        let thread = thread::spawn(move || {
            let mut ledger = Ledger::default();
            let mut pauses = Vec::new();
            let mut failed = 0;
            let mut last = Instant::now();
            loop {
                let entry = ledger.next_entry();
                let answer = write(api, &session, entry.to_string());
                failed += u32::from(answer == Some(false));
                if answer == Some(true) {
                    ledger.accept(entry);
                    counted.fetch_add(1, Ordering::Relaxed);
                    pauses.push(last.elapsed().as_secs_f64());
                    last = Instant::now();
                    if stopped.load(Ordering::Relaxed) {
                        break;
                    }
                    if ledger.needs_reading()
                        && let Some(Ok(user)) = call_or_give_up(api, &session, read)
                    {
                        ledger.confirm(&user);
                    }
                }
                ensure!(last.elapsed() < patience, "no write for {patience:?}");
                // The writer of a failed case must not write into the next case.
                ensure!(Arc::strong_count(&stopped) > 1, "the writer was dropped");
                // It must not take the processor from the front-ends.
                pause(Duration::from_millis(50));
            }
            // The kubelet may report only now that the pod was not ready.
            let user = until("the API's Service", Duration::from_mins(1), || {
                read(api, &session)
            })?;
            let lost = ledger.missing(&user);
            ensure!(lost.is_empty(), "accepted and lost: {lost:?}");
            Ok(Writes { failed, pauses })
        });
        Ok(Self { stop, count, thread })
    }

    /// Waits until so many more writes are accepted.
    pub(crate) fn wait_for(&self, writes: u32) -> Result<()> {
        let wanted = self.count.load(Ordering::Relaxed) + writes;
        until("accepted writes", Duration::from_mins(2), || {
            ensure!(self.count.load(Ordering::Relaxed) >= wanted, "too few");
            Ok(())
        })
    }

    /// Stops after one more write, and returns what clients have noticed.
    pub(crate) fn finish(self) -> Result<Writes> {
        self.stop.store(true, Ordering::Relaxed);
        self.thread.join().map_err(|_| anyhow!("the writer panicked"))?
    }
}

/// Whether a write was accepted; `None` without an answer.
fn write(api: SocketAddr, session: &str, attribute: String) -> Option<bool> {
    let update = move |api, session: &str| {
        let arguments = [Value::Int(0), Value::Text(&attribute), Value::Int(1)];
        call_at(api, session, "one.user.update", &arguments)
    };
    call_or_give_up(api, session, update).map(|answer| answer.is_ok())
}

fn read(api: SocketAddr, session: &str) -> Result<String> {
    call_at(api, session, "one.user.info", &[Value::Int(0)])
}

/// `None` without an answer within 2 s. A connection to a pod that is gone stays silent.
fn call_or_give_up(
    api: SocketAddr,
    session: &str,
    call: impl FnOnce(SocketAddr, &str) -> Result<String> + Send + 'static,
) -> Option<Result<String>> {
    let (sender, answer) = mpsc::channel();
    let session = session.to_owned();
    thread::spawn(move || {
        // Nobody may wait any more.
        let _ = sender.send(call(api, &session));
    });
    answer.recv_timeout(Duration::from_secs(2)).ok()
}
