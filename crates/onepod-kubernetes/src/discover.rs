//! Waits until the load balancer of a Service has an address, and writes it to a file.
//!
//! A missing load balancer delays the front-end but does not block it: after the timeout the file is empty, which means `auto`.
//! Out of scope: later changes of the address, because monitord reads it only at its start.

use std::path::Path;
use std::time::Duration;

use jiff::SignedDuration;
use onepod_os::error::BoxError;
use onepod_os::{files, format};
use tokio::time::sleep;

use self::search::{Found, Search};
use crate::client;

mod search;
#[cfg(test)]
mod tests;

/// The address is not a secret.
const FILE_MODE: u32 = 0o644;

/// Why no file was written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DiscoveryError {
    /// The Service does not exist, or is of a type that gets no address.
    #[error("{0}")]
    WrongService(String),
    /// The Kubernetes API refuses, or the file cannot be written.
    #[error(transparent)]
    Failed(#[from] BoxError),
}

/// Returns a message and perhaps a warning, and tells `progress` why it waits. Without a `namespace`, uses that of the pod.
pub async fn discover(
    service: &str,
    namespace: Option<String>,
    file: &Path,
    timeout: Duration,
    progress: &dyn Fn(&str),
) -> Result<(String, Option<String>), DiscoveryError> {
    let search = Search::new(client::configuration().await?, namespace, service)?;
    let found = search.run(sleep(timeout), progress).await?;
    Ok(write(&search, &found, file, timeout)?)
}

/// Writes the file, and returns a message and perhaps a warning.
fn write(
    search: &Search,
    found: &Found,
    file: &Path,
    timeout: Duration,
) -> Result<(String, Option<String>), BoxError> {
    let service = &search.target;
    let output = file.display();
    let (content, message, warning) = match found {
        Found::Address(address) => {
            let message = format!("wrote the load balancer address {address} of {service} to {output}");
            (format!("{address}\n"), message, None)
        }
        Found::Nothing(reason) => {
            let waited = SignedDuration::try_from(timeout).unwrap_or(SignedDuration::MAX);
            let warning = format!(
                "warning: {service} has no address after {}: {reason}. The front-end starts without it, and hypervisors send \
                 monitoring data to the source address of its ssh connections (auto). If they cannot reach that address, set \
                 hypervisors.address or monitord.advertisedAddress, or restart the pod when the Service has an address: \
                 kubectl -n {} get service {}",
                format::span(waited),
                service.namespace,
                service.name
            );
            let message = format!("wrote {output} without an address");
            (String::new(), message, Some(warning))
        }
    };
    files::write(file, content.as_bytes(), FILE_MODE)?;
    Ok((message, warning))
}
