//! The steps around `onepod_federation::role` that need other stages: the restore, the proxy and oned's first start.

use onepod_backup::installation::{Installation, store};
use onepod_database::federation as local;
use onepod_database::state::DatabaseState;
use onepod_federation::RoleError;
use onepod_federation::role::{self, Admitted, Fit};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_render as render;
use onepod_settings::Settings;

use crate::database::{self, OpenDatabase};
use crate::{oned, restore};

/// Fails if the first start of an installation would refuse the role. Only a slave's master can object then.
pub async fn check_new(settings: &Settings, paths: &Paths) -> Result<Fit, RoleError> {
    check_state(&DatabaseState::Empty, None, settings, paths).await
}

/// Fails if a start on the existing database would refuse the role.
pub async fn check_installed(settings: &Settings, paths: &Paths) -> Result<Fit, RoleError> {
    let state = database::current_state(settings, paths).await?;
    let installation = store::in_database(settings).await.map_err(BoxError::from)?;
    check_state(&state, installation, settings, paths).await
}

async fn check_state(
    state: &DatabaseState,
    installation: Option<Installation>,
    settings: &Settings,
    paths: &Paths,
) -> Result<Fit, RoleError> {
    // A restore that is still to come replaces the database, and a restored slave starts without its master.
    if settings.restore().is_some_and(|request| !request.is_volume_only)
        && (state.schema().is_none() || restore::is_pending(settings, paths).await)
    {
        return Ok(Fit::Fits);
    }
    let id = installation.map(|own| own.id);
    let admitted = role::admit(&mut settings.clone(), state, id.as_deref(), paths).await?;
    Ok(admitted.fit)
}

/// Lets oned create the tables of a new zone, and gives the database its role. The credentials must exist.
pub(crate) async fn enter(
    admitted: Admitted,
    database: &OpenDatabase,
    installation: &Installation,
    paths: &Paths,
    tools: &Tools,
) -> Result<(), BoxError> {
    let settings = &database.settings;
    if database.is_bootstrapping() && settings.zone_id().is_some() {
        oned::create_tables(settings, paths, tools).await?;
    }
    role::enter(admitted, installation, settings, paths).await
}

/// Makes a running slave a cloud of its own, from the next start of oned on.
pub async fn detach(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    local::detach(settings, paths).await?;
    let alone = database::with_proxy(settings, paths)?.with_zone(settings.zone_id(), false);
    Ok(render::render(&alone, paths).map(drop)?)
}
