//! The stages zone and federation: compare the role in the settings with the zone that the database is, and make
//! a new zone.
//!
//! [`admit`] refuses a role before anything is changed. [`enter`] makes the changes, and can be repeated after a
//! kill: a slave's database becomes that of a zone in one transaction, and the files follow from the database.

use one_xmlrpc::{Client, Credentials};
use onepod_backup::installation::store;
use onepod_database::encryption;
use onepod_database::federation::{self as local, LINK_USER, Membership};
use onepod_database::schema::Schema;
use onepod_database::state::DatabaseState;
use onepod_federation::copy::Copy;
use onepod_federation::logins::{self, Current, Master};
use onepod_federation::registry::{self, Zone};
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_os::{files, format};
use onepod_render as render;
use onepod_settings::federation::{Link, Role};
use onepod_settings::{Database, Settings, auth};
use onepod_status::Stage;

use crate::database::{self, OpenDatabase};
use crate::oned;

/// What a start does about the federation.
#[derive(Debug, PartialEq, Eq)]
enum Decision {
    /// oned runs as a cloud of its own: as this zone, or in its mode `STANDALONE`.
    Alone(Option<i32>),
    /// oned runs as the master, with this zone id.
    Lead(i32),
    Join,
    Follow,
}

/// `link` is the zone id in a slave's link. `others` are the names of the other zones in the database.
fn decide(
    is_master: bool,
    link: Option<i32>,
    stored: Option<Membership>,
    others: &[String],
) -> Result<Decision, BoxError> {
    let Some(Membership { zone_id, is_slave }) = stored else {
        return Ok(match link {
            Some(_) => Decision::Join,
            None if is_master => Decision::Lead(0),
            None => Decision::Alone(None),
        });
    };
    match link {
        Some(id) if id == zone_id && is_slave => Ok(Decision::Follow),
        // The zone has left its federation, and its settings have not been changed yet.
        Some(id) if id == zone_id => Ok(Decision::Alone(Some(id))),
        Some(_) if zone_id == 0 && others.is_empty() => Ok(Decision::Join),
        Some(id) => fail(format!(
            "the link is that of zone {id}, but this database is zone {zone_id} of a federation. Nothing was \
             changed. Use the role and the Secret of zone {zone_id}"
        )),
        None if is_slave => fail(format!(
            "this database is the slave {zone_id} of a federation, which cannot have a second master. Nothing was \
             changed. Set ONEPOD_ZONE_ROLE (federation.role of the chart) to slave. To make the zone a cloud of \
             its own, run `onepod zone leave` in it first"
        )),
        None if is_master => Ok(Decision::Lead(zone_id)),
        None if others.is_empty() => Ok(Decision::Alone(Some(zone_id).filter(|id| *id != 0))),
        None => fail(format!(
            "this database is the master of {}, which would miss all changes. Nothing was changed. Set \
             ONEPOD_ZONE_ROLE (federation.role of the chart) to master, and remove those zones first",
            format::list(others)
        )),
    }
}

/// The result of [`admit`].
pub(crate) struct Admitted {
    decision: Decision,
    /// The master from which the shared tables are to be copied, and its entry for this zone.
    source: Option<(Master, Zone)>,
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
    let stored = if is_in_use {
        Membership::read(settings, paths).await?
    } else {
        None
    };
    let others = match stored {
        Some(stored) => local::other_zones(stored.zone_id, settings, paths).await?,
        None => Vec::new(),
    };
    let names: Vec<String> = others.iter().map(|(name, _)| name.clone()).collect();
    let is_master = matches!(settings.zone_role(), Some(Role::Master { .. }));
    let link = settings.zone_link().cloned();
    let decision = decide(is_master, link.as_ref().map(|link| link.zone_id), stored, &names)?;
    let mut source = None;
    match (&decision, &link) {
        (Decision::Alone(id), _) => *settings = settings.clone().with_zone(*id, false),
        (Decision::Lead(id), _) => {
            *settings = settings.clone().with_zone(Some(*id), true);
            if is_migration_due {
                expect_stopped(&others).await?;
            }
        }
        (Decision::Join, Some(link)) => {
            if is_in_use {
                check_joinable(settings, paths).await?;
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
    Ok(Admitted { decision, source })
}

/// Refuses a cloud that a join would damage.
async fn check_joinable(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    let mut own = local::own_objects(settings, paths).await?;
    own.retain(|object| *object != format!("user {LINK_USER}"));
    if !own.is_empty() {
        return fail(format!(
            "this cloud has its own {}, and a join would replace them by the master's. Nothing was changed. Remove \
             the role, or delete these objects first",
            format::list(&own)
        ));
    }
    if let Some(given) = settings.one_key()
        && encryption::try_key(given, settings, paths)
            .await
            .is_ok_and(|trial| !trial.key_fits())
    {
        return fail(
            "this cloud has encrypted passwords with its own one_key, but all zones need the master's key. Nothing \
             was changed. Remove the role, or join with a new installation",
        );
    }
    Ok(())
}

/// Logs in to the master, and checks that the zone of the link can copy its tables.
pub async fn ask_master(link: &Link, settings: &Settings, paths: &Paths) -> Result<(Master, Zone), BoxError> {
    let master = logins::connect(link, settings.one_key().ok_or("ONE_KEY is not set")?).await?;
    registry::check_master(&master.client, &Schema::installed(paths)?.local).await?;
    let zone = registry::linked_zone(&master.client, link).await?;
    Ok((master, zone))
}

/// Refuses the migration of a master while a slave runs: the slave would get rows of a schema that it lacks.
async fn expect_stopped(slaves: &[(String, String)]) -> Result<(), BoxError> {
    for (name, address) in slaves {
        let Ok(endpoint) = address.parse() else { continue };
        // A rejected login shows that oned runs as well as an accepted one.
        let client = Client::new(endpoint, Credentials::new(LINK_USER, "none")?);
        if !client
            .system_version()
            .await
            .is_err_and(|error| error.is_transport())
        {
            return fail(format!(
                "this image migrates the tables that the zones share, but the zone {name} still runs at {address}. \
                 Nothing was changed. Stop all slaves first: see \"Upgrade a federation\" in docs/federation.md"
            ));
        }
    }
    Ok(())
}

/// For the preflight: fails if a start would refuse the role. Before the first installation there is no database
/// to read, and it only asks the master of a new slave.
pub async fn check(has_database: bool, settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    let state = if has_database {
        database::current_state(settings, paths).await?
    } else {
        DatabaseState::Empty
    };
    let stored = if has_database {
        store::in_database(settings).await?
    } else {
        None
    };
    let installation = stored.map(|own| own.id);
    admit(&mut settings.clone(), &state, installation.as_deref(), paths)
        .await
        .map(drop)
}

/// Gives the database its role, and writes the files of that role. The credentials must exist.
pub(crate) async fn enter(
    Admitted { decision, source }: Admitted,
    database: &OpenDatabase,
    installation: &str,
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
            registry::claim(&master.client, &zone, installation).await?;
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
    Ok(())
}

/// Makes a running slave a cloud of its own, from the next start of oned on.
pub async fn detach(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    local::detach(settings, paths).await?;
    let alone = database::with_proxy(settings, paths)?.with_zone(settings.zone_id(), false);
    Ok(render::render(&alone, paths).map(drop)?)
}

#[cfg(test)]
mod tests {
    use Decision::{Alone, Follow, Join, Lead};

    use super::*;

    #[test]
    fn a_database_changes_its_role_only_where_no_zone_is_left_behind() {
        let roles = [
            (false, None),
            (true, None),
            (false, Some(100)),
            (false, Some(101)),
        ];
        for (stored, others, expected) in [
            (
                None,
                0,
                [Some(Alone(None)), Some(Lead(0)), Some(Join), Some(Join)],
            ),
            (
                Some((0, false)),
                0,
                [Some(Alone(None)), Some(Lead(0)), Some(Join), Some(Join)],
            ),
            (Some((0, false)), 1, [None, Some(Lead(0)), None, None]),
            (Some((100, true)), 1, [None, None, Some(Follow), None]),
            (
                Some((100, false)),
                0,
                [
                    Some(Alone(Some(100))),
                    Some(Lead(100)),
                    Some(Alone(Some(100))),
                    None,
                ],
            ),
        ] {
            let stored = stored.map(|(zone_id, is_slave)| Membership { zone_id, is_slave });
            let others = vec!["other".to_owned(); others];
            let found = roles.map(|(is_master, link)| decide(is_master, link, stored, &others).ok());
            assert_eq!(found, expected, "{stored:?} with {others:?}");
        }
    }
}
