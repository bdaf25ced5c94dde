//! The stages zone and federation: compare the role in the settings with the zone that the database is, and make
//! a new zone.
//!
//! [`admit`] refuses a role before anything is changed. [`enter`] makes the changes, and can be repeated after a
//! kill: a slave's database becomes that of a zone in one transaction, and the files follow from the database.

use onepod_backup::installation::{Installation, store};
use onepod_database::federation::{self as local, KnownZone, Membership};
use onepod_database::rollback_guard;
use onepod_database::schema::Schema;
use onepod_database::state::DatabaseState;
use onepod_federation::copy::Copy;
use onepod_federation::ids::{self, Content};
use onepod_federation::logins::{self, Current, Master};
use onepod_federation::registry::{self, Zone};
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_render as render;
use onepod_settings::federation::{Link, Role};
use onepod_settings::{Database, Settings, auth};
use onepod_status::Stage;

use self::decision::{Decision, decide};
use crate::database::{self, OpenDatabase};
use crate::{oned, restore};

mod checks;
mod decision;

/// What is wrong with a zone that still has the role slave after `onepod zone leave`.
pub const HAS_LEFT: &str = "this zone has left its federation, runs as a cloud of its own, and cannot join again. \
                            Remove ONEPOD_ZONE_ROLE (federation.role of the chart)";

/// The result of [`admit`].
pub(crate) struct Admitted {
    decision: Decision,
    /// The master from which the shared tables are to be copied, and its entry for this zone.
    source: Option<(Master, Zone)>,
    /// See [`HAS_LEFT`].
    pub(crate) has_left: bool,
}

impl Admitted {
    /// Moves aside the key of a cloud that joins, so that the stage credentials writes the master's.
    pub(crate) fn give_up_key(
        &self,
        settings: &Settings,
        paths: &Paths,
        stage: &Stage,
    ) -> Result<(), BoxError> {
        let is_other = auth::one_key(&paths.one_key())?.is_some_and(|kept| Some(&kept) != settings.one_key());
        if self.decision == Decision::Join && is_other {
            let aside = files::set_aside(&paths.auth_dir(), &["one_key".to_owned()])?;
            stage.note(&format!(
                "all zones use the master's one_key; moved this cloud's key to {}",
                aside.display()
            ));
        }
        Ok(())
    }
}

/// Refuses a role that does not fit the database, and a migration out of order. Adapts the settings to the zone.
pub(crate) async fn admit(
    settings: &mut Settings,
    state: &DatabaseState,
    installation: Option<&str>,
    paths: &Paths,
) -> Result<Admitted, BoxError> {
    let is_migration_due = matches!(state, DatabaseState::Older { .. });
    let is_in_use = state.schema().is_some();
    let (stored, zones) = if is_in_use {
        (
            Membership::read(settings, paths).await?,
            local::zones(settings, paths).await?,
        )
    } else {
        (None, Vec::new())
    };
    let own_id = stored.map_or(0, |stored| stored.zone_id);
    let (own, others): (Vec<&KnownZone>, Vec<_>) = zones.iter().partition(|zone| zone.id == own_id);
    let names: Vec<String> = others.iter().map(|zone| zone.name.clone()).collect();
    let is_master = matches!(settings.zone_role(), Some(Role::Master { .. }));
    let link = settings.zone_link().cloned();
    let decision = decide(is_master, link.as_ref().map(|link| link.zone_id), stored, &names)?;
    if let (Some(Role::Master { address, .. }), None, true) = (settings.zone_role(), stored, is_in_use) {
        checks::check_new_master(address, &zones, settings, paths).await?;
    }
    if let (Decision::Lead(_) | Decision::Follow, [own], [_, ..]) = (&decision, &own[..], &others[..])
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
            let (master, zone) = ask_master(link, settings, paths).await?;
            installation.map_or(Ok(()), |own| registry::check_unclaimed(&zone, own))?;
            *settings = settings
                .clone()
                .with_logins(Some(master.login.password().clone()), None);
            source = Some((master, zone));
        }
        (_, link) => {
            logins::check_key(settings, paths).await?;
            if let Some(link) = link.as_ref().filter(|_| is_migration_due) {
                source = Some(ask_master(link, settings, paths).await?);
            }
            *settings = Current::read(settings, paths).await?.applied_to(settings.clone());
        }
    }
    let has_left = link.is_some() && matches!(decision, Decision::Alone(_));
    Ok(Admitted {
        decision,
        source,
        has_left,
    })
}

/// For a running slave: fails if the zone has left, or if its link has been replaced by that of another zone.
pub async fn expect_following(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    let link = settings.zone_link().map(|link| link.zone_id);
    match decide(false, link, Membership::read(settings, paths).await?, &[])? {
        Decision::Follow => Ok(()),
        _ => fail(HAS_LEFT),
    }
}

/// Logs in to the master, and checks that the zone of the link can copy its tables.
pub async fn ask_master(link: &Link, settings: &Settings, paths: &Paths) -> Result<(Master, Zone), BoxError> {
    let master = logins::connect(link, settings.one_key().ok_or("ONE_KEY is not set")?).await?;
    registry::check_master(&master.client, &Schema::installed(paths)?.local).await?;
    let zone = registry::linked_zone(&master.client, link).await?;
    Ok((master, zone))
}

/// For the preflight: fails if a start would refuse the role. Before the first installation there is no database
/// to read, so the check only asks the master of a new slave. Returns whether [`HAS_LEFT`] applies.
pub async fn check(has_database: bool, settings: &Settings, paths: &Paths) -> Result<bool, BoxError> {
    let (state, stored) = if has_database {
        (
            database::current_state(settings, paths).await?,
            store::in_database(settings).await?,
        )
    } else {
        (DatabaseState::Empty, None)
    };
    // A restore that is still to come replaces the database, and a restored slave starts without its master.
    if settings.restore().is_some_and(|request| !request.is_volume_only)
        && (state.schema().is_none() || restore::is_pending(settings, paths).await)
    {
        return Ok(false);
    }
    let installation = stored.map(|own| own.id);
    admit(&mut settings.clone(), &state, installation.as_deref(), paths)
        .await
        .map(|admitted| admitted.has_left)
}

/// Gives the database its role, and writes the files of that role. The credentials must exist.
pub(crate) async fn enter(
    Admitted { decision, source, .. }: Admitted,
    database: &OpenDatabase,
    installation: &Installation,
    paths: &Paths,
    tools: &Tools,
) -> Result<(), BoxError> {
    let settings = &database.settings;
    if database.is_bootstrapping() && settings.zone_id().is_some() {
        // oned refuses to create its tables in a federation.
        render::render(&settings.clone().with_zone(None, true), paths)?;
        let created = oned::run_until_it_answers(paths, tools).await;
        created.explain(|error| format!("cannot create OpenNebula's tables: {error}"))?;
        database::confirm_bootstrap(settings, paths).await?;
        render::render(settings, paths)?;
    }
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
    if let (Some((master, zone)), Database::MySql(server)) = (source, settings.database()) {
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
        ids::reserve(content(installation, settings, paths).await?, settings, paths).await?;
    }
    if let Some(id) = settings.zone_id() {
        local::set_holder(&installation.id, settings, paths).await?;
        files::write(&paths.zone_id(), id.to_string().as_bytes(), 0o644)?;
    }
    Ok(())
}

/// A database counts as restored until [`enter`] has recorded its new holder.
async fn content<'a>(
    installation: &'a Installation,
    settings: &Settings,
    paths: &Paths,
) -> Result<Content<'a>, BoxError> {
    let is_restored = match local::holder(settings, paths).await? {
        Some(holder) => holder != installation.id,
        // The backup can be older than the cloud's role.
        None => installation.is_restored(),
    };
    Ok(if is_restored {
        Content::Restored(installation.replaced_counters())
    } else {
        Content::Kept
    })
}

/// Makes a running slave a cloud of its own, from the next start of oned on.
pub async fn detach(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    local::detach(settings, paths).await?;
    let alone = database::with_proxy(settings, paths)?.with_zone(settings.zone_id(), false);
    Ok(render::render(&alone, paths).map(drop)?)
}
