//! The channel from a run to the supervisor.

use tokio::sync::mpsc::UnboundedSender;

use crate::machine::Index;
use crate::{RunEvent, UnitEvent};

/// Reports the events of one run to the supervisor.
#[derive(Debug, Clone)]
pub(super) struct Reporter {
    pub(super) unit: Index,
    pub(super) run: u32,
    pub(super) reports: UnboundedSender<UnitEvent>,
}

impl Reporter {
    pub(super) fn report(&self, event: RunEvent) {
        // Without a receiver the supervisor has finished.
        let _ = self.reports.send(UnitEvent {
            unit: self.unit,
            run: self.run,
            event,
        });
    }
}
