//! What the background tasks need from the pod in which they run.

use one_xmlrpc::{Client, Endpoint};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::{Settings, auth};
use onepod_status::StatusBoard;

/// The source of the tasks' errors on the board and in the log.
pub(super) const SOURCE: &str = "zone";

/// A running front-end. The program implements this trait, because the credentials depend on this crate.
pub trait Pod: Send + Sync {
    fn initial_settings(&self) -> &Settings;
    /// The settings with the mounted Secrets as they were last read.
    fn current_settings(&self) -> Settings;
    fn paths(&self) -> &Paths;
    fn board(&self) -> &StatusBoard;
    fn oned(&self) -> &Endpoint;
    /// Waits until the pod is ready; `false` if the pod stops first.
    fn is_ready(&self) -> impl Future<Output = bool> + Send;
    /// Whether a restart of oned would interrupt no operation.
    fn is_idle(&self, oned: &Client) -> impl Future<Output = Result<bool, BoxError>> + Send;
    fn restart_oned(&self) -> impl Future<Output = Result<(), BoxError>> + Send;
    fn restart_fireedge(&self);
    fn reconcile_credentials(&self) -> impl Future<Output = Result<(), BoxError>> + Send;
}

pub(super) fn log_in(pod: &impl Pod) -> Result<Client, BoxError> {
    let login = auth::read(&pod.paths().one_auth())?.ok_or("oneadmin's password is unknown")?;
    Ok(Client::new(pod.oned().clone(), login.credentials()?))
}
