//! The thread of the lease and of the proxy. It touches no file, so a stalled volume stops neither renewals nor oned's statements.

use std::sync::LazyLock;
use std::time::Duration;
use std::{future, io, thread};

use tokio::runtime::{Builder, Handle};
use tokio::{task, time};

/// How long a reconnection waits for a file that may have changed.
const FILE_TIMEOUT: Duration = Duration::from_secs(1);

static RUNTIME: LazyLock<io::Result<Handle>> = LazyLock::new(|| {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let handle = runtime.handle().clone();
    thread::Builder::new()
        .name("database".to_owned())
        .spawn(move || runtime.block_on(future::pending::<()>()))?;
    Ok(handle)
});

/// Sockets belong to the runtime in which they are created.
pub(crate) fn runtime() -> Handle {
    RUNTIME.as_ref().cloned().unwrap_or_else(|error| {
        tracing::warn!("database: cannot start a thread ({error}), so a stalled volume delays the lease");
        Handle::current()
    })
}

/// Reads files on another thread. `None` if that takes too long.
pub(crate) async fn read_files<T: Send + 'static>(read: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    time::timeout(FILE_TIMEOUT, task::spawn_blocking(read))
        .await
        .ok()?
        .ok()
}
