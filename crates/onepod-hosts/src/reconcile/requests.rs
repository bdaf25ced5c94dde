//! Asks the loop to look now: the timer `sync-hosts` waits for a pass over all hosts, and commands leave a file.

use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;
use tokio::sync::{Notify, oneshot, watch};

/// Dropping it ends the caller's wait.
pub(super) type Pass = oneshot::Sender<()>;

#[derive(Default)]
pub(crate) struct Requests {
    passes: watch::Sender<Vec<Pass>>,
    arrived: Notify,
}

impl Requests {
    pub(crate) async fn pass(&self) {
        let (pass, ended) = oneshot::channel();
        self.passes.send_modify(|passes| passes.push(pass));
        self.arrived.notify_one();
        let _ = ended.await;
    }

    pub(super) async fn arrival(&self) {
        self.arrived.notified().await;
    }

    pub(super) fn take_passes(&self) -> Vec<Pass> {
        self.passes.send_replace(Vec::new())
    }
}

/// Makes the loop read the cloud again and look at these hosts, so that the status follows what a command has seen or done.
pub fn look_again(hosts: &[i32], paths: &Paths) {
    let ids: Vec<String> = hosts.iter().map(i32::to_string).collect();
    let file = paths.host_requests().join(rand::random::<u64>().to_string());
    if let Err(error) = files::directory(&paths.host_requests(), 0o700)
        .and_then(|()| files::write(&file, ids.join(" ").as_bytes(), 0o600))
    {
        tracing::warn!("hosts: their status may lag behind: {error}");
    }
}

/// `None` without a request.
pub(super) fn take_hosts(paths: &Paths) -> Result<Option<Vec<i32>>, FileError> {
    let mut hosts: Option<Vec<i32>> = None;
    for entry in paths.host_requests().read_dir().into_iter().flatten().flatten() {
        if !files::is_unfinished(&entry.file_name()) {
            let ids = files::read_text(&entry.path())?.unwrap_or_default();
            hosts
                .get_or_insert_default()
                .extend(ids.split(' ').filter_map(|id| id.parse::<i32>().ok()));
            files::remove(&entry.path())?;
        }
    }
    Ok(hosts)
}
