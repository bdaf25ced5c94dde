//! Compares the role in the settings with the zone that the database is, and makes a new zone.
//!
//! [`admit`] refuses a role before anything is changed. [`enter`] makes the changes, and can be repeated after a
//! kill: a slave's database becomes that of a zone in one transaction, and the files follow from the database.

use onepod_backup::installation::Installation;
use onepod_database::federation::{self as local, KnownZone, Membership};
use onepod_database::rollback_guard;
use onepod_database::schema::Schema;
use onepod_database::state::DatabaseState;
use onepod_os::error::{BoxError, fail};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::federation::{Link, Role};
use onepod_settings::{Database, Settings, auth};
use onepod_status::Stage;

use self::decision::{Decision, Wanted, decide};
use crate::copy::Copy;
use crate::ids;
use crate::logins::{self, Current, Master};
use crate::registry::{self, Zone};

mod checks;
mod decision;

/// What is wrong with a zone that still has the role slave after `onepod zone leave`.
pub const HAS_LEFT: &str = "this zone has left its federation, runs as a cloud of its own, and cannot join again. \
                            Remove ONEPOD_ZONE_ROLE (federation.role of the chart)";

/// How a role that is not refused fits the database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fit {
    Fits,
    /// The zone starts, but ignores its role: see [`HAS_LEFT`].
    HasLeft,
}

/// The master from which a slave copies the shared tables.
#[derive(Debug)]
#[non_exhaustive]
pub struct Source {
    pub master: Master,
    /// The master's entry for the slave.
    pub zone: Zone,
}

/// The result of [`admit`].
#[derive(Debug)]
pub struct Admitted {
    decision: Decision,
    /// `None` if the start copies no tables.
    source: Option<Source>,
    pub fit: Fit,
}

impl Admitted {
    /// Moves aside the key of a cloud that joins, so that the stage credentials writes the master's.
    pub fn give_up_key(&self, settings: &Settings, paths: &Paths, stage: &Stage) -> Result<(), BoxError> {
        let is_other = auth::one_key(&paths.one_key())?.is_some_and(|kept| Some(&kept) != settings.one_key());
        if self.decision == Decision::Join && is_other {
            let aside = files::set_aside(&paths.auth_dir(), &["one_key".to_owned()])?;
            stage.note_event(&format!(
                "all zones use the master's one_key; moved this cloud's key to {}",
                aside.display()
            ));
        }
        Ok(())
    }
}

/// Refuses a role that does not fit the database, and a migration out of order. Adapts the settings to the zone.
/// [`RoleError`](crate::RoleError) says which failures are worth another attempt.
pub async fn admit(
    settings: &mut Settings,
    state: &DatabaseState,
    installation: Option<&str>,
    paths: &Paths,
) -> Result<Admitted, BoxError> {
    let is_migration_due = matches!(state, DatabaseState::Older { .. });
    let is_in_use = state.schema().is_some();
    let mut stored = None;
    let mut zones = Vec::new();
    if is_in_use {
        stored = Membership::read(settings, paths).await?;
        zones = local::zones(settings, paths).await?;
    }
    let own_id = stored.map_or(0, |stored| stored.zone_id);
    let (own, others): (Vec<&KnownZone>, Vec<_>) = zones.iter().partition(|zone| zone.id == own_id);
    let names: Vec<String> = others.iter().map(|zone| zone.name.clone()).collect();
    let link = settings.zone_link().cloned();
    let decision = decide(wanted(settings), stored, &names)?;
    if let Some(Role::Master { address, .. }) = settings.zone_role()
        && is_in_use
        && stored.is_none()
    {
        checks::check_new_master(address, &zones, settings, paths).await?;
    }
    if matches!(decision, Decision::Lead(_) | Decision::Follow)
        && !others.is_empty()
        && let [own] = &own[..]
        && local::holder(settings, paths)
            .await?
            .is_some_and(|holder| Some(&*holder) != installation)
    {
        checks::expect_vacant(own).await?;
    }
    let mut source = None;
    match (&decision, &link) {
        (Decision::Alone(id), _) => *settings = settings.clone().with_zone(*id, false),
        (Decision::Lead(id), _) => {
            *settings = settings.clone().with_zone(Some(*id), true);
            if is_migration_due {
                checks::expect_stopped(&others).await?;
            }
        }
        (Decision::Join, Some(link)) => {
            if is_in_use {
                checks::check_joinable(link, &zones, settings, paths).await?;
            }
            let found = ask_master(link, settings, paths).await?;
            installation.map_or(Ok(()), |own| registry::check_unclaimed(&found.zone, own))?;
            *settings = settings
                .clone()
                .with_logins(Some(found.master.login.password().clone()), None);
            source = Some(found);
        }
        (_, link) => {
            logins::check_key(settings, paths).await?;
            if let Some(link) = link.as_ref().filter(|_| is_migration_due) {
                source = Some(ask_master(link, settings, paths).await?);
            }
            *settings = Current::read(settings, paths).await?.applied_to(settings.clone());
        }
    }
    let fit = match decision {
        Decision::Alone(_) if link.is_some() => Fit::HasLeft,
        _ => Fit::Fits,
    };
    Ok(Admitted {
        decision,
        source,
        fit,
    })
}

fn wanted(settings: &Settings) -> Wanted {
    match settings.zone_link() {
        Some(link) => Wanted::Slave(link.zone_id),
        None if matches!(settings.zone_role(), Some(Role::Master { .. })) => Wanted::Master,
        None => Wanted::NoRole,
    }
}

/// For a running slave: fails if the zone has left, or if its link has been replaced by that of another zone.
pub async fn expect_following(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    let wanted = settings
        .zone_link()
        .map_or(Wanted::NoRole, |link| Wanted::Slave(link.zone_id));
    match decide(wanted, Membership::read(settings, paths).await?, &[])? {
        Decision::Follow => Ok(()),
        _ => fail(HAS_LEFT),
    }
}

/// Logs in to the master, and checks that the zone of the link can copy its tables.
pub async fn ask_master(link: &Link, settings: &Settings, paths: &Paths) -> Result<Source, BoxError> {
    let master = logins::connect(
        link,
        settings.one_key().ok_or("ONE_KEY is not set")?,
        settings,
        paths,
    )
    .await?;
    registry::check_master(&master.client, &Schema::installed(paths)?.local).await?;
    let zone = registry::linked_zone(&master.client, link).await?;
    Ok(Source { master, zone })
}

/// Gives the database its role, and writes the files of that role. OpenNebula's tables and the credentials must exist.
pub async fn enter(
    Admitted { decision, source, .. }: Admitted,
    installation: &Installation,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BoxError> {
    if let Decision::Alone(_) = decision {
        // Sunstone must no longer use the address that a former master had for its slaves.
        local::detach(settings, paths).await?;
    }
    if let Decision::Lead(zone_id) = decision {
        Membership {
            zone_id,
            is_slave: false,
        }
        .write(settings, paths)
        .await?;
    }
    if let Some(Source { master, zone }) = source
        && let Database::MySql(server) = settings.database()
    {
        if decision == Decision::Join {
            registry::claim(&master.client, &zone, &installation.id).await?;
        }
        let copy = Copy::new(&master.client, server).await?;
        copy.join(zone.id, &|step| tracing::info!("zone: {step}")).await?;
        tracing::info!(
            "zone: {} has the shared tables of the master at {}",
            zone.name,
            master.client.endpoint()
        );
    }
    if settings.zone_link().is_some()
        && let Some(login) = Current::read(settings, paths).await?.oneadmin
    {
        // A slave's oned reads the password for its own calls to the master only at its start.
        auth::settle(&paths.one_auth(), &login)?;
    }
    rollback_guard::update(settings, paths).await;
    if matches!(decision, Decision::Lead(_) | Decision::Follow) {
        ids::reserve(settings, paths).await?;
    }
    if let Some(id) = settings.zone_id() {
        local::set_holder(&installation.id, settings, paths).await?;
        files::write(&paths.zone_id(), id.to_string().as_bytes(), 0o644)?;
    }
    Ok(())
}
