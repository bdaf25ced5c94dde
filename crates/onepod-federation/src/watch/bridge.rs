//! Keeps a slave's bridge from gRPC to XML-RPC listening.

use std::sync::Arc;
use std::time::Duration;

use onepod_os::wakeups::{self, BEAT};
use onepod_settings::federation::GRPC_BRIDGE;
use tokio::time::sleep_until;

use super::pod::{Pod, SOURCE};
use crate::grpc;

/// The time between two attempts to listen: 16 s.
const LISTEN_INTERVAL: Duration = BEAT.saturating_mul(4);

/// On a slave: passes oned's gRPC calls on to the master.
pub async fn bridge_grpc(pod: Arc<impl Pod>) {
    while pod.initial_settings().zone_link().is_some() {
        let Err(error) = grpc::serve(pod.paths()).await;
        let problem =
            format!("cannot listen on {GRPC_BRIDGE}, so oned cannot call the master by gRPC: {error}");
        tracing::error!("{SOURCE}: {problem}");
        pod.board().error(SOURCE, &problem);
        sleep_until(wakeups::next(LISTEN_INTERVAL)).await;
    }
}
