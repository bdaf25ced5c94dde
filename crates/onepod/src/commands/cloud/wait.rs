//! Waits for the front-end's first passes. The pod is ready before them, and oned accepts an image only when it has measured its
//! datastore, 15 s after the start (7.4.0, `ImageManager::timer_action`).

use std::time::Duration;

use onepod_cloud::declared::Source;
use onepod_os::paths::Paths;
use tokio::time::{Instant, sleep};

use crate::commands::{pod_status, print_error};

const TIMEOUT: Duration = Duration::from_mins(1);
const INTERVAL: Duration = Duration::from_millis(500);

/// Returns at once unless a ready front-end is about to create objects. Downloads are not waited for.
pub(crate) async fn until_created(source: &Source, paths: &Paths) {
    let deadline = Instant::now() + TIMEOUT;
    if source.is_empty() || !is_creating(paths).await {
        return;
    }
    print_error("waiting for the objects of the declared cloud");
    while is_creating(paths).await {
        if Instant::now() >= deadline {
            return print_error("some of them do not exist yet: see `onepod status`");
        }
        sleep(INTERVAL).await;
    }
}

async fn is_creating(paths: &Paths) -> bool {
    pod_status(&paths.control())
        .await
        .is_some_and(|status| status.ready && status.declared.as_ref().is_none_or(|cloud| cloud.waiting > 0))
}
