//! Watches the database of a front-end that an administrator has set up for OpenNebula's own Raft.
//!
//! That Raft can lose changes that it has confirmed, and then its servers have different databases although `onezone show` reports equal logs
//! (docs/decisions/03-one-active-front-end.md). Nothing in OpenNebula tells that, but the log in the database does.

use std::time::Duration;

use onepod_database::raft_log;
use onepod_os::paths::Paths;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::Settings;
use onepod_settings::federation;
use onepod_status::StatusBoard;
use tokio::time::sleep_until;

/// The time between two looks: 61 s.
const INTERVAL: Duration = BEAT.saturating_mul(15);

const SOURCE: &str = "raft";

/// Watches until it is dropped. Returns at once for a front-end without Raft.
pub async fn watch(settings: &Settings, paths: &Paths, board: &StatusBoard) {
    if federation::is_single(paths) {
        return;
    }
    warn(
        board,
        "OpenNebula's Raft can lose changes that it has confirmed: see \"OpenNebula's own Raft\" in docs/high-availability.md",
    );
    let mut skipped = Skipped::default();
    let mut is_reported = false;
    loop {
        match raft_log::skipped_records(settings, paths).await {
            Ok(count) => {
                if let Some(rise) = skipped.update(count) {
                    warn(
                        board,
                        &format!(
                            "{rise} changes of the zone are missing in this server's database, and never come: see \
                             docs/runbooks/OpenNebulaRaftDiverged.md"
                        ),
                    );
                }
                board.set_raft_skipped_records(skipped.lasting);
            }
            Err(error) if !is_reported => {
                tracing::warn!("{SOURCE}: cannot compare the log with the database: {error}");
                is_reported = true;
            }
            Err(_) => {}
        }
        sleep_until(wakeups::next(INTERVAL)).await;
    }
}

fn warn(board: &StatusBoard, text: &str) {
    tracing::warn!("{SOURCE}: {text}");
    board.error(SOURCE, text);
}

/// Skipped records. Those of one look only may be on their way: oned applies several at the same time. The first look is before its start.
#[derive(Debug)]
struct Skipped {
    last: u64,
    /// Found by two looks.
    lasting: u64,
}

impl Default for Skipped {
    fn default() -> Self {
        let last = u64::MAX;
        Self { last, lasting: 0 }
    }
}

impl Skipped {
    /// Returns the number if it has risen.
    fn update(&mut self, count: u64) -> Option<u64> {
        let lasting = count.min(self.last);
        let has_risen = lasting > self.lasting;
        self.last = count;
        self.lasting = lasting;
        has_risen.then_some(lasting)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_on_their_way_are_not_skipped() {
        let mut skipped = Skipped::default();
        for (count, expected, lasting) in [
            (1, Some(1), 1),
            (4, None, 1),
            (1, None, 1),
            (3, None, 1),
            (3, Some(3), 3),
            // Seeded from another server.
            (0, None, 0),
        ] {
            assert_eq!(
                (skipped.update(count), skipped.lasting),
                (expected, lasting),
                "{count}"
            );
        }
    }
}
