//! Waits for the front-end's first passes. The pod is ready before them, and oned accepts an image only when it has measured its
//! datastore, 15 s after the start (7.4.0, `ImageManager::timer_action`).

use std::time::Duration;

use hyper::Method;
use onepod_cloud::declared::Source;
use onepod_os::http;
use onepod_os::paths::Paths;
use onepod_status::view::Status;
use tokio::time::{Instant, sleep};

use crate::commands::print_error;

const TIMEOUT: Duration = Duration::from_mins(1);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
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
    let answer = http::through(&paths.control(), Method::GET, "/status", REQUEST_TIMEOUT).await;
    let status = answer
        .ok()
        .and_then(|answer| serde_json::from_str::<Status>(&answer.body).ok());
    status
        .is_some_and(|status| status.ready && status.declared.as_ref().is_none_or(|cloud| cloud.waiting > 0))
}
