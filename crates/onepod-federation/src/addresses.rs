//! Checks the addresses of a master and of a new slave before they are linked.

use one_xmlrpc::{Client, Credentials, Endpoint, Error, TlsError, TransportError};
use onepod_os::error::{BoxError, explained};
use onepod_settings::federation::LINK_USER;

use crate::registry::is_cluster_local;

/// Fails for a certificate that the zones would reject, and returns warnings. An address that does not answer is
/// normal, because a slave is installed after its link.
pub(crate) async fn check(master: &Endpoint, slave: &Endpoint) -> Result<Vec<String>, BoxError> {
    let mut warnings = Vec::new();
    for (address, other) in [(master, slave), (slave, master)] {
        if is_cluster_local(address) {
            warnings.push(format!(
                "only pods of one cluster can resolve {}, so all zones must be in that cluster",
                address.host()
            ));
        }
        if !address.has_tls() {
            if other.has_tls() {
                warnings.push(format!(
                    "{address} has no TLS, so oneadmin's password goes there in clear text"
                ));
            }
            continue;
        }
        let client = Client::new(address.clone(), Credentials::new(LINK_USER, "none")?);
        let Err(Error::Transport {
            source: TransportError::Tls(error),
            ..
        }) = client.system_version().await
        else {
            continue;
        };
        match error {
            TlsError::Expired | TlsError::Untrusted(_) => {
                return Err(explained(
                    format!("nothing was changed, because {address} cannot be verified: {error}"),
                    error,
                ));
            }
            // The controller has no Ingress of the slave yet.
            TlsError::OtherName if address == slave => {}
            _ => warnings.push(format!("{address} cannot be verified yet: {error}")),
        }
    }
    Ok(warnings)
}
