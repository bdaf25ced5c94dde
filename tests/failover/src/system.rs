//! What the measurement needs of several front-ends, whatever decides which one is active.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;

use crate::clients::Service;
use crate::faults::Fault;

/// Front-ends that run, and what they need.
pub(crate) trait System {
    type Service: Service + Sync;

    fn service(&self) -> Self::Service;

    /// Lets a fault happen to the active front-end, and waits until all are good again. `answers` waits until a write that is sent from now
    /// on is acknowledged.
    fn happen(&mut self, fault: Fault, answers: &dyn Fn() -> Result<()>) -> Result<()>;

    /// Those who wrote to a common database since the last call, in order, each as often as it began.
    fn writers(&self) -> Result<Vec<String>>;

    /// How long the active oned took to start; `None` if clients do not wait for a start.
    fn start_time(&mut self) -> Result<Option<Duration>> {
        Ok(None)
    }

    /// Copies the logs of all containers and databases.
    fn copy_logs(&self, to: &Path) -> Result<()>;
}
