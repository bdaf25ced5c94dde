//! What a command needs from the front-end in whose container it runs.

use one_xmlrpc::Client;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::Settings;

/// The front-end as another process sees it. The program implements this trait with the control socket.
#[expect(async_fn_in_trait, reason = "a command runs on one thread")]
pub trait FrontEnd {
    /// Keeps oned from starting until it is dropped.
    type Hold;

    fn settings(&self) -> &Settings;
    fn paths(&self) -> &Paths;
    /// Shows a line to the user.
    fn progress(&self, line: &str);
    fn warn(&self, warning: &str);
    /// Waits until a restart of oned would interrupt no operation.
    async fn wait_until_idle(&self, oned: &Client) -> Result<(), BoxError>;
    /// Returns when oned is ready again.
    async fn restart_oned(&self) -> Result<(), BoxError>;
    async fn stop_oned(&self) -> Result<Self::Hold, BoxError>;
    /// Whether oned still waits for the end of a hold.
    async fn is_oned_held(&self) -> Result<bool, BoxError>;
    /// Returns when oned is ready.
    async fn start_oned(&self, hold: Self::Hold) -> Result<(), BoxError>;
    /// Makes the database and oned.conf those of a cloud of its own.
    async fn detach(&self) -> Result<(), BoxError>;
}
