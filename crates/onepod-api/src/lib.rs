//! The filter in front of oned. Every call passes it, also those of Sunstone, OneFlow, OneGate, the drivers and onepod itself.
//!
//! ```text
//! client ─► :2633 `xmlrpc` ─┐                                     ┌─► 127.0.0.1:12633
//!                           ├─► `filter`: `caller`, `rules`, `audit` ─┤         oned
//! client ─► :2634 `grpc` ───┘                                     └─► 127.0.0.1:12634
//! ```
//!
//! Guarantees:
//!
//! - oned gets only what the filter has read. A request is written again from its parameters, and one that cannot be read is refused.
//! - A call is sent to oned at most once. An answer that says "not executed" is true.
//! - A port is open only while oned listens behind it, so clients and proxies still learn from a refused connection that they may retry.
//! - A client takes one of oned's connections only when its request is complete, and requests share a fixed amount of memory.
//!
//! The filter decides no permissions of its own. It asks oned, with the caller's session.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use std::sync::Arc;
use std::time::Duration;
use std::{io, thread};

use onepod_database::proxy::Traffic;
use tokio::runtime::Builder;
use tokio::sync::{Notify, oneshot};
use tokio::time::timeout;

mod audit;
mod budget;
mod call;
mod caller;
mod config;
mod connector;
mod filter;
mod grpc;
mod oned;
mod port;
mod rules;
mod template;
mod xmlrpc;
pub mod zone;

pub use config::Config;
pub use grpc::{protobuf, status};

use filter::Filter;

/// How long a stop waits for clients that are still receiving an answer.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);

/// The running filter. Its ports close when it is dropped.
#[derive(Debug)]
pub struct Server {
    stop: oneshot::Sender<()>,
    stopped: oneshot::Receiver<()>,
}

/// The parts of the pod that learn of calls.
#[derive(Debug, Default)]
pub struct Observers {
    /// The database's proxy learns which statements are oneadmin's.
    pub traffic: Option<Traffic>,
    /// After a call that may have brought a host or a datastore to the cloud.
    pub places_changed: Arc<Notify>,
}

impl Server {
    /// Serves on a thread of its own, so that neither a long answer nor a stalled volume makes the other wait.
    pub fn start(config: Config, observers: Observers) -> io::Result<Self> {
        rules::Import::prepare(&config.paths.administrators_imports()).map_err(io::Error::other)?;
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let (stop, is_stopping) = oneshot::channel();
        let (has_stopped, stopped) = oneshot::channel();
        let serve = async move {
            let filter = Arc::new(Filter::new(config, observers));
            tokio::select! {
                _ = is_stopping => {}
                _ = async { tokio::join!(xmlrpc::serve(&filter), grpc::serve(&filter)) } => {}
            }
            let _ = timeout(DRAIN_TIMEOUT, filter.all_answered()).await;
        };
        thread::Builder::new().name("api".to_owned()).spawn(move || {
            runtime.block_on(serve);
            runtime.shutdown_background();
            let _ = has_stopped.send(());
        })?;
        Ok(Self { stop, stopped })
    }

    /// Closes the ports, and delivers the answers that oned has given before its exit.
    pub async fn stop(self) {
        drop(self.stop);
        let _ = self.stopped.await;
    }
}

#[cfg(test)]
mod tests;
