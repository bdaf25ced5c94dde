//! What only callers of earlier releases need.

use one_xmlrpc::Endpoint;
use onepod_os::paths::Paths;

use crate::uploads::remove_unused;

pub async fn clean(oned: &Endpoint, paths: &Paths) -> Result<(), String> {
    let removed = remove_unused(oned, paths).await;
    removed.map_err(|error| error.to_string())
}

/// Aliases of items in `onepod_hosts`.
pub mod hosts {
    pub use onepod_hosts::{
        API_TIMEOUT, Driver, Host, HostName, HostState, NO_ADDRESS, check, drivers, join, register,
        registered, sync,
    };
}
