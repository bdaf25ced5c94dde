//! On a slave: leaves the federation.

use one_xmlrpc::Client;
use onepod_os::elsewhere::DELETE_ZONE;
use onepod_os::error::{BoxError, explained};
use onepod_settings::federation::Link;

use super::front_end::FrontEnd;
use crate::running::RunningRole;
use crate::{logins, registry};

/// What a slave does if it cannot log in to its master.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum WithoutMaster {
    Stay,
    Leave,
}

/// oned stops being a slave before the master deletes the zone. Otherwise the master would replicate that deletion,
/// and with it the deletion of all rights for this zone.
pub async fn leave(
    own: &Client,
    link: &Link,
    without_master: WithoutMaster,
    front_end: &impl FrontEnd,
) -> Result<(), BoxError> {
    let one_key = logins::one_key(front_end.settings(), front_end.paths())?;
    let master = match logins::connect(link, &one_key, front_end.settings(), front_end.paths()).await {
        Err(error) if without_master == WithoutMaster::Stay => {
            let advice = "Nothing was changed. If the master is lost for good, add --force";
            let message = format!("the master cannot be told: {error}. {advice}");
            return Err(explained(message, error));
        }
        master => master,
    };
    let is_slave = RunningRole::read(own).await?.is_slave();
    if is_slave {
        front_end.wait_until_idle(own).await?;
    }
    front_end.detach().await?;
    if is_slave {
        front_end.restart_oned().await?;
    }
    let id = link.zone_id;
    match master {
        Ok(master) => {
            if let Some(other) = registry::unregister(&master.client, own, link).await? {
                front_end.warn(&format!(
                    "the master keeps its zone {id} ({}), because this cloud has not joined as that zone. \
                     If nothing uses that zone, run {}",
                    other.name,
                    DELETE_ZONE.fill(&[&id])
                ));
            }
        }
        Err(error) => front_end.warn(&format!(
            "{error}. If the master returns, run {}",
            DELETE_ZONE.fill(&[&id])
        )),
    }
    Ok(())
}
