//! Whether this front-end can use what is imported.

use std::path::Path;

use onepod_database::encryption;
use onepod_database::objects::Objects;
use onepod_database::state::DatabaseState;
use onepod_os::error::{BoxError, fail};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::{Secret, Settings, auth};

use super::tables::Tables;
use crate::database;

/// Pools that people know, and their names for one object and for several.
const COUNTED_POOLS: [(&str, &str, &str); 4] = [
    ("vm_pool", "virtual machine", "virtual machines"),
    ("host_pool", "host", "hosts"),
    ("image_pool", "image", "images"),
    ("user_pool", "user", "users"),
];

/// Finds the `one_key` that the next start will use. An empty file would replace a key that is given otherwise.
pub(super) fn credentials(files: &Path, settings: &Settings, paths: &Paths) -> Result<Secret, BoxError> {
    let one_key = files.join(".one/one_key");
    let one_auth = files.join(".one/one_auth");
    if one_key.exists() && auth::one_key(&one_key)?.is_none() {
        return fail("the imported one_key is empty, and without it the passwords in the database are lost");
    }
    if one_auth.exists() && auth::read(&one_auth)?.is_none() {
        return fail("the imported one_auth has no line name:password. Write oneadmin's login into it");
    }
    let found = match auth::one_key(&one_key)? {
        Some(key) => Some(key),
        None => auth::one_key(&paths.one_key())?.or_else(|| settings.one_key().cloned()),
    };
    let has_login = one_auth.exists() || paths.one_auth().exists() || settings.oneadmin_password().is_some();
    match found {
        Some(key) if has_login => Ok(key),
        Some(_) => fail("oneadmin's password is missing: import .one/one_auth too, or set ONEADMIN_PASSWORD"),
        None => {
            fail("the key of the database is missing: import .one/one_key too, or set ONE_KEY to its content")
        }
    }
}

pub(super) fn state(state: &DatabaseState, settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    match state {
        DatabaseState::Empty | DatabaseState::Unversioned => fail("the dump has no tables of OpenNebula"),
        DatabaseState::Foreign(tables) => fail(format!(
            "the dump is not of OpenNebula: its tables are {}",
            format::list(tables)
        )),
        DatabaseState::Incomplete { missing, .. } => fail(format!(
            "the dump is incomplete: it lacks {}",
            format::list(missing)
        )),
        state => Ok(database::admit(state, settings, paths)?),
    }
}

pub(super) async fn key(one_key: &Secret, tables: &Tables) -> Result<(), BoxError> {
    let trial = encryption::try_key(one_key, &tables.settings, &tables.paths).await?;
    if !trial.key_fits() {
        return fail(format!(
            "one_key decrypts only {} of {} passwords and other values in the database: it belongs to \
             another OpenNebula",
            trial.readable, trial.values
        ));
    }
    Ok(())
}

pub(super) fn summary(state: &DatabaseState, objects: &Objects) -> String {
    let numbers = COUNTED_POOLS.iter().filter_map(|(pool, one, several)| {
        let number = usize::try_from(*objects.get(*pool)?).ok()?;
        Some(format::count(number, one, several))
    });
    let next = match state {
        DatabaseState::Older { found, needed } => {
            format!("the next start migrates schema {found} to {needed}")
        }
        _ => "the next start uses it as it is".to_owned(),
    };
    format!("{}; {next}", numbers.collect::<Vec<_>>().join(", "))
}
