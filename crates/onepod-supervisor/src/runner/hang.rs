//! Notices that a start of oned hangs.
//!
//! If one hypervisor driver fails to start after another one has started, oned begins to exit, and then waits for ever for the driver
//! that runs (`Driver::~Driver`, seen with 7.4.0). Other services are not watched, because nothing is known about their waits.

use std::time::Duration;

use hyper::Method;
use one_xmlrpc::Endpoint;
use onepod_os::process::progress::{Progress, STALL_TIME, Sample};
use rustix::process::Pid;
use tokio::time::sleep;

use crate::probe;
use crate::services::builtin::{Builtins, EXPECT_NO_DATABASE_WORK};

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

/// Returns when oned has neither worked nor waited for its database or for a command's hold for [`STALL_TIME`].
pub(super) async fn until_hung(pid: Pid, api: &Endpoint, builtins: &Builtins, is_held: impl Fn() -> bool) {
    // The time is that of the samples, so the time in which the whole container is frozen does not count.
    let mut progress = Progress::default();
    let mut now = Duration::ZERO;
    loop {
        sleep(SAMPLE_INTERVAL).await;
        now += SAMPLE_INTERVAL;
        if !is_held()
            && builtins.succeeds(EXPECT_NO_DATABASE_WORK).await
            && let Some(sample) = Sample::of_group(pid).await
        {
            if progress.observe(sample, now) < STALL_TIME {
                continue;
            }
            // An oned that only refuses the probe's login is idle too.
            if probe::answers(Method::GET, &api.to_string()).await.is_err() {
                return;
            }
        }
        progress = Progress::default();
    }
}
