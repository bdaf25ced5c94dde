//! Whether the new front-end could take its role in a federation.

use std::fs;
use std::path::Path;
use std::time::Duration;

use onepod_federation::RoleError;
use onepod_federation::role::{Fit, HAS_LEFT};
use onepod_os::error::{BoxError, explained, fail};
use onepod_os::paths::Paths;
use onepod_prepare::federation;
use onepod_settings::federation::Role;
use onepod_settings::{Settings, trust};
use tokio::time::{Instant, sleep};

use super::JobLog;

/// Network policies can refuse all connections of a new pod at first.
const NETWORK_TIMEOUT: Duration = Duration::from_secs(15);

const RETRY_INTERVAL: Duration = Duration::from_millis(500);

const REFUSAL: &str = "The new front-end could not start as a zone";

/// `installed` is the directory with the variables of the installed front-end.
pub(super) async fn check(
    installed: &Path,
    settings: &Settings,
    paths: &Paths,
    report: JobLog,
) -> Result<(), BoxError> {
    let is_installed = |variable| installed.join(variable).exists();
    if !is_installed("ONEPOD_ZONE_ROLE") && settings.zone_role().is_none() {
        return Ok(());
    }
    // Before the first installation, only a slave has something to ask.
    if !is_installed("DB_HOST") && !matches!(settings.zone_role(), Some(Role::Slave { .. })) {
        return Ok(());
    }
    trust::write_for_zones(settings, paths);
    let deadline = Instant::now() + NETWORK_TIMEOUT;
    let outcome = loop {
        let outcome = if is_installed("DB_HOST") {
            federation::check_installed(settings, paths).await
        } else {
            federation::check_new(settings, paths).await
        };
        match outcome {
            Err(RoleError::MasterUnreachable(_) | RoleError::Database(_)) if Instant::now() < deadline => {
                sleep(RETRY_INTERVAL).await;
            }
            outcome => break outcome,
        }
    };
    let was_slave = fs::read(installed.join("ONEPOD_ZONE_ROLE")).is_ok_and(|role| role == b"slave");
    match outcome {
        // Only the upgrade that gives the role would promise a join.
        Ok(Fit::HasLeft) if was_slave => report.warn(HAS_LEFT),
        Ok(Fit::HasLeft) => return fail(format!("{REFUSAL}: {HAS_LEFT}")),
        Ok(_) => {}
        // An upgrade must be able to repair the database.
        Err(RoleError::Database(error)) => report.warn(&format!("the zone's role was not checked: {error}")),
        Err(RoleError::MasterUnreachable(error)) => {
            let message = format!("{REFUSAL}: the master cannot be reached: {error}");
            return Err(explained(message, error));
        }
        Err(error) => return Err(explained(format!("{REFUSAL}: {error}"), error)),
    }
    Ok(())
}
